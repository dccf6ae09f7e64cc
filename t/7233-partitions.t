#!/bin/sh
# Nested partitions in a created database and through pg_dump, and triggers that another connection has switched.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

dump_of() {
	pg_dump --dbname="$1" --file=whole.sql && sed '/^.restrict/d; /^.unrestrict/d' whole.sql
}

in_copy() {
	sql --dbname=copy -At --command="$1"
}

cat >shop.sql <<\EOF
CREATE TABLE buyer (shop int, id int, PRIMARY KEY (shop, id));
CREATE TABLE sale (id bigserial, land text, shop int, buyer int, note text CHECK (note <> ''), PRIMARY KEY (land, id),
  FOREIGN KEY (shop, buyer) REFERENCES buyer ON DELETE SET NULL (buyer)) PARTITION BY LIST (land);
CREATE TABLE eu PARTITION OF sale (note DEFAULT 'eu', CHECK (shop > 0), UNIQUE (id, shop)) FOR VALUES IN ('de', 'fr') PARTITION BY HASH (id);
CREATE TABLE eu_0 PARTITION OF eu (shop NOT NULL) FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE eu_1 PARTITION OF eu FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE rest (note text CONSTRAINT sale_note_check CHECK (note <> ''), buyer int, shop int, land text NOT NULL, id bigint NOT NULL);
ALTER TABLE sale ATTACH PARTITION rest DEFAULT;
CREATE INDEX ON sale (buyer); CREATE INDEX ON eu (note); CREATE INDEX ON rest (lower(note)) WHERE shop > 1;
CREATE TABLE visit (at timestamp, page text) PARTITION BY RANGE (date_trunc('month', at), page COLLATE "C");
CREATE TABLE visit_1 PARTITION OF visit (PRIMARY KEY (page)) FOR VALUES FROM ('2024-01-01', 'a') TO ('2024-03-01', MINVALUE);
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.note := TG_NAME || TG_TABLE_NAME; RETURN NEW; END';
CREATE TRIGGER a BEFORE INSERT ON eu FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TRIGGER b BEFORE INSERT ON rest FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TRIGGER c AFTER DELETE ON sale FOR EACH ROW WHEN (false) EXECUTE FUNCTION stamp(); ALTER TABLE eu_0 DISABLE TRIGGER c;
ALTER TABLE eu_1 DISABLE TRIGGER a; ALTER TABLE rest ENABLE ALWAYS TRIGGER b;
ALTER TABLE rest ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON rest USING (shop = 1);
INSERT INTO sale (land, shop) VALUES ('de', 1), ('de', 1), ('fr', 1), ('us', 2); INSERT INTO visit VALUES ('2024-02-02', 'B');
EOF

test_expect_success 'a dump has the keys, and what each partition has of its own' '
	cluster_up -n 1 -m 1 && pg_up && sql --command="CREATE DATABASE shop" --command="CREATE DATABASE copy" &&
	sql --dbname=shop --file=shop.sql && dump_of shop >first.sql &&
	grep "^PARTITION BY HASH (id)" first.sql && grep "eu_1 DISABLE TRIGGER a" first.sql && grep "POLICY few ON public.rest" first.sql
'

test_expect_success 'it loads, with each row in the partition that PostgreSQL chooses' '
	sql --dbname=copy --file=first.sql >out && dump_of copy >second.sql && test_cmp first.sql second.sql &&
	test "$(in_copy "SELECT array_agg(tableoid::regclass::text ORDER BY id) FROM sale")" = "{eu_0,eu_0,eu_1,rest}" &&
	in_copy "DROP TRIGGER a ON eu"
'

test_expect_success 'DISABLE and ENABLE TRIGGER ALL hold for all connections' '
	orphan="INSERT INTO sale (land, shop, buyer) VALUES (\$\$de\$\$, 1, 1)" &&
	in_copy "ALTER TABLE sale DISABLE TRIGGER ALL" && in_copy "$orphan" &&
	in_copy "ALTER TABLE sale ENABLE TRIGGER ALL" && ! in_copy "$orphan" 2>err && grep "foreign key" err
'

test_expect_success 'the cluster ends' 'kill "$pg_pid" && { wait "$pg_pid" || :; } && cluster_down'

test_done
