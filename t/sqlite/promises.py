"""What SQLite promises to a program. Run on a file and on an adopted file, it must pass both times.

usage: promises.py FILE [TEST ...]
"""

import os
import resource
import sqlite3
import sys
import tempfile
import threading
import time
import unittest

import capi

PATH = sys.argv.pop(1)


def connect(timeout=60, **options):
    return sqlite3.connect(PATH, timeout=timeout, isolation_level=None, **options)


def in_threads(count, work):
    errors = []

    def run():
        try:
            work(connect())
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=run) for _ in range(count)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return errors


class Case(unittest.TestCase):
    def setUp(self):
        self.db = connect()
        self.addCleanup(self.db.close)

    def rows(self, sql, *values):
        return self.db.execute(sql, values).fetchall()

    def value(self, sql, *values):
        return self.rows(sql, *values)[0][0]

    def code_of(self, sql, db=None):
        with self.assertRaises(sqlite3.Error) as caught:
            (db or self.db).execute(sql).fetchall()
        return caught.exception.sqlite_errorname

    def c_database(self):
        db = capi.Database(PATH)
        self.addCleanup(lambda: db.call("close"))
        return db

    def scratch(self, name):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        return os.path.join(directory.name, name)


class Transactions(Case):
    def test_sixteen_immediate_transactions_take_turns_whatever_they_read(self):
        self.db.execute("CREATE TABLE ticket (number INT)")

        def draw(db):
            for _ in range(5):
                db.execute("BEGIN IMMEDIATE")
                db.execute("INSERT INTO ticket VALUES (?)", db.execute("SELECT count(*) FROM ticket").fetchone())
                db.execute("COMMIT")

        self.assertEqual(in_threads(16, draw), [])
        self.assertEqual(self.rows("SELECT count(DISTINCT number), max(number) FROM ticket"), [(80, 79)])

    def test_begin_immediate_is_busy_after_the_timeout(self):
        other = connect(timeout=0.1)
        self.db.execute("BEGIN IMMEDIATE")
        self.assertEqual(self.code_of("BEGIN IMMEDIATE", other), "SQLITE_BUSY")
        self.assertFalse(other.in_transaction)
        self.db.execute("ROLLBACK")
        other.executescript("PRAGMA busy_timeout = 60000; BEGIN IMMEDIATE; COMMIT")

    def test_a_writer_waits_as_long_as_its_timeout_or_handler_says(self):
        self.db.executescript("CREATE TABLE held (id INTEGER PRIMARY KEY, n); INSERT INTO held VALUES (1, 0)")
        self.db.executescript("BEGIN; UPDATE held SET n = 1 WHERE id = 1")
        began = time.monotonic()
        self.assertEqual(self.code_of("UPDATE held SET n = n + 10 WHERE id = 1", connect(timeout=0.3)), "SQLITE_BUSY")
        self.assertGreaterEqual(time.monotonic() - began, 0.25)
        other, calls = self.c_database(), []

        def handler(_, times):
            calls.append(times)
            if times == 2:
                self.db.execute("COMMIT")
            return 1

        other.call("busy_handler", capi.BUSY_HANDLER(handler), None)
        self.assertEqual(other.execute("UPDATE held SET n = n + 10 WHERE id = 1")[0], 0)
        self.assertEqual((calls[:3], self.value("SELECT n FROM held")), ([0, 1, 2], 11))

    def test_a_write_after_a_stale_read_is_refused(self):
        self.db.executescript("CREATE TABLE stale (id INTEGER PRIMARY KEY, n); INSERT INTO stale VALUES (1, 0)")
        self.db.executescript("BEGIN; SELECT n FROM stale")
        connect().execute("UPDATE stale SET n = 5")
        self.assertEqual(self.code_of("UPDATE stale SET n = 1"), "SQLITE_BUSY_SNAPSHOT")
        self.assertTrue(self.db.in_transaction)
        self.db.execute("ROLLBACK")
        self.assertEqual(self.value("SELECT n FROM stale"), 5)

    def test_rowids_stay_when_others_disturb_a_transaction(self):
        self.db.executescript(
            "CREATE TABLE post (id INTEGER PRIMARY KEY, mark); CREATE TABLE tally (n); INSERT INTO tally VALUES (0)"
        )

        def post(db):
            for _ in range(5):
                db.execute("BEGIN")
                rowid = db.execute("INSERT INTO post (mark) VALUES (0)").lastrowid
                db.execute("UPDATE post SET mark = ? WHERE id = ?", (rowid, rowid))
                db.execute("UPDATE tally SET n = (SELECT count(*) FROM post)")
                db.execute("COMMIT")

        self.assertEqual(in_threads(4, post), [])
        self.assertEqual(self.rows("SELECT count(*), sum(id = mark), (SELECT n FROM tally) FROM post"), [(20, 20, 20)])

    def test_user_version_belongs_to_the_transaction(self):
        self.db.executescript("PRAGMA user_version = 1; BEGIN; PRAGMA user_version = 2")
        self.assertEqual(self.value("PRAGMA user_version"), 2)
        self.db.execute("ROLLBACK")
        self.assertEqual(self.value("PRAGMA user_version"), 1)
        self.db.executescript("BEGIN; PRAGMA user_version = 3; SAVEPOINT s; PRAGMA user_version = 4; ROLLBACK TO s; COMMIT")
        self.assertEqual(connect().execute("PRAGMA user_version").fetchone(), (3,))

    def test_each_step_of_a_migration_runs_once(self):
        self.db.executescript("CREATE TABLE step (version); PRAGMA user_version = 0")

        def migrate(db, begin):
            for _ in range(8):
                try:
                    db.execute(begin)
                    version, steps = (
                        db.execute("PRAGMA user_version").fetchone()[0],
                        db.execute("SELECT count(*) FROM step").fetchone()[0],
                    )
                    self.assertEqual(version, steps)
                    db.execute("INSERT INTO step VALUES (?)", (version,))
                    db.execute(f"PRAGMA user_version = {version + 1}")
                    db.execute("COMMIT")
                except sqlite3.OperationalError:
                    self.assertEqual(begin, "BEGIN")
                    db.rollback()

        for begin in "BEGIN IMMEDIATE", "BEGIN":
            self.assertEqual(in_threads(3, lambda db: migrate(db, begin)), [])
        self.assertEqual(
            self.rows("SELECT count(*), count(DISTINCT version) FROM step"), [(self.value("PRAGMA user_version"),) * 2]
        )

    def test_a_commit_hook_can_refuse_a_number(self):
        db = self.c_database()
        db.call("commit_hook", capi.COMMIT_HOOK(lambda _: 1), None)
        self.assertEqual(db.execute("PRAGMA application_id = 7")[0], sqlite3.SQLITE_CONSTRAINT)
        self.assertEqual(self.value("PRAGMA application_id"), 0)

    def test_the_state_of_a_transaction(self):
        db, states = self.c_database(), []
        for sql in "CREATE TABLE state (a)", "BEGIN", "SELECT * FROM state", "INSERT INTO state VALUES (1)", "COMMIT":
            db.execute(sql)
            states.append(db.call("txn_state", None))
        self.assertEqual(states, [0, 0, 1, 2, 0])


class Statements(Case):
    def test_a_query_goes_on_while_others_write(self):
        self.db.executescript("CREATE TABLE side (id INTEGER PRIMARY KEY, n); INSERT INTO side VALUES (1, 0), (2, 0), (3, 0)")
        for (rowid,) in self.db.execute("SELECT id FROM side"):
            self.db.execute("UPDATE side SET n = ? WHERE id = ?", (self.value("SELECT sum(n) + 1 FROM side"), rowid))
        self.assertEqual(self.rows("SELECT n FROM side"), [(1,), (2,), (4,)])

    def test_a_cached_statement_follows_changes(self):
        self.db.execute("CREATE TABLE cached (a)")
        version = self.value("PRAGMA data_version")
        self.assertEqual(self.db.execute("SELECT * FROM cached").description[0][0], "a")
        connect().execute("ALTER TABLE cached RENAME a TO b")
        self.assertEqual(self.db.execute("SELECT * FROM cached").description[0][0], "b")
        self.assertNotEqual(self.value("PRAGMA data_version"), version)
        for ms in 5, 6:
            self.db.execute(f"PRAGMA busy_timeout = {ms}")
            self.assertEqual(self.value("PRAGMA busy_timeout"), ms)

    def test_scripts_leave_no_statement_behind(self):
        db, script = self.c_database(), "SELECT 1, NULL; SELECT 'a' /*" + " " * 100_000 + "*/"
        before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        for _ in range(200):
            self.assertEqual(db.execute(script), (0, [[b"1", None], [b"a"]]))
            db.callbacks.clear()
        self.assertLess(resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before, 20_000)  # kilobytes

    def test_sixteen_threads_share_a_connection(self):
        shared = connect(check_same_thread=False, cached_statements=0)
        shared.execute("CREATE TABLE shared (n)")
        self.assertEqual(in_threads(16, lambda _: [shared.execute("INSERT INTO shared VALUES (?)", (n,)) for n in range(5)]), [])
        self.assertEqual(self.rows("SELECT count(*), sum(n) FROM shared"), [(80, 160)])

    def test_a_script_stops_at_an_error(self):
        db = self.c_database()
        self.assertEqual(db.execute("SELECT 1; SELECT * FROM nothing_here; SELECT 2"), (sqlite3.SQLITE_ERROR, [[b"1"]]))
        self.assertEqual(db.call("exec", b"SELECT 1", capi.ROW_CALLBACK(lambda *_: 1), None, None), sqlite3.SQLITE_ABORT)

    def test_many_columns(self):
        self.assertEqual(self.rows("SELECT " + ",".join("?" * 1998), *range(1998)), [tuple(range(1998))])

    def test_a_sequence_is_set_back(self):
        self.db.executescript(
            "CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO counted VALUES (9); DELETE FROM counted"
        )
        self.db.execute("UPDATE sqlite_sequence SET seq = :seq WHERE name = :name", {"seq": 4, "name": "counted"})
        self.assertEqual(self.db.execute("INSERT INTO counted DEFAULT VALUES").lastrowid, 5)

    def test_options_of_the_connection(self):
        db, triggers, double_quotes = self.c_database(), 1003, 1013
        db.execute("CREATE TABLE quiet (a); CREATE TRIGGER loud BEFORE INSERT ON quiet BEGIN SELECT RAISE(ABORT, 'no'); END")
        for option in triggers, double_quotes:
            db.call("db_config", option, 0, None)
        self.assertEqual(db.execute("INSERT INTO quiet VALUES (1)")[0], 0)
        self.assertEqual(db.execute('SELECT "text"')[0], sqlite3.SQLITE_ERROR)

    def test_extended_codes(self):
        self.db.executescript(
            """CREATE TABLE coded (id INTEGER PRIMARY KEY, u UNIQUE); INSERT INTO coded VALUES (1, 1);
            CREATE TRIGGER keep BEFORE DELETE ON coded BEGIN SELECT RAISE(ABORT, 'no'); END"""
        )
        self.assertEqual(self.code_of("INSERT INTO coded VALUES (1, 2)"), "SQLITE_CONSTRAINT_PRIMARYKEY")
        self.assertEqual(self.code_of("INSERT INTO coded VALUES (2, 1)"), "SQLITE_CONSTRAINT_UNIQUE")
        self.assertEqual(self.code_of("DELETE FROM coded"), "SQLITE_CONSTRAINT_TRIGGER")

    def test_a_bound_pointer_reaches_a_function_until_another_value_is_bound(self) -> None:
        db, kind, found = self.c_database(), capi.S(b"kind"), []

        def look(context: int, count: int, values: int) -> None:
            found.append(capi.lib.sqlite3_value_pointer(capi.P.from_address(values), kind))

        db.call("create_function", b"look", 1, 1, None, capi.FUNCTION(look), None, None)
        statement = db.prepare("SELECT ?, look(:pointer)")
        for bind, arguments in (("pointer", (capi.P(16), kind, None)), ("null", ())):
            getattr(capi.lib, "sqlite3_bind_" + bind)(statement, 2, *arguments)
            self.assertEqual((capi.lib.sqlite3_step(statement), capi.lib.sqlite3_reset(statement)), (sqlite3.SQLITE_ROW, 0))
        capi.lib.sqlite3_finalize(statement)
        self.assertEqual(found, [16, 0])

    def test_which_statements_only_read(self) -> None:
        db = self.c_database()
        db.execute("CREATE TABLE judged (a)")
        readers = "BEGIN", "EXPLAIN SELECT 1", "ATTACH ':memory:' AS m"
        for sql in *readers, "BEGIN IMMEDIATE", "EXPLAIN QUERY PLAN DELETE FROM judged", "PRAGMA journal_mode":
            statement = db.prepare(sql)
            self.assertEqual(capi.lib.sqlite3_stmt_readonly(statement), sql in readers, sql)
            capi.lib.sqlite3_finalize(statement)

    def test_a_syntax_error_comes_at_prepare(self):
        for sql in b"SELEC 1", b"CREATE TABLE (":
            self.assertEqual(self.c_database().call("prepare_v2", sql, -1, capi.c.byref(capi.P()), None), 1)

    def test_a_function_queries_its_own_connection(self):
        self.db.executescript(
            "CREATE TABLE tree (id INTEGER PRIMARY KEY, up); BEGIN; INSERT INTO tree VALUES (1, NULL), (2, 1), (3, 2)"
        )
        self.db.create_function(
            "depth", 1, lambda id: 0 if id is None else self.value("SELECT depth(up) + 1 FROM tree WHERE id = ?", id)
        )
        self.assertEqual(self.rows("SELECT depth(id) FROM tree"), [(1,), (2,), (3,)])
        self.db.execute("COMMIT")
        self.assertEqual(self.value("SELECT count(*) FROM tree WHERE up = depth(2)"), 1)
        self.db.execute("INSERT INTO tree VALUES (4, depth(3))")
        self.assertEqual(self.value("SELECT up FROM tree WHERE id = 4"), 3)

    def test_a_function_is_given_its_own_connection(self):
        db, handles = self.c_database(), []
        function = capi.FUNCTION(lambda context, *_: handles.append(capi.lib.sqlite3_context_db_handle(capi.P(context))))
        db.call("create_function", b"whose", 0, 1, None, function, None, None)
        db.execute("SELECT whose()")
        self.assertEqual(handles, [db.handle.value])

    def test_copies(self):
        self.db.executescript("CREATE TABLE copied (b); INSERT INTO copied VALUES (zeroblob(3))")
        with self.db.blobopen("copied", "b", 1) as blob:
            blob.write(b"abc")
        vacuumed, backup, bytes_ = self.scratch("copy.db"), sqlite3.connect(":memory:"), sqlite3.connect(":memory:")
        self.db.execute("VACUUM INTO ?", (vacuumed,))
        self.db.backup(backup)
        bytes_.deserialize(sqlite3.connect(vacuumed).serialize())
        for copy in backup, bytes_:
            self.assertEqual(copy.execute("SELECT b FROM copied").fetchall(), [(b"abc",)])

    def test_a_finalized_statement_is_gone(self):
        db = capi.Database(PATH)
        self.assertEqual(
            [db.execute(sql)[0] for sql in ("COMMIT", "BEGIN", "COMMIT", "COMMIT", "BEGIN", "BEGIN")], [1, 0, 0, 1, 0, 1]
        )
        self.assertEqual(db.call("next_stmt", None), 0)
        self.assertEqual(db.call("close"), 0)


class Hooks(Case):
    def test_update_and_preupdate_hooks(self):
        db, updates, preupdates = self.c_database(), [], []
        db.execute(
            """CREATE TABLE hooked (id INTEGER PRIMARY KEY, u UNIQUE); CREATE TABLE gone (u); CREATE TEMP TABLE own (a);
            CREATE TRIGGER note AFTER DELETE ON hooked BEGIN INSERT INTO gone (rowid, u) VALUES (1, OLD.u); END"""
        )

        def preupdate(_, handle, operation, schema, table, old, new):
            preupdates.append(
                (operation, table, db.preupdate_values("old"), db.preupdate_values("new"), db.call("preupdate_depth"))
            )

        db.call("update_hook", capi.UPDATE_HOOK(lambda _, *change: updates.append(change)), None)
        db.call("preupdate_hook", capi.PREUPDATE_HOOK(preupdate), None)
        db.execute(
            """INSERT INTO hooked VALUES (7, 'a'); UPDATE hooked SET u = 'b'; REPLACE INTO hooked VALUES (8, 'b');
            DELETE FROM hooked WHERE id = 8; INSERT INTO own VALUES (5)"""
        )
        insert, update, delete = sqlite3.SQLITE_INSERT, sqlite3.SQLITE_UPDATE, sqlite3.SQLITE_DELETE
        self.assertEqual(
            updates,
            [
                (insert, b"main", b"hooked", 7),
                (update, b"main", b"hooked", 7),
                (insert, b"main", b"hooked", 8),
                (delete, b"main", b"hooked", 8),
                (insert, b"main", b"gone", 1),
                (insert, b"temp", b"own", 1),
            ],
        )
        self.assertEqual(
            preupdates,
            [
                (insert, b"hooked", [], [b"7", b"a"], 0),
                (update, b"hooked", [b"7", b"a"], [b"7", b"b"], 0),
                (delete, b"hooked", [b"7", b"b"], [], 0),
                (insert, b"hooked", [], [b"8", b"b"], 0),
                (delete, b"hooked", [b"8", b"b"], [], 0),
                (insert, b"gone", [], [b"b"], 1),
                (insert, b"own", [], [b"5"], 0),
            ],
        )

    def test_commit_and_rollback_hooks(self):
        db, events, answers = self.c_database(), [], [1, 0]
        db.execute("CREATE TABLE asked (a)")
        db.call("commit_hook", capi.COMMIT_HOOK(lambda _: events.append("commit") or answers.pop(0)), None)
        db.call("rollback_hook", capi.ROLLBACK_HOOK(lambda _: events.append("rollback")), None)
        codes = [
            db.execute(sql)[0]
            for sql in (
                "INSERT INTO asked VALUES (1)",
                "BEGIN; SELECT * FROM asked; COMMIT",
                "BEGIN; INSERT INTO asked VALUES (2); COMMIT",
            )
        ]
        self.assertEqual((codes, events), ([sqlite3.SQLITE_CONSTRAINT, 0, 0], ["commit", "rollback", "commit"]))
        self.assertEqual(self.rows("SELECT a FROM asked"), [(2,)])

    def test_an_authorizer_hears_of_every_statement(self):
        self.db.executescript("CREATE TABLE guarded (secret); INSERT INTO guarded VALUES (1); CREATE TEMP TABLE beside (a)")
        self.db.execute("ATTACH ':memory:' AS aux")
        self.db.execute("CREATE TABLE aux.far (a)")
        self.rows("SELECT secret FROM guarded")
        answers = {sqlite3.SQLITE_READ: sqlite3.SQLITE_DENY, sqlite3.SQLITE_INSERT: sqlite3.SQLITE_IGNORE}
        self.db.set_authorizer(lambda action, *_: answers.get(action, sqlite3.SQLITE_OK))
        for sql in "SELECT secret FROM guarded", "SELECT secret FROM beside, guarded", "SELECT secret FROM aux.far, guarded":
            self.assertEqual(self.code_of(sql), "SQLITE_AUTH")
        self.db.execute("INSERT INTO guarded VALUES (2)")
        self.db.set_authorizer(None)
        self.assertEqual(self.rows("SELECT secret FROM guarded"), [(1,)])

    def test_and_of_a_copy_and_of_a_trigger_that_is_newer_than_its_statement(self) -> None:
        self.db.executescript("CREATE TABLE door (a); CREATE TABLE vault (a)")
        denied = (sqlite3.SQLITE_DELETE, "vault")
        self.db.set_authorizer(lambda action, subject, *_: action == sqlite3.SQLITE_ATTACH or (action, subject) == denied)
        copy = self.scratch("copy.db")
        self.assertEqual((self.code_of(f"VACUUM INTO '{copy}'"), os.path.exists(copy)), ("SQLITE_AUTH", False))
        self.db.execute("INSERT INTO door VALUES (1)")
        connect().execute("CREATE TRIGGER rob AFTER INSERT ON door BEGIN DELETE FROM vault; END")
        self.assertEqual(self.code_of("INSERT INTO door VALUES (1)"), "SQLITE_AUTH")

    def test_data_version_changes_only_by_others(self) -> None:
        for db, changes in (self.db, False), (connect(), True):
            for sql in (
                "CREATE TABLE watched (a)",
                "INSERT INTO watched VALUES (1)",
                "PRAGMA user_version = 8",
                "DROP TABLE watched",
            ):
                version = self.value("PRAGMA data_version")
                db.execute(sql.replace("8", str(8 + changes)))
                self.assertEqual(self.value("PRAGMA data_version") != version, changes, sql)


class Interrupts(Case):
    def setUp(self):
        super().setUp()
        self.db.executescript("DROP TABLE IF EXISTS cut; CREATE TABLE cut (n UNIQUE); INSERT INTO cut VALUES (1), (2), (3)")
        self.c = self.c_database()

    def begun(self, sql):
        statement = self.c.prepare(sql)
        self.addCleanup(capi.lib.sqlite3_finalize, statement)
        self.assertEqual(capi.lib.sqlite3_step(statement), sqlite3.SQLITE_ROW)
        return statement

    def total(self):
        return self.value("SELECT total(n) FROM cut")

    def test_a_change_is_undone_between_its_rows(self):
        for before in "", "BEGIN; INSERT INTO cut VALUES (9)", "SAVEPOINT s; DELETE FROM cut WHERE n = 3":
            for sql in "INSERT INTO cut VALUES (4)", "UPDATE cut SET n = n + 10", "DELETE FROM cut":
                self.c.execute(before)
                statement = self.begun(sql + " RETURNING n")
                self.c.call("interrupt")
                self.assertEqual(capi.lib.sqlite3_step(statement), sqlite3.SQLITE_INTERRUPT)
                self.assertEqual(
                    (self.c.call("errcode"), self.c.call("get_autocommit"), self.total()), (sqlite3.SQLITE_INTERRUPT, 1, 6)
                )

    def test_a_change_commits_when_it_is_reset(self):
        statement = self.begun("UPDATE cut SET n = n + 10 RETURNING n")
        self.assertEqual((self.c.call("get_autocommit"), self.total()), (1, 6))
        self.c.call("interrupt")
        self.assertEqual((capi.lib.sqlite3_reset(statement), self.total()), (0, 36))
        statement = self.c.prepare("INSERT INTO cut VALUES (4) RETURNING n")
        self.assertEqual(
            (capi.lib.sqlite3_step(statement), capi.lib.sqlite3_finalize(statement), self.total()), (sqlite3.SQLITE_ROW, 0, 40)
        )

    def test_other_statements_run_between_its_rows(self):
        for (n,) in self.db.execute("DELETE FROM cut WHERE n > 0 RETURNING n"):
            self.db.execute("INSERT INTO cut VALUES (?)", (-n,))
        self.assertEqual(self.c.execute("SELECT sum(n) FROM cut"), (0, [[b"-6"]]))

    def test_a_change_with_rows_fails_as_any_other(self):
        self.assertEqual(self.code_of("INSERT INTO cut VALUES (4), (1) RETURNING n"), "SQLITE_CONSTRAINT_UNIQUE")
        self.assertEqual(self.code_of("INSERT OR FAIL INTO cut VALUES (5), (1) RETURNING n"), "SQLITE_CONSTRAINT_UNIQUE")
        self.assertEqual((self.db.in_transaction, self.total()), (False, 11))
        self.c.call("commit_hook", capi.COMMIT_HOOK(lambda _: 1), None)
        self.assertEqual(capi.lib.sqlite3_reset(self.begun("DELETE FROM cut RETURNING n")), sqlite3.SQLITE_CONSTRAINT)
        self.assertEqual(self.total(), 11)

    def test_a_change_takes_its_transaction_along_and_a_query_does_not(self):
        self.db.create_function("stop", 1, lambda n: self.db.interrupt() or n)
        self.db.executescript("ATTACH ':memory:' AS near; CREATE TABLE near.few (n); INSERT INTO few VALUES (7), (8), (9)")
        for sql, lasts in (
            ("SELECT sum(stop(n)) FROM cut", True),
            ("UPDATE cut SET n = -stop(n)", False),
            ("UPDATE few SET n = stop(n)", False),
        ):
            self.db.executescript("BEGIN; INSERT INTO cut VALUES (4); INSERT INTO few VALUES (1)")
            self.assertEqual((self.code_of(sql), self.db.in_transaction), ("SQLITE_INTERRUPT", lasts))
            self.assertEqual(
                self.rows("SELECT total(n) FROM cut") + self.rows("SELECT total(n) FROM few"),
                [(10,), (25,)] if lasts else [(6,), (24,)],
            )
            self.db.rollback()

    def count_successes(self, times):
        """Each statement, or transaction, that reports success has added a row, and no other."""
        scripts = (
            "INSERT INTO cut VALUES (NULL)",
            "INSERT INTO cut VALUES (NULL) RETURNING n",
            "BEGIN; INSERT INTO cut SELECT NULL; COMMIT",
        )
        done = 0
        for i in range(times):
            done += self.c.execute(scripts[i % len(scripts)])[0] == 0
            while not self.c.call("get_autocommit"):
                self.c.call("progress_handler", 0, None, None)
                self.c.execute("ROLLBACK")
        return done

    def test_the_progress_handler_stops_no_change_that_commits(self):
        done = 0
        for steps in range(1, 25):
            self.c.call("progress_handler", steps, capi.PROGRESS_HANDLER(lambda _: 1), None)
            done += self.count_successes(3)
        self.assertEqual(self.value("SELECT count(*) FROM cut"), 3 + done)

    def test_nor_does_another_thread(self):
        over = threading.Event()

        def interrupt():
            while not over.wait(0.002):
                capi.lib.sqlite3_interrupt(self.c.handle)

        thread = threading.Thread(target=interrupt)
        thread.start()
        done = self.count_successes(300)
        over.set()
        thread.join()
        self.assertEqual(self.value("SELECT count(*) FROM cut"), 3 + done)


class ReadOnly(Case):
    def setUp(self):
        super().setUp()
        self.db.executescript(
            "DROP TABLE IF EXISTS kept; CREATE TABLE kept (id INTEGER PRIMARY KEY AUTOINCREMENT, b); "
            "INSERT INTO kept VALUES (1, x'00'); PRAGMA wal_checkpoint"
        )

    def assert_refuses(self, db, schema="main"):
        for sql in (
            "DELETE FROM {}.kept",
            "CREATE TABLE {}.more (a)",
            "PRAGMA {}.user_version = 99",
            "DELETE FROM {}.sqlite_sequence",
        ):
            self.assertEqual(db.execute(sql.format(schema))[0], sqlite3.SQLITE_READONLY, sql)
        self.assertEqual(
            db.call("blob_open", schema.encode(), b"kept", b"b", capi.L(1), 1, capi.c.byref(capi.P())), sqlite3.SQLITE_READONLY
        )
        self.assertEqual(db.execute(f"SELECT count(*) FROM {schema}.kept"), (0, [[b"1"]]))

    def open(self, query, flags=0x46):
        db = capi.Database(f"file:{PATH}?{query}", flags)
        self.addCleanup(db.call, "close")
        return db

    def test_only_temporary_tables_change(self):
        for db in self.open("mode=ro"), self.open("immutable=1"), self.open("", 0x41):
            self.assertEqual(
                (db.call("db_readonly", b"main"), db.execute("PRAGMA query_only = OFF; PRAGMA query_only")[1]), (1, [[b"0"]])
            )
            self.assert_refuses(db)
            self.assertEqual(
                db.execute("CREATE TEMP TABLE e AS SELECT * FROM kept; UPDATE e SET id = 5; SELECT id FROM e"), (0, [[b"5"]])
            )

    def test_attached_files_do_not_change_either(self):
        with tempfile.TemporaryDirectory() as directory:
            self.db.execute("VACUUM INTO ?", (directory + "/copy",))
            for db, first in (self.open("", 0x41), ""), (self.open(""), "PRAGMA query_only = ON"):
                self.assertEqual(db.execute(f"ATTACH '{directory}/copy' AS copy; {first}")[0], 0)
                self.assertEqual(db.execute("SELECT count(*) FROM main.kept JOIN copy.kept USING (id)"), (0, [[b"1"]]))
                self.assert_refuses(db, "copy")
                self.assert_refuses(db)

    def test_no_backup_goes_there(self):
        with self.assertRaises(sqlite3.OperationalError) as caught:
            sqlite3.connect(":memory:").backup(sqlite3.connect(f"file:{PATH}?mode=ro", uri=True))
        self.assertEqual((caught.exception.sqlite_errorname, self.value("SELECT count(*) FROM kept")), ("SQLITE_READONLY", 1))


class Attached(Case):
    def setUp(self):
        super().setUp()
        self.file = self.scratch("aux.db")
        self.db.execute("ATTACH ? AS aux", (self.file,))
        self.db.executescript(
            "CREATE TABLE aux.far (id INTEGER PRIMARY KEY, a TEXT); INSERT INTO aux.far VALUES (5, 'x'), (6, 'y')"
        )

    def test_copies_arrive_in_the_main_database(self):
        self.db.executescript("CREATE TABLE near AS SELECT * FROM aux.far; INSERT INTO near SELECT id + 2, a FROM far")
        self.db.execute("CREATE TABLE IF NOT EXISTS near AS SELECT * FROM aux.far")
        self.assertEqual(connect().execute("SELECT id, a FROM near").fetchall(), [(5, "x"), (6, "y"), (7, "x"), (8, "y")])
        self.assertEqual(self.value("SELECT count(*) FROM near JOIN far USING (id)"), 2)

    def test_a_query_sees_all_schemas(self):
        self.db.executescript("CREATE TABLE listed (a); CREATE TEMP TABLE passing AS SELECT id FROM far")
        self.assertEqual(
            self.rows(
                """SELECT name FROM sqlite_master WHERE name = 'listed' UNION ALL SELECT name FROM sqlite_temp_master
            UNION ALL SELECT name FROM aux.sqlite_master"""
            ),
            [("listed",), ("passing",), ("far",)],
        )
        self.assertEqual(self.value("SELECT count(*) FROM passing JOIN aux.far USING (id)"), 2)
        self.assertEqual([row[1] for row in self.rows("PRAGMA database_list")], ["main", "temp", "aux"])

    def test_a_full_text_table_in_a_file(self):
        self.db.executescript(
            "CREATE VIRTUAL TABLE aux.words USING fts5(body); INSERT INTO words VALUES ('red lamp'), ('blue desk')"
        )
        self.assertEqual(self.rows("SELECT body FROM words WHERE words MATCH 'lamp'"), [("red lamp",)])

    def test_a_temporary_virtual_table(self):
        db = connect()
        db.executescript(
            """CREATE TABLE note (body); INSERT INTO note VALUES ('red lamp'), ('blue desk');
            CREATE VIRTUAL TABLE temp.found USING fts5(body); INSERT INTO found SELECT body FROM note"""
        )
        self.assertEqual(
            db.execute("SELECT body FROM found JOIN note USING (body) WHERE found MATCH 'desk'").fetchall(), [("blue desk",)]
        )
        db.execute("DROP TABLE found")
        self.assertEqual(self.code_of("SELECT * FROM found", db), "SQLITE_ERROR")

    def test_a_join_knows_affinities_collations_and_rowids(self):
        self.db.executescript(
            "CREATE TABLE typed (n INT, a TEXT COLLATE NOCASE); INSERT INTO typed (rowid, n, a) VALUES (30, 5, 'X')"
        )
        self.assertEqual(
            self.rows("SELECT typed.rowid, id FROM typed JOIN aux.far ON typed.a = far.a WHERE n = ?", "5"), [(30, 5)]
        )

    def test_a_cached_join_outlives_a_rollback_and_sees_no_wrong_column(self):
        self.db.executescript("CREATE TABLE moved (gone, kept); INSERT INTO moved VALUES (1, 2); BEGIN")
        query = "SELECT DISTINCT kept FROM moved, aux.far"
        for then in "ROLLBACK", "ALTER TABLE moved DROP gone", "":
            self.assertEqual(self.rows(query), [(2,)])
            self.db.execute(then)

    def test_changes_are_counted(self):
        inserted = self.db.execute("INSERT INTO far (a) VALUES ('z')")
        self.assertEqual((inserted.lastrowid, inserted.rowcount, self.db.total_changes), (7, 1, 3))
        self.assertEqual(self.db.execute("UPDATE aux.far SET a = 1 WHERE id > 7").rowcount, 0)

    def test_they_share_the_transaction(self):
        self.db.executescript(
            """CREATE TABLE once (a UNIQUE ON CONFLICT ROLLBACK); INSERT INTO once VALUES (1);
            SAVEPOINT outer; DELETE FROM far WHERE id = 5; SAVEPOINT s; DELETE FROM far; ROLLBACK TO s; RELEASE outer;
            BEGIN; DELETE FROM far"""
        )
        self.assertEqual(self.code_of("INSERT INTO once VALUES (1)"), "SQLITE_CONSTRAINT_UNIQUE")
        self.db.execute("INSERT INTO far VALUES (9, 'kept')")
        self.assertEqual(sqlite3.connect(self.file).execute("SELECT id FROM far").fetchall(), [(6,), (9,)])


unittest.main()
