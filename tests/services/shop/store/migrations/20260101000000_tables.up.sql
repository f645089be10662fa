CREATE TABLE "brands" ("id" INTEGER PRIMARY KEY, "name" TEXT NOT NULL);
CREATE TABLE "products" (
    "id" INTEGER PRIMARY KEY,
    "brand_id" INTEGER,
    "name" TEXT NOT NULL,
    "cents" INTEGER NOT NULL,
    "discount" INTEGER NOT NULL DEFAULT 0,
    "views" INTEGER NOT NULL DEFAULT 0
);
CREATE TABLE "stock" ("product_id" INTEGER PRIMARY KEY, "units" INTEGER NOT NULL);
CREATE TABLE "customers" ("id" INTEGER PRIMARY KEY, "name" TEXT NOT NULL);
CREATE TABLE "orders" (
    "id" INTEGER PRIMARY KEY,
    "customer_id" INTEGER NOT NULL,
    "cents" INTEGER NOT NULL,
    FOREIGN KEY ("customer_id") REFERENCES "customers" ("id") ON DELETE CASCADE
);
