"""All pairs of conflicting row locks, at all pairs of isolation levels, book a seat each. The first lock of each pair is lost.

Usage: lost.py DSN STRIDE COMMAND

COMMAND makes the cluster lose its locks. Only every STRIDE-th pair runs. Prints the pairs that do not end with one booking.
The statements of FIRST_STATEMENTS follow.
"""

import itertools
import subprocess
import sys

import psycopg2
import psycopg2.errors

# Two modes conflict if their numbers add up to more than 4.
LOCKS = {
    "INSERT INTO visit VALUES ({0}, {0})": 1,
    "SELECT FROM seat WHERE id = {0} FOR KEY SHARE": 1,
    "SELECT FROM seat WHERE id = {0} FOR SHARE": 2,
    "SELECT FROM seat WHERE id = {0} FOR NO KEY UPDATE": 3,
    "UPDATE seat SET n = n + 1 WHERE id = {0}": 3,
    "SELECT FROM seat WHERE id = {0} FOR UPDATE": 4,
    "UPDATE seat SET code = -code WHERE id = {0}": 4,
}
ROLES = list(itertools.product(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"], LOCKS))
SESSIONS_MAX = 80

# The statement that takes a transaction's first lock, what a rival does once that is lost, and whether the holder must fail.
UNLINKED = "id = {0} AND NOT EXISTS (SELECT FROM link WHERE page = {0})"
LINK = "SELECT FROM page WHERE id = {0} FOR UPDATE; INSERT INTO link VALUES ({0})"
RENAME = "UPDATE page SET slug = 'new{0}' WHERE id = {0}"
FIRST_STATEMENTS = [
    ("SELECT FROM page WHERE id = {0} FOR KEY SHARE", "UPDATE page SET n = 1 WHERE id = {0}", False),
    ("SELECT FROM page WHERE id = {0} FOR KEY SHARE", RENAME, True),
    ("SELECT slug FROM page WHERE id = {0} FOR KEY SHARE", RENAME, True),
    ("SELECT FROM page WHERE id BETWEEN {0} AND {0} FOR KEY SHARE", RENAME, True),
    ("SELECT FROM page WHERE id = {0} FOR KEY SHARE NOWAIT", RENAME, True),
    (f"UPDATE page SET n = n + 1 WHERE {UNLINKED} RETURNING id", LINK, True),
    (f"DELETE FROM page WHERE {UNLINKED} RETURNING id", LINK, True),
]


def connect() -> psycopg2.extensions.cursor:
    connection = psycopg2.connect(sys.argv[1])
    connection.autocommit = True
    return connection.cursor()


def book(session: psycopg2.extensions.cursor, role: tuple[str, str], seat: int, who: int) -> None:
    session.execute(f"BEGIN ISOLATION LEVEL {role[0]}")
    session.execute(role[1].format(seat))
    session.execute(f"SELECT count(*) FROM booking WHERE seat = {seat}")
    if session.fetchone() == (0,):
        session.execute(f"INSERT INTO booking VALUES ({seat}, {who})")


def first_statements(rival: psycopg2.extensions.cursor) -> int:
    """Returns how many holders commit, though only their first statement has read what the rival changes after the loss."""
    rival.execute("CREATE TABLE page (id int PRIMARY KEY, slug text UNIQUE, n int); CREATE TABLE link (page int)")
    rival.execute(f"INSERT INTO page SELECT i, 'old' || i, 0 FROM generate_series(0, {len(FIRST_STATEMENTS)}) i")
    holders = [connect() for _ in FIRST_STATEMENTS]
    for page, (holder, (lock, _, _)) in enumerate(zip(holders, FIRST_STATEMENTS)):
        holder.execute("BEGIN ISOLATION LEVEL READ COMMITTED")
        holder.execute(lock.format(page))
    subprocess.run(sys.argv[3], shell=True, check=True)
    wrong = 0
    for page, (holder, (lock, change, fails)) in enumerate(zip(holders, FIRST_STATEMENTS)):
        rival.execute(change.format(page))
        try:
            holder.execute(f"INSERT INTO link VALUES ({page})")
            holder.execute("COMMIT")
            has_failed = False
        except psycopg2.errors.SerializationFailure:
            has_failed = True
        if has_failed != fails:
            print(f"{'fails' if has_failed else 'commits'}: {lock} beside {change}")
            wrong += 1
    return wrong


def main() -> int:
    pairs = [(a, b) for a in ROLES for b in ROLES if LOCKS[a[1]] + LOCKS[b[1]] > 4][:: int(sys.argv[2])]
    rival = connect()
    rival.execute("CREATE TABLE seat (id int PRIMARY KEY, n int, code int UNIQUE)")
    rival.execute("CREATE TABLE visit (id int PRIMARY KEY, seat int REFERENCES seat)")
    rival.execute("CREATE TABLE booking (seat int, who int, PRIMARY KEY (seat, who))")
    rival.execute(f"INSERT INTO seat SELECT i, 0, i + 1 FROM generate_series(0, {len(pairs)}) i")
    holders = [connect() for _ in pairs[:SESSIONS_MAX]]
    for first in range(0, len(pairs), SESSIONS_MAX):
        seats = list(zip(range(first, len(pairs)), holders))
        for seat, holder in seats:
            book(holder, pairs[seat][0], seat, 1)
        subprocess.run(sys.argv[3], shell=True, check=True)
        for seat, holder in seats:
            book(rival, pairs[seat][1], seat, 2)
            rival.execute("COMMIT")
            try:
                holder.execute("COMMIT")
            except psycopg2.errors.SerializationFailure:
                pass
    rival.execute("SELECT seat, count(*) FROM booking GROUP BY seat")
    bookings = dict(rival.fetchall())
    wrong = [seat for seat in range(len(pairs)) if bookings.get(seat) != 1]
    for seat in wrong:
        print(f"{bookings.get(seat, 0)} bookings: {pairs[seat]}")
    print(f"{len(wrong)} of {len(pairs)} pairs are wrong")
    return 1 if first_statements(rival) or wrong else 0


sys.exit(main())
