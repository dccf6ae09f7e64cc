"""rebuild.py DSN DSN: rebuilds a table while clients of two gateways write it, and checks that it has all they have committed."""

import itertools
import sys
import threading
import time

import psycopg2
import psycopg2.errors

LEVELS = ["read committed", "repeatable read", "serializable"]
REBUILDS = [
    "ALTER TABLE busy ALTER note TYPE text",
    "BEGIN ISOLATION LEVEL read committed; ALTER TABLE busy ADD COLUMN luck float DEFAULT random(); COMMIT",
    "BEGIN ISOLATION LEVEL serializable; ALTER TABLE busy ALTER n TYPE bigint USING n + 0; COMMIT",
    "BEGIN ISOLATION LEVEL read committed; ALTER TABLE busy RENAME TO old; CREATE TABLE busy (id int, n bigint, note text);"
    "INSERT INTO busy SELECT id, n, note FROM old; DROP TABLE old; COMMIT",
]
ATTEMPTS_MAX = 20


def connect(dsn):
    connection = psycopg2.connect(dsn)
    connection.autocommit = True
    return connection.cursor()


def commits(cursor, text):
    try:
        cursor.execute(text)
        return True
    except (psycopg2.errors.SerializationFailure, psycopg2.errors.DeadlockDetected):
        cursor.execute("ROLLBACK")
        return False


class Writer(threading.Thread):
    """Inserts rows of its own, and counts them in another."""

    def __init__(self, number, dsn):
        super().__init__(daemon=True)
        self.number, self.cursor, self.ids, self.stops, self.ended = number, connect(dsn), [], False, False

    def run(self):
        for row in itertools.count(1_000_000 * self.number):
            if self.stops:
                break
            if commits(
                self.cursor,
                f"BEGIN ISOLATION LEVEL {LEVELS[self.number % 3]}; INSERT INTO busy (id) VALUES ({row});"
                f"UPDATE busy SET n = n + 1 WHERE id = {self.number}; COMMIT",
            ):
                self.ids.append(row)
            time.sleep(0.02)
        self.ended = True


def await_more(writers):
    for writer, had in [(writer, len(writer.ids)) for writer in writers]:
        while len(writer.ids) < had + 2:
            assert writer.is_alive()
            time.sleep(0.01)


def main(dsns):
    cursor = connect(dsns[0])
    cursor.execute("CREATE TABLE busy (id int PRIMARY KEY, n int, note int)")
    cursor.execute("INSERT INTO busy SELECT i, 0, i FROM generate_series(1, 2000) i")
    writers = [Writer(number, dsns[number % 2]) for number in (1, 2, 3)]
    for writer in writers:
        writer.start()
    for text in REBUILDS:
        await_more(writers)
        attempt = next((attempt for attempt in range(1, ATTEMPTS_MAX + 1) if commits(cursor, text)), None)
        print(f"attempt {attempt}: {text}")
        assert attempt, "writers keep the table from being rebuilt"
    await_more(writers)
    for writer in writers:
        writer.stops = True
        writer.join()
        assert writer.ended
    cursor.execute("SELECT id FROM busy WHERE id > 2000 ORDER BY id")
    found, committed = [row for row, in cursor], [row for writer in writers for row in writer.ids]
    assert found == committed, f"these differ: {sorted(set(found) ^ set(committed))}"
    cursor.execute("SELECT n FROM busy WHERE id <= 3 ORDER BY id")
    assert [n for n, in cursor] == [len(writer.ids) for writer in writers]


main(sys.argv[1:])
