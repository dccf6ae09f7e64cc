#!/bin/sh
# The SQL examples of the manual print what their pages show; t/manual/examples.py has their form. DDB_PAGES='ddb-pg.7 ddb-sql.7' selects pages.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

examples() {
	/usr/bin/python3 "$top/t/manual/examples.py" "$@"
}
# The pages on SQL, which must have examples, and all others that have some.
pages() (
	cd "$top/man" && { printf '%s\n' ddb-sql.7 ddb-pg*.7 && grep -lE '^([A-Z]?=|ddb)> ' -- *.[1-8]; } | grep -vx ddb-pg-suites.7 | sort -u
)
# noticed SED-SCRIPT: the sample fails in one statement if it is changed so.
noticed() {
	sed "$1" sample.7 >wrong.7 && test_expect_code 1 examples wrong.7 >said && grep '^wrong.7: 1 of ' said
}

cat >sample.7 <<'EOF'
.Bd -literal -offset indent
=> CREATE TABLE t (n int
->   PRIMARY KEY);
A=> BEGIN;
A=> INSERT INTO t VALUES (41);
B=> SELECT count(*) FROM t;
 count
-------
     0
A=> COMMIT;
=> INSERT INTO t VALUES (41);
ERROR:  duplicate key value
        violates ...
ddb> SELECT n + 1
\&...> AS answer FROM t;
answer
------
    42
.Ed
EOF

test_set_up 'a gateway' 'cluster_up -n 1 -m 1 && pg_up'

for page in ${DDB_PAGES:-$(pages)}; do
	test_expect_success "the examples of $page print what it shows" 'examples "$top/man/$page"'
done
[ -z "${DDB_PAGES-}" ] || test_done

test_expect_success 'a wrong value is noticed in either dialect, and so is an error that a page hides' '
	examples sample.7 && noticed "s/ 0\$/ 1/" && noticed "s/ 42\$/ 43/" && noticed "s/duplicate/double/" && noticed "/^ERROR/d"
'
test_expect_success 'a page without examples fails' '
	sed "s/^=> CREATE/CREATE/" sample.7 >none.7 && test_expect_code 1 examples none.7 >said && grep "has no examples" said
'
test_done
