#!/bin/sh
# A clock that is an hour off, in one program at a time: no moment, hold or age changes, and ddb-status names a server that has one.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# Not libfaketime: it and jemalloc each call the other when they start, and hang.
cat >clock.cpp <<'END'
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto status = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  const char* const off = getenv("CLOCK_OFF");
  if (off != nullptr && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += 3600 * atol(off);
  return status;
}
extern "C" int gettimeofday(timeval* out, void*) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  *out = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}
extern "C" time_t time(time_t* out) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  return out == nullptr ? now.tv_sec : *out = now.tv_sec;
}
END
${CXX:-c++} -shared -fPIC -o clock.so clock.cpp || test_skip_all 'no compiler'

# The words that run a program with a clock that is off by $off.
wrong_clock() {
	echo env "LD_PRELOAD=$trash/clock.so" "CLOCK_OFF=$off"
}
sql() {
	ddb-route --no-header -c "$1"
}
# is_recent SECONDS: by the right clock.
is_recent() {
	test "$1" -le "$(($(date +%s) + 60))" && test "$1" -ge "$(($(date +%s) - 300))"
}
# has_saved DIR: its last moment has the row of now.
has_saved() {
	rm -rf restored && ddb-backup restore --data restored "$1" >/dev/null && test "$(ddb-route --data restored --no-header -c "SELECT n FROM item")" = "$(sql "SELECT n FROM item")"
}
says() {
	ddb-status check --disk 100 | tee said && grep -q "$1" said
}
# restart NAME [WORD...]: node-N or oracle-N, outside ddb-up, after these words.
restart() {
	name=$1 && shift && words=$(tr '\0' ' ' <"/proc/$(cat "$name.pid" 2>/dev/null || cluster_pid "$name")/cmdline") &&
		if [ -e "$name.pid" ]; then test_stop "$name"; else cluster_kill "$name" TERM; fi
	# shellcheck disable=SC2086  # the test's directory has no blanks
	test_start "$name" "$@" $words
}

test_set_up 'a cluster with keys that were just made' '
	ddb-keys -d keys authority && ddb-keys -d keys member all 127.0.0.1 && export DDB_CERTS="$PWD/keys/all" && cluster_up -a &&
	sql "CREATE TABLE item (id INTEGER PRIMARY KEY, n); INSERT INTO item VALUES (1, 0)" && test_within 30 says ^OK
'

# shellcheck disable=SC2046  # words on purpose
for off in +1h -1h; do
	test_expect_success "$off: backups are of the cluster's time, follow each other, and are not pruned early" '
		$(wrong_clock) date +%s >faked && ! is_recent "$(cat faked)" &&
		$(wrong_clock) ddb-backup full kept && sql "UPDATE item SET n = n + 1" && ddb-backup incr kept 2>err &&
		sql "UPDATE item SET n = n + 1" && $(wrong_clock) ddb-backup incr --hold 30m kept 2>>err && test_cmp /dev/null err && has_saved kept &&
		is_recent "$(date -d "$(ddb-backup list --no-header kept | tail -n 1 | cut -f 3)" +%s)" &&
		ls kept >before && $(wrong_clock) ddb-backup prune --keep 30m kept && ls kept | test_cmp before -
	'

	test_expect_success "$off: follow saves, and an age in a restore is by the cluster's time" '
		test_start follow $(wrong_clock) ddb-backup follow --every 100ms kept && sql "UPDATE item SET n = n + 1" && test_within 30 has_saved kept &&
		test_within 30 $(wrong_clock) ddb-backup restore kept --to -1s --table item --as item_then && sql "DROP TABLE item_then" &&
		{ test_stop follow; test_cmp /dev/null follow.err; }
	'

	test_expect_success "$off: a feed has the times of commits, and goes on from its cursor; ddb-status finds the backup fresh" '
		$(wrong_clock) ddb-changes --once --cursor feed >/dev/null && sql "UPDATE item SET n = n + 1" && $(wrong_clock) ddb-changes --once --cursor feed >lines &&
		test "$(grep -c update lines)" -eq 1 && is_recent "$(date -d "$(head -n 1 lines | cut -d \" -f 12)" +%s)" &&
		$(wrong_clock) ddb-changes --once --from -1m | grep update &&
		test_within 30 $(wrong_clock) ddb-status check --disk 100 --backup-age 10m
	'

	test_expect_success "$off: a node leads as before, and is named" '
		restart node-1 $(wrong_clock) && test_within 30 says "^WARNING: the clock of node 1 is 1h00m .* the cluster.s time" &&
		test_within 30 ddb-split lead 1 1 && sql "UPDATE item SET n = n + 1" && ddb-backup incr kept && has_saved kept &&
		is_recent "$(date -d "$(ddb-backup list --no-header kept | tail -n 1 | cut -f 3)" +%s)" && restart node-1 && test_within 30 says ^OK
	'
done

# shellcheck disable=SC2046  # words on purpose
test_expect_success 'so is an oracle' '
	restart oracle-1 $(wrong_clock) && test_within 30 says "^WARNING: the clock of oracle 1 is 1h00m behind" &&
	sql "UPDATE item SET n = n + 1" && restart oracle-1 && test_within 30 says ^OK
'

test_done
