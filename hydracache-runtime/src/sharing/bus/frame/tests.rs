use proptest::prelude::*;

use super::*;

type Make = fn(String) -> CacheInvalidation;

fn message(invalidation: CacheInvalidation) -> CacheInvalidationMessage {
    CacheInvalidationMessage::new("node-a", 7, 12, invalidation)
}

fn frame(invalidation: CacheInvalidation) -> CacheInvalidationFrame {
    CacheInvalidationFrame::new("orders", message(invalidation))
}

/// Changes a frame and corrects its checksum, as an attacker could.
fn with_valid_checksum(bytes: &[u8], change: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    change(&mut bytes);
    let checksum = checksum(&bytes);
    bytes[CHECKSUM].copy_from_slice(&checksum.to_le_bytes());
    bytes
}

#[track_caller]
fn assert_refused(bytes: &[u8], because: &str) {
    let error = CacheInvalidationFrame::decode(bytes).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Decode);
    assert!(error.to_string().contains(because), "`{error}` must contain `{because}`");
}

#[test]
fn decoding_errors_name_the_reason() {
    let bytes = frame(CacheInvalidation::Key("user:42".into())).encode().unwrap();
    let texts = HEADER;
    let key = texts + 2 + "orders".len() + 2 + "node-a".len();

    assert_refused(b"", "there are 0 bytes");
    assert_refused(b"HC\x01\x01 an envelope of a value, which is long", "do not start with `HCIV`");
    assert_refused(
        &with_valid_checksum(&bytes, |bytes| bytes[4] = 2),
        "have format 2, but this version reads format 1",
    );
    assert_refused(&with_valid_checksum(&bytes, |bytes| bytes[5] = 9), "kind 9 is unknown");
    assert_refused(&with_valid_checksum(&bytes, |bytes| bytes[5] = BATCH), "a batch cannot contain kind 7");
    assert_refused(
        &with_valid_checksum(&bytes, |bytes| bytes[5] = 6),
        "the text has 7 bytes, but at most 0 are allowed",
    );
    assert_refused(&bytes[..bytes.len() - 1], "the checksum is wrong");
    assert_refused(
        &with_valid_checksum(&bytes, |bytes| bytes.truncate(bytes.len() - 1)),
        "end inside the key",
    );
    assert_refused(
        &with_valid_checksum(&bytes, |bytes| bytes.truncate(texts + 1)),
        "end inside the cluster name",
    );
    assert_refused(&with_valid_checksum(&bytes, |bytes| bytes.push(0)), "1 bytes remain");
    assert_refused(&with_valid_checksum(&bytes, |bytes| bytes[key + 2] = 0xff), "the key is not valid UTF-8");
    let longer =
        with_valid_checksum(&bytes, |bytes| bytes[texts..texts + 2].copy_from_slice(&256_u16.to_le_bytes()));
    assert_refused(&longer, "the cluster name has 256 bytes, but at most 255 are allowed");
}

#[test]
fn a_frame_of_another_cluster_is_an_error() {
    let bytes = frame(CacheInvalidation::Flush).encode().unwrap();
    assert_eq!(CacheInvalidationFrame::decode(&bytes).unwrap().cluster(), "orders");
    let error = CacheInvalidationFrame::decode_for("payments", &bytes).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Decode);
    assert_eq!(error.to_string(), "the invalidation frame belongs to cluster `orders`, not to `payments`");
}

#[test]
fn texts_longer_than_their_limit_are_an_error() {
    let of = |len: usize| "x".repeat(len);
    let limits = [
        (CacheInvalidation::Key as Make, STORED_KEY_BYTES, crate::MAX_KEY_BYTES),
        (CacheInvalidation::Expire, STORED_KEY_BYTES, crate::MAX_KEY_BYTES),
        (CacheInvalidation::Tag, STORED_TAG_BYTES, crate::MAX_TAG_BYTES),
        (CacheInvalidation::Namespace, STORED_KEY_BYTES, crate::MAX_KEY_BYTES),
        (CacheInvalidation::Prefix, STORED_KEY_BYTES, crate::MAX_KEY_BYTES),
    ];
    for (make, stored, limit) in limits {
        let decoded = |len| CacheInvalidationFrame::decode(&frame(make(of(len))).encode().unwrap()).unwrap();
        assert_eq!(decoded(stored), frame(make(of(stored))));
        assert_eq!(decoded(stored + 1), frame(make(of(stored + 1)).outgoing()));
        assert_eq!(frame(make(of(2 * limit))).encode().unwrap_err().kind(), ErrorKind::Encode);
    }
    let node = |len| CacheInvalidationMessage::new(of(len), 1, 1, CacheInvalidation::Flush);
    assert!(encode(&of(255), &node(255)).is_ok());
    assert_eq!(encode("orders", &node(256)).unwrap_err().kind(), ErrorKind::Encode);
    assert_eq!(encode(&of(256), &node(1)).unwrap_err().kind(), ErrorKind::Encode);
}

#[test]
fn a_batch_contains_neither_a_batch_nor_a_flush() {
    let all = CacheInvalidation::Batch;
    for refused in [CacheInvalidation::Flush, CacheInvalidation::Position, all(vec![])] {
        let error = frame(all(vec![refused])).encode().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Encode);
    }
}

fn any_invalidation() -> impl Strategy<Value = CacheInvalidation> {
    prop_oneof![
        3 => any_with_a_text(),
        1 => Just(CacheInvalidation::Flush),
        1 => Just(CacheInvalidation::Position),
        1 => prop::collection::vec(any_with_a_text(), 0..5).prop_map(CacheInvalidation::Batch),
    ]
}

fn any_with_a_text() -> impl Strategy<Value = CacheInvalidation> {
    prop_oneof![
        ".{0,40}".prop_map(CacheInvalidation::Key),
        ".{0,40}".prop_map(CacheInvalidation::Expire),
        ".{0,40}".prop_map(CacheInvalidation::Tag),
        ".{0,40}".prop_map(CacheInvalidation::Namespace),
        ".{0,40}".prop_map(CacheInvalidation::Prefix),
    ]
}

fn any_frame() -> impl Strategy<Value = CacheInvalidationFrame> {
    (".{0,20}", ".{0,20}", any::<u64>(), any::<u64>(), any_invalidation()).prop_map(
        |(cluster, publisher, generation, sequence, invalidation)| {
            let message = CacheInvalidationMessage::new(publisher, generation, sequence, invalidation);
            CacheInvalidationFrame::new(cluster, message)
        },
    )
}

proptest! {
    #[test]
    fn an_encoded_frame_decodes_to_the_same_frame(frame in any_frame()) {
        prop_assert_eq!(CacheInvalidationFrame::decode(&frame.encode().unwrap()).unwrap(), frame);
    }

    #[test]
    fn every_changed_byte_and_every_truncation_is_detected(
        frame in any_frame(), at in any::<prop::sample::Index>(), change in 1..=u8::MAX,
    ) {
        let bytes = frame.encode().unwrap();
        let at = at.index(bytes.len());
        prop_assert!(CacheInvalidationFrame::decode(&bytes[..at]).is_err(), "cut to {} bytes", at);
        let mut damaged = bytes.to_vec();
        damaged[at] ^= change;
        prop_assert!(CacheInvalidationFrame::decode(&damaged).is_err(), "byte {} was changed", at);
    }

    /// Bytes with a valid checksum either fail to decode, or are exactly the encoding of the decoded message.
    #[test]
    fn each_message_has_only_one_encoding(
        frame in any_frame(), at in any::<prop::sample::Index>(), change in 1..=u8::MAX, cut in any::<bool>(),
    ) {
        let bytes = with_valid_checksum(&frame.encode().unwrap(), |bytes| {
            let at = at.index(bytes.len());
            bytes[at] ^= change;
            if cut {
                bytes.truncate(at.max(HEADER));
            }
        });
        if let Ok(decoded) = CacheInvalidationFrame::decode(&bytes) {
            prop_assert_eq!(decoded.encode().unwrap(), bytes);
        }
    }

    #[test]
    fn arbitrary_bytes_never_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        prop_assert!(CacheInvalidationFrame::decode(&bytes).is_err());
    }
}
