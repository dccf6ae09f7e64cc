"""Reads the SQL files of a workload.

Statements are in PostgreSQL's dialect, and end with a semicolon at the end of a line.
Comments of these forms describe the next statement:

    -- name: NAME
    -- parameters: JSON-ARRAY     the values of $1, $2 ...
    -- postgresql only            SQLite has no equivalent
"""

import json
import re
from dataclasses import dataclass
from pathlib import Path

SQLITE_SPELLINGS = {
    r"extract\(year FROM (\w+)\)": r"CAST(substr(\1, 1, 4) AS int)",
    r"numeric\(\d+, \d+\)": "real",
    r"\b(big)?int PRIMARY KEY": "integer PRIMARY KEY",
    r"\b(date|timestamp|jsonb)\b|\btext\[\]": "text",
    r" FOR UPDATE SKIP LOCKED": "",
    r"\$(\d)": r"?\1",
}


@dataclass(frozen=True)
class Statement:
    """One statement of a file. Only queries have names."""

    name: str
    sql: str
    parameters: tuple[object, ...]
    portable: bool

    @property
    def writes(self) -> bool:
        """Whether it changes or locks rows, and so must be rolled back."""
        return re.search(r"\b(INSERT|UPDATE|DELETE)\b", self.sql) is not None

    def for_sqlite(self) -> str:
        """Returns the text in SQLite's dialect."""
        sql = self.sql
        for pattern, spelling in SQLITE_SPELLINGS.items():
            sql = re.sub(pattern, spelling, sql)
        return sql


def read_statements(file_name: str) -> list[Statement]:
    """Reads a file of this directory."""
    statements = []
    for text in Path(__file__).with_name(file_name).read_text().split(";\n")[:-1]:
        notes = dict(re.findall(r"^-- (name|parameters): (.*)", text, re.MULTILINE))
        statements.append(
            Statement(
                name=notes.get("name", ""),
                sql=re.sub(r"^--.*", "", text, flags=re.MULTILINE).strip(),
                parameters=tuple(json.loads(notes.get("parameters", "[]"))),
                portable="-- postgresql only" not in text,
            )
        )
    return statements
