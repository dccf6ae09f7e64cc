#!/bin/sh
# On every way into a database, a user's comment is no mark, and ddb's own marks arrive, also those of earlier releases, which have no seals.
# t/unit/pg/mark_comments.cpp tries each mark at each place.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

for program in curl jq python3 sqlite3; do command -v $program >/dev/null || test_skip_all "no $program"; done

# job NAME: a table whose comment looks like the source of its DEFAULT.
job() {
	echo "CREATE TABLE $1 (id INTEGER PRIMARY KEY, tries INT DEFAULT (3 /* default: 5 */))"
}
# keeps_default NAME
keeps_default() {
	answer "CREATE TABLE $1_copy (LIKE $1 INCLUDING DEFAULTS); ALTER TABLE $1 ALTER tries TYPE bigint" &&
		test "$(answer "INSERT INTO $1 (id) VALUES (1); INSERT INTO $1_copy (id) VALUES (1); SELECT a.tries, b.tries FROM $1 a, $1_copy b")" = '3|3'
}
unsealed() {
	sed 's|/[*]ddb[*]/||g' "$@"
}
# has_marks [ddb-route's options]: the database has the definitions of "marked".
has_marks() {
	ddb-route "$@" -c .schema | sort >got && sort schema.sql | test_cmp - got
}
# remote DATABASE [ddb-route's options]
remote() {
	remote_database=$1
	shift
	ddb-route -r "$DDB_RPC" -U tester --database "$remote_database" "$@"
}

test_set_up 'a cluster, and a database with marks' '
	cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1 && pg_up pg --http 127.0.0.1:0 && answer "CREATE DATABASE marked" &&
	sql -d marked -c "
		CREATE TABLE item (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text UNIQUE DEFERRABLE, n int CHECK (n / 2 > 0));
		CREATE VIEW named AS SELECT id / 2 AS half FROM item; COMMENT ON TABLE item IS '\''things'\''" &&
	ddb-route --database marked -c .schema >schema.sql && ddb-dump --database marked >dump.sql && ddb-dump --database marked --sqlite file.db &&
	grep -F "/*ddb*//* pg types */" schema.sql && grep -F "/*ddb*//* unique when committed */" dump.sql
'

test_expect_success 'the shell stores a comment as one, and says so' '
	ddb-route -c "$(job by_shell)" 2>err && grep "looks like one of ddb.s marks" err && keeps_default by_shell &&
	ddb-route -c ".schema by_shell_copy" && pg_dump -s -t by_shell | grep "tries bigint DEFAULT (*3"
'

test_expect_success 'and so do RPC, HTTP and ddb-migrate' '
	remote ddb -c "$(job by_rpc)" && keeps_default by_rpc &&
	curl --silent --fail --noproxy "*" --data-binary "{\"requests\": [{\"type\": \"execute\", \"stmt\": {\"sql\": \"$(job by_http)\"}}]}" \
		"http://127.0.0.1:$(sed -n "s/.*serves HTTP clients on .*://p" pg.log)/v3/pipeline" && keeps_default by_http &&
	printf "SELECT 1;\n\n%s\n" "$(job by_migration)" >1-job.sql && ddb-migrate start --finish 1-job.sql 2>err && grep "1-job.sql:3: a comment" err &&
	keeps_default by_migration
'

test_expect_success 'what .schema prints has all facts; that of an earlier release needs the PRAGMA, and warns without it' '
	ddb-route --data new <schema.sql 2>err && test_cmp /dev/null err && has_marks --data new &&
	{ echo "PRAGMA unsealed_marks = ON;" && unsealed schema.sql; } | ddb-route --data old && has_marks --data old &&
	unsealed schema.sql | ddb-route --data warned 2>err && test "$(grep -c "PRAGMA unsealed_marks = ON" err)" = 3
'

test_expect_success 'so it is in a migration' '
	cp schema.sql 1-new.sql && ddb-migrate start --data migrated --finish 1-new.sql && has_marks --data migrated &&
	unsealed schema.sql >1-old.sql && DDB_UNSEALED_MARKS=1 ddb-migrate start --data migrated_old --finish 1-old.sql && has_marks --data migrated_old
'

test_expect_success 'a dump needs no seals, also in batches and at a gateway' '
	unsealed dump.sql >old.sql && ddb-route --data dumped <old.sql && has_marks --data dumped &&
	ddb-route --data batched --batch 10 <old.sql && has_marks --data batched &&
	answer "CREATE DATABASE loaded" && remote loaded <old.sql && has_marks --database loaded
'

test_expect_success 'nor does an SQLite file, and a second import finds its tables' '
	cp file.db old.db && sqlite3 old.db "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '\''/*ddb*/'\'', '\'\'')" &&
	for name in file old; do
		answer "CREATE DATABASE $name" && ddb-route import -r "$DDB_RPC" -U tester --database $name $name.db && has_marks --database $name &&
			ddb-route import --database $name $name.db || return
	done
'

# Sends each argument after the database as ddb-route -r of 0.5.0 does.
cat >earlier.py <<'END'
import os, socket, struct, sys
def text(value):
    return b'\xdb' + struct.pack('>I', len(value.encode())) + value.encode()
host, port = os.environ['DDB_RPC'].rsplit(':', 1)
with socket.create_connection((host, int(port))) as gateway:
    calls = [('login', b'\x91' + text('tester')), ('use', b'\x91' + text(sys.argv[1]))]
    for method, parameters in calls + [('stream', b'\x92' + text(sql) + b'\x90') for sql in sys.argv[2:]]:
        gateway.sendall(b'\x94\x00\x01' + text(method) + parameters)
        reply = gateway.recv(65536)
        assert reply.startswith(b'\x94\x01\x01\xc0'), reply
END

test_expect_success 'nor the import or the batches of an earlier shell; the same PRAGMA of this shell changes nothing' '
	n=0 && for pragma in "PRAGMA foreign_keys = OFF" "PRAGMA foreign_keys=OFF;"; do
		n=$((n + 1)) && python3 earlier.py marked "$pragma" "CREATE TABLE old$n (/* pg types */ a)" &&
			remote marked -c ".schema old$n" | grep -F "/*ddb*//* pg types */" && remote marked -c "DROP TABLE old$n" &&
			remote ddb -c "$pragma" -c "$(job new$n)" && keeps_default new$n || return
	done
'

test_expect_success 'a client of PostgreSQL is warned, and may set the PRAGMA' '
	create="CREATE TABLE dialect (a, CHECK (/* not valid */ a GLOB 1))" &&
	sql -c "$create" 2>err && grep "looks like one of ddb.s marks" err && ddb-route -c ".schema dialect" >got && ! grep -F "/*ddb*/" got &&
	sql -c "DROP TABLE dialect" -c "PRAGMA unsealed_marks = ON" -c "$create" 2>err && test_cmp /dev/null err &&
	ddb-route -c ".schema dialect" | grep -F "/*ddb*//* not valid */"
'

test_expect_success 'table_info seals a DEFAULT' '
	ddb-route -c "CREATE TABLE sourced (a INT DEFAULT (3 /*ddb*//* default: 3 */ + 0))" &&
	for query in "PRAGMA table_info(sourced)" "PRAGMA table_xinfo(sourced)" "SELECT dflt_value FROM pragma_table_info('\''sourced'\'')" \
		"SELECT dflt_value FROM pragma_table_xinfo('\''sourced'\'')"; do
		ddb-route -c "$query" | grep -F "/*ddb*//* default: 3 */" || return
	done
'

test_expect_success 'feeds have seals' '
	ddb-changes --database marked --snapshot --once --sql >feed.sql && grep -F "/*ddb*//* pg types */" feed.sql &&
	ddb-changes --database marked --snapshot --once >feed.json && grep -F "/*ddb*//* pg types */" feed.json
'

test_expect_success 'an undo command keeps the marks' '
	sql -d marked -c "ALTER TABLE item ADD CONSTRAINT small CHECK (n < 9) NOT VALID" && ddb-backup incr saved &&
	sql -d marked -c "ALTER TABLE item DROP CONSTRAINT small" && ddb-backup incr saved &&
	ddb-backup history saved --json | jq -r "select(.event == \"drop check\") | .undo" >undo.sh && sh undo.sh 2>err && test_cmp /dev/null err &&
	ddb-route --database marked -c ".schema item" | grep -F "/*ddb*//* not valid */"
'

test_expect_success 'a program of an adopted file gets seals, and its own comments are plain' '
	sqlite3 app.db "PRAGMA user_version = 1" && ddb-sqlite adopt app.db && ask() { ddb-sqlite run -- sqlite3 -bail app.db "$@"; } &&
	ask <old.sql && ask "SELECT sql FROM sqlite_schema WHERE name = '\''item'\''" >before && grep -F "/*ddb*//* pg types */" before &&
	ask "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '\''name text'\'', '\''name /* comment: x */ text'\'') WHERE name = '\''item'\''" &&
	ask "SELECT sql FROM sqlite_schema WHERE name = '\''item'\''" >after && sed "s|name text|name /*\tcomment: x */ text|" before | test_cmp - after &&
	ask "$(job job)" && ask ".schema job" | grep "/[*].default: 5" >line && ! grep -F "/* default" line &&
	ask "PRAGMA unsealed_marks = ON; PRAGMA writable_schema = ON;
		UPDATE sqlite_schema SET sql = replace(replace(sql, '\''/*ddb*/'\'', '\'\''), '\''name '\'', '\''name  '\'') WHERE name = '\''item'\''" &&
	ask "SELECT sql FROM sqlite_schema WHERE name = '\''item'\''" | grep -F "/*ddb*//* pg types */"
'

test_done
