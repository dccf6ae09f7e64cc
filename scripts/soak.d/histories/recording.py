"""Clients that run random transactions at the same time, and the history that they leave."""

import itertools
import json
import threading
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from functools import partial
from random import Random

from deployment import Deployment
from harness import Fault, Harness, TryAgain
from histories.replay import replay
from histories.script import Mix, Refused, Script
from histories.transaction import Outcome, Session, Transaction
from pg_session import SqlError
from workload import IN_DOUBT, TRANSIENT

PHASE = 25  # transactions with the same few kinds
PHASE_SECONDS = 0.4  # at least, so that a fast machine does not spend a long fault on ever more transactions


class Recording:
    """The history of one database, which has its tables and no commits of clients yet."""

    def __init__(self, harness: Harness, cluster: Deployment, database: str, mix: Mix, seed: int) -> None:
        self.counts: Counter[str] = Counter()  # of errors, and of acknowledged transactions and their kinds
        self._harness, self._cluster, self._database, self._mix, self._seed = harness, cluster, database, mix, seed
        self._feed = ("ddb-changes", "--database", database, "--once")
        self._hold = (*self._feed, "--cursor", f"{database}.cursor")  # keeps the old versions until the end
        self._transactions: list[Transaction] = []
        self._numbers = itertools.count(1)
        self._counting = threading.Lock()
        self._stall: threading.Event | None = None  # which clients that reach it wait for
        self._committer, self._committing = 0, threading.Event()
        cluster.run(*self._hold)
        self._start = cluster.rows("ddb-oracle", "time")[0]["timestamp"]

    @contextmanager
    def running(self, sessions: Sequence[Session]) -> Iterator[None]:
        """Runs a client in each session. Afterwards, the last transaction reads all tables."""
        finished = threading.Event()
        clients = [partial(self._run_client, client, session, finished) for client, session in enumerate(sessions)]
        threads = [self._harness.spawn(f"{self._database} client {client}", run) for client, run in enumerate(clients)]
        try:
            yield
        finally:
            finished.set()
        self._harness.join(threads)
        with closing(sessions[0]):
            last = self._mix._replace(forms={"last": Script.last})
            self._harness.retry(lambda: self._attempt(0, sessions[0], next(self._numbers), last))

    def wait_for_commits(self, count: int) -> None:
        """Patience begins anew with each commit, so a slow machine only takes longer."""
        since, seen = self._harness.seconds(), self.counts["commits"]
        wanted = seen + count
        while seen < wanted:
            self._harness.sleep(0.02)
            self._harness.check_patience(since, "the clients of a history commit nothing")
            if self.counts["commits"] > seen:
                since, seen = self._harness.seconds(), self.counts["commits"]

    def next_committer(self) -> int:
        """Waits until a client is about to commit a change, and returns its number."""
        self._committing.clear()
        self._harness.wait_until(lambda: self._committing.wait(1), "no client of a history tries to commit")
        return self._committer

    @contextmanager
    def stalling(self) -> Iterator[None]:
        """Keeps every other client in the middle of a block, so that the rest can pass it if it loses its locks."""
        self._stall = over = threading.Event()
        try:
            self._harness.sleep(PHASE_SECONDS)
            self._stall = None  # a client that stopped later would keep its new locks, and block the rest
            yield
        finally:
            over.set()

    def check(self, reference: Session) -> None:
        """Raises an Anomaly, or completes the counts. `reference` has the tables as they were at the start.

        The file DATABASE.txt gets all transactions, for whoever has to explain an anomaly.
        """
        order = self._commit_order()
        with open(f"{self._database}.txt", "w") as file:
            print(*self._transactions, f"commit order: {order}", sep="\n", file=file)
        replay(reference, self._transactions, order)
        by_number = {one.number: one for one in self._transactions}
        writers = [by_number[number] for number in order]
        self.counts["writers"] = len(writers)
        self.counts["readers"] = sum(one.outcome == Outcome.COMMITTED and not one.has_written for one in self._transactions)
        self.counts["overlaps"] = sum(later.began < one.ended < later.ended for one, later in itertools.pairwise(writers))
        aborted = [one for one in self._transactions if one.outcome == Outcome.ABORTED]
        self.counts["stalled and failed"] = sum("stalled" in one.kinds for one in aborted)
        self.counts["unknown"] = sum(one.outcome == Outcome.UNKNOWN and one.has_written for one in self._transactions)
        self.counts["unknown and committed"] = sum(one.outcome == Outcome.UNKNOWN for one in writers)

    def _commit_order(self) -> list[int]:
        """A row keeps its writer through later changes, so only the first line with a number counts."""
        events = [json.loads(line) for line in self._cluster.run(*self._feed, "--from", self._start).splitlines()]
        self._cluster.run(*self._hold)  # a release that fails cannot be repeated while old changes wait
        self._cluster.run(*self._hold, "--hold", 0)
        writers = (event["row"].get("writer") for event in events if event["op"] in ("insert", "update"))
        return list(dict.fromkeys(filter(None, writers)))

    def _run_client(self, client: int, session: Session, finished: threading.Event) -> None:
        began = self._harness.seconds()
        with closing(session):
            while not finished.is_set():
                phase = (number := next(self._numbers)) // PHASE
                self._harness.sleep(began + phase * PHASE_SECONDS - self._harness.seconds())
                with suppress(TryAgain):
                    self._attempt(client, session, number, self._mix.narrowed(Random(f"{self._seed} phase {phase}")))

    def _attempt(self, client: int, session: Session, number: int, mix: Mix) -> None:
        """Runs and records one transaction. Raises TryAgain if it fails."""
        record, timing = Transaction(number, self._harness.seconds()), Random(f"{self._seed} timing {number}")
        self._transactions.append(record)

        def pause() -> None:
            self._harness.sleep(timing.choice([0, 0, 0.002, 0.01]))
            if (over := self._stall) and client % 2:
                record.kinds.add("stalled")
                over.wait()

        def announce() -> None:
            if record.has_written:
                self._committer = client
                self._committing.set()

        try:
            Script(session, record, mix, Random(f"{self._seed} {number}"), pause, announce).run()
        except Refused:
            self._roll_back(session)
            raise TryAgain("refused")
        except SqlError as error:
            if not error.code.startswith((*TRANSIENT, "55P03")):
                raise Fault(f"{error}, in {record}")
            if not error.code.startswith(IN_DOUBT):
                record.outcome = Outcome.ABORTED
            self._count(error.code)
            self._roll_back(session)
            raise
        if record.outcome == Outcome.COMMITTED:
            record.ended = self._harness.seconds()
            self._count("commits", *record.kinds)

    def _roll_back(self, session: Session) -> None:
        try:
            session.run("ROLLBACK")
        except SqlError:
            session.close()
            self._harness.sleep(0.3)

    def _count(self, *names: str) -> None:
        with self._counting:
            self.counts.update(names)
