use super::*;

const KEY: &str = "k3yK3Yk3y-0123456789";

#[test]
fn secrets_are_removed_in_every_spelling() {
    let secrets = Secrets::in_address(&format!("https://maya:p%40ss(\"wörd\")@a.example/v2/{KEY}"));
    for (name, text, expected) in [
        ("key", format!("invalid key {KEY}."), "invalid key …."),
        ("path", format!("POST /v2/{KEY} not found"), "POST /v2/… not found"),
        ("key that was cut off", format!("key {}", &KEY[..13]), "key …"),
        ("decoded", "bad p@ss(\"wörd\")!".into(), "bad …!"),
        ("fully encoded", "bad p%40ss%28%22w%c3%b6rd%22%29!".into(), "bad …!"),
        ("encoded twice", "bad p%2540ss(%2522wörd%2522)!".into(), "bad …!"),
        ("in JSON", r#"{"bad":"p@ss(\"wörd\")"}"#.into(), r#"{"bad":"…"}"#),
        ("with JSON's escapes", r"p\u0040ss(\u0022wörd\u0022)".into(), "…"),
        (
            "in a URL",
            "https://maya:p%40ss(%22w%C3%B6rd%22)@a.example".into(),
            "https://…@a.example",
        ),
        ("in a header", "Basic bWF5YTpwQHNzKCJ3w7ZyZCIp".into(), "Basic …"),
        ("username", "maya is 100% \\ right".into(), "maya is 100% \\ right"),
    ] {
        assert_eq!(secrets.remove_from(&text), expected, "{name}");
    }
    assert_eq!(format!("{secrets:?}"), "Secrets { .. }");
}

#[test]
fn secrets_are_found_in_mistyped_addresses() {
    for address in [
        "a.example/v2/hunter2",
        "maya:hunter2@beacon:5052",
        "hunter2@beacon",
        "https://hunter2:@beacon",
        "https:/maya:hunter2@a.example",
        "maya:hunter2@https://a.example",
        "https://a.example\\v2\\hunter2",
        "/v2/hunter2",
        "https://a.example?network=hoodi&key=hunter2",
        "https://a.example/#hunter2",
        "https://a.example/hunter2/eth/v1/node/version",
    ] {
        assert!(address_has_secret(address), "{address}");
        assert_eq!(Secrets::in_address(address).remove_from("(hunter2)"), "(…)", "{address}");
    }
}

#[test]
fn ordinary_words_stay() {
    let text = "execution reverted: /eth/v1/node/version of validator 1 bypassed 203.0.113.1";
    for address in [
        "http://127.0.0.1:5052/",
        "https://a.example/mainnet/execution",
        "https://a.example/eth/v1/node/version",
        "https://validator:1@a.example",
        "https://maya:pass@a.example",
        "https://maya:validator123!@a.example",
        "/ip4/203.0.113.1/tcp/3610",
    ] {
        assert_eq!(Secrets::in_address(address).remove_from(text), text, "{address}");
    }
}
