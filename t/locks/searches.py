"""The search of a query with FOR UPDATE or a weaker form belongs to its transaction.

Usage: searches.py DSN [PART...]

    rows       a locking clause changes no rows of a lone session, whatever its transaction has done before
    conflicts  of two serializable transactions that find a room free and book it, one fails
    queue      eight workers with SKIP LOCKED take each job once while more are added, and none fails

Prints what differs.
"""

import itertools
import sys
from concurrent.futures import ThreadPoolExecutor
from threading import Event

import psycopg2
import psycopg2.errors

LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
MODES = ["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"]
WAITS = ["", "NOWAIT", "SKIP LOCKED"]
WORKERS = 8

SCHEMA = """
CREATE TABLE item (id int PRIMARY KEY, kind int, n int); CREATE INDEX ON item (kind);
INSERT INTO item SELECT i, i % 3, 100 - i FROM generate_series(1, 80) i;
CREATE TABLE line (cart int, item int); INSERT INTO line VALUES (1, 4), (1, 4), (1, 7), (2, 9);
CREATE TABLE pair (a int, b text, n int, PRIMARY KEY (a, b)); INSERT INTO pair VALUES (1, 'x', 1), (1, 'y', 2), (2, 'x', 3);
CREATE TABLE part (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF part FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF part FOR VALUES FROM (10) TO (99);
INSERT INTO part VALUES (1, 1), (2, 2), (11, 3);
CREATE VIEW carted AS SELECT item FROM line WHERE cart = 1;
CREATE FUNCTION is_carted(k int) RETURNS boolean STABLE LANGUAGE plpgsql AS 'BEGIN RETURN k IN (SELECT item FROM carted); END';
CREATE ROLE shopper; GRANT ALL ON item, line, pair, part, low, carted TO shopper;
ALTER TABLE item ENABLE ROW LEVEL SECURITY; CREATE POLICY in_cart ON item USING (id IN (SELECT item FROM line));
"""

# What the transaction has done before.
STATES = [
    "SELECT 1",
    "INSERT INTO line VALUES (1, 2), (1, 81); DELETE FROM line WHERE item = 7",
    "INSERT INTO item VALUES (0, 1, 0), (81, 1, 200); UPDATE item SET kind = 1 WHERE id = 3; DELETE FROM item WHERE id = 4;"
    "INSERT INTO pair VALUES (0, 'z', 9); INSERT INTO part VALUES (0, 7)",
    "CREATE OR REPLACE VIEW carted AS SELECT item FROM line WHERE cart = 2; CREATE INDEX ON item (n)",
    "ALTER TABLE line RENAME TO old_line; CREATE TABLE line (cart int, item int); INSERT INTO line VALUES (1, 5)",
    "CREATE TEMP TABLE line (cart int, item int); INSERT INTO line VALUES (1, 6), (1, 8)",
    "CREATE TEMP TABLE item (id int PRIMARY KEY, kind int, n int); INSERT INTO item VALUES (4, 1, 1), (5, 1, 2), (7, 1, 3)",
    "INSERT INTO line VALUES (3, 10); SET LOCAL ROLE shopper",
    "SAVEPOINT undone; DELETE FROM line; ROLLBACK TO undone",
]

# {} stands for the clause, which locks t.
QUERIES = [
    "SELECT id FROM item t WHERE kind = 1 ORDER BY id {}",
    "SELECT id FROM item t WHERE kind = 1 ORDER BY n LIMIT 2 {}",
    "SELECT id FROM item t ORDER BY id LIMIT 3 OFFSET 60 {}",
    "SELECT id FROM item t ORDER BY id OFFSET 78 {}",
    "SELECT id FROM item t ORDER BY id LIMIT 0 {}",
    "SELECT id FROM item t ORDER BY id LIMIT (SELECT count(*) FROM line) {}",
    "SELECT id, (SELECT count(*) FROM line WHERE item = t.id) AS c FROM item t ORDER BY c DESC, id LIMIT 2 {}",
    "SELECT id FROM item t JOIN line ON item = id WHERE cart = 1 ORDER BY id {}",
    "SELECT id FROM item t JOIN line ON item = id ORDER BY id LIMIT 2 OFFSET 1 {}",
    "SELECT id FROM item t LEFT JOIN line ON item = id WHERE cart IS NULL ORDER BY id LIMIT 5 {}",
    "SELECT id FROM item t WHERE id + 0 IN (SELECT item FROM carted) ORDER BY id {}",
    "SELECT id FROM item t WHERE EXISTS (SELECT FROM line WHERE item = t.id) ORDER BY id {}",
    "SELECT id FROM item t WHERE id < 12 AND is_carted(id) ORDER BY id {}",
    "WITH c AS (SELECT item FROM line) SELECT id FROM item t JOIN c ON item = id ORDER BY id DESC LIMIT 1 {}",
    "SELECT sum(id) FROM (SELECT id FROM item t WHERE kind = 1 ORDER BY id LIMIT 3 {}) s",
    "SELECT id FROM line, LATERAL (SELECT id FROM item t WHERE id > item ORDER BY id LIMIT 1 {}) s ORDER BY id",
    "SELECT item FROM line t WHERE cart = 1 ORDER BY item {}",
    "SELECT a, b FROM pair t WHERE n > 1 ORDER BY a, b LIMIT 2 {}",
    "SELECT id FROM part t WHERE n > 0 ORDER BY id LIMIT 3 {}",
    "SELECT id FROM low t WHERE n > 0 ORDER BY id {}",
    "WITH held AS (SELECT id FROM item t JOIN line ON item = id {}) UPDATE item SET n = 0 WHERE id IN (TABLE held) RETURNING id",
    "DELETE FROM item WHERE id = (SELECT id FROM item t WHERE kind = 1 ORDER BY n LIMIT 1 {}) RETURNING id",
    "DO $$ DECLARE s text; BEGIN SELECT string_agg(id::text, ' ') INTO s FROM (SELECT id FROM item t JOIN line ON item = id"
    " ORDER BY id {}) s; PERFORM set_config('my.ids', s, true); END $$; SELECT current_setting('my.ids')",
    "DECLARE c CURSOR FOR SELECT id FROM item t JOIN line ON item = id ORDER BY id {}; FETCH ALL c",
]

# They find nothing in a free room.
SEARCHES = [
    "SELECT id FROM booking t WHERE room = {room} {clause}",
    "SELECT id FROM booking t WHERE room + 0 = {room} ORDER BY id LIMIT 1 {clause}",
    "SELECT t.id FROM booking t JOIN room r ON r.id = room WHERE r.id = {room} {clause}",
    "SELECT id FROM room t WHERE id + 0 IN (SELECT room FROM booking WHERE room = {room}) {clause}",
    "WITH b AS (SELECT id FROM booking t WHERE room = {room} {clause}) SELECT * FROM b",
    "SELECT b.id FROM (VALUES ({room})) r (id), LATERAL (SELECT id FROM booking t WHERE room = r.id LIMIT 1 {clause}) b",
    "DELETE FROM booking WHERE id IN (SELECT id FROM booking t WHERE room = {room} {clause}) RETURNING id",
    "SELECT * FROM rows_of('SELECT id FROM booking t WHERE room = {room} {clause}')",
]
# The first statement of a transaction, one that may be replayed, and one that may not.
OPENINGS = ["", "SELECT count(*) FROM room;", "SELECT pg_notify('news', '');"]


def connect() -> psycopg2.extensions.cursor:
    connection = psycopg2.connect(sys.argv[1], options="-c lock_timeout=30s")
    connection.autocommit = True
    return connection.cursor()


def answer(session: psycopg2.extensions.cursor, sql: str) -> list[tuple[object, ...]] | str:
    try:
        session.execute(sql)
        return session.fetchall() if session.description else []
    except psycopg2.Error as error:
        return f"{error.pgcode} {error}"


def rows() -> list[str]:
    session = connect()
    session.execute(SCHEMA)
    weaker = itertools.cycle(MODES[1:])
    wrong = []
    for level, state in itertools.product(LEVELS, STATES):
        session.execute(f"BEGIN ISOLATION LEVEL {level}; {state}; SAVEPOINT before")
        for query in QUERIES:
            waits = WAITS[:1] if query.startswith("DECLARE") else WAITS
            clauses = [f"FOR UPDATE OF t {wait}" for wait in waits] + [f"FOR {next(weaker)} OF t {wait}" for wait in waits]
            answers = []
            for clause in ["", *clauses]:
                got = answer(session, query.format(clause))
                answers.append(sorted(got) if "RETURNING" in query else got)
                session.execute("CLOSE ALL; ROLLBACK TO before" if isinstance(got, list) else "ROLLBACK TO before")
                if isinstance(got, str) or answers[-1] != answers[0]:
                    wrong.append(f"{level}; {state}; {query.format(clause)}: {got}, and not {answers[0]}")
        session.execute("ROLLBACK")
    return wrong


def conflicts() -> list[str]:
    first, second = connect(), connect()
    cases = list(itertools.product(SEARCHES, WAITS, [*zip(["UPDATE"] * 3, OPENINGS), *zip(MODES[1:], OPENINGS)]))
    first.execute(
        f"""CREATE TABLE room (id int PRIMARY KEY); INSERT INTO room SELECT generate_series(0, {len(cases)});
        CREATE TABLE booking (id serial PRIMARY KEY, room int); CREATE INDEX ON booking (room);
        CREATE FUNCTION rows_of(q text) RETURNS SETOF int LANGUAGE plpgsql AS 'BEGIN RETURN QUERY EXECUTE q; END'"""
    )
    wrong = []
    for room, (search, wait, (mode, opening)) in enumerate(cases):
        sql = opening + search.format(room=room, clause=f"FOR {mode} OF t {wait}")
        found = [answer(session, f"BEGIN ISOLATION LEVEL SERIALIZABLE; {sql}") for session in (first, second)]
        ends = [answer(session, f"INSERT INTO booking (room) VALUES ({room}); COMMIT") for session in (second, first)]
        for session in first, second:
            session.execute("ROLLBACK")
        if found != [[], []] or ends[0] != [] or ends[1][:5] != "40001":
            wrong.append(f"{sql}: {found}, then {ends}")
    return wrong


def work(level: str, table: str, batch: int, opening: str, is_filled: Event) -> tuple[list[object], int]:
    """Returns the jobs that one worker has done, and how often it has failed."""
    session = connect()
    done: list[object] = []
    for failures in itertools.count():
        try:
            while True:
                is_last = is_filled.is_set()
                session.execute(f"BEGIN ISOLATION LEVEL {level}; {opening}")
                session.execute(f"SELECT id FROM {table} WHERE state = 'new' ORDER BY id LIMIT {batch} FOR UPDATE SKIP LOCKED")
                jobs = [job for (job,) in session.fetchall()]
                for job in jobs:
                    session.execute(f"UPDATE {table} SET state = 'done' WHERE id = {job}")
                session.execute("COMMIT" if jobs else "ROLLBACK")
                done += jobs
                if is_last and not jobs:
                    return done, failures
        except psycopg2.errors.SerializationFailure:
            session.execute("ROLLBACK")
    raise AssertionError


def queue() -> list[str]:
    jobs, late_jobs = 75, 25
    session = connect()
    session.execute("CREATE TABLE attempt (id uuid PRIMARY KEY DEFAULT gen_random_uuid())")
    forms = [(1, False, ""), (1, True, "INSERT INTO attempt DEFAULT VALUES"), (7, False, ""), (7, True, "")]
    wrong = []
    for number, (level, (batch, is_indexed, opening)) in enumerate(itertools.product(LEVELS, forms)):
        table = f"job{number}"
        session.execute(f"CREATE TABLE {table} (id int PRIMARY KEY, state text)")
        if is_indexed:
            session.execute(f"CREATE INDEX ON {table} (state, id)")
        session.execute(f"INSERT INTO {table} SELECT generate_series(1, {jobs - late_jobs}), 'new'")
        is_filled = Event()
        with ThreadPoolExecutor(WORKERS) as pool:
            runs = [pool.submit(work, level, table, batch, opening, is_filled) for _ in range(WORKERS)]
            try:
                for job in range(late_jobs):
                    session.execute(f"INSERT INTO {table} VALUES ({jobs - job}, 'new')")
            finally:
                is_filled.set()
            results = [run.result() for run in runs]
        done = [job for some, _ in results for job in some]
        failures = sum(count for _, count in results)
        if len(done) != jobs or len(set(done)) != jobs or failures > 0:
            wrong.append(f"{level}, {batch} at a time, indexed: {is_indexed}: {len(done)} jobs done, {failures} times 40001")
    return wrong


def main() -> int:
    parts = {part.__name__: part for part in (rows, conflicts, queue)}
    wrong = [line for name in sys.argv[2:] or parts for line in parts[name]()]
    print("\n".join([*wrong, f"{len(wrong)} are wrong"]))
    return 1 if wrong else 0


sys.exit(main())
