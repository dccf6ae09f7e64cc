"""Calls each function, operator and cast of a PostgreSQL's catalogs there and in ddb, and prints those that are not equal.

functions.py POSTGRESQL DDB CALLS [PATTERN]

Each gets at most CALLS calls, or else those of with_state.py.
A line has a verdict and a signature. Standard error has the calls that differ.

  refused     all calls got 0A000
  not run     it needs state, and with_state.py has no case for it; only its type was compared
  partly      some did, and the others are equal
  lenient     ddb has an answer, or another error, where PostgreSQL refuses the values
  retyped     the values are equal, and their type is not
  DIFFERENT   anything else
"""

import itertools
import random
import re
import socket
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import psycopg2
import samples
import with_state

FUNCTIONS = """
SELECT proname, array_to_string(ARRAY(SELECT typname FROM unnest(proargtypes) WITH ORDINALITY a(t, n)
                                      JOIN pg_type ON oid = t ORDER BY n), ' '),
       coalesce(aggkind, prokind), coalesce(aggnumdirectargs, 0), provolatile, provariadic NOT IN (0, 2276), prorettype::regtype,
       proargnames IS NOT NULL AND proargmodes IS NOT NULL
FROM pg_proc LEFT JOIN pg_aggregate ON aggfnoid = oid WHERE pronamespace = 11 ORDER BY 1, 2
"""
OPERATORS = """
SELECT oprname, concat_ws(' ', l.typname, r.typname)
FROM pg_operator LEFT JOIN pg_type l ON l.oid = oprleft JOIN pg_type r ON r.oid = oprright ORDER BY 1, 2
"""
CASTS = """
SELECT t.typname, s.typname FROM pg_cast JOIN pg_type s ON s.oid = castsource JOIN pg_type t ON t.oid = casttarget
UNION SELECT 'text', typname FROM pg_type WHERE typnamespace = 11 AND typtype IN ('b', 'r', 'm') AND typname !~ '^_pg_'
ORDER BY 1, 2
"""

# These tell about the server or the moment. Like volatile functions they get no sample values.
OF_THE_SERVER = re.compile(
    r"pg_(?!typeof|size_|encoding_|char_to|lsn_|client_enc|collation_for).*|txid_.*|has_.*|inet_(client|server)_.*|.*_description"
    r"|now|(statement|transaction)_timestamp|version|current_database|mxid_age|row_security_active"
)
VERDICTS = ["equal", "partly", "retyped", "lenient", "DIFFERENT"]  # the last that a call gets is the entry's

Answer = str | tuple[list[int], list[Any]]  # an SQLSTATE and a message, or types and rows


@dataclass
class Entry:
    name: str
    types: list[str]
    query: str  # with {0} and so on for the arguments
    takes_samples: bool = True  # otherwise `query` returns no row, and shows only the type
    over_rows: range = range(0)  # the arguments that are columns

    def signature(self) -> str:
        return f"{self.name}({','.join(self.types)})"

    def values(self, declared: str, instance: dict[str, str]) -> list[str]:
        """The samples of one argument, as SQL. NULL comes last."""
        name = {"anyenum": "mood", "record": "pair"}.get(declared) or instance.get(
            re.sub("^any(compatible)?", "", declared), declared
        )
        if "populate_record" in self.name and declared == "anyelement":
            name = "pair"
        special = (one for (names, of), one in samples.OF_FUNCTION.items() if of == name and re.fullmatch(names, self.name))
        written = f'"{name[1:]}"[]' if name.startswith("_") else f'"{name}"'
        return [f"'{text}'::{written}" for text in next(special, samples.OF_TYPE.get(name, []))] + [f"NULL::{written}"]

    def calls(self) -> Iterator[str]:
        """Always the same sequence, with repetitions. Each fourth call has a NULL."""
        choices = random.Random(self.signature())
        for turn in itertools.count():
            lists = [self.values(one, samples.INSTANCES[turn % 3 // 2]) for one in self.types]
            given = [one[turn % len(one)] if turn == 0 or len(lists) == 1 else choices.choice(one[:-1] or one) for one in lists]
            if len(lists) > 1 and turn % 4 == 3:
                given[turn // 4 % len(lists)] = lists[turn // 4 % len(lists)][-1]
            rows = (
                ", ".join(f"({', '.join([str(n), *map(choices.choice, lists)])})" for n in range(4))
                if "{rows}" in self.query
                else ""
            )
            given = [f"column{i + 2}" if i in self.over_rows else one for i, one in enumerate(given)]
            yield self.query.format(*given, rows=f"(VALUES {rows}) t")


def function_entry(row: tuple[str, ...]) -> Entry:
    name, type_names, kind, direct, volatility, variadic, result, has_columns = row
    types = type_names.split() * (2 if kind == "h" else 1)
    places = [f"{{{i}}}" for i in range(len(types))]
    if variadic == "t":
        places[-1] = "VARIADIC " + places[-1]
    call = f'pg_catalog."{name}"({", ".join(places[: int(direct)] if kind in "oh" else places) or "*" * (kind == "n")})'
    if kind in "oh":
        return Entry(
            name, types, f"SELECT {call} WITHIN GROUP (ORDER BY {places[-1]}) FROM {{rows}}", True, range(int(direct), 9)
        )
    if kind == "n":
        return Entry(name, types, f"SELECT {call} FROM {{rows}}", True, range(9))
    if kind == "w":
        return Entry(name, types, f"SELECT {call} OVER (ORDER BY column1) FROM {{rows}}", True, range(name != "ntile"))
    query = f"SELECT {call}" if result != "record" else f"SELECT * FROM {call}" + " t(a int, b text)" * (has_columns == "f")
    needs_state = volatility == "v" or OF_THE_SERVER.fullmatch(name) or (name == "age" and len(types) == 1)
    return Entry(name, types, query + " LIMIT 0" if needs_state else query, not needs_state)


def entries(cursor: Any) -> Iterator[Entry]:
    cursor.execute(FUNCTIONS)
    yield from map(function_entry, cursor.fetchall())
    cursor.execute(OPERATORS)
    for name, types in cursor.fetchall():
        yield Entry(name, types.split(), f"SELECT {{0}} {name} {{1}}" if " " in types else f"SELECT {name} {{0}}")
    cursor.execute(CASTS)
    for target, source in cursor.fetchall():
        yield Entry(f"::{target}", [source], f'SELECT {{0}}::"{target}"')


def answer(cursor: Any, query: str) -> Answer:
    try:
        cursor.execute(query)
    except psycopg2.Error as error:
        if error.pgcode is None:
            raise ConnectionError(query) from error
        return f"{error.pgcode} {error.diag.message_primary}"
    if cursor.description is None:
        return [], []
    return [min(column.type_code, 10000) for column in cursor.description], cursor.fetchall()


def verdict_on(entry: Entry, model: Any, ddb: Any, count: int) -> str:
    found = []
    sampled = dict.fromkeys(itertools.islice(entry.calls(), count if entry.takes_samples else 1))
    cases = [] if entry.takes_samples else list(with_state.queries(entry.name, entry.types))
    for query in *sampled, *cases:
        got = answer(ddb, query)
        if got[:5] == "0A000" and not found:
            return "refused"
        wanted = answer(model, query)
        if query in cases and isinstance(wanted, str) and "unheard of" not in query:
            raise ValueError(f"a case fails in PostgreSQL: {query}: {wanted}")
        if got[:5] == wanted[:5]:
            verdict = "equal"
        elif got[:5] == "0A000":
            verdict = "partly"
        elif isinstance(wanted, str) and got[:5] not in ("42883", "42704", "42846"):
            verdict = "lenient"
        else:
            verdict = "retyped" if not isinstance(got, str) and got[1] == wanted[1] else "DIFFERENT"
        if verdict not in ("equal", *found):
            print(verdict, entry.signature(), query, wanted, got, sep="\t", file=sys.stderr)
        found.append(verdict)
    worst = max(found, key=VERDICTS.index)
    if cases and found[1:] == ["partly"] * len(cases):
        return "refused"
    if not entry.takes_samples and not cases:
        return "not run" if worst == "equal" else f"not run, {worst}"
    return worst


def connect(address: str) -> Any:
    connection = psycopg2.connect(address)
    connection.autocommit = True
    for command in ("DROP DATABASE IF EXISTS", "CREATE DATABASE"):
        connection.cursor().execute(f"{command} inventory")
    for role in with_state.ROLES:
        connection.cursor().execute(f"DROP ROLE IF EXISTS {role}")
    connection = psycopg2.connect(address, dbname="inventory", options="-c timezone=America/New_York")
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute(samples.SET_UP)
    cursor.execute(with_state.SET_UP)
    with socket.socket(fileno=socket.dup(connection.fileno())) as ends:
        cursor.execute(f"SET test.client_port = {ends.getsockname()[1]}; SET test.server_port = {ends.getpeername()[1]}")
    return cursor


def main(postgresql: str, address: str, count: str, pattern: str = "") -> None:
    psycopg2.extensions.string_types.clear()  # all values stay texts
    model, ddb = connect(postgresql), connect(address)
    for entry in entries(model):
        if re.search(pattern, entry.signature()) and (verdict := verdict_on(entry, model, ddb, int(count))) != "equal":
            print(verdict, entry.signature())


if __name__ == "__main__":
    main(*sys.argv[1:])
