//! Errors show no private key and no password.

use hydracache_cluster::{RedisBus, RedisServer, RedisTier};
use rcgen::{CertificateParams, KeyPair};

use crate::server::{Server, free_port};
use crate::topology::problem;
use crate::turn;

#[test]
fn the_error_for_a_key_without_line_breaks_is_the_same_for_each_key() {
    let server = || RedisServer::new(format!("rediss://127.0.0.1:{}", free_port()));
    let errors = |damage: fn(&str) -> String| {
        let pair = KeyPair::generate().unwrap();
        let chain = CertificateParams::new(Vec::new()).unwrap().self_signed(&pair).unwrap().pem();
        let key = pair.serialize_pem();
        RedisBus::connect(server().certificate(chain.clone(), key.clone())).unwrap();
        let damaged = damage(&key);
        // The key may also be in the same text as a certificate.
        let servers = [
            server().certificate(chain, damaged.clone()),
            server().certificate(damaged.clone(), key),
            server().authority(damaged),
        ];
        servers.map(|server| RedisBus::connect(server).unwrap_err().to_string())
    };
    let damages: [fn(&str) -> String; 4] = [
        |key| key.replace('\n', "\\n"),
        |key| key.replace('\n', " "),
        |key| key.trim().replace('\n', ""),
        |key| format!("{key:?}"),
    ];
    for damage in damages {
        let first = errors(damage);
        assert_eq!(first, errors(damage));
        assert!(first.iter().all(|error| error.contains("line breaks")), "{first:?}");
    }
}

#[test]
fn a_server_that_repeats_an_unknown_command_does_not_get_the_password_into_the_error() {
    let _turn = turn();
    let without_login = ["--rename-command", "HELLO", "", "--rename-command", "AUTH", ""];
    let Some(server) = Server::with(tempfile::tempdir().unwrap(), &without_login) else { return };
    for options in ["", "?protocol=resp2"] {
        let problem =
            problem(RedisTier::connect(format!("redis://:sesame@127.0.0.1:{}{options}", server.port)));
        assert!(!problem.contains("sesame"), "{problem}");
    }
}
