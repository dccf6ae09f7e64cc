#!/bin/sh
# scripts/speed --cold: its rows, counters and verdicts, and the whole scenario at a small size.
test_seconds=900
. t/lib/tap.sh
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'

mkdir "$trash/tmp"
chmod a+x "$trash" # for PostgreSQL, which does not run as root
TMPDIR=$trash/tmp
export TMPDIR

with_modules() {
	PYTHONPATH=$top/scripts/speed.d/cold:$top/scripts/speed.d/nodes:$top/scripts/speed.d/queries /usr/bin/python3 -B -
}
# A crowded machine may cause elections and long waits, so only the verdicts on results and on kills count here.
scenario() {
	"$top/scripts/speed" --cold --programs "$(dirname "$(command -v ddb-node)")" --rows text --settle 0 --rate 4 "$@" >table
	grep "failed steps	0	[-0]	<=0	ok" table && grep "killed processes	0" table && test "$(grep -c "^text	[a-z0-9-]*	ddb	" table)" = 19 &&
		test -z "$(ls "$TMPDIR")" && ! pgrep -f "$TMPDIR"
}

test_expect_success 'rows come in key order, have the stated size, and compress or not' '
	with_modules <<-\END
	import zlib
	from event_rows import ROW_BYTES, Rows
	for compressible in (True, False):
	    rows = Rows(1000, compressible)
	    keys = [rows.key(number) for number in rows.in_key_order()]
	    assert keys == sorted({rows.key(number) for number in range(1000)})
	    text = rows.csv(range(1000)).encode()
	    assert abs(len(text) / 1000 - ROW_BYTES) < 5, len(text)
	    share = len(zlib.compress(text)) / len(text)
	    assert share < 0.4 if compressible else share > 0.75, share
	END
'

test_expect_success 'the counters of both versions of cgroups are read, for one disk' '
	mkdir two memory blkio && touch two/cgroup.procs memory/cgroup.procs &&
	printf "%s\n" "8:0 rbytes=10 wbytes=20 rios=1 wios=2 dbytes=7" "18:0 rbytes=5 wbytes=5 rios=5 wios=5" >two/io.stat &&
	printf "%s\n" "anon 100" "file 7" "shmem 5" "anon_thp 7" "active_anon 7" >two/memory.stat &&
	printf "%s\n" "oom 9" "oom_kill 3" >two/memory.events &&
	printf "%s\n" "8:0 Read 1" "8:0 Write 2" "18:0 Read 5" "Total 8" >blkio/blkio.throttle.io_serviced &&
	printf "%s\n" "8:0 Read 10" "8:0 Write 20" >blkio/blkio.throttle.io_service_bytes &&
	printf "%s\n" "rss 100" "rss_huge 7" "shmem 5" "total_rss 100" >memory/memory.stat &&
	printf "%s\n" "oom_kill_disable 1" "oom_kill 3" >memory/memory.oom_control &&
	with_modules <<-\END
	from pathlib import Path
	from machine import Cgroup
	for group in Cgroup(Path("two"), Path("two"), "8:0"), Cgroup(Path("memory"), Path("blkio"), "8:0"):
	    assert +group.usage() == dict(reads=1, writes=2, read_bytes=10, written_bytes=20, kills=3) and group.memory() == 105
	END
'

test_expect_success 'elections, large ranges and high counts fail; ordered transfers do not' '
	with_modules <<-\END
	from argparse import Namespace
	from collections import Counter
	from range_watch import RangeWatch
	from step_meter import Measured
	from verdicts import Outcome, verdicts
	watch = RangeWatch(100)
	def see(now, term): watch.see([dict(range="1", node="1", role="leader", term=term, bytes="201")], now)
	see(0, 5); watch.hear("ddb-split lead 1 2", 1); see(2, 6)
	assert (watch.elections, watch.transfers) == (0, 1)
	see(3, 5); watch.hear("ddb-split move 1 2 4", 4); see(301, 8)
	assert (watch.elections, watch.transfers) == (2, 1)
	def step(**used): return Measured(rows=10, error="", used=Counter(used))
	steps = dict(index=step(), insert=step(writes=9, written_bytes=90_000), flush=step(writes=9), read=step(reads=15))
	steps["index"].elections = watch.elections
	outcome = Outcome(steps, copies=3, oversized_seconds=watch.longest_oversized)
	judged = verdicts(outcome, Outcome(), Namespace(unlimited=False, size=6000, memory=600, nodes=3), True)
	failed = [(row["figure"].split()[0], row["ddb"]) for row in judged if row["verdict"] == "FAILS"]
	assert failed == [("elections", "2"), ("seconds", "301"), ("I/Os", "0.6")], failed
	END
'

test_expect_success 'all steps end rightly, and nothing is left' 'scenario --alone --unlimited --nodes 1 --size 1 --inserts 5'

if [ -w /sys/fs/cgroup/blkio ] && [ -e "/sys/dev/block/$(stat -c %Hd:%Ld .)" ] && ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1; then
	test_expect_long 'the same on three nodes in cgroups, beside PostgreSQL' 'scenario --size 20 --range-size 4 --memory 256 --inserts 5'
else
	test_skip 'a run in cgroups' 'it needs root, cgroups v1, a disk and postgresql'
fi

test_done
