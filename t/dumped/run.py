"""Judges what ddb dumps of stored expressions by what their original texts compute in PostgreSQL.

    run.py POSTGRESQL DDB COUNT SEED...

Each seed has COUNT expressions in a database of its own, which sorts by a language if the seed is odd. They are defined in both
servers, and what they use is renamed, retyped or copied. pg_dump's output of ddb is loaded into both, and the same rows are tried
in all four databases. Prints each difference, and then counts. A definition that ddb refuses by name is counted and replaced.
"""

import os
import re
import subprocess
import sys
from collections import Counter

import psycopg2

from expressions import PLACES, PRELUDE, Case

# A literal must keep the meaning that it had in the session that defined it.
DEFINING = "SET TimeZone = 'Europe/Berlin'"
JUDGING = "SET TimeZone = 'UTC'; SET search_path = public"
RENAMES = """
ALTER TYPE mood RENAME TO temper;
ALTER TYPE shop.size RENAME VALUE 'm' TO 'medium';
ALTER FUNCTION twice RENAME TO doubled;
ALTER FUNCTION shop.marked RENAME TO stressed;
ALTER COLLATION caseless RENAME TO blind;
"""
NEW_NAMES = {"mood": "temper", "'m'": "'medium'", "twice": "doubled", "marked": "stressed", "caseless": "blind"}


class Database:
    def __init__(self, server, name, options=None):
        if options is not None:
            Database(server, "postgres").run(f"CREATE DATABASE {name} TEMPLATE template0 {options}")
        self.address = f"{server} dbname={name}"
        self.connection = psycopg2.connect(self.address)
        self.connection.autocommit = True
        self.cursor = self.connection.cursor()

    def run(self, statement):
        self.cursor.execute(statement)
        return self.cursor.fetchall() if self.cursor.description else []

    def refusal(self, statement):
        try:
            self.run(statement)
        except psycopg2.DatabaseError as error:
            if error.pgcode is None:
                raise
            return error
        return None

    def outcomes(self, case):
        """What becomes of each row. A row comes twice, so that a unique key or predicate tells its value."""
        rounds = 2 if case.place_name.startswith(("index", "exclusion")) else 1
        self.run("SET ROLE judge" if case.place_name == "policy" else "RESET ROLE")
        out = []
        for key, number in enumerate(list(range(len(case.rows))) * rounds, 1):
            error = self.refusal(renamed(case.insert(number, key)))
            out.append(error and error.pgcode)
        query = f"SELECT id{', made::text' * ('made' in case.place.definition)} FROM {case.table} ORDER BY id"
        error = self.refusal(query)
        return out, error.pgcode if error else self.run(query)


def changes(case):
    """What happens to a table between its definition and the dump."""
    table, name = case.table, next(iter(case.columns), None)
    forms = [""] * 3
    if name:
        forms += [f'ALTER TABLE {table} RENAME {name} TO "New name"']
    if case.place_name not in ("partition key", "policy", "trigger"):
        forms += [f"ALTER TABLE {table} RENAME TO old; CREATE TABLE {table} (LIKE old INCLUDING ALL); DROP TABLE old"]
    if name and case.place_name in ("check", "index key", "index predicate") and case.columns[name] in ("int", "varchar", "char"):
        forms += [f"ALTER TABLE {table} ALTER {name} TYPE {'bigint' if case.columns[name] == 'int' else 'text'}"] * 3
    return case.choose(forms)


def renamed(statement):
    return re.sub(r"\b(mood|twice|marked|caseless)\b|'m'", lambda name: NEW_NAMES[name[0]], statement)


def define(model, source, seed, count, counts):
    """Returns `count` cases that PostgreSQL accepts. ddb renames nothing under a partition key, so those come last."""
    cases, keys = [], []
    for one in model, source:
        one.run(PRELUDE + DEFINING)

    def accept(case, script):
        if error := source.refusal(script):
            assert error.pgcode == "0A000", f"{script}: {error}"
            counts["refused"] += 1
            print(f"{script}\n  refused: {error.pgcode} {error.diag.message_primary}", file=sys.stderr)
        else:
            cases.append(case)

    for number in range(3 * count):
        if len(cases) + len(keys) == count:
            break
        case = Case(seed, number)
        case.script = "; ".join(filter(None, [case.definition(), changes(case)]))
        case.script += f"; GRANT ALL ON {case.table} TO judge" * (case.place_name == "policy")
        if model.refusal(case.script):
            counts["invalid"] += 1
        elif case.place_name == "partition key":
            keys.append(case)
        else:
            accept(case, case.script)
    for one in model, source:
        for statement in RENAMES.split(";")[:-1]:
            one.run(statement)
    for case in keys:
        accept(case, renamed(case.script))
    return cases


def load(dump, target):
    psql = ["psql", "--no-psqlrc", "--quiet", "--output", os.devnull, target.address]
    return subprocess.run(psql, input=dump, text=True, stderr=subprocess.PIPE, check=True).stderr


def judge(postgresql, ddb, seed, count, counts):
    options = "LOCALE_PROVIDER icu ICU_LOCALE 'en-US'" * (seed % 2)
    model, source = (Database(server, f"source{seed}", options) for server in (postgresql, ddb))
    for one in model, source:
        one.refusal("CREATE ROLE judge")
    cases = define(model, source, seed, count, counts)
    dump = subprocess.run(["pg_dump", "--no-owner", source.address], text=True, stdout=subprocess.PIPE, check=True).stdout
    with open(f"dump{seed}.sql", "w") as file:
        file.write(dump)
    copies = {name: Database(server, f"copy{seed}", options) for name, server in (("PostgreSQL", postgresql), ("ddb", ddb))}
    for name, copy in copies.items():
        if errors := load(dump, copy):
            counts["failed loads"] += 1
            print(f"loading dump{seed}.sql into {name}:\n{errors}")
    for one in model, source, *copies.values():
        one.run(JUDGING)
    for case in cases:
        wanted = model.outcomes(case)
        got = {"the source": source.outcomes(case)} | {f"{name}'s copy": copy.outcomes(case) for name, copy in copies.items()}
        wrong = {name: one for name, one in got.items() if one != wanted}
        counts.update(
            {"judged": 1, case.place_name: 1, "changed": bool(wrong), "telling": len(set(wanted[0])) > 1 or "made" in case.script}
        )
        if wrong:
            print(f"seed {seed}: {case.script}\n  rows {case.rows}\n  wanted {wanted}")
            print("".join(f"  in {name} {one}\n" for name, one in wrong.items()), end="")


def main(postgresql, ddb, count, *seeds):
    counts = Counter()
    for seed in seeds:
        judge(postgresql, ddb, int(seed), int(count), counts)
    counts["rarest place"] = min(counts[name] for name in PLACES)
    for name in "judged", "telling", "rarest place", "invalid", "refused", "changed", "failed loads":
        print(f"{name}: {counts[name]}")


if __name__ == "__main__":
    main(*sys.argv[1:])
