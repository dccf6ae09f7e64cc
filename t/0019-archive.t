#!/bin/sh
# The archive of `make dist`, unpacked elsewhere, works by its own libraries. scripts/check-system names one in DDB_ARCHIVE, for a bare system.
test_seconds=1800
test_ci_only=yes
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

if [ -z "${DDB_ARCHIVE-}" ]; then
	[ -e "$top/build/sqlite/lib/libsqlite3.so.0" ] || test_skip_all 'no pinned SQLite: scripts/check fetches it where micromamba is'
	command -v patchelf >/dev/null || test_skip_all 'no patchelf'
	command -v mandoc >/dev/null || test_skip_all 'no mandoc'
	test_expect_success 'the archive is made' 'make -s -C "$top" -o all -o tuned BUILD="$trash/build" dist'
	DDB_ARCHIVE=$(echo "$trash"/build/ddb-*.tar.gz)
fi
ddb=$trash/unpacked
PATH=$ddb/bin:/usr/bin:/bin

test_expect_success 'it has at most 100 MB' 'test "$(wc -c <"$DDB_ARCHIVE")" -le 100000000'

test_expect_success 'it has pages, completions and notices' '
	mkdir "$ddb" && tar -xf "$DDB_ARCHIVE" --strip-components=1 -C "$ddb" &&
	test -s "$ddb/share/man/man7/ddb.7" && test -s "$ddb/share/bash-completion/completions/ddb-route" &&
	for name in lmdb jemalloc icu ssl boost pg-query; do ls -d "$ddb/share/doc/ddb/licenses"/*"$name"* || return; done
'

test_expect_success 'its programs load nothing but glibc from the system' '
	for name in route node oracle bench move sqlite backup; do ldd "$ddb/bin/ddb-$name" || return; done >loaded &&
	! grep "=>" loaded | grep -vF "$ddb/" | grep -vE "lib(c|m|dl|rt|pthread|resolv)[.]so" &&
	ldd "$ddb/lib/ddb/ddb-sqlite-engine.so" >loaded && ! grep "not found" loaded
'

if [ -e "$ddb/lib/ddb/libddb-glibc.so" ] && command -v objdump >/dev/null; then
	test_expect_success 'they need no more than glibc 2.34, and the servers have their symbols' '
		{ objdump --private-headers "$ddb"/bin/* "$ddb"/lib/ddb/* || true; } >headers 2>/dev/null && grep -q "GLIBC_2[.]34" headers &&
		! grep -E "GLIBC_2[.](3[5-9]|[4-9][0-9])|NEEDED +libstdc" headers &&
		for name in route node oracle; do nm "$ddb/bin/ddb-$name" | grep -q " main$" || return; done &&
		! nm "$ddb/bin/ddb-dump" "$ddb/bin/ddb-backup" 2>/dev/null | grep -q " main$"
	'
else
	test_skip 'they need no more than glibc 2.34' 'make the archive on Debian 12, and install binutils'
fi

test_expect_success 'each program answers to its name, also by a symbolic link' '
	for name in backup bench changes console dump migrate move node oracle route split sqlite status chaos down keys setup slt up; do
		ln -sf "$ddb/bin/ddb-$name" link && ./link --version | grep "^ddb-$name " || return
	done && cp "$ddb/bin/ddb-dump" "$ddb/bin/renamed" && test_expect_code 64 renamed
'

test_expect_success 'its SQLite is a current one' '
	version=$(ddb-route --data db --no-header -c "SELECT sqlite_version()") && ddb-node --version | grep -x "SQLite $version" &&
	test "$(ddb-route --data db --no-header -c "SELECT concat(string_agg(value, 0 ORDER BY value DESC), json(jsonb(7))) FROM generate_series(1, 3)")" = 302017
'

. "$top/t/lib/tutorial.sh"
test_expect_success 'the tutorial does what it says' 'tutorial_holds "$ddb" share/man/man7'

test_expect_success 'the demo runs in it, without a build' '
	sh "$ddb/scripts/demo" -p "$(cluster_free_base)" demo >shown; status=$? && cat shown && ddb-down demo && test $status = 0 &&
	grep "^== All replicas have applied the same" shown && ! grep Building shown
'

test_expect_success 'it has the manual as HTML, and the links of its README lead there' '
	test -s "$ddb/share/doc/ddb/html/index.html" && readme_links_hold "$ddb"
'

test_expect_success 'keys are made, and serve' '
	ddb-keys -d keys authority && ddb-keys -d keys member m 127.0.0.1 && address=127.0.0.1:$(cluster_free_base) &&
	test_start oracle ddb-oracle serve --certs keys/m -d oracle -l "$address" && test_within 30 ddb-oracle time --certs keys/m -o "$address" &&
	test_stop oracle
'

test_expect_success 'a SQLite file is adopted' '
	cluster_up -n 1 -m 1 && ddb-route --data db -c "CREATE TABLE t (a); INSERT INTO t VALUES (1)" && ddb-dump --data db --sqlite app.db &&
	ddb-sqlite adopt app.db
'

if command -v cc >/dev/null && pkg-config --exists sqlite3 2>/dev/null; then
	# shellcheck disable=SC2046  # words on purpose
	test_expect_success 'a program is linked to its library' '
		ddb-route --data linked -c "CREATE TABLE visit (name)" && ddb-dump --data linked --sqlite linked.db && ddb-sqlite adopt linked.db &&
		cc -o app "$top/t/link/app.c" $(PKG_CONFIG_PATH=$ddb/lib/pkgconfig pkg-config --libs ddb-sqlite) && test "$(./app linked.db)" = 1
	'
else
	test_skip 'a program is linked to its library' 'no cc, pkg-config or libsqlite3-dev'
fi

if command -v sqlite3 >/dev/null && command -v python3 >/dev/null && command -v psql >/dev/null; then
	test_expect_success 'programs use it, and keep their own libraries' '
		ddb-sqlite run -- sqlite3 app.db "INSERT INTO t VALUES (2)" && python3 -c "import ssl; print(3, ssl.OPENSSL_VERSION)" >expected &&
		ddb-sqlite run -- python3 -c "
import sqlite3
(total,) = sqlite3.connect(\"app.db\").execute(\"SELECT sum(a) FROM t\").fetchone()
import ssl
print(total, ssl.OPENSSL_VERSION)" >actual && test_cmp expected actual
	'
	test_expect_success 'the stemmer and ICU are loaded from it' '
		test "$(psql -XAt "$DDB_PG" -c "SELECT to_tsvector(\$\$Lamps\$\$) @@ to_tsquery(\$\$lamp\$\$), \$\$a\$\$ < \$\$B\$\$ COLLATE \"sv-x-icu\"")" = "t|t" &&
		cat "$cluster"/*/pid | while read -r pid; do cat "/proc/$pid/maps"; done >maps &&
		grep -F "$ddb/lib/ddb/libstemmer" maps && grep -F "$ddb/lib/ddb/libicui18n" maps
	'
else
	test_skip 'clients use it' 'no sqlite3, python3 or psql'
fi

test_done
