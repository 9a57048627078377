//! Requests about the channels from the local socket.

use hearth_api::channels::{
    ChannelTarget, ChannelsReply, MuteKindRequest, RemoveChannelRequest, SetChannelRequest, SetDigestRequest,
    SetHeartbeatRequest, SetQuietHoursRequest, TestChannelRequest,
};
use hearth_api::error::UiError;
use hearth_runtime::Mailbox;
use tokio::sync::oneshot;

pub(super) type Reply = oneshot::Sender<Result<ChannelsReply, UiError>>;

pub(super) enum Question {
    Show(Reply),
    Set(SetChannelRequest, Reply),
    SetQuietHours(SetQuietHoursRequest, Reply),
    SetDigest(SetDigestRequest, Reply),
    SetHeartbeat(SetHeartbeatRequest, Reply),
    MuteKind(MuteKindRequest, Reply),
    Remove(RemoveChannelRequest, Reply),
    Test(TestChannelRequest, Reply),
    LoadRestored(oneshot::Sender<bool>),
    Mailer(oneshot::Sender<Option<ChannelTarget>>),
}

/// Shows and changes the channels. Cheap to clone.
#[derive(Clone, Debug)]
pub struct ChannelsHandle(pub(super) Mailbox<Question>);

impl ChannelsHandle {
    /// Channels and settings, without secrets.
    pub async fn show(&self) -> Result<ChannelsReply, UiError> {
        self.0.request(Question::Show).await?
    }

    /// Adds or changes a channel.
    pub async fn set(&self, request: SetChannelRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::Set(request, reply)).await?
    }

    /// Changes the quiet hours.
    pub async fn set_quiet_hours(&self, request: SetQuietHoursRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::SetQuietHours(request, reply)).await?
    }

    /// Changes the daily digest.
    pub async fn set_digest(&self, request: SetDigestRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::SetDigest(request, reply)).await?
    }

    /// Changes the address that the heartbeat calls.
    pub async fn set_heartbeat(&self, request: SetHeartbeatRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::SetHeartbeat(request, reply)).await?
    }

    /// Mutes or unmutes a kind of alert.
    pub async fn mute_kind(&self, request: MuteKindRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::MuteKind(request, reply)).await?
    }

    /// Removes a channel.
    pub async fn remove(&self, request: RemoveChannelRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::Remove(request, reply)).await?
    }

    /// First email channel. Its server also delivers messages to other operators.
    pub async fn mailer(&self) -> Option<ChannelTarget> {
        self.0.request(Question::Mailer).await.ok().flatten()
    }

    /// Loads the channels that a restore has written. Returns whether there are any.
    pub async fn load_restored(&self) -> bool {
        self.0.request(Question::LoadRestored).await.unwrap_or_default()
    }

    /// Sends a test message.
    pub async fn test(&self, request: TestChannelRequest) -> Result<ChannelsReply, UiError> {
        self.0.request(|reply| Question::Test(request, reply)).await?
    }
}
