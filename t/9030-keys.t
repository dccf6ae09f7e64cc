#!/bin/sh
# Keys between programs (SE1 to SE5): who shows none that counts hears nothing, and they are changed while everybody works.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# foreign NAME [option...]: NAME.crt and NAME.key that say to be a member's, made by openssl with these options.
foreign() {
	foreign_name=$1
	shift
	mkdir -p "$foreign_name" && cp keys/ca.crt "$foreign_name" &&
		openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$foreign_name/x.key" -subj "/O=ddb/OU=member/CN=x" -out request 2>openssl.err &&
		openssl x509 -req -in request "$@" -out "$foreign_name/x.crt" 2>>openssl.err && chmod 600 "$foreign_name/x.key"
}
# refuses WORDS DIR: a program with these keys is told so in one line, and soon.
refuses() {
	test_grant 10 && test_expect_code 77 timeout "$test_granted" env DDB_CERTS="$2" ddb-oracle time --timeout 1h 2>err &&
		cat err && test "$(wc -l <err)" = 1 && grep "$1" err
}
listens() {
	awk -v port="$(printf ":%04X" "$1")" '$4 == "0A" && substr($2, 9) == port { found = 1 } END { exit !found }' /proc/net/tcp
}
reloads() { # DIR
	grep -c -e "has read its keys anew" -e "keeps the keys" "$1/log"
}
has_reloaded() { # DIR COUNT
	test "$(reloads "$1")" -gt "$2"
}
reload_all() {
	for pid in "$cluster"/*/pid; do
		count=$(reloads "${pid%/pid}")
		kill -HUP "$(cat "$pid")" && test_within 30 has_reloaded "${pid%/pid}" "$count" || return
	done
}
counter() {
	DDB_CERTS=$load_keys ddb-route --no-header -c "SELECT a FROM t"
}
has_passed() {
	test "$(counter)" -gt "$1"
}
start_load() { # KEYS
	load_keys=$1 && echo "UPDATE t SET a = a + 1" >load.sql &&
		test_start bench env DDB_CERTS="$1" ddb-bench sql --duration 1h --pause 20ms --timeout 60s --json load.sql && test_within 30 has_passed 1
}
load_had_no_error() {
	test_within 30 has_passed "$(counter)" && test_stop bench INT && cat bench.out && grep '"errors":0' bench.out
}

test_expect_success 'ddb-keys makes keys, lists them, and says what is wrong' '
	ddb-keys -d keys authority && ddb-keys -d keys member all 127.0.0.1 && ddb-keys -d keys gateway gate && ddb-keys -d keys operator anna && ddb-keys -d keys user ada &&
	ddb-keys -d keys list >list && cat list && grep "^all	member	.*	365$" list && grep "^ca	authority	" list && test "$(wc -l <list)" = 6 &&
	test "$(stat -c %a keys/all.key)" = 600 && openssl verify -CAfile keys/ca.crt keys/all.crt &&
	test_expect_code 64 ddb-keys -d keys user a/b && test_expect_code 64 ddb-keys -d keys && test_expect_code 66 ddb-keys -d none list &&
	test_expect_code 66 ddb-keys -d keys renew nobody
'

test_expect_success 'certificates are good for those who check by the letter, and count since an hour ago' '
	openssl verify -x509_strict -CAfile keys/ca.crt keys/all.crt keys/ada.crt && openssl x509 -in keys/ca.crt -noout -ext keyUsage | grep "Certificate Sign" &&
	for name in ca all; do
		since=$(date -d "$(openssl x509 -in keys/$name.crt -noout -startdate | cut -d = -f 2)" +%s) && test $(($(date +%s) - since)) -ge 3600 || return
	done
'

test_expect_success 'a signal leaves no private key behind, nor half of a pair' '
	mkdir shims temporary && for signal in TERM INT HUP; do
		printf "#!/bin/sh\n$(command -v openssl) \"\$@\" || exit\ncase \$1 in genpkey) kill -$signal \$PPID ;; esac\n" >shims/openssl && chmod +x shims/openssl &&
			! env PATH="$PWD/shims:$PATH" TMPDIR="$PWD/temporary" ddb-keys -d keys renew ada && test -z "$(ls -A temporary)" && ls -A keys && test "$(ls -A keys | wc -l)" = 10 || return
	done && openssl verify -CAfile keys/ca.crt keys/ada.crt
'

test_set_up 'a cluster with keys' 'export DDB_CERTS="$PWD/keys/all" && cluster_up'

test_expect_success 'SE1: a cluster whose programs all speak TLS, and one without keys on the same machine' '
	ddb-route -c "CREATE TABLE t (a); INSERT INTO t VALUES (1)" && test "$(ddb-route --no-header -c "SELECT a FROM t")" = 1 &&
	port=$(cluster_port oracle-1) && echo | openssl s_client -connect "127.0.0.1:$port" -cert keys/all.crt -key keys/all.key -CAfile keys/ca.crt >tls 2>&1 &&
	grep "TLSv1.3" tls && grep "Verify return code: 0" tls &&
	unset DDB_CERTS && test "$(ddb-route --no-header -c "SELECT a FROM t")" = 1
'

test_expect_success 'SE1: keys that do not count are refused, in a line that says why' '
	foreign expired -CA keys/ca.crt -CAkey keys/ca.key -days 0 && sleep 1 && refuses expired expired &&
	mkdir other && ddb-keys -d other authority && ddb-keys -d other member x && cp other/ca.crt other.crt && cp keys/ca.crt other && refuses "authority that it does not know" other/x &&
	cp other.crt other/ca.crt && refuses "does not count" other/x &&
	foreign own -signkey own/x.key && refuses "authority that it does not know" own &&
	mkdir open && cp keys/ca.crt keys/all.crt keys/all.key open && chmod 644 open/all.key && refuses "others can read the key" open &&
	mkdir mixed && cp keys/ca.crt mixed && cp keys/all.crt mixed/x.crt && cp keys/ada.key mixed/x.key && test_expect_code 65 env DDB_CERTS=mixed ddb-oracle time 2>err && grep "not the key of" err &&
	test_expect_code 64 env DDB_CERTS=keys ddb-oracle time 2>err && grep "several keys" err
'

test_expect_success 'SE1: given keys a client speaks TLS or fails, and to nobody but a gateway' '
	port=$((cluster_base + 50)) && test_start plain ddb-route --listen "127.0.0.1:$port" && test_within 20 grep "serves on" plain.err && ddb-route -r "127.0.0.1:$port" -c "SELECT 1" &&
	test_expect_code 65 ddb-route --certs keys/gate -r "127.0.0.1:$port" -c "SELECT 1" 2>err && cat err && grep "support TLS" err && mkdir none &&
	test_expect_code 77 ddb-route --certs none -r "127.0.0.1:$port" -c "SELECT 1" 2>err && cat err && grep "there are no keys in none" err && DDB_CERTS=none ddb-route -r "127.0.0.1:$port" -c "SELECT 1" &&
	test_stop plain && test_start impostor openssl s_server -accept "127.0.0.1:$port" -cert keys/ada.crt -key keys/ada.key -CAfile keys/ca.crt -quiet && test_within 10 listens "$port" &&
	test_expect_code 77 ddb-route --certs keys/gate -r "127.0.0.1:$port" -c "SELECT 1" 2>err && cat err && grep "certificate of a user" err && kill "$(cat impostor.pid)"
'

test_expect_success 'SE3: a key is for what its certificate says' '
	test "$(DDB_CERTS=keys/gate ddb-route --no-header -c "SELECT a FROM t")" = 1 &&
	test_expect_code 77 env DDB_CERTS=keys/gate ddb-oracle put --yes config/replicas 5 2>err && grep "certificate of an operator" err &&
	test_expect_code 77 env DDB_CERTS=keys/gate ddb-oracle remove --yes 3 2>err && grep "certificate of an operator" err &&
	DDB_CERTS=keys/anna ddb-oracle put --yes config/replicas 3 &&
	test_expect_code 77 env DDB_CERTS=keys/ada ddb-route -c "SELECT a FROM t" 2>err && grep "certificate of a gateway" err &&
	test_within 30 grep "event=refused peer=127.0.0.1 .*operator" "$cluster"/oracle-*/log
'

test_expect_success 'SE5: a thousand that begin and never go on keep nobody out' '
	port=$(cluster_port oracle-1) && pid=$(cluster_pid oracle-1) &&
	test_start idle perl -MIO::Socket::INET -e "
		my @all; for (1 .. 1000) { my \$s = IO::Socket::INET->new(PeerAddr => \"127.0.0.1:$port\") or last; print \$s \"\\x16\\x03\\x01\\x02\\x00\\x01\"; \$s->flush; push @all, \$s }
		print scalar(@all), \"\\n\"; \$| = 1; print \"ready\\n\"; sleep 600" && test_within 20 grep ready idle.out && cat idle.out &&
	test_grant 5 && for i in 1 2 3 4 5; do DDB_CERTS=keys/all timeout "$test_granted" ddb-oracle time --no-header || return; done &&
	test "$(awk "/VmRSS/ { print \$2 }" "/proc/$pid/status")" -lt 200000 && kill "$(cat idle.pid)"
'

test_expect_success 'SE2: after SIGHUP with keys that cannot serve a server goes on with those that it has' '
	speaks_tls() { echo | openssl s_client -connect "127.0.0.1:$(cluster_port "$1")" -cert keys/all.crt -key keys/all.key -CAfile keys/ca.crt 2>&1 | grep "Verify return code: 0"; }
	keeps() {  # WORDS: all say so of what lies there now, and speak TLS
		for name in oracle-1 node-1 route-1; do
			: >"$cluster/$name/log" && kill -HUP "$(cluster_pid $name)" && test_within 10 grep "keeps the keys that it has: .*$1" "$cluster/$name/log" || return
		done
	}
	cp -r keys good && rm keys/all.key && keeps "there is no .*all.key" && cp good/ada.key keys/all.key && keeps "not the key of" && : >keys/all.key && keeps "it is empty" &&
	cp good/all.key keys && rm keys/all.crt && keeps "there is no .*all.crt" && rm -r keys && keeps "there are no keys in" && mv good keys &&
	for name in oracle-1 node-1 route-1; do speaks_tls $name || return; done && reload_all && grep "has read its keys anew" "$cluster/node-1/log"
'

test_expect_success 'SE2: a new authority and new keys, and no request fails' '
	tended() { ! DDB_CERTS=keys/all ddb-split auto --once 2>office && grep "looked after by process $(cat auto.pid) " office; } &&
	test_start auto env DDB_CERTS="$PWD/keys/all" ddb-split auto --every 500ms && test_within 30 tended &&
	cp -r keys stale && test_start follow ddb-backup follow --certs keys/all saved && test_start feed ddb-changes --certs keys/all &&
	test_start stale ddb-backup follow --timeout 2s --certs stale/all unsaved && has_begun() { ls saved/*.full unsaved/*.full; } && test_within 30 has_begun &&
	start_load "$PWD/keys/all" &&
	before=$(openssl x509 -in keys/all.crt -noout -fingerprint) &&
	ddb-keys -d keys authority && reload_all && ddb-keys -d keys renew all gate anna ada && reload_all && ddb-keys -d keys forget && reload_all &&
	load_had_no_error && test "$before" != "$(openssl x509 -in keys/all.crt -noout -fingerprint)" &&
	test "$(ddb-keys -d keys list | grep -c ^ca)" = 1 && for name in oracle-1 node-1 route-1; do grep "has read its keys anew" "$cluster/$name/log" || return; done &&
	port=$(cluster_port node-2) && echo | openssl s_client -connect "127.0.0.1:$port" -cert keys/all.crt -key keys/all.key -CAfile keys/ca.crt 2>&1 | grep "Verify return code: 0" &&
	DDB_CERTS=keys/all ddb-route -c "SELECT a > 1 FROM t" && cluster_kill node-1 TERM && DDB_CERTS="$PWD/keys/all" cluster_up && DDB_CERTS=keys/all ddb-route -c "SELECT a > 1 FROM t" &&
	kill -HUP "$(cat auto.pid)" && sleep 2 && tended && cat auto.err && ! grep -i -e certificate -e authority auto.err && test_stop auto
'

test_expect_success 'SE2: clients that run for long take the new keys, and one that has none names the certificate' '
	for name in node-2 node-3; do cluster_kill $name TERM && DDB_CERTS="$PWD/keys/all" cluster_up || return; done &&
	DDB_CERTS=keys/all ddb-route -c "INSERT INTO t VALUES (-4711)" && moment=$(DDB_CERTS=keys/all ddb-oracle time --no-header --tsv | cut -f 1) &&
	has_saved() { test "$(ddb-backup list --no-header saved | tail -n 1 | cut -f 6)" -gt "$moment"; } &&
	test_within 60 has_saved && test_within 60 grep -q -e -4711 feed.out && test_within 60 grep certificate stale.err &&
	for name in follow feed stale; do test_stop $name || true; done && cluster_down
'

if ! ip netns add "ddb-test-$$" 2>/dev/null; then
	test_skip 'SE4: TLS is turned on while everybody works' 'making network namespaces takes root'
	test_done
fi
ip netns del "ddb-test-$$"

test_expect_success 'SE4: TLS is turned on while everybody works, and then nothing else is spoken between machines' '
	cluster=$PWD/apart && mkdir live && export DDB_CERTS="$PWD/live" && cluster_up -N && ddb-route -c "CREATE TABLE t (a); INSERT INTO t VALUES (1)" &&
	start_load "$PWD/live" &&
	cp keys/ca.crt keys/all.crt keys/all.key live && reload_all && sleep 2 && touch live/required && reload_all && sleep 2 &&
	load_had_no_error && ddb-route -c "SELECT a > 1 FROM t" &&
	mv live gone && mkdir live && reload_all && grep "keeps the keys" "$cluster/oracle-1/log" && test_expect_code 69 env -u DDB_CERTS ddb-oracle time --timeout 2s && rmdir live && mv gone live &&
	test_expect_code 69 env -u DDB_CERTS ddb-oracle time --timeout 2s 2>err && cat err && grep -e "--certs" err && test_within 30 grep "speaks no TLS" "$cluster"/oracle-*/log &&
	cluster_kill node-1 && cluster_up && ddb-route -c "SELECT a > 1 FROM t" && cluster_down
'

# logs_in PASSWORD
logs_in() {
	PGPASSWORD=$1 psql -Xw "$DDB_PG?user=app" -c 'SELECT 1'
}
is_closed() {
	! logs_in wrong && logs_in 'change me'
}

if command -v psql >/dev/null; then
	. "$top/t/lib/page_files.sh"
	test_expect_success 'the cluster of ddb-up(1) asks for passwords, also after a start without DDB_CERTS' '
		mkdir page && cd page && page_files ddb-up.1 && cluster=$PWD/safe && DDB_BASEPORT=$(cluster_free_base) && export DDB_BASEPORT &&
		. ./with-keys && test_within 30 is_closed &&
		ddb-down safe && unset DDB_CERTS && ddb-up safe && is_closed &&
		ddb-down safe && mv keys away && test_expect_code 69 ddb-up safe 2>err && grep "no longer in" err &&
		DDB_CERTS="" ddb-up safe && logs_in wrong && ddb-down safe
	'
else
	test_skip 'the cluster of ddb-up(1) asks for passwords' 'no psql'
fi

test_done
