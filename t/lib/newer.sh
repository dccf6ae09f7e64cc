# Runs other tests on the programs of `make newer`, which have the newest SQLite and the grammar of Debian 13. Source it after tap.sh.
# shellcheck shell=sh

newer_sqlite=$top/build/sqlite/lib/libsqlite3.so.0
newer_grammar=$top/build/grammar/lib/libpg_query.a
[ -f "$newer_sqlite" ] || [ -f "$newer_grammar" ] || test_skip_all 'no newer SQLite or grammar: scripts/check --all fetches them'
[ -x "$top/build/newer/bin/ddb-node" ] || test_skip_all 'no programs in build/newer: run make newer'
[ -f "$newer_sqlite" ] || test_skip 'with the newest SQLite' 'it is not in build/sqlite: scripts/check fetches it by micromamba'
[ -f "$newer_grammar" ] || test_skip "with Debian 13's grammar" 'it is not in build/grammar: scripts/check --all fetches it by apt'

# with_newer TEST: a case that runs the file with this number. What it skips, it also skips in its own run.
with_newer() {
	newer_test=$(cd "$top" && ls "t/$1"-*.t)
	test_expect_success "$newer_test${DDB_UNITS:+: $DDB_UNITS}" '(cd "$top" && BUILD=build/newer sh "$newer_test")'
}
