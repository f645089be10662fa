//! The till of a shop. It reads commands such as `buy 7 1`, one on each line.

mod shop;
#[cfg(test)]
mod tests;

use std::error::Error;

use shop::Shop;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let url = std::env::args().nth(1).ok_or("pass the URL of a SQLite database")?;
    let shop = Shop::new(sqlx::SqlitePool::connect(&url).await?);
    for line in std::io::stdin().lines() {
        execute(&shop, &line?).await?;
    }
    Ok(())
}

async fn execute(shop: &Shop, line: &str) -> Result<(), Box<dyn Error>> {
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["page", product] => println!("{}", shop.page(product.parse()?).await?),
        ["spent", customer] => println!("{}", shop.orders.spent(customer.parse()?).await?),
        ["view", product] => shop.catalog.count_view(product.parse()?).await?,
        ["price", product, cents] => shop.catalog.set_price(product.parse()?, cents.parse()?).await?,
        ["discount", product, cents] => shop.catalog.set_discount(product.parse()?, cents.parse()?).await?,
        ["brand", brand, name] => shop.catalog.rename_brand(brand.parse()?, name).await?,
        ["buy", customer, product] => shop.buy(customer.parse()?, product.parse()?).await?,
        ["receive", product] => shop.receive(&[product.parse()?]).await?,
        ["close", customer] => shop.close_account(customer.parse()?).await?,
        _ => return Err(format!("unknown command: {line}").into()),
    }
    Ok(())
}
