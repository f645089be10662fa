//! The settings `disk` and `disk_max_bytes`, which add a tier on the disk or change it.

use super::Setting;
use crate::cache::builder::LocalBuilder;
use crate::problem::{Finding, finding};

/// The builder with the setting `disk` or `disk_max_bytes`.
///
/// Returns `None` after a problem, which is added to the list.
#[cfg(feature = "disk")]
pub(super) fn changed(
    builder: LocalBuilder,
    setting: &Setting,
    key: &str,
    problems: &mut Vec<Finding>,
) -> Option<LocalBuilder> {
    use super::value::Value;
    use crate::sharing::tier_storage::DiskTier;

    let disk = builder.own_tier().and_then(|tier| (tier as &dyn std::any::Any).downcast_ref::<DiskTier>());
    let is_shared_otherwise = disk.is_none() && (builder.own_tier().is_some() || builder.has_bus());
    if is_shared_otherwise {
        problems.push(finding!(
            "{setting}: the cache has another tier, a bus or a cluster, and cannot use the disk too",
            fix = "remove this setting"
        ));
        return None;
    }
    let changed = match (disk, key) {
        (None, "disk") => DiskTier::open(setting.read(folder, problems)?),
        (Some(disk), "disk") => disk.moved_to(&setting.read(folder, problems)?),
        (Some(disk), _) => disk.clone().max_bytes(setting.read(Value::bytes, problems)?),
        (None, _) => {
            problems.push(finding!(
                "{setting}: the cache has no directory",
                fix = "specify one in the setting `disk`"
            ));
            return None;
        }
    };
    Some(builder.tier(changed))
}

/// Reads a path, and expands a leading `~`. No shell has done that in a file, or in quotes.
#[cfg(feature = "disk")]
fn folder(value: &super::value::Value) -> Result<std::path::PathBuf, Finding> {
    let text = value.to_string();
    let has_variable = text.starts_with(['$', '%']);
    // `Path::starts_with` compares whole components, so this is `~anna/cache`, but not `~/cache`.
    let has_other_home = text.starts_with('~') && !std::path::Path::new(&text).starts_with("~");
    if has_variable || has_other_home {
        return Err(finding!(
            "nothing expands `{text}`",
            fix = "write the whole path, or begin it with `~/`"
        ));
    }
    // A value such as `off` or `true` is meant as a switch, not as the name of a folder.
    if text.is_empty() || text.eq_ignore_ascii_case("none") || value.boolean().is_ok() {
        return Err(finding!(
            "`{text}` is not a directory",
            fix = "specify one, such as `.cache`, or remove this setting"
        ));
    }
    // In TOML, the `\t` of `"C:\temp"` is a tab. Bytes that are not UTF-8 were replaced when they were read.
    if text.contains(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER) {
        return Err(finding!(
            "{text:?} has characters that cannot be read",
            fix = "save it as UTF-8, and write `/` instead of `\\`"
        ));
    }
    let path = std::path::PathBuf::from(text);
    let Ok(in_home) = path.strip_prefix("~") else { return Ok(path) };
    let Some(home) = std::env::home_dir() else {
        return Err(finding!("the home directory is not known", fix = "write the whole path"));
    };
    Ok(home.join(in_home))
}

#[cfg(not(feature = "disk"))]
pub(super) fn changed(
    _: LocalBuilder,
    setting: &Setting,
    _: &str,
    problems: &mut Vec<Finding>,
) -> Option<LocalBuilder> {
    problems.push(finding!("{setting}: the feature `disk` of `hydracache` is not enabled"));
    None
}
