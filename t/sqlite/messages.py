"""Counts the messages that a program sends to the cluster: messages.py ADOPTED-FILE

The kernel counts the segments of each socket, and on
the loopback interface each message is one.
"""

from __future__ import annotations

import os
import socket
import sqlite3
import struct
import subprocess
import sys
import time
import unittest
from collections.abc import Callable

PATH = sys.argv.pop(1)
DATA_SEGMENTS_OUT = 156  # the offset in Linux's struct tcp_info
JOIN = "SELECT * FROM item JOIN shelf ON shelf.item = item.id LEFT JOIN room ON room.id = shelf.room ORDER BY 1"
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
            INSERT INTO shelf VALUES (1, 7), (2, 8); INSERT INTO room VALUES (7, 0); CREATE INDEX by_room ON shelf (room, item)"""
        )

    def assert_costs(self, most: int, count: Callable[[], int]) -> None:
        counts = [count()]
        while counts[-1] > most and len(counts) < TRIES:
            counts.append(count())
        self.assertIn(counts[-1], range(1, most + 1), counts)

    def test_a_new_process_opens_and_queries(self) -> None:
        """One more gives its lease back when it ends."""
        for sql in "SELECT name FROM item WHERE id = 1", "SELECT * FROM item":
            self.assert_costs(5, lambda: first_page(sql))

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
