//! Decodes a sample into lines, without what differs between two runs of one release: random ids, times and
//! checksums.
//!
//! It does not use the library's readers of records, so that it also notices a change to both sides there.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use hydracache_cluster::raft::EntryKind;
use hydracache_cluster::storage::{LogStore as _, RedbLogStore};
use hydracache_compatibility::samples::read_records;
use hydracache_compatibility::tier_samples::open_outbox;
use hydracache_db::sqlx::sqlx;
use tempfile::NamedTempFile;
use xxhash_rust::xxh3::xxh3_64;

/// The sample `checkpoint_redis.txt` includes this file.
pub(crate) const OUTBOX: &str = "checkpoint_outbox.sqlite";

/// The length of a marker, and of the random part of a record's token.
const RANDOM: usize = 16;

pub(crate) type Contents = BTreeSet<String>;

pub(crate) async fn of(sample: &Path) -> Contents {
    let mut lines = Contents::new();
    match sample.file_name().unwrap().to_str().unwrap() {
        "cluster.log" => lines.extend(raft_log(sample)),
        "checkpoint_redis.txt" => {
            lines.extend(redis(sample));
            lines.extend(outbox(&sample.with_file_name(OUTBOX)).await);
        }
        "redis_markers.txt" => lines.extend(marker_kinds(sample)),
        name if name.starts_with("redis") => lines.extend(redis(sample)),
        _ => lines.extend(files(sample)),
    }
    lines
}

fn redis(sample: &Path) -> Vec<String> {
    read_records(sample).unwrap().iter().map(|(name, bytes)| record(name, bytes)).collect()
}

fn marker_kinds(sample: &Path) -> Vec<String> {
    let markers = read_records(sample).unwrap();
    markers
        .iter()
        .map(|(name, bytes)| format!("{name}: {:?} of {} bytes", &bytes[..2], bytes.len()))
        .collect()
}

/// An unknown kind of record keeps its random bytes, so it equals no sample until this function knows it.
fn record(name: &str, bytes: &[u8]) -> String {
    if bytes.len() == RANDOM {
        return format!("{name}: a marker");
    }
    let letter = char::from(bytes[0]);
    let rest = &mut &bytes[1 + RANDOM..];
    match letter {
        'E' | 'F' => {
            // Two lifetimes, which depend on the duration of the load.
            take(rest, 16);
            let replaced_body = digest(take(rest, 8));
            let definitions = list(rest, |rest| digest(take(rest, 16)));
            let markers = list(rest, marker_name);
            format!("{name}: {letter} {replaced_body} {definitions:?} {markers:?} {}", digest(rest))
        }
        'V' | 'W' | 'T' | 'Z' | 'Y' | 'U' => {
            let markers = list(rest, marker_name);
            format!("{name}: {letter} {markers:?} {}", digest(rest))
        }
        // Only the layout: concurrent stores may leave a type out. The names of the values have the types
        // too.
        'L' => {
            list(rest, |rest| digest(take(rest, 9)));
            let has_families = !rest.is_empty();
            if has_families {
                list(rest, |rest| digest(take(rest, 16)));
            }
            format!("{name}: types, with families: {has_families}, then {}", digest(rest))
        }
        // The name of a checkpoint ends with a random id of its database.
        'P' => format!("{}: checkpoint {}", name.rsplit_once(':').unwrap().0, digest(rest)),
        _ => format!("{name}: unknown {}", digest(bytes)),
    }
}

fn marker_name(rest: &mut &[u8]) -> String {
    let length = take_length(rest);
    let name = String::from_utf8_lossy(take(rest, length)).into_owned();
    take(rest, RANDOM);
    name
}

/// Sorted, because concurrent stores decide the order.
fn list(rest: &mut &[u8], item: fn(&mut &[u8]) -> String) -> Vec<String> {
    let mut items: Vec<_> = (0..take_length(rest)).map(|_| item(rest)).collect();
    items.sort();
    items
}

fn take_length(rest: &mut &[u8]) -> usize {
    u16::from_le_bytes(take(rest, 2).try_into().unwrap()).into()
}

fn take<'a>(rest: &mut &'a [u8], length: usize) -> &'a [u8] {
    rest.split_off(..length).expect("the record has a new layout; describe it in this file")
}

/// A name of the disk tier has its length in 32 bits, and may have other fields before it.
fn take_name(rest: &mut &[u8], fields_before: usize) -> String {
    let length = u32::from_le_bytes(take(rest, 4).try_into().unwrap());
    take(rest, fields_before);
    String::from_utf8_lossy(take(rest, length as usize)).into_owned()
}

fn digest(bytes: &[u8]) -> String {
    format!("{}#{:x}", bytes.len(), xxh3_64(bytes))
}

/// A file, or all files of a folder.
fn files(path: &Path) -> Vec<String> {
    if path.is_dir() {
        return fs::read_dir(path).unwrap().flat_map(|entry| files(&entry.unwrap().path())).collect();
    }
    let name = path.file_name().unwrap().to_str().unwrap();
    let bytes = fs::read(path).unwrap();
    let rest = &mut &bytes[..];
    let described = match name {
        "markers" => format!("{} {}", digest(&bytes[..RANDOM]), used_slots(&bytes)),
        "changes" => format!("{:?}", changed_names(rest)),
        // The pins are signed with random markers, and the counts follow from the values.
        "pins" | "usage" => format!("{} bytes", bytes.len()),
        _ if bytes.starts_with(b"HCv1") => {
            // That magic, a checksum and two times.
            take(rest, 28);
            record(&take_name(rest, 0), rest)
        }
        _ => digest(&bytes),
    };
    vec![format!("{name}: {described}")]
}

fn used_slots(table: &[u8]) -> String {
    let is_used: Vec<u8> = table.chunks(RANDOM).map(|slot| u8::from(slot != [0; RANDOM])).collect();
    digest(&is_used)
}

fn changed_names(rest: &mut &[u8]) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    while !rest.is_empty() {
        names.insert(take_name(rest, RANDOM));
        // The checksum.
        take(rest, 8);
    }
    names
}

/// The schema, and the rows without their writer and time.
async fn outbox(file: &Path) -> Vec<String> {
    const LINES: &str = "
        select sql from sqlite_master where sql is not null
        union all
        select kind || ' ' || cache || ' ' || name from hydracache_outbox";
    let copy = copy_of(file);
    let pool = open_outbox(copy.path()).await.unwrap();
    let lines = sqlx::query_scalar(LINES).fetch_all(&pool).await.unwrap();
    pool.close().await;
    lines
}

/// The version of redb's file, and the version and the variant of each kind of entry. The fields of the
/// entries have random ids; `cluster_messages.txt` has the same types with fixed ones.
fn raft_log(file: &Path) -> Vec<String> {
    let mut lines = vec![format!("redb file format {}", fs::read(file).unwrap()[64])];
    let copy = copy_of(file);
    for entry in RedbLogStore::open(&copy).unwrap().read().unwrap().entries {
        if entry.kind == EntryKind::Data && !entry.data.is_empty() {
            lines.push(format!("entry {:?}", &entry.data[..2]));
        }
    }
    lines
}

/// Opening a database changes its file.
fn copy_of(file: &Path) -> NamedTempFile {
    let copy = NamedTempFile::new().unwrap();
    fs::copy(file, &copy).unwrap();
    copy
}
