#!/bin/sh
# Unit tests of every layer, or of those that DDB_UNITS names: doctest speaks no TAP, so each program is one line here.
# DDB_UNITS_WITHOUT has patterns of cases to leave out, with commas between them.
test_seconds=4200
test_computes=300
. t/lib/tap.sh

# By themselves and in a long run, the random cases try about four times as many seeds.
sql_seeds=$(test_size 'DDB_SEEDS=15 DDB_BIG_SEEDS=1 DDB_STATEMENT_SEEDS=10 DDB_CALL_SEEDS=8 DDB_KEY_SEEDS=10 DDB_TRIGGER_SEEDS=10' '')
tab=$(printf '\t')

for unit in "$top"/t/unit/*/; do
	layer=$(basename "$unit")
	ls "$unit"*.cpp >/dev/null 2>&1 || continue
	case " ${DDB_UNITS-$layer} " in *" $layer "*) ;; *) continue ;; esac
	case $layer in sql) seeds=$sql_seeds ;; pg) seeds=$(test_size DDB_STORM=1-2 "") ;; *) seeds= ;; esac
	test_expect_success "unit tests of $layer" '
		(cd "$top" && env $seeds "$test_build/unit-$layer" --no-colors=true ${DDB_UNITS_WITHOUT:+"--test-case-exclude=$DDB_UNITS_WITHOUT"}) >said || { cat said && false; }
	'
	grep -a "^SKIP$tab" said >skipped # from report_skip()
	while IFS=$tab read -r _ title remedy; do
		test_skip "$layer: $title" "$remedy"
	done <skipped
done

[ -n "${DDB_UNITS-}" ] || test_expect_success 'there are unit tests' 'test "$test_count" -gt 5'

test_done
