//! The cluster's splits of leanXMSS keys, with which it signs from Izar on.

pub(crate) mod active;
pub(crate) mod held;
