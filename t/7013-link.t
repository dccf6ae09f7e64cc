#!/bin/sh
# The recipes of ddb-link(7), word by word, with an installed library. Those of Node.js, Go and Rust compile for minutes: they run
# only if DDB_TEST_LINK is set.
test_seconds=1200
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"

command -v pkg-config >/dev/null || test_skip_all 'no pkg-config'
export PKG_CONFIG_PATH="$trash/prefix/lib/pkgconfig"

# recipe HEADING: runs the first listing below it.
recipe() {
	sed -n "/^[.]Ss $1/,/^[.]Ed/p" "$top/man/ddb-link.7" | sed '1,/^[.]Bd/d; $d; s/\\e/\\/g' >recipe && test -s recipe && sh -e recipe
}

test_set_up 'a cluster' 'cluster_up -n 1 -m 1'

test_expect_success 'the library is installed, and a file is adopted' '
	make -s -C "$top" -o all BUILD="$trash/build" install PREFIX="$trash/prefix" && cp -R "$top"/t/link/* . &&
	sqlite3 app.db "CREATE TABLE visit (id INTEGER PRIMARY KEY, name TEXT)" && cp app.db plain.db && ddb-sqlite adopt app.db
'

test_expect_success 'a program in C opens adopted files and others, also under ddb-sqlite run' '
	recipe "C and" && test "$(./app app.db) $(./app plain.db) $(prefix/bin/ddb-sqlite run -- ./app app.db 2>&1)" = "1 1 2" &&
	test "$(ddb-route --database app --no-header -c "SELECT count(*) FROM visit")" = 2
'

test_expect_success 'in the directory for that, -lsqlite3 means both libraries' '
	cc -o app app.c -L "$(pkg-config --variable=linkdir ddb-sqlite)" -lsqlite3 -Wl,-rpath,"$trash/prefix/lib" && test "$(./app app.db)" = 3
'

static=$(pkg-config --variable=libdir sqlite3)/libsqlite3.a
if [ -e "$static" ]; then
	test_expect_success 'ddb-sqlite run says what to do about a program with its own SQLite, and runs it' '
		cc -o own app.c "$static" -lm && test "$(PATH=$PATH:$trash ddb-sqlite run -- own plain.db 2>err)" = 2 &&
		grep "^ddb-sqlite: .*/own has its own SQLite.*ddb-link(7)" err &&
		ddb-sqlite run -- ddb-sqlite status app.db 2>err && test_cmp /dev/null err
	'
else
	test_skip 'a program with its own SQLite' 'no libsqlite3.a'
fi

test_expect_success 'the same about a module, but not about the SQLite of the system' '
	cp "$(pkg-config --variable=libdir sqlite3)/libsqlite3.so" own_sqlite.so &&
	load() { ddb-sqlite run -- perl -MDynaLoader -e "DynaLoader::dl_load_file(shift) or die" "$1" 2>err; } &&
	load ./own_sqlite.so && grep "own_sqlite.so has its own SQLite" err &&
	load "$(pkg-config --variable=libdir sqlite3)/libsqlite3.so.0" && test_cmp /dev/null err
'

if ruby -e 'gem "sqlite3"; gem "activerecord"; gem "railties"' 2>/dev/null; then
	test_expect_success 'Rails migrates, and works' '
		cd rails && recipe Ruby && grep "add_foreign_key \"visit\", \"pages\"" db/schema.rb &&
		test "$(ddb-sqlite run -- bin/rails runner "Visit.create!(name: \"ruby\"); puts Visit.where(page_id: nil).count")" = 4
	'
else
	test_skip Rails 'install ruby-sqlite3, ruby-activerecord and ruby-railties'
fi

if [ -n "${DDB_TEST_LINK-}" ] && package=$(node -p 'require.resolve("better-sqlite3/package.json")' 2>/dev/null); then
	test_expect_success 'better-sqlite3' '
		mkdir node_modules && cp -R "${package%/*}" "${package%/*/*}/node-addon-api" node_modules && echo "{}" >package.json &&
		npm_config_offline=true npm_config_nodedir=$(node -p "path.resolve(process.execPath, \"../..\")") recipe "Node.js: better" &&
		test "$(node app.js app.db 2>&1)" = NODE
	'
else
	test_skip 'better-sqlite3' 'set DDB_TEST_LINK, npm install --ignore-scripts better-sqlite3, and set NODE_PATH'
fi

if [ -n "${DDB_TEST_LINK-}" ] && command -v go >/dev/null && [ -d /usr/share/gocode/src/github.com/mattn/go-sqlite3 ]; then
	test_expect_success 'mattn/go-sqlite3' '
		cd go && GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE=$trash/go-cache recipe Go && test "$(./app ../app.db)" = 8
	'
else
	test_skip 'mattn/go-sqlite3' 'set DDB_TEST_LINK, and install golang-go and golang-github-mattn-go-sqlite3-dev'
fi

if [ -n "${DDB_TEST_LINK-}" ] && command -v cargo >/dev/null && ls -d /usr/share/cargo/registry/rusqlite-* >/dev/null 2>&1; then
	test_expect_success 'rusqlite' '
		cd rust && mkdir .cargo &&
		printf "%s\n" "source.crates-io.replace-with = \"debian\"" "source.debian.directory = \"/usr/share/cargo/registry\"" >.cargo/config.toml &&
		CARGO_NET_OFFLINE=true recipe Rust && test "$(target/debug/app ../app.db)" = rust
	'
else
	test_skip 'rusqlite' 'set DDB_TEST_LINK, and install cargo and librust-rusqlite-dev'
fi

if [ "$(node -p process.config.variables.node_shared_sqlite 2>/dev/null)" = true ]; then
	test_expect_success 'node:sqlite' 'cp builtin.js app.js && test "$(recipe "Node.js: node")" = BUILTIN'
else
	test_skip 'node:sqlite' 'install a Node.js with a shared SQLite'
fi

if [ -n "${DDB_TEST_LINK-}" ] && command -v javac >/dev/null && [ -e /usr/share/java/sqlite-jdbc.jar ]; then
	test_expect_success 'JDBC' 'test "$(recipe Java)" = "id java"'
else
	test_skip 'JDBC' 'set DDB_TEST_LINK, and install default-jdk-headless and libxerial-sqlite-jdbc-java'
fi

test_done
