"""thresholds.py sqlite|postgresql KIND LARGEST: prints statements whose sizes lie on both sides of each threshold of that kind.

The thresholds are those of thresholds.txt, up to LARGEST. No answer depends on the plan.
"""

import os
import re
import sys
from pathlib import Path

HERE = Path(__file__).parent
is_sqlite = sys.argv[1:2] == ["sqlite"]


def thresholds(kind):
    section = None
    for line in (HERE / "thresholds.txt").read_text().splitlines():
        if line.startswith("["):
            section = line[1 : line.index("]")]
        elif section == kind and line:
            path, *names = line.split()
            source = (HERE / "../../libshared" / path).read_text()
            for name in names:
                found = re.search(rf"constexpr [^;(]*\b{name} = ([\d']+)u?(?: << (\d+))?[;,]", source)
                if not found:
                    sys.exit(f"thresholds.txt: {path} has no constant {name}")
                yield int(found[1].replace("'", "")) << int(found[2] or 0)


def series(count):
    return f"generate_series(1, {count})" + ("" if is_sqlite else " AS series (value)")


def aggregates(column):
    average = f"round(avg({column}), 4)" if is_sqlite else f"round(avg({column})::numeric, 4)"
    return [f"count({column})", f"count(DISTINCT {column})", f"min({column})", f"max({column})", f"sum({column})", average]


def rows(n):
    """The last row has a value of another kind than all before it, which makes a chunk decline when it has begun."""
    odd = ["''", "0.5", "4611686018427387904", "'7 pieces'"][n % 4] if is_sqlite else "4611686018427387904"
    yield "CREATE TABLE t (id bigint PRIMARY KEY, few int, many int, f double precision, d numeric(12, 2), s text, odd bigint)"
    yield "CREATE TABLE child (id int PRIMARY KEY, t bigint REFERENCES t ON DELETE CASCADE, v int)"
    yield "CREATE INDEX by_parent ON child (t)"
    yield f"""INSERT INTO t SELECT value, nullif(value % 7, 3), {n} - value, value * 0.25, value % 100 * 0.25, 'name ' || value,
        CASE value WHEN {n} THEN {odd} ELSE value % 10 END FROM {series(n)}"""
    yield f"INSERT INTO child SELECT value, {n} + 1 - value, value % 5 FROM {series(n)}"
    yield "CREATE INDEX by_many ON t (many)"
    reads = [f"SELECT {total} FROM t" for column in ("few", "f", "d", "odd") for total in aggregates(column)]
    reads += [
        "SELECT count(*), min(s), max(s) FROM t",
        "SELECT count(*), sum(f), sum(odd) FROM t WHERE few <> 2 OR few IS NULL",
        "SELECT few, count(*), sum(f), max(odd) FROM t GROUP BY few ORDER BY few NULLS FIRST",
        "SELECT count(*), sum(total) FROM (SELECT s, sum(f) AS total FROM t GROUP BY s) AS g",
        "SELECT count(*) FROM (SELECT DISTINCT s, few FROM t) AS g",
        "SELECT id FROM t ORDER BY odd DESC, id LIMIT 3",
        f"SELECT id FROM t ORDER BY f DESC LIMIT 2 OFFSET {n - 2}",
        f"SELECT sum(id), count(*) FROM (SELECT id FROM t ORDER BY s LIMIT {n}) AS first",
        "SELECT id, s FROM t WHERE f * 4 = (SELECT max(id) FROM t)",
        "SELECT sum(f), count(s) FROM t WHERE many >= 0",
        "SELECT sum(f * v) FROM child JOIN t ON t.id = child.t",
        "SELECT sum(f * v), count(*) FROM t LEFT JOIN child ON child.t = t.id AND v > 0",
        "SELECT sum(a.few * b.id) FROM t AS a JOIN t AS b ON b.s = 'name ' || a.many",
        "SELECT sum((SELECT s.few FROM t AS s WHERE s.many = child.id)) FROM child",
        "SELECT count(*) FROM t WHERE id IN (SELECT t FROM child) AND NOT EXISTS (SELECT 1 FROM child WHERE child.id = t.many)",
        "SELECT max(running) FROM (SELECT sum(f) OVER (ORDER BY id) AS running FROM t) AS w",
    ]
    yield from reads
    yield "ANALYZE"
    yield from reads
    state = "SELECT count(*), sum(many), sum(f), max(s), (SELECT count(*) FROM child) FROM t WHERE many > -1"
    yield "BEGIN"
    yield "UPDATE t SET many = many + 1, f = f + 1"
    yield from (state, "SAVEPOINT kept")
    yield f"""INSERT INTO t (id, many) SELECT value + {n // 2}, value FROM {series(n)} WHERE true
        ON CONFLICT (id) DO UPDATE SET f = 0"""
    yield from (state, "ROLLBACK TO kept", state, "COMMIT", state)
    yield "CREATE UNIQUE INDEX by_name ON t (s)"
    yield "UPDATE t SET s = s || '.'"
    yield "SELECT count(*) FROM t WHERE s > 'name'"
    if is_sqlite:
        yield "PRAGMA integrity_check"
    else:
        yield "COPY child FROM STDIN;\n" + "".join(f"{n + i}\t{i}\t1\n" for i in range(1, n + 1)) + "\\.\n"
        yield "SELECT count(*) FROM (SELECT id FROM child WHERE v = 1 AND id <= 20000 FOR UPDATE) AS locked"
    yield from (state, "DELETE FROM t WHERE many > 0", state)


def values(n):
    numbers = ", ".join(str(2 * i) for i in range(n))
    yield "CREATE TABLE t (id int PRIMARY KEY, indexed int, plain int, f double precision)"
    yield "CREATE INDEX by_indexed ON t (indexed)"
    yield "INSERT INTO t VALUES " + ", ".join(f"({i}, {i}, {i}, {i}.5)" for i in range(n))
    yield f"INSERT INTO t SELECT id + {n}, indexed + {n}, plain + {n}, f FROM t"
    for column in ("id", "indexed", "plain"):
        yield f"SELECT count(*), sum(f) FROM t WHERE {column} IN ({numbers})"
        yield f"SELECT count(*) FROM t WHERE {column} NOT IN ({numbers})"
        yield f"SELECT id FROM t WHERE {column} IN ({numbers}) ORDER BY id DESC LIMIT 2"
        yield f"UPDATE t SET f = f + 1 WHERE {column} IN ({numbers})"
    yield from (f"DELETE FROM t WHERE id IN ({numbers}) AND plain > 4", "SELECT count(*), sum(f) FROM t")


def terms(n):
    def each(text, between=", "):
        return between.join(text.format(i=i) for i in range(n))

    yield f"CREATE TABLE t (id int PRIMARY KEY, {each('c{i} int')})"
    yield f"INSERT INTO t SELECT value, {each('value % ({i} + 2)')} FROM {series(300)}"
    yield "ANALYZE"
    yield f"SELECT {each('sum(c{i})')} FROM t"
    yield f"SELECT count(*) FROM t WHERE {each('c{i} <> {i}', ' AND ')}"
    yield f"SELECT count(*) FROM t WHERE {each('c{i} = {i} + 1', ' OR ')}"
    yield f"SELECT sum(c0) FROM t WHERE {each('(id = {i} AND c1 > 0)', ' OR ')}"
    yield f"SELECT count(*) FROM t WHERE {each('c{i} IN (0, 1, 2, 3)', ' AND ')}"
    yield f"SELECT count(*) FROM (SELECT 1 FROM t GROUP BY {each('c{i}')}) AS g"
    yield f"SELECT sum(c1) FROM ({each('SELECT c1 FROM t WHERE id = {i}', ' UNION ALL ')}) AS arms"
    yield f"SELECT sum(CASE id {each('WHEN {i} THEN c{i}', ' ')} END) FROM t"
    if n < 150:  # ddb refuses expressions that are 200 deep
        yield f"SELECT sum({each('c{i}', ' + ')}) FROM t"
    if not is_sqlite:
        yield f"SELECT max(array_to_string(ARRAY[{each('c{i}')}], ',')) FROM t"
    yield f"UPDATE t SET {each('c{i} = c{i} + (SELECT max(id) FROM t)')} WHERE id < 3"
    yield "SELECT * FROM t ORDER BY c0 DESC, id LIMIT 3"


def lengths(n):
    text = "x" * (n - 1)
    count = 300 if n < 5000 else 3  # enough for chunks
    yield "CREATE TABLE t (id int PRIMARY KEY, s text, f double precision)"
    if n < 2000:  # PostgreSQL's limit for keys is near
        yield "CREATE INDEX by_text ON t (s)"
    yield f"INSERT INTO t SELECT value, '{text}' || value % 10, value * 0.5 FROM {series(count)}"
    yield f"SELECT count(*), sum(f) FROM t WHERE s = '{text}1'"
    yield f"SELECT count(*) FROM t WHERE s > '{text}1' OR s IN ('{text}', '{text}0')"
    yield "SELECT sum(f), sum(length(s || '.')), length(max(s)), count(DISTINCT s) FROM t"
    yield "SELECT length(s), sum(f) FROM t GROUP BY s ORDER BY s"
    yield "SELECT count(*) FROM t AS a JOIN t AS b ON a.s = b.s"
    if n < 1000:  # the limit of patterns
        yield f"SELECT count(*) FROM t WHERE s LIKE '{text}_'"
    yield from ("BEGIN", "UPDATE t SET s = s || 'y' WHERE id < 3", "SELECT sum(length(s)) FROM t", "COMMIT")
    yield "SELECT id FROM t ORDER BY s DESC, id LIMIT 2"


def main(kind, largest):
    statements = {"rows": rows, "values": values, "terms": terms, "bytes": lengths}[kind]
    print("PRAGMA foreign_keys = ON;" if is_sqlite else "SET client_min_messages = warning;")
    steps = (-1, 0, 1) if os.environ.get("DDB_TEST_LONG") else (-1, 1)
    for size in sorted({threshold + step for threshold in thresholds(kind) if threshold <= largest for step in steps}):
        print(f"SELECT 'size', {size}; DROP TABLE IF EXISTS child; DROP TABLE IF EXISTS t;")
        for statement in statements(size):
            print(statement if statement.endswith("\n") else statement + ";")


if __name__ == "__main__":
    main(sys.argv[2], int(sys.argv[3]))
