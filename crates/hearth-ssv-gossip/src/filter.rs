//! Drops messages before gossipsub stores their ids, and names the peers that sent them.
//!
//! The library keeps the id of each message for minutes, also on topics that this node does not have. It relays a
//! message with the fields of the first copy, and SSV nodes penalize or ignore the wrong ones.
//!
//! A `DataTransform` could drop them too. But it does not learn the peer, and the library would graylist that peer
//! after twenty. Honest peers relay some of these messages, so anyone could cut this node off from them.
//!
//! Source: ssv-network.md 4.4.

use std::collections::VecDeque;
use std::task::{Context, Poll};

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm,
};
use libp2p::{Multiaddr, PeerId};
use libp2p_gossipsub::{self as gossipsub, RawMessage};

pub(crate) type Gossipsub =
    gossipsub::Behaviour<gossipsub::IdentityTransform, gossipsub::WhitelistSubscriptionFilter>;
/// Report of a connection. The library exports this type under no name.
type HandlerEvent = THandlerOutEvent<Gossipsub>;

/// Gossipsub that gets only messages of its own topics, in the form that SSV nodes send.
pub(crate) struct Filtered {
    pub(crate) inner: Gossipsub,
    /// The swarm takes all of them before it reads from a connection again.
    dropped: VecDeque<Event>,
}

#[derive(Debug)]
pub(crate) enum Event {
    Gossipsub(Box<gossipsub::Event>),
    /// A message of this size was dropped unread.
    Dropped {
        peer: PeerId,
        bytes: usize,
    },
}

impl Filtered {
    pub(crate) const fn new(inner: Gossipsub) -> Self {
        Self { inner, dropped: VecDeque::new() }
    }

    fn admits(&self, message: &RawMessage) -> bool {
        let is_unsigned = message.signature.is_none() && message.key.is_none();
        is_unsigned && message.source.is_some() && self.inner.topics().any(|topic| *topic == message.topic)
    }
}

impl NetworkBehaviour for Filtered {
    type ConnectionHandler = THandler<Gossipsub>;
    type ToSwarm = Event;

    fn on_connection_handler_event(&mut self, peer: PeerId, connection: ConnectionId, mut event: HandlerEvent) {
        if let HandlerEvent::Message { rpc, invalid_messages } = &mut event {
            let (admitted, refused): (Vec<_>, Vec<_>) =
                std::mem::take(&mut rpc.messages).into_iter().partition(|message| self.admits(message));
            rpc.messages = admitted;

            // The library penalizes malformed messages only on the topics of the network.
            let malformed = invalid_messages.iter().map(|(message, _)| message);
            let sizes = refused.iter().chain(malformed).map(RawMessage::raw_protobuf_len);
            self.dropped.extend(sizes.map(|bytes| Event::Dropped { peer, bytes }));
        }
        self.inner.on_connection_handler_event(peer, connection, event);
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Event, THandlerInEvent<Self>>> {
        if let Some(event) = self.dropped.pop_front() {
            return Poll::Ready(ToSwarm::GenerateEvent(event));
        }
        self.inner.poll(context).map(|action| action.map_out(|event| Event::Gossipsub(Box::new(event))))
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_inbound_connection(connection, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        address: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_outbound_connection(connection, peer, address, role, port)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.inner.on_swarm_event(event);
    }
}
