#!/bin/sh
# ddb-changes: each change once, in the order of commits; copies that SQL keeps are equal to the cluster; cursors lose nothing.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

sql() {
	ddb-route --no-header --tsv -c "$@"
}

# Without the times, which differ from run to run.
timeless() {
	sed -E 's/,"ts":"[0-9]+","time":"[^"]*"//'
}

# step [options]: what has happened since the last step.
step() {
	ddb-changes --once --cursor steps "$@" >lines && timeless <lines >actual
}

# The rows, indexes and views of copy.db are the cluster's.
is_copy() {
	rm -f cluster.db && ddb-dump --sqlite cluster.db &&
		for file in cluster copy; do
			sqlite3 -cmd ".timeout 10000" "$file.db" ".dump --preserve-rowids" | grep -v "sqlite_sequence\|^CREATE TRIGGER" | sort >"$file.sql"
		done && cmp -s cluster.sql copy.sql
}

transfers() {
	while [ ! -e stop ]; do
		seq 20 | awk -v seed="$(date +%N)" 'BEGIN { srand(seed) } {
			printf "BEGIN; UPDATE account SET cents = cents - 7 WHERE id = %d;", int(rand() * 10) + 1
			printf "UPDATE account SET cents = cents + 7 WHERE id = %d; COMMIT;\n", int(rand() * 10) + 11
		}' | ddb-route >/dev/null
		sleep 0.1
	done
}

cat >first.sql <<'EOF'
CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT UNIQUE, data);
CREATE TABLE tag (name TEXT COLLATE NOCASE PRIMARY KEY, weight REAL, twice AS (weight * 2)) WITHOUT ROWID;
CREATE TABLE note (body TEXT);
CREATE TABLE pair (a TEXT, b INT, PRIMARY KEY (a, b));
INSERT INTO item VALUES (1, 'lamp', NULL);
EOF

cat >changes.sql <<'EOF'
INSERT INTO item VALUES (2, 'a "desk"' || char(10, 27), x'00ff');
UPDATE item SET data = 1.0 WHERE id = 1;
INSERT INTO note VALUES ('grün');
INSERT INTO tag VALUES ('Red', 1.5);
DELETE FROM tag WHERE name = 'RED';
UPDATE item SET id = 3 WHERE id = 1;
EOF

cat >changes.json <<'EOF'
{"op":"insert","table":"pair","key":{"a":"z","b":0},"row":{"a":"z","b":0}}
{"op":"insert","table":"item","key":{"id":2},"row":{"id":2,"name":"a \"desk\"\n\u001b","data":"\\x00ff"}}
{"op":"update","table":"item","key":{"id":1},"row":{"id":1,"name":"lamp","data":1.0},"old":{"id":1,"name":"lamp","data":null}}
{"op":"insert","table":"note","key":{"rowid":1},"row":{"body":"grün"}}
{"op":"insert","table":"tag","key":{"name":"Red"},"row":{"name":"Red","weight":1.5,"twice":3.0}}
{"op":"delete","table":"tag","key":{"name":"Red"},"old":{"name":"Red","weight":1.5,"twice":3.0}}
{"op":"delete","table":"item","key":{"id":1},"old":{"id":1,"name":"lamp","data":1.0}}
{"op":"insert","table":"item","key":{"id":3},"row":{"id":3,"name":"lamp","data":1.0}}
{"op":"resolved"}
EOF

cat >schema.sql <<'EOF'
INSERT INTO note VALUES ('last');
DROP TABLE note;
ALTER TABLE tag ADD COLUMN n DEFAULT 5;
INSERT INTO tag (name) VALUES ('x');
CREATE TABLE note (a);
INSERT INTO note VALUES (1);
DELETE FROM note;
EOF

cat >schema.json <<'EOF'
{"op":"alter","table":"tag"
{"op":"insert","table":"note","key":{"rowid":2},"row":{"body":"last"}}
{"op":"insert","table":"tag","key":{"name":"x"},"row":{"name":"x","weight":null,"twice":null,"n":5}}
{"op":"drop","table":"note"}
{"op":"create","table":"note"
{"op":"insert","table":"note","key":{"rowid":1},"row":{"a":1}}
{"op":"delete","table":"note","key":{"rowid":1},"old":{"a":1}}
{"op":"resolved"}
EOF

cat >busy.sql <<'EOF'
CREATE INDEX by_data ON item (data);
CREATE VIEW names AS SELECT name FROM item;
CREATE TRIGGER noted AFTER INSERT ON pair BEGIN INSERT INTO note VALUES (new.a); END;
INSERT INTO pair VALUES ('a', 1), (NULL, 1), (NULL, 1), (char(10) || '.quit' || char(10), 2);
UPDATE pair SET a = 'b' WHERE a = 'a';
DELETE FROM pair WHERE rowid = (SELECT min(rowid) FROM pair WHERE a IS NULL);
BEGIN; UPDATE item SET name = 'x' WHERE id = 2; UPDATE item SET name = 'desk' WHERE id = 3; UPDATE item SET name = 'lamp' WHERE id = 2; COMMIT;
INSERT INTO tag (name, weight) VALUES ('Blue', 9e999), ('y', 0.1);
DELETE FROM tag WHERE name = 'X';
EOF

test_expect_success 'a cluster; --snapshot begins with the rows that are there' '
	cluster_up -m 1 && ddb-route <first.sql >/dev/null && step --snapshot && test "$(grep -c "^{\"op\":\"create\"" actual)" -eq 4 &&
	grep -xF "{\"op\":\"copy\",\"table\":\"item\",\"key\":{\"id\":1},\"row\":{\"id\":1,\"name\":\"lamp\",\"data\":null}}" actual &&
	start=$(tail -n 1 lines | cut -d \" -f 8) && step --snapshot && test_cmp /dev/null actual
'

test_expect_success 'J2, J7: changes of rows come in commit order, without index entries and marks of locks' '
	psql -X "$DDB_PG" -v ON_ERROR_STOP=1 -c "BEGIN ISOLATION LEVEL READ COMMITTED" \
		-c "SELECT id FROM item WHERE id = 1 FOR UPDATE" -c "INSERT INTO pair VALUES ('\''z'\'', 0)" -c COMMIT &&
	ddb-route <changes.sql >/dev/null && step && test_cmp changes.json actual && cut -d \" -f 8 lines | sort -c &&
	perl -MJSON::PP -ne "decode_json \$_" lines
'

test_expect_success '--from goes on after a position, and -t chooses tables' '
	ddb-changes --once --from "$start" | timeless | test_cmp changes.json - &&
	ddb-changes --once --from "$start" -t TAG | timeless >actual && grep "\"tag\"\|resolved" changes.json | test_cmp - actual
'

test_expect_success 'J8, J9: columns and tables come and go' '
	ddb-route <schema.sql >/dev/null && step && sed "s/,\"columns\".*//" actual | test_cmp schema.json -
'

test_expect_success 'J1: a row with more versions than one answer holds has each once' '
	seq 12 | sed "s/.*/UPDATE item SET data = & || printf('\''%300000s'\'', '\'''\'') WHERE id = 3;/" | ddb-route >/dev/null &&
	step && sed -n "s/.*\"row\":[^}]*\"data\":\"\([0-9]*\) .*/\1/p" actual >told && seq 12 | test_cmp - told && sql "UPDATE item SET data = 0"
'

test_expect_success '--exec gets a batch until it succeeds' '
	step && sql "INSERT INTO note VALUES (7)" &&
	test_expect_code 1 ddb-changes --cursor steps --exec "cat >failed; exit 3" 2>err && grep "the command ended with status 3" err &&
	ddb-changes --once --cursor steps --exec "cat >taken" && grep "\"a\":7" failed && grep "\"a\":7" taken && step && test_cmp /dev/null actual
'

if command -v kcat >/dev/null && command -v jq >/dev/null; then
	# librdkafka's own brokers live in a producer that waits for input.
	test_expect_success "the page's commands for Kafka and jq keep the order of changes" '
		mkfifo idle && { kcat -P -b "127.0.0.1:$cluster_base" -X test.mock.num.brokers=1 -t idle <idle 2>broker.err & echo $! >broker.pid; } && exec 7>idle &&
		test_within 10 grep -q "replaced with 127" broker.err && broker=$(sed -n "s/.*replaced with //p" broker.err) &&
		kafka=$(sed -n "/--exec .e\$/ { n; s/^ *.\(kcat .*\).\$/\1/p; }" "$top/man/ddb-changes.1" | sed "s/-b broker/-b $broker/") &&
		for n in 1 2 3 4; do sql "UPDATE item SET data = $n WHERE id = 3" && ddb-changes --once --cursor steps --exec "$kafka" || return; done &&
		kcat -C -b "$broker" -t shop -e -q | jq -c "select(.op == \"update\") | .row.data" >told && seq 4 | test_cmp - told &&
		exec 7>&- && wait "$(cat broker.pid)" && rm broker.pid
	'
else
	test_skip 'Kafka and jq' 'kcat or jq is missing'
fi

test_expect_success 'a reader that ends with lines unread gets them again' '
	sql "INSERT INTO note VALUES (8)" && { ddb-changes --cursor steps 2>err; echo $? >status; } | head -n 1 &&
	test "$(cat status)" -eq 141 && test_cmp /dev/null err && test_expect_code 75 ddb-changes --cursor steps >/dev/full && step && grep "\"a\":8" actual
'

test_expect_success '--sql keeps a copy in sqlite3, through changes of the schema and a kill' '
	mkfifo pipe && { sqlite3 copy.db <pipe & } && { ddb-changes --sql --cursor copy >pipe & echo $! >feed.pid; } && test_within 30 is_copy &&
	test_expect_code 75 ddb-changes --sql --cursor copy 2>err && grep "another ddb-changes uses copy" err &&
	ddb-route <busy.sql >/dev/null && test_within 30 is_copy && cp copy earlier &&
	sql "ALTER TABLE item RENAME COLUMN data TO size; DROP VIEW names; ALTER TABLE tag RENAME TO label; UPDATE item SET size = 4" &&
	{ test_stop feed KILL; wait; } && sql "DROP INDEX by_data; DELETE FROM item WHERE id = 2" &&
	ddb-changes --once --sql --cursor copy | sqlite3 copy.db && is_copy
'

test_expect_success 'the copy stays right if it gets changes twice, and the cursor stays if sqlite3 fails' '
	ddb-changes --once --sql --cursor earlier | sqlite3 copy.db && is_copy &&
	sql "INSERT INTO note VALUES (9)" && ! ddb-changes --once --sql --cursor copy | sqlite3 empty.db &&
	ddb-changes --once --sql --cursor copy | sqlite3 copy.db && is_copy
'

# Prints the sum of the accounts whenever the timestamp changes, and whether each old row is the one that was told last.
audit() {
	perl -MJSON::PP -e '
		while (<>) {
			my $line = decode_json $_;
			if (%cents and $line->{ts} ne $ts) { my $sum; $sum += $_ for values %cents; print "$sum\n" }
			print "back in time\n" if $line->{ts} lt $ts;
			$ts = $line->{ts};
			print "a change is missing\n" if $line->{old} and $line->{old}{cents} != $cents{$line->{key}{id}};
			$cents{$line->{key}{id}} = $line->{row}{cents} if $line->{row};
		}' "$1" | sort -u
}

has_told() {
	told=$(wc -l <feed.out) && test_within 60 sh -c "test \$(wc -l <feed.out) -gt $((told + 20))"
}

test_expect_success 'J1, J7: transfers between ranges are never half done, while ranges split and a node dies' '
	sql "CREATE TABLE account (id INTEGER PRIMARY KEY, cents INT)" && seq 20 | sed "s/.*/INSERT INTO account VALUES (&, 100);/" | ddb-route >/dev/null &&
	ddb-split at account 11 && test_start feed ddb-changes -t account --snapshot && test_start transfers transfers &&
	has_told && ddb-split at account 5 && has_told && cluster_kill "$(cluster_leader)" && has_told &&
	touch stop && wait "$(cat transfers.pid)" && rm transfers.pid && sql "INSERT INTO account VALUES (21, 0)" && test_within 60 grep -q "\"id\":21" feed.out &&
	{ test_stop feed; audit feed.out >sums; } && echo 2000 | test_cmp - sums
'

test_expect_success 'wrong words and wrong cursors' '
	test_expect_code 1 ddb-changes -t nothing 2>err && grep "no such table: nothing" err &&
	test_expect_code 1 ddb-changes --database nothing 2>err && grep "there is no database nothing" err &&
	test_expect_code 64 ddb-changes --from 2100-01-01 2>err && grep "has yet to come" err &&
	test_expect_code 77 ddb-changes --cursor copy 2>err && grep "of a feed of another format" err &&
	head -c -1 steps >"cut" && test_expect_code 65 ddb-changes --cursor cut 2>err && grep "cut is no cursor of ddb-changes, or is damaged" err &&
	ddb-route --data other -c "SELECT 1" && test_expect_code 77 ddb-changes --data other --cursor steps 2>err && grep "another cluster" err
'

test_expect_success 'J10: a feed ends when ranges were recovered' '
	ddb-oracle put --yes recovered/00000000000000000099 x &&
	test_expect_code 77 ddb-changes --cursor steps 2>err && grep "were recovered.*begin anew with --snapshot" err &&
	ddb-oracle del --yes recovered/00000000000000000099
'

has_collected() {
	sql "UPDATE account SET cents = cents + 1 WHERE id = 21" && test "$(ddb-oracle get collect/allowed --no-header --tsv | cut -f 2)" -gt "$1" 2>/dev/null
}

test_expect_success 'J5: a feed that slept within its hold goes on; one that slept longer learns from when on there are changes' '
	ddb-changes --once --cursor steps --hold 1ms >/dev/null && lost=$(head -n 1 steps | cut -d " " -f 2) &&
	ddb-changes --once --sql --cursor earlier --hold 0 >/dev/null && sleep 1 && ddb-changes --once --sql --cursor copy | sqlite3 copy.db &&
	ddb-oracle put config/collect_age 5 && test_within 60 has_collected "$lost" &&
	test_expect_code 1 ddb-changes --once --cursor steps 2>err && grep "are no longer kept, only those since 2" err &&
	ddb-changes --once --sql --cursor copy | sqlite3 copy.db && is_copy
'

test_expect_success 'J5: --hold 0 keeps the changes until they are told, and also releases them if that fails' '
	holds() { ddb-oracle get --prefix collect/keep/ | grep -c "/ending"; } &&
	ddb-changes --once --cursor ending && sql "UPDATE account SET cents = cents + 1 WHERE id = 21" &&
	! ddb-changes --once --cursor ending --hold 0 --exec "ddb-oracle get --prefix collect/keep/ >during; false" &&
	grep "/ending" during && test "$(holds)" = 0 && ddb-changes --once --cursor ended --hold 0 && test "$(holds)" = 0
'

# A read of the present waits for them.
has_locks() {
	! ddb-route --timeout 500ms -c "SELECT count(*) FROM near" >/dev/null 2>&1
}

test_expect_success 'a column that was dropped and added again, or renamed, has its table told anew' '
	ddb-route --data columns -c "CREATE TABLE t (id INTEGER PRIMARY KEY, a, b); INSERT INTO t VALUES (1, 2, 3)" &&
	ddb-changes --data columns --once --cursor json.cursor && ddb-changes --data columns --once --sql --cursor sql.cursor --exec "sqlite3 columns.db" &&
	for change in "DROP COLUMN b; ALTER TABLE t ADD COLUMN b" "RENAME a TO c; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME c TO b" \
		"ADD COLUMN d DEFAULT 1; ALTER TABLE t ALTER COLUMN d SET DEFAULT 2" "ADD COLUMN e AS (id + 1)"; do
		ddb-route --data columns -c "ALTER TABLE t $change" && ddb-route --data columns --json -c "SELECT * FROM t" >expected &&
			ddb-changes --data columns --once --cursor json.cursor | jq -c "select(.op == \"copy\") | .row" >actual && test_cmp expected actual &&
			ddb-changes --data columns --once --sql --cursor sql.cursor --exec "sqlite3 columns.db" &&
			sqlite3 -json columns.db "SELECT * FROM t" | jq -c ".[]" | test_cmp expected - || return
	done
'

test_expect_success 'a view takes the name of a table, and gives it back, in batches that run twice' '
	for change in "DROP TABLE t; CREATE VIEW T AS SELECT 7 AS id" "DROP VIEW t; CREATE TABLE t AS SELECT 8 AS id"; do
		ddb-route --data columns -c "$change" && ddb-route --data columns --no-header -c "SELECT id FROM t" >expected &&
			ddb-changes --data columns --once --sql --cursor sql.cursor --exec "cat >>batch" && echo ok >>expected &&
			echo "SELECT id FROM t; PRAGMA integrity_check;" | cat batch batch - | sqlite3 columns.db >actual &&
			test_cmp expected actual && rm batch || return
	done
'

test_expect_success 'two rows that gateways have given one rowid are both in the copy' '
	sql "CREATE TABLE twins (k TEXT PRIMARY KEY)" && ddb-route -r "$DDB_RPC" -c "INSERT INTO twins VALUES (1)" &&
	sql "INSERT INTO twins (rowid, k) VALUES (2, 2)" && ddb-changes --once --sql -t twins --cursor twins.cursor --exec "sqlite3 twins.db" &&
	ddb-route -r "$DDB_RPC" -c "INSERT INTO twins VALUES (3), (4)" && sql "DELETE FROM twins WHERE k = 4" &&
	ddb-changes --once --sql -t twins --cursor twins.cursor --hold 0 --exec "sqlite3 twins.db" && test "$(sqlite3 twins.db "SELECT k FROM twins ORDER BY k" | xargs)" = "1 2 3"
'

cat >typed.sql <<'EOF'
CREATE TABLE t (b boolean PRIMARY KEY, j jsonb, a _int4, t _text, f _float8, n int);
INSERT INTO t VALUES (1, '{"a":' || char(10) || '[1, null]}', '{{1,2},{3,NULL}}', '{"a b",1}', '{1.5,NaN}', 1), (7, '{broken', 'none', '{}', NULL, 0);
EOF
cat >typed.json <<'EOF'
[{"b":true},{"b":true,"j":{"a":[1,null]},"a":[[1,2],[3,null]],"t":["a b","1"],"f":[1.5,"NaN"],"n":1}]
[{"b":7},{"b":7,"j":"{broken","a":"none","t":[],"f":null,"n":0}]
EOF

test_expect_success '--typed has booleans, JSON and arrays as JSON values, and leaves what is none as it is' '
	ddb-route --data typed <typed.sql && ddb-changes --data typed --once --snapshot --typed >lines && test "$(wc -l <lines)" -eq 4 &&
	jq -c "select(.op == \"copy\") | [.key, .row]" lines | test_cmp typed.json - && test_expect_code 64 ddb-changes --typed --sql
'

# The commit cannot lock the rows of table far, whose only node stands still.
test_expect_success 'J3: a feed goes on while a large transaction commits, and has its rows afterwards' '
	cluster_down && cluster=$trash/pair cluster_base=$(cluster_free_base) && cluster_up -n 1 -m 1 && cluster_up -n 2 -m 1 &&
	sql "CREATE TABLE near (id INTEGER PRIMARY KEY); CREATE TABLE far (id INTEGER PRIMARY KEY)" && ddb-split at far 0 &&
	ddb-split move "$(ddb-split list --no-header | tail -n 1 | cut -f 1)" 1 2 && ddb-changes --once --cursor large -t near && sql "INSERT INTO near VALUES (0)" &&
	mkfifo statements && { ddb-route --timeout 60s <statements >large.out 2>&1 & echo $! >large.pid; } && exec 8>statements &&
	echo "BEGIN; INSERT INTO near SELECT value FROM generate_series(1, 2000); INSERT INTO far VALUES (1); SELECT '\''written'\'';" >&8 &&
	test_within 30 grep -q written large.out && kill -STOP "$(cluster_pid node-2)" && echo "COMMIT;" >&8 && exec 8>&- && test_within 30 has_locks &&
	timeout 40 ddb-changes --once --cursor large -t near >lines && test "$(grep -c insert lines)" -eq 1 && has_locks &&
	kill -CONT "$(cluster_pid node-2)" && wait "$(cat large.pid)" && rm large.pid &&
	ddb-changes --once --cursor large -t near >lines && test "$(grep -c insert lines)" -eq 2000
'

test_done
