"""Counts the messages that a program sends to the cluster: messages.py ADOPTED-FILE

The kernel counts the segments of each socket, and on
the loopback interface each message is one.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import random
import socket
import sqlite3
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable

PATH = sys.argv.pop(1)
DATA_SEGMENTS_OUT = 156  # the offset in Linux's struct tcp_info
JOIN = "SELECT * FROM item JOIN shelf ON shelf.item = item.id LEFT JOIN room ON room.id = shelf.room ORDER BY 1"
# Each has dependent reads, or more than one page. Its parameter is one that no earlier run has had.
DEPENDENT = [
    "SELECT * FROM item JOIN shelf ON shelf.item = item.id JOIN room ON room.id = shelf.room WHERE item.id <> {}",
    "SELECT (SELECT count(*) FROM shelf WHERE room = room.id), (SELECT name FROM item WHERE id = floor) FROM room WHERE id < {}",
    "SELECT * FROM item WHERE id IN (SELECT item FROM shelf WHERE room IN (SELECT id FROM room WHERE floor < {}))",
    "SELECT * FROM placed WHERE floor < {}",
    "SELECT title FROM card WHERE list = 3 AND rank < {} ORDER BY rank",
    "WITH RECURSIVE c(i) AS (SELECT 90 UNION ALL SELECT parent FROM card, c WHERE id = i) SELECT count(*) + {} FROM c",
    "SELECT n, name FROM large JOIN item ON item.id = n % 2 + 1 WHERE large.id = {}",
]
UNUSED = itertools.count(100)
TRIES = 10  # a lease is renewed now and then, so the lowest count is the work's own


def sent() -> int:
    count = 0
    for name in os.listdir("/proc/self/fd"):
        try:
            if int(name) > 2 and os.readlink("/proc/self/fd/" + name).startswith("socket:"):
                with socket.fromfd(int(name), socket.AF_INET, socket.SOCK_STREAM) as copy:
                    count += struct.unpack_from(
                        "I", copy.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256), DATA_SEGMENTS_OUT
                    )[0]
        except OSError:
            continue  # no TCP socket
    return count


def cost(work: Callable[[], object]) -> int:
    before = sent()
    work()
    return sent() - before


def page(*queries: str) -> None:
    """What a web server does for each request."""
    db = sqlite3.connect(PATH)
    db.executescript("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA foreign_keys = ON")
    for sql in queries:
        db.execute(sql).fetchall()
    db.close()


def first_page(*queries: str) -> int:
    return int(subprocess.check_output([sys.executable, __file__, PATH, "--page", *queries]))


class Messages(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        sqlite3.connect(PATH).executescript(
            """CREATE TABLE item (id INTEGER PRIMARY KEY, name UNIQUE); CREATE TABLE shelf (item, room);
            CREATE TABLE room (id INTEGER PRIMARY KEY, floor); INSERT INTO item VALUES (1, 'lamp'), (2, 'desk');
            INSERT INTO shelf VALUES (1, 7), (2, 8); INSERT INTO room VALUES (7, 0); CREATE INDEX by_room ON shelf (room, item);
            CREATE VIEW placed AS SELECT item, floor FROM shelf JOIN room ON room.id = room;
            CREATE TABLE card (id INTEGER PRIMARY KEY, list, rank, parent, title); CREATE INDEX by_list ON card (list);
            INSERT INTO card SELECT id, id % 4, -id, id / 2, 'card ' || id FROM large WHERE id <= 100"""
        )

    def assert_costs(self, most: int, count: Callable[[], int], tries: int = TRIES) -> None:
        counts = [count()]
        while counts[-1] > most and len(counts) < tries:
            counts.append(count())
        self.assertIn(counts[-1], range(1, most + 1), counts)

    def test_a_new_process_opens_and_queries(self) -> None:
        """One more gives its lease back when it ends."""
        for sql in "SELECT name FROM item WHERE id = 1", "SELECT * FROM item":
            self.assert_costs(5, lambda: first_page(sql))

    def test_begin_immediate_adds_no_message_to_a_join(self) -> None:
        db = sqlite3.connect(PATH, isolation_level=None)

        def join() -> int:
            with db:
                db.execute("BEGIN IMMEDIATE")
                return cost(lambda: db.execute("SELECT sum(n) FROM card CROSS JOIN large ON large.id = -7 * rank").fetchall())

        self.assert_costs(15, join)

    def test_a_transaction_fetches_a_small_table_once(self) -> None:
        queries = [f"SELECT title FROM card WHERE id = {1 + n % 5}" for n in range(40)]
        self.assert_costs(8, lambda: cost(lambda: page("BEGIN", *queries)))

    def test_rowids_add_no_messages_for_each_row(self) -> None:
        """Each INSERT looks its key up. The others are for the lock, timestamps and the commit."""
        db = sqlite3.connect(PATH)
        db.execute("CREATE TABLE tag (name PRIMARY KEY)")

        def insert() -> None:
            subprocess.check_call(["sqlite3", "-cmd", ".timeout 60000", PATH, f"INSERT INTO tag VALUES ({next(UNUSED)})"])
            with db:
                db.executemany("INSERT INTO tag VALUES (?)", [(f"t{n}",) for n in itertools.islice(names, 20)])

        names = itertools.count()
        self.assert_costs(20 + 20, lambda: cost(insert))
        self.assertEqual(db.execute("SELECT max(rowid) - count(*) FROM tag").fetchall(), [(0,)])

    def test_no_table_is_sampled_for_a_page(self) -> None:
        """One message brings all statistics. The file has had the table `large` since before it was adopted."""
        queries = [
            "SELECT id FROM item WHERE name > 'e'",
            "SELECT id FROM large WHERE n > 1498",
            "SELECT item FROM shelf WHERE room = 7",
        ]
        for count in 1, 2, 3:
            self.assert_costs(4 + 2 * count, lambda: first_page(*queries[:count]))

    def test_a_database_that_was_closed_opens_as_cheaply(self) -> None:
        def later() -> int:
            time.sleep(3.5)
            return cost(lambda: page(JOIN))

        page(JOIN)
        self.assert_costs(6, later)

    def test_a_table_that_turns_out_large_is_sampled_for_later_programs(self) -> None:
        def stored() -> int:
            return subprocess.check_output(["ddb-oracle", "get", "--prefix", "database/"]).count(b"/statistics/")

        script = "CREATE TABLE grown (a, b); CREATE INDEX by_a ON grown (a); INSERT INTO grown SELECT id, n FROM large"
        subprocess.run(["sqlite3", PATH, script], check=True)
        before = stored()
        first_page("SELECT b FROM grown WHERE a = 5")
        self.assertEqual(stored(), before)
        first_page("SELECT a FROM grown WHERE b = 5")
        self.assertEqual(stored(), before + 2)

    def test_a_later_page_pays_for_its_query_alone(self) -> None:
        for sql in (
            "SELECT * FROM item",
            "SELECT count(*) FROM item",
            "SELECT id FROM item WHERE name = 'lamp'",
            JOIN,
            "SELECT (SELECT max(floor + 1) FROM room), * FROM item, shelf ORDER BY name || room",
            "PRAGMA user_version",
        ):
            with self.subTest(sql):
                self.assert_costs(2, lambda: cost(lambda: page(sql)))

    def test_a_first_run_with_dependent_reads_takes_two(self) -> None:
        for sql in DEPENDENT:
            with self.subTest(sql):
                self.assert_costs(6, lambda: first_page(sql.format(next(UNUSED))))
                self.assert_costs(2, lambda: cost(lambda: page(sql.format(next(UNUSED)))))
        self.assert_costs(4 + 2 * len(DEPENDENT), lambda: first_page(*(sql.format(next(UNUSED)) for sql in DEPENDENT)))

    def test_so_it_does_after_a_change_and_in_a_transaction(self) -> None:
        db = sqlite3.connect(PATH, isolation_level=None)

        def after_change(sql: str) -> int:
            db.execute("UPDATE card SET title = ? WHERE id = 3", (next(UNUSED),))
            return cost(lambda: db.execute(sql.format(next(UNUSED))).fetchall())

        for sql in DEPENDENT:
            with self.subTest(sql):
                self.assert_costs(2, lambda: after_change(sql))
                self.assert_costs(6, lambda: first_page("BEGIN", sql.format(next(UNUSED)), "COMMIT"))

    def test_a_larger_table_is_copied_once_its_dependent_reads_have_cost_more(self) -> None:
        """TC4."""
        db = sqlite3.connect(PATH)

        def chain() -> int:
            sql = "SELECT c.n FROM large a, large b, large c WHERE a.id = ? AND b.id = a.n + 1 AND c.id = b.n + 1"
            start = next(UNUSED)
            return cost(lambda: self.assertEqual(db.execute(sql, (start,)).fetchall(), [(start + 2,)]))

        for _ in range(20):
            chain()
        # A copy is due after 16 runs. On a busy machine, late changes drop it for 16 more.
        self.assert_costs(2, chain, tries=20 * TRIES)

    def test_copies_answer_as_a_file_does(self) -> None:
        """TC1, TC3. One connection changes rows and indexes, while another reads the present and a third an older snapshot."""
        dice = random.Random(1)
        queries = [
            "SELECT a.k, b.v FROM kv a JOIN kv b ON b.k = a.v % 40 WHERE a.k > ? ORDER BY 1 DESC",
            "SELECT v % 3, count(*), min(k), (SELECT max(v) FROM kv) FROM kv WHERE v <> ? GROUP BY 1 ORDER BY 1",
            "SELECT k FROM kv WHERE v IN (SELECT k FROM kv WHERE k <= ?) ORDER BY v DESC, k LIMIT 5",
            "SELECT k, (SELECT sum(k) FROM kv i WHERE i.v = o.k) FROM kv o WHERE k < ? ORDER BY k DESC LIMIT 7",
        ]
        with tempfile.TemporaryDirectory() as directory:
            sqlite3.connect(directory + "/file.db").execute("PRAGMA journal_mode = WAL")
            writer, reader, older = (
                [sqlite3.connect(path, isolation_level=None) for path in (directory + "/file.db", PATH)] for _ in range(3)
            )

            def run(pair: list[sqlite3.Connection], sql: str, *parameters: int) -> None:
                self.assertEqual(*(db.execute(sql, parameters).fetchall() for db in pair), sql)

            run(writer, "CREATE TABLE kv (k INTEGER PRIMARY KEY, v)")
            for round_number in range(12):
                if round_number % 4 == 2:
                    run(writer, "DROP INDEX by_v" if round_number == 6 else "CREATE INDEX by_v ON kv (v)")
                run(older, "BEGIN")
                for _ in range(5):
                    run(older, dice.choice(queries), dice.randrange(40))
                    run(writer, "REPLACE INTO kv VALUES (?1, ?2), (?2, ?1 + 1)", dice.randrange(40), dice.randrange(40))
                    run(writer, "DELETE FROM kv WHERE k = ?", dice.randrange(40))
                    run(reader, dice.choice(queries), dice.randrange(40))
                run(older, "COMMIT")

    def test_only_what_a_copy_has_answered_is_in_the_read_set(self) -> None:
        """TC2."""
        one, other = (sqlite3.connect(PATH, isolation_level=None) for _ in range(2))
        for changed, is_conflict in (41, False), (20, True):
            one.execute("BEGIN")
            one.execute("SELECT b.title FROM card a JOIN card b ON b.id = a.parent WHERE a.id = 40").fetchall()
            other.execute("UPDATE card SET title = title || '!' WHERE id = ?", (changed,))
            with self.assertRaisesRegex(sqlite3.OperationalError, "locked") if is_conflict else contextlib.nullcontext():
                one.execute("UPDATE card SET title = 'seen' WHERE id = 99")
            one.execute("ROLLBACK" if is_conflict else "COMMIT")

    def test_reads_that_are_sent_ahead_are_of_the_present(self) -> None:
        db = sqlite3.connect(PATH, isolation_level=None)
        for room in range(10, 15):
            db.execute("INSERT INTO room VALUES (?1, ?1)", (room,))
            db.execute("UPDATE shelf SET room = ? WHERE item = 2", (room,))
            for floor in 1, 2:
                db.execute("UPDATE room SET floor = ?", (floor,))
                self.assertEqual(db.execute(JOIN).fetchall(), [(1, "lamp", 1, 7, 7, floor), (2, "desk", 2, room, room, floor)])

    def test_a_commit_gives_the_write_lock_back_before_it_returns(self) -> None:
        db = sqlite3.connect(PATH, isolation_level=None)

        def total() -> int:
            db.execute("UPDATE item SET name = name WHERE id = 1")
            return 1 + cost(lambda: time.sleep(0.1))

        self.assert_costs(1, total)

    def test_an_idle_program_only_renews_its_lease(self) -> None:
        db = sqlite3.connect(PATH)
        db.execute("SELECT * FROM item").fetchall()
        self.assert_costs(3, lambda: cost(lambda: time.sleep(4.5)))


if sys.argv[1:2] == ["--page"]:
    print(cost(lambda: page(*sys.argv[2:])))
else:
    unittest.main()
