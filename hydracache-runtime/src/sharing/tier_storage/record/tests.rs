//! Tests of the formats of records.

use super::*;

fn value() -> Value {
    let markers = ["cache:a", "cache:t:users"].map(|name| (name.to_owned(), Marker::random()));
    let definitions = vec![Definition { function: 4, id: 5 }];
    let history = Some(History { fresh_for: 1, kept_for: 2, replaced_body: 3, definitions });
    Value { history, markers: markers.into(), payload: Bytes::from_static(b"payload") }
}

impl Value {
    fn write(&self, compress_from: usize) -> Bytes {
        self.history.as_ref().unwrap().write(&self.markers, &self.payload, compress_from)
    }
}

/// Compresses nothing.
const NEVER: usize = usize::MAX;

#[test]
fn records_are_read_as_they_were_written() {
    let (value, lock) = (value(), LoadLock::new(&[Some(Marker::random())]));
    assert_eq!(Record::read(&value.write(NEVER)), Some(Record::Value(value)));
    for lock in [lock, LoadLock { heartbeat: Some(7), ..lock }] {
        assert_eq!(Record::read(&lock.write()), Some(Record::Lock(lock)));
    }
}

#[test]
fn records_of_earlier_releases_are_read_without_a_history() {
    let marker = Marker::from_bytes([7; 16]);
    let header = [&[0; 16][..], &[1, 0, 3, 0], b"c:a", marker.as_bytes()].concat();
    let expected = Value { history: None, markers: vec![("c:a".to_owned(), marker)], ..value() };
    for (letters, payload) in [(b"VWT", b"payload".to_vec()), (b"ZYU", compress_prepend_size(b"payload"))] {
        for letter in letters {
            let stored = [&[*letter][..], &header, &payload].concat();
            assert_eq!(Record::read(&stored.into()), Some(Record::Value(expected.clone())));
        }
    }
}

#[test]
fn format_4_stays_as_it_is() {
    let value = Value { markers: vec![("c:a".to_owned(), Marker::from_bytes([7; 16]))], ..value() };
    let word = |number: u64| number.to_le_bytes();
    let expected: [&[u8]; 10] = [
        &word(1),
        &word(2),
        &word(3),
        &[1, 0],
        &word(4),
        &word(5),
        &[1, 0, 3, 0],
        b"c:a",
        &[7; 16],
        b"payload",
    ];
    let written = value.write(NEVER);
    assert_eq!((written[0], &written[TOKEN..]), (b'E', &expected.concat()[..]));
}

#[test]
fn each_record_has_a_token_of_its_own() {
    let value = value();
    let [one, other] = [value.write(NEVER), value.write(NEVER)];
    assert_ne!(Token::of(&one), Token::of(&other));
    assert!(one.starts_with(Token::of(&one).as_bytes()));
}

#[test]
fn large_payloads_are_compressed_if_that_helps() {
    let text = Bytes::from("one of many lines\n".repeat(1000));
    // Each number is random, so there is nothing to compress.
    let random: Bytes = (0..1000).flat_map(|_| *Marker::random().as_bytes()).collect();
    for (payload, compress_from, is_compressed) in [
        (text.clone(), text.len(), true),
        (text.clone(), text.len() + 1, false),
        (random, 0, false),
        (Bytes::new(), 0, false),
    ] {
        let value = Value { payload, ..value() };
        let written = value.write(compress_from);
        assert_eq!(written[0] == ENTRY_COMPRESSED, is_compressed);
        assert!(!is_compressed || written.len() < text.len() / 10);
        assert_eq!(Record::read(&written), Some(Record::Value(value)));
    }
}

#[test]
fn damaged_compressed_payloads_are_no_record() {
    let value = Value { payload: Bytes::from(vec![b'a'; 10_000]), ..value() };
    let written = value.write(0);
    let header = value.write(NEVER).len() - value.payload.len();
    for at in header..written.len() {
        let mut damaged = written.to_vec();
        damaged[at] ^= 0xff;
        // A changed byte of the text itself cannot be noticed here. The envelope has a checksum.
        if let Some(Record::Value(read)) = Record::read(&damaged.into()) {
            assert!(read.payload.len() <= 255 * written.len(), "byte {at}");
        }
        assert_eq!(Record::read(&written.slice(..at)), None, "cut to {at} bytes");
    }
}

#[test]
fn cut_and_foreign_bytes_are_no_record_and_never_panic() {
    let written = value().write(NEVER);
    let header = written.len() - b"payload".len();
    for length in 0..header {
        assert_eq!(Record::read(&written.slice(..length)), None, "cut to {length} bytes");
    }
    for foreign in ["", "V", "L", "another program's value", "L and some more text, too long for a lock"] {
        assert_eq!(Record::read(&Bytes::from_static(foreign.as_bytes())), None, "{foreign}");
    }
}

#[test]
fn the_oldest_queries_make_room_for_new_ones_and_displace_nothing_else() {
    let mut types = Types::default();
    types.add_build(7, 1, 0);
    (0..3_000).for_each(|query| assert!(types.add_query(1, u64::MAX, query)));
    assert!(!types.add_query(1, u64::MAX, 2_999));
    let types = Types::read(&types.write());
    assert!(types.queries(1, u64::MAX).eq((2_488..3_000).rev()));
    assert_eq!((types.queries(2, u64::MAX).count(), types.builds(1).next()), (0, Some(7)));
}
