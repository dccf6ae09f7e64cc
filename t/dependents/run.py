"""Makes the same changes in ddb and in PostgreSQL, and prints where rows, types, errors or dumps differ.

run.py DDB POSTGRESQL changes [N]        each change, or every N-th, beside all dependents
run.py DDB POSTGRESQL drops [N]          each drop, or every N-th, beside each dependent alone
run.py DDB POSTGRESQL history SEED...    random changes, and then ddb's dump in PostgreSQL
"""

import random
import subprocess
import sys

import psycopg2
from cases import BASE, CATALOG, CHANGES, DEPENDENTS, DROPS, NAMES, OVERLOAD

FIRST_USER_TYPE = 16384


class Database:
    """A new one. Its definitions are made in another time zone than its changes."""

    def __init__(self, server, name, definitions=()):
        self.connect(server)
        self.ask("CREATE ROLE reader")
        self.cursor.execute(f"DROP DATABASE IF EXISTS {name}")
        self.cursor.execute(f"CREATE DATABASE {name}")
        self.connect(f"{server} dbname={name}")
        self.cursor.execute("SET ddb.strict = on; SET timezone = 'Asia/Tokyo'")
        if definitions:
            self.cursor.execute(";".join(definitions))
        self.cursor.execute("SET timezone = 'UTC'")

    def connect(self, address):
        self.address = address
        self.cursor = psycopg2.connect(address).cursor()
        self.cursor.connection.autocommit = True

    def ask(self, statement):
        self.message = ""
        try:
            self.cursor.execute(statement)
        except psycopg2.DatabaseError as error:
            self.message = str(error).strip()
            return error.pgcode or sys.exit(f"{statement}: {error}")
        if self.cursor.description is None:
            return None
        columns = [(one.name, min(one.type_code, FIRST_USER_TYPE)) for one in self.cursor.description]
        return {repr(columns), len(rows := self.cursor.fetchall()), *map(repr, rows)}


class Comparison:
    def __init__(self, tested, model):
        self.both = (tested, model)
        self.names = dict(NAMES)
        self.history = []
        self.nested = False

    def spelled(self, text):
        count = len(self.history)
        names = {"new": f'"New{count}"' if count % 3 == 2 else f"new{count}", "label": f"label{count}"} | self.names
        for key, name in self.names.items():
            names[key + "_schema"], _, names[key + "_"] = name.rpartition(".")
        return text.format(**names)

    def run(self, statement):
        for database in self.both:
            database.cursor.execute(statement)

    def agrees(self, statement):
        """Whether it has succeeded in both."""
        got, wanted = (database.ask(statement) for database in self.both)
        if isinstance(got, set) and isinstance(wanted, set):
            got, wanted = got - wanted, wanted - got
        if got != wanted:
            print(f"after {self.history[-1:]}: {statement}\n  got {got} {self.both[0].message}\n  wanted {wanted}")
        return got == wanted and not isinstance(got, str)

    def change(self, text, renamed):
        statement = self.spelled(text)
        if not self.agrees(statement):
            return False
        names = self.names | {key: self.spelled(name) for key, name in renamed.items()}
        self.names = {key: name.replace(self.names["other"] + ".", names["other"] + ".") for key, name in names.items()}
        self.history.append(statement)
        return True

    def probe(self, dependents):
        for text in [probe for _, *probes in dependents for probe in probes] + CATALOG:
            reads = text.startswith("SELECT") and not self.nested
            if not reads:
                self.run("SAVEPOINT probe" if self.nested else "BEGIN")
            self.agrees(self.spelled(text))
            if not reads:
                self.run("ROLLBACK TO probe" if self.nested else "ROLLBACK")


def compared(servers, name, dependents):
    return Comparison(*(Database(server, name, [BASE] + [one[0] for one in dependents]) for server in servers))


def changes(servers, every=1):
    for number, change in enumerate(CHANGES[::every]):
        both = compared(servers, f"change{number}", DEPENDENTS.values())
        both.change(*change)
        both.probe(DEPENDENTS.values())


def drops(servers, every=1):
    for number, dependent in enumerate(DEPENDENTS.values()):
        both = compared(servers, f"drop{number}", [dependent])
        both.nested = True
        for drop in DROPS[number % every :: every]:
            both.run("BEGIN")
            both.history.append(dependent[0])
            if both.change(*drop):
                both.probe([dependent])
            both.run("ROLLBACK")


def history(servers, *seeds):
    for seed in seeds:
        draw = random.Random(seed)
        both = compared(servers, f"history{seed}", DEPENDENTS.values())
        steps = draw.sample(CHANGES, len(CHANGES) // (1 + seed % 3))
        for drop in draw.sample(DROPS, seed % 4):
            steps.insert(draw.randrange(len(steps)), drop)
        for number, step in enumerate(steps):
            if both.change(*step) and number % 8 == 0:
                both.probe(DEPENDENTS.values())
        both.probe(DEPENDENTS.values())
        if both.change(*OVERLOAD):
            both.change(*CHANGES[0])
            both.probe(DEPENDENTS.values())
        dump = subprocess.run(["pg_dump", "--no-owner", both.both[0].address], stdout=subprocess.PIPE, check=True).stdout
        both.both = (Database(servers[1], f"dump{seed}"), both.both[1])
        loaded = subprocess.run(["psql", "-Xq", both.both[0].address], input=dump, capture_output=True, check=True)
        print(loaded.stderr.decode(), end="")
        both.history.append(f"the dump of history {seed}")
        if not loaded.stderr:
            both.probe(DEPENDENTS.values())


if __name__ == "__main__":
    {"changes": changes, "drops": drops, "history": history}[sys.argv[3]](sys.argv[1:3], *map(int, sys.argv[4:]))
