//! The settings `disk` and `disk_max_bytes`, which add a tier on the disk or change it.

use super::Setting;
use crate::cache::builder::LocalBuilder;

/// `None` after a problem, which is added to the list.
#[cfg(feature = "disk")]
pub(super) fn changed(
    builder: LocalBuilder,
    setting: &Setting,
    key: &str,
    problems: &mut Vec<String>,
) -> Option<LocalBuilder> {
    use super::value::Value;
    use crate::sharing::tier_storage::DiskTier;

    let disk = builder.own_tier().and_then(|tier| (tier as &dyn std::any::Any).downcast_ref::<DiskTier>());
    let changed = match (disk, key) {
        (None, _) if builder.own_tier().is_some() || builder.has_bus() => Err(
            "the cache has another tier, a bus or a cluster, and cannot use the disk too; remove this setting",
        ),
        (None, "disk") => Ok(DiskTier::open(setting.read(folder, problems)?)),
        (Some(disk), "disk") => Ok(disk.moved_to(&setting.read(folder, problems)?)),
        (Some(disk), _) => Ok(disk.clone().max_bytes(setting.read(Value::bytes, problems)?)),
        (None, _) => Err("the cache has no folder; name one in the setting `disk`"),
    };
    let changed = changed.map_err(|problem| problems.push(format!("{setting}: {problem}")));
    changed.ok().map(|disk| builder.tier(disk))
}

/// Reads a path. No shell has expanded a `~` in a file, or in quotes.
#[cfg(feature = "disk")]
fn folder(value: &super::value::Value) -> Result<std::path::PathBuf, String> {
    let text = value.to_string();
    if text.starts_with(['$', '%'])
        || (text.starts_with('~') && !std::path::Path::new(&text).starts_with("~"))
    {
        return Err(format!("nothing expands `{text}`; write the whole path, or begin it with `~/`"));
    }
    if text.is_empty() || text.eq_ignore_ascii_case("none") || value.boolean().is_ok() {
        return Err(format!("`{text}` is not a folder; name one, such as `.cache`, or remove this setting"));
    }
    if text.contains(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER) {
        return Err(format!(
            "{text:?} has characters that cannot be read; save it as UTF-8, and write `/` instead of `\\`"
        ));
    }
    let path = std::path::PathBuf::from(text);
    let Ok(in_home) = path.strip_prefix("~") else { return Ok(path) };
    let home = std::env::home_dir().ok_or("the home folder is not known; write the whole path")?;
    Ok(home.join(in_home))
}

#[cfg(not(feature = "disk"))]
pub(super) fn changed(
    _: LocalBuilder,
    setting: &Setting,
    _: &str,
    problems: &mut Vec<String>,
) -> Option<LocalBuilder> {
    problems.push(format!("{setting}: the feature `disk` of `hydracache` is not enabled"));
    None
}
