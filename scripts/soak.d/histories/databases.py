"""A new database for a history in each dialect, with its clients and its reference."""

import os
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from random import Random

from deployment import Deployment
from harness import Harness
from histories.recording import Recording
from histories.script import POSTGRESQL, SQLITE, Mix
from histories.sqlite_session import SqliteSession
from pg_session import PgSession, SqlError
from processes import Service

CLIENTS = 6
WRITERS = ("concurrent", "turns", "single")  # of ddb-sqlite(1)


def schema(dialect: str) -> str:
    return "".join(Path(__file__).with_name(f"{name}.sql").read_text() for name in ("tables", dialect))


@contextmanager
def lone_database(harness: Harness, cluster: Deployment) -> Iterator[str]:
    """Yields the address of a ddb in one process. As a reference it has no concurrency, but it shares ddb's other faults."""
    name, address = cluster.new_name("reference"), cluster.new_address()
    server = Service(harness, name, ["ddb-route", "--data", name, "--auth", "trust", "--timeout", "2m", "--pg", address])
    server.start()
    try:
        yield address
    finally:
        server.stop()


class PostgresqlHistory:
    """Client n uses gateway n modulo their number. `options` are settings for the clients, as in PGOPTIONS."""

    def __init__(
        self, harness: Harness, cluster: Deployment, seed: int, mix: Mix = POSTGRESQL, options: str = "", clients: int = CLIENTS
    ) -> None:
        self._harness, self._cluster = harness, cluster
        self.database = harness.retry(self._create)
        self.recording = Recording(harness, cluster, self.database, mix, seed)
        self.sessions = [PgSession(harness, cluster.pg[n % len(cluster.pg)], self.database, options) for n in range(clients)]

    def rebuild(self, random: Random) -> None:
        """Rewrites a table beside its writers. That changes no row, so it is no part of the history."""
        level = random.choice(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])

        def attempt() -> None:
            with self._cluster.session(self.database) as session:
                session.run(f"BEGIN ISOLATION LEVEL {level}; ALTER TABLE account ALTER kind TYPE int USING kind + 0")
                self._harness.sleep(random.uniform(0.1, 0.5))
                session.run("COMMIT")

        self._harness.retry(attempt)

    def check(self, address: str) -> None:
        """Replays in a new database of the server at `address`, where the role soak can create one."""
        name = f"{self.database}_{os.getpid()}"  # other runs may share the server
        with closing(PgSession(self._harness, address, "postgres")) as server:

            def connect() -> None:
                server.close()
                server.run("SELECT 1")

            self._harness.retry(connect)
            server.run(f"CREATE DATABASE {name}")
            try:
                with closing(PgSession(self._harness, address, name)) as reference:
                    reference.run(schema("postgresql"))
                    self.recording.check(reference)
            finally:
                with suppress(SqlError):
                    server.run(f"DROP DATABASE {name} WITH (FORCE)")

    def _create(self) -> str:
        """Each attempt takes a new name, because the one before may have succeeded."""
        name = self._cluster.new_name("history")
        with self._cluster.session() as session:
            session.run(f"CREATE DATABASE {name}")
        with self._cluster.session(name) as session:
            session.run(schema("postgresql"))
        return name


class SqliteHistory:
    """Each client is a process under `ddb-sqlite run`."""

    def __init__(self, harness: Harness, cluster: Deployment, seed: int, writers: str) -> None:
        self._harness, self.database = harness, cluster.new_name("history")
        file, self._reference = f"{self.database}.db", f"{self.database}.reference.db"
        for path in file, self._reference:
            with closing(sqlite3.connect(path)) as database:
                database.executescript(f"BEGIN; {schema('sqlite')} COMMIT")
        cluster.run("ddb-sqlite", "adopt", "--writers", writers, file)
        self.recording = Recording(harness, cluster, self.database, SQLITE, seed)
        launcher = ("env", "DDB_CERTS=keys/soak", "ddb-sqlite", "run", "--")
        self.sessions = [SqliteSession(harness, file, launcher) for _ in range(CLIENTS)]

    def check(self) -> None:
        with closing(SqliteSession(self._harness, self._reference)) as reference:
            self.recording.check(reference)
