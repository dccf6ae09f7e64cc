#!/bin/sh
# After a mistake: ddb-backup history names it, its command undoes it, and a restore has the very moment that was asked for.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null || test_skip_all 'psql is missing'

sql() {
	ddb-route --no-header --tsv -c "$@"
}
pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" "$@"
}
now() {
	ddb-oracle time --no-header --tsv | cut -f 1
}
# is ANSWER COMMAND...
is() {
	is_wanted=$1 && shift && "$@" >answer && paste -s -d ' ' answer >actual && echo "$is_wanted" | test_cmp - actual
}
# undo EVENT OBJECT: by the newest such row of the history.
undo() {
	ddb-backup incr saved && ddb-backup history saved --json >history.json &&
		jq -r --arg event "$1" --arg object "$2" 'select(.event == $event and .object == $object) | .undo' history.json | head -n 1 >undo.sh &&
		cat history.json undo.sh && test -s undo.sh && sh undo.sh
}
state() {
	ddb-dump "$@" >dumped && grep -v sqlite_sequence dumped | sort
}

test_set_up 'a cluster, and its first backup' '
	cluster_up -n 1 -m 1 && pg -c "CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app" && ddb-backup incr saved
'

cat >steps.sql <<'EOF'
CREATE TABLE t (id INTEGER PRIMARY KEY, a); INSERT INTO t VALUES (1, 'a')
ALTER TABLE t ADD COLUMN b DEFAULT 5; INSERT INTO t VALUES (2, 'b', 6)
CREATE UNIQUE INDEX by_b ON t (b); CREATE VIEW v AS SELECT a FROM t
BEGIN; ALTER TABLE t RENAME TO u; UPDATE u SET a = 'c'; CREATE TABLE t (z); INSERT INTO t VALUES (9); COMMIT
DROP VIEW v; ALTER TABLE u DROP COLUMN a
DROP TABLE u; DROP TABLE t
EOF

test_expect_success 'J14, J17: each moment within one increment has its own definitions and rows' '
	while read -r step; do sql "$step" && moment=$(now) && state >"state-$moment" && echo "$moment" || return; done <steps.sql >moments &&
	ddb-backup incr saved && test "$(ddb-backup list --no-header saved | wc -l)" -eq 2 &&
	while read -r moment; do
		ddb-backup restore saved --data "at-$moment" --to "$moment" >out && grep "$moment\$" out && state --data "at-$moment" >actual &&
			test_cmp "state-$moment" actual && is ok ddb-route --data "at-$moment" --no-header -c "PRAGMA integrity_check" && rm -r "at-$moment" || return
	done <moments
'

# Without its entries in the metadata, the cluster is as a crash between the commit and the copy leaves it.
test_expect_success 'J20: user_version has the timestamp of its commit, also if it was never copied' '
	version_in() { ddb-backup restore "$@" --data "then" >&2 && ddb-route --data "then" --no-header -c "SELECT n FROM level; PRAGMA user_version" && rm -r "then"; } &&
	sql "CREATE TABLE level (n); INSERT INTO level VALUES (0)" && ddb-changes --once --cursor levels -t level &&
	for n in 1 2; do sql "BEGIN; UPDATE level SET n = $n; PRAGMA user_version = $n; COMMIT" || return; done && ddb-backup incr saved &&
	ddb-changes --once --cursor levels --hold 0 -t level | jq -r "select(.op == \"update\") | .ts" >commits && n=0 &&
	while read -r at; do
		is "$n $n" version_in saved --to $((at - 1)) && n=$((n + 1)) && is "$n $n" version_in saved --to "$at" || return
	done <commits && test $n = 2 &&
	ddb-oracle del --yes setting/user_version && ddb-oracle del --yes setting_copy/user_version &&
	ddb-backup incr saved && is "2 2" version_in saved && ddb-backup full uncopied && is "2 2" version_in uncopied
'

test_expect_success 'J17: definitions that commit with rows have the timestamp of these' '
	sql "CREATE TABLE step (n); INSERT INTO step VALUES (0)" && ddb-changes --once --cursor steps -t step &&
	sql "BEGIN; CREATE TABLE made (a); UPDATE step SET n = 1; COMMIT" && ddb-backup incr saved &&
	at=$(ddb-changes --once --cursor steps --hold 0 -t step | jq -r "select(.op == \"update\") | .ts") &&
	ddb-backup restore saved --data with --to "$at" && is "1 0" ddb-route --data with --no-header -c "SELECT n FROM step; SELECT count(*) FROM made" &&
	ddb-backup restore saved --data without --to $((at - 1)) &&
	is "0 0" ddb-route --data without --no-header -c "SELECT n FROM step; SELECT count(*) FROM sqlite_schema WHERE name = '\''made'\''"
'

test_expect_success 'J14: without the journal, as from an earlier release, such a moment is refused, and both ends are named' '
	sql "CREATE TABLE gone (a); CREATE TABLE stays (a)" && ddb-backup incr saved && sql "INSERT INTO gone VALUES (1); INSERT INTO stays VALUES (1)" &&
	moment=$(now) && sql "DROP TABLE gone" && ddb-oracle del --yes --prefix journal/ && ddb-backup incr saved &&
	test_expect_code 1 ddb-backup restore saved --to "$moment" -t gone 2>err && grep "do not tell when: .*--to [0-9]* or --to" err &&
	test_expect_code 1 ddb-backup restore saved --to "$moment" --data refused && ! sql "SELECT 1 FROM gone" &&
	ddb-backup restore saved --to "$moment" -t stays --as stayed && is 1 sql "SELECT a FROM stayed" &&
	undo "drop table" gone && is 0 sql "SELECT count(*) FROM gone" && jq "select(.object == \"gone\") | .to" history.json | grep Z
'

cat >shop.sql <<'EOF'
CREATE TYPE size AS ENUM ('s', 'l');
CREATE TABLE item (code text PRIMARY KEY, n serial UNIQUE, size size, twice int GENERATED ALWAYS AS (n * 2) STORED);
CREATE TABLE sale (id serial PRIMARY KEY, item text REFERENCES item ON DELETE CASCADE);
CREATE TABLE audit (what text);
CREATE FUNCTION audited() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (NEW.code); RETURN NEW; END $$;
CREATE TRIGGER audits AFTER INSERT ON item FOR EACH ROW EXECUTE FUNCTION audited();
CREATE INDEX by_item ON sale (item);
CREATE VIEW codes AS SELECT code FROM item;
INSERT INTO item (code, size) VALUES ('a', 's'), ('b', 'l');
INSERT INTO sale (item) VALUES ('a'), ('b');
EOF

test_expect_success 'DROP TABLE ... CASCADE: the table returns with its sequence, trigger, owner and view; then the foreign key' '
	pg -U app -f shop.sql && state >expected && before=$(now) && pg -U app -c "DROP TABLE item CASCADE" &&
	is "a b" sql "SELECT code FROM item AS OF SYSTEM TIME $before" && is "0.50000000000000000000" pg -c "SELECT n / 2.0 FROM item WHERE code ILIKE '\''A'\'' AS OF SYSTEM TIME $before" &&
	state --as-of "$before" -t item | grep "INSERT INTO item" && ! sql "SELECT code FROM item AS OF SYSTEM TIME $(now)" &&
	undo "drop table" "item, codes" && undo "drop foreign key" "sale to item" && is "a b" pg -U app -c "SELECT * FROM codes" &&
	is "t 3" pg -U app -c "BEGIN" -c "INSERT INTO item (code) VALUES ('\''c'\'') RETURNING n > 2" -c "SELECT count(*) FROM audit" -c ROLLBACK &&
	! pg -c "INSERT INTO sale (item) VALUES ('\''x'\'')"
'

test_expect_success 'the past of a dropped table is for its owner and superusers' '
	pg -c "CREATE TABLE hidden (a int); INSERT INTO hidden VALUES (1); GRANT SELECT ON hidden TO app" && before=$(now) &&
	pg -c "DROP TABLE hidden" -c "CREATE TABLE hidden (other text)" && is 1 pg -c "SELECT a FROM hidden AS OF SYSTEM TIME $before" &&
	is 1 sql "BEGIN AS OF SYSTEM TIME $before; SELECT a FROM hidden; COMMIT" && ! pg -U app -c "SELECT a FROM hidden AS OF SYSTEM TIME $before"
'

test_expect_success 'J19: TRUNCATE: rows return without triggers, beside newer ones, and no number is given twice' '
	pg -U app -c "TRUNCATE item RESTART IDENTITY CASCADE" && pg -U app -c "INSERT INTO item (code, n) VALUES ('\''b'\'', 100)" &&
	undo truncate "sale, item" && is "a|2 b|200" pg -c "SELECT code, twice FROM item ORDER BY 1" && is "2 3" sql "SELECT count(*) FROM sale; SELECT count(*) FROM audit" &&
	pg -U app -c "INSERT INTO item (code) VALUES ('\''d'\'')" -c "INSERT INTO sale (item) VALUES ('\''d'\'')" && is ok sql "PRAGMA integrity_check"
'

test_expect_success 'a DELETE without WHERE is undone with its cascade; one that was rolled back is not listed' '
	state >expected && sql "BEGIN; SAVEPOINT s; DELETE FROM audit; ROLLBACK TO s; INSERT INTO step VALUES (2); COMMIT; DELETE FROM step WHERE n = 2" &&
	sql "DELETE FROM item" && undo truncate item && ! grep "\"object\":\"audit\"" history.json &&
	is "a b d 3" sql "SELECT code FROM item ORDER BY 1; SELECT count(*) FROM sale"
'

test_expect_success 'J19: rows that do not fit are refused, and nothing is added' '
	before=$(now) && sql "DELETE FROM item WHERE code <> '\''b'\''" && ddb-backup incr saved &&
	test_expect_code 1 ddb-backup restore saved --to "$before" -t sale --missing 2>err && grep "FOREIGN KEY.*with --table" err &&
	sql "UPDATE item SET n = 1" && test_expect_code 1 ddb-backup restore saved --to "$before" -t sale -t item --missing 2>err && grep "UNIQUE.*--as" err &&
	is "1 1" sql "SELECT count(*) FROM item; SELECT count(*) FROM sale" && pg -c "ALTER TABLE item DROP COLUMN size" &&
	test_expect_code 77 ddb-backup restore saved --to "$before" -t item --missing 2>err && grep "has no column size any more" err &&
	test_expect_code 64 ddb-backup restore saved --missing
'

test_expect_success 'a column returns in a copy; an index, a trigger, and a table with an odd name as they were' '
	undo "drop column" item.size && is 1 pg -U app -c "SELECT count(*) FROM item_then" &&
	sql "CREATE TABLE \"-it'\''s \$HOME\" (a); CREATE TRIGGER lines AFTER INSERT ON step BEGIN -- why
		SELECT 1; END" && state >expected && sql "DROP INDEX by_item; DROP TRIGGER lines; DROP TABLE \"-it'\''s \$HOME\"" &&
	undo "drop index" by_item && undo "drop trigger" lines && undo "drop table" "-it'\''s \$HOME" &&
	is 3 sql "SELECT count(*) FROM sqlite_schema WHERE name IN ('\''by_item'\'', '\''lines'\'') OR name LIKE '\''-it%'\''"
'

test_expect_success 'a database that was made, filled and dropped within one increment returns beside the others' '
	pg -c "CREATE DATABASE shop" && psql -Xq "${DDB_PG%/*}/shop" -c "CREATE TABLE t (k text PRIMARY KEY, n serial); INSERT INTO t VALUES ('\''a'\'')" \
		-c "GRANT SELECT ON t TO app" && pg -c "DROP DATABASE shop" && undo "drop database" shop &&
	is 1 psql -XAt -U app "${DDB_PG%/*}/shop" -c "SELECT n FROM t" &&
	is t psql -XAtq "${DDB_PG%/*}/shop" -c "INSERT INTO t VALUES ('\''b'\'') RETURNING n > 1" &&
	test_expect_code 1 sh undo.sh 2>err && grep "database shop has tables already" err
'

cat >tenant.sql <<'EOF'
CREATE TABLE plain (n int); CREATE TABLE fired (n int); CREATE RULE copy AS ON INSERT TO fired DO ALSO INSERT INTO plain VALUES (1);
CREATE VIEW seen AS TABLE plain; CREATE MATERIALIZED VIEW kept AS TABLE plain;
CREATE FUNCTION who() RETURNS text LANGUAGE sql SECURITY DEFINER RETURN current_user;
CREATE TABLE brief (at timestamptz); ALTER TABLE brief ALTER at EXPIRE AFTER '1 day';
GRANT ALL ON plain, fired, seen TO app
EOF
# ownerless DATABASE: nothing of tenant.sql acts there, and the rest works.
ownerless() {
	for ownerless_step in 'app SELECT who()' 'app TABLE seen' 'app INSERT INTO fired VALUES (1)' 'ddb REFRESH MATERIALIZED VIEW kept'; do
		test_expect_code 1 psql -Xq -U "${ownerless_step%% *}" "${DDB_PG%/*}/$1" -c "${ownerless_step#* }" 2>err &&
			grep 'owned it does not exist' err || return 1
	done
	! ddb-route expire --database "$1" 2>err && grep 'brief.*owned it does not exist' err &&
		is 0 psql -XAt -U app "${DDB_PG%/*}/$1" -c 'SELECT count(*) FROM plain' && is 0 psql -XAt "${DDB_PG%/*}/$1" -c 'SELECT count(*) FROM seen'
}

test_expect_success 'SE22: what is restored without its owner does not act, nor does a copy of it' '
	pg -c "CREATE ROLE tenant LOGIN" -c "CREATE DATABASE rented OWNER tenant" && psql -Xq -v ON_ERROR_STOP=1 -U tenant "${DDB_PG%/*}/rented" -f tenant.sql &&
	ddb-backup full --rate 0 with-tenant && pg -c "DROP DATABASE rented" -c "DROP ROLE tenant" &&
	ddb-backup restore with-tenant --database rented 2>err && grep "no owner to act as for .*function who()" err &&
	test "$(grep -o "[a-z ]* kept[^,:]*" err | sed "s/.* for//")" = " materialized view kept" &&
	pg -c "CREATE ROLE tenant LOGIN" && ownerless rented && pg -c "CREATE DATABASE sublet TEMPLATE rented" && ownerless sublet &&
	psql -Xq "${DDB_PG%/*}/rented" -c "ALTER FUNCTION who OWNER TO tenant" && is tenant psql -XAt -U app "${DDB_PG%/*}/rented" -c "SELECT who()" &&
	psql -Xq "${DDB_PG%/*}/rented" -c "DROP TABLE fired" && pg -c "ALTER ROLE tenant RENAME TO former" &&
	ddb-backup restore with-tenant --database rented -t fired 2>err && grep "no owner to act as for table fired:" err &&
	test_expect_code 1 psql -Xq -U app "${DDB_PG%/*}/rented" -c "INSERT INTO fired VALUES (1)" && pg -c "DROP DATABASE rented" -c "DROP DATABASE sublet"
'

cat >refreshed.sql <<'EOF'
CREATE FUNCTION counted() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM seen); END';
CREATE MATERIALIZED VIEW direct AS TABLE seen WITH NO DATA; CREATE MATERIALIZED VIEW called AS SELECT counted() WITH NO DATA
EOF
# is_not_refreshed VIEW: not even by a session that has just read the same for itself.
is_not_refreshed() {
	test_expect_code 1 psql -XAtq "${DDB_PG%/*}/rented" -c 'SELECT counted()' -c "REFRESH MATERIALIZED VIEW $1" >out 2>err &&
		is 0 cat out && grep 'seen: the role that owned it does not exist' err
}

test_expect_success 'SE22: a materialized view of a superuser gets no rows from a view without its owner' '
	ddb-backup restore with-tenant --database rented && psql -Xq -v ON_ERROR_STOP=1 "${DDB_PG%/*}/rented" -f refreshed.sql &&
	is_not_refreshed direct && is_not_refreshed called &&
	test_expect_code 1 psql -Xq "${DDB_PG%/*}/rented" -c "CREATE MATERIALIZED VIEW filled AS TABLE seen" 2>err && grep "seen: the role that owned it" err &&
	psql -Xq "${DDB_PG%/*}/rented" -c "ALTER VIEW seen OWNER TO app" && psql -Xq "${DDB_PG%/*}/rented" -c "REFRESH MATERIALIZED VIEW direct" &&
	pg -c "DROP DATABASE rented"
'

test_expect_success 'a role that the cluster lacks is named; the markers of a killed restore do not stay' '
	ddb-backup restore saved --data elsewhere -t audit 2>err && grep "has no role app" err &&
	before=$(now) && ddb-route --txn-id pay -c "UPDATE step SET n = n + 10" && ddb-backup incr saved &&
	ddb-route --data paid -c "CREATE TABLE x (a)" && ddb-route --data paid --txn-id pay -c "INSERT INTO x VALUES (1)" && ddb-route --data paid -c "DROP TABLE x" &&
	ddb-backup restore saved --data paid --to "$before" && ddb-route --data paid --txn-id pay -c "UPDATE step SET n = n + 10" &&
	is 11 ddb-route --data paid --no-header -c "SELECT n FROM step"
'

can_restore() {
	rm -rf trial && ddb-backup restore live --data trial && is "$1" ddb-route --data trial --no-header -c "SELECT n FROM step"
}
# breaks N COMMAND: follow soon has a chain again.
breaks() {
	eval "$2" && sql "UPDATE step SET n = $1" && test_within 60 can_restore "$1"
}
has_increments() {
	test "$(find live -name "*.follow" -newer "$(find live -name "*.full" | sort | tail -n 1)" | wc -l)" -gt 2
}

test_expect_success 'J18: follow begins a new chain when a file is missing or cut off, or the directory is' '
	test_start follow ddb-backup follow --every 200ms live && test_within 60 has_increments && breaks 1 "rm live/*.full" &&
	test_within 60 has_increments && breaks 2 "rm $(find live -name "*.follow" | sort | tail -n 2 | head -n 1)" &&
	test_expect_code 65 ddb-backup history live >out 2>err && grep "lacks the" err && test "$(grep -c ^restorable out)" -eq 2 &&
	test_within 60 has_increments && breaks 3 "truncate -s -5 $(find live -name "*.full" | sort | tail -n 1)" &&
	breaks 4 "mv live away" && test "$(grep -c "is missing from live, or is cut off: taking a full backup" follow.err)" -eq 4
'

says() {
	{ ddb-status check --disk 100; true; } | grep "$1"
}

test_expect_success 'J18: until it has one, ddb-status says so' '
	{ ddb-status summary; true; } | grep "^backup .*restores up to 20" && sql "INSERT INTO audit VALUES (hex(randomblob(50000)))" &&
	prlimit --pid "$(cat follow.pid)" --fsize=20000:unlimited && rm live/*.full && test_within 60 says "WARNING: .*no moment can be restored" &&
	prlimit --pid "$(cat follow.pid)" --fsize=unlimited && test_within 60 eval "! says backup" && can_restore 4
'

test_done
