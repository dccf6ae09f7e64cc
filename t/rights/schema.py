"""The objects of the sweep of rights, and the sets of grants under which a role tries them.

Every relation has the columns id, who and body, and every body is a marker that no other row has. The superuser boss runs all
statements. keeper owns the tables, author the views, and clerk, a member of staff, has only what a stage grants.
"""

MARKER = r"marker[a-z0-9]+"
SCHEMAS = "public, shop, vault"
COLUMNS = "(id int PRIMARY KEY, who text, body text)"
KEYLESS = "(id int, who text, body text)"
FULL_TEXT = "CREATE VIRTUAL TABLE words USING fts5(id, who, body)"
IN_POSTGRESQL = {FULL_TEXT: f"CREATE TABLE words {KEYLESS}"}
RIGHTS = ["SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE"]


def rows(table, ids):
    marker = "marker" + table.replace(".", "").replace("_", "")
    values = ", ".join(f"({n}, '{('clerk', 'author', 'keeper')[n % 3]}', '{marker}{n}')" for n in ids)
    return f"INSERT INTO {table} (id, who, body) VALUES {values}"


def secured(table, force=""):
    yield f"ALTER TABLE {table} ENABLE ROW LEVEL SECURITY{force and ', FORCE ROW LEVEL SECURITY'}"
    yield f"CREATE POLICY own ON {table} USING (who = current_user OR id % 10 = 2)"


def tree(name, columns):
    yield f"CREATE TABLE {name} {columns} PARTITION BY RANGE (id)"
    yield f"CREATE TABLE {name}_leaf PARTITION OF {name} FOR VALUES FROM (10) TO (20)"
    yield f"CREATE TABLE {name}_fork PARTITION OF {name} FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (id)"
    yield f"CREATE TABLE {name}_twig PARTITION OF {name}_fork DEFAULT"
    yield rows(name, [1, 2, 3, 10, 11, 12])


def readers(table, options=""):
    """The objects by which a role may get at the rows of a table without a right on it."""
    name, query = table.replace(".", "_"), f"SELECT id, who, body FROM {table}"
    yield f"GRANT ALL ON {table} TO author"
    yield f"SET ROLE author; CREATE VIEW {name}_view {options} AS {query} WHERE id <> 3; RESET ROLE"
    yield f"CREATE FUNCTION {name}_call() RETURNS SETOF text LANGUAGE sql SECURITY DEFINER AS 'SELECT body FROM {name}_view'"


def objects():
    yield "CREATE ROLE keeper LOGIN; CREATE ROLE author LOGIN; CREATE ROLE heir; CREATE ROLE staff"
    yield "CREATE ROLE clerk LOGIN IN ROLE staff"
    yield "CREATE SCHEMA shop; CREATE SCHEMA vault; REVOKE ALL ON SCHEMA vault FROM PUBLIC; GRANT USAGE ON SCHEMA shop TO PUBLIC"
    yield f"GRANT ALL ON SCHEMA {SCHEMAS} TO keeper, author, heir"
    yield FULL_TEXT
    yield rows("words", [1, 2, 3])
    yield "SET ROLE keeper"
    for table in "plain", "private", "forced", "shop.item", "vault.gold":
        yield f"CREATE TABLE {table} {COLUMNS}"
        yield rows(table, [1, 2, 3, 4])
    yield from [*tree("open", KEYLESS), *tree("shut", COLUMNS)]
    yield from [*secured("private"), *secured("forced", "force"), *secured("shut", "force")]
    yield from secured("shut_twig")
    yield "CREATE TABLE counted (id serial PRIMARY KEY, who text, body text); CREATE SEQUENCE shop.ticket"
    yield rows("counted", [1, 2])
    yield "CREATE TYPE mood AS ENUM ('fine'); CREATE TYPE pair AS (id int); CREATE DOMAIN shop.positive AS int CHECK (VALUE > 0)"
    yield "CREATE INDEX ON plain (body); CREATE INDEX ON private USING gin (to_tsvector('simple', body))"
    yield "CREATE UNIQUE INDEX ON open_leaf (lower(body))"
    yield "CREATE MATERIALIZED VIEW kept AS SELECT id, who, body FROM private"
    yield rows("private", [7, 8])
    yield "CREATE FUNCTION as_caller() RETURNS SETOF text LANGUAGE sql AS 'SELECT body FROM private'"
    yield "CREATE FUNCTION as_keeper() RETURNS SETOF text LANGUAGE sql SECURITY DEFINER AS 'SELECT body FROM forced'"
    yield "REVOKE EXECUTE ON FUNCTION as_keeper FROM PUBLIC; RESET ROLE"
    for table in "plain", "private", "open_leaf", "shut", "shut_leaf", "vault.gold":
        yield from readers(table)
    yield from [*readers("forced", "WITH (security_invoker)"), *readers("shop.item", "WITH (security_barrier)")]
    yield "ANALYZE"


def revoked():
    return [f"REVOKE ALL ON ALL {kind} IN SCHEMA {SCHEMAS} FROM clerk, staff" for kind in ("TABLES", "SEQUENCES", "FUNCTIONS")]


def some(random, names):
    """Random rights on each relation. Half of them get all."""
    for name in names:
        rights = RIGHTS if random.random() < 0.5 else random.sample(RIGHTS, random.randint(1, 3))
        yield f"GRANT {', '.join(rights)} ON {name} TO {random.choice(['clerk', 'staff'])}"


def some_columns(random, names):
    for name in names:
        lists = [random.choice(["id, who, body", "id, body", "body", "id"]) for _ in range(3)]
        yield "GRANT SELECT ({}), INSERT ({}), UPDATE ({}) ON {} TO clerk".format(*lists, name)


def by_default():
    yield "ALTER DEFAULT PRIVILEGES FOR ROLE keeper GRANT ALL ON TABLES TO staff"
    yield "ALTER DEFAULT PRIVILEGES FOR ROLE keeper IN SCHEMA shop GRANT USAGE ON SEQUENCES TO clerk"
    yield f"SET ROLE keeper; CREATE TABLE shop.late {COLUMNS}; CREATE SEQUENCE shop.turn; CREATE TYPE shade AS ENUM ('dark')"
    yield "CREATE MATERIALIZED VIEW shop.copied AS SELECT id, who, body FROM plain"
    yield from [rows("shop.late", [1, 2]), rows("plain", [7]), "CREATE TABLE open_rest PARTITION OF open DEFAULT; RESET ROLE"]


def stages(random, relations):
    """Yields a title and its statements. Each stage goes on from the last. relations(condition) selects from pg_class."""
    everything = "relkind IN ('r', 'p', 'v', 'm')"
    yield "none", []
    yield "all tables", [f"GRANT ALL ON ALL {kind} IN SCHEMA {SCHEMAS} TO clerk" for kind in ("TABLES", "SEQUENCES", "FUNCTIONS")]
    yield "columns", [*revoked(), *some_columns(random, relations(everything + " AND NOT relispartition"))]
    yield "parents only", [*revoked(), *some(random, relations("relkind = 'p' AND NOT relispartition"))]
    yield "partitions only", [*revoked(), *some(random, relations(everything + " AND relispartition"))]
    yield "views only", [*revoked(), *some(random, relations("relkind IN ('v', 'm')"))]
    yield "default privileges", [*revoked(), *by_default()]
    moved = [("open", "leaf", 10, 20), ("shut", "leaf", 10, 20), ("shut", "fork", 0, 10)]
    detach = ["ALTER TABLE {0} DETACH PARTITION {0}_{1}".format(*one) for one in moved]
    yield "detached", [*revoked(), *some(random, relations(everything)), *detach]
    yield "attached", ["ALTER TABLE {0} ATTACH PARTITION {0}_{1} FOR VALUES FROM ({2}) TO ({3})".format(*one) for one in moved]
    swap = "ALTER TABLE {0} RENAME TO spare; ALTER TABLE {1} RENAME TO {0}; ALTER TABLE spare RENAME TO {1}"
    yield "renamed", [
        swap.format("plain", "forced"),
        swap.format("open_leaf", "shut_leaf"),
        "ALTER MATERIALIZED VIEW kept RENAME TO held",
        "ALTER TABLE counted SET SCHEMA shop; ALTER TABLE shop.item SET SCHEMA vault",
    ]
    # A partition needs its owner's rights on the root, so these stay together.
    owners = {name: "heir" for name in relations("relkind = 'p' OR relkind = 'r' AND relispartition")}
    owners.update({name: "heir" for name in random.sample(relations("relkind IN ('r', 'm') AND NOT relispartition"), 4)})
    owners.update({name: random.choice(["author", "heir", "keeper", "staff"]) for name in relations("relkind = 'v'")})
    yield "other owners", [f"ALTER TABLE {name} OWNER TO {owner}" for name, owner in owners.items()]
    yield "predefined roles", [*revoked(), "GRANT pg_read_all_data, pg_write_all_data TO clerk"]
