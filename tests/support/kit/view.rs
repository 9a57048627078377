//! Status views for tests, which only name the fields that matter to them.

use hearth_api::earnings::Coin;
use hearth_api::feature::Feature;
use hearth_api::ssv_operator::SsvOperatorView;
use hearth_api::view::{ClusterStage, ClusterView, NodeView, OperatorStatus};
use serde_json::{Value, json};

const OBOL_FEATURES: &[Feature] = &[
    Feature::OwnValidators,
    Feature::SigningHistory,
    Feature::PeerChecks,
    Feature::PeerAddresses,
    Feature::KeyShares,
    Feature::KeyChanges,
    Feature::Deposits,
    Feature::Exits,
    Feature::FeeRecipient,
    Feature::BuilderUrls,
    Feature::Absences,
    Feature::LiveDrills,
    Feature::DutyExplanations,
    Feature::Charter,
    Feature::Descriptions,
    Feature::Disclosure,
];

/// Obol cluster with an active validator and without operators. Signing takes three operators.
pub fn cluster_view() -> ClusterView {
    ClusterView {
        needed_until_ms: None,
        pause: None,
        resumes_ms: None,
        another_signs: false,
        gloas: hearth_api::view::GloasView::default(),
        id: hearth_types::LockHash::new([1; 32]),
        name: "four".into(),
        stage: ClusterStage::Active,
        refuses: None,
        silent: false,
        needed: 3,
        threshold: 3,
        seats: Vec::new(),
        validators: 1,
        slashed: 0,
        signed_elsewhere: 0,
        waiting_validators: 0,
        doppelganger: None,
        other_chain: 0,
        leaving: None,
        fee_wish: None,
        absences: Default::default(),
        features: OBOL_FEATURES.to_vec(),
        ignores_builder_urls: false,
        for_customers: false,
        asks_disclosure: false,
        shared: None,
        splits: None,
        budget: None,
        deposit: Default::default(),
        next_duty: None,
        upcoming: Default::default(),
        strip: Vec::new(),
        effectiveness: Default::default(),
        earnings: Default::default(),
        router: Default::default(),
        diversity: Default::default(),
        health: Default::default(),
    }
}

/// [`cluster_view`] with the given JSON fields. Its seats may leave out fields too.
#[track_caller]
pub fn cluster_with(given: &Value) -> ClusterView {
    let mut cluster = with_fields(json!(cluster_view()), given);
    for seat in items(&mut cluster, "seats") {
        *seat = with_fields(json!(OperatorStatus::default()), seat);
    }
    serde_json::from_value(cluster).expect("the fields are those of a cluster")
}

/// The default view with the given JSON fields. Its optional parts may leave out fields too.
#[track_caller]
pub fn view_with(given: &Value) -> NodeView {
    let mut view = with_fields(json!(NodeView::default()), given);
    for (pointer, base) in [
        ("/network", json!({ "coin": Coin::default() })),
        ("/node/ssv_operator", json!(SsvOperatorView::default())),
    ] {
        if let Some(part) = view.pointer_mut(pointer) {
            *part = with_fields(base, part);
        }
    }
    for cluster in items(&mut view, "clusters") {
        *cluster = json!(cluster_with(cluster));
    }
    serde_json::from_value(view).expect("the fields are those of a view")
}

/// Overwrites the fields of `base` with the `given` ones, in nested objects too.
pub fn with_fields(base: Value, given: &Value) -> Value {
    let (Value::Object(mut fields), Value::Object(given)) = (base, given) else {
        return given.clone();
    };
    for (name, value) in given {
        let field = fields.entry(name).or_insert(Value::Null);
        *field = with_fields(field.take(), value);
    }
    Value::Object(fields)
}

fn items<'a>(object: &'a mut Value, list: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    object.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten()
}
