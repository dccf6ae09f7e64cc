"""The servers that a run compares: a cluster of ddb with its gateways, and PostgreSQL."""

import os
import re
import socket
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from clients import PgClient

ADMIN = "ddb"
PASSWORD = "wrapped"


def tool(command):
    """Runs a pipeline of programs. Returns nothing, or what a failed one has said."""
    done = subprocess.run(["bash", "-o", "pipefail", "-c", command], capture_output=True, text=True, errors="replace")
    return f"{command}: {done.stderr[:600]}" if done.returncode != 0 else None


class Ports(NamedTuple):
    pg: int
    rpc: int = 0
    http: int = 0

    def address(self, database, user=ADMIN):
        options = "-c timezone=UTC -c statement_timeout=60s"
        return f"host=127.0.0.1 port={self.pg} dbname={database} user={user} password={PASSWORD} options='{options}'"


class Server:
    """Whatever speaks PostgreSQL's protocol at these ports."""

    def __init__(self, ports):
        self.ports = ports

    def administer(self, *statements, database="postgres"):
        client = PgClient(self.ports.address(database))
        answers = [client.send(statement) for statement in statements]
        client.close()
        return answers

    def clear(self):
        """Roles and databases are all that a script can leave behind."""
        databases, roles = self.administer(
            "SELECT quote_ident(datname) FROM pg_database WHERE datname NOT IN ('ddb', 'postgres', 'template0', 'template1')",
            f"SELECT quote_ident(rolname) FROM pg_roles WHERE rolname !~ '^pg_' AND rolname <> '{ADMIN}'",
        )
        drops = [f"DROP DATABASE {name}" for name, in databases.rows]
        drops += [f"{way} {name}" for way in ("DROP OWNED BY", "DROP ROLE") for name, in roles.rows]
        for _ in range(100):  # a session that its client has closed may not have ended yet
            drops = [drop for drop, answer in zip(drops, self.administer(*drops)) if answer.state]
            if not drops:
                return
            time.sleep(0.1)
        raise RuntimeError(f"cannot clear the server: {self.administer(*drops)[0]}")


class Cluster(Server):
    """One node and one oracle, which keep a run cheap. Further gateways start when a wrapper asks for them."""

    def __init__(self, directory, base):
        super().__init__(Ports(base + 61, base + 41, base + 81))
        self.directory, self.base = Path(directory), base
        self.gateways = {}
        self.start()

    def start(self):
        said = subprocess.check_output(f"ddb-up -A -n 1 -m 1 -t 1 -p {self.base} {self.directory}", shell=True, text=True)
        os.environ["DDB_ORACLE"] = re.search(r"DDB_ORACLE='?([^\s';]+)", said)[1]

    def stop(self):
        for process, _ in self.gateways.values():
            process.terminate()
            process.wait()
        self.gateways = {}
        subprocess.run(["ddb-down", self.directory], check=True, capture_output=True)

    def restart(self):
        self.stop()
        self.start()

    def dead(self):
        """The processes that have ended by themselves."""
        names = [f"gateway {kind}" for kind, (process, _) in self.gateways.items() if process.poll() is not None]
        for path in sorted(self.directory.glob("*/pid")):
            command = Path(f"/proc/{path.read_text().strip()}/cmdline")
            names += [path.parent.name] * (not command.exists() or not command.read_bytes())
        return names

    def gateway(self, library, wants_password):
        kind = (library, wants_password)
        if kind == (None, False):
            return self.ports
        if kind not in self.gateways:
            ports = Ports(*(port + len(self.gateways) + 1 for port in self.ports))
            doors = [f"--{door}=127.0.0.1:{port}" for door, port in zip(("pg", "listen", "http"), ports)]
            options = ["--auth", "password" if wants_password else "trust", "--log", self.directory / f"gateway-{ports.pg}.log"]
            environment = os.environ | ({"LD_LIBRARY_PATH": str(library.parent)} if library else {})
            self.gateways[kind] = subprocess.Popen(["ddb-route", *doors, *options], env=environment), ports
            for port in ports:
                self.wait_for(self.gateways[kind][0], port)
        return self.gateways[kind][1]

    @staticmethod
    def wait_for(process, port):
        while process.poll() is None:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0:
                    return
            time.sleep(0.02)
        raise RuntimeError(f"a gateway has not started: {process.args}")
