"""Three machines of ddb or of etcd, in network namespaces, laid out so that ddb-chaos can give both the same faults."""

import abc
import base64
import contextlib
import http.client
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore
from cluster import Failure, parse_table

TIMEOUT_SECONDS = 10
REQUEST_ERRORS = (OSError, http.client.HTTPException, psycopg2.Error)
CLIENT = "route-1"  # the client's machine, which also has ddb's gateway

# Writes one new key over an open connection. Raises one of REQUEST_ERRORS.
Writer = Callable[[int], object]


def run_program(*words: object) -> str:
    done = subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{words[0]} has failed: {' '.join(done.stderr.split())}")
    return done.stdout


class System(abc.ABC):
    name: str

    def __init__(self, directory: Path, number: int) -> None:
        self.directory, self.number, self.base = directory / str(number), number, 10000 + 200 * number
        self.endpoints: list[str] = []  # the best first
        self.machines: list[list[str]] = []  # the members on each; the first has the leaders
        self.children: list[subprocess.Popen[bytes]] = []

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when the system takes writes."""

    @abc.abstractmethod
    def find_leaders(self) -> None:
        """Sets `machines`, and orders `endpoints`."""

    @abc.abstractmethod
    def connect(self, endpoint: str) -> Writer:
        """The connection ends with the writer."""

    @abc.abstractmethod
    def delay_syncs(self, member: str, milliseconds: int) -> None:
        """For the rest of the run."""

    def namespace(self, member: str) -> str:
        return f"ddb{self.base}-{member}"

    def inject(self, *words: object) -> None:
        run_program("ddb-chaos", "inject", self.directory, *words)

    def kill(self, member: str) -> None:
        file = self.directory / member / "pid"
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(file.read_text()), signal.SIGKILL)
        file.unlink()

    def close(self) -> None:
        for file in list(self.directory.glob("*/pid")):
            (file.parent / "faults/starve").unlink(missing_ok=True)
            self.kill(file.parent.name)
        for child in reversed(self.children):
            child.kill()
            child.wait()


class Ddb(System):
    name = "ddb"

    def start(self) -> None:
        exports = run_program("ddb-up", "-N", "-F", "-n", 3, "-m", 3, "-t", 1, "-p", self.base, self.directory)
        variables = dict(word.split("=", 1) for word in exports.split()[1:])
        self.endpoints, self.oracles = [variables["DDB_PG"]], variables["DDB_ORACLE"]
        with contextlib.closing(psycopg2.connect(self.endpoints[0])) as connection:
            connection.autocommit = True
            connection.cursor().execute("CREATE TABLE kv (k int PRIMARY KEY, v int)")
            connection.cursor().execute("SELECT * FROM kv")  # waits for the first election

    def find_leaders(self) -> None:
        def rows(*command: str) -> list[dict[str, str]]:
            return parse_table(run_program(*command, "--tsv", "--oracle", self.oracles))

        def numbers(servers: list[dict[str, str]], column: str, leader: str) -> list[int]:
            if not any(row[column] == leader for row in servers):
                raise Failure("ddb has no leader before the fault")
            return [int(row["address"][-1]) for row in sorted(servers, key=lambda row: row[column] != leader)]

        nodes = numbers(rows("ddb-oracle", "stores"), "node", rows("ddb-split", "list")[-1]["leader"])
        oracles = numbers(rows("ddb-oracle", "status"), "role", "leader")
        self.machines = [[f"node-{node}", f"oracle-{oracle}"] for node, oracle in zip(nodes, oracles)]

    def connect(self, endpoint: str) -> Writer:
        connection = psycopg2.connect(
            endpoint, connect_timeout=TIMEOUT_SECONDS, options=f"-c statement_timeout={TIMEOUT_SECONDS}s"
        )
        connection.autocommit = True
        return lambda key: connection.cursor().execute(f"INSERT INTO kv VALUES ({key}, {key})")

    def delay_syncs(self, member: str, milliseconds: int) -> None:
        self.inject("slow-disk", member, milliseconds)


class Etcd(System):
    name = "etcd"
    program = Path()

    def start(self) -> None:
        self.hosts = {f"node-{i}": f"10.0.{self.number}.{i}" for i in (1, 2, 3)}
        self.build_network({**self.hosts, CLIENT: f"10.0.{self.number}.4"})
        program = self.directory / "ddb-etcd"  # ddb-chaos signals only processes with such names
        program.symlink_to(self.program)
        peers = ",".join(f"{member}=http://{host}:2380" for member, host in self.hosts.items())
        for member, host in self.hosts.items():
            options = [f"--name={member}", f"--initial-cluster={peers}", "--pre-vote"]
            options += [f"--{kind}-peer-urls=http://{host}:2380" for kind in ("listen", "initial-advertise")]
            options += [f"--{kind}-client-urls=http://{host}:2379" for kind in ("listen", "advertise")]
            pid = self.spawn(member, "nsenter", f"--net=/run/netns/{self.namespace(member)}", str(program), *options)
            (self.directory / member / "pid").write_text(f"{pid}\n")
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            with contextlib.suppress(*REQUEST_ERRORS):
                for host in self.hosts.values():
                    self.connect(host)(0)
                return
            time.sleep(0.5)
        raise Failure(f"{self.program} takes no writes after a minute")

    def build_network(self, hosts: dict[str, str]) -> None:
        bridge = f"ddb{self.base}"
        commands = [f"link add {bridge} up type bridge", f"addr add 10.0.{self.number}.254/24 dev {bridge}"]
        for i, (member, host) in enumerate(hosts.items()):
            (self.directory / member).mkdir(parents=True)
            space = self.namespace(member)
            commands += [f"netns add {space}", f"link add {bridge}-{i} master {bridge} up type veth peer name eth0 netns {space}"]
            commands += [
                f"-n {space} {inside}" for inside in (f"addr add {host}/24 dev eth0", "link set eth0 up", "link set lo up")
            ]
        for command in commands:
            run_program("ip", *command.split())
        (self.directory / "namespaces").write_text(
            "".join(f"{self.namespace(member)} {host}\n" for member, host in hosts.items())
        )
        (self.directory / "cluster").write_text(f"0 3 1 {self.base}\n")
        (self.directory / "oracles").touch()

    def spawn(self, member: str, *command: str) -> int:
        """In a session of its own, as ddb-up does it, because Linux shares processors among sessions."""
        home = self.directory / member
        with open(home / "log", "a") as log:
            self.children.append(subprocess.Popen(command, cwd=home, stdout=log, stderr=log, start_new_session=True))
        return self.children[-1].pid

    @staticmethod
    def caller(host: str) -> Callable[[str, dict[str, str]], Any]:
        connection = http.client.HTTPConnection(host, 2379, timeout=TIMEOUT_SECONDS)

        def call(method: str, arguments: dict[str, str]) -> Any:
            connection.request("POST", f"/v3/{method}", json.dumps(arguments))
            response = connection.getresponse()
            if response.status != 200:
                raise http.client.HTTPException(response.read())
            return json.load(response)

        return call

    def find_leaders(self) -> None:
        said = {member: self.caller(host)("maintenance/status", {}) for member, host in self.hosts.items()}
        members = sorted(said, key=lambda member: bool(said[member].get("leader") != said[member]["header"]["member_id"]))
        self.machines, self.endpoints = [[member] for member in members], [self.hosts[member] for member in members]

    def connect(self, endpoint: str) -> Writer:
        call = self.caller(endpoint)
        return lambda key: call("kv/put", dict.fromkeys(("key", "value"), base64.b64encode(b"%d" % key).decode()))

    def delay_syncs(self, member: str, milliseconds: int) -> None:
        """Go makes system calls without the C library, so the library of ddb-up -F would see none."""
        pid = (self.directory / member / "pid").read_text().strip()
        delay = f"--inject=fsync,fdatasync:delay_enter={milliseconds}ms"
        tracer = self.spawn(member, "strace", "--follow-forks", f"--attach={pid}", "--trace=fsync,fdatasync", delay)
        while f"TracerPid:\t{tracer}\n" not in Path(f"/proc/{pid}/status").read_text():
            if self.children[-1].poll() is not None:
                raise Failure("strace cannot attach to etcd")
            time.sleep(0.01)
