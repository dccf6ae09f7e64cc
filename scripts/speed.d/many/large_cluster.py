"""A cluster for many ranges, tables or sessions: one oracle, one gateway, and nodes that can be added and lost."""

import contextlib
import http.client
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

import relay
from cluster import Cluster, Failure, parse_table, processor_us
from steady_client import Connection

NODE_MEGABYTES = 256
GATEWAY_MEGABYTES = 2048
PATIENCE_SECONDS = 1800


def define_tables(numbers: Iterable[int]) -> str:
    """Each has ten columns, two indexes, and a foreign key to the first of its group of five."""
    return "".join(
        f"""CREATE TABLE item_{i} (id bigserial PRIMARY KEY, n bigint NOT NULL DEFAULT 0, name varchar(60) UNIQUE,
              owner bigint REFERENCES item_{i - i % 5}, note text, price numeric(10, 2), is_sold boolean DEFAULT false,
              tags jsonb, added timestamptz DEFAULT now(), due date);
            CREATE INDEX ON item_{i} (owner);"""
        for i in numbers
    )


class LargeCluster(Cluster):
    def __init__(self, programs: Path, directory: Path) -> None:
        super().__init__(programs, directory, 1)
        self.node_names: list[str] = []  # of those that run
        self.started_nodes = 0
        self.sql = self.connect()

    def connect(self, database: str = "ddb") -> Connection:
        return Connection(self.url(0, database))

    def start_with(self, nodes: int) -> None:
        """Without upkeep."""
        founding = f"--peers={self.oracle}", f"--replicas={min(nodes, 3)}"
        self.serve("oracle", self.oracle, "ddb-oracle", "serve", "--data=oracle", f"--memory={NODE_MEGABYTES}MB", *founding)
        self.seconds_until("the oracle serves", lambda: self.metric("oracle", "ddb_ready") == 1)
        for _ in range(nodes):
            self.add_node()
        self.run("ddb-route", "--timeout=60s", "-c", "CREATE TABLE ready (x); INSERT INTO ready VALUES (1)")
        self.start_gateway()

    def start_gateway(self) -> None:
        self.serve("gateway", self.rpc[0], "ddb-route", f"--pg={self.pg[0]}", "--threads=1", f"--memory={GATEWAY_MEGABYTES}MB")
        self.seconds_until("the gateway serves", lambda: self.metric("gateway", "ddb_ready") == 1)
        self.sql = self.connect()

    def start_upkeep(self) -> None:
        for setting in ("repair_after", "balance_after"):
            self.run("ddb-oracle", "put", f"config/{setting}", "10")
        self.spawn("upkeep", "ddb-split", "auto")

    def start_feed(self, *options: str) -> None:
        self.spawn("feed", "ddb-changes", f"--from={self.run('ddb-oracle', 'time')[0]['timestamp']}", *options)

    def add_node(self) -> str:
        self.started_nodes += 1
        name = f"node-{self.started_nodes}"
        self.serve(name, self.new_address(), "ddb-node", "serve", f"--data={name}", f"--memory={NODE_MEGABYTES}MB")
        self.node_names.append(name)
        # One after the other, so that a node's id is the number in its name.
        self.seconds_until(f"{name} has joined", lambda: len(self.run("ddb-oracle", "stores")) == self.started_nodes)
        return name

    def lose_busiest_node(self) -> str:
        """Kills the one that leads most ranges, and returns its id."""
        name = max(self.node_names, key=lambda node: self.metric(node, "ddb_replicas_leading"))
        self.node_names.remove(name)
        process = self.processes.pop(name)
        process.kill()
        process.wait()
        return name.removeprefix("node-")

    def set_delay(self, microseconds: int) -> None:
        """Of a cluster that was started with relays."""
        for name in [name for name in self.processes if name.startswith("relay-")]:
            command = self.processes[name].args
            assert isinstance(command, list)
            self.stop(name)
            self.spawn(name, sys.executable, relay.__file__, str(microseconds), *command[-2:])

    def create_tables(self, count: int, database: str = "ddb") -> None:
        session = self.connect(database)
        for first in range(0, count, 100):
            session.run(define_tables(range(first, min(count, first + 100))))

    def create_counters(self, rows: int) -> None:
        self.sql.run("CREATE TABLE counter (id int PRIMARY KEY, n bigint NOT NULL)")
        self.sql.run(f"INSERT INTO counter SELECT id, 0 FROM generate_series(0, {rows - 1}) id")

    def split(self, table: str, keys: Iterable[int]) -> None:
        self.run("ddb-split", "at", "--timeout=60s", table, *map(str, keys))

    def ranges(self) -> list[dict[str, str]]:
        """The list is whole, though the command fails, while a node is down."""
        command = [str(self.programs / "ddb-split"), "list", "--timeout=60s"]
        done = subprocess.run(command, env=self.environment, capture_output=True, text=True)
        if not (ranges := parse_table(done.stdout)):
            raise Failure(done.stderr)
        return ranges

    def is_repaired(self, lost: str, ranges: int) -> bool:
        if self.total("ddb_replicas") < 3 * ranges:  # much cheaper than the list
            return False
        members = (one["replicas"].split(",") for one in self.ranges())
        return all(len(nodes) == 3 and lost not in nodes and all(map(str.isdigit, nodes)) for nodes in members)

    def metric(self, process: str, name: str) -> float:
        """The sum over its labels."""
        with contextlib.closing(http.client.HTTPConnection(self.metrics[process], timeout=60)) as connection:
            connection.request("GET", "/metrics")
            return sum(map(float, re.findall(rf"\n{name}(?:{{.*}})? (\S+)", connection.getresponse().read().decode())))

    def total(self, metric: str) -> float:
        return sum(self.metric(node, metric) for node in self.node_names)

    def megabytes(self, process: str) -> float:
        """Without cached files."""
        found = re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{self.processes[process].pid}/status").read_text())
        return int(found[1]) / 1024 if found else 0

    def processor_ms(self, *processes: str) -> float:
        """Of all, if none is named."""
        return sum(processor_us(self.processes[name].pid) for name in processes or self.processes) / 1000

    def output(self, process: str) -> str:
        return (self.directory / f"{process}.out").read_text()

    def seconds_of(self, *command: str) -> float:
        began = time.monotonic()
        self.run(*command)
        return time.monotonic() - began

    def seconds_until(self, what: str, condition: Callable[[], bool], pause_max: float = 5) -> float:
        began = time.monotonic()
        while (waited := time.monotonic() - began) < PATIENCE_SECONDS:
            self.check()
            with contextlib.suppress(OSError):
                if condition():
                    return time.monotonic() - began
            time.sleep(min(pause_max, 0.02 + waited / 20))
        raise Failure(f"waited in vain until {what}")
