"""Connections, and the client that keeps reading and writing beside the large statements."""

import random
import threading
import time
from collections import Counter
from collections.abc import Iterator
from typing import Any

import psycopg2  # type: ignore
from cluster import Failure
from event_rows import EPOCH, Rows

ERRORS = (psycopg2.Error, Failure, OSError)


def first_line(error: BaseException) -> str:
    return str(error).strip().partition("\n")[0].replace("\t", " ") or type(error).__name__


class Connection:
    """At PostgreSQL's default level of isolation. It connects when it is used, and again after it was cut."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.connection: Any = None

    def cursor(self) -> Any:
        if self.connection is None or self.connection.closed:
            self.connection = psycopg2.connect(self.url, sslmode="disable", gssencmode="disable")
            self.connection.autocommit = True
            self.connection.cursor().execute("SET default_transaction_isolation = 'read committed'")
        return self.connection.cursor()

    def run(self, sql: str, rows: int | None = None) -> tuple[int, ...]:
        """Returns the first row, if any. `rows`: how many the statement must return or change."""
        cursor = self.cursor()
        cursor.execute(sql)
        if rows is not None and cursor.rowcount != rows:
            raise Failure(f"{cursor.rowcount} rows instead of {rows}: {sql[:80]}")
        return tuple(cursor.fetchone() or ()) if cursor.description else ()

    def read(self, rows: Rows, number: int) -> None:
        key, _, _, _, body = next(rows.values([number]))
        if list(self.run(f"SELECT at, body FROM event WHERE id = '{key}'", 1)) != [EPOCH + number, body]:
            raise Failure(f"row {key} is wrong")


class SteadyClient:
    """Reads, inserts and updates single rows. It keeps to the upper half of the rows, which no large statement locks."""

    def __init__(self, url: str, rows: Rows, new_numbers: Iterator[int], rate: int) -> None:
        self.connection, self.rows, self.new_numbers, self.rate = Connection(url), rows, new_numbers, rate
        self.sent: Counter[str] = Counter()  # statements by kind
        self.done: Counter[str] = Counter()
        self.errors: list[str] = []
        self.longest_wait = 0.0  # of the last run()
        self.draw = random.Random(2)
        self.connection.run("CREATE TABLE tally (id int PRIMARY KEY, n bigint NOT NULL); INSERT INTO tally VALUES (1, 0)")

    def run(self, kinds: tuple[str, ...], until: threading.Event) -> None:
        """Sends each kind at least once."""
        self.longest_wait = 0.0
        while kinds:
            for kind in kinds:
                began = time.monotonic()
                self.sent[kind] += 1
                try:
                    self.send(kind)
                    self.done[kind] += 1
                except ERRORS as error:
                    self.errors.append(first_line(error))
                took = time.monotonic() - began
                self.longest_wait = max(self.longest_wait, took)
                until.wait(1 / self.rate - took)
            if until.is_set():
                return

    def send(self, kind: str) -> None:
        number = self.draw.randrange(self.rows.count // 2, self.rows.count)
        if kind == "read":
            self.connection.read(self.rows, number)
        elif kind == "insert":
            self.connection.run(self.rows.insert([next(self.new_numbers)]), 1)
        elif kind == "update":
            self.connection.run(f"UPDATE event SET status = status + 1 WHERE id = '{self.rows.key(number)}'", 1)
        else:
            self.connection.run("UPDATE tally SET n = n + 1 WHERE id = 1", 1)
