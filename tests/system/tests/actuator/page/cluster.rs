//! The page of the leader while another node is cut off.

use hydracache::actuator::{self, HydraCacheActuator};
use hydracache::registry::HydraCacheRegistry;
use test_fixtures::behind_proxy;
use test_fixtures::browser::Browser;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_names_a_node_that_is_cut_off() {
    let start = async || {
        let (nodes, proxy) = behind_proxy::three(["orders-0", "orders-1", "orders-2"]).await;
        let routes =
            HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("main", nodes[0].cache.clone()))
                .routes();
        nodes[0].cache.get::<u8>("order").await.unwrap();
        let port = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let page = format!("http://{}/ui/", port.local_addr().unwrap());
        tokio::spawn(actuator::serve(port, routes, std::future::pending()));
        ((nodes, proxy), page)
    };
    Browser::test_at(start, async |browser, (_, proxy)| {
        browser.show("cluster").await;
        browser.expect("cluster", &["Yes, all 3 do. 1 voter may fail"]).await;
        proxy.swallow();
        browser.expect("partition", &["cannot: orders-2. No more voters may fail", "Does not answer"]).await;
        browser.show("").await;
        browser.expect("partition-overview", &["orders-2 of orders does not answer"]).await;
    })
    .await;
}
