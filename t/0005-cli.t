#!/bin/sh
# What every program keeps: help, version, usage errors, a stdout that is checked.
. t/lib/tap.sh

for main in "$top"/tools/*/main.cpp; do
	tool=$(basename "$(dirname "$main")")

	test_expect_success "$tool --help: stdout, exit 0" '
		"$tool" --help >out 2>err && test -s out && test_cmp /dev/null err
	'

	test_expect_success "$tool --version: its name and number, then the commit and SQLite" '
		"$tool" --version >out 2>err && paste -sd , out | grep -qxE "$tool [0-9]+[.][0-9]+[.][0-9]+,commit ([0-9a-f]+(-dirty)?|unknown),SQLite 3[.0-9]+" && test_cmp /dev/null err
	'

	test_expect_success "$tool refuses an unknown option: one line on stderr, exit 64" '
		test_expect_code 64 "$tool" --no-such-option >out 2>err &&
		test_cmp /dev/null out && test "$(wc -l <err)" -eq 1 && grep -q "^$tool: .*no-such-option" err
	'

	test_expect_success "$tool --help on a full disk is an I/O error" '
		test_expect_code 74 "$tool" --help 2>err >/dev/full && grep -q "^$tool: " err
	'
done

for script in "$top"/scripts/ddb-*; do
	name=${script##*/}
	test_expect_success "$name --version: its name, and the release of the programs" '
		ddb-node --version | sed -n "1s/^ddb-node /$name /p" >expected && test -s expected &&
		"$script" --version >out 2>err && head -n 1 out | test_cmp expected - && test_cmp /dev/null err
	'
done

test_expect_success 'a number that is none, or too large, is named with what fits' '
	test_expect_code 64 ddb-oracle revoke x 2>err && grep "^ddb-oracle: .*lease: \"x\" is not a number from 0 to 18446744073709551615" err &&
	test_expect_code 64 ddb-bench kv --clients 5000000000 2>err && grep "^ddb-bench: .*\"5000000000\" is not a number from" err
'

test_expect_success '--help shows a default below a millisecond' '
	ddb-node serve --help | grep -E -e "--spin TIME(=| .)400us"
'

test_done
