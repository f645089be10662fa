//! The new release of a plugin, which `host.py` loads.

mod price;

const TAX_PERCENT: u32 = 19;
