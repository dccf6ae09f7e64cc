-- The tables of scripts/speed --tpch. tpch.py makes their rows.
CREATE TABLE region (r_key int PRIMARY KEY, r_name text NOT NULL);
CREATE TABLE nation (n_key int PRIMARY KEY, n_name text NOT NULL, n_region int NOT NULL);
CREATE TABLE supplier (
  s_key int PRIMARY KEY, s_name text, s_address text, s_nation int NOT NULL, s_phone text,
  s_balance numeric(15, 2), s_comment text
);
CREATE TABLE customer (
  c_key int PRIMARY KEY, c_name text, c_address text, c_nation int NOT NULL, c_phone text,
  c_balance numeric(15, 2), c_comment text, c_segment text
);
CREATE TABLE part (p_key int PRIMARY KEY, p_name text, p_brand text, p_type text, p_size int, p_container text);
CREATE TABLE partsupp (
  ps_part int NOT NULL, ps_supplier int NOT NULL, ps_available int, ps_cost numeric(15, 2),
  PRIMARY KEY (ps_part, ps_supplier)
);
CREATE TABLE orders (
  o_key int PRIMARY KEY, o_customer int NOT NULL, o_status text, o_total numeric(15, 2), o_day date,
  o_priority text, o_comment text
);
CREATE TABLE lineitem (
  l_order int NOT NULL, l_number int NOT NULL, l_part int NOT NULL, l_supplier int NOT NULL,
  l_quantity numeric(15, 2), l_price numeric(15, 2), l_discount numeric(15, 2), l_tax numeric(15, 2),
  l_return text, l_status text, l_shipped date, l_promised date, l_received date, l_handling text, l_mode text,
  PRIMARY KEY (l_order, l_number)
);
