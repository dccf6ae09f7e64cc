"""Computes each expression of cases.py in each place. It prints the answer of a query, and below it each place with another.

run.py ADDRESS [PATTERN]   on an empty database; only the expressions that match

$BEFORE is a statement to run first. Messages of errors go to stderr.
"""

import ctypes
import os
import re
import sys

import cases

# psycopg2 sends no parameters.
libpq = ctypes.CDLL("libpq.so.5")
libpq.PQconnectdb.restype = libpq.PQexec.restype = libpq.PQexecParams.restype = libpq.PQgetvalue.restype = ctypes.c_void_p
libpq.PQresultErrorField.restype = libpq.PQerrorMessage.restype = ctypes.c_char_p
COMMAND_OK, TUPLES_OK = 1, 2


class Refused(Exception):
    """With the SQLSTATE and the message."""


class Connection:
    def __init__(self, address):
        self.handle = ctypes.c_void_p(libpq.PQconnectdb(address.encode()))

    def run(self, statements):
        return [value.decode() for _, value in self.first_column(libpq.PQexec(self.handle, statements.encode()))]

    def run_with(self, statement, source, binary):
        """The result of the query `source` is $1."""
        [(oid, value)] = self.first_column(libpq.PQexecParams(self.handle, source.encode(), 0, None, None, None, None, binary))
        arrays = map(ctypes.byref, (ctypes.c_uint(oid), ctypes.c_char_p(value), ctypes.c_int(len(value)), ctypes.c_int(binary)))
        return [
            value.decode() for _, value in self.first_column(libpq.PQexecParams(self.handle, statement.encode(), 1, *arrays, 0))
        ]

    def first_column(self, pointer):
        result = ctypes.c_void_p(pointer)
        try:
            if libpq.PQresultStatus(result) not in (COMMAND_OK, TUPLES_OK):
                state, message = libpq.PQresultErrorField(result, ord("C")), libpq.PQerrorMessage(self.handle).decode()
                raise Refused(state.decode(), message.splitlines()[0]) if state else ConnectionError(message)
            return [
                (libpq.PQftype(result, 0), ctypes.string_at(libpq.PQgetvalue(result, row, 0), libpq.PQgetlength(result, row, 0)))
                for row in range(libpq.PQntuples(result))
            ]
        finally:
            libpq.PQclear(result)


def outcome(connection, name, expression, words, volatile):
    place = cases.PLACES[name]
    placed = re.sub(r"\bx\b", lambda _: place.x.format(**words), expression)
    holds = f"coalesce(({placed}) = {words['answer']}, false)"
    if volatile:
        connection.run("SELECT setval('tick', 1, false)")
    connection.run("BEGIN")
    try:
        for statement in place.statements.format(e=placed, holds=holds, **words).splitlines():
            if place.x == "$1":
                rows = connection.run_with(statement, "SELECT x FROM t", name == "binary parameter")
            else:
                rows = connection.run(statement)
        calls = [f"{int(*connection.run(cases.NEXT_TICK)) - 1} drawn"] if volatile else []
        return " | ".join(rows + calls)
    except Refused as error:
        print(f"{expression}, {name}: {error.args[1]}", file=sys.stderr)
        return f"error {error.args[0]}"
    finally:
        connection.run("ROLLBACK")


def cross(connection, line, volatility):
    declared, value, expression, result = line.split("; ")
    words = {"type": declared, "value": f"'{value}'", "result": result, "answer": f"NULL::{result}"}
    connection.run(f"CREATE TABLE t (id int PRIMARY KEY, x {declared}, r {result}); GRANT SELECT ON t TO reader")
    connection.run(f"INSERT INTO t VALUES (1, '{value}')")
    usual = outcome(connection, "query", expression, words, volatility == "volatile")
    print(f"{line} => {usual}")
    words["answer"] = f"'{0 if usual.startswith('error') else usual.split(' | ')[0]}'::{result}"
    for name, place in cases.PLACES.items():
        if volatility in place.volatilities:
            if (answer := outcome(connection, name, expression, words, volatility == "volatile")) != usual:
                print(f"  {name} => {answer}")
    connection.run("DROP TABLE t")


def main(address, pattern=""):
    connection = Connection(address)
    for statements in filter(None, (os.environ.get("BEFORE"), cases.SCHEMA, cases.SETTINGS)):
        connection.run(statements)
    for volatility, lines in cases.EXPRESSIONS.items():
        for line in lines.strip().splitlines():
            if re.search(pattern, line):
                cross(connection, line, volatility)


main(*sys.argv[1:])
