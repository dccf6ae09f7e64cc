"""Each type against each use of its order. The answers are ids, since a query may show either of two equal values."""

DEFINITIONS = [
    "CREATE EXTENSION citext",
    "CREATE EXTENSION btree_gist",
    "CREATE TYPE size AS ENUM ('small', 'medium', 'large', 'XL')",
    "CREATE TYPE parcel AS (weight numeric, label text)",
    "CREATE TYPE stay AS (length interval, room size)",
    "CREATE TYPE trip AS (legs interval[], luggage parcel)",
    "CREATE DOMAIN delay AS interval",
    "CREATE DOMAIN mail AS citext",
]
DOMAINS = ["delay", "mail"]

# Where a type has two texts for one value, these come first. The texts of the others sort otherwise than their values.
SAMPLES = {
    "bigint": "7|+7|70|8|-80|-7|4611686018427387904|4611686018427387905",
    "numeric": "2.5|2.50|25|3|-0.3|-25|100000000000000000000001|100000000000000000000002|NaN",
    "numeric(6,1)": "2.5|2.50|25|3|-0.3|-25",
    "float8": "2.5|25e-1|25|3|-1e-300|Infinity|NaN",
    "money": "3|3.00|25|-4|2500",
    "text": "7|7.0|70|8||Z|z|ß",
    "char(3)": "z|z  |Z| z|70|8",
    "name": "7|7.0|07|70|8|z",
    "citext": "Öl|öL|oil|OIL|Petrol|[",
    "mail": "Öl|öL|oil|OIL|Petrol",
    "bytea": r"\x7a|z|\x|\x0001|\x00|\x01|\xfe",
    "date": "2031-05-06|May 6 2031|0300-01-01 BC|0200-01-01 BC|10500-01-01|-infinity",
    "timestamptz": "2031-05-06 12:00+03|2031-05-06 09:00Z|2031-05-06 09:00:00.25Z|2031-05-06 08:00-04|infinity",
    "timetz": "12:00+03|12:00:00.0+03|09:00+00|08:00-04|01:00+11",
    "interval": "2 days|48 hours|1 year|360 days|11 days|3 days|-5 minutes|1 mon -30 days|0",
    "delay": "2 days|48 hours|11 days|3 days|-5 minutes",
    "inet": "20.1.1.1|20.1.1.1/32|3.1.1.1|20.1.1.1/16|20.1.1.12|20.1.1.3|fe80::1",
    "size": "large|large|small|XL|medium",
    "jsonb": '[2.5]|[2.50]|25|25.0|3|"3"|false|null|{"k": [1e2]}|{"k": [100]}|{"j": 1, "k": 1}|100000000000000000000001',
    "int[]": "{7,8}|{7, 8}|{70}|{8}|{7}|{7,NULL}|{}|{-7}",
    "text[]": '{z}|{"z"}|{"z z"}|{z,z}|{""}|{NULL}|{Z}',
    "numeric[]": "{2.5}|{2.50}|{25}|{3,NULL}|{NaN}|{}",
    "float8[]": "{0}|{-0}|{25}|{3}|{1e100}",
    "interval[]": "{2 days}|{48 hours}|{11 days}|{3 days,0}",
    "citext[]": "{Öl}|{öL}|{oil}|{Petrol}",
    "jsonb[]": "{2.5}|{2.50}|{25}|{3}|{true}",
    "size[]": "{large}|{large}|{small,XL}|{small}|{medium}",
    "int8range": "[3,8)|(2,7]|[25,26)|(,0)|[3,)|empty",
    "numrange": "[2.5,3)|[2.50,3)|(2.5,3)|[2.5,3]|[11,)|empty",
    "parcel": '(2.5,z)|(2.50,z)|(25,a)|(3,)|(,z)|(3,"")',
    "stay": "(2 days,large)|(48 hours,large)|(2 days,small)|(11 days,XL)|(3 days,)",
    "trip": '({2 days},"(1,a)")|({48 hours},"(1.0,a)")|({11 days},)|({3 days},"(25,a)")|({3 days},"(4,a)")',
}

QUERIES = [
    "SELECT id FROM {table} ORDER BY v, id -- in order",
    "SELECT id FROM {table} ORDER BY v DESC, id LIMIT 3 -- in order",
    "SELECT array_agg(id ORDER BY id) FROM {table} GROUP BY v",
    "SELECT count(DISTINCT v), array_agg(id ORDER BY v DESC, id) FROM {table}",
    "SELECT DISTINCT ON (v) id FROM {table} ORDER BY v, id DESC -- in order",
    "SELECT id, dense_rank() OVER (ORDER BY v), min(id) OVER (PARTITION BY v) FROM {table}",
    "SELECT l.id, r.id, l.v <= r.v, l.v IS DISTINCT FROM r.v, least(l.v, r.v) = l.v FROM plain l, {table} r",
    "SELECT l.id, r.id FROM plain l LEFT JOIN {table} r USING (v)",
    "SELECT id FROM plain l WHERE NOT EXISTS (SELECT FROM {table} r WHERE r.v = l.v AND r.id < l.id)",
    "SELECT id FROM {table} WHERE v IN (SELECT v FROM plain WHERE id = 1)",
    "SELECT count(*) FROM (SELECT v FROM {table} EXCEPT SELECT v FROM plain WHERE id = 1) rest",
]
LOOKUPS = ["v = {value}", "v < {value}", "v >= {value}", "v IN ({value}, {last})"]

KEYS = [
    "CREATE TABLE k (id int, v {type} PRIMARY KEY)",
    "CREATE TABLE k (id int PRIMARY KEY, v {type} UNIQUE)",
    "CREATE TEMP TABLE k (id int, v {type} UNIQUE)",
    "CREATE TABLE k (id int, v {type}, UNIQUE NULLS NOT DISTINCT (v))",
    "CREATE TABLE k (id int, v {type}); CREATE UNIQUE INDEX ON k (v DESC)",
    "CREATE TABLE k (id int, v text PRIMARY KEY); ALTER TABLE k ALTER v TYPE {type} USING v::{type}",
    "CREATE TABLE k (id int, v text UNIQUE); ALTER TABLE k ALTER v TYPE {type} USING v::{type}",
]
OTHER_CONSTRAINTS = [
    "CREATE TABLE k (id int, v {type} UNIQUE DEFERRABLE INITIALLY DEFERRED)",
    "CREATE TABLE k (id int, v {type}, EXCLUDE (v WITH =))",
    "CREATE TABLE k (id int, v {type}); CREATE UNIQUE INDEX ON k (coalesce(v, v))",
]


def statements(name, values):
    yield f"CREATE TABLE plain (id int, v {name}); CREATE TABLE indexed (LIKE plain); CREATE INDEX ON indexed (v)"
    rows = [f"({number}, {value})" for number, value in enumerate(values)]
    for table in ("plain", "indexed"):
        yield f"INSERT INTO {table} VALUES {', '.join(rows)}, (-1, NULL)"
        yield from (query.format(table=table) for query in QUERIES)
        for lookup in LOOKUPS:
            yield from (f"SELECT id FROM {table} WHERE " + lookup.format(value=one, last=values[-1]) for one in values)

    for definition in KEYS + OTHER_CONSTRAINTS:
        if name in DOMAINS and "ALTER v" in definition:  # ddb refuses that
            continue
        yield definition.format(type=name)
        yield from (f"INSERT INTO k VALUES {row}" for row in rows)
        yield "SELECT id, k.v::text = plain.v::text FROM k JOIN plain USING (id) ORDER BY k.v -- in order"
        if definition in KEYS:
            yield f"INSERT INTO k VALUES {rows[1]} ON CONFLICT (v) DO UPDATE SET id = k.id + 100 RETURNING id"
        yield f"UPDATE k SET v = {values[1]} WHERE id = {len(rows) - 1}"
        yield f"DELETE FROM k WHERE v = {values[1]} RETURNING id"
        yield "DROP TABLE k"

    yield f"CREATE TABLE k (v {name} PRIMARY KEY)"
    yield "INSERT INTO k SELECT v FROM plain WHERE id >= 0 ORDER BY id ON CONFLICT DO NOTHING"
    yield "ALTER TABLE indexed ADD FOREIGN KEY (v) REFERENCES k ON DELETE CASCADE"
    yield f"INSERT INTO indexed VALUES (100, {values[1]})"
    yield f"DELETE FROM k WHERE v = {values[0]}"
    yield f"INSERT INTO indexed VALUES (101, {values[1]})"
    yield "SELECT id FROM indexed"
    yield "DELETE FROM plain WHERE id < 0"
    yield "CREATE UNIQUE INDEX ON plain (v)"
    yield "ALTER TABLE plain ADD PRIMARY KEY (v)"
    yield "DROP TABLE plain, indexed, k"


def parts(names):
    yield "types", DEFINITIONS
    for name in names or SAMPLES:
        yield name, statements(name, [f"'{text}'::{name}" for text in SAMPLES[name].split("|")])
