-- Runs after the load: indexes on the columns that refer to other tables.
CREATE INDEX supplier_nation ON supplier (s_nation);
CREATE INDEX customer_nation ON customer (c_nation);
CREATE INDEX partsupp_supplier ON partsupp (ps_supplier);
CREATE INDEX orders_customer ON orders (o_customer);
CREATE INDEX lineitem_part ON lineitem (l_part, l_supplier);
