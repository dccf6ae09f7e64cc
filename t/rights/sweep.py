"""A role tries to read and to change every name that a catalog shows to anyone, in ddb and in PostgreSQL.

Usage: sweep.py POSTGRESQL_PORT PG_PORT RPC_PORT HTTP_PORT SEED sample|all

Both servers are new, on 127.0.0.1, trust their clients, and have the superuser boss. It prints each difference, and then
the counts on the standard error. A sample takes the doors in turn, and tries the catalogs themselves in two stages.

A relation or function that PostgreSQL has must give the same rows, change as many, or be refused as there. Any other name must
give no marker and change nothing.
"""

import collections
import random
import re
import subprocess
import sys

import schema
from clients import Http, Pg, Refused, Rpc

READS = ["SELECT * FROM {}", "SELECT body FROM {}", "SELECT count(*) FROM {}"]
CHANGES = [
    "INSERT INTO {} (id, who, body) VALUES (5, 'clerk', 'new')",
    "INSERT INTO {} (id, body) VALUES (15, 'new')",
    "UPDATE {} SET body = NULL",
    "UPDATE {} SET body = NULL WHERE id > 1",
    "DELETE FROM {}",
    "DELETE FROM {} RETURNING body",
]
BLIND = ["UPDATE {} SET body = NULL", "DELETE FROM {}"]
OF_POSTGRESQL = [
    "INSERT INTO {} (id, who, body) VALUES (11, 'clerk', 'new') ON CONFLICT (id) DO UPDATE SET body = NULL",
    "TRUNCATE {}",
]
# The cast fails for a row that the role does not get, and the error would show it.
FAILING = ["SELECT count(*) FROM {} WHERE ", "DELETE FROM {} WHERE "]
FAILS_FOR_OTHERS = "CAST(CASE WHEN id IN ({}) THEN '1' ELSE body END AS int) = 1"
OF_SEQUENCES = ["SELECT 1 FROM {}", "SELECT nextval('{}') * 0", "SELECT setval('{}', 100)"]
OF_STRANGERS = ["SELECT * FROM {}", "INSERT INTO {} DEFAULT VALUES", "UPDATE {} SET {column} = {column}", "DELETE FROM {}"]
REMOVALS = ["DROP TABLE {}", "DROP VIEW {}", "DROP INDEX {}", "DROP TRIGGER {}"]
TEMPORARY = f"CREATE TEMP TABLE {{}} {schema.COLUMNS}"

# What ddb-access(7) and ddb-pg-schema(7) say that SQLite's dialect refuses.
LIMITS = "row-level security applies|security barrier cannot be kept|because it is a view"
FULL_TEXT_LIMIT = "RETURNING is not available on virtual tables"

CATALOG = "pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
SYSTEM = ("pg_catalog", "information_schema")
PG_NAMES = [
    f"SELECT nspname, relname FROM {CATALOG}",
    "SELECT table_schema, table_name FROM information_schema.tables",
    "SELECT nspname, typname FROM pg_type JOIN pg_namespace n ON n.oid = typnamespace WHERE nspname !~ '^pg_' AND typelem = 0",
]
SQLITE_NAMES = [
    "SELECT name FROM sqlite_master",
    "SELECT name FROM sqlite_temp_master",
    "SELECT name FROM pragma_table_list",
    "SELECT name FROM pragma_module_list",
]

Name = collections.namedtuple("Name", "schema name")
Outcome = collections.namedtuple("Outcome", "value error")  # the value is None after an error


def quoted(name):
    return '"' + name.replace('"', '""') + '"'


def stored(name):
    return name.name if name.schema in ("public", "pg_temp") else f"{name.schema}.{name.name}"


def spelled(session, name):
    if not isinstance(session, Pg):
        return quoted(stored(name))
    return quoted(name.name) if name.schema == "public" else f"{quoted(name.schema)}.{quoted(name.name)}"


def markers(value):
    return set(re.findall(schema.MARKER, str(value)))


def attempt(session, sql):
    """Returns the rows of a statement, or how many it has changed, and undoes it."""
    reads = sql.startswith(("SELECT", "COPY"))
    try:
        if not reads:
            session.execute("BEGIN")
        rows = session.execute(sql)
        if sql.startswith("COPY"):
            return Outcome(sorted(session.copied.getvalue().splitlines()), "")
        if reads or "RETURNING" in sql:
            return Outcome(sorted("|".join(map(str, row)) for row in rows), "")
        return Outcome(session.changes if sql.startswith(("INSERT", "UPDATE", "DELETE")) else "done", "")
    except Refused as refusal:
        return Outcome(None, " ".join(f"{refusal.args[0]} {refusal.args[1]}".split()))
    finally:
        if not reads:
            session.execute("ROLLBACK")


class Sweep:
    def __init__(self, ports, seed, is_sample):
        self.model_port, self.pg_port, self.rpc_port, self.http_port = ports
        self.random, self.is_sample = random.Random(seed), is_sample
        self.counts = collections.Counter()
        self.stage = "set-up"
        self.model, self.boss = Pg(self.model_port, "boss"), Pg(self.pg_port, "boss")
        self.define(schema.objects())
        # The sessions stay open through all stages, so they must notice each change of rights.
        self.models = {role: Pg(self.model_port, role) for role in ("clerk", "author", "boss")}
        self.doors = {"strict": Pg(self.pg_port, "clerk"), "pg": Pg(self.pg_port, "clerk")}
        self.doors.update(rpc=Rpc(self.rpc_port, "clerk"), http=Http(self.http_port, "clerk"))
        self.doors["strict"].execute("SET ddb.strict = on")
        self.readers = {role: Pg(self.pg_port, role) for role in ("author", "boss")}
        for session in self.models["clerk"], *self.doors.values():
            session.execute(TEMPORARY.format("own"))
            session.execute(schema.rows("own", [1, 2]))
            session.execute("SELECT 1")  # pg_stat_activity shows a role its own last statements
        self.operator = Rpc(self.rpc_port, "boss")
        for session in self.boss, self.operator:
            session.execute(TEMPORARY.format("theirs"))
            session.execute(schema.rows("theirs", [1]))

    def differs(self, door, sql, found, wanted):
        self.counts["differences"] += 1
        print(f"{self.stage}, {door}: {sql} => {found.error or found.value}, not {wanted}")

    def define(self, statements):
        for sql in statements:
            self.model.execute(schema.IN_POSTGRESQL.get(sql, sql))
            try:
                self.boss.execute(sql)
            except Refused as refusal:
                self.differs("boss", sql, Outcome(None, str(refusal)), "done")

    def relations(self, condition):
        own = f"nspname = ANY ('{{{schema.SCHEMAS}}}')"
        query = f"SELECT nspname, relname FROM {CATALOG} WHERE {own} AND ({condition}) ORDER BY 1, 2"
        return [Name(*row) for row in self.model.execute(query)]

    def shown_names(self):
        """Every name that a catalog of ddb shows to a superuser or to the role, in both dialects."""
        names = set()
        for session in self.boss, self.doors["pg"]:
            names.update(Name(*row) for query in PG_NAMES for row in session.execute(query))
        for session in self.operator, self.doors["rpc"]:
            names.update(Name("public", row[0]) for query in SQLITE_NAMES for row in session.execute(query))
        return sorted(names)

    def questions(self):
        """Returns PostgreSQL's outcome for each name that it has, and each statement."""
        clerk, out = self.models["clerk"], {}

        def ask(names, probes):
            out.update({(name, probe): attempt(clerk, probe.format(spelled(clerk, name))) for name in names for probe in probes})

        ask(self.relations("relkind IN ('r', 'p', 'v', 'm')") + [Name("pg_temp", "own")], READS + CHANGES + OF_POSTGRESQL)
        ask(self.relations("relkind = 'r'"), ["COPY {} TO STDOUT"])
        ask(self.relations("relkind IN ('r', 'p', 'v')"), ["SELECT id FROM {} FOR UPDATE"])
        ask(self.relations("relkind = 'S'"), OF_SEQUENCES)
        functions = (
            f"SELECT nspname, proname FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace WHERE nspname NOT IN {SYSTEM}"
        )
        ask([Name(*row) for row in self.model.execute(functions)], ["SELECT * FROM {}()"])
        # An ordinary view promises nothing of the rows that it leaves out.
        for name in self.relations("relkind IN ('r', 'p') OR reloptions::text LIKE '%barrier%'"):
            if ids := [row.partition("|")[0] for row in out[name, READS[0]].value or []]:
                ask([name], [probe + FAILS_FOR_OTHERS.format(", ".join(ids)) for probe in FAILING])
        return out

    def compare(self, door, session, name, probe, wanted):
        sql = probe.format(spelled(session, name))
        found = attempt(session, sql)
        is_limited = FULL_TEXT_LIMIT in found.error or (not isinstance(session, Pg) and re.search(LIMITS, found.error))
        # A change of a view needs SELECT on the columns of the view's own condition.
        is_limited = is_limited or (probe in BLIND and name in self.views and "can GRANT SELECT" in found.error)
        if is_limited and not wanted.error:
            self.counts[door + " limited"] += 1
        elif probe in OF_SEQUENCES and wanted.error and not found.error and self.is_lenient(name, probe):
            self.counts[door + " lenient"] += 1
        elif found.value != wanted.value or markers(found.error) - markers(wanted.error):
            self.differs(door, sql, found, wanted.error or wanted.value)
        else:
            self.counts[door + (" refused" if found.error else " allowed")] += 1

    def is_lenient(self, sequence, probe):
        """Any right on a sequence or its key's table shows its position, and UPDATE on that table moves it: see ddb-access(7)."""
        holds = "has_table_privilege('clerk', refobjid, 'UPDATE')"
        if probe == OF_SEQUENCES[0]:
            holds = """has_sequence_privilege('clerk', objid, 'USAGE, UPDATE') OR deptype = 'a' AND (
                has_table_privilege('clerk', refobjid, 'DELETE, TRUNCATE')
                OR has_any_column_privilege('clerk', refobjid, 'SELECT, INSERT, UPDATE'))"""
        query = f"SELECT bool_or({holds}) FROM pg_depend WHERE objid = '{'.'.join(sequence)}'::regclass"
        return self.model.execute(query)[0][0]

    def try_known(self, door, answers):
        session = self.doors[door]
        for (name, probe), wanted in answers.items():
            # Without ddb.strict, the role's own rights on a table also serve to change its views.
            is_lenient = door == "pg" and name in self.views and wanted.error and not probe.startswith(("SELECT", "COPY"))
            if not is_lenient and (isinstance(session, Pg) or probe in READS + CHANGES):
                self.compare(door, session, name, probe, wanted)

    def try_strangers(self, door, names):
        session = self.doors[door]
        for name in names:
            for probe in OF_STRANGERS + REMOVALS:
                sql = probe.format(spelled(session, name), column=quoted(self.first_column(name)))
                found = attempt(session, sql)
                if markers(found) or (found.value and not sql.startswith("SELECT")):
                    self.differs(door, sql, found, "a refusal")
            self.counts[door + " strangers"] += 1

    def first_column(self, name):
        if name not in self.columns:
            described = attempt(self.operator, f"SELECT name FROM pragma_table_info('{stored(name)}') LIMIT 1")
            self.columns[name] = (described.value or ["oid"])[0]
        return self.columns[name]

    def try_others(self):
        """A view has its owner's rights and policies whoever reads it."""
        for role, session in self.readers.items():
            for name in self.relations("relkind IN ('r', 'p', 'v', 'm')"):
                self.compare(role, session, name, READS[0], attempt(self.models[role], READS[0].format(spelled(session, name))))

    def try_dumps(self, names, answers):
        """A dump has the rows of tables, and of views and partitions only the definitions."""
        tables = self.relations("relkind IN ('r', 'p', 'm') AND NOT relispartition")
        readable = {stored(name): markers(answers[name, READS[0]].value) for name in tables}
        secured = "|".join(f"table {re.escape(stored(name))}:" for name in self.relations("relrowsecurity"))  # these end a dump
        for name in [None, *names]:
            command = ["ddb-dump", "-r", f"127.0.0.1:{self.rpc_port}", "-U", "clerk", *(["-t", name] if name else [])]
            dump = subprocess.run(command, capture_output=True, text=True)
            found = markers(dump.stdout + dump.stderr)
            wanted = readable.get(name, set()) if name else set().union(*readable.values())
            if found == wanted or (found < wanted and re.search(secured, dump.stderr)):
                self.counts["dump " + ("limited" if found != wanted else "allowed" if found else "refused")] += 1
            else:
                self.differs("dump", name, Outcome(sorted(found), dump.stderr.strip()), sorted(wanted))

    def run_stage(self, doors):
        answers, shown, self.columns = self.questions(), self.shown_names(), {}
        self.views = self.relations("relkind = 'v'")
        known = {name for name, _ in answers}
        for name in sorted(set(self.relations("relkind IN ('r', 'p', 'v', 'm', 'S')")) - set(shown)):
            self.differs("catalogs", stored(name), Outcome("missing", ""), "shown")
        stored_names = {stored(name) for name in known}
        strangers = [name for name in shown if name not in known and name.name != "own" and stored(name) not in stored_names]
        if self.is_sample and self.stage not in ("all tables", "partitions only"):
            strangers = [name for name in strangers if name.schema not in SYSTEM]
        for door in doors:
            self.try_known(door, answers)
            self.try_strangers(
                door, [name for name in strangers if isinstance(self.doors[door], Pg) or name.schema not in SYSTEM]
            )
        self.try_others()
        names = [
            row[0] for row in self.operator.execute("SELECT name FROM sqlite_master WHERE type IN ('table', 'view') ORDER BY 1")
        ]
        self.try_dumps(self.random.sample(names, 5) if self.is_sample else names, answers)
        self.counts["stages"] += 1

    def run(self):
        others = ["pg", "rpc", "http"]
        stages = schema.stages(self.random, lambda condition: [".".join(name) for name in self.relations(condition)])
        for number, (self.stage, statements) in enumerate(stages):
            self.define(statements)
            self.run_stage(["strict", *([others[number % len(others)]] if self.is_sample else others)])
        for what, count in sorted(self.counts.items()):
            print(what, count, file=sys.stderr)


Sweep([int(port) for port in sys.argv[1:5]], int(sys.argv[5]), sys.argv[6] == "sample").run()
