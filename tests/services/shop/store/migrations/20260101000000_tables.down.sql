DROP TABLE "orders";
DROP TABLE "customers";
DROP TABLE "stock";
DROP TABLE "products";
DROP TABLE "brands";
