"""Writers that overlap, and other cases that a file does not have: overlaps.py ADOPTED-FILE"""

import os
import resource
import sqlite3
import subprocess
import sys
import threading
import unittest

PATH = sys.argv.pop(1)


def connect():
    return sqlite3.connect(PATH, timeout=600, isolation_level=None)


class Overlaps(unittest.TestCase):
    def setUp(self):
        self.one, self.other = connect(), connect()

    def assert_commit_is_busy(self):
        with self.assertRaises(sqlite3.OperationalError) as caught:
            self.one.execute("COMMIT")
        self.assertEqual(caught.exception.sqlite_errorname, "SQLITE_BUSY_SNAPSHOT")
        self.one.execute("ROLLBACK")

    @unittest.skipUnless(os.environ.get("OVERLAPS_LARGE"), "it writes a gigabyte: set OVERLAPS_LARGE")
    def test_an_endless_query_in_a_transaction_makes_way_after_a_gigabyte(self) -> None:
        resource.setrlimit(resource.RLIMIT_FSIZE, (2 << 30, 2 << 30))  # a fault is not to fill the disk
        self.one.executescript("CREATE TABLE seed (i); BEGIN; INSERT INTO seed VALUES (1)")
        rows = self.one.execute(
            "WITH c(i) AS (SELECT i FROM seed UNION ALL SELECT i + 1 FROM c) SELECT i, zeroblob(1 << 22) FROM c"
        )
        self.one.execute("COMMIT")
        self.assertEqual([next(rows)[0] for _ in range(200)], list(range(1, 201)))
        self.assertRaisesRegex(sqlite3.OperationalError, "give it a LIMIT", sum, (row[0] for row in rows))

    def test_a_repeated_transaction_keeps_its_rowids(self):
        self.one.executescript("CREATE TABLE job (id INTEGER PRIMARY KEY, done); BEGIN; SELECT * FROM job WHERE done")
        rowid = self.one.execute("INSERT INTO job (done) VALUES (0)").lastrowid
        self.other.execute("INSERT INTO job (done) VALUES (NULL)")
        self.one.execute("COMMIT")
        self.assertEqual(self.other.execute("SELECT id FROM job WHERE done = 0").fetchall(), [(rowid,)])
        self.assertEqual(self.one.total_changes, 1)

    def test_a_rowid_that_another_program_takes_ends_the_transaction(self):
        self.one.executescript("CREATE TABLE taken (id INTEGER PRIMARY KEY, who); BEGIN")
        rowid = self.one.execute("INSERT INTO taken (who) VALUES ('one')").lastrowid
        subprocess.run(["sqlite3", PATH, f"INSERT INTO taken VALUES ({rowid}, 'other')"], check=True)
        self.assert_commit_is_busy()
        self.assertEqual(self.one.execute("SELECT who FROM taken").fetchall(), [("other",)])

    def test_a_change_whose_rows_are_being_read_runs_again_after_a_conflict(self):
        self.one.executescript("CREATE TABLE queue (id INTEGER PRIMARY KEY); INSERT INTO queue VALUES (1), (2)")
        rows = self.one.execute("DELETE FROM queue RETURNING id")
        self.other.execute("INSERT INTO queue VALUES (3)")
        self.assertEqual((rows.fetchall(), self.one.total_changes), ([(1,), (2,), (3,)], 5))

    def test_it_fails_if_it_has_shown_other_rows(self):
        self.one.executescript("CREATE TABLE line (id INTEGER PRIMARY KEY); INSERT INTO line VALUES (1), (2)")
        rows = self.one.execute("DELETE FROM line RETURNING id")
        self.other.execute("INSERT INTO line VALUES (0)")
        self.assertRaisesRegex(sqlite3.OperationalError, "locked", rows.fetchall)
        self.assertEqual(self.one.execute("SELECT count(*) FROM line").fetchall(), [(3,)])

    def test_a_refused_commit_is_not_repeated(self):
        self.one.executescript(
            """PRAGMA foreign_keys = ON; CREATE TABLE parent (id INTEGER PRIMARY KEY);
            CREATE TABLE child (up REFERENCES parent DEFERRABLE INITIALLY DEFERRED); CREATE TABLE seen (a);
            INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1);
            BEGIN; SELECT * FROM seen WHERE a + 1 = 0; DELETE FROM parent"""
        )
        self.assertRaises(sqlite3.IntegrityError, self.one.execute, "COMMIT")
        self.one.execute("INSERT INTO parent VALUES (1)")
        self.other.executescript("DELETE FROM child; INSERT INTO seen VALUES (1)")
        self.one.execute("COMMIT")
        self.assertEqual(self.other.execute("SELECT id FROM parent").fetchall(), [(1,)])

    def test_a_blob_does_not_overwrite_a_newer_value(self):
        self.one.executescript("CREATE TABLE bytes (b); INSERT INTO bytes VALUES (x'0000')")
        with self.one.blobopen("bytes", "b", 1) as blob:
            self.other.execute("UPDATE bytes SET b = x'0102'")
            self.assertRaises(sqlite3.OperationalError, blob.write, b"a")
        self.assertEqual(self.one.execute("SELECT b FROM bytes").fetchall(), [(b"\1\2",)])

    def test_a_callback_of_an_attached_database_cannot_write_astray(self):
        self.one.executescript("ATTACH ':memory:' AS aux; CREATE TABLE aux.far AS SELECT 1")
        self.one.create_function("create_table", 0, lambda: self.one.execute("CREATE TABLE astray (a)").rowcount)
        self.assertRaises(sqlite3.OperationalError, self.one.execute, "SELECT create_table() FROM aux.far")

    def test_a_module_writes_after_its_snapshot_is_outdated(self):
        self.one.executescript(
            """CREATE TABLE aside (a); CREATE VIRTUAL TABLE words USING fts4(a);
            BEGIN; INSERT INTO aside VALUES (1); SELECT * FROM aside"""
        )
        self.other.execute("INSERT INTO words VALUES ('all other')")
        self.one.execute("INSERT INTO words VALUES ('all one')")
        self.one.execute("COMMIT")
        self.other.execute("INSERT INTO words (words) VALUES ('integrity-check')")
        self.assertEqual(self.other.execute("SELECT count(*) FROM aside, words WHERE words MATCH 'all'").fetchall(), [(2,)])

    def test_a_search_that_is_outdated_ends_the_transaction(self):
        self.one.executescript("CREATE VIRTUAL TABLE free USING rtree(id, a, b); BEGIN; SELECT * FROM free WHERE a < 5")
        self.other.execute("INSERT INTO free VALUES (1, 1, 2)")
        with self.assertRaises(sqlite3.OperationalError) as caught:
            self.one.execute("INSERT INTO free VALUES (2, 1, 2)")
        self.assertEqual(caught.exception.sqlite_errorname, "SQLITE_BUSY_SNAPSHOT")
        self.assert_commit_is_busy()
        self.assertEqual(self.one.execute("SELECT id FROM free").fetchall(), [(1,)])

    def test_who_waits_for_a_virtual_table_gives_up_its_rows(self):
        self.one.executescript(
            """CREATE TABLE counter (id INTEGER PRIMARY KEY, n); INSERT INTO counter VALUES (1, 0);
            CREATE VIRTUAL TABLE crossed USING rtree(id, a, b); BEGIN; UPDATE counter SET n = n + 1"""
        )
        locked = threading.Event()

        def in_the_other_order():
            db = connect()
            db.executescript("BEGIN; INSERT INTO crossed VALUES (1, 1, 2)")
            locked.set()
            db.execute("UPDATE counter SET n = n + 1")
            db.execute("COMMIT")

        other = threading.Thread(target=in_the_other_order)
        other.start()
        locked.wait()
        self.one.execute("INSERT INTO crossed VALUES (2, 1, 2)")
        self.one.execute("COMMIT")
        other.join()
        self.assertEqual(self.one.execute("SELECT n, count(*) FROM counter, crossed").fetchall(), [(2, 2)])

    def test_a_module_that_draws_an_id_replaces_no_row(self):
        self.one.execute("CREATE VIRTUAL TABLE drawn USING rtree(id, a, b)")
        rowid = self.one.execute("INSERT INTO drawn VALUES (NULL, 1, 2)").lastrowid
        subprocess.run(["sqlite3", PATH, f"INSERT INTO drawn VALUES ({rowid + 1}, 3, 4)"], check=True)
        self.assertGreater(self.one.execute("INSERT INTO drawn VALUES (NULL, 5, 6)").lastrowid, rowid + 1)


unittest.main()
