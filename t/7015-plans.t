#!/bin/sh
# Queries read only what they need, without ANALYZE: for PostgreSQL's clients, with --data, and under ddb-sqlite.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

cat >tables.sql <<'END'
CREATE TABLE member (id int PRIMARY KEY, mail text UNIQUE, card jsonb);
CREATE TABLE loan (id bigint PRIMARY KEY, member int, state text, fee numeric(8,2), returned timestamptz);
INSERT INTO member SELECT g, 'É' || g, jsonb_build_object('n', g) FROM generate_series(1, 2000) g;
INSERT INTO loan SELECT g, g % 2000 + 1, CASE WHEN g % 1000 = 0 THEN 'open' ELSE 'closed' END, g / 100.0,
	CASE WHEN g % 1000 > 0 THEN to_timestamp(g * 60) END FROM generate_series(1, 8000) g;
CREATE INDEX ON member (lower(mail));
CREATE INDEX ON member ((card->>'n'));
CREATE INDEX ON member (((card->>'n')::int));
CREATE INDEX ON loan (state);
CREATE INDEX by_member ON loan (member);
CREATE INDEX ON loan (fee);
CREATE INDEX ON loan (returned);
CREATE VIEW slip AS SELECT l.*, m.mail FROM loan l JOIN member m ON m.id = l.member;
END

# The answer, then the query.
cat >queries <<'END'
1,2 SELECT id FROM loan ORDER BY returned LIMIT 2
8000,7000 SELECT id FROM loan ORDER BY returned DESC, id DESC LIMIT 2
1000,2000 SELECT id FROM loan ORDER BY returned DESC, fee LIMIT 2
É1,É2000 SELECT mail FROM slip ORDER BY fee DESC LIMIT 2
0.01|80.00|8000 SELECT min(fee), max(fee), max(id) FROM loan
77 SELECT id FROM member WHERE lower(mail) = lower('É77')
7,9 SELECT id FROM member WHERE lower(mail) = ANY ('{é7,é9}'::text[]) ORDER BY id
5 SELECT id FROM member WHERE card->>'n' = '5'
5 SELECT id FROM member WHERE (card->>'n')::int = 5
200,2000 SELECT id FROM member WHERE mail LIKE 'É200%' ORDER BY id
2000 SELECT id FROM member WHERE lower(mail) LIKE 'é200_'
4 SELECT count(*) FROM loan WHERE 8::int IS NULL OR member = 8
4 SELECT count(*) FROM loan WHERE state = 'closed' AND member = 8
0 SELECT count(*) FROM slip WHERE state = 'closed' AND returned > now() - interval '1 day'
1,2000 SELECT id FROM member m WHERE EXISTS (SELECT FROM loan l WHERE l.member = m.id AND fee > 79.98) ORDER BY id
END

skewed="SELECT * FROM loan WHERE state = 'closed' AND member = 8"

# On a busy machine a sample may take longer than a statement waits.
is_sampled() { answer "EXPLAIN TABLE $1" | grep rows=; }
# Of the output of EXPLAIN ANALYZE: the nodes have examined under 500 rows, in under 10 requests.
reads_little() {
	awk -F '[|\t]' '{ print } $1 == "total" { ok = $6 < 10 && $13 >= $7 && $13 < 500 } END { exit !ok }'
}

test_set_up 'tables with skewed values' '
	pg_up pg --data db --slow 1ms && sql -f tables.sql && test_within 60 is_sampled member && test_within 60 is_sampled loan
'

while read -r expected query; do
	export expected query
	test_expect_success "$query" '
		test "$(answer "$query" | paste -sd , -)" = "$expected" && answer "EXPLAIN ANALYZE $query" | reads_little
	'
done <queries

test_expect_success 'the slow log has rows examined beside rows returned' '
	answer "SELECT count(*), pg_sleep(0.01) FROM loan WHERE id % 2 = 0" && test_within 10 grep " rows=1 examined=8000 " pg.log
'

test_expect_success 'ANALYZE counts at once' '
	answer "DELETE FROM member WHERE id = 1" && answer "ANALYZE member" && answer "PRAGMA statistics(member)" | grep "^id|1999|" &&
	answer "DELETE FROM member WHERE id = 2" && answer "VACUUM ANALYZE" && answer "EXPLAIN TABLE member" | grep "rows=1998$"
'

test_expect_success 'row-level security hides statistics' '
	answer "CREATE ROLE clerk" && answer "GRANT SELECT ON loan TO clerk" &&
	sql -c "SET ROLE clerk" -c "PRAGMA statistics(loan)" | grep closed &&
	answer "ALTER TABLE loan ENABLE ROW LEVEL SECURITY" && sql -c "SET ROLE clerk" -c "PRAGMA statistics(loan)" >out && ! grep closed out
'

test_expect_success 'statistics follow programs that run one statement each' '
	test_stop pg && ddb-route --data db --tsv -c "EXPLAIN ROUTE ANALYZE $skewed" | reads_little &&
	ddb-route --data db -c "DELETE FROM member WHERE id > 1202" && ddb-route --data db --tsv -c "PRAGMA statistics(member)" | grep "^id.1200"
'

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1'

test_expect_success 'a program written for SQLite' '
	sqlite3 app.db "CREATE TABLE loan (state, member); CREATE INDEX by_state ON loan (state); CREATE INDEX by_member ON loan (member);
		INSERT INTO loan SELECT '\''closed'\'', value FROM generate_series(1, 2000)" &&
	ddb-sqlite adopt app.db &&
	ddb-sqlite run -- sqlite3 app.db "EXPLAIN QUERY PLAN $skewed" | grep "by_member(member=?) rows=1"
'

test_done
