"""The steps of the benchmark, and what their results must be."""

import itertools
import random
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import NamedTuple

from cluster import Failure
from event_rows import EPOCH, INDEXES, TABLE, Rows
from sides import Ddb, Side
from steady_client import Connection, SteadyClient

CONNECTIONS = 16
LARGE_STATEMENT_ROWS = 2_000_000
OVERSIZED_SECONDS = 300

Totals = tuple[int, int]  # count(*) and sum(status)


class Scenario:
    """Each step adds the rows that it has handled to `progress`."""

    def __init__(self, side: Side, rows: Rows) -> None:
        self.side, self.rows = side, rows
        self.new_numbers = itertools.count(rows.count)
        self.client = SteadyClient(side.url, rows, self.new_numbers, side.options.rate)
        self.connection = Connection(side.url)
        self.progress: list[int] = []  # threads may append to a list
        self.count = self.status = 0  # the table's totals without the client's changes
        self.saved: tuple[Totals, Totals] = ((0, 0), (0, 0))  # bounds of the backup's totals
        self.restored_url = ""

    def least(self) -> Totals:
        return self.count + self.client.done["insert"], self.status + self.client.done["update"]

    def most(self) -> Totals:
        return self.count + self.client.sent["insert"], self.status + self.client.sent["update"]

    def check(self, url: str, query: str, least: Totals, most: Callable[[], Totals]) -> None:
        found = Connection(url).run(query)
        if not all(low <= value <= high for low, value, high in zip(least, found, most())):
            raise Failure(f"{found} is not between {least} and {most()}: {query}")
        self.progress.append(found[0])

    def copy_in(self, numbers: Iterator[int]) -> None:
        def read(_size: int) -> str:
            some = list(itertools.islice(numbers, 500))
            self.progress.append(len(some))
            return self.rows.csv(some)

        self.connection.cursor().copy_expert("COPY event FROM STDIN (FORMAT csv)", SimpleNamespace(read=read))
        self.count += sum(self.progress)

    def repeat(self, times: int, rows: int, send: Callable[[Connection], object]) -> None:
        """Over several connections, for at most --seconds."""
        turns, end = iter(range(times)), time.monotonic() + self.side.options.seconds

        def work(connection: Connection) -> None:
            for _ in turns:
                send(connection)
                self.progress.append(rows)
                if time.monotonic() > end:
                    return

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            list(pool.map(work, [Connection(self.side.url) for _ in range(CONNECTIONS)]))

    def load(self) -> None:
        self.connection.run("BEGIN; " + TABLE)
        self.copy_in(self.rows.in_key_order())
        self.connection.run("COMMIT")

    def index(self) -> None:
        for statement in INDEXES:
            self.connection.run(statement)
        self.progress.append(self.count)

    def insert(self) -> None:
        batches = max(self.rows.count * self.side.options.inserts // 1000, 1)
        try:
            self.repeat(batches, 10, lambda to: to.run(self.rows.insert(itertools.islice(self.new_numbers, 10)), 10))
        finally:
            self.count += sum(self.progress)

    def read(self) -> None:
        draw = random.Random(3)
        self.repeat(min(self.rows.count // 50, 20_000), 1, lambda to: to.read(self.rows, draw.randrange(self.rows.count)))

    def scan(self) -> None:
        self.check(self.side.url, "SELECT count(*), sum(status) FROM event", self.least(), self.most)

    def copy(self) -> None:
        self.copy_in(itertools.islice(self.new_numbers, min(self.rows.count // 10, 20_000)))

    def update(self, url: str, rows: int) -> None:
        Connection(url).run(f"UPDATE event SET status = status + 1 WHERE at < {EPOCH + rows}", rows)
        self.status += rows
        self.progress.append(rows)

    def update_on_fresh_gateway(self, tenths: int) -> None:
        assert isinstance(self.side, Ddb)
        with self.side.fresh_gateway(f"gateway-{tenths}") as url:
            self.update(url, min(self.rows.count // 2, LARGE_STATEMENT_ROWS) // 10 * tenths)

    def delete(self) -> None:
        """These include all rows that update() has changed."""
        rows = self.rows.count // 2
        self.connection.run(f"DELETE FROM event WHERE at < {EPOCH + rows}", rows)
        self.count, self.status = self.count - rows, 0
        self.progress.append(rows)

    def backup(self) -> None:
        least = self.least()
        self.side.back_up()
        self.saved = least, self.most()
        self.progress.append(self.count)

    def restore(self) -> None:
        self.restored_url = self.side.restore()
        self.progress.append(self.count)

    def join(self) -> None:
        assert isinstance(self.side, Ddb)
        self.side.join()

    def verify(self) -> None:
        """Also waits until the ranges that are too large are split, or have been too large for too long."""
        self.scan()
        for condition in ("account >= 0", "email >= ''"):
            self.check(self.side.url, f"SELECT count(*) FROM event WHERE {condition}", self.least(), self.most)
        if self.restored_url:
            self.check(self.restored_url, "SELECT count(*), sum(status) FROM event", self.saved[0], lambda: self.saved[1])
        while self.side.ranges.oversized_since and self.side.ranges.longest_oversized <= OVERSIZED_SECONDS:
            time.sleep(1)

    def drop(self) -> None:
        self.connection.run("DROP TABLE event")
        self.progress.append(self.count)

    def reclaim(self) -> None:
        assert isinstance(self.side, Ddb)
        self.side.reclaim()
        self.progress.append(self.count)


class Step(NamedTuple):
    name: str
    run: Callable[[Scenario], None]
    client: tuple[str, ...] = ("read", "insert", "update", "tally")  # none where it would blur the counts of I/O
    only_ddb: bool = False


STEPS = [
    Step("load", Scenario.load, client=("tally",)),
    Step("index", Scenario.index),
    Step("insert", Scenario.insert, client=()),
    Step("read", Scenario.read, client=()),
    Step("count", Scenario.scan, client=()),
    Step("scan", Scenario.scan),
    Step("copy", Scenario.copy),
    Step("update", lambda it: it.update(it.side.url, it.rows.count // 5)),
    Step("memory-1", lambda it: it.update_on_fresh_gateway(1), only_ddb=True),
    Step("memory-10", lambda it: it.update_on_fresh_gateway(10), only_ddb=True),
    Step("delete", Scenario.delete),
    Step("backup", Scenario.backup),
    Step("restore", Scenario.restore),
    Step("join", Scenario.join, only_ddb=True),
    Step("verify", Scenario.verify),
    Step("drop", Scenario.drop, client=("tally",)),
    Step("reclaim", Scenario.reclaim, client=("tally",), only_ddb=True),
]
