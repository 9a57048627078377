//! The app's download command must name files that a release has.

use hearth_publisher::Repository;

const ASSETS: &str = include_str!("../../../../installers/assets.json");

#[test]
fn server_command_downloads_a_published_package() {
    let repository = Repository::parse("https://git.example/a/b").unwrap();
    let command = repository.server_install_command("{version}");
    let (package, _) = command.strip_prefix("deb=").unwrap().split_once(" && ").unwrap();

    for architecture in ["amd64", "arm64"] {
        let file = package.replace("$(dpkg --print-architecture)", architecture);
        assert!(ASSETS.contains(&format!("\"{file}\"")), "{file}");
    }
}
