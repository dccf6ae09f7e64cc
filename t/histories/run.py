"""run.py CHECK SEED COMMITS ADDRESS: records histories on a cluster in the working directory, and replays them.

CHECK is a key of CHECKS. ADDRESS is that of the PostgreSQL to replay in. A check goes on until it has COMMITS commits and all
the counts that it wants, and prints them. It needs scripts/soak.d in PYTHONPATH; histories/__init__.py there has the method.
"""

import signal
import sys
from collections import Counter
from contextlib import ExitStack
from pathlib import Path
from random import Random

from deployment import Deployment
from harness import Fault, Harness
from histories import script
from histories.databases import WRITERS, PostgresqlHistory, SqliteHistory
from histories.replay import Anomaly

COMMITS_PER_FAULT = 50
HISTORIES_MAX = 20  # beyond those that COMMITS needs: a count that is still missing then will never come
STEPS = {"empty search", "release", "rollback to", "rollback of a refusal"}


class Faults:
    """Each public method is a fault beside the clients of one history."""

    def __init__(self, history, random):
        self._history, self._random = history, random

    def kill_node(self):
        self._kill([self._leader()])

    def kill_all_nodes(self):
        """No replica remembers the row locks."""
        with self._history.recording.stalling():
            self._kill(cluster.nodes)
            cluster.pg_sql("SELECT count(*) FROM mark", self._history.database)
            harness.sleep(1.5)

    def kill_oracle(self):
        self._kill(self._random.sample(cluster.oracles, 2))

    def kill_gateway(self):
        self._kill([cluster.gateways[self._committer() % len(cluster.gateways)]])

    def kill_program(self):
        self._history.sessions[self._committer()].send_signal(signal.SIGKILL)

    def pause_node(self):
        self._leader().pause(self._pause_seconds())

    def pause_oracle(self):
        self._random.choice(cluster.oracles).pause(self._pause_seconds())

    def pause_gateway(self):
        cluster.gateways[self._committer() % len(cluster.gateways)].pause(self._pause_seconds())

    def pause_program(self):
        session = self._history.sessions[self._committer()]
        session.send_signal(signal.SIGSTOP)
        harness.sleep(self._pause_seconds())
        session.send_signal(signal.SIGCONT)

    def split(self):
        for table in self._random.sample(["mark", "account", "stay", "item", "parcel"], 3):
            cluster.run("ddb-split", "at", "--database", self._history.database, table, 3)

    def rebuild(self):
        self._history.rebuild(self._random)

    def _kill(self, servers):
        with ExitStack() as stack:
            for server in servers:
                stack.enter_context(server.down())
            harness.sleep(self._random.random())

    def _committer(self):
        client = self._history.recording.next_committer()
        harness.sleep(self._random.uniform(0, 0.002))
        return client

    def _leader(self):
        """The newest database has the last ranges."""
        leaders = [row["leader"] for row in cluster.rows("ddb-split", "list") if row["leader"]]
        return cluster.nodes[self._random.choice(leaders[-3:] or [1]) - 1]

    def _pause_seconds(self):
        return self._random.choice([0.5, 1, 2, 3, 3, 12])  # leases last 10 seconds


SERVER_FAULTS = ["split", "kill_node", "kill_all_nodes", "kill_oracle", "pause_node", "pause_oracle"]


def record(history, faults, random):
    with history.recording.running(history.sessions):
        for fault in faults:
            history.recording.wait_for_commits(COMMITS_PER_FAULT)
            harness.note(fault)
            getattr(Faults(history, random), fault)()
        history.recording.wait_for_commits(COMMITS_PER_FAULT)


def report(counts):
    print(", ".join(f"{count} {what}" for what, count in counts.most_common()))


def reach_counts(kinds, faults, run_history):
    """`run_history` takes a history's number, its seed and its faults, and returns its counts."""
    wanted = Counter({"commits": commits, "overlaps": commits // 5, "readers": commits // 20, "40001": commits // 50})
    wanted.update([*kinds, *faults, "unknown", "unknown and committed"])
    counts, random = Counter(), Random(seed)
    for number in range(commits // COMMITS_PER_FAULT + HISTORIES_MAX):
        # The last fault is the one that loses the answer to a commit.
        lacking = [fault for fault in faults if not counts[fault]] or random.sample(faults, 3)
        chosen = (
            random.sample(lacking, min(len(lacking), 5)) if counts["unknown and committed"] or number < 2 else faults[-1:] * 2
        )
        counts.update(run_history(number, random.getrandbits(32), chosen))
        counts.update(chosen)
        if not wanted - counts:
            return report(counts)
    raise Fault(f"the histories lack {dict(wanted - counts)}")


def check_postgresql():
    def run_history(_, seed, faults):
        history = PostgresqlHistory(harness, cluster, seed)
        record(history, faults, Random(seed))
        history.check(address)
        return history.recording.counts

    faults = [*SERVER_FAULTS, "rebuild", "pause_gateway", "kill_gateway"]
    reach_counts(script.POSTGRESQL.kinds() | STEPS, faults, run_history)


def check_lost_locks():
    """Clients wait in their blocks while all nodes restart, and others take the same locks meanwhile."""
    counts, random = Counter(), Random(seed)
    for _ in range(HISTORIES_MAX):
        history = PostgresqlHistory(harness, cluster, random.getrandbits(32), script.UNDER_LOCKS, clients=16)
        record(history, faults := ["kill_all_nodes"] * 3, random)
        history.check(address)
        counts += history.recording.counts + Counter(faults)
        if counts["commits"] >= commits // 2 and counts["stalled and failed"]:
            return report(counts)
    raise Fault(f"too few transactions have lost their locks: {counts}")


def check_sqlite():
    def run_history(number, seed, faults):
        writers = WRITERS[number % len(WRITERS)]
        history = SqliteHistory(harness, cluster, seed, writers)
        record(history, faults, Random(seed))
        history.check()
        return history.recording.counts + Counter([writers])

    faults = [*SERVER_FAULTS, "pause_program", "kill_program"]
    reach_counts(script.SQLITE.kinds() | STEPS | set(WRITERS), faults, run_history)


def find_anomaly(options):
    """A control: clients with these settings are not strictly serializable, and the check has to say so."""
    for number in range(HISTORIES_MAX):
        history = PostgresqlHistory(harness, cluster, seed * HISTORIES_MAX + number, options=options)
        record(history, [], None)
        try:
            history.check(address)
        except Anomaly as anomaly:
            return print(anomaly)
    raise Fault(f"{HISTORIES_MAX} histories with {options} have no anomaly")


CHECKS = {
    "postgresql": check_postgresql,
    "lost-locks": check_lost_locks,
    "sqlite": check_sqlite,
    "repeatable-read": lambda: find_anomaly(r"-c default_transaction_isolation=repeatable\ read"),
    "stale-reads": lambda: find_anomaly("-c ddb.as_of_system_time=recent"),
}

check, seed, commits, address = CHECKS[sys.argv[1]], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4]
harness = Harness(Path.cwd(), patience_seconds=120)
cluster = Deployment(harness)
for which in signal.SIGINT, signal.SIGTERM:
    signal.signal(which, lambda *_: harness.interrupt())
harness.spawn("check", lambda: (cluster.start(), check())).join()
harness.stop()
cluster.stop()
if harness.interrupted:
    print(*Path("journal").read_text().splitlines()[-6:], sep="\n", file=sys.stderr)
sys.exit(harness.faults[0] if harness.faults else harness.interrupted)
