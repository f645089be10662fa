-- The text above the picture of a product.
SELECT p.name || ', seen ' || p.views || ' times'
FROM products AS p
WHERE p.id = ?1
