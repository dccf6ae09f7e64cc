"""sqlite_program.py FILE: an ordinary program for SQLite, which runs each line of its input, and prints the answer as JSON.

It also takes PostgreSQL's DECLARE, FETCH and CLOSE, for queries that stay open beside other statements.
"""

import json
import sqlite3
import sys


class Program:
    def __init__(self, file: str) -> None:
        self._database = sqlite3.connect(file, timeout=2, isolation_level=None)
        self._database.execute("PRAGMA foreign_keys = ON")
        self._database.execute("PRAGMA synchronous = OFF")
        self._cursors: dict[str, sqlite3.Cursor] = {}

    def run(self, statement: str) -> object:
        match statement.split():
            case ["DECLARE", name, "CURSOR", "FOR", *query]:
                self._cursors[name] = self._database.execute(" ".join(query))
                return -1
            case ["FETCH", count, "FROM", name]:
                return self._cursors[name].fetchmany(int(count))
            case ["CLOSE", name]:
                self._cursors.pop(name).close()
                return -1
            case ["COMMIT" | "ROLLBACK"]:
                while self._cursors:
                    self._cursors.popitem()[1].close()
                if statement == "ROLLBACK" and not self._database.in_transaction:
                    return -1
        cursor = self._database.execute(statement)
        return cursor.fetchall() if cursor.description else cursor.rowcount


def main() -> None:
    program = None
    for line in sys.stdin:
        try:
            program = program or Program(sys.argv[1])
            print(json.dumps({"answer": program.run(line.strip())}), flush=True)
        except sqlite3.Error as error:
            print(json.dumps({"error": error.sqlite_errorname, "message": str(error)}), flush=True)


if __name__ == "__main__":
    main()
