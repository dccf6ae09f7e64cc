"""The scripts that run under the wrappers. Only their statements count here: a peer gives the answers."""

import re
import sys
from pathlib import Path
from typing import NamedTuple

import statements as sql

TESTS = Path(__file__).resolve().parent.parent
sys.path.append(str(TESTS / "answers"))

import matrix  # noqa: E402
from generator import Generator  # noqa: E402
from shapes import Shapes  # noqa: E402

POSTGRESQL, SQLITE = "postgresql", "sqlite"
ANSWERS_PER_SCRIPT = 200
GENERATED_PER_SCRIPT = 50


class Script(NamedTuple):
    name: str
    dialect: str
    statements: list[str]


def lines_of(path, other_starts):
    return [line for line in path.read_text().split("\n") if line and not line.startswith(other_starts)]


def recorded_scripts():
    for path in sorted(TESTS.glob("unit/pg/scripts/*.txt")):
        yield Script(f"scripts/{path.stem}", POSTGRESQL, lines_of(path, (" ", "--")))


def recorded_answers():
    """Each statement has the same tables, so a change is rolled back."""
    tables = lines_of(TESTS / "unit/pg/answer_tables.txt", "--")
    asked = lines_of(TESTS / "unit/pg/answers.txt", ("#", ": ", "> ", "! "))
    parts = -(-len(asked) // ANSWERS_PER_SCRIPT)
    for part in range(parts):
        statements = list(tables)
        for text in asked[part::parts]:
            changed = sql.CHANGED_TABLE.search(text)
            statements += ["BEGIN", text, f"SELECT * FROM {changed[1]}", "ROLLBACK"] if changed else [text]
        yield Script(f"answers/{part}", POSTGRESQL, statements)


def matrix_of_types():
    (_, definitions), *types = matrix.parts([])
    for name, statements in types:
        yield Script(f"matrix/{name}", POSTGRESQL, [*definitions, *statements])


def sqllogictest(path):
    statements = []
    for record in re.split(r"\n\s*\n", path.read_text()):
        lines = [line for line in record.split("\n----")[0].split("\n") if line and not line.startswith("#")]
        conditions = [line.split()[:2] for line in lines if line.startswith(("skipif", "onlyif"))]
        lines = lines[len(conditions) :]
        if lines and lines[0].startswith(("statement", "query")):
            if all((word == "onlyif") == (engine == "sqlite") for word, engine in conditions):
                statements += re.split(r";\s*\n(?=(?:DROP|CREATE) )", "\n".join(lines[1:]))
    return Script(f"{path.parent.name}/{path.stem}", SQLITE, statements)


def psql_script(path):
    """Commands of psql itself are left out. The rows of a COPY stay with it."""
    statements, text, depth = [], "", 0
    rest = path.read_text(errors="surrogateescape")
    at = 0
    while found := sql.TOKEN.match(rest, at):
        token, at = found[0], found.end()
        depth += (token == "(") - (token == ")")
        if token == "\\":
            text, depth, at = "", 0, (rest + "\n").index("\n", at)
        elif token == ";" and depth <= 0:
            text, depth = text.strip(), 0
            if re.match(r"COPY\b.*\bFROM\s+STDIN", text, re.I | re.S) and (end := rest.find("\n\\.", at)) >= 0:
                text, at = text + ";" + rest[rest.index("\n", at) : end + 1], end + 3
            statements, text = statements + [text] * bool(text), ""
        else:
            text += " " if found.lastgroup == "comment" else token
    return Script(path.stem, POSTGRESQL, statements)


def outside_script(name):
    path = Path(name)
    return sqllogictest(path) if path.suffix == ".test" else psql_script(path)


def generated(seeds):
    for dialect in (POSTGRESQL, SQLITE):
        for name, generator in (("generator", Generator), ("shapes", Shapes)):
            for seed in seeds:
                yield Script(f"{name}-{dialect}/{seed}", dialect, list(generator(dialect, seed).statements(GENERATED_PER_SCRIPT)))


def own_scripts(seeds):
    yield from recorded_scripts()
    yield from recorded_answers()
    yield from matrix_of_types()
    yield from map(sqllogictest, sorted(TESTS.glob("sql/*.test")))
    yield from generated(seeds)
