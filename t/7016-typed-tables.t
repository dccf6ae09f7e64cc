#!/bin/sh
# Each program that writes to a table of a PostgreSQL client stores values that the client finds. unit/pg/typed_tables.cpp has the types.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

id=5D1C0A7E-11AA-4B2B-8C3C-0123456789AB at=2024-01-31T10:00:00+02:00
columns='(id uuid PRIMARY KEY, at timestamptz)'
insert="INSERT INTO visit VALUES ('$id', '$at')"
printf '%s\n' id,at "$id,$at" >visit.csv
tr , '\t' <visit.csv >visit.tsv
echo "{\"id\": \"$id\", \"at\": \"$at\"}" >visit.json
echo "$insert;" >visit.sql
echo "{\"requests\": [{\"type\": \"execute\", \"stmt\": {\"sql\": \"$insert\"}}, {\"type\": \"close\"}]}" >request
mkdir migrations
cat >migrations/0001-later.sql <<END
ALTER TABLE visit ADD since timestamptz DEFAULT '$at';
UPDATE visit SET at = replace(substr(at, 1, 19), ' ', 'T') || 'Z';
END

# Deletes the row by its values.
is_found() { # [DATABASE]
	test "$(PGDATABASE=${1:-ddb} answer "DELETE FROM visit WHERE id = '$id' AND at = '$at' RETURNING 1")" = 1
}

test_set_up 'a table of a PostgreSQL client' '
	cluster_up -n 1 -m 1 -t 1 && export PGPORT=$((cluster_base + 61)) && answer "CREATE TABLE visit $columns"
'

test_expect_success 'files and SQL, locally and through a remote gateway' '
	for remote in "" "-r $DDB_RPC"; do
		for format in csv tsv json; do ddb-route import $remote visit.$format visit && is_found || return; done &&
		ddb-route $remote -c ".import --csv --skip 1 visit.csv visit" && is_found && ddb-route $remote visit.sql && is_found || return
	done
'

test_expect_success 'HTTP' '
	curl -sf --noproxy "*" --data-binary @request "$DDB_HTTP/v3/pipeline" && is_found
'

test_expect_success 'a dump, a feed and a SQLite file that are loaded again' '
	ddb-dump >dump.sql && ddb-changes --sql --snapshot --once >feed.sql && ddb-dump --sqlite empty.db &&
	for script in dump.sql feed.sql; do answer "DROP TABLE visit" && cat $script visit.sql | ddb-route && is_found || return; done &&
	cp empty.db full.db && sqlite3 full.db "$insert" && ddb-route import --existing replace full.db && is_found
'

test_expect_success 'a program under ddb-sqlite' '
	ddb-sqlite adopt --database app empty.db && ddb-sqlite run -- sqlite3 empty.db "$insert" && is_found app &&
	! ddb-sqlite run -- sqlite3 empty.db "INSERT INTO visit VALUES (7, NULL)" 2>err && grep "column id: invalid input" err
'

test_expect_success 'a dump of an earlier release loads as it is, and a repair or a restore converts its values' '
	ddb-route -c "DROP TABLE visit; CREATE TABLE visit $columns; $insert" && ! is_found && ddb-backup full saved &&
	test "$(answer "PRAGMA type_check" | wc -l)" = 2 && test "$(answer "PRAGMA type_repair(visit)")" = "visit|1" &&
	ddb-backup restore saved -t visit --missing && is_found && ddb-backup restore saved -t visit --missing && is_found
'

test_expect_success 'a migration' '
	answer "$insert" && ddb-migrate start --finish && test "$(answer "SELECT since = at FROM visit")" = t && is_found
'

test_done
