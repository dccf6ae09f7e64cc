#!/bin/sh
# Every rule named in the code is dropped once, and somebody notices: the simulator, or a unit test, as t/sim/mutants.txt
# says. Only DDB_MUTANTS=all tries the late seeds that are not marked "always". After a change of the cores other seeds notice, and the
# search takes time: DDB_REWRITE=1 writes them into the table.
test_seconds=1800
[ "${DDB_MUTANTS-}" != all ] || test_seconds=14400
test_computes=30
. t/lib/tap.sh

table=$top/t/sim/mutants.txt
quick=12 # seeds that a rule may have taken when the table was made
limit=300 # seeds after which it is taken for not found
[ "${DDB_MUTANTS-}" = all ] && quick=100000 limit=20000

rewrite=${DDB_REWRITE-}
unset DDB_REWRITE # or unit-raft would record what its mutants do in t/raft

test_expect_success 'the table names every rule in the code, and no other' '
	grep -rhoE "DDB_KEEPS\(\"[^\"]+\"\)" "$top/libshared" | sed "s/.*(\"//; s/\").*//" | sort -u >code &&
	sed "/^#/d; /^\$/d; s/ .*//" "$table" | sort -u >listed &&
	test_cmp code listed
'

test_expect_success 'no program or library has the code that drops a rule, or exports the switch' '
	nm "$test_build/sim" >symbols && grep dropped_rule_reached symbols && grep dropped_rule_hook symbols &&
	! grep -rl --include="*.[ch]pp" --exclude=rule.hpp dropped_rule_hook "$top/libshared" "$top/tools" &&
	set -- "$test_build"/lib/ddb-*.so &&
	for main in "$top"/tools/ddb-*/main.cpp; do set -- "$@" "$(command -v "$(basename "${main%/*}")")" || return; done &&
	nm --no-sort "$@" >symbols && ! grep dropped_rule_reached symbols &&
	nm --dynamic "$@" >symbols && ! grep -e dropped_rule -e is_rule_dropped symbols
'

# The seed that noticed when the table was made may still do so; else one of the first ones.
noticed() { # RULE SEED SIMULATOR
	"$test_build/$3" --mutate "$1" --first "$2" --seeds 1 && return
	echo "$1" >>stale
	"$test_build/$3" --mutate "$1" --seeds "$limit" --jobs 2 >found || return
	[ -n "$rewrite" ] || return 0
	awk -v rule="$1" -v seed="$(sed -n 's/.*found by seed //p' found)" -v quick="$quick" '
		$1 == rule && $2 ~ /^sim/ { $3 = seed; if (seed > quick) $4 = "always" }
		{ print }' "$table" >rewritten && cp rewritten "$table"
}

# t/0001-unit.t and t/0007-sim.t show that the same programs pass with every rule kept.
sed '/^#/d; /^$/d' "$table" >rules
cases_before=$test_count
while read -r rule by what rest; do
	if [ "${by%-sql}" = sim ] && { [ "$what" -le "$quick" ] || [ "$rest" = always ]; }; then
		test_expect_success "$rule: the simulator notices" '
			noticed "$rule" "$what" "$by" 2>/dev/null </dev/null
		'
	elif [ "$by" = unit ]; then
		test_expect_success "$rule: a unit test of $what notices" '
			test -x "$test_build/unit-$what" &&
			(cd "$top" && ! DDB_MUTATE=$rule "$test_build/unit-$what" --abort-after=1 --test-case="$rest" </dev/null)
		'
	elif [ "${by%-sql}" != sim ]; then
		test_expect_success "$rule: the table names a test" false
	fi
done <rules

tried=$((test_count - cases_before)) all=$(wc -l <rules)
[ "$tried" -eq "$all" ] || test_note "$tried of $all mutants tried; the others need scripts/check --long mutants"
[ ! -s stale ] || test_note "the seeds of $(paste -sd ' ' stale) were stale: DDB_REWRITE=1 records new ones"

test_done
