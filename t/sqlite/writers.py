"""How writers share an adopted database (WL1 to WL8): writers.py ADOPTED-FILE [TEST ...]

WRITERS_SEEDS says how many random schedules run.
"""

from __future__ import annotations

import itertools
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest

PATH = sys.argv.pop(1)
SEEDS = range(int(os.environ.get("WRITERS_SEEDS", "1")))
ACCOUNTS = 4
PROTOCOLS = ["tool", "rpc"] + ["pg"] * bool(shutil.which("psql"))
IDLE = 0.3  # seconds: a holder lends the lock by then


def connect(timeout: float = 600, path: str = PATH) -> sqlite3.Connection:
    return sqlite3.connect(path, timeout=timeout, isolation_level=None, check_same_thread=False)


def shell(sql: str, timeout_ms: int = 600_000) -> subprocess.Popen[str]:
    """Starts another program."""
    return subprocess.Popen(["sqlite3", "-cmd", f".timeout {timeout_ms}", PATH, sql], stderr=subprocess.PIPE, text=True)


def client(protocol: str) -> subprocess.Popen[str]:
    """Starts a client of another protocol, which runs the lines of its input and prints their rows."""
    name = os.path.basename(PATH).removesuffix(".db")
    command = {
        "tool": ["ddb-route", "--database", name, "--no-header"],
        "rpc": ["ddb-route", "--database", name, "--no-header", "--remote", os.environ["DDB_RPC"]],
        "pg": ["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", os.environ["DDB_PG"].rpartition("/")[0] + "/" + name],
    }[protocol]
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def send(to: subprocess.Popen[str], statements: str, waits: bool = True) -> None:
    assert to.stdin and to.stdout
    print(statements + ";" + "\nSELECT 'done';" * waits, file=to.stdin, flush=True)
    while waits and (line := to.stdout.readline()) != "done\n":
        assert line, "the client has failed"


def finish(*clients: subprocess.Popen[str]) -> None:
    for one in clients:
        one.communicate()
        assert one.returncode == 0


def script(db: sqlite3.Connection, statements: str) -> None:
    """Unlike executescript(), it does not commit first."""
    for sql in statements.split(";"):
        db.execute(sql).fetchall()


def choose(writers: str) -> None:
    subprocess.run(["ddb-sqlite", "adopt", "--writers", writers, PATH], check=True, stderr=subprocess.DEVNULL)


def make_tables(db: sqlite3.Connection) -> None:
    script(
        db,
        f"""CREATE TABLE IF NOT EXISTS account (id INTEGER PRIMARY KEY, n, name UNIQUE);
        CREATE TABLE IF NOT EXISTS event (id INTEGER PRIMARY KEY AUTOINCREMENT, who);
        CREATE TABLE IF NOT EXISTS note (id INTEGER PRIMARY KEY, who);
        DELETE FROM account; DELETE FROM event; DELETE FROM note;
        WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < {ACCOUNTS})
        INSERT INTO account SELECT i, 0, 'a' || i FROM c""",
    )


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.one, self.other = connect(), connect(0)
        self.addCleanup(self.one.close)
        self.addCleanup(self.other.close)
        make_tables(self.one)

    def column(self, sql: str) -> list[object]:
        return [row[0] for row in self.one.execute(sql)]

    def assert_busy(self, sql: str, name: str = "SQLITE_BUSY") -> None:
        with self.assertRaises(sqlite3.OperationalError) as caught:
            self.other.execute(sql)
        self.assertEqual(caught.exception.sqlite_errorname, name)

    def assert_program(self, sql: str, succeeds: bool) -> None:
        error = shell(sql, 600_000 if succeeds else 0).communicate()[1]
        self.assertRegex(error, "^$" if succeeds else "database is locked")


class Turns(Case):
    def test_nobody_writes_beside_a_writer_that_has_read(self) -> None:
        script(self.one, "BEGIN; INSERT INTO note (who) VALUES (1); SELECT count(*) FROM note")
        self.assert_busy("INSERT INTO note (who) VALUES (2)")
        self.one.execute("COMMIT")

    def test_unless_it_would_wait_in_vain_for_its_own_thread(self) -> None:
        """WL4."""
        self.one.execute("CREATE VIRTUAL TABLE box USING rtree(id, a, b)")
        for sql in "SELECT sum(n) FROM account", "CREATE TABLE made (a)", "INSERT INTO box VALUES (1, 1, 2)":
            script(self.other, f"BEGIN; INSERT INTO note (who) VALUES (1); {sql}")
            self.one.execute("INSERT INTO event (who) VALUES (2)")
            self.other.execute("COMMIT")
        self.assertEqual(self.column("SELECT count(*) FROM note, event, box"), [9])
        script(self.one, "DROP TABLE made; DROP TABLE box")

    def test_nor_beside_one_that_has_searched_or_drawn_an_autoincrement_id(self) -> None:
        for table, sql in ("note", "DELETE FROM note WHERE who = 2"), ("event", "INSERT INTO event (who) VALUES (1)"):
            script(self.one, f"BEGIN; {sql}")
            self.assert_program(f"INSERT INTO {table} (who) VALUES (2)", False)
            self.one.execute("COMMIT")

    def test_readers_and_temporary_tables_need_no_lock(self) -> None:
        self.one.execute("BEGIN IMMEDIATE")
        script(
            self.other,
            """SELECT * FROM note; CREATE TABLE IF NOT EXISTS note (a); DROP TABLE IF EXISTS absent;
            CREATE TEMP TABLE own (a); INSERT INTO own VALUES (1); ALTER TABLE own ADD b; DROP TABLE own""",
        )
        for sql in "CREATE TABLE more (a)", "PRAGMA user_version = 3", "DELETE FROM note":
            self.assert_busy(sql)

    def test_a_restore_and_a_temporary_trigger_that_writes_need_it(self) -> None:
        script(self.other, "CREATE TEMP TABLE own (a)")
        self.other.execute("CREATE TEMP TRIGGER copy AFTER INSERT ON own BEGIN INSERT INTO note (who) VALUES (new.a); END")
        source = connect(path=":memory:")
        source.execute("CREATE TABLE restored (a)")
        self.one.execute("BEGIN IMMEDIATE")
        self.assert_busy("INSERT INTO own VALUES (1)")
        self.assertRaisesRegex(sqlite3.OperationalError, "database is locked", source.backup, self.other)
        script(self.one, "INSERT INTO note (who) VALUES (1); COMMIT")

    def test_a_transaction_is_repeated_as_far_as_it_has_read_a_query(self) -> None:
        endless = "WITH RECURSIVE c(i) AS (SELECT n FROM account WHERE id = 1 UNION ALL SELECT i + 1 FROM c) SELECT i FROM c"
        script(self.other, "BEGIN; SELECT name FROM account")
        self.assertEqual(self.other.execute(endless).fetchmany(3), [(0,), (1,), (2,)])
        self.one.execute("UPDATE account SET n = 5 WHERE id = 2")
        script(self.other, "INSERT INTO note (who) VALUES (1); COMMIT; BEGIN")
        self.other.execute(endless).fetchmany(3)
        self.one.execute("UPDATE account SET n = 5 WHERE id = 1")
        self.assert_busy("INSERT INTO note (who) VALUES (2)", "SQLITE_BUSY_SNAPSHOT")

    def test_an_outdated_read_fails_the_first_write_and_not_the_commit(self) -> None:
        script(self.other, "BEGIN; SELECT sum(n) FROM account")
        self.one.execute("UPDATE account SET n = 1 WHERE id = 1")
        self.assert_busy("INSERT INTO note (who) VALUES (1)", "SQLITE_BUSY_SNAPSHOT")
        script(self.other, "ROLLBACK; BEGIN; SELECT name FROM account WHERE id > 1")
        self.one.execute("INSERT INTO note (who) VALUES (1)")
        self.other.execute("INSERT INTO note (who) VALUES (2)")
        self.assertEqual(self.other.execute("SELECT who FROM note").fetchall(), [(1,), (2,)])
        self.other.execute("COMMIT")

    def test_a_reader_that_has_the_lock_early_gives_it_back(self) -> None:
        script(self.other, "BEGIN; SELECT max(n) FROM account")
        self.assert_program("UPDATE account SET n = 1", True)
        self.assert_busy("UPDATE account SET n = 2", "SQLITE_BUSY_SNAPSHOT")

    def test_one_thread_keeps_two_writers_of_different_rows_open(self) -> None:
        for where in "id = {}", "name = 'a{}'", "id + 0 = {}":
            for first, second in (self.one, self.other), (self.other, self.one):
                for number, db in (1, self.one), (2, self.other):
                    script(db, f"BEGIN; UPDATE account SET n = n + 1 WHERE {where.format(number)}")
                    db.execute("INSERT INTO event (who) VALUES (?)", (number,))
                second.execute("SELECT * FROM note").fetchall()
                first.execute("COMMIT")
                second.execute("COMMIT")
        self.assertEqual(self.column("SELECT n FROM account"), [6, 6, 0, 0])

    def test_two_programs_do_so_too(self) -> None:
        script(
            self.one,
            """BEGIN; SELECT n FROM account WHERE id = 1; UPDATE account SET n = 1 WHERE id = 1;
            UPDATE account SET n = 3 WHERE name = 'a3'; INSERT INTO note (who) VALUES (1)""",
        )
        self.assert_program("BEGIN; UPDATE account SET n = 2 WHERE id = 2; INSERT INTO note (who) VALUES (2); COMMIT", True)
        self.assertEqual(self.column("SELECT n FROM account"), [1, 2, 3, 0])
        self.one.execute("COMMIT")
        self.assertEqual(self.column("SELECT who FROM note"), [1, 2])

    def test_who_has_lent_the_lock_keeps_its_rows(self) -> None:
        claim = "UPDATE account SET n = {} WHERE id = 1 AND n = 0"
        script(self.one, "BEGIN; " + claim.format(1))
        rival = shell(claim.format(2))
        time.sleep(3 * IDLE)
        self.one.execute("COMMIT")
        self.assertEqual((rival.communicate()[1], self.column("SELECT n FROM account WHERE id = 1")), ("", [1]))

    def test_but_gives_them_up_to_a_holder_that_has_written(self) -> None:
        script(self.one, "BEGIN; UPDATE account SET n = n + 1 WHERE id = 1")
        holds = threading.Event()

        def hold() -> None:
            db = connect()
            script(db, "BEGIN; INSERT INTO note (who) VALUES (1); SELECT count(*) FROM note")
            holds.set()
            script(db, "UPDATE account SET n = n + 10 WHERE id = 1; COMMIT")

        thread = threading.Thread(target=hold)
        thread.start()
        holds.wait()
        self.one.execute("COMMIT")
        thread.join()
        self.assertEqual(self.column("SELECT n FROM account WHERE id = 1"), [11])

    def test_rowids_of_several_programs_rise_by_one(self) -> None:
        for who in 0, 2:
            script(self.one, f"INSERT INTO event (who) VALUES ({who}); INSERT INTO note (who) VALUES ({who})")
            self.assert_program(f"INSERT INTO event (who) VALUES ({who + 1}); INSERT INTO note (who) VALUES ({who + 1})", True)
        for table in "event", "note":
            self.assertEqual(len(self.column(f"SELECT DISTINCT id - who FROM {table}")), 1)
        self.assertEqual(self.column("SELECT seq FROM sqlite_sequence"), self.column("SELECT max(id) FROM event"))

    def test_a_rollback_gives_no_id_back_that_another_client_has_passed(self) -> None:
        script(self.one, "BEGIN; INSERT INTO event (who) VALUES (1)")
        choose("concurrent")
        self.addCleanup(choose, "turns")
        self.assert_program("INSERT INTO event (who) VALUES (2)", True)
        choose("turns")
        script(self.one, "INSERT INTO event (who) VALUES (3); ROLLBACK; INSERT INTO event (who) VALUES (4)")
        self.assert_program("INSERT INTO event (who) VALUES (5)", True)
        self.assertEqual(self.column("SELECT who FROM event"), [2, 4, 5])

    def test_the_rest_of_a_block_is_dropped_when_another_program_has_drawn(self) -> None:
        self.one.execute("INSERT INTO event (who) VALUES " + ", ".join(f"({who})" for who in range(1, 301)))
        self.assert_program("INSERT INTO event (who) VALUES (301)", True)
        self.one.execute("INSERT INTO event (who) VALUES (302)")
        self.assertEqual(self.column("SELECT who FROM event"), list(range(1, 303)))

    def test_a_holder_that_can_lend_waits_for_the_row_instead(self) -> None:
        """WL7. Neither has a busy timeout, and the owner of the row could not be repeated after the other."""
        script(self.other, "BEGIN; UPDATE account SET n = n + 1 WHERE id = 1 RETURNING n")
        time.sleep(IDLE)
        rival = shell("BEGIN; UPDATE account SET n = 5 WHERE id = 2; UPDATE account SET n = n * 10 + 2 WHERE id = 1; COMMIT", 0)
        time.sleep(2)
        self.other.execute("COMMIT")
        self.assertEqual((rival.communicate()[1], self.column("SELECT n FROM account")), ("", [12, 5, 0, 0]))

    def test_two_writers_that_want_the_rows_of_each_other_both_commit(self) -> None:
        add = "UPDATE account SET n = n + 1 WHERE id = {}"
        script(self.other, "BEGIN; " + add.format(1))
        time.sleep(IDLE)
        rival = shell(f"BEGIN; {add.format(2)}; {add.format(1)}; COMMIT", 0)
        time.sleep(3 * IDLE)
        script(self.other, add.format(2) + "; COMMIT")
        self.assertEqual((rival.communicate()[1], self.column("SELECT n FROM account")), ("", [2, 2, 0, 0]))


class OtherProtocols(Case):
    """WL8."""

    def test_they_wait_for_the_holder_and_their_ids_rise(self) -> None:
        for protocol in PROTOCOLS:
            make_tables(self.one)
            other = client(protocol)
            send(other, "INSERT INTO event (who) VALUES (1)")
            script(
                self.other, "BEGIN; INSERT INTO event (who) VALUES (2); SELECT count(*) FROM event; SELECT sum(n) FROM account"
            )
            send(other, "SELECT count(*) FROM event; CREATE TEMP TABLE own (a int); INSERT INTO own VALUES (1)")
            send(other, "INSERT INTO event (who) VALUES (4); UPDATE account SET n = 7", waits=False)
            time.sleep(IDLE)
            script(self.other, "INSERT INTO event (who) VALUES (3); UPDATE account SET n = 1; COMMIT")
            finish(other)
            self.assertEqual(self.column("SELECT who + 0 FROM event"), [1, 2, 3, 4], protocol)
            self.assertEqual(self.column("SELECT DISTINCT n + 0 FROM account"), [7], protocol)

    def test_two_of_them_and_a_program_keep_different_rows_open(self) -> None:
        clients = [client(protocol) for protocol in PROTOCOLS[-2:]]
        for number, other in enumerate(clients, 1):
            send(other, f"BEGIN; SELECT name FROM account WHERE id = 4; UPDATE account SET n = 1 WHERE id = {number}")
        script(self.one, "BEGIN; UPDATE account SET n = 1 WHERE id = 3")
        for other in clients:
            send(other, "COMMIT")
        self.one.execute("COMMIT")
        finish(*clients)
        self.assertEqual(self.column("SELECT n + 0 FROM account"), [1, 1, 1, 0])

    def test_one_that_has_lent_the_lock_commits_after_the_holder_and_gives_up_its_rows(self) -> None:
        for protocol in PROTOCOLS:
            make_tables(self.one)
            other = client(protocol)
            send(other, "BEGIN; UPDATE account SET n = 7 WHERE id = 1")
            script(self.one, "BEGIN; INSERT INTO note (who) VALUES (1); SELECT sum(n) FROM account")
            send(other, "COMMIT", waits=False)
            script(self.one, "UPDATE account SET n = 8 WHERE id = 1; COMMIT")
            other.communicate()  # read committed does not repeat a transaction that has had rows (K13)
            expected = 8 if protocol == "pg" and other.returncode else 7
            self.assertEqual(self.column("SELECT n + 0 FROM account WHERE id = 1"), [expected], protocol)

    def test_one_waits_for_the_row_of_a_program_without_the_lock(self) -> None:
        changes = [("UPDATE account SET n = 2 WHERE id = 1", [2]), ("TRUNCATE account", [])]
        for protocol, (sql, expected) in itertools.product(PROTOCOLS[1:], changes):
            make_tables(self.one)
            script(self.other, "BEGIN; UPDATE account SET n = 1 WHERE id = 1")
            other = client(protocol)
            send(other, "SELECT 1")
            send(other, sql, waits=False)
            time.sleep(2 * IDLE)
            self.other.execute("COMMIT")
            finish(other)
            self.assertEqual(self.column("SELECT n + 0 FROM account WHERE id = 1"), expected, protocol)

    @unittest.skipUnless("pg" in PROTOCOLS, "no psql")
    def test_timeouts_end_the_wait(self) -> None:
        self.one.execute("BEGIN IMMEDIATE")
        for setting, state in ("lock_timeout", "55P03"), ("statement_timeout", "57014"):
            other = client("pg")
            send(other, f"\\set ON_ERROR_STOP 0\nSET {setting} = 200")
            for sql in "DELETE FROM note", "BEGIN; SELECT * FROM account WHERE id = 1 FOR UPDATE":
                send(other, sql + ";\n\\echo :SQLSTATE", waits=False)
            self.assertEqual(other.communicate()[0].replace(";", "").split(), [state, state])

    def test_they_follow_the_rule_of_the_database(self) -> None:
        self.addCleanup(choose, "turns")
        other = client(PROTOCOLS[-1])
        send(other, "SELECT 1")
        choose("single")
        send(other, "BEGIN; UPDATE account SET n = 1 WHERE id = 1")
        time.sleep(IDLE)
        self.assert_busy("INSERT INTO note (who) VALUES (1)")
        send(other, "ROLLBACK")
        choose("concurrent")
        self.one.execute("BEGIN IMMEDIATE")
        send(other, "UPDATE account SET n = 1 WHERE id = 1")
        finish(other)


class Single(Case):
    def setUp(self) -> None:
        super().setUp()
        choose("single")  # while this process has the database open
        self.addCleanup(choose, "turns")

    def test_a_seeded_schedule_ends_as_in_a_file(self) -> None:
        for seed in SEEDS:
            with tempfile.TemporaryDirectory() as directory:
                connect(path=directory + "/file.db").execute("PRAGMA journal_mode = WAL")
                self.compare(random.Random(seed), directory + "/file.db")

    def compare(self, dice: random.Random, file: str) -> None:
        pairs = [(connect(0, file), connect(0)) for _ in range(3)]
        for db in pairs[0]:
            make_tables(db)
        for step in range(100):
            stock, adopted = dice.choice(pairs)
            row = dice.randint(1, ACCOUNTS)
            statements = [
                *(["COMMIT"] * 3 + ["ROLLBACK"] if stock.in_transaction else ["BEGIN", "BEGIN", "BEGIN IMMEDIATE"]),
                f"UPDATE account SET n = n + {step} WHERE id = {row}",
                f"UPDATE account SET n = -n WHERE n % 3 = {row % 3}",
                f"INSERT INTO event (who) VALUES ({step})",
                "SELECT sum(n), (SELECT group_concat(who) FROM event) FROM account",
            ]
            sql = dice.choice(statements)
            expected = outcome(stock, sql)
            # A file refuses every write after an outdated snapshot, and ddb only if the transaction's own reads have changed.
            if expected == "SQLITE_BUSY_SNAPSHOT":
                stock.rollback()
                adopted.rollback()
            else:
                self.assertEqual(outcome(adopted, sql), expected, f"step {step}: {sql}")
        for pair in pairs:
            for db in pair:
                db.close()


def outcome(db: sqlite3.Connection, sql: str) -> object:
    try:
        cursor = db.execute(sql)
        return cursor.fetchall(), cursor.rowcount, db.in_transaction
    except sqlite3.OperationalError as error:
        return error.sqlite_errorname


def work(seed: int) -> None:
    """One of several programs. Prints each commit, and exits if a transaction fails after its first write."""
    dice, db = random.Random(seed), connect()
    for number in range(1000):
        who, rows = seed * 1000 + number, dice.sample(range(1, ACCOUNTS + 1), 2)
        steps = [f"UPDATE account SET n = n + {by} WHERE id = {row}" for by, row in zip((1, -1), rows)]
        steps += [f"INSERT INTO event (who) VALUES ({who})"]
        steps += dice.sample(["SELECT count(*) FROM event", "UPDATE event SET who = who", "SELECT sum(n) FROM account"], 1)
        dice.shuffle(steps)
        has_written = False
        try:
            db.execute(dice.choice(["BEGIN", "BEGIN", "BEGIN", "BEGIN IMMEDIATE"]))
            for sql in steps:
                db.execute(sql).fetchall()
                has_written = has_written or not sql.startswith("SELECT")
                time.sleep(IDLE if dice.random() < 0.02 else 0)
            db.execute("COMMIT")
            print(who, flush=True)
        except sqlite3.OperationalError:
            if has_written:
                raise
            db.rollback()


class Processes(Case):
    def test_seeded_transactions_with_kills(self) -> None:
        for seed in SEEDS:
            make_tables(self.one)
            self.run_with_kills(random.Random(seed))

    def run_with_kills(self, dice: random.Random) -> None:
        def start() -> subprocess.Popen[str]:
            command = [sys.executable, __file__, PATH, "--work", str(dice.randrange(1 << 30))]
            return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

        def kill(worker: subprocess.Popen[str]) -> None:
            worker.kill()
            acknowledged.update(map(int, worker.communicate()[0].split()))
            self.assertEqual(worker.returncode, -9)

        acknowledged: set[int] = set()
        workers = [start() for _ in range(3)]
        self.addCleanup(lambda: [worker.kill() for worker in workers])
        seen: list[object] = []
        for _ in range(4):
            goal = len(seen) + dice.randint(5, 15)
            while len(seen) < goal and all(worker.poll() is None for worker in workers):
                time.sleep(0.02)
                before, seen = seen, self.column("SELECT id FROM event")
                self.assertEqual(seen[: len(before)], before, "a lower id has committed later")
            kill(workers.pop(dice.randrange(len(workers))))
            workers.append(start())
        for worker in workers:
            kill(worker)
        self.assertLessEqual(acknowledged, set(self.column("SELECT who FROM event")))
        self.assertEqual(self.column("SELECT sum(n) FROM account"), [0])


if sys.argv[1:2] == ["--work"]:
    work(int(sys.argv[2]))
else:
    unittest.main()
