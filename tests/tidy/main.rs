//! Checks of the sources, the documents and the installers. No test starts a node.

mod architecture;
mod citations;
mod claims;
mod installers;
mod limits;
mod module_circles;
mod modules;
mod tasks;
mod texts;
mod view_readers;
mod workflows;
