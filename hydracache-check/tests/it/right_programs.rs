//! A new rule must not fail a right program, with tags by hand or of the fix mode.

use std::fs;

use crate::project::{failures, listed, program};

#[test]
fn each_right_program_still_passes() {
    let files = fs::read_dir("tests/it/programs/released").unwrap().map(|file| file.unwrap().path());
    let mut names: Vec<_> = files.map(|file| file.file_stem().unwrap().display().to_string()).collect();
    names.retain(|name| name != "mod");
    assert!(names.len() > 1);
    for name in names {
        assert_eq!(failures(program(&format!("released/{name}"))), "", "{name}");
    }
}

#[test]
fn what_it_cannot_prove_of_them_is_listed() {
    assert_eq!(
        listed(program("released/by_hand"), "possibly_stale"),
        "caption (after edit_leaflet), memos (after add_memo; the fix mode covers it), \
         rowers (after rename_rower; the fix mode covers it)"
    );
    assert_eq!(listed(program("released/by_hand"), "write_in_read"), "genres");
    assert_eq!(
        listed(program("released/nullable_code"), "possibly_stale"),
        "medal (after remove; the fix mode covers it), medal (after remove_code; the fix mode covers it), \
         medal_code (after remove_code; the fix mode covers it)"
    );
}
