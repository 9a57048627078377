//! Publishes the node's view. Only a view whose health has been computed can be published.

use std::sync::Arc;

use hearth_api::publish::{ViewSender, Watcher};
use hearth_api::view::NodeView;

use crate::health::JudgedView;
use crate::presence::NodePresence;
use crate::required_forks::RequiredForks;

/// Publishes views (snapshots of the node's state) to all watchers. Cheap to clone.
///
/// Publishing a view whose health hasn't been computed doesn't compile:
/// ```compile_fail,E0308
/// fn publish(publisher: &hearth_status::Publisher, view: hearth_api::view::NodeView) {
///     publisher.publish(view);
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Publisher {
    sender: ViewSender,
}

impl Publisher {
    /// Publisher with a first view.
    pub fn new(first: JudgedView) -> Self {
        Self { sender: ViewSender::new(first.into_view()) }
    }

    /// Replaces the view: see [`ViewSender::send`]. Never waits.
    pub fn publish(&self, view: JudgedView) {
        self.sender.send(view.into_view());
    }

    /// The latest view.
    pub fn current(&self) -> Arc<NodeView> {
        self.sender.current()
    }

    /// Which operators are signing, according to the latest view.
    pub fn presence(&self) -> NodePresence {
        NodePresence::from_view(&self.current())
    }

    /// The forks that an execution client must have, according to the latest view.
    pub fn required_forks(&self) -> Option<RequiredForks> {
        RequiredForks::from_view(&self.current())
    }

    /// Creates a new receiver for the published views.
    pub fn watch(&self) -> Watcher {
        self.sender.watch()
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::health::{Health, HealthState};
    use hearth_api::view::NodeState;

    use super::*;
    use crate::health::judge;

    #[test]
    fn published_health_follows_from_the_view() {
        let publisher = Publisher::new(judge(NodeView::default()));
        let mut claims = NodeView::default();
        claims.node.state = NodeState::Stopping;
        claims.health = Health {
            state: HealthState::Healthy,
            sentence: "All is well.".into(),
            here: 4,
            spare: 1,
            operators: None,
        };
        publisher.publish(judge(claims));
        let view = publisher.current();
        assert_eq!((view.seq, view.health.state), (1, HealthState::Working));
        assert_eq!(view.health.sentence, "Stopping: finishing the current duty first.");
    }
}
