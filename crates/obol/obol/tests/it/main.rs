//! Tests of Obol's formats: cluster files, key ceremony messages and duty messages.

mod ceremony;
mod change;
mod cluster;
mod wire;
