"""The databases under test, behind one interface."""

import csv
import importlib
import importlib.util
import io
import sqlite3
import tempfile
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

import psycopg2  # type: ignore

from sqlfile import Statement

Row = tuple[object, ...]
DUCKDB: Any = importlib.import_module("duckdb") if importlib.util.find_spec("duckdb") else None
DATABASE_ERRORS = (psycopg2.Error, sqlite3.Error, DUCKDB.Error if DUCKDB else sqlite3.Error)


@dataclass(frozen=True)
class Run:
    """The answer of a statement and its processor time. A change answers its count."""

    rows: list[Row]
    milliseconds: float


def processor_seconds(pid: int) -> float:
    """Returns the time of all threads of a process; 0 is this process."""
    return time.clock_gettime(~pid << 3 | 2)  # as clock_getcpuclockid(3) on Linux


class Engine(ABC):
    """One connection in autocommit mode, and the processes that work for it."""

    explain: str

    def __init__(self, cursor: Any, pids: Sequence[int]) -> None:
        self.cursor = cursor
        self.pids = pids

    @abstractmethod
    def supports(self, statement: Statement) -> bool:
        """Whether the statement exists in this engine's dialect."""

    @abstractmethod
    def load(self, table: str, rows: Sequence[Row]) -> None:
        """Inserts the rows in one transaction."""

    @abstractmethod
    def execute(self, statement: Statement, prefix: str = "") -> None:
        """Starts the statement on the cursor."""

    @abstractmethod
    def cancel(self) -> None:
        """Interrupts the running statement. Called from another thread."""

    @abstractmethod
    def roll_back(self) -> None:
        """Ends the transaction, unless an error has already ended it."""

    def run(self, statement: Statement, limit: float) -> Run:
        """Raises TimeoutError after `limit` seconds. Leaves the data unchanged."""
        with self._trial(statement, limit):
            before = sum(map(processor_seconds, self.pids))
            self.execute(statement)
            cursor = self.cursor
            rows = cursor.fetchall() if cursor.description else [(cursor.rowcount,)]
            return Run(rows, 1000 * (sum(map(processor_seconds, self.pids)) - before))

    def counts(self, statement: Statement, limit: float) -> dict[str, object]:
        """Returns the totals of ddb's EXPLAIN ANALYZE, by column name."""
        with self._trial(statement, limit):
            self.execute(statement, self.explain)
            total = next(row for row in self.cursor.fetchall() if row[0] == "total")
            return dict(zip((column[0] for column in self.cursor.description), total))

    @contextmanager
    def _trial(self, statement: Statement, limit: float) -> Iterator[None]:
        if statement.writes:
            self.cursor.execute("BEGIN")
        deadline = time.monotonic() + limit
        timer = threading.Timer(limit, self.cancel)
        timer.start()
        try:
            yield
        except DATABASE_ERRORS as error:
            if time.monotonic() >= deadline:
                raise TimeoutError from error
            raise
        finally:
            timer.cancel()
            timer.join()
            if statement.writes:
                self.roll_back()


class PgEngine(Engine):
    """A server of PostgreSQL's protocol on this machine."""

    explain = "EXPLAIN ANALYZE "

    def __init__(self, port: int, database: str, pids: Sequence[int]) -> None:
        self.connection = psycopg2.connect(host="127.0.0.1", port=port, dbname=database, user="postgres")
        self.connection.autocommit = True
        self.prepared: set[str] = set()
        super().__init__(self.connection.cursor(), pids)

    def supports(self, statement: Statement) -> bool:
        return True

    def load(self, table: str, rows: Sequence[Row]) -> None:
        text = io.StringIO()
        csv.writer(text, lineterminator="\n").writerows(rows)
        text.seek(0)
        self.cursor.copy_expert(f"COPY {table} FROM STDIN (FORMAT csv)", text)

    def execute(self, statement: Statement, prefix: str = "") -> None:
        if not statement.parameters:
            self.cursor.execute(prefix + statement.sql)
            return
        # The driver would put the values into the text, where a planner sees them.
        if statement.name not in self.prepared:
            self.cursor.execute(f"PREPARE {statement.name} AS {statement.sql}")
            self.prepared.add(statement.name)
        self.cursor.execute(f"{prefix}EXECUTE {statement.name} %s", [statement.parameters])

    def cancel(self) -> None:
        self.connection.cancel()

    def roll_back(self) -> None:
        self.cursor.execute("ROLLBACK")


def connect_postgresql(port: int) -> Engine:
    """Parallel workers and JIT are off: they spend processor time to save waiting."""
    engine = PgEngine(port, "postgres", [])
    engine.pids = [engine.connection.get_backend_pid()]
    engine.cursor.execute("SET max_parallel_workers_per_gather = 0; SET jit = off")
    return engine


class SqliteEngine(Engine):
    """SQLite's library in this process: on a file, or on ddb through ddb-sqlite."""

    explain = "EXPLAIN ROUTE ANALYZE "

    def __init__(self, path: str, server_pids: Sequence[int] = ()) -> None:
        self.connection = sqlite3.connect(path, isolation_level=None)
        super().__init__(self.connection.cursor(), [0, *server_pids])
        self.cursor.execute("PRAGMA foreign_keys = ON")
        self.cursor.execute("PRAGMA cache_size = -131072")  # PostgreSQL's 128 MB

    def supports(self, statement: Statement) -> bool:
        return statement.portable

    def load(self, table: str, rows: Sequence[Row]) -> None:
        marks = ", ".join("?" * len(rows[0]))
        self.cursor.execute("BEGIN")
        self.cursor.executemany(f"INSERT INTO {table} VALUES ({marks})", rows)
        self.cursor.execute("COMMIT")

    def execute(self, statement: Statement, prefix: str = "") -> None:
        self.cursor.execute(prefix + statement.for_sqlite(), statement.parameters)

    def cancel(self) -> None:
        self.connection.interrupt()

    def roll_back(self) -> None:
        self.connection.rollback()


class DuckdbEngine(Engine):
    """DuckDB in this process's memory, on one thread. Only its time counts: some of its expressions mean something else."""

    def __init__(self) -> None:
        super().__init__(DUCKDB.connect(config={"threads": 1}), [0])

    def supports(self, statement: Statement) -> bool:
        return True

    def load(self, table: str, rows: Sequence[Row]) -> None:
        with tempfile.NamedTemporaryFile("w") as file:
            csv.writer(file, lineterminator="\n").writerows(rows)
            file.flush()
            self.cursor.execute(f"COPY {table} FROM '{file.name}' (FORMAT csv, AUTO_DETECT false)")

    def execute(self, statement: Statement, prefix: str = "") -> None:
        self.cursor.execute(prefix + statement.sql, statement.parameters)

    def cancel(self) -> None:
        self.cursor.interrupt()

    def roll_back(self) -> None:
        self.cursor.rollback()
