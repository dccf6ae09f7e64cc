"""Waits for a line between two rows of a query, in a transaction that t/7019-programs.t ends meanwhile."""

import sqlite3
import sys

ROWS = """WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 9000)
SELECT i FROM r WHERE EXISTS (SELECT 1 FROM t)"""


def fails(step):
    try:
        step()
    except sqlite3.Error:
        return True
    return False


connection = sqlite3.connect(sys.argv[1], isolation_level=None)
connection.execute("BEGIN")
connection.execute("INSERT INTO t VALUES (7)")
rows = connection.execute(ROWS)
assert rows.fetchone() == (1,)
sys.stdin.readline()
assert fails(rows.fetchall)
assert connection.in_transaction
assert fails(lambda: connection.execute("INSERT INTO t VALUES (8)"))
assert fails(connection.commit)
connection.rollback()
connection.execute("INSERT INTO t VALUES (9)")
