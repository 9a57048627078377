//! A command from the app's UI, on its way to a node.

use hearth_api::commands::Request;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Sends a request to a node.
pub trait Ask: Sync {
    fn ask(
        &self,
        command: &str,
        request: Value,
    ) -> impl Future<Output = Result<Value, UiError>> + Send;
}

/// A command that has been parsed by the node's own rules, so that its reply is reviewed against
/// exactly what the node was asked.
pub(crate) struct Command<'a> {
    name: &'a str,
    json: Value,
    request: Request,
}

impl<'a> Command<'a> {
    /// Errors: those of [`Request::read`].
    pub(crate) fn parse(name: &'a str, json: Value) -> Result<Self, UiError> {
        let request = Request::read(Role::Window, name, json.clone())?;
        Ok(Self { name, json, request })
    }

    pub(crate) const fn request(&self) -> &Request {
        &self.request
    }

    /// Returns the node's reply, which hasn't been reviewed yet.
    pub(crate) async fn send(&self, node: &impl Ask) -> Result<Value, UiError> {
        node.ask(self.name, self.json.clone()).await
    }
}

/// Deserializes a node's reply. As in the API's client, an unreadable reply counts as a lost one.
pub(crate) fn parse_reply<T: DeserializeOwned>(value: &Value) -> Result<T, UiError> {
    T::deserialize(value).map_err(|error| UiError::because(ErrorCode::ConnectionLost, error))
}
