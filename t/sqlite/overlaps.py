"""Writers that overlap, and other cases that a file does not have: overlaps.py ADOPTED-FILE"""
import sqlite3
import subprocess
import sys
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

    def test_a_refused_commit_is_not_repeated(self):
        self.one.executescript("""PRAGMA foreign_keys = ON; CREATE TABLE parent (id INTEGER PRIMARY KEY);
            CREATE TABLE child (up REFERENCES parent DEFERRABLE INITIALLY DEFERRED); CREATE TABLE seen (a);
            INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1);
            BEGIN; SELECT * FROM seen WHERE a + 1 = 0; DELETE FROM parent""")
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


unittest.main()
