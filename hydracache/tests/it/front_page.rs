//! The front page of the documentation stays complete.

#[test]
fn the_table_of_features_names_each_one() {
    let (_, table) = include_str!("../../src/lib.rs").split_once("//! # Features").unwrap();
    let names: String =
        table.lines().filter_map(|row| row.strip_prefix("//! | ")?.split('|').next()).collect();
    let (_, features) = include_str!("../../Cargo.toml").split_once("[features]").unwrap();
    let lines = features.lines().take_while(|line| !line.starts_with('['));
    for (feature, _) in lines.filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(" = ["))
    {
        assert!(feature == "default" || names.contains(&format!("`{feature}`")), "add a row for `{feature}`");
    }
}
