-- Reports that read all lines of reports.py, and return a few rows.

-- name: integers
SELECT quantity, sum(number) FROM line GROUP BY quantity ORDER BY 1;

-- name: numerics
SELECT sum(price) FROM line;

-- name: product
SELECT sum(price * quantity), avg(price) FILTER (WHERE quantity > 5) FROM line;

-- name: like
SELECT count(*) FROM line WHERE note LIKE '%ab%c%';

-- name: month
-- postgresql only
SELECT date_trunc('month', sold), sum(price) FROM line GROUP BY 1 ORDER BY 1;

-- name: distinct
SELECT count(DISTINCT product) FROM line WHERE quantity + number > 8;

-- name: top
SELECT shop, sale, number FROM line ORDER BY product * quantity DESC, shop, sale, number LIMIT 10;

-- name: group-join
SELECT channel, sum(price) FROM sale JOIN line ON line.shop = sale.shop AND line.sale = sale.id GROUP BY 1 ORDER BY 1;

-- name: small-join
SELECT category, sum(quantity) FROM line JOIN product ON product.id = line.product GROUP BY 1 ORDER BY 1;
