#!/bin/sh
# Each function, operator and cast of a real PostgreSQL has its answers here, or is listed in t/inventory/functions.txt.
test_seconds=1200
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

listed=$top/t/inventory/functions.txt
inventory() {
	/usr/bin/python3 -B "$top/t/inventory/functions.py" "$postgresql" user=ddb "$1" >found
}
# Fewer calls may find only a milder difference.
allowed_lines() {
	sed -n 'p; s/^DIFFERENT/lenient/p; s/^lenient/retyped/p' "$listed"
}
# The SQL functions that every schema level allows.
unleveled() {
	grep -oE '"[a-z_0-9]+"' "$top/libshared/sql/catalog/schema_level.cpp" >leveled &&
		grep -ohE '(Function[{]|>[(])"[a-z_][a-z_0-9]+"' "$top"/libshared/pg/function/*.cpp | grep -vFf leveled | cut -d '"' -f 2 | sort -u
}

test_set_up 'both servers' 'postgresql_up C.UTF-8 && pg_up pg --data db --spin 0'
test_expect_success 'with two calls of each, nothing is refused or different but what is listed' '
	inventory 2 && test -s found && allowed_lines >allowed && ! grep -vxFf allowed found
'
test_expect_long 'with twelve, the list is exact' 'inventory 12 && test_cmp "$listed" found'
test_expect_success 'schema_level.cpp names each function that release 0.4.0 lacks' 'test "$(unleveled | wc -l)" -eq 597'
test_done
