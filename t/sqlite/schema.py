"""The schema as SQLite has it: temporary triggers, edits of sqlite_schema, counters, attached files and large results.

It must pass on files and on adopted files. Most cases compare each statement with a database in memory.

usage: schema.py FILE OTHER_FILE [TEST ...]
"""

import sqlite3
import sys
import unittest

PATH, OTHER = sys.argv[1:3]


def connect(path=PATH):
    return sqlite3.connect(path, timeout=600, isolation_level=None)


def outcome(db, sql):
    try:
        cursor = db.execute(sql)
        return cursor.fetchall(), cursor.rowcount, db.in_transaction
    except sqlite3.Error as error:
        return error.sqlite_errorname, str(error), db.in_transaction


class Schema(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.db, self.memory = connect(), connect(":memory:")
        self.addCleanup(self.db.close)

    def same(self, script):
        """One statement on each line; an indented line continues the last."""
        for sql in script.replace("\n              ", " ").splitlines():
            self.assertEqual(outcome(self.db, sql), outcome(self.memory, sql), sql)

    def test_views_follow_the_columns_of_their_table(self):
        other = connect()
        self.addCleanup(other.close)
        self.same(
            """CREATE TABLE loan (id INTEGER PRIMARY KEY, shelf TEXT, due INT, late INT)
            INSERT INTO loan VALUES (1, 'x', 1, 0), (2, 'y', 0, 1)
            CREATE VIEW loans AS SELECT * FROM loan
            CREATE TEMP VIEW own_loans AS SELECT * FROM loan"""
        )
        queries = ["SELECT * FROM loans", "SELECT id FROM loans WHERE due", "SELECT id FROM own_loans WHERE due"]
        for changes in ([], ["DROP shelf", "ADD note TEXT"], ["ADD fine REAL"], ["DROP note"]):
            self.same("\n".join(f"ALTER TABLE loan {change}" for change in changes))
            self.same("\n".join(queries))
            for sql in queries[:2]:
                self.assertEqual(outcome(other, sql), outcome(self.memory, sql), sql)
        self.same("DROP VIEW loans\nDROP TABLE loan")

    def test_a_temporary_trigger_on_a_stored_table(self):
        self.same(
            """CREATE TABLE node (id INTEGER PRIMARY KEY, path TEXT UNIQUE)
            CREATE TABLE below (node REFERENCES node ON DELETE CASCADE)
            PRAGMA foreign_keys = ON
            CREATE TEMP TABLE undo (what)
            CREATE TEMP TRIGGER added AFTER INSERT ON node BEGIN INSERT INTO undo VALUES ('+' || new.path); END
            CREATE TEMP TRIGGER gone BEFORE DELETE ON main.node BEGIN REPLACE INTO undo VALUES ('-' || old.path); END
            CREATE TEMP TRIGGER orphan AFTER DELETE ON below BEGIN INSERT INTO undo VALUES (old.node); END
            CREATE TEMP TRIGGER gone AFTER UPDATE ON node BEGIN SELECT 1; END
            CREATE TEMP TRIGGER IF NOT EXISTS gone AFTER UPDATE ON node BEGIN SELECT 1; END
            CREATE TEMP TRIGGER wrong INSTEAD OF UPDATE ON node BEGIN SELECT 1; END
            CREATE TEMP TRIGGER wrong AFTER UPDATE ON nothing_known BEGIN SELECT 1; END
            INSERT INTO node VALUES (1, 'a'), (2, 'b')
            INSERT INTO below VALUES (1)
            INSERT INTO node VALUES (3, 'c'), (4, 'a')
            INSERT INTO node VALUES (3, 'c'), (1, 'd')
            INSERT OR FAIL INTO node VALUES (3, 'e'), (1, 'f')
            DELETE FROM node WHERE id = 1
            SELECT changes(), last_insert_rowid()
            SELECT type, name, tbl_name, sql FROM sqlite_temp_master ORDER BY name
            BEGIN
            DELETE FROM node
            DROP TRIGGER added
            INSERT INTO node VALUES (5, 'unseen')
            SELECT * FROM undo ORDER BY 1
            ROLLBACK
            ALTER TABLE node RENAME TO nodes
            INSERT INTO nodes VALUES (6, 'g')
            DROP TRIGGER added
            INSERT INTO nodes VALUES (7, 'unseen')
            SELECT * FROM undo ORDER BY 1
            SELECT * FROM nodes ORDER BY 1"""
        )
        self.assertEqual(connect().execute("DELETE FROM nodes").rowcount, 4)

    def test_a_temporary_trigger_that_changes_stored_tables(self):
        self.same(
            """CREATE TABLE kept (id INTEGER PRIMARY KEY, n)
            CREATE VIEW kept_view AS SELECT * FROM kept
            CREATE TEMP TABLE inbox (id)
            CREATE TEMP TRIGGER keep AFTER INSERT ON inbox BEGIN
              INSERT INTO kept VALUES (new.id, 1) ON CONFLICT DO UPDATE SET n = n + 1; END
            CREATE TEMP TRIGGER through INSTEAD OF INSERT ON kept_view BEGIN INSERT INTO inbox VALUES (new.id); END
            INSERT INTO inbox VALUES (1), (1), (2)
            INSERT INTO kept_view VALUES (2, 0)
            INSERT INTO inbox VALUES (3), ('text')
            SELECT count(*) FROM inbox
            DROP TABLE inbox
            CREATE TEMP TABLE inbox (id)
            INSERT INTO inbox VALUES (4)
            SELECT * FROM kept ORDER BY 1"""
        )

    def test_a_legacy_rename(self):
        for keys in "OFF", "ON":
            self.same(
                f"""CREATE TABLE parent (id INTEGER PRIMARY KEY)
            CREATE TABLE child (id REFERENCES parent)
            CREATE VIEW parents AS SELECT * FROM parent
            PRAGMA foreign_keys = {keys}
            PRAGMA legacy_alter_table = ON
            ALTER TABLE parent RENAME TO parent_old
            CREATE TABLE parent_new (id INTEGER PRIMARY KEY, more)
            BEGIN
            ALTER TABLE parent_new RENAME TO parent
            COMMIT
            SELECT sql FROM sqlite_schema WHERE name IN ('child', 'parents') ORDER BY name
            PRAGMA legacy_alter_table = OFF
            ALTER TABLE parent RENAME TO parent_last
            SELECT sql FROM sqlite_schema WHERE name IN ('child', 'parents') ORDER BY name
            DROP VIEW parents
            DROP TABLE child
            DROP TABLE parent_old
            DROP TABLE parent_last"""
            )

    def test_edits_that_leave_the_rows_as_they_are(self):
        self.same(
            """CREATE TABLE maker (id INTEGER PRIMARY KEY)
            CREATE TABLE part (id INTEGER PRIMARY KEY, maker INT NOT NULL, n CHECK (n > 0), note TEXT DEFAULT 'old', UNIQUE (n))
            CREATE VIEW parts AS SELECT 1
            CREATE TRIGGER one AFTER INSERT ON part BEGIN UPDATE part SET note = note || 1 WHERE id = new.id; END
            CREATE TRIGGER two AFTER INSERT ON part BEGIN UPDATE part SET note = note || 2 WHERE id = new.id; END
            INSERT INTO part (id, maker, n) VALUES (1, 7, 1)
            UPDATE sqlite_schema SET sql = sql
            PRAGMA writable_schema = ON
            BEGIN
            UPDATE sqlite_master SET sql = 'CREATE TABLE part (id INTEGER PRIMARY KEY, maker INTEGER REFERENCES maker,
              n NOT NULL CHECK (n < 100), note TEXT DEFAULT ''new'', UNIQUE (n))' WHERE type = 'table' AND name = 'part'
            UPDATE sqlite_master SET sql = replace(sql, '1', '3') WHERE name IN ('one', 'parts')
            COMMIT
            PRAGMA writable_schema = RESET
            PRAGMA foreign_keys = ON
            INSERT INTO part (id, maker, n) VALUES (2, NULL, -1)
            INSERT INTO part (id, maker, n) VALUES (3, 8, 3)
            INSERT INTO part (id, maker, n) VALUES (4, NULL, NULL)
            INSERT INTO part (id, maker, n) VALUES (5, NULL, 100)
            SELECT * FROM part, parts ORDER BY id
            PRAGMA foreign_key_check(part)
            SELECT sql FROM sqlite_schema WHERE tbl_name IN ('part', 'parts') ORDER BY name
            PRAGMA writable_schema = ON
            DELETE FROM sqlite_schema WHERE name IN ('two', 'parts')
            INSERT INTO sqlite_schema VALUES ('view', 'added', 'added', 0, 'CREATE VIEW added AS SELECT 5')
            PRAGMA writable_schema = RESET
            INSERT INTO part (id, n) VALUES (6, 6) RETURNING id
            SELECT * FROM part, added WHERE id = 6
            SELECT * FROM parts"""
        )

    def test_counters(self):
        self.same(
            """CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT)
            SELECT type, tbl_name, sql FROM sqlite_schema WHERE name = 'sqlite_sequence'
            SELECT * FROM sqlite_sequence
            INSERT INTO counted VALUES (NULL), (NULL), (NULL)
            UPDATE sqlite_sequence SET seq = seq + 100 WHERE name = 'counted'
            INSERT INTO counted DEFAULT VALUES RETURNING id
            DELETE FROM counted WHERE id > 2
            SELECT * FROM sqlite_sequence
            UPDATE sqlite_sequence SET seq = 0
            INSERT INTO counted DEFAULT VALUES RETURNING id
            BEGIN
            DELETE FROM sqlite_sequence
            ROLLBACK
            SELECT * FROM sqlite_sequence
            DELETE FROM sqlite_sequence WHERE name = 'counted'
            SELECT * FROM sqlite_sequence
            DELETE FROM counted
            INSERT INTO counted DEFAULT VALUES RETURNING id
            DELETE FROM counted
            DELETE FROM sqlite_sequence
            INSERT INTO sqlite_sequence (name, seq) VALUES ('counted', 40)
            ALTER TABLE counted RENAME TO recounted
            INSERT INTO recounted DEFAULT VALUES RETURNING id
            SELECT * FROM sqlite_sequence"""
        )

    def test_counters_roll_back(self):
        self.same(
            """CREATE TABLE undone (id INTEGER PRIMARY KEY AUTOINCREMENT, n UNIQUE)
            INSERT INTO undone (n) VALUES (1), (2)
            BEGIN
            INSERT INTO undone (n) VALUES (3), (4)
            ROLLBACK
            SELECT seq FROM sqlite_sequence WHERE name = 'undone'
            INSERT INTO undone (n) VALUES (5), (1)
            INSERT INTO undone (n) VALUES (6) RETURNING id
            BEGIN
            UPDATE sqlite_sequence SET seq = 1000 WHERE name = 'undone'
            INSERT INTO undone (n) VALUES (7) RETURNING id
            INSERT OR ROLLBACK INTO undone (n) VALUES (1)
            SELECT seq FROM sqlite_sequence WHERE name = 'undone'
            INSERT INTO undone (n) VALUES (8) RETURNING id
            INSERT OR FAIL INTO undone (n) VALUES (9), (1)
            INSERT INTO undone (n) VALUES (10)
            SELECT n FROM undone ORDER BY id
            DROP TABLE undone"""
        )

    def test_counters_go_back_to_savepoints_and_behind_explicit_ids(self):
        self.same(
            """CREATE TABLE marked (id INTEGER PRIMARY KEY AUTOINCREMENT, n UNIQUE)
            INSERT INTO marked (n) VALUES (1)
            BEGIN
            INSERT INTO marked VALUES (500, 2)
            ROLLBACK
            INSERT INTO marked (n) VALUES (3) RETURNING id
            SAVEPOINT a
            INSERT INTO marked (n) VALUES (4) RETURNING id
            SAVEPOINT b
            SAVEPOINT c
            INSERT INTO marked VALUES (700, 5)
            INSERT INTO marked (n) VALUES (6) RETURNING id
            RELEASE c
            UPDATE sqlite_sequence SET seq = 900 WHERE name = 'marked'
            ROLLBACK TO b
            INSERT INTO marked (n) VALUES (7) RETURNING id
            ROLLBACK TO b
            SELECT seq FROM sqlite_sequence WHERE name = 'marked'
            ROLLBACK TO a
            INSERT INTO marked VALUES (40, 8)
            SAVEPOINT d
            INSERT INTO marked (n) VALUES (9) RETURNING id
            ROLLBACK TO d
            RELEASE a
            DELETE FROM marked WHERE n = 8
            INSERT INTO marked (n) VALUES (10) RETURNING id
            DROP TABLE marked"""
        )

    def test_an_attached_file_that_cannot_commit_keeps_the_main_one_from_it(self):
        self.db.execute("ATTACH ? AS far", (OTHER,))
        self.memory.execute("ATTACH ':memory:' AS far")
        self.same(
            """PRAGMA foreign_keys = ON
            CREATE TABLE sent (id)
            CREATE TABLE far.tree (id INTEGER PRIMARY KEY, parent REFERENCES tree DEFERRABLE INITIALLY DEFERRED)
            BEGIN
            INSERT INTO sent VALUES (1)
            INSERT INTO far.tree VALUES (1, 2)
            COMMIT
            ROLLBACK
            SAVEPOINT s
            INSERT INTO sent VALUES (2)
            INSERT INTO far.tree VALUES (2, 3)
            RELEASE s
            INSERT INTO far.tree VALUES (3, NULL)
            RELEASE s
            SELECT * FROM sent, tree ORDER BY tree.id
            DROP TABLE tree"""
        )

    def test_the_parts_of_a_full_text_table(self):
        self.same(
            """CREATE VIRTUAL TABLE words USING fts5(a, b)
            INSERT INTO words (rowid, a, b) VALUES (3, 'red lamp', 'old'), (9, 'blue desk', NULL)
            SELECT type, name, sql FROM sqlite_schema WHERE name GLOB 'words*' ORDER BY rowid
            SELECT * FROM words_content
            SELECT id, sz FROM words_docsize JOIN words_content USING (id) WHERE c0 GLOB 'blue*'
            SELECT * FROM words_config
            SELECT * FROM words_data"""
        )

    def test_an_attached_file(self):
        self.db.execute("ATTACH ? AS far", (OTHER,))
        self.memory.execute("ATTACH ':memory:' AS far")
        for db in self.db, self.memory:
            db.create_function("twice", 1, lambda text: text * 2)
        self.same(
            """CREATE TABLE near (id INTEGER PRIMARY KEY, name)
            CREATE TABLE far.item (id INTEGER PRIMARY KEY, name UNIQUE)
            CREATE INDEX far.by_name ON item (name, id)
            CREATE TABLE far.log AS SELECT * FROM near
            CREATE TRIGGER far.logged AFTER INSERT ON item BEGIN INSERT INTO log VALUES (new.id, twice(new.name)); END
            INSERT INTO near VALUES (1, 'a'), (2, 'b')
            INSERT INTO far.item SELECT * FROM near
            INSERT INTO item VALUES (5, 'a')
            INSERT INTO item VALUES (5, 'c')
            SELECT far.name FROM far.item AS far WHERE far.id = 5
            BEGIN IMMEDIATE
            UPDATE far.item SET name = upper(name) WHERE far.item.id > 1 AND id < 5 RETURNING name
            SAVEPOINT s
            DELETE FROM item
            DELETE FROM near
            ROLLBACK TO s
            INSERT INTO near SELECT id + 10, name FROM item
            DETACH far
            COMMIT
            BEGIN
            DELETE FROM near
            DELETE FROM far.log
            INSERT OR ROLLBACK INTO item VALUES (5, 'twice')
            SELECT * FROM near LEFT JOIN item USING (id) ORDER BY id
            SELECT name FROM far.sqlite_schema UNION ALL SELECT name FROM sqlite_schema WHERE name = 'near' ORDER BY 1
            CREATE VIRTUAL TABLE spots USING rtree(id, a, b)
            INSERT INTO spots VALUES (20, 1, 2)
            INSERT INTO far.item SELECT id, 'spot' FROM spots
            SELECT count(*) FROM item
            DELETE FROM log WHERE id = 20
            PRAGMA far.table_info(item)
            PRAGMA far.user_version = 4
            PRAGMA far.user_version
            PRAGMA user_version
            ALTER TABLE item ADD more DEFAULT 7
            SELECT * FROM near JOIN item USING (id) ORDER BY id
            DETACH far
            SELECT * FROM item"""
        )
        self.assertEqual(connect(OTHER).execute("SELECT * FROM log ORDER BY 1").fetchall(), [(1, "aa"), (2, "bb"), (5, "cc")])

    def test_a_function_that_looks_at_the_schema_or_changes_it(self):
        for db in self.db, self.memory:
            db.create_function("run", 1, lambda sql, db=db: repr(db.execute(sql).fetchall()))
        self.same(
            """SELECT run('CREATE TABLE made (a DEFAULT 4)')
            SELECT run('INSERT INTO made DEFAULT VALUES RETURNING a') AS answer
            SELECT run('PRAGMA table_info(made)') FROM made
            SELECT run('wrong')"""
        )

    def test_a_result_that_is_larger_than_a_block(self):
        count = 30_000
        rows = self.db.execute(
            "WITH n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < ?) "
            "SELECT i, printf('%400d', i), i / 2.0, NULL FROM n WHERE i NOT LIKE ''",  # keeps it in the session
            (count,),
        )
        first = rows.fetchmany(count // 2)
        self.db.execute("CREATE TABLE meanwhile (a)")
        self.assertEqual(first + rows.fetchall(), [(i, f"{i:400}", i / 2, None) for i in range(1, count + 1)])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
