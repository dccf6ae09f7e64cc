"""Compares what roles may do with PostgreSQL's recorded verdicts.

Usage: run.py FILE pg|rpc|http PG_PORT PORT    prints the lines at which ddb differs
       run.py FILE record PG_PORT PG_PORT      rewrites the verdicts with those of PostgreSQL

The server is new, on 127.0.0.1, trusts its clients, and has the superuser boss. Each line runs in a session of its own:

    == KIND...                       the kinds of statements that the next lines stand for
    ann: SQL ; SQL => VERDICT        the first error's SQLSTATE, or else the last rows as "1|a,2|b", or "ok"
    ann@db: SQL                      in that database, always by PostgreSQL's protocol; without a verdict: "ok"
    each: SQL => OWNER GUEST FROZEN  by these three roles, in transactions that are rolled back, without rows
    for WORD...                      the next line runs for each word of these lines, in the place of {}
    ... => VERDICT / VERDICT         where ddb differs on purpose, its verdict is the second; a third is for RPC and HTTP

RPC and HTTP speak SQLite's dialect, so they may answer a line of `each` with a syntax error, if they refuse all three roles.
They get the names in the schemas sales and vault in quotes.
"""

import re
import sys

import psycopg2
from clients import Http, Pg, Refused, Rpc

IN_POSTGRESQL = {"PRAGMA foreign_keys = OFF": "SET session_replication_role = replica"}


class Recorder(Pg):
    def execute(self, sql):
        return super().execute(IN_POSTGRESQL.get(sql, sql))


def verdict(session, statements, errors):
    try:
        rows = [session.execute(sql) for sql in statements][-1]
        return ",".join("|".join(map(str, row)) for row in rows or []) or "ok"
    except Refused as refusal:
        errors.append(refusal.args[1].strip())
        return refusal.args[0]


class Runner:
    def __init__(self, protocol, pg_port, port):
        self.client = {"pg": Pg, "record": Recorder, "rpc": Rpc, "http": Http}[protocol]
        self.speaks_pg = issubclass(self.client, Pg)
        self.pg_port, self.port = int(pg_port), int(port)
        self.sessions = []  # of `each`
        self.errors = []  # of the last line

    def run_as(self, who, statements):
        role, by_pg, database = who.partition("@")
        pg = self.client if self.speaks_pg else Pg
        try:
            session = pg(self.pg_port, role, database) if by_pg else self.client(self.port, role)
        except psycopg2.OperationalError as error:  # which has no SQLSTATE
            return "42501" if "permission denied" in str(error) else "3D000" if "does not exist" in str(error) else str(error)
        if not isinstance(session, Pg):
            statements = [re.sub(r"\b(sales|vault)\.\w+", r'"\g<0>"', sql) for sql in statements]
        found = verdict(session, statements, self.errors)
        session.close()
        return found

    def run_each(self, statements):
        self.sessions = self.sessions or [self.client(self.port, role) for role in ("owner", "guest", "frozen")]
        found = []
        for session in self.sessions:
            found.append(verdict(session, ["BEGIN", *statements, "SELECT 'ok'"], self.errors))
            verdict(session, ["ROLLBACK"], [])
        return " ".join(found)

    def run(self, question):
        who, _, sql = question.partition(": ")
        self.errors = []
        return self.run_each(sql.split(" ; ")) if who == "each" else self.run_as(who, sql.split(" ; "))

    def check(self, question, verdicts):
        found, wanted = self.run(question), (verdicts[:2] if self.speaks_pg else verdicts)[-1]
        is_other_dialect = not self.speaks_pg and found.startswith("42601 ") and "ok" not in found
        if found != wanted and not is_other_dialect:
            print(f"{question} => {found}, not {wanted}", self.errors)


def main(path, protocol, pg_port, port):
    runner, words = Runner(protocol, pg_port, port), []
    with open(path) as file:
        lines = file.read().splitlines()
    for number, line in enumerate(lines):
        if line.startswith("for "):
            words += line.split()[1:]
        elif line and line[0] not in "#=":
            question, arrow, answer = line.partition(" => ")
            verdicts = (answer or "ok").split(" / ")
            questions, words = [question.replace("{}", word) for word in words or [""]], []
            if protocol == "record":
                verdicts[0] = " or ".join(sorted(set(map(runner.run, questions))))
                lines[number] = f"{question} => {' / '.join(verdicts)}" if arrow or verdicts != ["ok"] else question
            else:
                for one in questions:
                    runner.check(one, verdicts)
    if protocol == "record":
        with open(path, "w") as file:
            print(*lines, sep="\n", file=file)


main(*sys.argv[1:])
