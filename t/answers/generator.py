"""Random tables, queries and changes that have only one right answer.

So nothing overflows or divides by zero, each LIMIT follows a total order, and no change writes a row twice.
In a template, <int> is an expression of that type, and each <T> has one type that is chosen for the template.
"""

import random
import re

LITERALS = {
    "int": ["0", "1", "2", "3", "7", "12", "(-1)", "(-5)"],
    "text": ["''", "'a'", "'A'", "'ab'", "'b c'", "'12'", "'7'", "'é'"],
    "bool": ["true", "false"],
    "real": ["0.5", "1.0", "2.25", "12.0", "(-3.5)"],
    "numeric": ["0.1", "0.10", "0.3", "2.0", "12.5", "(-3.25)"],
    "date": ["date '2031-01-31'", "date '2031-02-01'", "date '2032-02-29'", "date '1999-12-31'"],
    "interval": ["interval '2 days'", "interval '48 hours'", "interval '11 days'", "interval '-90 minutes'"],
    "int[]": ["ARRAY[1]", "ARRAY[1, 2]", "ARRAY[12]", "ARRAY[2, NULL]", "'{}'::int[]"],
}
SHARED = {
    "any": "coalesce(<T>, <T>); nullif(<T>, <T>); CASE WHEN <bool> THEN <T> ELSE <T> END; CASE <int> WHEN <int> THEN <T> END",
    "int": "<int> + <int>; <int> - <int>; <int> % 50 * (<int> % 5); <int> / nullif(<int>, 0); abs(<int>); length(<text>)",
    "text": "substr(<text> || <text>, 1, 6); replace(<text>, 'a', 'b'); CAST(<int> AS text)",
    "bool": "<T> = <T>; <T> < <T>; <T> >= <T>; <T> != <T>; <T> IS NULL; <T> IS DISTINCT FROM <T>; <T> BETWEEN <T> AND <T>; "
    "<T> IN (<T>, <T>); <T> NOT IN (<T>, <T>); (<T>, <int>) > (<T>, <int>); <text> LIKE 'a%'; "
    "<bool> AND <bool>; <bool> OR <bool>; NOT <bool>; <bool> IS NOT TRUE",
}
DIALECTS = {
    "postgresql": {
        "any": "greatest(<T>, <T>)",
        "int": "(<date> - <date>) % 100; cardinality(<int[]>); (<int[]>)[2]; CAST(<numeric> AS int)",
        "text": "upper(<text>); left(concat(<text>, <bool>), 4)",
        "bool": "<int> = ANY (CAST(<int[]> AS int[])); <int[]> @> <int[]>; <int> < <numeric>",
        "numeric": "<numeric> + <numeric>; <numeric> - <int>; round(<numeric> * <numeric>, 2) % 50",
        "date": "<date> + <int> % 100",
        "interval": "<interval> - <interval>; <interval> * (<int> % 2)",
        "int[]": "ARRAY[<int>, <int>]; (<int[]> || <int[]>)[1:3]",
    },
    "sqlite": {
        "any": "max(<T>, <T>); iif(<bool>, <T>, <T>)",
        "int": "CAST(<text> AS int) % 100; instr(<text>, 'b')",
        "text": "upper(<text>); typeof(<T>)",
        "bool": "<text> GLOB 'a*'; <text> = <text> COLLATE NOCASE; <int> < <real>; <T> IS <T>",
        "real": "<real> + <real>; <real> - <int>",
    },
}
TABLES = ["t0", "t1", "t2"]
KEYS_MAX = 60  # a statement may read a power of this many rows


class Generator:
    """A scope is a list of the columns that an expression may name, each with its type."""

    def __init__(self, dialect, seed):
        self.random = random.Random(seed)
        self.choose = self.random.choice
        self.is_postgresql = dialect == "postgresql"
        self.templates = {name: f"{own}; {SHARED.get(name, own)}".split("; ") for name, own in DIALECTS[dialect].items()}
        self.types = [name for name in self.templates if name != "any"]
        self.columns = {
            table: [("id", "int")] + [(f"c{i}", name) for i, name in enumerate(["int", *self.random.choices(self.types, k=4)])]
            for table in TABLES
        }
        self.aliases = 0

    def chance(self, share):
        return self.random.random() < share

    def alias(self):
        self.aliases += 1
        return f"a{self.aliases}"

    def literal(self, kind):
        return f"CAST(NULL AS {kind})" if self.chance(0.12) else self.choose(LITERALS[kind])

    def expression(self, kind, scope, depth=2, nests=False):
        if nests and self.chance(0.15):
            return self.subquery(kind, scope)
        if depth == 0 or (kind != "bool" and self.chance(0.5)):
            columns = [name for name, own in scope if own == kind]
            return self.choose(columns) if columns and self.chance(0.75) else self.literal(kind)
        if self.chance(0.2):
            template = self.choose(self.templates["any"]).replace("<T>", f"<{kind}>")
        else:
            template = self.choose(self.templates[kind]).replace("<T>", f"<{self.choose(scope)[1]}>")
        return "(" + re.sub(r"<([a-z\[\]]+)>", lambda part: self.expression(part[1], scope, depth - 1, nests), template) + ")"

    def link(self, inner, outer):
        """A comparison of the kind that indexes and joins serve."""
        name, kind = self.choose(inner)
        return f"{name} {self.choose(['=', '=', '=', '<', '>='])} {self.expression(kind, outer, 0)}"

    def condition(self, scope, nests=True):
        parts = [self.link(scope, []), self.expression("bool", scope, 2, nests)]
        return self.choose([" AND ", " OR "]).join(self.random.sample(parts, self.choose([1, 1, 2])))

    def table(self, name=None):
        name, alias = name or self.choose(TABLES), self.alias()
        return f"{name} AS {alias}", [(f"{alias}.{column}", kind) for column, kind in self.columns[name]]

    def subquery(self, kind, outer, table=None):
        source, own = self.table(table)
        rows = f"FROM {source} WHERE {self.link(own, outer)}"
        value = self.expression(kind, own, 1)
        forms = [f"(SELECT {value} {rows} ORDER BY {own[0][0]} {self.choose(['ASC', 'DESC'])} LIMIT 1)"]
        if kind == "int":
            forms += [f"(SELECT CAST(count(*) AS int) {rows})", f"(SELECT max({own[1][0]}) {rows})"]
        if kind == "bool":
            column, compared = self.choose(own)
            tests = ["IN", "NOT IN"] + ["< ANY", ">= ALL"] * self.is_postgresql
            forms += [f"({test} (SELECT 1 {rows}))" for test in ("EXISTS", "NOT EXISTS")]
            forms += [f"({self.expression(compared, outer, 0)} {test} (SELECT {column} {rows}))" for test in tests]
        return self.choose(forms)

    def source(self, depth):
        if depth == 0 or self.chance(0.75):
            return self.table()
        kinds, alias = ["int", *self.random.choices(self.types, k=2)], self.alias()
        return f"({self.query(kinds, depth - 1)}) AS {alias}", [(f"{alias}.r{i}", kind) for i, kind in enumerate(kinds)]

    def sources(self, depth):
        text, scope = self.source(depth)
        for _ in range(self.choose([0, 0, 1, 1, 2]) if depth > 0 else 0):
            other, own = self.source(depth)
            name, kind = self.choose([one for one in own if one[1] != "bool" and one[1] in dict(scope).values()])
            on = f"{name} = {self.choose([column for column, its in scope if its == kind])}"
            if self.chance(0.3):
                on += f" AND {self.link(own, scope)}"
            text += f" {self.choose(['INNER', 'INNER', 'LEFT', 'LEFT', 'RIGHT', 'FULL'])} JOIN {other} ON {on}"
            scope = scope + own
        return text, scope

    def aggregate(self, kind, scope, over=""):
        if kind == "bool":
            return f"({self.aggregate('int', scope, over)} > 2)"
        calls = ["min(", "max("] + ["sum("] * (kind in ("int", "numeric", "real"))
        call = self.choose(calls) + self.expression(kind, scope, 1) + ")"
        if kind == "int" and self.chance(0.4):
            call = f"count({'' if over else 'DISTINCT '}{self.choose(scope)[0]})"
        if self.chance(0.2):
            call += f" FILTER (WHERE {self.link(scope, scope)})"
        return f"CAST({call}{over} % 1000 AS int)" if kind == "int" else call + over

    def select(self, kinds, depth):
        sources, scope = self.sources(depth)
        rest = f" WHERE {self.condition(scope, depth > 0)}" if self.chance(0.8) else ""
        if self.chance(0.25):
            keys = self.random.sample(scope, self.choose([0, 1, 1, 2]))
            results = [
                self.expression(kind, keys) if keys and self.chance(0.4) else self.aggregate(kind, scope) for kind in kinds
            ]
            if keys:
                rest += " GROUP BY " + ", ".join(name for name, _ in keys)
                rest += f" HAVING {self.aggregate('bool', scope)}" * self.chance(0.2)
        else:
            results = [self.expression(kind, scope, 2, depth > 0) for kind in kinds]
            if self.chance(0.15):
                over = f" OVER (PARTITION BY {self.choose(scope)[0]} ORDER BY {self.choose(scope)[0]})"
                results[0] = self.aggregate(kinds[0], scope, over)
        named = ", ".join(f"{result} AS r{i}" for i, result in enumerate(results))
        return f"SELECT {'DISTINCT ' * self.chance(0.15)}{named} FROM {sources}{rest}"

    def order(self, kinds):
        ways = ["", " DESC", " NULLS FIRST", " DESC NULLS LAST"]
        keys = ", ".join(f"{i + 1}{self.choose(ways)}" for i in self.random.sample(range(len(kinds)), len(kinds)))
        return f" ORDER BY {keys} LIMIT {self.choose([1, 3, 20])}" + " OFFSET 2" * self.chance(0.2)

    def query(self, kinds, depth, ending=""):
        text = self.select(kinds, depth)
        if self.chance(0.15):
            text += f" {self.choose(['UNION', 'UNION ALL', 'INTERSECT', 'EXCEPT'])} {self.select(kinds, 0)}"
        return text + self.order(kinds) + ending if self.chance(0.3) else text

    def stored(self, kind, scope, table):
        """In SQLite, what a correlated subquery of SET sees of its own table depends on the order of the rows."""
        value = self.subquery(kind, scope, table) if self.is_postgresql and self.chance(0.5) else self.expression(kind, scope)
        return f"{value} % 100" if kind == "int" else value

    def change(self, table):
        """Each one reads its own table."""
        scope = [(f"{table}.{column}", kind) for column, kind in self.columns[table]]
        column, kind = self.choose(self.columns[table][1:])
        source, own = self.table(table)
        # The same goes for the WHERE of an UPDATE. Without the plus, SQLite 3.40 would search an index while it changes it.
        reads = self.subquery("bool", scope, table)
        stable = reads if self.is_postgresql else f"id IN (SELECT +{own[1][0]} FROM {source})"
        moved = f"({own[0][0]} + {self.random.randrange(KEYS_MAX)}) % {KEYS_MAX}"
        values = ", ".join([moved] + [self.stored(one, own, table) for _, one in self.columns[table][1:]])
        insert = f"INSERT INTO {table} SELECT {values} FROM {source} WHERE {self.condition(own)} ON CONFLICT (id) DO"
        excluded = [(f"excluded.{name}", one) for name, one in self.columns[table]]
        forms = [
            f"UPDATE {table} SET {column} = {self.stored(kind, scope, table)} WHERE {stable}",
            f"UPDATE {table} SET {column} = {self.stored(kind, scope + own, table)} FROM {source} WHERE {table}.id = {moved}",
            f"DELETE FROM {table} WHERE {reads} AND ({self.condition(scope)})",
            f"{insert} NOTHING",
            f"{insert} UPDATE SET {column} = {self.stored(kind, scope + excluded, table)}",
        ]
        text = self.choose(forms)
        if self.is_postgresql and self.chance(0.2):
            return f"WITH changed AS ({text} RETURNING {table}.*) SELECT * FROM changed FULL JOIN {table} USING (id)"
        return text + f" RETURNING {table}.id" * self.chance(0.3)

    def rows(self, table):
        keys = self.random.sample(range(KEYS_MAX), self.choose([5, 20, 40]))
        rows = [", ".join([str(key)] + [self.literal(kind) for _, kind in self.columns[table][1:]]) for key in keys]
        yield f"DELETE FROM {table}"
        yield f"INSERT INTO {table} VALUES ({'), ('.join(rows)})"

    def definitions(self, table):
        names = [name for name, _ in self.columns[table][1:]]
        columns = ", ".join(f"{name} {kind}" for name, kind in self.columns[table][1:])
        yield f"DROP TABLE IF EXISTS {table}"
        yield f"CREATE TABLE {table} (id integer {self.choose(['PRIMARY KEY', 'UNIQUE'])}, {columns})"
        for number in range(self.random.randrange(4)):
            keys = ", ".join(name + " DESC" * self.chance(0.2) for name in self.random.sample(names, self.choose([1, 2])))
            yield f"CREATE INDEX {table}_{number} ON {table} ({keys})" + " WHERE c0 >= 1" * self.chance(0.2)

    def statements(self, count):
        """A third of them are changes. What sets the tables up or shows them does not count."""
        for table in TABLES:
            yield from self.definitions(table)
        for number in range(count):
            self.aliases = 0
            if number % 50 == 0:
                yield from (statement for table in TABLES for statement in self.rows(table))
                yield from ["ANALYZE"] * self.chance(0.5)
            if number % 50 == 35:
                yield "BEGIN"
            if number % 3 == 2:
                table = self.choose(TABLES)
                yield self.change(table)
                yield f"SELECT * FROM {table}"
            else:
                yield self.query(self.random.choices(self.types, k=self.choose([1, 2, 3])), 1, " -- in order")
            if number % 50 == 49 or (number % 50 >= 35 and number + 1 == count):
                yield "COMMIT"
