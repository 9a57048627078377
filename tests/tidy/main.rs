//! Checks of the sources, the documents and the installers. No test starts a node.

mod architecture;
mod audit_guide;
mod citations;
mod claims;
mod installers;
mod limits;
mod module_circles;
mod modules;
mod tasks;
mod test_homes;
mod texts;
mod view_readers;
mod workflows;

hearth_testkit::temporary_home!();
