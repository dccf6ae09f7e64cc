"""The cluster under test, in the working directory, and the commands that reach it."""

import itertools
import json
import os
import shutil
import socket
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from harness import Harness
from model import Answer
from network import identify
from pg_session import PgSession
from processes import Service, run, run_offline

# Unlike DDB_CERTS, the option makes programs use TLS on the same machine.
CERTS = ("--certs", "keys/soak")


class Deployment:
    def __init__(self, harness: Harness, directory: str = "", original: "Deployment | None" = None) -> None:
        self._harness, self._directory = harness, directory
        self._services: list[Service] = []
        self._reserved: list[socket.socket] = []
        self._numbers = itertools.count(1)
        self._addresses: list[str] = [self.new_address() for _ in range(7)]
        moved = ",".join(map("=".join, zip(original._addresses, self._addresses))) if original else ""
        self._environment = ["env", f"DDB_MOVED={moved}"] if moved else []
        peers = self._addresses[:3]
        self._oracle = ",".join(peers)
        self.pg = [self.new_address() for _ in range(2)]
        self.oracles = [self._store("oracle", n, at, "--peers", self._oracle) for n, at in enumerate(peers, 1)]
        self.nodes = [self._store("node", n, at, "--oracle", self._oracle) for n, at in enumerate(self._addresses[3:], 1)]
        gateway = ("ddb-route", "--auth", "trust", "--threads", "1", "--spin", "0", "--pg")
        self.gateways = [self.add_service(f"route-{n}", *gateway, at) for n, at in enumerate(self.pg, 1)]
        self.upkeep = self.add_service("upkeep", "ddb-split", "auto", "--every", "2s")
        self.servers = [*self.oracles, *self.nodes, *self.gateways, self.upkeep]

    def allow_faults(self, library: Path | None, links: bool) -> None:
        """Prepares the servers for faults of disks and clocks, and of links. Call it before start()."""
        for server in self.servers:
            server.library = library
        if links:
            ports = [int(address.rpartition(":")[2]) for address in (*self._addresses, *self.pg, self.new_address())]
            identify(self._harness, dict(zip(self.servers, ports, strict=True)))

    def start(self) -> None:
        self.change_keys("authority")
        self.change_keys("member", "soak", "127.0.0.1")
        self._harness.spawn("supervisor", self._supervise)
        for oracle in self.oracles:
            oracle.start()
        # Old versions and expired rows have to go within a run.
        self.run("ddb-oracle", "put", "config/collect_age", 15)
        self.run("ddb-oracle", "put", "config/expire_interval", 20)
        for number, node in enumerate(self.nodes, 1):
            node.start()
            self._harness.wait_until(lambda: len(self.rows("ddb-oracle", "stores")) == number, f"{node.name} has not joined")
        for service in *self.gateways, self.upkeep:
            service.start()

    def stop(self) -> None:
        for service in reversed(self._services):
            service.stop()

    @contextmanager
    def powered_off(self) -> Iterator[None]:
        for server in self.servers:
            server.stop()
        yield
        for server in self.servers:
            server.start()

    def clone(self, directory: str) -> "Deployment":
        """Returns a cluster on other ports, for the copies of this one's stores in that directory. It is not supervised."""
        return Deployment(self._harness, f"{directory}/", self)

    def add_node(self) -> Service:
        self.nodes.append(self._store("node", len(self.nodes) + 1, self.new_address(), "--oracle", self._oracle))
        return self.nodes[-1]

    def add_service(self, name: str, *words: str) -> Service:
        """Returns a supervised client of the cluster, which is not started yet."""
        self._services.append(Service(self._harness, name, self.command(*words)))
        return self._services[-1]

    def new_name(self, prefix: str) -> str:
        return f"{prefix}_{next(self._numbers)}"

    def change_keys(self, *words: str) -> None:
        """Runs ddb-keys, and publishes its files at once, so that a starting program does not find half of a pair."""
        run_offline(self._harness, "ddb-keys", "-d", "authority", *words)
        os.symlink(shutil.copytree("authority", self.new_name("keys"), ignore=shutil.ignore_patterns("ca.key")), "keys.new")
        os.replace("keys.new", "keys")

    def command(self, *words: object) -> list[str]:
        return [*self._environment, *map(str, words), *CERTS, "--oracle", self._oracle]

    def attempt(self, *words: object) -> str:
        """Runs a program once, and returns its output or raises TryAgain."""
        return run(self._harness, self.command(*words))

    def run(self, *words: object) -> str:
        """Repeats a program until it succeeds, and returns its output."""
        return self._harness.retry(partial(self.attempt, *words))

    def rows(self, *words: object) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.run(*words, "--json").splitlines()]

    def sql(self, text: str) -> str:
        """Repeats statements in SQLite's dialect until they succeed, in a process of their own."""
        return self.run("ddb-route", "--no-header", "-c", text)

    def session(self, database: str = "ddb") -> closing[PgSession]:
        return closing(PgSession(self._harness, self.pg[next(self._numbers) % len(self.pg)], database))

    def pg_sql(self, text: str, database: str = "ddb") -> Answer:
        """Repeats a statement in PostgreSQL's dialect until it succeeds, at gateways that may be killed meanwhile."""

        def attempt() -> Answer:
            self._harness.note(text)
            with self.session(database) as session:
                return session.run(text)

        return self._harness.retry(attempt)

    def _store(self, kind: str, number: int, address: str, *options: str) -> Service:
        name = f"{self._directory}{kind}-{number}"
        command = [f"ddb-{kind}", "serve", "--data", name, "--listen", address, "--spin", "0", *CERTS, *options]
        if kind == "node" and number % 2:  # each range has replicas of both layouts
            command = ["env", "DDB_TEST_RUNS=2", *command]
        self._services.append(Service(self._harness, name, [*self._environment, *command]))
        return self._services[-1]

    def new_address(self) -> str:
        """A socket that is bound and does not listen lets a server use the port, and keeps it while the server is down."""
        holder = socket.socket()
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._reserved.append(holder)
        return f"127.0.0.1:{holder.getsockname()[1]}"

    def _supervise(self) -> None:
        while True:
            self._harness.sleep(0.5)
            for service in self._services:
                service.supervise()
