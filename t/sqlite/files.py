"""What surrounds the SQL of a file: its PRAGMAs, URIs and controls, ATTACH from other databases, and a program's collations.

It must pass on a file and on an adopted file.

usage: files.py FILE [TEST ...]
"""

import ctypes as c
import sqlite3
import sys
import unittest

from capi import Database, lib

PATH = sys.argv[1]


def outcome(db, sql):
    try:
        cursor = db.execute(sql)
        return cursor.fetchall(), cursor.rowcount, db.in_transaction
    except sqlite3.Error as error:
        return error.sqlite_errorname, str(error), db.in_transaction


def value(db, sql):
    return db.execute(sql).fetchall()[0][0]


def backwards(a, b):
    return (a.lower() < b.lower()) - (a.lower() > b.lower())


class Files(unittest.TestCase):
    def connect(self, path=PATH, timeout=600):
        db = sqlite3.connect(path, timeout=timeout, isolation_level=None, uri=True)
        self.addCleanup(db.close)
        return db

    def same(self, db, model, script):
        for sql in script.splitlines():
            with self.subTest(sql.strip()):
                self.assertEqual(outcome(db, sql), outcome(model, sql))

    def test_page_count_follows_the_data(self):
        db, other = self.connect(), self.connect()
        db.execute("CREATE TABLE cache (id INTEGER PRIMARY KEY, body)")
        size = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_page_size, pragma_freelist_count"
        empty = value(db, size)
        for sql, expected in (
            ("WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT 20) INSERT INTO cache SELECT i, zeroblob(5e4) FROM n", 1e6),
            ("UPDATE cache SET body = NULL WHERE id > 15", 7.5e5),
            ("CREATE TABLE other_cache AS SELECT * FROM cache", 1.5e6),
            ("DELETE FROM cache", 7.5e5),
            ("DROP TABLE other_cache", 0),
        ):
            other.execute(sql)
            self.assertAlmostEqual(value(db, size) - empty, expected, delta=1e5, msg=sql)
        self.assertEqual(value(db, "PRAGMA page_count"), value(db, "SELECT * FROM pragma_page_count"))

    def test_stored_pragmas(self):
        for script, expected in (
            ("CREATE TABLE kept (a); PRAGMA page_size = 8192; PRAGMA auto_vacuum = 1", ["delete", 4096, 0]),
            ("PRAGMA page_size = 7; PRAGMA page_size = 8192; PRAGMA auto_vacuum = FULL; VACUUM", ["delete", 8192, 1]),
            ("PRAGMA auto_vacuum = 2; PRAGMA journal_mode = WAL", ["wal", 8192, 2]),
            ("PRAGMA page_size = 1024; VACUUM; PRAGMA auto_vacuum = 0", ["wal", 8192, 2]),
            ("PRAGMA journal_mode = TRUNCATE", ["delete", 8192, 2]),
        ):
            self.connect().executescript(script)
            db = self.connect()
            self.assertEqual([value(db, "PRAGMA " + name) for name in ("journal_mode", "page_size", "auto_vacuum")], expected)
            self.doCleanups()

    def test_exclusive_locking_mode(self):
        other = self.connect(timeout=0)
        other.execute("CREATE TABLE once (a)")
        for first, last in ("INSERT INTO once VALUES (1)", None), ("BEGIN EXCLUSIVE; COMMIT", "PRAGMA locking_mode = NORMAL"):
            db = self.connect()
            self.assertEqual(value(db, "PRAGMA locking_mode = EXCLUSIVE"), "exclusive")
            db.executescript(first + "; SELECT * FROM once")
            self.assertEqual(outcome(other, "DELETE FROM once")[0], "SQLITE_BUSY")
            db.execute("INSERT INTO once VALUES (2)")
            db.executescript(last + "; SELECT * FROM once") if last else db.close()
            self.connect().execute("DELETE FROM once")

    def test_bad_uris(self):
        for query, message in ("mode=readonly", "access mode"), ("cache=on", "cache mode"), ("vfs=none", "no such vfs"):
            self.assertRaisesRegex(sqlite3.Error, message, self.connect, f"file:{PATH}?{query}")
            self.assertRaisesRegex(sqlite3.Error, message, self.connect().execute, f"ATTACH 'file:{PATH}?{query}' AS a")

    def test_states_of_the_c_interface(self):
        db, other = Database(PATH), self.connect()
        db.execute("CREATE TABLE state (a); INSERT INTO state VALUES (1), (2)")
        versions = []
        for change in str, str, other.execute, db.execute:
            change("UPDATE state SET a = a + 1")
            db.execute("SELECT * FROM state")
            number = c.c_uint()
            self.assertEqual(db.call("file_control", b"main", 35, c.byref(number)), 0)  # SQLITE_FCNTL_DATA_VERSION
            versions.append(number.value)
        self.assertEqual([a == b for a, b in zip(versions, versions[1:])], [True, False, False])
        for sql, state in ("SELECT 1", 0), ("SELECT * FROM state", 1), ("DELETE FROM state RETURNING a", 2):
            statement = db.prepare(sql)
            lib.sqlite3_step(statement)
            self.assertEqual(db.call("txn_state", None), state)
            lib.sqlite3_finalize(statement)
            self.assertEqual(db.call("txn_state", None), 0)
        db.call("close")

    def test_triggers_set_counters(self):
        self.same(
            self.connect(),
            self.connect(":memory:"),
            """CREATE TABLE d (id INTEGER PRIMARY KEY AUTOINCREMENT)
            CREATE TABLE e (n CHECK (n > 0))
            CREATE TRIGGER down AFTER DELETE ON d BEGIN UPDATE sqlite_sequence SET seq = sqlite_sequence.seq - 1; END
            CREATE TRIGGER gone AFTER INSERT ON e BEGIN DELETE FROM sqlite_sequence WHERE name = 'd'; END
            CREATE TRIGGER anew AFTER DELETE ON e BEGIN INSERT INTO sqlite_sequence (seq, name) VALUES (old.n, 'd'); END
            INSERT INTO d VALUES (1), (2), (3), (4)
            DELETE FROM d WHERE id > 2
            INSERT INTO d VALUES (NULL) RETURNING id
            BEGIN
            DELETE FROM d
            ROLLBACK
            INSERT INTO e VALUES (1), (0)
            SELECT * FROM sqlite_sequence
            INSERT INTO e VALUES (70)
            SELECT * FROM sqlite_sequence
            DELETE FROM e
            INSERT INTO d VALUES (NULL) RETURNING id""",
        )

    def test_a_column_with_the_programs_collation(self):
        db, model = self.connect(), self.connect(":memory:")
        for one in db, model:
            one.create_collation("backwards", backwards)
        self.same(
            db,
            model,
            """CREATE TABLE tag (id INTEGER PRIMARY KEY, name TEXT COLLATE backwards, n)
            CREATE TABLE unknown (name COLLATE klingon)
            INSERT INTO tag (name) VALUES ('B'), ('a'), ('b'), ('c'), (NULL)
            CREATE INDEX by_n ON tag (n + 1)
            SELECT id FROM tag ORDER BY name, id LIMIT 3
            SELECT min(name), max(name), count(DISTINCT name) FROM tag
            SELECT count(*) FROM tag GROUP BY name
            SELECT count(*) FROM tag WHERE name = 'b'
            SELECT id FROM tag WHERE name > 'b' OR name IN ('C', 'x') OR name IS NULL
            SELECT id FROM tag WHERE name = 'b' COLLATE BINARY
            SELECT a.id, b.id FROM tag a JOIN tag b USING (name) ORDER BY 1, 2
            SELECT id FROM tag WHERE name IN (SELECT name FROM tag WHERE id = 1)
            CREATE TRIGGER named AFTER UPDATE ON tag WHEN new.name = 'A' BEGIN SELECT RAISE(ABORT, 'a'); END
            UPDATE tag SET n = 1 WHERE id = 2 AND name = 'A'
            UPDATE tag SET n = 1 WHERE name = 'b'
            DROP TRIGGER named
            ALTER TABLE tag RENAME name TO label
            ALTER TABLE tag ADD other COLLATE "Backwards" DEFAULT 'x'
            DELETE FROM tag WHERE other = 'X' AND label < 'B'
            SELECT * FROM tag""",
        )
        without, copy = self.connect(), self.connect(":memory:")
        db.backup(copy)
        db.execute("VACUUM INTO ?", [PATH + "-vacuumed"])
        self.same(without, copy, "INSERT INTO tag (label) VALUES ('z')\nSELECT * FROM tag\nSELECT * FROM tag ORDER BY label")
        db.execute("DROP TABLE tag")

    def test_attach_from_another_database(self):
        db, model = self.connect(":memory:"), self.connect(":memory:")
        for one, path in (db, PATH), (model, ":memory:"):
            one.create_function("twice", 1, lambda a: 2 * a)
            one.execute("ATTACH ? AS app", [path])
        self.same(
            db,
            model,
            """PRAGMA foreign_keys = ON
            CREATE TABLE app.item(id INTEGER PRIMARY KEY, name UNIQUE DEFAULT 0, up REFERENCES item DEFERRABLE INITIALLY DEFERRED)
            CREATE INDEX app.by_up ON item (up)
            INSERT INTO item DEFAULT VALUES
            INSERT INTO app.item (name) VALUES ('y'), ('z') RETURNING id
            SELECT last_insert_rowid()
            INSERT INTO app.item (name) VALUES ('y')
            CREATE TABLE near AS SELECT id + 10 AS id, upper(name) AS name FROM app.item
            INSERT INTO item (id, name) SELECT * FROM near
            SELECT item.name, twice(id) FROM item ORDER BY id
            SELECT app.item.name FROM near JOIN app.item ON app.item.id = near.id ORDER BY 1
            WITH item AS (SELECT 5) SELECT * FROM item, near n, app.item i WHERE i.id = n.id ORDER BY 2
            SELECT name FROM sqlite_schema UNION SELECT name FROM app.sqlite_schema WHERE tbl_name = 'item'
            PRAGMA app.table_info(item)
            BEGIN
            DELETE FROM near WHERE id IN (SELECT max(id) FROM item)
            SAVEPOINT s
            UPDATE item SET up = 99
            COMMIT
            DETACH app
            ROLLBACK TO s
            DELETE FROM item WHERE id = 1
            COMMIT
            BEGIN IMMEDIATE
            DELETE FROM near
            DELETE FROM app.item WHERE id = 2
            INSERT OR ROLLBACK INTO item (name) VALUES ('z')
            ALTER TABLE app.item ADD more
            VACUUM
            SELECT * FROM item LEFT JOIN near USING (id) ORDER BY id
            PRAGMA query_only = ON
            DELETE FROM item
            PRAGMA query_only = OFF
            BEGIN
            UPDATE item SET up = 99""",
        )
        self.assertRaises(sqlite3.IntegrityError, db.commit)
        db.rollback()
        self.assertTrue(db.execute("PRAGMA database_list").fetchall()[-1][2].endswith(PATH))
        db.set_authorizer(
            lambda action, *_: int(action not in (sqlite3.SQLITE_SELECT, sqlite3.SQLITE_READ, sqlite3.SQLITE_FUNCTION))
        )
        self.assertEqual(outcome(db, "DELETE FROM app.item")[0], "SQLITE_AUTH")
        script = Database(PATH + "-near")
        self.assertEqual(script.execute(f"ATTACH '{PATH}' AS a; SELECT count(*) FROM a.item; DETACH a"), (0, [[b"5"]]))
        self.assertEqual((script.execute("SELECT * FROM a.item")[0], script.call("close")), (1, 0))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
