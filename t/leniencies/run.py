"""Holds the leniencies of a gateway against a real PostgreSQL and against ddb-pg(7), and prints what is wrong.

run.py cases DDB POSTGRESQL METRICS [NAME...]   runs cases.txt, or its cases of these names; METRICS is the gateway's URL
run.py page                                     compares the list in the page with the table in the code
"""

import io
import itertools
import re
import sys
import urllib.request
from dataclasses import dataclass, field
from pathlib import Path

import psycopg2

HERE = Path(__file__).resolve().parent
TOP = HERE.parent.parent
NO_LENIENCY = "none"
SUFFIXES = itertools.count()


@dataclass
class Case:
    leniency: str
    is_unsupported: bool
    set_up: list = field(default_factory=list)
    trials: list = field(default_factory=list)


def read_cases():
    cases = []
    for line in (HERE / "cases.txt").read_text().splitlines():
        if line.startswith("= "):
            cases.append(Case(line.split()[1], line.endswith(" 0A000")))
        elif line.startswith("+ "):
            cases[-1].set_up.append(line[2:])
        elif line and not line.startswith("--"):
            cases[-1].trials.append(line)
    return cases


def read_counts(metrics):
    text = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(metrics, timeout=60).read().decode()
    return {name: float(count) for name, count in re.findall(r'^ddb_leniencies_total\{leniency="(\w+)"\} (\S+)$', text, re.M)}


def copied_text(words):
    def expand(word):
        bounds = re.fullmatch(r"(\d+)\.\.(\d+)", word)
        return map(str, range(int(bounds[1]), int(bounds[2]) + 1)) if bounds else [word.replace("|", "\t")]

    return "".join(line + "\n" for word in words.split() for line in expand(word))


class Session:
    """A client in a new database. Its set-up runs under ddb.strict."""

    def __init__(self, server, set_up, strict):
        self.server, self.strict, self.suffix = server, "on", str(next(SUFFIXES))
        self.connect("postgres")
        for statement in ["CREATE DATABASE $db", "\\connect $db", *set_up, f"SET ddb.strict = {strict}"]:
            if is_error(answer := self.ask(statement)):
                sys.exit(f"{server}: {statement}: {answer}")
        self.strict = strict

    def connect(self, database, user=None):
        self.cursor = psycopg2.connect(self.server, dbname=database, user=user, options=f"-c ddb.strict={self.strict}").cursor()
        self.cursor.connection.autocommit = True

    def ask(self, statement):
        statement = re.sub(r"\$(db|role|other)\b", lambda name: name[1] + "_" + self.suffix, statement)
        try:
            if statement.startswith("\\connect "):
                return self.connect(*statement.split()[1:])
            if statement.startswith("COPY "):
                command, _, words = statement.partition(" << ")
                self.cursor.copy_expert(command, data := io.StringIO(copied_text(words)))
                return data.getvalue()
            self.cursor.execute(statement)
        except psycopg2.DatabaseError as error:
            return f"ERROR {error.pgcode}"
        return self.cursor.description and self.cursor.fetchall()

    def last_answer(self, trial):
        return [self.ask(statement) for statement in trial.split(" ;; ")][-1]


def is_error(answer):
    return str(answer).startswith("ERROR")


def faults_of(case, ddb, postgresql, metrics):
    model, strict, lenient = (Session(server, case.set_up, on) for server, on in [(postgresql, "on"), (ddb, "on"), (ddb, "off")])

    def counted(session, trial):
        before, answer = read_counts(metrics), session.last_answer(trial)
        return answer, {name for name, count in read_counts(metrics).items() if count > before[name]}

    for trial in case.trials:
        right = model.last_answer(trial)
        answer, used = counted(strict, trial)
        if answer != ("ERROR 0A000" if case.is_unsupported else right) or used:
            yield f"{trial}: under ddb.strict {answer} and counts {used}; PostgreSQL has {right}"
        answer, used = counted(lenient, trial)
        is_lenient = case.leniency != NO_LENIENCY
        is_as_expected = case.is_unsupported or (answer != right) == is_lenient
        if (is_lenient and is_error(answer)) or not is_as_expected or used != {case.leniency} - {NO_LENIENCY}:
            yield f"{trial}: without ddb.strict {answer} and counts {used}; PostgreSQL has {right}"


def run_cases(ddb, postgresql, metrics, *chosen):
    cases = read_cases()
    names = {case.leniency for case in cases if case.trials}
    for name in sorted(names ^ {NO_LENIENCY, *read_counts(metrics)}):
        print(f"{name}: it needs both a case and a row in the table")
    for case in cases:
        for fault in faults_of(case, ddb, postgresql, metrics) if not chosen or case.leniency in chosen else []:
            print(f"{case.leniency}: {fault}")


def compare_page():
    code = re.sub(r'"\s+"', "", (TOP / "libshared/sql/parse/leniency.cpp").read_text())
    table = dict(re.findall(r'\{Leniency::\w+,\s+"(\w+)",\s+"(.*)"\}', code))
    page = (TOP / "man/ddb-pg.7").read_text().replace("\\-", "-")
    listed = dict(re.findall(r"^\.It Li (\w+)\n(.*)", page, re.M))
    if not table:
        print("the table was not found")
    for name in sorted(table.keys() | listed.keys()):
        if table.get(name) != listed.get(name):
            print(f"{name}: the table says {table.get(name)!r}, and the page {listed.get(name)!r}")


if __name__ == "__main__":
    {"cases": run_cases, "page": compare_page}[sys.argv[1]](*sys.argv[2:])
