//! The requests between nodes as `f41efbd` sends them. Nodes of different releases must understand each
//! other.

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::client::{CLUSTER, GOSSIP, LOAD, MESSAGES, RECIPIENT, recipient};
use super::gossip::Letter;
use super::links::Batch;
use super::peer_loads::{Answer, Question};

fn read<T: Debug + Serialize + DeserializeOwned>(body: &[u8]) -> String {
    let read: T = postcard::from_bytes(body).unwrap();
    assert_eq!(postcard::to_vec(&read).unwrap(), body);
    format!("{read:?}")
}

#[test]
fn paths_headers_and_bodies_are_unchanged() {
    assert_eq!(
        [MESSAGES, GOSSIP, LOAD],
        ["/hydracache/v1/messages", "/hydracache/v1/gossip", "/hydracache/v1/load"]
    );
    assert_eq!(CLUSTER, "x-hydracache-cluster");
    assert_eq!(read::<Batch>(b"\x00\x07\x01\x01m"), r#"Batch { from: Member(7), messages: [b"m"] }"#);
    assert_eq!(
        read::<Letter>(b"\x00\x0a\x00\x00\x01\x50\x01m"),
        r#"Letter { from: 10.0.0.1:80, message: b"m" }"#
    );
    assert_eq!(
        read::<Question>(b"\x01f\x02\x01a\x03\x04\x00"),
        r#"Question { function: "f", version: 2, arguments: b"a", position: 3, timeout: 4s }"#
    );
    assert_eq!(read::<Answer>(b"\x01v\x02\x03\x00"), r#"Answer { value: b"v", fingerprint: 2, age: 3s }"#);
}

#[test]
fn the_header_with_the_recipient_is_unchanged() {
    assert_eq!(RECIPIENT, "x-hydracache-recipient");
    assert_eq!(recipient("a"), "16629034431890738719");
}
