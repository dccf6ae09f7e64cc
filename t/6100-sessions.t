#!/bin/sh
# The sessions of all threads and protocols share a gateway's memory, and a new one finds all tables and views.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

for program in curl python3; do command -v "$program" >/dev/null || test_skip_all "no $program"; done

# Logs in until the gateway refuses, prints the count, and stays.
cat >fill.py <<'EOF'
import os, signal, socket, struct, sys

start = struct.pack("!I", 3 << 16) + b"user\0" + sys.argv[1].encode() + b"\0database\0ddb\0\0"
held = []
while True:
    one = socket.create_connection(("127.0.0.1", int(os.environ["PGPORT"])))
    one.sendall(struct.pack("!I", len(start) + 4) + start)
    if one.recv(1) != b"R":
        break
    held.append(one)
print(len(held), b"C53300" in one.makefile("rb").read(), flush=True)
signal.pause()
EOF
address() { sed -n "s/.*serves $1on .*address=//p" pg.log; }
reserved() { curl -s "http://$metrics/metrics" | grep -x "ddb_memory_reserved_bytes{use=\"session\"} $1"; }
# Leaves its stream open.
over_http() {
	curl -s "http://$(address "HTTP clients ")/v2/pipeline" -d '{"requests":[{"type":"execute","stmt":{"sql":"SELECT 6 * 7"}}]}'
}

test_set_up 'a gateway with 64 MB and two threads' '
	cluster_up -m 1 -n 1 -t 1 && metrics=127.0.0.1:$(cluster_free_base) &&
	pg_up pg --memory 64MB --threads 2 --spin 0 --listen 127.0.0.1:0 --http 127.0.0.1:0 --metrics "$metrics" &&
	sql -c "CREATE ROLE app LOGIN" -c "CREATE TABLE base (a int)" -c "INSERT INTO base VALUES (7)" -c "CREATE TABLE copy (a text)" \
		-c "CREATE VIEW seven AS SELECT a FROM base" \
		-c "CREATE FUNCTION of_view() RETURNS int STABLE LANGUAGE plpgsql AS
			\$\$ DECLARE n int; BEGIN EXECUTE \$q\$SELECT a FROM sev\$q\$ || \$q\$en\$q\$ INTO n; RETURN n; END \$\$" \
		-c "CREATE TABLE checked (a int CHECK (a = of_view()))"
'

test_expect_success 'the first change of a session reads a view through a catalog, or a function' '
	test "$(answer "INSERT INTO copy SELECT column_name FROM information_schema.columns WHERE table_name ~ \$\$^sev\$\$ RETURNING a")" = a &&
	test "$(answer "INSERT INTO checked VALUES (7) RETURNING a")" = 7
'

test_expect_success 'a login beyond the budget gets 53300 and a remedy' '
	test_within 60 reserved 0 && test_start apps python3 fill.py app && test_within 120 grep . apps.out && grep -x "64 True" apps.out &&
	! sql -U app -c "SELECT 1" 2>err && grep "too many sessions" err && grep "raise its --memory" err &&
	test_within 30 grep "log_in_refused.*too many sessions" pg.log
'

test_expect_success 'a superuser still gets in' '
	test "$(answer "SELECT a FROM seven")" = 7 && test_within 60 reserved 16777216
'

test_expect_success 'the other protocols share the limit, and tools need no login' '
	test_start supers python3 fill.py tester && test_within 60 grep . supers.out && grep -x "5 True" supers.out &&
	over_http | grep "SQLITE_BUSY.*too many sessions.*53300" &&
	test_expect_code 75 ddb-route -r "$(address "")" -c "SELECT 1" 2>err && grep "too many sessions" err &&
	test_within 60 sh -c "ddb-route sessions | grep -w app"
'

test_expect_success 'idle streams of HTTP give way to new ones' '
	kill "$(cat supers.pid)" && test_within 60 reserved 16777216 &&
	test "$(for _ in $(seq 12); do over_http; done | grep -c "\"42\"")" = 12
'

test_expect_success 'sessions that end give their memory back' '
	kill "$(cat apps.pid)" && test_within 60 sql -U app -c "SELECT 1"
'

test_done
