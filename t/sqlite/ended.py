"""Pauses between the rows of a query, in a transaction that t/7019-programs.t ends meanwhile."""

import sqlite3
import sys
import threading
import time

ROWS = """WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 9000)
SELECT latest(i) OVER (ROWS 1 PRECEDING) FROM r WHERE EXISTS (SELECT 1 FROM t)"""
finalizing_threads = set()


class Last:
    """A window function, which is finalized when its query is closed."""

    def step(self, value):
        self.last = value

    def inverse(self, value):
        pass

    def value(self):
        return self.last

    def finalize(self):
        finalizing_threads.add(threading.get_ident())


def read_slowly(cursor):
    for _ in cursor:
        time.sleep(0.5)


def fails(step):
    try:
        step()
    except sqlite3.Error:
        return True
    return False


connection = sqlite3.connect(sys.argv[1], isolation_level=None)
connection.create_window_function("latest", 1, Last)
connection.execute("BEGIN")
connection.execute("INSERT INTO t VALUES (7)")
rows = connection.execute(ROWS)
assert rows.fetchone() == (1,)
assert fails(lambda: read_slowly(rows))
assert finalizing_threads == {threading.get_ident()}
assert connection.in_transaction
assert fails(lambda: connection.execute("INSERT INTO t VALUES (8)"))
assert fails(connection.commit)
connection.rollback()
connection.execute("INSERT INTO t VALUES (9)")
