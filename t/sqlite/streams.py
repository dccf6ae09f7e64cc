"""Rows come as the program asks for them, whatever it does between two steps: streams.py FILE [TEST ...]

It must pass on a file in WAL mode and on an adopted file.
"""

from __future__ import annotations

import itertools
import os
import random
import resource
import sqlite3
import sys
import unittest

PATH = sys.argv.pop(1)
ROWS = 3000  # many batches
FILE_BYTES = 64 << 20
COUNT = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "
WALK = "WITH RECURSIVE walk(id) AS (SELECT 1 UNION ALL SELECT next FROM ring JOIN walk USING (id)) SELECT id FROM walk"


def connect() -> sqlite3.Connection:
    return sqlite3.connect(PATH, timeout=600, isolation_level=None)


def limit_files(size: int) -> None:
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, resource.getrlimit(resource.RLIMIT_FSIZE)[1]))


def take(cursor: sqlite3.Cursor, count: int) -> list[object]:
    return [row[0] for row in itertools.islice(cursor, count)]


class Streams(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        limit_files(FILE_BYTES)  # a query that is run to its end fails
        connect().executescript(
            f"""CREATE TABLE line (id INTEGER PRIMARY KEY, n); INSERT INTO line {COUNT} SELECT i, 0 FROM n LIMIT {ROWS};
            CREATE TABLE ring (id INTEGER PRIMARY KEY, next); CREATE TABLE seen (id); CREATE VIEW walked AS {WALK}"""
        )

    def setUp(self) -> None:
        self.db, self.other = connect(), connect()
        self.addCleanup(self.db.close)
        self.addCleanup(self.other.close)
        self.db.executescript("DELETE FROM seen; REPLACE INTO ring VALUES (1, 2), (2, 3), (3, 1)")
        self.calls: list[object] = []
        self.db.create_function("note", 1, self.note)

    def note(self, value: int) -> int:
        self.calls.append(value)
        return value

    def value(self, sql: str) -> object:
        return self.db.execute(sql).fetchall()[0][0]

    def test_an_endless_query_is_stepped_and_reset(self) -> None:
        for begin, end in ("", ""), ("BEGIN", "COMMIT"), ("BEGIN IMMEDIATE", "ROLLBACK"):
            for sql in COUNT + "SELECT (i - 1) % 3 + 1 FROM n", WALK, "SELECT * FROM walked":
                self.db.execute(begin)
                cursor = self.db.execute(sql)
                self.assertEqual(take(cursor, 10), [1, 2, 3] * 3 + [1])
                cursor.close()
                self.db.execute(end)

    def test_a_search_that_would_never_find_more(self) -> None:
        cursor = self.db.execute(COUNT + "SELECT i FROM n WHERE i IN (SELECT id FROM ring)")
        self.assertEqual(take(cursor, 2), [1, 2])  # Python steps once more
        self.assertEqual(self.value("SELECT count(*) FROM ring"), 3)

    def test_the_first_row_does_not_wait_for_the_last(self) -> None:
        cursor = self.db.execute("SELECT note(id) FROM line")
        self.assertEqual(take(cursor, 3), [1, 2, 3])
        cursor.close()
        self.assertEqual(self.value("SELECT count(*) FROM line"), ROWS)
        self.assertLess(len(self.calls), ROWS / 4)

    def test_a_generator_feeds_writes_and_transactions(self) -> None:
        self.db.create_function("seen", 0, lambda: self.value("SELECT count(*) FROM seen"))
        cursor = self.db.execute(COUNT + "SELECT i, random(), seen() FROM n")
        for number, _, seen in itertools.islice(cursor, 5):
            self.assertEqual(seen, max(number - 2, 0))
            self.db.executescript(f"BEGIN; INSERT INTO seen VALUES ({number}); COMMIT")

    def test_endless_queries_of_tables_go_on_beside_other_statements(self) -> None:
        first, second = self.db.execute(WALK), self.db.execute("SELECT * FROM walked")
        self.other.execute("UPDATE ring SET next = 1")
        for row in itertools.islice(itertools.cycle([1, 2, 3]), 300):
            self.assertEqual(take(first, 1) + take(second, 1), [row, row])
        self.assertEqual(take(second, 600), [1, 2, 3] * 200)
        first.close()
        second.close()
        self.other.execute("UPDATE ring SET next = id % 3 + 1")
        for (row,) in itertools.islice(self.db.execute(WALK), 7):
            self.db.execute("INSERT INTO seen VALUES (?)", (row,))
        self.assertEqual(self.value("SELECT sum(id) FROM seen"), 13)

    def test_a_recursive_query_in_a_transaction_goes_on_beyond_a_gigabyte(self) -> None:
        limit_files(1200 << 20)
        self.addCleanup(limit_files, FILE_BYTES)
        self.db.execute("BEGIN")
        cursor = self.db.execute(f"SELECT id, zeroblob(4000000) FROM ({WALK})")
        self.assertEqual(take(cursor, 3), [1, 2, 3])
        self.db.execute("INSERT INTO seen VALUES (1)")
        self.assertEqual(take(cursor, 300), [1, 2, 3] * 100)
        cursor.close()
        self.db.execute("COMMIT")

    def test_a_scan_keeps_its_snapshot_and_its_schema(self) -> None:
        cursor = self.db.execute("SELECT id + n FROM line")
        rows = take(cursor, 5)
        self.other.executescript(
            f"UPDATE line SET n = 1 WHERE id = {ROWS}; CREATE INDEX by_n ON line (n); ALTER TABLE line ADD more"
        )
        self.assertEqual(rows + take(cursor, ROWS), list(range(1, ROWS + 1)))
        self.other.executescript("UPDATE line SET n = 0 WHERE n; DROP INDEX by_n")

    def test_seeded_statements_between_the_steps_of_scans(self) -> None:
        for seed in range(int(os.environ.get("STREAMS_SEEDS", "3"))):
            dice = random.Random(seed)
            cursors: dict[sqlite3.Cursor, int] = {}
            for _ in range(40):
                action = dice.randrange(6)
                if action == 0 or not cursors:
                    start = dice.randrange(ROWS - 900, ROWS)
                    cursors[self.db.execute("SELECT id FROM line WHERE id >= ?", (start,))] = start
                elif action == 1:
                    ends = ["COMMIT", "ROLLBACK"] if self.db.in_transaction else ["BEGIN", "BEGIN IMMEDIATE"]
                    self.db.execute(dice.choice([*ends, "INSERT INTO seen VALUES (1)", "SELECT 1 FROM seen"])).fetchall()
                elif action == 2:
                    cursors.popitem()[0].close()
                else:
                    cursor, count = dice.choice(list(cursors)), dice.choice([1, 255, 256, 400])
                    self.assertEqual(take(cursor, count), list(range(cursors[cursor], ROWS + 1))[:count], f"seed {seed}")
                    cursors[cursor] += count
            cursors.clear()
            self.db.rollback()

    def test_a_function_runs_queries_for_a_late_row(self) -> None:
        sql = "SELECT rest(id) FROM line WHERE id >= ?"
        self.db.create_function("rest", 1, lambda row: len(self.db.execute(sql, (ROWS,)).fetchall()) if row == 1000 else 0)
        self.assertEqual(take(self.db.execute(sql, (1,)), ROWS + 1), [int(row == 1000) for row in range(1, ROWS + 1)])

    def test_a_function_runs_in_the_step_of_its_row(self) -> None:
        self.db.create_function("regexp", 2, lambda pattern, value: self.note(value), deterministic=True)
        late = "SELECT CASE WHEN id > 5 THEN id REGEXP '' END FROM line"
        self.db.executescript(f"CREATE VIEW late AS {late}; CREATE TEMP VIEW passing AS {late}")
        for sql in late, "SELECT * FROM late", "SELECT * FROM passing":
            self.calls.clear()
            take(self.db.execute(sql), 7)
            self.assertEqual(self.calls, [6, 7, 8], sql)  # Python asks for one more row
        self.db.execute("DROP VIEW late")

    def test_pragmas_and_statistics_as_tables(self) -> None:
        self.db.executescript(
            """CREATE TABLE counted (a PRIMARY KEY, b, c); CREATE INDEX by_both ON counted (b, c);
            INSERT INTO counted SELECT id, id % 2, id % 4 FROM line LIMIT 8; ANALYZE counted"""
        )
        self.assertEqual(
            take(self.db.execute("SELECT stat FROM sqlite_stat1 WHERE tbl = 'counted' ORDER BY idx"), 3), ["8 4 2", "8 1"]
        )
        self.assertEqual(self.value("SELECT file FROM pragma_database_list"), os.path.realpath(PATH))
        for name in "cache_size", "synchronous", "query_only", "busy_timeout":
            self.db.execute(f"PRAGMA {name} = 1")
            self.assertEqual(self.value(f"SELECT * FROM pragma_{name}"), 1, name)

    def test_an_error_comes_at_its_row(self) -> None:
        for row, begin in itertools.product((5, 1000), ("", "BEGIN")):
            self.db.execute(begin)
            cursor = self.db.execute(f"SELECT CASE id WHEN {row} THEN json('wrong' || id) ELSE id END FROM line")
            self.assertEqual(take(cursor, row - 2), list(range(1, row - 1)))
            self.assertRaisesRegex(sqlite3.OperationalError, "malformed JSON", cursor.fetchall)
            self.assertEqual(self.db.in_transaction, bool(begin))
            self.db.rollback()

    def test_an_interrupt_between_steps(self) -> None:
        for sql in WALK, "SELECT id FROM line":
            cursor = self.db.execute(sql)
            take(cursor, 300)
            self.db.interrupt()
            self.assertRaisesRegex(sqlite3.OperationalError, "interrupted", cursor.fetchall)
            self.assertEqual(self.value("SELECT count(*) FROM ring"), 3)

    def test_a_change_evaluates_its_condition_once(self) -> None:
        self.db.create_function("odd_call", 1, lambda value: len(self.calls) % 2 if self.note(value) else 0)
        for sql in (
            "UPDATE ring SET next = 0 WHERE odd_call(id)",
            "DELETE FROM ring WHERE id IN (SELECT id FROM ring WHERE odd_call(id))",
        ):
            self.calls.clear()
            self.assertEqual((self.db.execute(sql).rowcount, self.calls), (2, [1, 2, 3]))


unittest.main()
