#!/bin/sh
# ddb-connect(7), word by word, for each client that is installed: it verifies the gateway, finds the second of two, and deposits exactly once
# through conflicts, unknown outcomes and lost connections. NODE_PATH and GOPATH say where the drivers of Node.js and Go are.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/page_files.sh"

for program in psql openssl /usr/bin/python3; do command -v $program >/dev/null || test_skip_all "no $program"; done
export NODE_EXTRA_CA_CERTS=ca.crt GOPATH="${GOPATH:-/usr/share/gocode}" GO111MODULE=off PYTHONDONTWRITEBYTECODE=1 no_proxy='*'
jdbc=/usr/share/java/postgresql.jar

admin() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" "$@"
}

# page DIR ADDRESS: the page's files, with that address for the second gateway.
page() {
	mkdir "$1" && cp keys/ca.crt "$1" && (cd "$1" && page_files ddb-connect.7 &&
		sed -i "s/10[.]0[.]0[.]1/127.0.0.1/; s/10[.]0[.]0[.]2/$2/; s/5432/$pg/g; s/7181/$http/g" -- *)
}

# deposit DIR KEY: by $client, which has the page's variables and no key of the cluster.
deposit() {
	(cd "$1" && unset DDB_CERTS && . ./env.sh && export KEY="$2" && "run_$client")
}
run_shell() { sh -c '. ./deposit.sh && deposit "$KEY"'; }
run_psycopg() { /usr/bin/python3 -c "import with_psycopg; with_psycopg.deposit('$KEY')"; }
run_django() { /usr/bin/python3 "$top/t/connect/django_main.py"; }
run_rails() { /usr/bin/ruby -W0 "$top/t/connect/rails_main.rb"; }
run_pg() { node -e "$(cat with_pg.js); deposit(process.env.KEY)"; }
run_libsql() { node -e "$(cat with_libsql.js); deposit(process.env.KEY)"; }
run_jdbc() { java -XX:TieredStopAtLevel=1 -cp "$jdbc:." Main; }
run_pgx() { ./deposit; }

# build DIR: the program of $client, if it needs one.
build() {
	case $client in
	jdbc)
		{
			echo 'import java.sql.*; class Main {' && cat "$1/deposit.java" &&
				echo 'public static void main(String[] none) throws Exception { new Main().deposit(System.getenv("KEY")); } }'
		} >"$1/Main.java" && javac -J-XX:TieredStopAtLevel=1 "$1/Main.java"
		;;
	pgx) cat "$top/t/connect/main.go" "$1/deposit.go" >"$1/main.go" && go build -o "$1/deposit" "$1/main.go" ;;
	esac
}

# Each deposit so far has its money, its key and its lost answer, and was made by attempt 4.
deposits_are_exact() {
	admin -c 'SELECT total FROM accounts' -c 'SELECT count(*) FROM requests' -c 'SELECT count(*) FROM committed WHERE attempt = 4' >state &&
		grep -c lost relay.out >>state && printf '%s\n' $((10 * deposits)) $deposits $deposits $deposits | test_cmp - state
}

test_set_up 'a cluster with keys, and two gateways' '
	ddb-keys -d keys authority && ddb-keys -d keys member all 127.0.0.1 127.0.0.2 localhost && export DDB_CERTS="$PWD/keys/all" && cluster_up -n 1 -m 1 &&
	pg=$((cluster_base + 90)) http=$((cluster_base + 91)) pg_2=127.0.0.1:$((cluster_base + 92)) http_2=127.0.0.1:$((cluster_base + 93)) &&
	test_start first ddb-route --auth password --pg 127.0.0.1:$pg --http 127.0.0.1:$http &&
	test_start second ddb-route --auth password --pg $pg_2 --http $http_2 &&
	test_within 30 grep "serves PostgreSQL" first.err && test_within 30 grep "serves HTTP" second.err &&
	page right 127.0.0.2 && page wrong 127.0.0.3
'

test_expect_success 'the operator makes a role, and that makes the tables' '
	(cd right && sh -e role.sh && . ./env.sh && sh -e tables.sh) &&
	test "$(admin -c "SELECT tableowner FROM pg_tables WHERE tablename = '\''requests'\''")" = app
'

# The certificate of the second gateway does not name 127.0.0.3.
test_set_up 'the first gateway stops, and the second gets a faulty trigger and a relay' '
	test_stop first && admin -f "$top/t/connect/faults.sql" &&
	test_start relay /usr/bin/python3 "$top/t/connect/relay.py" 127.0.0.2:$pg=$pg_2 127.0.0.2:$http=$http_2 127.0.0.3:$pg=$pg_2 127.0.0.3:$http=$http_2 &&
	test_within 30 grep ready relay.out
'

clients='' deposits=0
# try CLIENT TITLE REMEDY COMMAND...: if the command finds the client.
try() {
	client=$1 title=$2 remedy=$3
	shift 3
	"$@" >/dev/null 2>&1 || { test_skip "$title" "$remedy" && return; }
	clients="$clients $client" deposits=$((deposits + 1))
	first=1
	[ "$client" != libsql ] || first=2 # HTTP has no pg_terminate_backend()
	test_expect_success "$title: one deposit, after 40001, 40003 and lost connections; another error is not retried" '
		build right && admin -c "ALTER SEQUENCE attempts RESTART $first" && deposit right "$client" &&
		admin -c "ALTER SEQUENCE attempts RESTART 100" && ! deposit right never 2>err && cat err && grep -E "an error for good|23514" err &&
		deposits_are_exact
	'
}

try shell 'psql in a shell script' '' true
try psycopg psycopg 'install python3-psycopg' /usr/bin/python3 -c 'import psycopg'
try django Django 'install python3-django and python3-psycopg2' /usr/bin/python3 -c 'import django, psycopg2'
try rails Rails 'install ruby-activerecord and ruby-pg' /usr/bin/ruby -e 'gem "activerecord"; gem "pg"'
try pg node-postgres 'npm install pg, and set NODE_PATH' node -e 'require.resolve("pg")'
try libsql "libSQL's client" 'npm install @libsql/client, and set NODE_PATH' node -e 'require.resolve("@libsql/client")'
try jdbc JDBC 'install default-jdk-headless and libpostgresql-jdbc-java' sh -c "command -v javac && test -e $jdbc"
try pgx pgx 'install golang-go and golang-github-jackc-pgx-v5-dev' go list github.com/jackc/pgx/v5/pgxpool

# All at once, because each tries for 20 seconds.
test_expect_success 'each client refuses a gateway whose certificate names other addresses, and gives up in the end' '
	for client in $clients; do build wrong && test_start "$client" deposit wrong refused || return; done &&
	for client in $clients; do
		! wait "$(cat "$client.pid")" && rm "$client.pid" && tail -n 20 "$client.err" && grep -qiE "certificate|hostname" "$client.err" || return
	done && deposits_are_exact
'

test_done
