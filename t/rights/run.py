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

import base64
import http.client
import json
import re
import socket
import sys

import psycopg2

IN_POSTGRESQL = {"PRAGMA foreign_keys = OFF": "SET session_replication_role = replica"}


class Refused(Exception):
    """Has the SQLSTATE and the message."""


class Pg:
    def __init__(self, port, role, database=""):
        self.connection = psycopg2.connect(host="127.0.0.1", port=port, user=role, dbname=database or "postgres")
        self.connection.autocommit = True

    def execute(self, sql):
        try:
            with self.connection.cursor() as cursor, open("/dev/null", "r+") as nothing:
                if sql.startswith("COPY"):
                    return cursor.copy_expert(sql, nothing)
                cursor.execute(sql)
                return cursor.description and cursor.fetchall()
        except psycopg2.Error as error:
            raise Refused(error.pgcode, str(error)) from error

    def close(self):
        self.connection.close()


class Recorder(Pg):
    def execute(self, sql):
        return super().execute(IN_POSTGRESQL.get(sql, sql))


class Rpc:
    def __init__(self, port, role):
        self.stream = socket.create_connection(("127.0.0.1", port)).makefile("rwb")
        self.call("login", role)

    def read(self):
        """One value of MessagePack, of the kinds that these answers have."""
        tag = self.stream.read(1)[0]
        if tag < 0x80 or tag in (0xC0, 0xC2, 0xC3):
            return {0xC0: None, 0xC2: False, 0xC3: True}.get(tag, tag)
        if tag < 0x90:
            return {self.read(): self.read() for _ in range(tag & 15)}
        if tag < 0xA0 or tag == 0xDC:
            return [self.read() for _ in range(tag & 15 if tag < 0xA0 else self.number(2))]
        if tag < 0xC0 or tag in (0xD9, 0xDA):
            return self.stream.read(tag & 31 if tag < 0xC0 else self.number(tag - 0xD8)).decode()
        return tag - 256 if tag >= 0xE0 else self.number(1 << (tag & 3))

    def number(self, size):
        return int.from_bytes(self.stream.read(size), "big")

    def call(self, method, argument):
        method, argument = (b"\xda" + len(text).to_bytes(2, "big") + text.encode("ascii") for text in (method, argument))
        self.stream.write(b"\x94\x00\x01" + method + b"\x91" + argument)
        self.stream.flush()
        _, _, error, result = self.read()
        if error:
            raise Refused(error["sqlstate"], error["message"])
        return result

    def execute(self, sql):
        return self.call("execute", sql)["rows"]

    def close(self):
        self.stream.close()


class Http:
    def __init__(self, port, role):
        self.connection = http.client.HTTPConnection("127.0.0.1", port)
        self.headers = {"Authorization": "Basic " + base64.b64encode(f"{role}:".encode()).decode()}
        self.baton = None

    def call(self, request):
        body = json.dumps({"baton": self.baton, "requests": [request]}).encode()
        self.connection.request("POST", "/v2/pipeline", body, self.headers)
        answer = json.load(self.connection.getresponse())
        self.baton = answer["baton"]
        return answer["results"][0]

    def execute(self, sql):
        result = self.call({"type": "execute", "stmt": {"sql": sql}})
        if "error" in result:
            raise Refused(result["error"]["sqlstate"], result["error"]["message"])
        return [[cell.get("value") for cell in row] for row in result["response"]["result"]["rows"]]

    def close(self):
        self.call({"type": "close"})
        self.connection.close()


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
