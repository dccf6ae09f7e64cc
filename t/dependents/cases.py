"""The objects that are changed, what depends on them, and the changes.

Texts name objects by the keys of NAMES, so that they hold after any history. {t} has its schema, and {t_} has not.
"""

NAMES = {
    "t": "public.item",
    "u": "public.shop",
    "v": "public.offer",
    "m": "public.stock",
    "e": "public.state",
    "d": "public.amount",
    "c": "public.pair",
    "f": "public.twice",
    "g": "public.note",
    "q": "public.ticket",
    "a": "price",
    "b": "cost",
    "k": "shop_id",
    "s": "status",
    "va": "price",
    "x": "low",
    "open": "open",
    "other": "other",
}

BASE = """
CREATE SCHEMA other;
CREATE TYPE state AS ENUM ('open', 'done');
CREATE DOMAIN amount AS int CHECK (VALUE >= 0);
CREATE TYPE pair AS (low int, high int);
CREATE SEQUENCE ticket;
CREATE FUNCTION twice(n numeric) RETURNS numeric IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END';
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.memo := TG_NAME; RETURN NEW; END$$;
CREATE TABLE shop (shop_id int UNIQUE, town text);
CREATE TABLE item (id int PRIMARY KEY, shop_id int, price numeric(10, 2), cost numeric(10, 2), status state, memo text);
INSERT INTO shop VALUES (1, 'Ulm'), (2, 'Rom');
INSERT INTO item VALUES (1, 1, 30, 400, 'open', 'a'), (2, 2, 250, 5, 'done', 'b');
GRANT USAGE ON SCHEMA other TO PUBLIC;
GRANT SELECT ON item, shop TO PUBLIC
"""

OFFER = "CREATE VIEW offer AS SELECT id, price, cost FROM item;"
STOCK = "CREATE MATERIALIZED VIEW stock AS SELECT id, price * 3 AS worth FROM item WHERE status = 'open';"


def view(name, query, condition="true"):
    return [f"CREATE VIEW {name} AS {query}", f"SELECT * FROM {name} WHERE {condition}"]


# A definition, and then the probes of its behaviour. Those are rolled back.
DEPENDENTS = {
    "views": [
        OFFER + "CREATE VIEW dear AS SELECT id, price + 1 AS more FROM offer WHERE price > 100",
        "SELECT * FROM dear",
        "UPDATE {v} SET {va} = 7 WHERE id = 1; SELECT id, {a}, {b} FROM {t}",
        "SELECT * FROM {v}",
    ],
    "materialized": [
        STOCK + "CREATE VIEW stocked AS SELECT worth FROM stock",
        "REFRESH MATERIALIZED VIEW {m}; SELECT * FROM stocked",
    ],
    "sum": view("sums", "SELECT town AS place, sum(price) AS total FROM item, shop GROUP BY place", "total > 100"),
    "using": view("joined", "SELECT * FROM item JOIN shop USING (shop_id)"),
    "natural": view("matched", "SELECT shop_id, town, cost FROM item NATURAL FULL JOIN shop"),
    "aliases": view("listed", "SELECT p, cost FROM item AS i (n, s, p)"),
    "nested": view("nested", "WITH w AS (SELECT price, cost::text FROM item) SELECT * FROM (SELECT price, cost FROM w) AS x"),
    "order": view("sorted", "SELECT cost AS fresh FROM item ORDER BY price LIMIT 1"),
    "rollup": view(
        "rolled", "SELECT price + 1 AS n, status = 'open' AS o FROM item GROUP BY ROLLUP (price + 1, status = 'open')"
    ),
    "rows": view("whole", "SELECT to_jsonb(shop) AS j FROM shop"),
    "labels": view(
        "labels", "SELECT id, 'open'::state, 'open' AS word FROM item WHERE status = ANY ('{open}') AND status < 'done'"
    ),
    "call": view("called", "SELECT twice(id), id::amount AS n FROM item", "twice > 3"),
    "fields": view("fields", "SELECT (ROW(1, 2)::pair).low"),
    "sequence": view("drawn", "SELECT nextval('ticket') > 0 AS ok"),
    "moment": view("timed", "SELECT id, extract(epoch FROM '2020-01-01 12:00'::timestamptz) AS at FROM item"),
    "default": [
        "CREATE TABLE task (id int, s state DEFAULT 'open', l state[] DEFAULT '{open}', n numeric DEFAULT twice(4),"
        " k bigint DEFAULT nextval('ticket'), a amount, p pair); INSERT INTO task (id) VALUES (1)",
        "INSERT INTO task (id) VALUES (2); SELECT s, l, n, k > 0 AS k, a, (p).{x} FROM task",
        "INSERT INTO task (a) VALUES (-1)",
        "INSERT INTO task (a) VALUES (1000)",
    ],
    "check": [
        "ALTER TABLE item ADD CHECK (status <> 'open' OR price < 99), ADD CHECK (twice(cost) < 900),"
        " ADD CHECK (status IN ('open', 'done'))",
        "SELECT id, {s} FROM {t}",
        "UPDATE {t} SET {a} = 100 WHERE id = 1",
        "UPDATE {t} SET {b} = 500",
    ],
    "index": [
        "CREATE UNIQUE INDEX one_open ON item (memo) WHERE status = 'open'; CREATE UNIQUE INDEX doubled ON item (twice(cost))",
        "INSERT INTO {t} (id, memo, {s}) VALUES (3, 'a', '{open}')",
        "INSERT INTO {t} (id, {b}) VALUES (3, 5)",
    ],
    "generated": [
        "CREATE TABLE job (id int, s state, waits bool GENERATED ALWAYS AS (s = 'open') STORED,"
        " n numeric GENERATED ALWAYS AS (twice(id)) STORED); INSERT INTO job VALUES (1, 'open')",
        "INSERT INTO job (id, s) VALUES (2, '{open}'); SELECT * FROM job",
    ],
    "foreign key": [
        "CREATE TABLE clerk (id int, at int REFERENCES shop (shop_id)); CREATE TABLE phase (s state UNIQUE, id int);"
        "CREATE TABLE step (s state REFERENCES phase (s), id int);"
        "INSERT INTO phase VALUES ('open'); INSERT INTO step VALUES ('open')",
        "INSERT INTO clerk VALUES (1, 9)",
        "DELETE FROM phase",
    ],
    "trigger": [
        "CREATE TRIGGER noted BEFORE UPDATE OF price ON item FOR EACH ROW WHEN (OLD.status = 'open') EXECUTE FUNCTION note()",
        "UPDATE {t} SET {a} = 1 RETURNING id, memo",
        "UPDATE {t} SET {b} = id RETURNING id, memo",
    ],
    "policy": [
        "CREATE TABLE secret (id int, n int); INSERT INTO secret VALUES (1, 1), (2, 2); GRANT SELECT ON secret TO PUBLIC;"
        "ALTER TABLE secret ENABLE ROW LEVEL SECURITY;"
        "CREATE POLICY mine ON secret USING (EXISTS (SELECT FROM item WHERE id = n AND status = 'open' AND twice(price) < 99))",
        "SET LOCAL ROLE reader; SELECT * FROM secret",
    ],
    "function": [
        "CREATE FUNCTION word(s state DEFAULT 'open') RETURNS text LANGUAGE sql AS 'SELECT s::text';"
        "CREATE FUNCTION number(i item) RETURNS int LANGUAGE sql AS 'SELECT i.id';"
        "CREATE VIEW words AS SELECT word(), word('done') AS other",
        "SELECT * FROM words",
        "SELECT number(i) FROM {t} AS i",
    ],
    "aggregate": [
        "CREATE AGGREGATE double_sum(numeric) (sfunc = numeric_add, stype = numeric, finalfunc = twice)",
        "SELECT double_sum(n) FROM (VALUES (1.5), (2)) AS l (n)",
    ],
    "types": [
        "CREATE DOMAIN begun AS state CHECK (VALUE <> 'open'); CREATE TYPE entry AS (n int, s state)",
        "SELECT '{open}'::begun",
        "SELECT (NULL::entry).s = '{open}' AS same",
    ],
}

CATALOG = [
    "SELECT nspname::text, relname::text, relkind::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
    " WHERE nspname !~ '^(pg_|information_schema)'",
    "SELECT conname::text FROM pg_constraint WHERE contype IN ('c', 'f') AND conrelid <> 0 AND conname !~ '^(amount|small)'",
]

KINDS = {
    "t": "TABLE",
    "u": "TABLE",
    "v": "VIEW",
    "m": "MATERIALIZED VIEW",
    "e": "TYPE",
    "d": "DOMAIN",
    "c": "TYPE",
    "q": "SEQUENCE",
}
TARGETS = {key: f"{kind} {{{key}}}" for key, kind in KINDS.items()} | {"f": "FUNCTION {f}(numeric)", "g": "FUNCTION {g}()"}

# A change, and the names that hold if it succeeds.
CHANGES = [
    *((f"ALTER {target} RENAME TO {{new}}", {key: f"{{{key}_schema}}.{{new}}"}) for key, target in TARGETS.items()),
    *((f"ALTER {target} SET SCHEMA {{other}}", {key: f"{{other}}.{{{key}_}}"}) for key, target in TARGETS.items()),
    *((f"ALTER TABLE {{t}} RENAME {{{key}}} TO {{new}}", {key: "{new}"}) for key in "abs"),
    ("ALTER TABLE {t} RENAME {a} TO fresh", {"a": "fresh"}),
    ("ALTER TABLE {u} RENAME {k} TO {new}", {"k": "{new}"}),
    (
        "ALTER TABLE {t} RENAME {a} TO z; ALTER TABLE {t} RENAME {b} TO {a}; ALTER TABLE {t} RENAME z TO {b}",
        {"a": "{b}", "b": "{a}"},
    ),
    ("ALTER VIEW {v} RENAME {va} TO {new}", {"va": "{new}"}),
    ("ALTER TYPE {c} RENAME ATTRIBUTE {x} TO {new}", {"x": "{new}"}),
    ("ALTER TYPE {e} RENAME VALUE '{open}' TO '{label}'", {"open": "{label}"}),
    ("ALTER TYPE {e} ADD VALUE '{label}' BEFORE 'done'", {}),
    ("ALTER SCHEMA {other} RENAME TO {label}", {"other": "{label}"}),
    ("ALTER TABLE {u} ADD price numeric, ADD cost int, ADD place text", {}),
    ("ALTER TABLE {t} ADD n int, ADD town text", {}),
    ("ALTER TABLE {t} ALTER {b} TYPE numeric", {}),
    ("ALTER FUNCTION {f}(numeric) STRICT SET search_path = public", {}),
    ("CREATE OR REPLACE FUNCTION {f}(n decimal) RETURNS numeric IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END'", {}),
    ("ALTER DOMAIN {d} ADD CONSTRAINT small CHECK (VALUE < 100)", {}),
    ("ALTER DOMAIN {d} DROP CONSTRAINT amount_check", {}),
    ("ALTER DOMAIN {d} SET DEFAULT 5", {}),
]

# It fits some calls better than the function that they are bound to.
OVERLOAD = ("CREATE FUNCTION {f}(n int) RETURNS text LANGUAGE sql AS 'SELECT ''other'''", {})

DROPS = [
    (drop + how, {})
    for drop in [
        *(f"DROP {target}" for target in TARGETS.values()),
        *(f"ALTER TABLE {{t}} DROP {{{key}}}" for key in "abs"),
        "ALTER TABLE {u} DROP {k}",
    ]
    for how in ("", " CASCADE")
]
