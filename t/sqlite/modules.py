"""Virtual tables of rtree, fts4 and a program's module. It must pass on a file and on an adopted file.

usage: modules.py FILE tally.so [TEST ...]
"""

import concurrent.futures
import ctypes
import multiprocessing
import random
import sqlite3
import sys
import unittest

import capi

PATH, TALLY = sys.argv[1:3]
WORDS = "red blue green lamp desk chair old new".split()


def connect(path=PATH, **options):
    return sqlite3.connect(path, timeout=600, isolation_level=None, **options)


def write_beside_others(number):
    """Alone, and as the second change of a transaction."""
    db = connect()
    for i in range(number * 100, number * 100 + 20):
        if i % 2:
            db.executescript(f"BEGIN; INSERT INTO shared_log VALUES ({i})")
        db.execute("INSERT INTO shared_words (docid, body) VALUES (?, ?)", (i, f"word{i} all"))
        db.execute("INSERT INTO shared_boxes VALUES (?1, ?1, ?1 + 1)", (i,))
        if i % 2:
            db.execute("COMMIT")


class Modules(unittest.TestCase):
    def setUp(self):
        self.db = connect()
        self.addCleanup(self.db.close)

    def rows(self, sql, *values):
        return self.db.execute(sql, values).fetchall()

    def names(self, stem):
        return sorted(
            name for name, in self.rows("SELECT name FROM sqlite_schema WHERE type = 'table' AND name GLOB ?", stem + "*")
        )

    def same_as_in_memory(self, create, statements):
        """Compares rows, counts and errors."""

        def outcome(db, sql, values):
            try:
                cursor = db.execute(sql, values)
                return cursor.fetchall(), cursor.rowcount, db.in_transaction
            except sqlite3.Error as error:
                return error.sqlite_errorname, str(error), db.in_transaction

        memory = connect(":memory:")
        for sql, *values in [(create,), *statements]:
            self.assertEqual(outcome(self.db, sql, values), outcome(memory, sql, values), (sql, values))

    def seeded(self, count, choose):
        seeds = random.Random(7)
        controls = "BEGIN", "BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s", "RELEASE s"
        return [(seeds.choice(controls),) if seeds.random() < 0.1 else choose(seeds) for _ in range(count)] + [("COMMIT",)]

    def test_an_rtree_answers_as_in_memory(self):
        def choose(seeds):
            key, x = seeds.randrange(400), seeds.randrange(1000)
            many = "WITH n(i) AS (VALUES (0) UNION ALL SELECT i + 1 FROM n WHERE i < 15) "
            return seeds.choice(
                [
                    (many + "INSERT OR REPLACE INTO box SELECT ?1 + i, ?2 + i, ?2 + 30, i, 99, 'many' FROM n", key, x),
                    (
                        f"INSERT OR {seeds.choice(['ABORT', 'IGNORE', 'FAIL', 'ROLLBACK'])} INTO box "
                        "VALUES (?1 + 400, 1, 2, 1, 2, ''), (?1, ?2, 900, 0, 1, '')",
                        key,
                        x,
                    ),
                    ("UPDATE box SET high = high + 5, label = ? WHERE id = ?", str(x), key),
                    ("DELETE FROM box WHERE low >= ?1 AND high <= ?1 + 35", x),
                    ("SELECT * FROM box WHERE low <= ?1 + 50 AND high >= ?1 ORDER BY id", x),
                ]
            )

        self.same_as_in_memory(
            "CREATE VIRTUAL TABLE box USING rtree(id, low, high, bottom, top, +label)", self.seeded(250, choose)
        )
        self.assertGreater(self.rows("SELECT count(*) FROM box_node")[0][0], 3)

    def test_fts4_answers_as_in_memory(self):
        def choose(seeds):
            key, text, word = seeds.randrange(60), " ".join(seeds.choices(WORDS, k=5)), seeds.choice(WORDS)
            return seeds.choice(
                [
                    ("INSERT INTO page (docid, body) VALUES (?1 + 100, ?2), (?1, ?2)", key, text),
                    ("REPLACE INTO page (docid, body) VALUES (?, ?)", key, text),
                    ("UPDATE page SET body = ? WHERE docid = ?", text, key),
                    ("DELETE FROM page WHERE page MATCH ?", '"' + text[: text.index(" ", 10)] + '"'),
                    (
                        "SELECT docid, snippet(page), offsets(page), matchinfo(page, 'pcxnal') "
                        "FROM page WHERE body MATCH ? ORDER BY docid",
                        word,
                    ),
                ]
            )

        commands = [
            (f"INSERT INTO page (page) VALUES ('{command}')",) for command in ("integrity-check", "optimize", "rebuild", "none")
        ]
        self.same_as_in_memory("CREATE VIRTUAL TABLE page USING fts4(body)", self.seeded(250, choose) + commands)

    def test_triggers_and_views_use_them(self):
        definitions = """CREATE VIRTUAL TABLE doc_words USING fts4(content=doc, body)
            CREATE VIRTUAL TABLE doc_boxes USING rtree(id, low, high)
            CREATE TABLE shelf (id INTEGER PRIMARY KEY)
            WITH n(i) AS (VALUES (0) UNION ALL SELECT i + 1 FROM n WHERE i < 9) INSERT INTO shelf SELECT i FROM n
            PRAGMA foreign_keys = ON
            CREATE VIEW lamps AS SELECT docid, snippet(doc_words) AS part FROM doc_words WHERE doc_words MATCH 'lamp'
            CREATE VIEW placed AS SELECT id, low, body FROM doc_boxes JOIN doc USING (id)"""
        add = "INSERT INTO doc_words (docid, body) VALUES (new.id, new.body); REPLACE INTO doc_boxes VALUES (new.id, new.x, 2000)"
        remove = "DELETE FROM doc_words WHERE docid = old.id; DELETE FROM doc_boxes WHERE id = old.id"
        triggers = [
            f"CREATE TRIGGER doc_{i} {when} ON doc BEGIN {body}; END"
            for i, (when, body) in enumerate(
                (("AFTER INSERT", add), ("AFTER UPDATE", add), ("BEFORE UPDATE", remove), ("BEFORE DELETE", remove))
            )
        ]

        def choose(seeds):
            key, x, text = seeds.randrange(300), seeds.randrange(1000), " ".join(seeds.choices(WORDS, k=3))
            many = "WITH n(i) AS (VALUES (0) UNION ALL SELECT i + 1 FROM n WHERE i < 9) "
            return seeds.choice(
                [
                    (many + "INSERT INTO doc SELECT ?1 + i, ?2 + i, ?3, i FROM n", key, x, text),
                    (many + "INSERT OR IGNORE INTO doc SELECT ?1 + i, ?2 / 2, ?3, NULL FROM n", key, x, text),
                    (
                        "UPDATE doc SET body = ?, x = x / 2 WHERE id IN (SELECT id FROM doc_boxes WHERE low > ?)",
                        text,
                        700 + x // 4,
                    ),
                    ("DELETE FROM doc WHERE id BETWEEN ?1 AND ?1 + 5", key),
                    ("REPLACE INTO shelf VALUES (?)", key % 10),
                    ("SELECT * FROM placed WHERE low BETWEEN ?1 AND ?1 + 99 ORDER BY id", x),
                    ("SELECT * FROM lamps ORDER BY 1",),
                ]
            )

        last = """INSERT INTO doc_words (doc_words) VALUES ('integrity-check')
            SELECT rtreecheck('doc_boxes')
            ALTER TABLE shelf RENAME TO shelves
            ALTER TABLE doc_boxes RENAME TO doc_places
            INSERT INTO doc VALUES (1000, 1, 'lamp', NULL)
            SELECT * FROM doc_places JOIN lamps ON id = docid ORDER BY id
            SELECT count(*) FROM placed
            SELECT name FROM pragma_table_info('lamps')
            CREATE TRIGGER wrong AFTER INSERT ON doc_places BEGIN SELECT 1; END
            DROP TABLE doc_places
            INSERT INTO doc VALUES (1001, 1, 'lamp', NULL)
            SELECT * FROM placed"""
        self.same_as_in_memory(
            "CREATE TABLE doc (id INTEGER PRIMARY KEY, x, body, shelf REFERENCES shelf ON DELETE CASCADE)",
            [(sql,) for sql in definitions.splitlines() + triggers]
            + self.seeded(120, choose)
            + [(sql,) for sql in last.splitlines()],
        )

    def test_definitions_are_parts_of_transactions(self):
        self.db.executescript(
            "BEGIN; CREATE VIRTUAL TABLE spot USING rtree(id, a, b); INSERT INTO spot VALUES (1, 2, 3); ROLLBACK"
        )
        self.assertEqual(self.names("spot"), [])
        for _ in range(2):
            self.db.execute("CREATE VIRTUAL TABLE IF NOT EXISTS main.spot USING rtree(id, a, b)")
        self.assertEqual(
            self.rows("SELECT sql FROM sqlite_schema WHERE name = 'spot'"), [("CREATE VIRTUAL TABLE spot USING rtree(id, a, b)",)]
        )
        self.assertEqual([row[1] for row in self.rows("PRAGMA table_info(spot)")], ["id", "a", "b"])
        self.assertEqual(self.db.execute("INSERT INTO spot VALUES (7, 2, 3)").lastrowid, 7)
        self.db.executescript("BEGIN; DROP TABLE spot; ROLLBACK; BEGIN; ALTER TABLE spot RENAME TO spotless; ROLLBACK")
        self.assertEqual(self.rows("SELECT id FROM spot"), [(7,)])
        self.db.execute("ALTER TABLE spot RENAME TO spots")
        self.assertEqual(self.names("spot"), ["spots", "spots_node", "spots_parent", "spots_rowid"])
        self.assertEqual(self.rows("SELECT id FROM spots"), [(7,)])
        self.db.execute("DROP TABLE spots")
        self.assertEqual(self.names("spot"), [])

    def test_wrong_definitions_leave_nothing(self):
        self.db.executescript("CREATE TABLE wrong_parent (a); CREATE VIRTUAL TABLE wrong_words USING fts3(a)")
        before = self.names("wrong")
        for sql, message in (
            ("CREATE VIRTUAL TABLE wrong USING nothing_known", "no such module: nothing_known"),
            ("CREATE VIRTUAL TABLE wrong USING rtree(id)", "Too few columns"),
            ("CREATE VIRTUAL TABLE wrong USING rtree(id, a, b)", "wrong_parent.* already exists"),
            ("CREATE VIRTUAL TABLE wrong USING rtree(id", "incomplete input"),
            ("CREATE VIRTUAL TABLE wrong_parent USING fts4(a)", "table wrong_parent already exists"),
            ("ALTER TABLE wrong_words ADD b", "virtual tables may not be altered"),
            ("ALTER TABLE wrong_words RENAME TO wrong_parent", "there is already another table"),
            ("DROP VIEW wrong_words", "use DROP TABLE"),
        ):
            self.assertRaisesRegex(sqlite3.OperationalError, message, self.db.execute, sql)
            self.assertEqual(self.names("wrong"), before)

    def test_another_connection_replaces_the_table(self):
        self.db.executescript("CREATE VIRTUAL TABLE swap USING rtree(id, a, b); INSERT INTO swap VALUES (1, 2, 3)")
        for create, rows in (
            ("CREATE VIRTUAL TABLE swap USING fts4(a); INSERT INTO swap VALUES ('x')", [("x",)]),
            ("CREATE TABLE swap AS SELECT 5 AS a", [(5,)]),
        ):
            self.rows("SELECT a FROM swap")
            connect().executescript("DROP TABLE swap; " + create)
            self.assertEqual(self.rows("SELECT a FROM swap"), rows)

    def test_joins_with_tables_and_copies_of_rows(self):
        self.db.executescript(
            """CREATE TABLE item (id INTEGER PRIMARY KEY, code TEXT UNIQUE, name TEXT COLLATE NOCASE UNIQUE);
            INSERT INTO item VALUES (1, '1.0', 'Lamp'), (2, 'b', 'Desk');
            CREATE VIRTUAL TABLE found USING fts4(content=item, name); INSERT INTO found (found) VALUES ('rebuild');
            CREATE VIRTUAL TABLE at USING rtree_i32(id, a, b); INSERT INTO at SELECT id, id, id FROM item;
            CREATE TABLE hit AS SELECT docid FROM found WHERE found MATCH 'desk'; INSERT INTO hit SELECT id FROM at WHERE a = 1"""
        )
        self.assertEqual(self.rows("SELECT * FROM hit ORDER BY 1"), [(1,), (2,)])
        self.assertEqual(self.rows("SELECT code FROM item JOIN found ON id = docid WHERE found MATCH 'desk'"), [("b",)])
        self.assertEqual(self.rows("SELECT code FROM item WHERE id IN (SELECT id FROM at) ORDER BY 1"), [("1.0",), ("b",)])
        self.assertEqual(self.rows("SELECT code FROM at CROSS JOIN item ON item.code = at.a"), [("1.0",)])
        self.assertEqual(
            self.rows("SELECT id FROM found CROSS JOIN item ON item.name = upper(found.name) ORDER BY 1"), [(1,), (2,)]
        )
        self.assertIn(
            " at ", self.rows("EXPLAIN QUERY PLAN SELECT code FROM item JOIN at USING (id) WHERE a > 1 AND a < 3")[0][3] + " "
        )
        self.db.executescript(
            """ATTACH ':memory:' AS aux; CREATE TABLE aux.far (id);
            BEGIN; INSERT INTO far SELECT id FROM at; ROLLBACK; INSERT INTO far SELECT id + 5 FROM at;
            INSERT INTO at SELECT id, 0, 0 FROM far"""
        )
        self.assertEqual(self.rows("SELECT id FROM at WHERE a = 0 ORDER BY 1"), [(6,), (7,)])

    def test_functions_and_collations_of_the_program(self):
        self.db.executescript("CREATE VIRTUAL TABLE called USING fts4(a); INSERT INTO called VALUES ('a'), ('b')")
        self.db.create_collation("backwards", lambda a, b: (a < b) - (a > b))
        self.db.create_function("twice", 1, lambda text: text * 2)
        self.db.create_function("count_called", 0, lambda: self.rows("SELECT count(*) FROM called")[0][0])
        self.assertEqual(self.rows("SELECT twice(a) FROM called ORDER BY a COLLATE backwards"), [("bb",), ("aa",)])
        self.assertEqual(self.rows("SELECT count_called()"), [(2,)])

    def test_random_keys_find_their_rows_beside_a_module(self):
        self.db.executescript(
            """CREATE VIRTUAL TABLE thrown USING rtree(id, a, b); INSERT INTO thrown VALUES (1, 0, 1), (2, 0, 1), (3, 0, 1);
            CREATE TABLE side (id INTEGER PRIMARY KEY); INSERT INTO side VALUES (0), (1), (2), (3), (4), (5)"""
        )
        self.assertEqual(self.rows("SELECT count(*) FROM thrown CROSS JOIN side ON side.id = abs(random() % 6)"), [(3,)])

    def test_a_reader_and_a_copy(self):
        self.db.executescript("CREATE VIRTUAL TABLE copied USING rtree(id, a, b); INSERT INTO copied VALUES (1, 2, 3)")
        reader, copy = connect(f"file:{PATH}?mode=ro", uri=True), connect(":memory:")
        self.assertRaisesRegex(sqlite3.OperationalError, "readonly", reader.execute, "DELETE FROM copied")
        self.db.backup(copy)
        for db in reader, copy:
            self.assertEqual(db.execute("SELECT * FROM copied").fetchall(), [(1, 2.0, 3.0)])

    def test_a_module_of_the_program_and_of_an_extension(self):
        program = capi.Database(PATH)
        program.call("create_module", b"tally", ctypes.CDLL(TALLY).tally_module, None)
        self.assertEqual(
            program.execute(
                """CREATE VIRTUAL TABLE sum USING tally; INSERT INTO sum VALUES (1), (2);
            BEGIN; INSERT INTO sum VALUES (40); ROLLBACK; BEGIN; INSERT INTO sum VALUES (4); COMMIT; SELECT * FROM sum"""
            ),
            (0, [[b"7"]]),
        )
        self.assertEqual(program.call("close"), 0)
        self.assertRaisesRegex(sqlite3.OperationalError, "no such module: tally", self.db.execute, "SELECT * FROM sum")
        self.db.enable_load_extension(True)
        self.db.load_extension(TALLY)
        self.assertEqual(self.rows("SELECT * FROM sum"), [(7,)])

    def test_writers_of_several_processes_wait_for_each_other(self):
        self.db.executescript(
            """CREATE TABLE shared_log (id); CREATE VIRTUAL TABLE shared_words USING fts4(body);
            CREATE VIRTUAL TABLE shared_boxes USING rtree(id, a, b)"""
        )
        with concurrent.futures.ProcessPoolExecutor(4, multiprocessing.get_context("spawn")) as pool:
            list(pool.map(write_beside_others, range(4)))
        self.db.execute("INSERT INTO shared_words (shared_words) VALUES ('integrity-check')")
        counts = "shared_log", "shared_words WHERE body MATCH 'all'", "shared_boxes WHERE a >= 0"
        self.assertEqual([self.rows("SELECT count(*) FROM " + source)[0][0] for source in counts], [40, 80, 80])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
