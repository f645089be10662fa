//! A hundred cached functions, each of which is compared with every write to `accounts`.

#![allow(dead_code, reason = "the check reads these functions, and nothing calls them")]

use hydracache::cached;

fn query(sql: &str, id: i64) -> String {
    format!("{sql} {id}")
}

macro_rules! reads {
    ($($name:ident)*) => {$(
        #[cached(tags = ["account:{id}"])]
        fn $name(id: i64) -> String {
            query("select total from accounts where id = $1", id)
        }
    )*};
}

reads!(a0 a1 a2 a3 a4 a5 a6 a7 a8 a9 a10 a11 a12 a13 a14 a15 a16 a17 a18 a19);
reads!(b0 b1 b2 b3 b4 b5 b6 b7 b8 b9 b10 b11 b12 b13 b14 b15 b16 b17 b18 b19);
reads!(c0 c1 c2 c3 c4 c5 c6 c7 c8 c9 c10 c11 c12 c13 c14 c15 c16 c17 c18 c19);
reads!(d0 d1 d2 d3 d4 d5 d6 d7 d8 d9 d10 d11 d12 d13 d14 d15 d16 d17 d18 d19);
reads!(e0 e1 e2 e3 e4 e5 e6 e7 e8 e9 e10 e11 e12 e13 e14 e15 e16 e17 e18 e19);
