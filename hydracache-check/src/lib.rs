//! A test that finds writes which do not invalidate a cached query.
