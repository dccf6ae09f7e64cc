"""Runs statements on one database, and prints each with its answer. Two databases that agree print the same.

run.py matrix ADDRESS [TYPE...]              each type in each operation
run.py postgresql ADDRESS COUNT SEED...      so many random statements for each seed
run.py sqlite FILE COUNT SEED...             the same in SQLite's dialect

$BEFORE is a statement to run first, without a line of output. With $SHAPES the statements are those of shapes.py.
"""

import decimal
import hashlib
import os
import sqlite3
import sys

import matrix
from generator import Generator
from shapes import Shapes

SHOWN_MAX = 400


def canonical(value):
    """A query may return either of two equal numbers."""
    if isinstance(value, decimal.Decimal):
        return f"{value.normalize() + 0:f}"
    if isinstance(value, list | tuple):
        return "(" + ", ".join(map(canonical, value)) + ")"
    return repr(value)


def answer(cursor, statement):
    try:
        cursor.execute(statement)
        rows = cursor.fetchall() if cursor.description else None
    except cursor.connection.DatabaseError as error:
        print(f"{error}".split("\n")[0], file=sys.stderr)
        return f"error {error.sqlite_errorname if isinstance(error, sqlite3.Error) else error.pgcode}"
    if rows is None:
        return f"count {max(cursor.rowcount, 0)}"
    lines = [canonical(row) for row in rows]
    text = " ".join(lines if statement.endswith("-- in order") else sorted(lines))
    return text if len(text) <= SHOWN_MAX else f"{len(rows)} rows {hashlib.sha256(text.encode()).hexdigest()[:16]}"


def new_database(address, name):
    import psycopg2

    connection = psycopg2.connect(address)
    connection.autocommit = True
    for command in ("DROP DATABASE IF EXISTS", "CREATE DATABASE"):
        connection.cursor().execute(f"{command} {name}")
    connection = psycopg2.connect(address, dbname=name, options="-c timezone=UTC")
    connection.autocommit = True
    return connection


def main(kind, address, *arguments):
    if kind == "matrix":
        parts = matrix.parts(arguments)
    else:
        generator = Shapes if os.environ.get("SHAPES") else Generator
        parts = ((seed, generator(kind, int(seed)).statements(int(arguments[0]))) for seed in arguments[1:])
    cursor = (sqlite3.connect(address, isolation_level=None) if kind == "sqlite" else new_database(address, kind)).cursor()
    if "BEFORE" in os.environ:
        cursor.execute(os.environ["BEFORE"])
    for label, statements in parts:
        for statement in statements:
            print(f"{label}: {statement} => {answer(cursor, statement)}")


main(*sys.argv[1:])
