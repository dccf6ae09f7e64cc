#!/bin/sh
# The harness itself: a test library that cannot fail would pass everything.
. t/lib/tap.sh

mkdir -p inner/t/lib
cp "$top/t/lib/tap.sh" inner/t/lib/

# Runs a test script of its own; what it says goes to `said`.
inner() {
	printf '. t/lib/tap.sh\n%s\n' "$1" >inner/x.t
	(cd inner && /bin/sh x.t) >said 2>&1
}

test_expect_success 'a test that succeeds is ok' '
	inner "test_expect_success yes true; test_done" &&
	grep "^ok 1 - yes$" said && grep "^1[.][.]1$" said
'

test_expect_success 'a test that fails is not ok, shows why, and the script fails' '
	test_expect_code 1 inner "test_expect_success no \"echo why && false\"; test_done" &&
	grep "^not ok 1 - no$" said && grep "^# > why" said
'

test_expect_success 'another exit status than the expected one fails' '
	test_expect_code 1 inner "test_expect_success code \"test_expect_code 64 true\"; test_done" &&
	grep "^not ok 1" said
'

test_expect_success 'a test that returns early with a failure is not ok' '
	test_expect_code 1 inner "test_expect_success return \"false || return; true\"; test_done" &&
	grep "^not ok 1" said
'

test_expect_success 'a script that ends early is no success' '
	test_expect_code 1 inner "test_expect_success yes true; exit 0" &&
	grep "^not ok - .* ended before test_done" said && ! grep "^1[.][.]" said
'

# On a busy machine, the limit may pass before the script has started its process.
test_expect_success 'a script that hangs is ended, and what it started with it' '
	for limit in 1 5 25; do
		test_seconds=$limit test_expect_code 124 inner "test_start s sleep 777; cat s.pid; sleep 777; test_done" || return
		if pid=$(grep -xE "[0-9]+" said); then break; fi
	done && test -n "$pid" && test_within 5 test_gone "$pid"
'

test_expect_success 'processes and files of a test are gone after it' '
	inner "test_start s sleep 88; cat s.pid; pwd; test_done" &&
	pid=$(sed -n 1p said) && directory=$(sed -n 2p said) &&
	test_within 5 test_gone "$pid" && ! test -e "$directory"
'

test_expect_success 'a process that has got the id of an ended one is left alone' '
	test_start other sleep 999 && inner "cp \"$trash/other.pid\" . && touch -d \"1 hour ago\" other.pid; test_done" &&
	test_expect_code 143 test_stop other
'

test_expect_success 'and so is one whose id is the port in postmaster.pid' '
	test_start other sleep 999 && inner "echo 0 | cat - \"$trash/other.pid\" >postmaster.pid; test_done" &&
	test_expect_code 143 test_stop other
'

mkdir -p suite/scripts suite/t
cp "$top/scripts/run-tests" suite/scripts/
cp -r "$top/t/lib" suite/t/

# plant NAME COMMANDS [SETTING]: a test for scripts/run-tests, in which `flaky` fails only the first time.
plant() {
	printf '%s\n' "${3-}" '. t/lib/tap.sh' "flaky() { ! mkdir \"\$top/$1.ran\"; }" "$2" test_done >"suite/t/$1.t"
}
# summary_is STATUS LINE...: of the planted tests, which are removed.
summary_is() {
	test_expect_code "$1" env BUILD=build suite/scripts/run-tests >said
	status=$?
	shift
	rm -rf suite/t/*.t suite/*.ran && tail -n $# said >last && printf '%s\n' "$@" | test_cmp - last && return "$status"
}

test_expect_success 'a set-up that passes only alone is named as flaky, and fails no run' '
	plant a "test_expect_success sum true; test_set_up start \"flaky || exit\"" &&
	plant b "test_set_up start flaky; test_expect_success sum \"test \$test_failed = 0\"" &&
	summary_is 0 "t/a.t: FLAKY, passed only when retried: not ok - t/a.t ended before test_done" \
		"t/b.t: FLAKY, passed only when retried: not ok 1 - start" "2 passed, 0 failed, 0 skipped"
'

test_expect_success 'a set-up that fails twice has failed' '
	plant a "test_set_up no false" && summary_is 1 "t/a.t: FAILED twice: not ok 1 - no" "0 passed, 1 failed, 0 skipped"
'

test_expect_success 'a verdict is not retried: after a set-up, before one, broken off, killed, outside a case, or of a sanitizer' '
	plant a "test_set_up start true; test_expect_success sum flaky" && plant b "test_expect_success sum flaky; test_set_up start false" &&
	plant c "test_expect_success sum \"flaky || kill \$\$\"" && plant d "test_expect_success sum \"flaky || kill -KILL \$\$\"" &&
	plant e "test_set_up start true; flaky || exit" &&
	plant f "echo ERROR: Address\"\"Sanitizer >log; test_set_up start false" DDB_TEST_SANITIZED=1 &&
	TMPDIR=$trash summary_is 1 "0 passed, 6 failed, 0 skipped" && test "$(grep -c "FAILED, and is never retried" said)" = 6 && ! grep RETRY said
'

test_expect_success 'skips are counted and say what they need, notes are shown, and files for CI are left out' '
	plant a "test_skip_all \"no psql\"" && plant b "test_skip Rails \"no ruby\"; test_note \"1 of 2 tried\"" && plant c exit test_ci_only=yes &&
	summary_is 0 "t/a.t: skipped: no psql" "t/b.t: skipped \"Rails\": no ruby" "t/b.t: 1 of 2 tried" "1 passed, 0 failed, 1 skipped"
'

test_expect_success 'the processor time of a test includes that of a server whose parent has ended' '
	plant a "(perl -e \"1 until (times)[0] + (times)[1] > 0.5\" &) | cat; test_expect_success yes true" &&
	summary_is 0 "1 passed, 0 failed, 0 skipped" && awk "\$1 == \"t/a.t\" && \$3 >= 0.5" suite/build/test-times.tsv | grep .
'

test_expect_success 'large sizes and long cases run only on demand' '
	sized="test_size 10 100; test_expect_long slow true; test_done" &&
	DDB_TEST_LONG= inner "$sized" && grep -x 10 said && grep "^ok 1 - slow # SKIP" said &&
	DDB_TEST_LONG=1 inner "$sized" && grep -x 100 said && grep -x "ok 1 - slow" said
'

test_expect_success 'tests that compute begin first, then those that may take longest' '
	mkdir -p order/t && cp -r suite/scripts suite/t order && for name in a b c; do
		printf "#!/bin/sh\necho $name >>ran\necho ok 1\necho 1..1\n" >order/t/$name.t && chmod +x order/t/$name.t || return
	done && echo test_seconds=900 >>order/t/b.t && echo test_computes=9 >>order/t/c.t &&
	DDB_TEST_JOBS=1 order/scripts/run-tests && printf "%s\n" c b a >expected && test_cmp expected order/ran
'

cat >turns.py <<'END'
import pathlib, record
def looks(running, loads):
    for number in range(running):
        pathlib.Path(f"turns/{number}.tap").touch()
    left = list(loads)
    record.runnable_threads = lambda: left.pop(0)
    record.await_turn("turns", pathlib.Path("turns/0.tap"))
    return len(loads) - len(left)
print(looks(5, [9999]), looks(6, [9999, 9999, 0, 0]), end=" ")
pathlib.Path("turns/times.tsv").write_text("t/0.t\t1\t1\n")
print(looks(6, [9999]))
END
test_expect_success 'beyond the first six, a test waits until the processors have room' '
	mkdir turns && test "$(PYTHONPATH=$top/t/lib python3 -B turns.py)" = "0 3 0"
'

test_done
