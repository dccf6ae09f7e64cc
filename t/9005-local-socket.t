#!/bin/sh
# --listen unix:PATH replaces what a dead process left there, and nothing else.
. t/lib/tap.sh

socket=unix:$trash/socket

serve() { # NAME SOCKET
	test_start "$1" ddb-oracle serve --data "$1" --listen "$2"
}

test_expect_success 'a file is left alone, and named' '
	echo precious >notes.txt && ln -s notes.txt link && mkdir folder &&
	for name in notes.txt link folder; do
		test_expect_code 73 ddb-oracle serve --data o --listen "unix:$trash/$name" 2>err && cat err &&
			grep "unix:$trash/$name: there is a file that is no socket" err || return
	done &&
	test "$(cat notes.txt)" = precious && test -L link && test -d folder
'

test_expect_success 'a living server keeps its socket' '
	serve first "$socket" && test_within 30 ddb-oracle time -o "$socket" --timeout 1s &&
	test_expect_code 73 ddb-oracle serve --data second --listen "$socket" 2>err && grep "another program listens there" err &&
	ddb-oracle time -o "$socket"
'

test_expect_success 'so does one that is stopped for now' '
	kill -STOP "$(cat first.pid)" && test_expect_code 73 ddb-oracle serve --data second --listen "$socket" 2>err &&
	kill -CONT "$(cat first.pid)" && ddb-oracle time -o "$socket"
'

test_expect_success 'what a killed one left is replaced' '
	{ test_stop first KILL || true; } && test -S socket && serve first "$socket" && test_within 30 ddb-oracle time -o "$socket" --timeout 1s
'

test_expect_success 'whoever ends takes away its own socket alone' '
	rm socket && serve second "$socket" && test_within 30 ddb-oracle time -o "$socket" --timeout 1s &&
	test_stop first && test -S socket && ddb-oracle time -o "$socket" && test_stop second && ! test -e socket
'

test_expect_success 'one of many that begin at once gets it' '
	for i in 1 2 3 4; do serve "many-$i" "$socket" || return; done &&
	test_within 30 ddb-oracle time -o "$socket" --timeout 1s &&
	others_gave_up() { test "$(grep -l "another program listens there" many-*.err | wc -l)" -eq 3; } && test_within 30 others_gave_up
'

test_done
