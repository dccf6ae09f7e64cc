CREATE TABLE shop (id int PRIMARY KEY, tax int);
CREATE TABLE till (shop int, id int, next_order int, PRIMARY KEY (shop, id));
CREATE TABLE item (id int PRIMARY KEY, price numeric(5, 2));
CREATE TABLE stock (id int PRIMARY KEY, n int CHECK (n < 100000));
CREATE TABLE orders (shop int, id int, made timestamptz, PRIMARY KEY (shop, id));
CREATE TABLE line (of_order int, place int, item int, price numeric(6, 2), PRIMARY KEY (of_order, place));
CREATE TABLE label (name text PRIMARY KEY, code int UNIQUE, stock int REFERENCES stock);
CREATE SEQUENCE drawn;
INSERT INTO shop VALUES (1, 7);
INSERT INTO till VALUES (1, 1, 1);
INSERT INTO item SELECT i, 2.5 FROM generate_series(1, 700) i;
INSERT INTO stock SELECT i, 0 FROM generate_series(1, 700) i;

CREATE FUNCTION new_order(s int, items int[]) RETURNS int LANGUAGE plpgsql AS $$
DECLARE o int; x numeric; wanted int;
BEGIN
  SELECT tax INTO x FROM shop WHERE id = s;
  UPDATE till SET next_order = next_order + 1 WHERE shop = s AND id = 1 RETURNING next_order - 1 INTO o;
  INSERT INTO orders VALUES (s, o, now());
  FOR k IN 1..array_length(items, 1) LOOP
    wanted := items[k];
    SELECT price INTO x FROM item WHERE id = wanted;
    IF NOT FOUND THEN RAISE 'no item %', wanted; END IF;
    UPDATE stock SET n = n - 1 + CASE WHEN n < 10 THEN 91 ELSE 0 END WHERE id = wanted;
    INSERT INTO line VALUES (o, k, wanted, x);
  END LOOP;
  RETURN o;
END $$;
ANALYZE;
