-- The tables of scripts/speed --reports. reports.py makes their rows.
CREATE TABLE product (id int PRIMARY KEY, category text NOT NULL);
CREATE TABLE sale (shop int NOT NULL, id int NOT NULL, channel text NOT NULL, PRIMARY KEY (shop, id));
CREATE TABLE line (
  shop int NOT NULL, sale int NOT NULL, number int NOT NULL, product int NOT NULL, quantity int NOT NULL,
  price numeric(10, 2) NOT NULL, sold timestamp NOT NULL, note text NOT NULL,
  PRIMARY KEY (shop, sale, number)
);
