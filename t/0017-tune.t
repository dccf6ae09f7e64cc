#!/bin/sh
# What `make tuned` does when it fails, and its list of hot functions. When it succeeds, as in `scripts/check --all`, all other tests run on its servers.
test_ci_only=yes
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

if [ "$(uname -m)" != x86_64 ] || [ ! -x /usr/lib/llvm-19/bin/llvm-bolt ]; then
	test_skip_all 'tuning takes x86-64 and the package bolt-19'
fi
mkdir from to tmp
TMPDIR=$trash/tmp
export TMPDIR

# The servers are as they were, and nothing else is left.
is_untouched() {
	test "$(cat to/ddb-route to/ddb-node to/ddb-oracle)" = plainplainplain && test -z "$(find tmp from -mindepth 1 -type d)"
}
printf plain | tee to/ddb-route to/ddb-oracle >to/ddb-node

test_expect_success 'a program that BOLT refuses is one line' '
	echo text >from/ddb-route &&
	test_expect_code 70 "$top/scripts/tune" from to 2>err && cat err && test "$(wc -l <err)" = 1 && grep "llvm-bolt failed" err && is_untouched
'

mock() { # NAME COMMANDS
	printf '#!/bin/sh\n%s\n' "$2" >"to/$1" && chmod +x "to/$1"
}
mock llvm-bolt 'cp -P "$1" "$3"'
mock ddb-bench 'echo "$DDB_PG ${PGHOSTADDR-}" >>asked; [ "$1 $2" != "tpcc check" ] || { echo "sums differ" >&2; exit 1; }'
for name in merge-fdata psql ddb-split; do mock "$name" :; done

test_expect_success 'servers that fail a check replace nothing, and the workloads ignore the cluster of the environment' '
	ln -sf "$(command -v ddb-route)" "$(command -v ddb-node)" "$(command -v ddb-oracle)" from &&
	test_expect_code 70 env DDB_BASEPORT="$(cluster_free_base)" DDB_PG=elsewhere DDB_CERTS=elsewhere PGHOSTADDR=elsewhere \
		"$top/scripts/tune" from to 2>err &&
	cat err && grep "ddb-bench failed.*sums differ" err && is_untouched && grep -q postgresql asked && ! grep elsewhere asked
'

test_expect_success 'three quarters of scripts/hot-functions.txt name functions that exist' '
	nm --defined-only --format=just-symbols "$test_build"/libddb*.a 2>/dev/null |
		sed "s/[.].*//; s/\([CD]\)[12]\([EI]\)/\1?\2/" | cut -c 1-80 >defined &&
	found=$(grep -cxFf defined "$top/scripts/hot-functions.txt") && all=$(wc -l <"$top/scripts/hot-functions.txt") &&
	echo "$found of $all" && test $((4 * found)) -ge $((3 * all))
'

test_done
