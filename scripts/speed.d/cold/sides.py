"""The two sides of the benchmark: a ddb cluster and a PostgreSQL server, each process on a small machine."""

import abc
import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

from cluster import Cluster, Failure, parse_table
from machine import MB, Machine
from range_watch import RangeWatch
from steady_client import ERRORS, Connection

MakeMachine = Callable[[str, int], Machine]  # by its name and its bytes of memory


class Side(abc.ABC):
    name = url = ""
    copies = 1
    data_files = ""  # a pattern for those with tables and indexes

    def __init__(self, options: argparse.Namespace, programs: Path, directory: Path, make_machine: MakeMachine) -> None:
        self.options, self.directory, self.make_machine = options, directory, make_machine
        self.cluster = Cluster(programs, directory, 0)
        self.nodes: list[Machine] = []
        self.gateway = Machine()
        self.ranges = RangeWatch(options.range_size * MB)

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when `url` answers."""

    @abc.abstractmethod
    def settle(self) -> None:
        """Waits until what was committed is in the data files."""

    @abc.abstractmethod
    def back_up(self) -> None:
        """Saves the table event."""

    @abc.abstractmethod
    def restore(self) -> str:
        """Loads the backup into the new database `restored`, and returns its URL."""

    def look(self) -> None:
        """Updates `ranges`."""

    def base_bytes(self) -> float:
        """Of the nodes' oldest layers of runs, which only a merge into them makes larger."""
        return sum(counters["base_bytes"] for counters in self.cluster.counters().values())

    def close(self) -> None:
        self.cluster.close()

    def usage(self) -> Counter[str]:
        return sum((node.usage() for node in self.nodes), Counter())

    def disk_bytes(self) -> int:
        """Of one copy, without logs."""
        return sum(512 * file.stat().st_blocks for file in self.directory.glob(self.data_files)) // self.copies

    def killed(self) -> int:
        ended = sum(process.poll() is not None for name, process in list(self.cluster.processes.items()) if name != "tool")
        return max(ended, self.usage()["kills"])

    def run_tool(self, program: str, *arguments: str) -> None:
        """For long runs: close() ends them."""
        self.cluster.spawn("tool", program, *arguments)
        try:
            if self.cluster.processes["tool"].wait() != 0:
                self.cluster.check()
        finally:
            del self.cluster.processes["tool"]

    def await_url(self, url: str) -> None:
        def answers() -> bool:
            self.cluster.check()
            with contextlib.suppress(*ERRORS):
                return Connection(url).run("SELECT 1") == (1,)
            return False

        self.cluster.wait_until(f"{self.name} does not answer", answers)


class Ddb(Side):
    name, data_files = "ddb", "node-*/state/*"

    def start(self) -> None:
        cluster, self.copies = self.cluster, 1 if self.options.nodes < 3 else 3
        self.looking, self.heard = threading.Lock(), 0
        cluster.serve("oracle", cluster.oracle, "ddb-oracle", "serve", "--data=oracle", f"--replicas={self.copies}")
        for _ in range(self.options.nodes):
            self.start_node()
        cluster.run("ddb-route", "--timeout=60s", "-c", "CREATE TABLE ready (x); INSERT INTO ready VALUES (1)")
        cluster.run("ddb-oracle", "put", "config/split_bytes", str(self.ranges.target_bytes))
        cluster.spawn("upkeep", "ddb-split", "auto")
        self.url = self.start_gateway("gateway")

    def serve(self, name: str, megabytes: int, *command: str) -> Machine:
        machine = self.make_machine(name, megabytes * MB)
        self.cluster.launchers[name] = machine.launcher() or ["env", f"DDB_MEMORY={megabytes}MB"]
        self.cluster.serve(name, self.cluster.new_address(), *command)
        machine.started.append(self.cluster.processes[name].pid)
        return machine

    def start_node(self) -> None:
        """Nodes get their ids in the order in which they register."""

        def has_registered() -> bool:
            self.cluster.check()
            with contextlib.suppress(Failure):  # the oracle may still be starting
                return len(self.cluster.run("ddb-oracle", "stores")) == len(self.nodes)
            return False

        name = f"node-{len(self.nodes) + 1}"
        self.nodes.append(self.serve(name, self.options.memory, "ddb-node", "serve", f"--data={name}"))
        self.cluster.wait_until(f"{name} does not register", has_registered)

    def start_gateway(self, name: str) -> str:
        address = self.cluster.new_address()
        self.gateway = self.serve(name, self.options.gateway_memory, "ddb-route", f"--pg={address}", "--threads=1")
        url = f"postgresql://{address}/ddb"
        self.await_url(url)
        return url

    @contextlib.contextmanager
    def fresh_gateway(self, name: str) -> Iterator[str]:
        """Its memory shows one statement, without what earlier ones have left."""
        usual = self.gateway
        try:
            yield self.start_gateway(name)
        finally:
            self.gateway = usual
            self.cluster.stop(name)

    def replicas(self) -> list[dict[str, str]]:
        """Of the nodes that answer."""
        command = [str(self.cluster.programs / "ddb-node"), "status"]
        return parse_table(subprocess.run(command, env=self.cluster.environment, capture_output=True, text=True).stdout)

    def look(self) -> None:
        with self.looking:
            replicas, commands = self.replicas(), (self.directory / "upkeep.out").read_text()
            self.ranges.hear(commands[self.heard :], time.monotonic())
            self.heard = len(commands)
            self.ranges.see(replicas, time.monotonic())

    def settle(self) -> None:
        """Nodes flush within half a minute, and may merge for long afterwards."""
        while True:
            before = self.usage()["written_bytes"]
            time.sleep(self.options.settle)
            if self.usage()["written_bytes"] - before < 4 * MB * len(self.nodes):
                return

    def back_up(self) -> None:
        self.run_tool("ddb-backup", "full", "--rate=0", "backup")

    def restore(self) -> str:
        self.run_tool("ddb-backup", "restore", "backup", "--database=ddb", "--as=restored")
        return self.url.removesuffix("ddb") + "restored"

    def join(self) -> None:
        """Moves its share of the replicas to a new node at once, which upkeep would begin after five minutes."""
        self.start_node()
        new, failures = str(len(self.nodes)), 0
        while True:
            replicas = self.replicas()
            held = Counter(replica["node"] for replica in replicas)
            moved = {replica["range"] for replica in replicas if replica["node"] == new and replica["role"] != "learner"}
            others = [replica for replica in replicas if replica["range"] not in moved and replica["node"] != new]
            if len(moved) >= max(len(replicas) // len(self.nodes), 1):
                return
            if not others:
                raise Failure("no node answers")
            source = max(others, key=lambda replica: (replica["role"] != "leader", held[replica["node"]], int(replica["bytes"])))
            command = ["ddb-split", "move", source["range"], source["node"], new]
            self.ranges.hear(" ".join(command), time.monotonic())
            try:
                self.run_tool(*command)
            except Failure:  # upkeep may have split or merged the range meanwhile
                if (failures := failures + 1) > 3:
                    raise

    def reclaim(self) -> None:
        """Has the nodes erase dropped tables now, which they would begin after ten minutes."""
        self.cluster.run("ddb-oracle", "put", "config/collect_age", "5")
        while self.cluster.run("ddb-oracle", "get", "--prefix", "collect/dropped/"):
            self.cluster.check()
            time.sleep(1)


class Postgresql(Side):
    name, data_files = "postgresql", "data/base/*/*"

    def start(self) -> None:
        cluster, address = self.cluster, self.cluster.new_address()
        as_owner = []
        if os.getuid() == 0:
            shutil.chown(self.directory, "postgres")
            as_owner = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"]
        self.nodes.append(self.make_machine(self.name, self.options.memory * MB))
        cluster.launchers = {"tool": as_owner, "server": self.nodes[0].launcher() + as_owner}
        self.run_tool("initdb", "--no-sync", "--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C", "data")
        settings = {
            "listen_addresses": "127.0.0.1",
            "port": address.partition(":")[2],
            "unix_socket_directories": "",
            "shared_buffers": f"{self.options.memory // 4}MB",
            "maintenance_work_mem": f"{self.options.memory // 8}MB",
            "max_parallel_workers": "0",  # ddb's side has one thread for queries, too
            "backend_flush_after": "256kB",  # cgroups v1 neither limit nor count what the kernel's threads write back
        }
        cluster.spawn("server", "postgres", "-D", "data", *(f"--{name}={value}" for name, value in settings.items()))
        self.url = f"postgresql://postgres@{address}/postgres"
        self.await_url(self.url)

    def close(self) -> None:
        """SIGKILL would leave its children and its shared memory behind."""
        if server := self.cluster.processes.get("server"):
            server.send_signal(signal.SIGQUIT)
            server.wait()
        super().close()

    def settle(self) -> None:
        Connection(self.url).run("CHECKPOINT")

    def back_up(self) -> None:
        self.run_tool("pg_dump", "--format=custom", "--compress=1", "--file=backup", self.url)

    def restore(self) -> str:
        Connection(self.url).run("CREATE DATABASE restored")
        url = self.url.removesuffix("postgres") + "restored"
        self.run_tool("pg_restore", f"--dbname={url}", "backup")
        return url
