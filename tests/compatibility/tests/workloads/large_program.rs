//! A program with many entities and writes. The checks for mistakes compare them at the first load of each
//! function, also in a release build, while its caller waits.

use hydracache::{HydraCache, Runtime, cached};

use crate::large_values::HEAP;
use crate::meter::{Figure, Figures, Meter};

/// An entity with one read and four writes.
macro_rules! entity {
    ($id:ident, $name:tt, $collection:tt, $row:tt) => {
        #[allow(dead_code, reason = "the checks see each function, whether or not it is called")]
        mod $id {
            use hydracache::{HydraCacheEntity, cached, invalidates};

            #[derive(Clone, HydraCacheEntity)]
            #[hydracache(entity = $name, collection = $collection)]
            pub(super) struct Row(#[hydracache(id)] pub(super) u64);

            #[cached]
            pub(super) fn get(id: u64) -> Row {
                Row(id)
            }

            #[invalidates(tags = [$row])]
            fn create($id: u64) {}

            #[invalidates(tags = [$row])]
            fn update($id: u64) {}

            #[invalidates(tags = [$row])]
            fn delete($id: u64) {}

            #[invalidates(tags = [$collection])]
            fn import() {}
        }
    };
}

entity!(address, "address", "addresses", "address:{address}");
entity!(article, "article", "articles", "article:{article}");
entity!(badge, "badge", "badges", "badge:{badge}");
entity!(basket, "basket", "baskets", "basket:{basket}");
entity!(brand, "brand", "brands", "brand:{brand}");
entity!(comment, "comment", "comments", "comment:{comment}");
entity!(customer, "customer", "customers", "customer:{customer}");
entity!(depot, "depot", "depots", "depot:{depot}");
entity!(device, "device", "devices", "device:{device}");
entity!(event, "event", "events", "event:{event}");
entity!(invoice, "invoice", "invoices", "invoice:{invoice}");
entity!(label, "label", "labels", "label:{label}");
entity!(lease, "lease", "leases", "lease:{lease}");
entity!(message, "message", "messages", "message:{message}");
entity!(note, "note", "notes", "note:{note}");
entity!(office, "office", "offices", "office:{office}");
entity!(parcel, "parcel", "parcels", "parcel:{parcel}");
entity!(partner, "partner", "partners", "partner:{partner}");
entity!(payment, "payment", "payments", "payment:{payment}");
entity!(project, "project", "projects", "project:{project}");
entity!(refund, "refund", "refunds", "refund:{refund}");
entity!(region, "region", "regions", "region:{region}");
entity!(report, "report", "reports", "report:{report}");
entity!(review, "review", "reviews", "review:{review}");
entity!(session, "session", "sessions", "session:{session}");
entity!(shipment, "shipment", "shipments", "shipment:{shipment}");
entity!(ticket, "ticket", "tickets", "ticket:{ticket}");
entity!(vendor, "vendor", "vendors", "vendor:{vendor}");
entity!(wallet, "wallet", "wallets", "wallet:{wallet}");
entity!(zone, "zone", "zones", "zone:{zone}");

/// Reads ten entities.
fn sum(id: u64) -> u64 {
    let ids = [
        address::get(id).0,
        article::get(id).0,
        badge::get(id).0,
        basket::get(id).0,
        brand::get(id).0,
        comment::get(id).0,
        customer::get(id).0,
        depot::get(id).0,
        device::get(id).0,
        event::get(id).0,
    ];
    ids.iter().sum()
}

macro_rules! pages {
    ($($name:ident),*) => {
        $(
            #[cached]
            fn $name(id: u64) -> u64 {
                sum(id)
            }
        )*

        /// Now and then a miss allocates 16 kB more, which would exceed the tolerance for a single page.
        const PAGES: &[fn(u64) -> u64] = &[$($name),*];
    };
}

pages!(dashboard, summary, export, statement, overview);

pub(crate) fn first_calls() -> Figures {
    let runtime = Runtime::builder().cache(HydraCache::local()).build().unwrap();
    let meter = Meter::default();
    runtime.sync_scope(|| {
        // The first miss and hits also allocate what all functions share. More keys would let a table of the
        // store grow in a random later call.
        for _ in 0..100 {
            meter.compare(zone::get(1).0, 1);
        }
        let reads = allocated("kB allocated by ten first reads", || meter.compare(sum(1), 10));
        let pages = allocated("kB allocated by five first pages", || {
            for page in PAGES {
                meter.compare(page(1), 10);
            }
        });
        vec![meter.wrong_answers(), reads, pages]
    })
}

/// Adds up all allocations of `calls`, including those that are freed again.
fn allocated(name: &'static str, calls: impl FnOnce()) -> Figure {
    let before = HEAP.total_allocated();
    calls();
    (name, ((HEAP.total_allocated() - before) / 1_000) as u64)
}
