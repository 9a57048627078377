//! Web service with a JSON API.

use std::collections::BTreeMap;

use hearth_beacon::WebService;
use serde_json::json;

use crate::support::{Act, FakeNode, respond};

#[tokio::test]
async fn known_and_missing_content_is_no_error() {
    let node = FakeNode::with_routes(BTreeMap::new()).await;
    let service = WebService::new(node.url()).unwrap();
    for (name, act, expected) in [
        ("content", respond(200, &json!(7)), Some(Some("7"))),
        ("created", Act::Say(201, String::new()), Some(Some(""))),
        ("already there", respond(409, &json!({ "message": "exists" })), Some(Some(""))),
        ("missing", respond(404, &json!({ "message": "lock not found" })), Some(None)),
        ("refused", respond(401, &json!({ "message": "invalid signature" })), None),
        ("redirected", Act::Redirect("/elsewhere".into()), None),
    ] {
        node.script("/exits", [act]);
        let expected = expected.map(|body| body.map(|body| body.as_bytes().to_vec()));
        let posted = service.post("exits", "/exits", b"{}".to_vec()).await;
        let fetched = service.get("exits", "/exits", Some("0x07")).await;
        for result in [posted, fetched] {
            assert_eq!(result.ok(), expected, "{name}");
        }
    }
    let seen = node.seen("/exits");
    assert_eq!((seen[0].method.as_str(), seen[0].bytes.as_slice()), ("POST", &b"{}"[..]));
    assert_eq!(seen[1].method, "GET");
    assert_eq!(seen[1].headers["authorization"], "Bearer 0x07");
}
