"""A cluster on this machine, with one oracle and a gateway for each node, and the counters of its processes."""

import contextlib
import csv
import ctypes
import http.client
import os
import random
import re
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

# By process, then by the name of the counter.
Counters = dict[str, dict[str, float]]

METRICS = {
    "requests": r'ddb_request_duration_seconds_count\{(?!.*"other")',
    "prepares": r'ddb_request_duration_seconds_count\{.*"prepare"',
    "syncs": r"ddb_log_sync_duration_seconds_count",
    "base_bytes": r"ddb_run_base_bytes",
    "one_range": r'ddb_commits_total\{.*"one_range"',
    "commits": r'ddb_commits_total\{.*"(?:one_range|several_ranges)"',
}


class Failure(Exception):
    """Ends the benchmark with one line."""


def free_ports() -> Iterator[int]:
    """These lie below the ports that the kernel gives to clients, so no connection takes one before its server starts."""
    for port in random.sample(range(1024, 7000), 5000):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        yield port


PORTS = free_ports()


def parse_table(text: str) -> list[dict[str, str]]:
    return list(csv.DictReader(text.splitlines(), delimiter="\t", quoting=csv.QUOTE_NONE))


def processor_us(pid: int) -> float:
    """Of all threads, including those that have ended."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise Failure(f"process {pid} has no clock")
    return time.clock_gettime_ns(clock.value) / 1000


class Cluster:
    def __init__(self, programs: Path, directory: Path, nodes: int, delay_us: int = 0) -> None:
        self.programs, self.directory, self.nodes, self.delay_us = programs, directory, nodes, delay_us
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.metrics: dict[str, str] = {}
        self.launchers: dict[str, list[str]] = {}  # the words before the command of a process
        self.oracle = self.new_address()
        self.rpc = [self.new_address() for _ in range(nodes)]
        self.pg = [self.new_address() for _ in range(nodes)]
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("DDB_", "PG"))}
        self.environment["DDB_ORACLE"] = self.oracle
        directory.mkdir()

    @staticmethod
    def new_address() -> str:
        return f"127.0.0.1:{next(PORTS)}"

    def url(self, gateway: int, database: str = "ddb") -> str:
        return f"postgresql://{self.pg[gateway % self.nodes]}/{database}"

    def start(self) -> None:
        self.serve("oracle", self.oracle, "ddb-oracle", "serve", "--data=oracle", f"--peers={self.oracle}", "--replicas=3")
        for i in range(1, self.nodes + 1):
            self.serve(f"node-{i}", self.new_address(), "ddb-node", "serve", f"--data=node-{i}")
        self.run("ddb-route", "--timeout=60s", "-c", "CREATE TABLE ready (x); INSERT INTO ready VALUES (1)")
        for i in range(self.nodes):
            self.serve(f"gateway-{i + 1}", self.rpc[i], "ddb-route", f"--pg={self.pg[i]}", "--threads=1")
        self.wait_until("the servers do not answer", lambda: bool(self.counters()))

    def serve(self, name: str, address: str, *command: str) -> None:
        """Servers do not poll, because that would count as work."""
        self.metrics[name] = self.new_address()
        if self.delay_us and command[0] != "ddb-route":
            relayed, address = address, self.new_address()
            ports = (one.rpartition(":")[2] for one in (relayed, address))
            self.spawn(f"relay-{name}", sys.executable, str(Path(__file__).with_name("relay.py")), str(self.delay_us), *ports)
            command = (*command, f"--advertise={relayed}")
        self.spawn(name, *command, f"--listen={address}", f"--metrics={self.metrics[name]}", "--spin=0")

    def spawn(self, name: str, program: str, *arguments: str) -> None:
        with open(self.directory / f"{name}.out", "w") as out, open(self.directory / f"{name}.err", "w") as err:
            self.processes[name] = subprocess.Popen(
                [*self.launchers.get(name, []), str(self.programs / program), *arguments],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
            )

    def stop(self, name: str) -> list[dict[str, str]]:
        """Returns the table that the process has printed."""
        self.check()
        self.processes[name].terminate()
        self.processes[name].wait()
        del self.processes[name]
        self.metrics.pop(name, None)
        return parse_table((self.directory / f"{name}.out").read_text())

    def close(self) -> None:
        processes = list(self.processes.values())
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()

    def check(self) -> None:
        for name, process in self.processes.items():
            if process.poll() is not None:
                last_line = (self.directory / f"{name}.err").read_text().strip().rpartition("\n")[2]
                raise Failure(f"{name} has ended with status {process.returncode}: {last_line}")

    def wait_until(self, complaint: str, condition: Callable[[], bool]) -> None:
        for _ in range(300):
            with contextlib.suppress(OSError):
                if condition():
                    return
            time.sleep(0.2)
        raise Failure(complaint)

    def run(self, program: str, *arguments: str) -> list[dict[str, str]]:
        path = str(self.programs / program) if program.startswith("ddb-") else program
        done = subprocess.run([path, *arguments], env=self.environment, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode != 0:
            raise Failure(done.stderr.strip() or f"{program} has failed")
        return parse_table(done.stdout)

    def counters(self) -> Counters:
        self.check()
        counters: Counters = {}
        for name, address in self.metrics.items():
            with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
                try:
                    connection.request("GET", "/metrics")
                    text = connection.getresponse().read().decode()
                except TimeoutError:
                    raise Failure(f"{name} does not serve its metrics within 30 s")
            counters[name] = {key: sum(map(float, re.findall(rf"\n{start}.* (\S+)", text))) for key, start in METRICS.items()}
            counters[name]["us"] = processor_us(self.processes[name].pid)
        return counters

    def count_for(self, seconds: float) -> Counters:
        """How much each counter grows in a second, on average."""
        before, start = self.counters(), time.monotonic()
        time.sleep(seconds)
        after, elapsed = self.counters(), time.monotonic() - start
        return {name: {key: (value - before[name][key]) / elapsed for key, value in after[name].items()} for name in after}
