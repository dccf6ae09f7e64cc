#!/bin/sh
# Text of any length in keys and indexes: URLs, titles, whole paragraphs. LMDB takes 511 bytes.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# The same answer as sqlite3's.
same() {
	sqlite3 -tabs old.db "$1" >expected && ddb-route --no-header -c "$1" >actual && test_cmp expected actual
}

all_the_same() {
	same "SELECT count(*), sum(length(url)), count(DISTINCT title) FROM page" &&
		same "SELECT id, url FROM page ORDER BY url LIMIT 9 OFFSET 700" &&
		same "SELECT id FROM page ORDER BY title DESC, id LIMIT 9" &&
		same "SELECT id FROM page WHERE url > (SELECT url FROM page WHERE id = 77) ORDER BY url LIMIT 3" &&
		same "SELECT name FROM doc ORDER BY name DESC LIMIT 9" &&
		same "SELECT id FROM page WHERE title = (SELECT title FROM page WHERE id = 8) ORDER BY id"
}

test_expect_success 'a dump of SQLite with long text in unique columns, indexes and primary keys loads, and answers as it did' '
	sqlite3 old.db "CREATE TABLE page (id INTEGER PRIMARY KEY, url TEXT NOT NULL UNIQUE, title TEXT);
		CREATE INDEX by_title ON page (title);
		CREATE TABLE doc (name TEXT PRIMARY KEY, n INT) WITHOUT ROWID;
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
		INSERT INTO page SELECT i, printf('\''https://example.org/%.*c/%d'\'', i * 7919 % 5 * 400, '\''a'\'', i * 7919 % 1009),
			replace(printf('\''%.*c'\'', i % 4 * 150, '\''x'\''), '\''x'\'', '\''Ж'\'') || i % 100 FROM n;
		INSERT INTO doc SELECT url || '\''?'\'', id FROM page;
		INSERT INTO doc VALUES (printf('\''%.*c'\'', 65000, '\''z'\''), 0)" &&
	cluster_up -m 1 && sqlite3 old.db .dump | ddb-route && all_the_same
'

test_expect_success 'a long key is unique' '
	test_expect_code 1 ddb-route -c "INSERT INTO page SELECT 2000, url, NULL FROM page WHERE id = 4" 2>err && grep "UNIQUE constraint failed: page.url" err
'

test_expect_success 'a range is cut between them; the first bytes of a key do for that' '
	test_expect_code 65 ddb-split at doc "$(sqlite3 old.db "SELECT quote(name) FROM doc WHERE n = 0")" 2>err && grep "none that a range can begin at" err &&
	ddb-split at doc "'\''https://example.org/aaaa'\''" && all_the_same
'

test_expect_success 'changed while a node is away, which then gets them all; whole after every node was killed' '
	cluster_kill node-2 &&
	for statement in "UPDATE page SET title = title || '\''!'\'' WHERE id % 3 = 0" "DELETE FROM page WHERE id % 7 = 0" "DELETE FROM doc WHERE n % 5 = 1"; do
		sqlite3 old.db "$statement" && ddb-route -c "$statement" || return
	done &&
	cluster_up && test_within 60 cluster_agree && all_the_same &&
	cluster_kill node-1 && cluster_kill node-2 && cluster_kill node-3 && cluster_up && all_the_same &&
	test "$(ddb-route --no-header -c "PRAGMA integrity_check")" = ok && cluster_down &&
	for node in 1 2 3; do ddb-node check "$cluster/node-$node/data" || return; done
'

test_done
