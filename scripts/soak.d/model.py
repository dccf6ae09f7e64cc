"""The right answers, from SQLite.

Each client has rows of its own, except for sums in `total`, and numbers its transactions. So the whole database is a function of
the clients' step numbers, in whatever order their transactions commit.
"""

import json
import sqlite3
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from harness import Fault

Row = tuple[Any, ...]
# The rows of a database, each with the name of its table in front.
Snapshot = Counter[Row]
# A statement's sorted rows, the number of rows that it changed, or None if a constraint refused it.
Answer = list[Row] | int | None

CLIENTS = 3
SHOPS = 4
SCHEMA = Path(__file__).with_name("tables.sql").read_text()


def new_database() -> sqlite3.Connection:
    database = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
    database.executescript(f"PRAGMA foreign_keys = ON; {SCHEMA}")
    return database


EMPTY = new_database()
# The kind of each table, index and trigger, by name.
DEFINITIONS: dict[str, str] = dict(EMPTY.execute("SELECT name, type FROM sqlite_schema WHERE sql IS NOT NULL"))
TABLES = [name for name, kind in DEFINITIONS.items() if kind == "table"]
# Columns that operations add are not compared.
COLUMNS = {table: [name for name, in EMPTY.execute("SELECT name FROM pragma_table_info(?)", [table])] for table in TABLES}
SNAPSHOT_QUERY = " UNION ALL ".join(f"SELECT json_array('{table}', {', '.join(COLUMNS[table])}) FROM {table}" for table in TABLES)


def parse_snapshot(lines: Iterable[str]) -> Snapshot:
    """Takes the result of SNAPSHOT_QUERY."""
    return Counter(map(tuple, json.loads(f"[{','.join(lines)}]")))


def read_snapshot(database: sqlite3.Connection) -> Snapshot:
    return parse_snapshot(line for line, in database.execute(SNAPSHOT_QUERY))


class History:
    """Every state of one client's rows. One thread adds steps, and any may read."""

    def __init__(self) -> None:
        self.acknowledged = -1  # the last step that ddb is known to have committed
        self._database = new_database()
        self._rows: Snapshot = Counter()
        self._changes: list[list[tuple[Row, int]]] = []  # by step: rows, and how many copies of each came or went

    def add_step(self, statements: Sequence[str]) -> list[Answer]:
        answers = [self._answer(statement) for statement in statements]
        before, self._rows = self._rows, read_snapshot(self._database)
        changed = {row for row, _ in before.items() ^ self._rows.items()}
        self._changes.append([(row, self._rows[row] - before[row]) for row in changed])
        return answers

    def last_step(self) -> int:
        return len(self._changes) - 1

    def rows_at(self, step: int) -> Snapshot:
        rows: Snapshot = Counter()
        for changes in self._changes[: step + 1]:
            for row, copies in changes:
                rows[row] += copies
        return +rows

    def _answer(self, statement: str) -> Answer:
        try:
            cursor = self._database.execute(statement)
            return sorted(cursor) if cursor.description else cursor.rowcount
        except sqlite3.IntegrityError:
            return None


class Model:
    def __init__(self) -> None:
        self.histories = [History() for _ in range(CLIENTS)]

    def acknowledged(self) -> list[int]:
        """For each client, the lowest step that a later snapshot may have."""
        return [history.acknowledged for history in self.histories]

    def begun(self) -> list[int]:
        """For each client, the highest step that an earlier snapshot may have."""
        return [history.last_step() for history in self.histories]

    def check(self, what: str, found: Snapshot, lowest: Sequence[int], highest: Sequence[int] = ()) -> list[int]:
        """Returns the steps of `found`. Raises a Fault unless it is a state of the model within these inclusive bounds."""
        steps = [row[3] for row in sorted(row for row in found.elements() if row[0] == "client")]
        if len(steps) != CLIENTS:
            raise Fault(f"{what} has {len(steps)} of {CLIENTS} rows of the table client")
        highest = highest or self.begun()
        if not all(low <= step <= high for low, step, high in zip(lowest, steps, highest)):
            raise Fault(f"{what} is at steps {steps}, not between {lowest} and {highest}")
        expected, found = self._rows_at(steps), undo_expiry(what, found)
        if found != expected:
            missing, extra = describe(expected - found), describe(found - expected)
            raise Fault(f"{what} differs from the model at steps {steps}: missing {missing}; extra {extra}")
        return steps

    def _rows_at(self, steps: Sequence[int]) -> Snapshot:
        rows: Snapshot = Counter()
        totals: dict[int, list[Row]] = {}
        for history, step in zip(self.histories, steps):
            for row in history.rows_at(step).elements():
                if row[0] == "total":
                    totals.setdefault(row[1], []).append(row[2:])
                else:
                    rows[row] += 1
        return rows + Counter(("total", shop, *(sum(column) for column in zip(*parts))) for shop, parts in totals.items())


def undo_expiry(what: str, found: Snapshot) -> Snapshot:
    """Turns expired visits into visits again, because the model deletes none. Raises a Fault for one that went early."""
    rows: Snapshot = Counter()
    for row, copies in found.items():
        if row[0] == "expired":
            _, visit, shop, ends, deleted = row
            if deleted < ends:
                raise Fault(f"{what} shows that visit {visit} expired {ends - deleted} s early")
            row = ("visit", visit, shop, ends)
        rows[row] += copies
    return rows


def describe(rows: Snapshot) -> str:
    counts = ", ".join(f"{count} of {table}" for table, count in Counter(row[0] for row in rows.elements()).items())
    return f"{counts}, such as {list(rows)[:3]}" if rows else "none"
