"""columns.py CONNECTION: which changes of a row fail a serializable transaction that has read it (CV1 to CV3)."""

import sys
from typing import Any

import psycopg2

# A statement, and the column of row 2 on which it depends. None uses the column "other".
READS = [
    ("SELECT a FROM item WHERE id = 2", "a"),
    ("SELECT abs(a) + 1 FROM item WHERE id = 2 AND b >= 0", "b"),
    ("SELECT a FROM item WHERE id = 2 AND b < 0", "b"),
    ("SELECT a FROM item WHERE id = 2 FOR KEY SHARE", "a"),
    ("SELECT a FROM item WHERE id IN (1, 2, 7)", "a"),
    ("SELECT a FROM item WHERE code = 2", "a"),
    ("SELECT a FROM item WHERE kind BETWEEN 0 AND 1000", "kind"),
    ("SELECT id FROM item WHERE b < 0", "b"),
    ("SELECT id FROM item ORDER BY b LIMIT 1", "b"),
    ("SELECT sum(a) FROM item WHERE b >= 0", "b"),
    ("SELECT count(*) FROM item GROUP BY b", "b"),
    ("SELECT y.a FROM item x JOIN item y ON y.id = x.code", "a"),
    ("SELECT x.id FROM item x JOIN item y USING (b)", "b"),
    ("SELECT (SELECT max(y.a) FROM item y WHERE y.b = x.id) FROM item x", "b"),
    ("SELECT sum(a) FROM item; UPDATE item SET b = b + 1 WHERE id = 3", "a"),
    ("SET LOCAL ROLE clerk; SELECT a FROM item WHERE id = 2; RESET ROLE", "b"),
    ("INSERT INTO sale (item) VALUES (2)", "a"),
]
# These depend on the whole row.
WHOLE_READS = ["SELECT doubled FROM item WHERE id = 2", "SELECT item FROM item WHERE id = 2", "SELECT * FROM item"]
# A commit in the range of row 2, one in two phases, and one after a refresh.
ENDS = [f"UPDATE item SET a = a + 1 WHERE id = {row}" for row in (1, 8)] + ["UPDATE tally SET n = n + 1 WHERE id = 1"]


def commits(reader: Any, writer: Any, read: str, column: str, end: str) -> bool:
    """The reader has seen the clock, so its gateway cannot hide a conflict by a replay."""
    reader.execute("BEGIN ISOLATION LEVEL SERIALIZABLE")
    reader.execute("SELECT clock_timestamp(), random() FROM item WHERE id = 1")
    reader.execute(read)
    writer.execute(f"UPDATE item SET {column} = {column} + 1 WHERE id = 2; UPDATE tally SET n = n + 1")
    writer.execute("SELECT * FROM item, tally")  # waits until the locks of that commit are resolved
    try:
        reader.execute(end)
        reader.execute("COMMIT")
        return True
    except psycopg2.Error as error:
        if error.pgcode != "40001":
            raise
        reader.execute("ROLLBACK")
        return False


def main() -> None:
    connections = [psycopg2.connect(sys.argv[1]) for _ in range(2)]
    for connection in connections:
        connection.autocommit = True
    reader, writer = (connection.cursor() for connection in connections)
    wrong = []
    for end in ENDS:
        for read, column in READS + [(read, "a") for read in WHOLE_READS]:
            if commits(reader, writer, read, column, end):
                wrong.append(f"{read}; {end}: commits although {column} has changed")
        for read, _ in READS:
            # A new leader may abort any attempt.
            if not any(commits(reader, writer, read, "other", end) for _ in range(3)):
                wrong.append(f"{read}; {end}: fails because of another column")
    sys.exit("\n".join(wrong) or None)


main()
