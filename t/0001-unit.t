#!/bin/sh
# Unit tests of every layer, or of those that DDB_UNITS names: doctest speaks no TAP, so each program is one line here.
test_seconds=1800
test_computes=140
. t/lib/tap.sh

for unit in "$top"/t/unit/*/; do
	layer=$(basename "$unit")
	ls "$unit"*.cpp >/dev/null 2>&1 || continue
	case " ${DDB_UNITS-$layer} " in *" $layer "*) ;; *) continue ;; esac
	test_expect_success "unit tests of $layer" '
		cd "$top" && "$test_build/unit-$layer" --no-colors=true
	'
done

[ -n "${DDB_UNITS-}" ] || test_expect_success 'there are unit tests' 'test "$test_count" -gt 5'

test_done
