"""Random statements with plain expressions and deep shapes, which SQLite flattens, and into which it pushes conditions.

Outer joins stand within compounds, and these within views, subqueries and WITH. Changes are driven by all of them.
The tables are tiny, so that joins have rows with and without a partner. As in generator.py, there is only one right answer.
"""

import random
from collections.abc import Iterator

Scope = list[str]  # the columns that an expression may name; all are integers

COLUMNS = ["k", "a", "b"]
TABLES = ["s0", "s1", "s2", "s3"]  # the last one is temporary
VIEWS = ["v0", "v1", "v2", "v3"]  # the same
JOINS = ["INNER", "INNER", "LEFT", "LEFT", "RIGHT", "FULL"]
FRAMES = ["", "RANGE BETWEEN 1 PRECEDING AND 1 FOLLOWING", "GROUPS 1 PRECEDING", "GROUPS 2 PRECEDING EXCLUDE GROUP"]
STATEMENTS_PER_SCHEMA = 50


class Shapes:
    """Every relation and query has the COLUMNS, so any can stand in the place of another."""

    def __init__(self, dialect: str, seed: int) -> None:
        self.random = random.Random(seed)
        self.is_postgresql = dialect == "postgresql"
        self.tables: list[str] = []  # those that a query may name now
        self.views: list[str] = []
        self.aliases = 0

    def choose(self, *choices: str) -> str:
        return self.random.choice(choices)

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def number(self) -> str:
        return str(self.random.randrange(6))

    def aliased(self, source: str) -> tuple[str, Scope]:
        self.aliases += 1
        return f"{source} AS x{self.aliases}", [f"x{self.aliases}.{column}" for column in COLUMNS]

    def value(self, scope: Scope) -> str:
        one, other = self.choose(*scope), self.choose(*scope)
        if self.chance(0.75):
            return one
        return self.choose(self.number(), f"{one} + 1", f"coalesce({one}, {other})", f"CASE WHEN {one} IS NULL THEN 1 END")

    def test(self, scope: Scope) -> str:
        if self.chance(0.1):
            return self.choose("false", "true", "1 = 0", "2 > 1")
        if self.chance(0.15):
            return f"({self.test(scope)} OR {self.test(scope)})"
        other = self.choose(self.number(), self.value(scope))
        ways = [f"{sign} {other}" for sign in ("=", "<>", "<", ">=", "IS DISTINCT FROM", "IS NOT DISTINCT FROM")]
        return f"{self.value(scope)} {self.choose(*ways, 'IS NULL', 'IS NOT NULL', f'IN (1, 2, {other})')}"

    def correlated(self, outer: Scope, depth: int) -> tuple[str, Scope]:
        sources, own = self.sources(depth, outer)
        return f"FROM {sources} WHERE {self.choose(self.test(own), f'{self.choose(*own)} = {self.choose(*outer)}')}", own

    def scalar(self, outer: Scope, depth: int) -> str:
        rows, own = self.correlated(outer, depth)
        one = self.choose(*own)
        second = f"(SELECT DISTINCT {one} {rows} ORDER BY 1 NULLS FIRST LIMIT 1 OFFSET 1)"
        return self.choose(f"(SELECT max({one}) {rows})", f"(SELECT CAST(count(*) AS int) {rows})", second)

    def nested_test(self, scope: Scope, depth: int) -> str:
        if self.chance(0.2):
            return f"{self.value(scope)} <= {self.scalar(scope, depth)}"
        rows, own = self.correlated(scope, depth)
        width = self.random.choice([1, 1, 2])
        left, right = (", ".join(self.random.sample(side, width)) for side in (scope, own))
        return "NOT " * self.chance(0.3) + self.choose(f"EXISTS (SELECT 1 {rows})", f"({left}) IN (SELECT {right} {rows})")

    def source(self, depth: int) -> tuple[str, Scope]:
        if depth > 0 and self.chance(0.4):
            return self.aliased(f"({self.query(depth - 1)})")
        return self.aliased(self.choose(*(self.views if self.views and self.chance(0.3) else self.tables)))

    def partner(self, join: str, left: Scope, depth: int) -> tuple[str, Scope]:
        """The right side of a join."""
        if self.is_postgresql and depth > 0 and join in ("INNER", "LEFT") and self.chance(0.2):
            rows, own = self.correlated(left, 0)
            return self.aliased(f"LATERAL (SELECT {self.named(own[:3])} {rows}{self.limit() * self.chance(0.5)})")
        if self.chance(0.07):
            text, _ = self.aliased("generate_series(1, 3)" if self.is_postgresql else "json_each('[1, 2, 3]')")
            return text + " (value)" * self.is_postgresql, [f"x{self.aliases}.value"]
        if self.chance(0.1):
            text, own = self.joined(*self.source(0), 0, [])
            return f"({text})", own
        return self.source(depth)

    def joined(self, text: str, scope: Scope, depth: int, outer: Scope) -> tuple[str, Scope]:
        join = self.choose(*JOINS)
        other, own = self.partner(join, scope, depth)
        more = f" AND {self.test(outer if outer and self.chance(0.3) else scope + own)}" * self.chance(0.35)
        return f"{text} {join} JOIN {other} ON {self.choose(*scope)} = {self.choose(*own)}{more}", scope + own

    def sources(self, depth: int, outer: Scope) -> tuple[str, Scope]:
        text, scope = self.source(depth)
        for _ in range(self.random.choice([0, 0, 0, 1, 1, 2])):
            text, scope = self.joined(text, scope, depth, outer)
        return text, scope

    def aggregate(self, scope: Scope) -> str:
        call = f"{self.choose('min', 'max', 'sum', 'count')}({self.choose(*scope)})"
        return call + f" FILTER (WHERE {self.test(scope)})" * self.chance(0.3)

    def named(self, results: list[str]) -> str:
        return ", ".join(f"{result} AS {name}" for result, name in zip(results, COLUMNS))

    def select(self, depth: int) -> str:
        sources, scope = self.sources(depth, [])
        tests = [self.test(scope) for _ in range(self.random.choice([0, 0, 1, 1, 2]))]
        if depth > 0 and self.chance(0.2):
            tests.append(self.nested_test(scope, depth - 1))
        rest = " WHERE " + " AND ".join(tests) if tests else ""
        key, results = self.choose(*scope), [self.value(scope) for _ in COLUMNS]
        if self.chance(0.12):
            results = [key] + [f"CAST({self.aggregate(scope)} AS int)" for _ in COLUMNS[1:]]
            rest += f" GROUP BY {key}"
        elif self.chance(0.12):
            window = f"PARTITION BY {key} " * self.chance(0.6) + f"ORDER BY {self.choose(*scope)} {self.choose(*FRAMES)}"
            results[:2] = key, f"CAST({self.choose('rank()', self.aggregate(scope))} OVER ({window}) AS int)"
        elif depth > 0 and self.chance(0.15):
            results[2] = self.scalar(scope, depth - 1)
        return f"SELECT {'DISTINCT ' * self.chance(0.1)}{self.named(results)} FROM {sources}{rest}"

    def limit(self) -> str:
        keys = ", ".join(place + " DESC" * self.chance(0.3) for place in self.random.sample("123", 3))
        return f" ORDER BY {keys} LIMIT {self.choose('2', '4 OFFSET 1', '30')}"

    def query(self, depth: int, ending: str = "") -> str:
        """A compound has one operator, because the dialects give INTERSECT different precedence."""
        operator = self.choose(*["UNION ALL"] * 6, "UNION", "EXCEPT", "INTERSECT")
        text = f" {operator} ".join(self.select(depth) for _ in range(self.random.choice([1, 1, 2, 3] if depth == 0 else [1])))
        return text + self.limit() + ending if self.chance(0.15) else text

    def change(self, table: str) -> str:
        scope = [f"{table}.{column}" for column in COLUMNS]
        where = f"{self.test(scope)} {self.choose('AND', 'OR')} " * self.chance(0.5) + self.nested_test(scope, 1)
        rows = f"SELECT k, min(a) % 6 AS a, count(*) % 6 AS b FROM ({self.query(0)}) AS q WHERE k < 6 GROUP BY k"
        text = self.choose(
            f"DELETE FROM {table} WHERE {where}",
            f"UPDATE {table} SET a = b, b = {self.number()} WHERE {where}",
            f"UPDATE {table} SET a = r.a FROM ({rows}) AS r WHERE r.k = {table}.k",
            f"INSERT INTO {table} {rows} ON CONFLICT (k) DO UPDATE SET b = excluded.b",
        )
        return text + f" RETURNING {table}.k, {table}.a IS NULL" * self.chance(0.3)

    def definitions(self) -> Iterator[str]:
        self.tables, self.views = TABLES[:-1], []
        for table in TABLES:
            key = self.choose("integer NOT NULL PRIMARY KEY", "int NOT NULL UNIQUE")
            yield f"CREATE {'TEMP ' * (table == TABLES[-1])}TABLE {table} (k {key}, a int, b int)"
            yield f"CREATE INDEX {table}_i ON {table} {self.choose('(a)', '(b DESC, a)', '(b, (a + 1))', '(a) WHERE b >= 1')}"
            for row in self.random.sample(range(6), self.random.randrange(2, 6)):
                values = [self.number() if self.chance(0.8) else "NULL" for _ in COLUMNS[1:]]
                yield f"INSERT INTO {table} VALUES ({row}, {', '.join(values)})"
        for view in VIEWS:
            if view == VIEWS[-1]:
                self.tables = TABLES
            yield f"CREATE {'TEMP ' * (view == VIEWS[-1])}VIEW {view} AS {self.query(0)}"
            self.views = VIEWS[:1]  # deeper views would have too many rows
        self.views = VIEWS

    def statement(self) -> Iterator[str]:
        self.aliases = 0
        common = f"WITH w AS {self.choose('', 'MATERIALIZED ')}({self.query(0)}) " if self.chance(0.15) else ""
        self.views = ["w"] if common else VIEWS
        if self.chance(0.25):
            table = self.choose(*TABLES)
            yield from ["BEGIN", common + self.change(table), f"SELECT * FROM {table}", "ROLLBACK"]
        else:
            yield common + self.query(1, " -- in order")
        self.views = VIEWS

    def statements(self, count: int) -> Iterator[str]:
        for first in range(0, count, STATEMENTS_PER_SCHEMA):
            yield from self.definitions()
            for _ in range(min(STATEMENTS_PER_SCHEMA, count - first)):
                yield from self.statement()
            yield from [f"DROP VIEW {view}" for view in reversed(VIEWS)] + [f"DROP TABLE {table}" for table in TABLES]
