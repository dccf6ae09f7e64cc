# Tests in sh that speak TAP. Source it from the repository's top: `. t/lib/tap.sh`. It moves to an empty directory,
# which goes at the end, puts bin/ and scripts/ into PATH, and ends what the test started.
#
#   test_expect_success 'title' 'commands joined by &&'
#   test_set_up 'title' '...'           the same for what later cases build on: if it fails, the file ends. Nothing else is ever retried
#   test_expect_code 64 command...      inside one: the command must exit so
#   test_cmp expected actual            inside one: files are equal, else show how they differ
#   test_start name command...          a process in the background: name.pid, name.out, name.err
#   test_stop name [signal]             ends it and waits; its exit status
#   test_within 10 command...           inside one: the command succeeds, tried again for so many seconds
#   test_grant 10                       sets test_granted: so many seconds, or more on a busy machine
#   test_gone pid                       the process has ended
#   test_skip 'title' 'reason'          instead of test_expect_success
#   test_skip_all 'reason'              instead of everything
#   test_note 'text'                    a line for the summary of scripts/run-tests
#   test_size 10 100                    prints the first, or under scripts/check --long the second
#   test_expect_long 'title' '...'      a case that only scripts/check --long runs
#   test_done                           last line
#
# A test that hangs is ended after test_seconds (set it before sourcing; 300). One that computes all the time, and waits for no event, says
# there for about how many seconds, as test_computes=60. With test_ci_only=yes there, scripts/run-tests runs it only if it is named.
# shellcheck shell=sh

set -u

if [ -z "${DDB_TEST_TIMED-}" ]; then
	test_seconds=${test_seconds:-300}
	[ -z "${DDB_TEST_LONG-}${DDB_TEST_SANITIZED-}" ] || test_seconds=$((4 * test_seconds))
	# Linux shares processors among sessions first, and each server has its own: without one, a test and its clients would hardly run beside them.
	DDB_TEST_TIMED=1 exec setsid --wait ${test_computes:+nice -n 5} timeout --kill-after=20 "$test_seconds" /bin/sh "$0" "$@"
fi
unset DDB_TEST_TIMED

top=$PWD
trash=$(mktemp -d "${TMPDIR:-/tmp}/ddb-test.XXXXXX")
test_build=$top/${BUILD:-build}  # of `make debug` and its like, with programs of its own
# Debian's /usr/bin/psql is a Perl script that looks for these, which takes longer than most statements.
for test_programs in /usr/lib/postgresql/*/bin; do
	[ ! -x "$test_programs/psql" ] || PATH=$test_programs:$PATH
done
[ -d "$test_build/bin" ] && PATH=$test_build/bin:$PATH || PATH=$top/bin:$top/scripts:$PATH
LC_ALL=C.UTF-8
export PATH LC_ALL
unset DDB_ORACLE DDB_RPC DDB_CERTS DDB_CLOCK
export DDB_THREADS=1 # clusters are the same on any machine
case ${DDB_SHARED-} in '' | /*) ;; *) DDB_SHARED=$top/$DDB_SHARED ;; esac
test_processors=$(nproc)
test_count=0
test_failed=0
test_finished=
test_may_retry= # a set-up is running or has failed, and no case has failed before it

# Ends every process that a test has noted in DIR/.../pid or NAME.pid, by id, and nothing else. A whole run uses each id several times, so
# a process that is younger than the note is another's.
test_end_processes() {
	test_booted=$(sed -n 's/^btime //p' /proc/stat)
	find "$trash" \( -name pid -o -name '*.pid' \) -type f -printf '%Ts %p\n' 2>/dev/null | while read -r test_noted test_file; do
		# Only the first line: PostgreSQL's postmaster.pid goes on with other numbers, such as its port.
		read -r test_pid <"$test_file" && read -r test_stat <"/proc/$test_pid/stat" || continue
		# shellcheck disable=SC2086  # the fields after its name; the 20th is its start, in hundredths of a second since the boot
		set -- ${test_stat##*) }
		[ $((test_booted + ${20} / 100)) -gt $((test_noted + 2)) ] || kill -KILL "$test_pid"
	done 2>/dev/null
}

test_cleanup() {
	test_status=$?
	trap - EXIT
	[ -n "$test_finished" ] || test_diagnose "ended in $test_count: ${test_body-}"
	test_end_processes
	cd "$top" || exit 1
	[ -n "${DDB_TEST_KEEP-}" ] && rm -f "$trash/ports" && echo "# kept: $trash" || rm -rf "$trash"
	[ -n "$test_finished" ] || test_status=1
	[ -z "$test_may_retry" ] || echo '# may be retried'
	if [ -z "$test_finished" ]; then
		echo "not ok - $0 ended before test_done" # "Bail out!" would end all other tests, too
	fi
	exit "$test_status"
}
trap test_cleanup EXIT
trap 'exit 143' INT TERM HUP
cd "$trash" || exit 1

# On standard error, which prove shows.
test_diagnose() {
	{
		printf '%s\n' "$1" | sed 's/^/# /'
		tail -n 60 "$trash/.output" | sed 's/^/# > /'
	} >&2
}

# A function of its own, so that `return` in a body ends the body.
test_eval() {
	eval "$1"
}

test_expect_success() {
	test_count=$((test_count + 1))
	test_body=$2
	if test_eval "$2" >"$trash/.output" 2>&1 </dev/null; then
		echo "ok $test_count - $1"
	else
		test_failed=$((test_failed + 1))
		echo "not ok $test_count - $1"
		test_diagnose "$2"
	fi
	cd "$trash" || exit 1  # wherever the body went
}

test_set_up() {
	test_failed_before=$test_failed
	[ "$test_failed" -ne 0 ] || test_may_retry=yes
	test_expect_success "$@"
	[ "$test_failed" -eq "$test_failed_before" ] || test_done
	test_may_retry=
}

test_expect_long() {
	if [ -n "${DDB_TEST_LONG-}" ]; then test_expect_success "$@"; else test_skip "$1" 'run scripts/check --long large'; fi
}

test_size() {
	if [ -n "${DDB_TEST_LONG-}" ]; then echo "$2"; else echo "$1"; fi
}

test_note() {
	echo "# note: $1"
}

test_expect_code() {
	test_wanted=$1
	shift
	"$@"
	test_got=$?
	[ "$test_got" -eq "$test_wanted" ] && return 0
	echo "exit status $test_got, not $test_wanted: $*"
	return 1
}

test_cmp() {
	diff -u "$1" "$2"
}

test_start() {
	test_name=$1
	shift
	: >"$test_name.out" 2>"$test_name.err" # there when this returns, whenever the program gets its turn
	"$@" >"$test_name.out" 2>"$test_name.err" </dev/null &
	echo $! >"$test_name.pid"
}

test_stop() {
	test_pid=$(cat "$1.pid")
	kill "-${2:-TERM}" "$test_pid"
	wait "$test_pid"
	test_status=$?
	rm -f "$1.pid"
	return $test_status
}

# What a limit in seconds comes to now, into $test_granted: several times as much while more processes than the machine has processors want to
# run, for each of them gets less done.
test_grant() {
	read -r test_load _ </proc/loadavg
	test_granted=$(($1 * (1 + ${test_load%.*} / test_processors)))
}

# Runs a command until it succeeds, for at most so many seconds, as test_grant has them. The longer it waits, the less often it asks: starting
# programs is much of what tests cost.
test_within() {
	IFS=. read -r test_since _ </proc/uptime
	test_limit=$1
	shift
	until "$@"; do
		IFS=. read -r test_now _ </proc/uptime
		test_grant "$test_limit"
		[ $((test_now - test_since)) -le "$test_granted" ] || return 1
		case $((test_now - test_since)) in
		0 | 1) sleep 0.05 ;;
		2 | 3) sleep 0.1 ;;
		?) sleep 0.25 ;;
		*) sleep 0.5 ;;
		esac
	done
}

# Whether a process has ended. A zombie has: it waits for a parent that may not look.
test_gone() {
	! { read -r _ _ test_state _ <"/proc/$1/stat"; } 2>/dev/null || [ "$test_state" = Z ]
}

test_skip() {
	test_count=$((test_count + 1))
	echo "ok $test_count - $1 # SKIP $2"
}

test_skip_all() {
	test_finished=1
	echo "1..0 # SKIP $1"
	exit 0
}

test_done() {
	# A cluster hides the death of one server.
	[ -z "${DDB_TEST_SANITIZED-}" ] || test_expect_success 'no sanitizer has reported a fault' '
		! grep -rIE -A 25 --exclude=.output "ERROR: [A-Za-z]*Sanitizer|: runtime error: " "$trash" || { test_may_retry= && false; }
	'
	test_finished=1
	echo "1..$test_count"
	[ "$test_failed" -eq 0 ] || exit 1
	exit 0
}
