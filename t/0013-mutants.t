#!/bin/sh
# Every rule named in the code is dropped once, and somebody notices: the simulator, or a unit test, as t/sim/mutants.txt
# says. scripts/check builds the simulator alone for this, `make mutants` the unit tests too. What takes the simulator long is dropped by
# DDB_MUTANTS=all only. After a change of the cores other seeds notice, and the search takes time: DDB_REWRITE=1 writes them into the table.
test_seconds=1800
[ "${DDB_MUTANTS-}" != all ] || test_seconds=14400
test_computes=30
test_retry=no
. t/lib/tap.sh

mutants=$top/build-mutants
table=$top/t/sim/mutants.txt
quick=12 # seeds that a rule may have taken when the table was made
limit=300 # seeds after which it is taken for not found
[ "${DDB_MUTANTS-}" = all ] && quick=100000 limit=20000

rewrite=${DDB_REWRITE-}
unset DDB_REWRITE # or unit-raft would record what its mutants do in t/raft

test -x "$mutants/sim" || test_skip_all 'no mutants: make mutants'

test_expect_success 'the table names every rule in the code, and no other' '
	grep -rhoE "DDB_KEEPS\(\"[^\"]+\"\)" "$top/libshared" | sed "s/.*(\"//; s/\").*//" | sort -u >code &&
	sed "/^#/d; /^\$/d; s/ .*//" "$table" | sort -u >listed &&
	test_cmp code listed
'

# That more seeds find nothing is what t/0007-sim.t shows.
test_expect_success 'with every rule kept nobody notices anything' '
	"$mutants/sim" --seeds 5 --jobs 2 &&
	(cd "$top" && for unit in "$mutants"/unit-*; do [ ! -x "$unit" ] || "$unit" --no-colors=true || exit; done)
'

# The seed that noticed when the table was made may still do so; else one of the first ones.
noticed() { # RULE SEED
	"$mutants/sim" --mutate "$1" --first "$2" --seeds 1 && return
	"$mutants/sim" --mutate "$1" --seeds "$limit" --jobs 2 >found || return
	[ -n "$rewrite" ] || return 0
	awk -v rule="$1" -v seed="$(sed -n 's/.*found by seed //p' found)" -v quick="$quick" '
		$1 == rule && $2 == "sim" { $3 = seed; if (seed > quick) $4 = "always" }
		{ print }' "$table" >rewritten && cp rewritten "$table"
}

sed '/^#/d; /^$/d' "$table" >rules
cases_before=$test_count
while read -r rule by what rest; do
	if [ "$by" = sim ] && { [ "$what" -le "$quick" ] || [ "$rest" = always ]; }; then
		test_expect_success "$rule: the simulator notices" '
			noticed "$rule" "$what" 2>/dev/null </dev/null
		'
	elif [ "$by" = unit ] && [ -x "$mutants/unit-$what" ]; then
		test_expect_success "$rule: a unit test of $what notices" '
			(cd "$top" && ! DDB_MUTATE=$rule "$mutants/unit-$what" --no-colors=true --test-case="$rest" </dev/null >/dev/null 2>&1)
		'
	fi
done <rules

tried=$((test_count - cases_before)) all=$(wc -l <rules) untested=$(grep -c '^[^ ]* none' rules)
test_note "$tried of $all mutants tried; $((all - tried - untested)) more need scripts/check --long mutants, and $untested have no test"

test_done
