"""The operations that a soak combines; their table is at the end.

An operation runs in a thread, beside any others but not beside itself. It returns when it has had its effect, and leaves nothing
that blocks another. If it raises TryAgain, it is called again. It changes no row of the model.
"""

import signal
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from random import Random
from typing import NamedTuple

import gray_failures
from bucket import BUCKET
from checker import INSPECT
from harness import Fault, TryAgain
from histories.databases import WRITERS, PostgresqlHistory, SqliteHistory, lone_database
from model import COLUMNS, SHOPS, TABLES
from pg_session import PgSession, SqlError
from processes import Service, run_offline, started
from world import World

# A table with a placement rule cannot join a group.
MOVABLE = [table for table in TABLES if table != "rate"]
# A feed may send an altered table whole, and the check of feeds needs every update of `client`.
ALTERABLE = [table for table in TABLES if table != "client"]
HISTORY_COMMITS = 100


def replace_index(world: World, random: Random) -> None:
    table = random.choice(TABLES)
    other = random.choice([column for column in COLUMNS[table] if column != "shop"])
    inside, outside = f"{table}_inside", f"{table}_outside"  # of the table's group, if it has one
    world.cluster.pg_sql(f"CREATE INDEX IF NOT EXISTS {inside} ON {table} (shop, {other})")
    world.cluster.pg_sql(f"CREATE INDEX IF NOT EXISTS {outside} ON {table} ({other} DESC)")
    world.cluster.pg_sql(f"DROP INDEX IF EXISTS {random.choice([inside, inside, outside])}")


def replace_column(world: World, random: Random) -> None:
    table = random.choice(ALTERABLE)
    for column in "extra", "spare":
        world.cluster.pg_sql(f"ALTER TABLE {table} ADD COLUMN IF NOT EXISTS {column} int DEFAULT 7")
    world.cluster.pg_sql(f"ALTER TABLE {table} DROP COLUMN IF EXISTS {random.choice(['extra', 'spare'])}")


def rebuild(world: World, random: Random) -> None:
    table = random.choice(ALTERABLE)
    column = COLUMNS[table][-1]
    world.cluster.sql(f"ALTER TABLE {table} ALTER {column} TYPE {random.choice(['INT', 'BIGINT'])} USING {column} + 0")


def migrate(world: World, random: Random) -> None:
    table, name = random.choice(ALTERABLE), world.cluster.new_name("migration")
    Path(f"{name}.sql").write_text(f"ALTER TABLE {table} ADD COLUMN {name} INT;\nUPDATE {table} SET {name} = shop + 1;\n")
    world.cluster.run("ddb-migrate", "start", f"{name}.sql")
    world.cluster.run("ddb-migrate", "advance", "50%")
    world.harness.sleep(random.uniform(0.5, 2))
    ending = random.choice(["finish", "finish", "abort"])

    def close() -> None:
        if any(not row["done"] for row in world.cluster.rows("ddb-migrate", "list")):
            world.cluster.attempt("ddb-migrate", ending)

    world.harness.retry(close)


def bulk(world: World, random: Random) -> None:
    rows = 2 * random.randint(300, 600)
    world.cluster.pg_sql("DROP TABLE IF EXISTS bulk")
    world.cluster.pg_sql("CREATE TABLE IF NOT EXISTS bulk (id int PRIMARY KEY, n int, pad text)")
    with world.cluster.session() as session:
        session.run("PRAGMA disabled_mechanisms = 'write_in_memory'")
        session.run(f"INSERT INTO bulk SELECT i, 1, repeat(md5(i::text), 8) FROM generate_series(1, {rows}) i")
        session.run("BEGIN; UPDATE bulk SET n = n + (SELECT max(n) FROM bulk); DELETE FROM bulk WHERE id % 2 = 0; COMMIT")
    if (found := world.cluster.pg_sql("SELECT sum(n) FROM bulk")) != [(rows,)]:
        raise Fault(f"transactions that spilled have left the sum {found} instead of {rows}")
    world.cluster.pg_sql("DROP TABLE IF EXISTS bulk")


def typed_keys(world: World, random: Random) -> None:
    rows = random.randint(50, 200)
    world.cluster.pg_sql("DROP TABLE IF EXISTS spans")
    world.cluster.pg_sql("CREATE TABLE IF NOT EXISTS spans (id int PRIMARY KEY, span interval)")
    series = f"FROM generate_series(1, {rows}) i ON CONFLICT DO NOTHING"
    world.cluster.pg_sql(f"INSERT INTO spans SELECT i, i * interval '1 day' {series}")
    world.cluster.pg_sql("CREATE UNIQUE INDEX IF NOT EXISTS by_span ON spans (span)")
    world.cluster.pg_sql(f"INSERT INTO spans SELECT -i, i * interval '24 hours' {series}")
    world.cluster.sql("INSERT OR IGNORE INTO spans VALUES (0, 'P2D')")
    if (found := world.cluster.pg_sql("SELECT count(*) FROM spans WHERE span > '0'")) != [(rows,)]:
        raise Fault(f"a unique index of {rows} intervals has {found} entries")
    world.cluster.pg_sql("DROP TABLE IF EXISTS spans, words")
    caseless = "provider = icu, locale = 'und-u-ks-level2', deterministic = false"
    world.cluster.pg_sql(f"CREATE COLLATION IF NOT EXISTS caseless ({caseless})")
    world.cluster.pg_sql("CREATE TABLE IF NOT EXISTS words (word text COLLATE caseless PRIMARY KEY)")
    for letter in "äÄ":
        world.cluster.pg_sql(f"INSERT INTO words SELECT '{letter}' || i {series}")
    if (found := world.cluster.pg_sql("SELECT count(*) FROM words WHERE word < 'B'")) != [(rows,)]:
        raise Fault(f"a key of {rows} words without case has {found} entries")
    world.cluster.pg_sql("DROP TABLE IF EXISTS words")
    world.cluster.pg_sql("DROP COLLATION IF EXISTS caseless")


def book_twice(world: World, random: Random) -> None:
    """The first client holds its lock for seconds, so that kills and moves can take it away."""
    name = world.cluster.new_name("seat")
    world.cluster.pg_sql("CREATE TABLE IF NOT EXISTS seats (name text PRIMARY KEY, of_seat text)")
    world.cluster.pg_sql(f"INSERT INTO seats VALUES ('{name}') ON CONFLICT DO NOTHING")
    bookings = f"FROM seats WHERE of_seat = '{name}'"

    def book(session: PgSession, client: int) -> None:
        session.run(f"BEGIN ISOLATION LEVEL {random.choice(['READ COMMITTED', 'SERIALIZABLE'])}; SET LOCAL lock_timeout = '1s'")
        session.run(f"SELECT 1 FROM seats WHERE name = '{name}' FOR UPDATE")
        session.run(f"INSERT INTO seats SELECT '{name} {client}', '{name}' WHERE NOT EXISTS (SELECT {bookings})")

    with world.cluster.session() as first, world.cluster.session() as second:
        book(first, 1)
        world.harness.sleep(random.uniform(1, 4))
        with suppress(SqlError):
            book(second, 2)
            second.run("COMMIT")
        with suppress(SqlError):
            first.run("COMMIT")
    if world.cluster.pg_sql(f"SELECT count(*) {bookings}") == [(2,)]:
        raise Fault(f"two transactions have locked {name}, and both have booked it")
    world.cluster.pg_sql("DROP TABLE IF EXISTS seats")


def search_and_lock(world: World, random: Random) -> None:
    """A locking query that finds no row locks none, so only the validation of its search keeps the clients apart."""
    name = world.cluster.new_name("room")
    world.cluster.pg_sql("CREATE TABLE IF NOT EXISTS stays (guest text PRIMARY KEY, room text)")
    stays = f"FROM stays WHERE room = '{name}'"
    search = f"SELECT guest {stays} {random.choice(['', 'LIMIT 1'])} FOR {random.choice(['UPDATE', 'SHARE'])}"
    with world.cluster.session() as first, world.cluster.session() as second:
        found = [session.run(f"BEGIN ISOLATION LEVEL SERIALIZABLE; {search}") for session in (first, second)]
        world.harness.sleep(random.uniform(1, 4))
        for number, session in enumerate((first, second)):
            with suppress(SqlError):
                if not found[number]:
                    session.run(f"INSERT INTO stays VALUES ('{name} {number}', '{name}')")
                    if session.run(search) != [(f"{name} {number}",)]:
                        raise Fault(f"{search} does not return just the row of its own transaction")
                session.run("COMMIT")
    if world.cluster.pg_sql(f"SELECT count(*) {stays}") == [(2,)]:
        raise Fault(f"two transactions have found {name} free by {search}, and both have taken it")
    world.cluster.pg_sql("DROP TABLE IF EXISTS stays")


def postgresql_history(world: World, random: Random) -> None:
    history = PostgresqlHistory(world.harness, world.cluster, random.randrange(1_000_000))
    with history.recording.running(history.sessions):
        history.recording.wait_for_commits(HISTORY_COMMITS // 2)
        history.rebuild(random)
        history.recording.wait_for_commits(HISTORY_COMMITS // 2)
    with lone_database(world.harness, world.cluster) as address:
        history.check(address)
    world.cluster.pg_sql(f"DROP DATABASE IF EXISTS {history.database} WITH (FORCE)")


def sqlite_history(world: World, random: Random) -> None:
    history = SqliteHistory(world.harness, world.cluster, random.randrange(1_000_000), random.choice(WRITERS))
    with history.recording.running(history.sessions):
        history.recording.wait_for_commits(HISTORY_COMMITS)
    history.check()
    world.cluster.pg_sql(f"DROP DATABASE IF EXISTS {history.database} WITH (FORCE)")


def prefetch(world: World, random: Random) -> None:
    """Messages and loops move amounts among the same rows, and guess a branch that is never taken."""
    world.cluster.pg_sql("CREATE TABLE IF NOT EXISTS purses (id int PRIMARY KEY, n int)")
    world.cluster.pg_sql("INSERT INTO purses SELECT i, 0 FROM generate_series(1, 20) i ON CONFLICT DO NOTHING")
    give, take = "UPDATE purses SET n = n + 1 WHERE id =", "UPDATE purses SET n = n - 1 WHERE id = 10 +"
    with world.cluster.session() as first, world.cluster.session() as second:
        for _ in range(10):
            for session in first, second:
                keys = sorted(random.sample(range(1, 11), 2))
                loop = f"FOREACH k IN ARRAY ARRAY{keys} LOOP {give} k; IF NOT FOUND THEN {give} k + 1; END IF; {take} k; END LOOP"
                script = random.choice(
                    [f"DO $$ DECLARE k int; BEGIN {loop}; END $$", "".join(f"{give} {k}; {take} {k};" for k in keys)]
                )
                level = random.choice(["READ COMMITTED", "SERIALIZABLE"])
                with suppress(SqlError):
                    session.run(f"BEGIN ISOLATION LEVEL {level}; SET LOCAL lock_timeout = '100ms'; {script}")
            world.harness.sleep(random.uniform(0, 0.3))
            for session in first, second:
                with suppress(SqlError):
                    session.run("COMMIT")
    if wrong := world.cluster.pg_sql("SELECT id % 10, sum(n) FROM purses GROUP BY 1 HAVING sum(n) <> 0"):
        raise Fault(f"prefetched transfers have left pairs of purses with the sums {wrong}")
    world.cluster.pg_sql("DROP TABLE IF EXISTS purses")


def partitions(world: World, random: Random) -> None:
    """Each step may be repeated, because the answer to it may be lost."""
    run, rows = world.cluster.pg_sql, random.randrange(50, 500)
    run("DROP TABLE IF EXISTS visits, visits_odd")
    run("CREATE TABLE IF NOT EXISTS visits (id int PRIMARY KEY, n int) PARTITION BY HASH (id)")
    bounds = [f"FOR VALUES WITH (MODULUS 2, REMAINDER {remainder})" for remainder in range(2)]
    run(f"CREATE TABLE IF NOT EXISTS visits_even PARTITION OF visits {bounds[0]}")
    run("CREATE TABLE IF NOT EXISTS visits_odd (id int PRIMARY KEY, n int)")
    is_attached = "(SELECT relispartition FROM pg_class WHERE relname = 'visits_odd')"
    for turn in 1, 2:
        run(f"DO $$ BEGIN IF NOT {is_attached} THEN ALTER TABLE visits ATTACH PARTITION visits_odd {bounds[1]}; END IF; END $$")
        run(
            f"MERGE INTO visits USING generate_series(1, {turn * rows}) i ON id = i"
            f" WHEN MATCHED THEN UPDATE SET n = n | {turn} WHEN NOT MATCHED THEN INSERT VALUES (i, {turn})"
        )
        run(f"DO $$ BEGIN IF {is_attached} THEN ALTER TABLE visits DETACH PARTITION visits_odd; END IF; END $$")
    found = run("SELECT n, count(*) FROM (TABLE visits UNION ALL TABLE visits_odd) v GROUP BY n ORDER BY n")
    if found != [(2, rows), (3, rows)]:
        raise Fault(f"two merges of {rows} new rows each into partitions have left {found}")
    run("DROP TABLE IF EXISTS visits, visits_odd")


def searched_indexes(world: World, random: Random) -> None:
    """The indexes of cells, trigrams, a partition key and a partial one find the rows that a scan finds, also after changes."""
    run, rows = world.cluster.pg_sql, random.randrange(200, 600)
    run("CREATE EXTENSION IF NOT EXISTS pg_trgm")
    run("DROP TABLE IF EXISTS leases")
    columns = "id int, site int, net inet, span int4range, name text, PRIMARY KEY (id, site)"
    run(f"CREATE TABLE IF NOT EXISTS leases ({columns}) PARTITION BY LIST (site)")
    run("CREATE TABLE IF NOT EXISTS leases_all PARTITION OF leases DEFAULT")
    values = "i, i % 7, ('10.0.' || i % 200 || '.0/24')::inet, int4range(i, i + 9), md5((i % 50)::text)"
    run(f"INSERT INTO leases SELECT {values} FROM generate_series(1, {rows}) i ON CONFLICT DO NOTHING")
    keys = ["USING gist (net)", "USING gist (span)", "USING gin (name gin_trgm_ops)", "(name) WHERE id % 3 = 0 OR site = 1"]
    for number, key in enumerate(keys):
        run(f"CREATE INDEX IF NOT EXISTS leases_{number} ON leases {key}")
    run("UPDATE leases SET net = '10.0.0.0/16', span = int4range(id, NULL), name = md5('7') WHERE id % 11 = 0")
    run("DELETE FROM leases WHERE id % 13 = 0")
    for condition in "net >> '10.0.7.1'", "span && '[90,99)'", "name % md5('7')", "site = 3", "name > '8' AND id % 3 = 0":
        searched, scanned = (f"(SELECT sum(id) FROM leases WHERE {one})" for one in (condition, f"({condition})::int = 1"))
        if run(f"SELECT 1 WHERE {searched} = {scanned}") != [(1,)]:
            raise Fault(f"an index and a scan find different leases with {condition}")
    run("DROP TABLE IF EXISTS leases")


def compare_report(world: World, random: Random, pragma: str, values: tuple[str, str]) -> None:
    """The comparison is one transaction, so both forms read the same rows."""
    table = random.choice(["account", "sale", "audit", "visit"])
    query = f"SELECT json_array(count(*), sum(t.shop * 3), count(DISTINCT step)) FROM {table} t LEFT JOIN client USING (shop)"
    script = "".join(f"PRAGMA {pragma} = {one}; {query}; " for one in values * 3)
    answers = world.cluster.run("ddb-route", "--no-header", "-c", f"BEGIN; {script} COMMIT").splitlines()
    if len(answers) != 6 or len(set(answers)) != 1:
        raise Fault(f"with {pragma} in {values}, {query} gives {answers}")


def fragments(world: World, random: Random) -> None:
    compare_report(world, random, "disabled_mechanisms", ("fragment_costs", "fragments"))


def batches(world: World, random: Random) -> None:
    """Later rounds find cached columns, which the clients have changed meanwhile."""
    for _ in range(4):
        compare_report(world, random, "batches", ("force", "off"))


def join_statement(group: str, tables: Sequence[str]) -> str:
    return f"PRAGMA group_tables = '{group}({', '.join(f'{table}.shop' for table in tables)})'"


def group(world: World, random: Random) -> None:
    world.cluster.pg_sql(join_statement(random.choice(["east", "west"]), random.sample(MOVABLE, 3)))


def ungroup(world: World, random: Random) -> None:
    world.cluster.sql(f"PRAGMA ungroup_tables = '{', '.join(random.sample(MOVABLE, 3))}'")


def spread(world: World, random: Random) -> None:
    world.cluster.sql(f"PRAGMA spread_tables = '{random.choice(MOVABLE)}'")


def kill_move(world: World, random: Random) -> None:
    cluster, table, name = world.cluster, random.choice(["account", "sale", "client"]), world.cluster.new_name("killed")

    def is_moving() -> bool:
        return any({name, "second copy"} <= set(row.values()) for row in cluster.rows("ddb-route", "-c", "PRAGMA table_groups"))

    # An open writer holds the move up, so that the kill comes in the middle of it.
    with cluster.session() as writer:
        writer.run(f"BEGIN; INSERT INTO {table} (id, shop) VALUES (-1, -1)")
        with started(world.harness, cluster.command("ddb-route", "-c", join_statement(name, [table]))) as mover:
            world.harness.wait_until(lambda: mover.poll() is not None or is_moving(), "the move has not begun")
            if mover.poll() is not None:
                raise TryAgain(f"the move ended before the kill: {mover.communicate()[1].strip()}")
    world.harness.wait_until(lambda: not is_moving(), f"nobody has finished the killed move of {table}")


def toggle_cache(world: World, random: Random) -> None:
    cached = world.cluster.rows("ddb-split", "place")
    if cached:
        world.cluster.attempt("ddb-split", "place", "rate", "--drop")
    if not cached or random.random() < 0.5:
        world.cluster.run("ddb-split", "place", "rate", "--cached")
    world.harness.sleep(3)  # upkeep applies the rule


def expire(world: World, random: Random) -> None:
    due = f"SELECT id FROM visit WHERE ends < {int(time.time()) - 60}"
    before = set(world.cluster.sql(due).split())
    world.cluster.run("ddb-route", "expire", "--batch", random.choice([2, 200]))
    if left := before.intersection(world.cluster.sql(due).split()):
        raise TryAgain(f"expiry has left the visits {sorted(left)}")


def split(world: World, random: Random) -> None:
    if world.cluster.rows("ddb-split", "at", random.choice(TABLES), random.randrange(SHOPS))[0]["existed"]:
        merge(world, random)  # or a long run would use up the keys
        raise TryAgain("a range began there already")


def merge(world: World, random: Random) -> None:
    ranges = world.cluster.rows("ddb-split", "list")
    fitting = [left["id"] for left, right in pairwise(ranges) if left["replicas"] == right["replicas"]]
    if fitting:
        try:
            world.cluster.attempt("ddb-split", "merge", random.choice(fitting))
            return
        except TryAgain as refusal:
            # The rule of a cached table holds its boundaries, and no others may fit.
            if "begins or ends behind range" not in str(refusal):
                raise
    world.cluster.attempt("ddb-split", "at", random.choice(TABLES), random.randrange(1000))
    raise TryAgain("no neighbours were on the same nodes and under the same rule")


def drain(world: World, random: Random) -> None:
    node = random.choice(world.cluster.rows("ddb-split", "list"))["leader"]
    if node is None:
        raise TryAgain("the range has no leader")
    world.cluster.run("ddb-split", "drain", node, "--wait", "20s")
    world.cluster.run("ddb-split", "undrain", node)


def shrink(world: World, random: Random) -> None:
    world.cluster.run("ddb-node", "shrink", "--gain", 0, random.randint(1, len(world.cluster.nodes)))


def switch_clocks(world: World, random: Random) -> None:
    was_off = world.cluster.rows("ddb-oracle", "clocks")[0]["state"] == "off"
    if not was_off:
        world.cluster.run("ddb-oracle", "clocks", "off")
    if was_off or random.random() < 0.3:
        with world.true_clocks:
            world.cluster.run("ddb-oracle", "clocks", "on")


def back_up(world: World, kind: str, directory: str, *options: str) -> list[int]:
    """Returns the steps that the backup must have at least."""
    lowest = world.model.acknowledged()
    world.cluster.run("ddb-backup", kind, "--rate", 0, *options, directory)
    return lowest


def full_backup(world: World, random: Random) -> None:
    directory = world.cluster.new_name("full")
    world.checker.check_backup([directory], back_up(world, "full", directory))


def encrypted_backup(world: World, random: Random) -> None:
    directory = world.cluster.new_name("encrypted")
    key = f"{directory}.key"
    run_offline(world.harness, "ddb-backup", "keygen", key)
    world.checker.check_backup([directory, "--key", key], back_up(world, "full", directory, "--encrypt-to", f"{key}.pub"))


def incremental_backup(world: World, random: Random) -> None:
    with world.pruning:
        before = set(Path("chain").glob("[0-9]*"))
        lowest = back_up(world, "incr", "chain")
        if before and before.issuperset(Path("chain").glob("[0-9]*.incr")):
            raise Fault("incr has given up its chain, and taken a full backup")
        world.checker.check_backup(["chain"], lowest)


def prune(world: World, random: Random) -> None:
    lowest = back_up(world, "full", "chain", "--hold", "1h")
    with world.pruning:
        run_offline(world.harness, "ddb-backup", "prune", "--keep", "1s", "chain")
        run_offline(world.harness, "ddb-backup", "verify", "chain")
        world.checker.check_backup(["chain"], lowest)


def restore_moment(world: World, random: Random) -> None:
    world.harness.sleep(random.random())
    lowest = world.model.acknowledged()
    timestamp = int(world.cluster.rows("ddb-oracle", "time")[0]["timestamp"])
    highest = world.model.begun()
    world.wait_for_follower(timestamp)
    if len(list(Path("followed").glob("[0-9]*.full"))) > 1:
        raise Fault("follow has given up its chain, and taken a full backup")
    world.checker.check_backup(["followed", "--to", str(timestamp)], lowest, highest)


def take_bucket_away(world: World, random: Random) -> None:
    if random.random() < 0.3:
        world.bucket.server.pause(random.choice([3, 16]))  # a writer yields after 12 seconds
    else:
        with world.bucket.failing(random.choice(["403 AccessDenied", "503 SlowDown", "lose"])):
            world.harness.sleep(random.uniform(3, 6))
    lowest = world.model.acknowledged()
    if world.bucket.wait_for(int(world.cluster.rows("ddb-oracle", "time")[0]["timestamp"])) != "first":
        raise Fault("auto has begun a timeline, although the cluster has one history")
    world.checker.check_backup([BUCKET], lowest)


def restore_beside(world: World, random: Random) -> None:
    name = world.cluster.new_name("beside")
    lowest = back_up(world, "full", name)
    try:
        world.cluster.attempt("ddb-backup", "restore", name, "--database", "ddb", "--as", name)
    except TryAgain:
        world.cluster.pg_sql(f"DROP DATABASE IF EXISTS {name}")
        raise
    world.checker.check_output(f"the restored database {name}", world.cluster.run(*INSPECT, "--database", name), lowest)
    world.cluster.pg_sql(f"DROP DATABASE IF EXISTS {name}")


def undo(world: World, random: Random) -> None:
    """Each attempt has a database of its own, because the answer to any step may be lost."""
    cluster, name, rows = world.cluster, world.cluster.new_name("undone"), random.randrange(10, 200)
    with cluster.session() as session:
        session.run(f"CREATE DATABASE {name}")
    try:
        with cluster.session(name) as session:
            session.run(
                "CREATE TABLE guests (id serial PRIMARY KEY); CREATE TABLE notes (n int);"
                " CREATE TABLE seats (n int PRIMARY KEY, guest int REFERENCES guests ON DELETE SET NULL)"
            )
            session.run(
                f"INSERT INTO guests SELECT generate_series(1, {rows}); INSERT INTO seats SELECT id, id FROM guests;"
                " INSERT INTO notes TABLE guests"
            )
        back_up(world, "full", name)
        with cluster.session(name) as session:
            session.run("DELETE FROM guests")
            session.run("DROP TABLE notes")
        cluster.attempt("ddb-backup", "restore", name, "--database", name, "-t", "guests", "-t", "notes", "--missing", "--exact")
        found = cluster.pg_sql("SELECT count(*) FROM guests JOIN seats ON guest = id JOIN notes USING (n)", name)
    except TryAgain:
        cluster.pg_sql(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
        raise
    if found != [(rows,)]:
        raise Fault(f"an exact restore of {rows} guests with their seats and notes has left {found}")
    cluster.pg_sql(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")


def copy_database(world: World, random: Random) -> None:
    name, lowest = world.cluster.new_name("copy"), world.model.acknowledged()
    with world.cluster.session() as session:
        session.run(f"CREATE DATABASE {name} TEMPLATE ddb")
    world.checker.check_output(f"the copied database {name}", world.cluster.run(*INSPECT, "--database", name), lowest)
    world.cluster.pg_sql(f"DROP DATABASE IF EXISTS {name}")


def limit_tenants(world: World, random: Random) -> None:
    cluster, prefix = world.cluster, world.cluster.new_name("tenant")
    full, other = f"{prefix}_a", f"{prefix}_b"

    def change(database: str, statement: str) -> None:
        cluster.run("ddb-route", "--database", database, "-c", statement)

    def overfill() -> None:
        try:
            cluster.attempt("ddb-route", "--database", full, "-c", "REPLACE INTO t VALUES (2, zeroblob(200000))")
        except TryAgain as error:
            if "would exceed its size limit" in str(error):
                return
            raise
        raise Fault(f"{full} has taken a row of twice its size limit")

    with cluster.session() as session:
        for name in full, other:
            session.run(f"CREATE DATABASE {name}")
    Path(f"{prefix}.sql").write_text("CREATE TABLE t (id INTEGER PRIMARY KEY, v BLOB);\n")
    cluster.run("ddb-migrate", "start", "--finish", "--keep-going", "--databases", f"{prefix}_?", f"{prefix}.sql")
    cluster.pg_sql(f"ALTER DATABASE {full} SET ddb.size_limit = '100kB'")
    change(full, "REPLACE INTO t VALUES (1, zeroblob(100000))")
    world.harness.retry(overfill)
    change(other, "REPLACE INTO t VALUES (2, zeroblob(200000))")
    if [row["limit"] for row in cluster.rows("ddb-status", "databases") if row["database"] == full] != [102400]:
        raise Fault(f"ddb-status does not show the size limit of {full}")
    change(full, "DELETE FROM t; INSERT INTO t VALUES (3, zeroblob(100000))")
    for name in full, other:
        cluster.pg_sql(f"DROP DATABASE IF EXISTS {name}")


def change_roles(world: World, random: Random) -> None:
    """The roles are in the main database, and their tables in another."""
    cluster, database = world.cluster, world.cluster.new_name("roles")
    with cluster.session() as session:
        session.run(f"CREATE DATABASE {database}")
    names = [f"{database}_{number}" for number in range(4)]
    for name in names:
        ending, possible = random.choice(["COMMIT", "COMMIT", "ROLLBACK"]), {False, True}
        with suppress(SqlError), cluster.session(database) as session:
            session.run(f"BEGIN; CREATE ROLE new_{name}; CREATE TABLE {name} (n int); GRANT SELECT ON {name} TO new_{name}")
            session.run(f"CREATE POLICY p ON {name} TO new_{name} USING (true); ALTER ROLE new_{name} RENAME TO {name}")
            world.harness.sleep(random.random())
            session.run(ending)
            possible = {ending == "COMMIT"}
        # A change of both databases settles a commit whose gateway was killed.
        cluster.pg_sql(f"DROP ROLE IF EXISTS {database}; CREATE ROLE {database}", database)
        found = cluster.pg_sql(
            f"SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = '{name}'), "
            f"EXISTS (SELECT FROM pg_policies WHERE '{name}' = ANY (roles)), "
            f"EXISTS (SELECT FROM information_schema.table_privileges WHERE grantee = '{name}')",
            database,
        )
        if not any(found == [(exists,) * 3] for exists in possible):
            raise Fault(f"after {ending}, the role {name}, its policy and its grant exist: {found}")
    cluster.pg_sql(f"DROP DATABASE IF EXISTS {database}")
    cluster.pg_sql(f"DROP ROLE IF EXISTS {database}, {', '.join(names)}")


def rehearse(world: World, random: Random) -> None:
    run_offline(world.harness, "ddb-backup", "rehearse", "followed")


def dump(world: World, random: Random) -> None:
    file, lowest = world.cluster.new_name("dump"), world.model.acknowledged()
    Path(file).write_text(world.cluster.run("ddb-dump"))
    world.checker.check_dump(file, lowest)


def resume_feeds(world: World, random: Random) -> None:
    with world.feeds.json.down(), world.feeds.sql.down(), world.follower.down():
        world.harness.sleep(random.uniform(1, 5))
    world.feeds.check()


def rotate_keys(world: World, random: Random) -> None:
    for step in ["authority"], ["renew", "soak"], ["forget"]:
        world.cluster.change_keys(*step)
        for server in world.cluster.servers:
            server.reload()
        world.harness.sleep(0.5)


def interrupt(world: World, random: Random, among: Sequence[Service], how: signal.Signals = signal.SIGKILL) -> None:
    world.harness.sleep(random.random())
    with random.choice(among).down(how):
        world.harness.sleep(random.uniform(0, 2))


def pause(world: World, random: Random) -> None:
    world.harness.sleep(random.random())
    random.choice(world.cluster.servers).pause(random.choice([1, 2, 4, 12]))  # a gateway's leases last 10 seconds


class Operation(NamedTuple):
    run: Callable[[World, Random], None]
    summary: str


OPERATIONS = {
    "index": Operation(replace_index, "create two indexes, and drop one"),
    "column": Operation(replace_column, "add two columns, and drop one"),
    "rebuild": Operation(rebuild, "change a column's type, which rewrites its table"),
    "migrate": Operation(migrate, "start a migration that copies a table, switch a gateway, and finish or abort"),
    "bulk": Operation(bulk, "load and change a table in transactions that spill, and drop it"),
    "typed-keys": Operation(typed_keys, "index intervals and caseless words, and insert equal ones that have other texts"),
    "locks": Operation(book_twice, "let two transactions lock one seat, and book it if it is free"),
    "search": Operation(
        search_and_lock, "let two transactions look for a guest by a locking query, and add one if there is none"
    ),
    "history": Operation(postgresql_history, "run random transactions of PostgreSQL's clients, and replay them in commit order"),
    "programs": Operation(sqlite_history, "run random transactions of programs for SQLite, and replay them in a file"),
    "prefetch": Operation(prefetch, "let two transactions change the same rows by messages and loops that prefetch"),
    "partitions": Operation(partitions, "attach a hash partition, merge rows into its table, and detach it"),
    "searches": Operation(searched_indexes, "index networks, ranges and trigrams, change their rows, and search them"),
    "batches": Operation(batches, "run reports in batches and row by row, at one timestamp"),
    "fragments": Operation(fragments, "run a query in fragments and unsplit, at one timestamp"),
    "group": Operation(group, "move tables into a group"),
    "ungroup": Operation(ungroup, "move tables out of their groups"),
    "spread": Operation(spread, "spread a table over buckets"),
    "kill-move": Operation(kill_move, "kill a table's move, and wait until upkeep has finished it"),
    "cache": Operation(toggle_cache, "begin or end the caching of a table in gateways"),
    "expire": Operation(expire, "delete the rows that have expired"),
    "split": Operation(split, "split a range"),
    "merge": Operation(merge, "merge two ranges"),
    "drain": Operation(drain, "move all replicas off a node"),
    "shrink": Operation(shrink, "shrink a node's store"),
    "clocks": Operation(switch_clocks, "turn regional clocks on or off"),
    "full": Operation(full_backup, "take a full backup, and restore it"),
    "encrypted": Operation(encrypted_backup, "take an encrypted backup, and restore it with its key"),
    "incr": Operation(incremental_backup, "add an increment to a chain, and restore that"),
    "prune": Operation(prune, "add a full backup to that chain, prune it, and restore it"),
    "moment": Operation(restore_moment, "restore an exact moment from the files of follow"),
    "bucket": Operation(take_bucket_away, "let the bucket of auto fail or hang, and restore from it"),
    "beside": Operation(restore_beside, "restore the database into the cluster under another name, and drop it"),
    "undo": Operation(undo, "empty one table and drop another, and restore both exactly"),
    "copy": Operation(copy_database, "copy the database by TEMPLATE, and drop the copy"),
    "tenants": Operation(limit_tenants, "migrate two new databases at once, and fill one to its size limit"),
    "roles": Operation(change_roles, "create and rename roles in transactions, with tables and policies in another database"),
    "rehearse": Operation(rehearse, "have ddb-backup rehearse a restore from the files of follow"),
    "dump": Operation(dump, "take a dump, and load it"),
    "feeds": Operation(resume_feeds, "kill the feeds and follow, and resume them later"),
    "keys": Operation(rotate_keys, "replace the authority and the keys"),
    "kill-node": Operation(lambda w, r: interrupt(w, r, w.cluster.nodes), "kill a node"),
    "kill-oracle": Operation(lambda w, r: interrupt(w, r, w.cluster.oracles), "kill an oracle"),
    "kill-gateway": Operation(lambda w, r: interrupt(w, r, [*w.cluster.gateways, w.cluster.upkeep]), "kill a gateway or upkeep"),
    "restart": Operation(lambda w, r: interrupt(w, r, w.cluster.servers, signal.SIGTERM), "restart a server with SIGTERM"),
    "pause": Operation(pause, "suspend a server for up to 12 seconds"),
    "cut-link": Operation(gray_failures.cut_link, "cut one link, in one direction or both"),
    "narrow-link": Operation(gray_failures.narrow_link, "lose the long packets of one link"),
    "lossy-link": Operation(gray_failures.lossy_link, "lose some packets of one link"),
    "hung-link": Operation(gray_failures.hung_link, "let the open connections of one link hang"),
    "flapping-disk": Operation(gray_failures.flapping_disk, "delay the syncs of a node or an oracle, again and again"),
    "slow-disk": Operation(gray_failures.slow_disk, "delay the syncs of a node or an oracle"),
    "hung-disk": Operation(gray_failures.hung_disk, "let its syncs hang"),
    "bad-disk": Operation(gray_failures.bad_disk, "let its syncs fail, and restart it"),
    "starve": Operation(gray_failures.starve, "let a server run for a twentieth of the time"),
    "false-clock": Operation(gray_failures.false_clock, "set a server's clock an hour or a month ahead"),
}
