//! The types of `jiff`, and the UTC types of `time`, in keys.

use hydracache::{Runtime, cached, invalidates};
use jiff::civil::{date, time};
use jiff::tz::{TimeZone, offset};
use jiff::{SignedDuration, Timestamp, ZonedDateTime};

use crate::key_types::{assert_told_apart, key};
use crate::support::isolated_sync;

fn instant(seconds: i64, nanos: i32) -> Timestamp {
    Timestamp::new(seconds, nanos).unwrap()
}

#[test]
fn each_value_of_jiff_has_its_own_entry() {
    let days = [date(2027, 1, 11), date(2027, 11, 1), date(-2027, 1, 11), date(0, 1, 1), date(-1, 12, 31)];
    let times = [time(0, 0, 0, 0), time(0, 0, 0, 1), time(0, 0, 1, 0), time(0, 1, 0, 0), time(1, 0, 0, 0)];
    assert_told_apart(&days);
    assert_told_apart(&times);
    assert_told_apart(&days.map(|day| times.map(|time| day.to_datetime(time))).concat());
    assert_told_apart(&[instant(0, 0), instant(0, 1), instant(0, -1), instant(1, 0), Timestamp::MAX]);
    assert_told_apart(&[0, 1, -1, 1_000_000_000].map(SignedDuration::from_nanos));
}

#[test]
fn a_template_and_format_give_a_date_the_same_tag() {
    #[cached(tags = ["sales-day:{day}"])]
    fn sales(day: jiff::civil::Date) {}

    isolated_sync(|| {
        let day = date(2027, 1, 5);
        sales(day);
        assert!(sales::peek(day).is_some());
        Runtime::current().default_cache().invalidate_tag(format!("sales-day:{day}")).fire();
        assert!(sales::peek(day).is_none());
    });
}

#[cached]
fn tomorrow(at: &ZonedDateTime) -> String {
    format!("{:?}", at.tomorrow().unwrap())
}

#[invalidates(tomorrow(at))]
fn reschedule(at: &ZonedDateTime) {}

#[test]
fn zones_have_their_own_entries_and_one_invalidation() {
    let posix = |rule| TimeZone::posix(rule).unwrap();
    let zones = [
        TimeZone::UTC,
        TimeZone::fixed(offset(1)),
        posix("CET-1CEST,M3.5.0,M10.5.0/3"),
        posix("WAT-1"),
        posix("GMT0"),
    ];
    let moments = zones.map(|zone| ZonedDateTime::new(instant(1_700_000_000, 0), zone));
    assert_told_apart(&moments);
    assert_eq!(key(&moments[0]), key(moments[0].timestamp()));
    isolated_sync(|| {
        for at in &moments {
            tomorrow(at);
        }
        assert!(moments.iter().all(|at| tomorrow::peek(at).is_some()));
        reschedule(&moments[2]);
        assert!(moments.iter().all(|at| tomorrow::peek(at).is_none()));
    });
}

#[test]
fn the_utc_types_of_time_have_the_key_of_their_instant() {
    let instants = [0, 1, -1, 1_000_000_000].map(|nanos| time::Timestamp::from_nanoseconds(nanos).unwrap());
    assert_told_apart(&instants);
    assert_told_apart(&instants.map(time::Timestamp::to_utc));
    for at in instants {
        let with_offset = key(at.to_offset(time::UtcOffset::UTC));
        assert_eq!([key(at), key(at.to_utc())], [with_offset.as_str(); 2]);
    }
}
