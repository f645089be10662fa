//! The settings of the tier, in code, in the environment and in a file.

use hydracache::bus::InMemoryInvalidationBus;
use hydracache::settings::HydraCacheConfig;
use hydracache::{DiskTier, HydraCache, LocalBuilder, Runtime};
use tempfile::tempdir;

use crate::support::{VERSION, assert_passes, bytes_on_disk, file, process, role, row, run, version};

fn configured(cache: LocalBuilder, settings: &str) -> Result<Runtime, String> {
    let config = HydraCacheConfig::from_toml(&format!("[caches.default]\n{settings}"));
    Runtime::builder().cache(cache).config(config).build().map_err(|error| error.to_string())
}

#[test]
fn one_variable_switches_it_on_in_a_program_without_any_set_up() {
    match role().as_ref().map(|(role, _)| role.as_str()) {
        Some("loads") => return assert_eq!([0, 1].map(version), [1; 2]),
        Some(_) => return row::invalidate(1).fire(),
        None => {}
    }
    let home = tempdir().unwrap();
    // Invalidations reach the folder also while caching is switched off.
    for (role, enabled) in [("loads", "true"), ("invalidates", "false")] {
        let mut program = process(role, &home);
        program.env("HOME", home.path()).env("HYDRACACHE_ENABLED", enabled);
        program.env("HYDRACACHE_CACHES__DEFAULT__DISK", "\"~/my cache\"\r");
        assert_passes(program);
    }
    VERSION.set(2);
    assert_eq!(run(home.path().join("my cache"), || [0, 1].map(version)), [1, 2]);
}

#[test]
fn a_setting_moves_the_folder_and_keeps_or_changes_its_limit() {
    let (in_code, moved) = (tempdir().unwrap(), tempdir().unwrap());
    for (limit, expected) in [("", 5 << 20), ("disk_max_bytes = '2MB'", 2 << 20)] {
        let cache = HydraCache::local().tier(DiskTier::open(&in_code).max_bytes(5 << 20));
        let runtime = configured(cache, &format!("{limit}\ndisk = '{}'", moved.path().display())).unwrap();
        runtime.sync_scope(|| version(0));
        assert_eq!(runtime.default_cache().tier_status().unwrap().size.unwrap().max_bytes, expected);
    }
    assert!(file(&moved, "markers").exists() && !file(&in_code, "").exists());
}

#[test]
fn values_are_compressed_only_with_compress_from() {
    #[hydracache::cached]
    fn text() -> String {
        "a".repeat(1 << 20)
    }
    for (cache, mebibytes) in [(HydraCache::local(), 1), (HydraCache::local().compress_from(4096), 0)] {
        let folder = tempdir().unwrap();
        configured(cache.tier(DiskTier::open(&folder)), "").unwrap().sync_scope(text);
        let loads = run(&folder, || (text().len(), text::stats().loads));
        assert_eq!((loads, bytes_on_disk(folder.path()) >> 20), ((1 << 20, 0), mebibytes));
    }
}

#[test]
fn wrong_settings_name_their_cure() {
    let (local, disk) = (HydraCache::local, || HydraCache::local().tier(DiskTier::open("never created")));
    let used = disk();
    let _first = used.clone().build();
    for (cache, settings, cure) in [
        (local(), "disk = true", "specify one, such as `.cache`"),
        (local(), r#"disk = "C:\temp""#, "write `/` instead of `\\`"),
        (local(), "disk = '$HOME/cache'", "begin it with `~/`"),
        (local(), "disk_max_bytes = '1GB'", "specify one in the setting `disk`"),
        (local().invalidation_bus(InMemoryInvalidationBus::default()), "disk = 'a'", "remove this setting"),
        (local().tier(DiskTier::open("")), "", "specify one, such as `.cache`"),
        (disk(), "disk_max_bytes = 500", "use at least 1 MiB"),
        (used, "", "give each a clone of it"),
    ] {
        let error = configured(cache, settings).unwrap_err();
        assert!(error.contains(cure), "{error}");
    }
}

#[test]
fn sizes_and_times_are_read_as_people_type_them() {
    let folder = tempdir().unwrap();
    let disk = || HydraCache::local().tier(DiskTier::open(&folder));
    for (size, bytes, time) in
        [("10G", 10 << 30, "1.5s"), ("512Mi", 512 << 20, "2 min"), ("1.5GB", 3 << 29, "PT5M")]
    {
        let settings = format!("disk_max_bytes = '{size}'\n[functions.row]\nttl = '{time}'");
        let runtime = configured(disk(), &format!("default_ttl = '30 seconds'\n{settings}")).unwrap();
        runtime.sync_scope(|| version(0));
        assert_eq!(runtime.default_cache().tier_status().unwrap().size.unwrap().max_bytes, bytes);
    }
    for (setting, cause) in [("disk_max_bytes = '1,5GB'", "a comma"), ("default_ttl = 30", "no unit")] {
        let error = configured(disk(), setting).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_command_reads_only_the_variables_with_its_prefix() {
    if role().is_some() {
        let config = HydraCacheConfig::from_environment_with_prefix("my-tool_");
        Runtime::builder().config(config).install().unwrap();
        return assert_eq!(version(0), 1);
    }
    let folder = tempdir().unwrap();
    let mut program = process("command", &folder);
    program.envs([("HYDRACACHE_FUNCTIONS__OF_ANOTHER__TTL", "1s"), ("HYDRACACHE_ENABLED", "false")]);
    program.env("MY_TOOL_CACHES__DEFAULT__DISK", folder.path());
    assert_passes(program);
    VERSION.set(2);
    assert_eq!(run(&folder, || version(0)), 1);
}
