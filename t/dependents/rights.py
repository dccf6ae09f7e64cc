"""Runs random definitions, roles, grants and policies in ddb and PostgreSQL, and prints histories up to their first difference.

rights.py DDB POSTGRESQL STEPS SEED...

Names are awkward and few, so new objects take those of renamed and dropped ones. Most steps are in transactions.
"""

import random
import string
import sys

from run import Database

SCHEMAS = ["app", "Odd One", 'q"s', "s" * 63]
NAMES = ["item", "Item", "app", "app.item", "app.", ".x", "it's", 'a"b', "select", "é ü", "n" * 63]
NAMES += ["~2~item", "item$query", "f(integer)", "/* pg: x */", "row security on item"]
ROLES = ["ann", "Ann", "a.b", 'o"k', "it's", "PUBLIC", "on", "r" * 63, "*/ --"]
WORDS = {
    "new": NAMES,
    "new_role": ROLES,
    "new_schema": SCHEMAS,
    "right": ["SELECT", "SELECT", "ALL", "UPDATE, DELETE", "INSERT, TRUNCATE"],
    "column_right": ["SELECT (n)", "UPDATE (pad)", "ALL (id, n)"],
    "flag": ["SUPERUSER", "NOSUPERUSER", "NOSUPERUSER", "INHERIT", "NOINHERIT", "BYPASSRLS", "NOBYPASSRLS", "CREATEDB"],
    "number": ["1", "2", "3"],
}

OWN_ROLES = "rolname NOT LIKE 'pg\\_%' AND rolname NOT IN ('ddb', 'reader')"
OWN_SCHEMAS = "nspname NOT LIKE 'pg\\_%' AND nspname <> 'information_schema'"
RELATIONS = f"pg_class c JOIN pg_namespace s ON s.oid = relnamespace AND {OWN_SCHEMAS} AND relkind IN ('r', 'v', 'S')"
RELATION = f"SELECT format('%I.%I', nspname, relname) FROM {RELATIONS}"
FUNCTIONS = f"pg_proc p JOIN pg_namespace s ON s.oid = pronamespace AND {OWN_SCHEMAS}"
# What PostgreSQL has at this moment.
EXISTING = {
    "role": f"SELECT quote_ident(rolname) FROM pg_roles WHERE {OWN_ROLES}",
    # ddb drops a role together with its default privileges.
    "plain_role": f"SELECT quote_ident(rolname) FROM pg_roles r WHERE {OWN_ROLES} AND NOT EXISTS "
    "(SELECT FROM pg_shdepend WHERE refobjid = r.oid AND classid = 'pg_default_acl'::regclass)",
    "schema": f"SELECT quote_ident(nspname) FROM pg_namespace WHERE {OWN_SCHEMAS}",
    "made_schema": f"SELECT quote_ident(nspname) FROM pg_namespace WHERE {OWN_SCHEMAS} AND nspname <> 'public'",
    "table": f"{RELATION} WHERE relkind = 'r'",
    "view": f"{RELATION} WHERE relkind = 'v'",
    "relation": f"{RELATION} WHERE relkind <> 'S'",
    "sequence": f"{RELATION} WHERE relkind = 'S'",
    "function": f"SELECT format('%I.%I()', nspname, proname) FROM {FUNCTIONS}",
    "policy": "SELECT format('%I ON %I.%I', policyname, schemaname, tablename) FROM pg_policies",
}
EXISTING["other"] = EXISTING["role"]

NEW_ROLE = "CREATE ROLE {new_role}"
NEW_SCHEMA = "CREATE SCHEMA {new_schema}; GRANT ALL ON SCHEMA {new_schema} TO PUBLIC"
NEW_TABLE = (
    "CREATE TABLE {schema}.{new} (id serial PRIMARY KEY, n int, pad int); INSERT INTO {schema}.{new} (n) VALUES (1), (2), (3)"
)
FIRST = ["GRANT ALL ON SCHEMA public TO PUBLIC", NEW_SCHEMA] + 3 * [NEW_ROLE, NEW_TABLE]
STEPS = [
    NEW_ROLE,
    "CREATE ROLE {new_role} IN ROLE {role}",
    "ALTER ROLE {role} {flag}",
    "ALTER ROLE {role} RENAME TO {new_role}",
    "ALTER ROLE {role} RENAME TO {new_role}; CREATE ROLE {role}",
    "DROP ROLE {plain_role}",
    "REASSIGN OWNED BY {role} TO CURRENT_USER; DROP OWNED BY {role}; DROP ROLE {role}; CREATE ROLE {role}",
    "REASSIGN OWNED BY {role} TO {other}",
    "GRANT {role} TO {other}",
    "REVOKE {role} FROM {other}",
    NEW_SCHEMA,
    "ALTER SCHEMA {made_schema} RENAME TO {new_schema}",
    "ALTER SCHEMA {made_schema} OWNER TO {role}",
    "DROP SCHEMA {made_schema} CASCADE",
    NEW_TABLE,
    "CREATE SEQUENCE {schema}.{new}",
    "SET LOCAL ROLE {role}; " + NEW_TABLE + "; RESET ROLE",
    "ALTER TABLE {table} RENAME TO {new}",
    "ALTER TABLE {table} SET SCHEMA {schema}",
    "ALTER TABLE {table} ALTER pad TYPE bigint USING n + 1",
    "ALTER TABLE {table} DROP pad; ALTER TABLE {table} ADD pad int",
    "ALTER TABLE {relation} OWNER TO {role}",
    "ALTER TABLE {table} OWNER TO {role}; REVOKE {right} ON {table} FROM {role}",
    "DROP TABLE {table} CASCADE",
    "CREATE VIEW {schema}.{new} AS SELECT n FROM {table}",
    "CREATE OR REPLACE VIEW {view} AS SELECT n FROM {table} WHERE n <> {number}",
    "ALTER VIEW {view} RENAME TO {new}",
    "CREATE FUNCTION {schema}.f{number}() RETURNS int LANGUAGE sql AS 'SELECT 0'",
    "CREATE OR REPLACE FUNCTION {function} RETURNS int LANGUAGE sql AS 'SELECT {number}'",
    "ALTER FUNCTION {function} OWNER TO {role}",
    "REVOKE EXECUTE ON FUNCTION {function} FROM PUBLIC, {role}",
    "GRANT EXECUTE ON FUNCTION {function} TO {role}",
    "GRANT {right} ON {relation} TO {role}, {other}",
    "GRANT {right} ON {relation} TO PUBLIC",
    "GRANT {column_right} ON {table} TO {role}",
    "GRANT {right} ON ALL TABLES IN SCHEMA {schema} TO {role}",
    "GRANT USAGE ON SEQUENCE {sequence} TO {role}",
    "GRANT SELECT ON ALL SEQUENCES IN SCHEMA {schema} TO {role}",
    "REVOKE {right} ON {relation} FROM {role}, PUBLIC",
    "REVOKE {column_right} ON {table} FROM {role}",
    "REVOKE {right} ON ALL TABLES IN SCHEMA {schema} FROM {role}",
    "ALTER DEFAULT PRIVILEGES IN SCHEMA {schema} GRANT {right} ON TABLES TO {role}",
    "ALTER DEFAULT PRIVILEGES FOR ROLE {other} GRANT {right} ON TABLES TO {role}",
    "ALTER DEFAULT PRIVILEGES FOR ROLE {other} REVOKE {right} ON TABLES FROM {role}",
    "ALTER TABLE {table} ENABLE ROW LEVEL SECURITY; GRANT SELECT ON {table} TO PUBLIC; "
    "CREATE POLICY {new} ON {table} USING (true)",
    "ALTER TABLE {table} ENABLE ROW LEVEL SECURITY; CREATE POLICY {new} ON {table} TO {role}, {other} USING (n = {number})",
    "CREATE POLICY {new} ON {table} AS RESTRICTIVE TO {role} USING (n <> {number})",
    "ALTER POLICY {policy} TO {role}",
    "ALTER POLICY {policy} RENAME TO {new}",
    "DROP POLICY {policy}",
]

HELD = ", ".join(
    f"has_table_privilege(r.oid, c.oid, '{right}')" for right in ("SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE")
)
BY_ROLE = f"pg_roles r WHERE {OWN_ROLES}"
CATALOG = [
    f"SELECT rolname::text, rolsuper, rolinherit, rolsuper OR rolbypassrls, rolsuper OR rolcreatedb FROM {BY_ROLE}",
    f"SELECT rolname::text, pg_get_userbyid(roleid)::text FROM pg_auth_members, {BY_ROLE} AND r.oid = member",
    f"SELECT nspname::text, relname::text, relkind::text, pg_get_userbyid(relowner)::text FROM {RELATIONS}",
    f"SELECT nspname::text, relname::text, rolname::text, {HELD}, has_any_column_privilege(r.oid, c.oid, 'UPDATE') "
    f"FROM {RELATIONS}, {BY_ROLE} AND relkind <> 'S'",
    "SELECT nspname::text, relname::text, rolname::text, has_sequence_privilege(r.oid, c.oid, 'USAGE'), "
    f"has_sequence_privilege(r.oid, c.oid, 'SELECT') FROM {RELATIONS}, {BY_ROLE} AND relkind = 'S'",
    "SELECT nspname::text, proname::text, rolname::text, proowner = r.oid, has_function_privilege(r.oid, p.oid, 'EXECUTE') "
    f"FROM {FUNCTIONS}, {BY_ROLE}",
    f"SELECT tablename::text, policyname::text, rolname::text FROM pg_policies, {BY_ROLE} AND rolname = ANY (roles)",
]


class Difference(Exception):
    pass


class History:
    def __init__(self, servers, seed):
        self.draw = random.Random(seed)
        self.both = [Database(server, "rights") for server in servers]
        self.log = []
        self.depth = 0  # of the transaction and its savepoints

    def existing(self, kind):
        self.both[1].cursor.execute(EXISTING[kind])
        return sorted(name for name, in self.both[1].cursor)

    def spelled(self, template):
        """None if it needs a kind of object of which there is none."""
        words = {}
        for _, key, _, _ in string.Formatter().parse(template):
            if key and key not in words:
                if not (choices := WORDS.get(key) or self.existing(key)):
                    return None
                word = self.draw.choice(choices)
                words[key] = '"' + word.replace('"', '""') + '"' if key.startswith("new") else word
        return template.format(**words)

    def compare(self, statement):
        """Returns whether it has succeeded."""
        wanted = self.both[1].ask(statement)
        if wanted == "42P07" and "_pkey" in self.both[1].message:  # in ddb a primary key needs no name of its own
            return False
        got = self.both[0].ask(statement)
        if isinstance(got, set) and isinstance(wanted, set):
            got, wanted = got - wanted, wanted - got
        if got != wanted:
            raise Difference(f"{statement}\n  got {got} {self.both[0].message}\n  wanted {wanted} {self.both[1].message}")
        return not isinstance(got, str)

    def change(self, statement):
        if self.depth:
            self.compare("SAVEPOINT step")
        if succeeded := self.compare(statement):
            self.log.append(statement)
        if self.depth:
            self.compare("RELEASE step" if succeeded else "ROLLBACK TO step; RELEASE step")

    def control(self):
        endings = ["RELEASE s", "ROLLBACK TO s; RELEASE s"] if self.depth > 1 else ["COMMIT", "COMMIT", "ROLLBACK"]
        statement = self.draw.choice(["SAVEPOINT s", *endings]) if self.depth else "BEGIN"
        self.compare(statement)
        self.log.append(statement)
        self.depth += -1 if statement in endings else 1

    def probe(self):
        for query in CATALOG:
            self.compare(query)
        for template in ["SELECT n FROM {relation}"] * 4 + ["DELETE FROM {table} RETURNING n", "SELECT {function}"]:
            if statement := self.spelled("SET LOCAL ROLE {role}; " + template):
                self.compare(("SAVEPOINT probe; " if self.depth else "BEGIN; ") + statement)
                self.compare("ROLLBACK TO probe; RELEASE probe" if self.depth else "ROLLBACK")

    def run(self, steps):
        for number, template in enumerate(FIRST + self.draw.choices(STEPS, k=steps)):
            if number >= len(FIRST) and self.draw.random() < 0.25:
                self.control()
            if statement := self.spelled(template):
                self.change(statement)
            if number % 4 == 3:
                self.probe()
        self.compare("COMMIT")
        self.depth = 0
        self.probe()

    def clean_up(self, servers):
        for database, server in zip(self.both, servers):
            database.cursor.connection.close()
            database.connect(server)
            database.cursor.execute("DROP DATABASE rights")
            database.cursor.execute(EXISTING["role"])
            for (role,) in database.cursor.fetchall():
                database.cursor.execute(f"DROP ROLE {role}")


def main(servers, steps, *seeds):
    for seed in seeds:
        history = History(servers, seed)
        try:
            history.run(steps)
        except Difference as difference:
            print(f"-- history {seed}", *history.log, f"-- differs: {difference}", sep=";\n")
        history.clean_up(servers)


if __name__ == "__main__":
    main(sys.argv[1:3], *map(int, sys.argv[3:]))
