-- The 22 business questions of TPC-H, asked of the rows of tpch.py. Ties are ordered, so that answers can be compared.

-- name: q1
SELECT l_return, l_status, sum(l_quantity), sum(l_price), sum(l_price * (1 - l_discount)),
  sum(l_price * (1 - l_discount) * (1 + l_tax)), avg(l_quantity), avg(l_price), avg(l_discount), count(*)
FROM lineitem WHERE l_shipped <= '1998-09-10'
GROUP BY l_return, l_status ORDER BY l_return, l_status;

-- name: q2
SELECT s_balance, s_name, n_name, p_key, s_address, s_phone
FROM part JOIN partsupp ON ps_part = p_key JOIN supplier ON s_key = ps_supplier
  JOIN nation ON n_key = s_nation JOIN region ON r_key = n_region
WHERE p_size = 21 AND p_type LIKE '%metal 04' AND r_name = 'region 02' AND ps_cost = (
  SELECT min(ps_cost)
  FROM partsupp JOIN supplier ON s_key = ps_supplier JOIN nation ON n_key = s_nation JOIN region ON r_key = n_region
  WHERE ps_part = p_key AND r_name = 'region 02')
ORDER BY s_balance DESC, n_name, s_name, p_key LIMIT 100;

-- name: q3
SELECT l_order, sum(l_price * (1 - l_discount)) AS revenue, o_day
FROM customer JOIN orders ON o_customer = c_key JOIN lineitem ON l_order = o_key
WHERE c_segment = 'segment 03' AND o_day < '1995-03-09' AND l_shipped > '1995-03-09'
GROUP BY l_order, o_day ORDER BY revenue DESC, l_order LIMIT 10;

-- name: q4
SELECT o_priority, count(*) FROM orders
WHERE o_day >= '1996-02-01' AND o_day < '1996-05-01'
  AND EXISTS (SELECT 1 FROM lineitem WHERE l_order = o_key AND l_promised < l_received)
GROUP BY o_priority ORDER BY o_priority;

-- name: q5
SELECT n_name, sum(l_price * (1 - l_discount)) AS revenue
FROM customer JOIN orders ON o_customer = c_key JOIN lineitem ON l_order = o_key
  JOIN supplier ON s_key = l_supplier AND s_nation = c_nation
  JOIN nation ON n_key = s_nation JOIN region ON r_key = n_region
WHERE r_name = 'region 04' AND o_day >= '1996-01-01' AND o_day < '1997-01-01'
GROUP BY n_name ORDER BY revenue DESC, n_name;

-- name: q6
SELECT sum(l_price * l_discount) FROM lineitem
WHERE l_shipped >= '1993-01-01' AND l_shipped < '1994-01-01' AND l_discount BETWEEN 0.03 AND 0.05 AND l_quantity < 25;

-- name: q7
SELECT seller.n_name, buyer.n_name, extract(year FROM l_shipped), sum(l_price * (1 - l_discount))
FROM supplier JOIN lineitem ON l_supplier = s_key JOIN orders ON o_key = l_order JOIN customer ON c_key = o_customer
  JOIN nation seller ON seller.n_key = s_nation JOIN nation buyer ON buyer.n_key = c_nation
WHERE (seller.n_name = 'nation 04' AND buyer.n_name = 'nation 17' OR seller.n_name = 'nation 17' AND buyer.n_name = 'nation 04')
  AND l_shipped BETWEEN '1995-01-01' AND '1996-12-31'
GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- name: q8
SELECT sold_in, sum(CASE WHEN origin = 'nation 04' THEN volume ELSE 0 END) / sum(volume)
FROM (
  SELECT extract(year FROM o_day) AS sold_in, l_price * (1 - l_discount) AS volume, seller.n_name AS origin
  FROM part JOIN lineitem ON l_part = p_key JOIN supplier ON s_key = l_supplier JOIN orders ON o_key = l_order
    JOIN customer ON c_key = o_customer JOIN nation buyer ON buyer.n_key = c_nation
    JOIN nation seller ON seller.n_key = s_nation JOIN region ON r_key = buyer.n_region
  WHERE r_name = 'region 04' AND o_day BETWEEN '1995-01-01' AND '1996-12-31' AND p_type = 'grade 02 finish 05 metal 01'
) sales
GROUP BY sold_in ORDER BY sold_in;

-- name: q9
SELECT n_name, extract(year FROM o_day), sum(l_price * (1 - l_discount) - ps_cost * l_quantity)
FROM part JOIN lineitem ON l_part = p_key JOIN supplier ON s_key = l_supplier
  JOIN partsupp ON ps_part = l_part AND ps_supplier = l_supplier
  JOIN orders ON o_key = l_order JOIN nation ON n_key = s_nation
WHERE p_name LIKE '%hue 58%'
GROUP BY 1, 2 ORDER BY 1, 2 DESC;

-- name: q10
SELECT c_key, c_name, sum(l_price * (1 - l_discount)) AS revenue, c_balance, n_name, c_address, c_phone, c_comment
FROM customer JOIN orders ON o_customer = c_key JOIN lineitem ON l_order = o_key JOIN nation ON n_key = c_nation
WHERE o_day >= '1994-04-01' AND o_day < '1994-07-01' AND l_return = 'R'
GROUP BY c_key, c_name, c_balance, n_name, c_address, c_phone, c_comment ORDER BY revenue DESC, c_key LIMIT 20;

-- name: q11
SELECT ps_part, sum(ps_cost * ps_available) AS stock
FROM partsupp JOIN supplier ON s_key = ps_supplier JOIN nation ON n_key = s_nation
WHERE n_name = 'nation 04'
GROUP BY ps_part HAVING sum(ps_cost * ps_available) > (
  SELECT sum(ps_cost * ps_available) / (SELECT count(*) FROM supplier)
  FROM partsupp JOIN supplier ON s_key = ps_supplier JOIN nation ON n_key = s_nation
  WHERE n_name = 'nation 04')
ORDER BY stock DESC, ps_part;

-- name: q12
SELECT l_mode, sum(CASE WHEN o_priority IN ('priority 01', 'priority 02') THEN 1 ELSE 0 END),
  sum(CASE WHEN o_priority NOT IN ('priority 01', 'priority 02') THEN 1 ELSE 0 END)
FROM orders JOIN lineitem ON l_order = o_key
WHERE l_mode IN ('mode 03', 'mode 06') AND l_shipped < l_promised AND l_promised < l_received
  AND l_received >= '1997-01-01' AND l_received < '1998-01-01'
GROUP BY l_mode ORDER BY l_mode;

-- name: q13
SELECT placed, count(*) AS customers
FROM (
  SELECT c_key, count(o_key) AS placed
  FROM customer LEFT JOIN orders ON o_customer = c_key AND o_comment NOT LIKE '%special%requests%'
  GROUP BY c_key
) counted
GROUP BY placed ORDER BY customers DESC, placed DESC;

-- name: q14
SELECT 100.0 * sum(CASE WHEN p_type LIKE 'grade 06%' THEN l_price * (1 - l_discount) ELSE 0 END)
  / sum(l_price * (1 - l_discount))
FROM lineitem JOIN part ON p_key = l_part
WHERE l_shipped >= '1996-11-01' AND l_shipped < '1996-12-01';

-- name: q15
WITH earned AS (
  SELECT l_supplier, sum(l_price * (1 - l_discount)) AS revenue FROM lineitem
  WHERE l_shipped >= '1997-04-01' AND l_shipped < '1997-07-01' GROUP BY l_supplier)
SELECT s_key, s_name, s_address, s_phone, revenue FROM supplier JOIN earned ON l_supplier = s_key
WHERE revenue = (SELECT max(revenue) FROM earned) ORDER BY s_key;

-- name: q16
SELECT p_brand, p_type, p_size, count(DISTINCT ps_supplier) AS suppliers
FROM partsupp JOIN part ON p_key = ps_part
WHERE p_brand <> 'brand 13' AND p_type NOT LIKE 'grade 03 finish 01%' AND p_size IN (2, 5, 11, 17, 23, 31, 41, 47)
  AND ps_supplier NOT IN (SELECT s_key FROM supplier WHERE s_comment LIKE '%customer%complaints%')
GROUP BY p_brand, p_type, p_size ORDER BY suppliers DESC, p_brand, p_type, p_size;

-- name: q17
SELECT sum(l_price) / 7.0 FROM lineitem JOIN part ON p_key = l_part
WHERE p_brand = 'brand 08' AND p_container = 'box 27'
  AND l_quantity < (SELECT avg(l_quantity) / 5 FROM lineitem WHERE l_part = p_key);

-- name: q18
SELECT c_name, c_key, o_key, o_day, o_total, sum(l_quantity)
FROM customer JOIN orders ON o_customer = c_key JOIN lineitem ON l_order = o_key
WHERE o_key IN (SELECT l_order FROM lineitem GROUP BY l_order HAVING sum(l_quantity) > 295)
GROUP BY c_name, c_key, o_key, o_day, o_total ORDER BY o_total DESC, o_key LIMIT 100;

-- The join condition stands in each branch, where the planner has to find it.
-- name: q19
SELECT sum(l_price * (1 - l_discount)) FROM lineitem, part
WHERE p_key = l_part AND p_brand = 'brand 05' AND p_container IN ('box 01', 'box 02', 'box 03', 'box 04')
    AND l_quantity BETWEEN 4 AND 14 AND p_size BETWEEN 1 AND 5 AND l_mode IN ('mode 01', 'mode 02') AND l_handling = 'handling 01'
  OR p_key = l_part AND p_brand = 'brand 14' AND p_container IN ('box 11', 'box 12', 'box 13', 'box 14')
    AND l_quantity BETWEEN 13 AND 23 AND p_size BETWEEN 1 AND 10 AND l_mode IN ('mode 01', 'mode 02') AND l_handling = 'handling 01'
  OR p_key = l_part AND p_brand = 'brand 22' AND p_container IN ('box 21', 'box 22', 'box 23', 'box 24')
    AND l_quantity BETWEEN 26 AND 36 AND p_size BETWEEN 1 AND 15 AND l_mode IN ('mode 01', 'mode 02') AND l_handling = 'handling 01';

-- name: q20
SELECT s_name, s_address FROM supplier JOIN nation ON n_key = s_nation
WHERE n_name = 'nation 04' AND s_key IN (
  SELECT ps_supplier FROM partsupp
  WHERE ps_part IN (SELECT p_key FROM part WHERE p_name LIKE 'hue 19%') AND ps_available > (
    SELECT 0.5 * sum(l_quantity) FROM lineitem
    WHERE l_part = ps_part AND l_supplier = ps_supplier AND l_shipped >= '1996-01-01' AND l_shipped < '1997-01-01'))
ORDER BY s_name;

-- name: q21
SELECT s_name, count(*) AS delayed
FROM supplier JOIN lineitem late ON late.l_supplier = s_key JOIN orders ON o_key = late.l_order JOIN nation ON n_key = s_nation
WHERE n_name = 'nation 04' AND o_status = 'F' AND late.l_received > late.l_promised
  AND EXISTS (SELECT 1 FROM lineitem peer WHERE peer.l_order = late.l_order AND peer.l_supplier <> late.l_supplier)
  AND NOT EXISTS (
    SELECT 1 FROM lineitem peer
    WHERE peer.l_order = late.l_order AND peer.l_supplier <> late.l_supplier AND peer.l_received > peer.l_promised)
GROUP BY s_name ORDER BY delayed DESC, s_name LIMIT 100;

-- name: q22
SELECT substr(c_phone, 1, 2), count(*), sum(c_balance) FROM customer
WHERE substr(c_phone, 1, 2) IN ('10', '12', '16', '21', '24', '27', '34')
  AND c_balance > (
    SELECT avg(c_balance) FROM customer
    WHERE c_balance > 0 AND substr(c_phone, 1, 2) IN ('10', '12', '16', '21', '24', '27', '34'))
  AND NOT EXISTS (SELECT 1 FROM orders WHERE o_customer = c_key)
GROUP BY 1 ORDER BY 1;
