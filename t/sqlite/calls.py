"""Makes a seeded sequence of calls of SQLite's C interface, and prints all that they return and all that the hooks hear.

usage: calls.py FILE FIRST-SEED LAST-SEED

A file and an adopted file must print the same.
"""

from __future__ import annotations

import ctypes as c
import random
import sqlite3
import sys
from collections.abc import Callable

import capi

SCHEMA = """
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT UNIQUE, n INT NOT NULL DEFAULT 0 CHECK (n >= 0));
CREATE TABLE child (id INTEGER PRIMARY KEY, t REFERENCES t ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE w (k PRIMARY KEY, v) WITHOUT ROWID;
CREATE TABLE log (id INTEGER PRIMARY KEY, x);
CREATE VIEW v AS SELECT id, a FROM t;
CREATE TRIGGER logged AFTER INSERT ON w BEGIN REPLACE INTO log VALUES (new.k, new.v); END;
"""
RESET = """
DELETE FROM child; DELETE FROM t; DELETE FROM w; DELETE FROM log; DROP TABLE IF EXISTS extra; PRAGMA user_version = 0;
INSERT INTO t VALUES (1, 'a1', 1), (2, 'a2', 2), (3, 'a3', 3); INSERT INTO child VALUES (1, 1), (2, 2);
"""
OWN = "CREATE TEMP TABLE own (k PRIMARY KEY); ATTACH ':memory:' AS aux; CREATE TABLE aux.far (k UNIQUE); PRAGMA foreign_keys = ON"

# {i} and {j} are small numbers, {how} is a conflict resolution.
STATEMENTS = (
    *("BEGIN", "BEGIN", "BEGIN IMMEDIATE", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK"),
    *("SAVEPOINT s{k}", "RELEASE s{k}", "ROLLBACK TO s{k}"),
    "INSERT {how} INTO t VALUES ({i}, 'a{j}', {j})",
    "INSERT {how} INTO t VALUES ({i} + 10, 'b{i}', 0), ({j} + 20, 'b{j}', 0)",
    "INSERT INTO t VALUES ({i}, 'a{i}', f(0)) ON CONFLICT DO UPDATE SET n = f(n + 1)",
    "REPLACE INTO log VALUES ({i}, f({j})), ({j}, f({i}))",
    "REPLACE INTO child VALUES ({i}, {j})",
    "INSERT {how} INTO w VALUES ({i}, {j})",
    "REPLACE INTO log VALUES ({i}, zeroblob({j} * 200))",
    "UPDATE t SET n = f(n) - 1 WHERE id = {i}",
    "UPDATE t SET n = n + 1 WHERE id > {i} RETURNING id",
    "DELETE FROM t WHERE id = {i}",
    "DELETE FROM child WHERE t = {i}",
    "INSERT INTO own VALUES ({i})",
    "INSERT INTO aux.far VALUES ({i})",
    "CREATE TABLE IF NOT EXISTS extra (a)",
    "DROP TABLE IF EXISTS extra",
    "SELECT * FROM v ORDER BY id",
    "SELECT count(*) FROM t WHERE a LIKE 'a{i}%%'",
    "SELECT last_insert_rowid(), (SELECT count(*) FROM child)",
    "SELECT 1 UNION SELECT 2 UNION SELECT 3",
    "SELECT " + "1 + " * 60 + "1",
    "SELECT fails({i})",
    "SELECT 1 ORDER BY 1 COLLATE nobody",
    "PRAGMA user_version = {i}",
    "PRAGMA user_version",
    "PRAGMA foreign_keys = {k}",
)
DENIED = (
    (sqlite3.SQLITE_DELETE, b"child"),
    (sqlite3.SQLITE_INSERT, b"log"),
    (sqlite3.SQLITE_UPDATE, b"t"),
    (sqlite3.SQLITE_READ, b"child"),
    (sqlite3.SQLITE_SAVEPOINT, b"BEGIN"),
    (sqlite3.SQLITE_PRAGMA, b"user_version"),
)
LIMITS = (
    (sqlite3.SQLITE_LIMIT_LENGTH, 700),
    (sqlite3.SQLITE_LIMIT_LIKE_PATTERN_LENGTH, 3),
    (sqlite3.SQLITE_LIMIT_SQL_LENGTH, 200),
    (sqlite3.SQLITE_LIMIT_COMPOUND_SELECT, 2),
)
AUTHORIZER = c.CFUNCTYPE(capi.I, capi.P, capi.I, capi.S, capi.S, capi.S, capi.S)
FUNCTION = c.CFUNCTYPE(None, capi.P, capi.I, c.POINTER(capi.P))
lib = capi.lib
lib.sqlite3_column_text.restype = capi.S


class Program:
    def __init__(self, path: str, seed: int) -> None:
        self.dice = random.Random(seed)
        self.db, self.other = capi.Database(path), capi.Database(path)
        self.heard: list[object] = []
        self.cached: dict[str, capi.P] = {}
        assert self.other.execute(RESET)[0] == 0 and self.db.execute(OWN)[0] == 0
        self.db.call("create_function", b"f", 1, 1, None, FUNCTION(self.same), None, None)
        self.db.call("create_function", b"fails", 1, 1, None, FUNCTION(self.fails), None, None)
        self.version = self.db.execute("PRAGMA data_version")

    def same(self, context: int, _: int, values: list[int]) -> None:
        self.heard.append(("f", lib.sqlite3_value_int(capi.P(values[0]))))
        lib.sqlite3_result_value(capi.P(context), capi.P(values[0]))

    def fails(self, context: int, _: int, values: list[int]) -> None:
        codes = sqlite3.SQLITE_PERM, sqlite3.SQLITE_MISMATCH, sqlite3.SQLITE_CONSTRAINT_FUNCTION
        lib.sqlite3_result_error_code(capi.P(context), codes[lib.sqlite3_value_int(capi.P(values[0])) % len(codes)])

    def statement(self) -> object:
        """Prepared statements are used again, as drivers do, so they meet later authorizers and schemas."""
        dice = self.dice
        how = dice.choice(["", "OR IGNORE", "OR FAIL", "OR ROLLBACK", "OR REPLACE"])
        sql = dice.choice(STATEMENTS).format(i=dice.randint(1, 5), j=dice.randint(1, 5), k=dice.randint(0, 1), how=how)
        statement = self.cached.pop(sql, capi.P())
        if not statement and self.db.call("prepare_v2", sql.encode(), -1, c.byref(statement), None) != 0:
            return sql, self.db.call("extended_errcode")
        rows = []
        while (code := lib.sqlite3_step(statement)) == sqlite3.SQLITE_ROW:
            rows.append([lib.sqlite3_column_text(statement, i) for i in range(lib.sqlite3_column_count(statement))])
        result = sql, rows, code if code == sqlite3.SQLITE_DONE else self.db.call("extended_errcode")
        lib.sqlite3_reset(statement)
        if code & 0xFF == sqlite3.SQLITE_CONSTRAINT and "OR FAIL" not in sql:
            self.last_rowid()  # a file has set it for rows that it took back, against what sqlite3.h says
        if result[2] == sqlite3.SQLITE_CONSTRAINT_COMMITHOOK and sql.startswith("RELEASE"):
            self.db.execute("ROLLBACK")  # a file stays in an empty transaction
            del self.heard[2:]
        if sql.startswith("PRAGMA") or "extra" in sql:  # what these do is decided when they are prepared
            lib.sqlite3_finalize(statement)
        else:
            self.cached[sql] = statement
        return result

    def commit_hook(self) -> object:
        answer = self.dice.choice([0, 0, 0, 1])

        def hook(_: int) -> int:
            self.heard.append("commit")
            return answer

        self.db.call("commit_hook", capi.COMMIT_HOOK(hook), None)
        self.db.call("rollback_hook", capi.ROLLBACK_HOOK(lambda _: self.heard.append("rollback")), None)
        return answer

    def no_hooks(self) -> object:
        self.db.call("commit_hook", None, None)
        return None

    def authorizer(self) -> object:
        denied = self.dice.choice(DENIED + (None,) * 3)
        ask = AUTHORIZER(lambda _, action, subject, *rest: int((action, subject) == denied))
        self.db.call("set_authorizer", ask if denied else None, None)
        return denied

    def limit(self) -> object:
        which, low = self.dice.choice(LIMITS)
        self.forget_statements()
        return which, self.db.call("limit", which, self.dice.choice([low, 1 << 30, 1 << 30]))

    def last_rowid(self) -> object:
        self.db.call("set_last_insert_rowid", capi.L(self.dice.randint(70, 79)))
        return None

    def data_version(self) -> object:
        if not self.db.call("get_autocommit"):
            return None
        wrote = self.dice.random() < 0.5 and self.other.execute(f"REPLACE INTO log VALUES (99, {self.dice.random()})")
        query = self.dice.choice(["PRAGMA data_version", "SELECT * FROM pragma_data_version"])
        before, self.version = self.version, self.db.execute(query)
        return wrote, before == self.version

    def forget_statements(self) -> None:
        while self.cached:
            lib.sqlite3_finalize(self.cached.popitem()[1])

    def run(self) -> None:
        calls: list[Callable[[], object]] = [self.statement] * 30
        calls += [
            self.commit_hook,
            self.commit_hook,
            self.no_hooks,
            self.authorizer,
            self.limit,
            self.last_rowid,
            self.data_version,
        ]
        for _ in range(120):
            call = self.dice.choice(calls)
            result = call()
            counts = [self.db.call(name) for name in ("get_autocommit", "changes", "total_changes", "last_insert_rowid")]
            print(call.__name__, result, counts, self.heard)
            self.heard.clear()
        self.db.call("rollback_hook", None, None)
        self.forget_statements()
        assert self.db.call("close") == 0 and self.other.call("close") == 0


def main(path: str, first: str, last: str) -> None:
    db = sqlite3.connect(path)
    if not db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'logged'").fetchall():
        db.executescript(SCHEMA)
    db.close()
    for seed in range(int(first), int(last) + 1):
        print("seed", seed)
        Program(path, seed).run()


main(*sys.argv[1:])
