"""A wrapper changes the setting of a script, and must change no answer. WRAPPERS, at the end, lists them."""

import ast
import copy
import re
import shlex
import shutil

import statements as sql
from clients import Answer, PgClient, encoded
from corpus import POSTGRESQL, SQLITE, TESTS
from lockstep import Fault, agree
from servers import tool
from thresholds import thresholds


class Wrapper:
    """Each pass has its own copy. `share` is the least part of the statements that must have been judged under it."""

    changes_rows = False
    leaves_gaps = False  # between automatic rowids
    refusal = None  # a pattern of the messages with which ddb refuses a statement because of it, if the SQLSTATE is not 0A000

    def __init__(self, name, share, *, only=None, needs=(), **options):
        self.name, self.share, self.needs = name, share, needs
        self.dialects = (only,) if only else (POSTGRESQL, SQLITE)
        self.tables = set()  # those that it has taken effect on
        self.__dict__.update(options)

    def fresh(self):
        return copy.deepcopy(self)

    def suits(self, script):
        return script.dialect in self.dialects

    def missing(self):
        """What this machine lacks for it."""

    def configure(self, run):
        """Before the database exists."""

    def open(self, run):
        """After the first connection."""

    def before(self, run, text, progress):
        """`progress` goes from 0 to 1 in the course of the script."""

    def omits(self, run, text):
        return False

    def rewrite(self, run, text):
        """Another text for the statement, or nothing."""

    def carries(self, run, text):
        """If so, carry(run, send, client, text) delivers the statement."""
        return False

    def affects(self, run, text):
        """Whether a statement counts although it is sent as it stands."""
        return bool(self.tables.intersection(sql.words(text)))

    def created(self, run, table):
        """After CREATE TABLE."""

    def after(self, run, text, outcome):
        """After each statement."""

    def close(self, run):
        """At the end of the pass."""


def own_name(table):
    return sql.folded(table.split(".")[-1])


def beside(table, suffix):
    return f'{table[:-1]}_{suffix}"' if table.endswith('"') else f"{table}_{suffix}"


class Setting(Wrapper):
    """Sets `fields` of the Lockstep."""

    def missing(self):
        library = self.fields.get("library")
        return library if library and not library.exists() else None

    def configure(self, run):
        run.__dict__.update(self.fields)

    def affects(self, run, text):
        return True


class OnEachTable(Wrapper):
    """Runs `steps` after each CREATE TABLE, and `first` before all. Both are by dialect."""

    first = {}

    def open(self, run):
        run.attempt(*self.first.get(POSTGRESQL if run.is_postgresql else SQLITE, ()))

    def created(self, run, table):
        steps = self.steps[POSTGRESQL if run.is_postgresql else SQLITE]
        steps = [step.format(table=table, name=re.sub(r"\W", "_", table)) for step in steps]
        if run.attempt(*steps):
            self.tables.add(own_name(table))


class SecondConnection(Wrapper):
    """Another session sends the definitions, after the first has read every relation."""

    other = None
    has_acted = False

    def before(self, run, text, progress):
        if not sql.is_definition(text) or run.peer.in_transaction or re.search(r"\b(TEMP|TEMPORARY|pg_temp)\b", text, re.I):
            return
        for relation in run.relations()[-12:]:
            run.ours.send(f"SELECT * FROM {relation} LIMIT 1")
            run.peer.send(f"SELECT * FROM {relation} LIMIT 1")
        self.other = run.ours, run.peer
        run.connect()

    def affects(self, run, text):
        return self.has_acted

    def after(self, run, text, outcome):
        if self.other:
            run.disconnect()
            (run.ours, run.peer), self.other, self.has_acted = self.other, None, True

    def close(self, run):
        self.after(run, "", None)


class Interlude(Wrapper):
    """Calls `act` once, when the script has set its tables up. Later sessions would lack temporary objects, so none is."""

    has_acted = False

    def open(self, run):
        self.moment = run.random.uniform(0.2, 0.5)

    def rewrite(self, run, text):
        permanent = re.sub(r"^(\s*CREATE\s+)TEMP(ORARY)?\s+", r"\1", text, flags=re.I)
        return permanent if permanent != text and not self.has_acted and "ON COMMIT" not in text.upper() else None

    def before(self, run, text, progress):
        if self.moment is None or progress < self.moment or run.peer.in_transaction:
            return
        self.moment = None
        run.disconnect()
        self.has_acted = self.act(run) is not False
        run.connect()
        if run.is_postgresql and not run.loaded_copy:
            self.align_sequences(run)

    @staticmethod
    def align_sequences(run):
        """A gateway takes numbers in blocks, so a sequence may skip some. It must never go back."""
        listing = (
            "SELECT format('%I.%I', schemaname, sequencename), last_value, sign(increment_by) FROM pg_sequences "
            "WHERE last_value IS NOT NULL AND NOT cycle"
        )
        ours = {name: last for name, last, _ in run.cluster.administer(listing, database=run.database)[0].rows}
        for name, last, direction in run.postgresql.administer(listing, database=run.database)[0].rows:
            if name in ours and (int(ours[name]) - int(last)) * int(direction) > 0:
                run.administer(f"SELECT setval($${name}$$, {last})")

    def affects(self, run, text):
        return self.has_acted


def require(complaint):
    if complaint:
        raise Fault(complaint)


def copy_by(command):
    """The command fills the database {copy} from {database}. PostgreSQL follows by a template."""

    def act(run):
        copy = run.database + "_copy"
        if run.is_postgresql:
            run.create_database(run.postgresql, copy, f"TEMPLATE {run.database}")
        run.create_database(run.cluster, copy, "" if command else f"TEMPLATE {run.database}")
        shutil.rmtree("backup", ignore_errors=True)
        require(command and tool(command.format(database=run.database, copy=copy)))
        run.database = copy

    return act


def pg_dump(into_postgresql):
    def reload(run, source, target, copy):
        # A dump has no locale, so whoever loads one chooses that of the original.
        query = "SELECT daticulocale FROM pg_database WHERE datname = current_database()"
        (locales,) = source.administer(query, database=run.database)
        ((locale,),) = locales.rows
        run.create_database(target, copy, f"TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE '{locale}'" if locale else "")
        addresses = shlex.quote(source.ports.address(run.database)), shlex.quote(target.ports.address(copy))
        return tool("pg_dump --file=dump.sql {} && psql -Xq -v ON_ERROR_STOP=1 --file=dump.sql {}".format(*addresses))

    def act(run):
        copy = run.database + "_copy"
        if reload(run, run.postgresql, run.postgresql, copy):
            return False
        if into_postgresql:
            run.loaded_copy = copy + "_of_ddb"
        require(reload(run, run.cluster, run.postgresql if into_postgresql else run.cluster, run.loaded_copy or copy))
        run.database = copy

    return act


def split(run):
    """A table with too few rows cannot be split."""
    tables = [shlex.quote(sql.folded(table)) for table in run.tables.values()][-8:]
    return None in [tool(f"ddb-split even --database {run.database} {table} 3") for table in tables]


class Placed(Wrapper):
    """Moves each table by a PRAGMA, which takes a superuser. It refuses some kinds of tables."""

    refusal = "is the tenant of table|a key of table .* takes"

    def created(self, run, table):
        for column in run.columns(table)[:2][-1:]:
            if run.administer(self.pragma.format(table=table, column=column, number=len(self.tables))):
                self.tables.add(own_name(table))


class Partition(Wrapper):
    """Each table is the only partition of another, which gets the changes of its columns."""

    def created(self, run, table):
        whole = beside(table, "whole")
        for column in run.columns(table)[:1]:
            parent = f"CREATE TABLE {whole} (LIKE {table} INCLUDING GENERATED) PARTITION BY RANGE ({column})"
            if run.attempt(f"DROP TABLE IF EXISTS {whole}", parent, f"ALTER TABLE {whole} ATTACH PARTITION {table} DEFAULT"):
                self.tables.add(own_name(table))

    def rewrite(self, run, text):
        if sql.CREATED_TABLE.match(text) and re.search(r"\bREFERENCES\b", text, re.I):  # ddb refuses one to a partition
            return re.sub(rf"\bREFERENCES\s+{sql.NAME}\s*(\([^)]*\))?", "", text, flags=re.I)
        found = re.match(rf"\s*ALTER\s+TABLE\s+({sql.NAME})\s+(ADD|DROP|RENAME|ALTER\b.*\bTYPE)\s+(\w+)", text, re.I | re.S)
        own = ("TO", "CONSTRAINT", "PRIMARY", "UNIQUE", "FOREIGN", "CHECK", "EXCLUDE")
        if found and own_name(found[1]) in self.tables and found[3].upper() not in own:
            return text[: found.start(1)] + beside(found[1], "whole") + text[found.end(1) :]


class Partitioned(Wrapper):
    """Each table keeps its rows in a default partition."""

    def rewrite(self, run, text):
        created = sql.CREATED_TABLE.match(text)
        if created and not sql.is_several(text) and (first := re.match(rf"\s*\(\s*({sql.NAME})", text[created.end() :])):
            partition = f"CREATE TABLE {beside(created[1], 'rest')} PARTITION OF {created[1]} DEFAULT"
            return f"{sql.without_comments(text)} PARTITION BY RANGE ({first[1]}); {partition}"

    def after(self, run, text, outcome):
        created = sql.CREATED_TABLE.match(text)
        if created and outcome.sent.endswith(" DEFAULT") and outcome.sent != text and not outcome.ours.state:
            self.tables.add(own_name(created[1]))


class BehindView(Wrapper):
    """Queries and changes name a view of the table. It makes way for what would be refused because of it."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.views = {}

    def definitions(self, run, table):
        return [f"CREATE VIEW {beside(table, 'view')} AS SELECT * FROM {table}"]

    def created(self, run, table):
        if run.attempt(*self.definitions(run, table)):
            self.views[own_name(table)] = beside(table.split(".")[-1], "view")

    def before(self, run, text, progress):
        self.hidden = [
            name for name in dict.fromkeys(sql.words(text)) if name in self.views and sql.verb(text) in ("ALTER", "DROP")
        ]
        for name in self.hidden:
            del self.views[name]
            run.attempt(f"DROP VIEW {beside(run.tables[name], 'view')}")

    def after(self, run, text, outcome):
        for name in self.hidden:
            if run.columns(run.tables[name]):
                self.created(run, run.tables[name])

    def rewrite(self, run, text):
        if sql.uses_rows(text) and (run.is_postgresql or sql.is_query(text)) and self.views.keys() & sql.words(text):
            return sql.renamed(text, self.views)


class BehindTriggers(BehindView):
    """The view computes each column, and INSTEAD OF triggers make its UPDATEs and DELETEs. An INSERT would lack the DEFAULTs."""

    def definitions(self, run, table):
        view, function, columns = beside(table, "view"), f"public.instead_{run.random.getrandbits(32)}", run.columns(table)
        computed = ", ".join(f"CASE WHEN length(current_user) > 0 THEN {name} END AS {name}" for name in columns)
        assigned = ", ".join(f"{name} = new.{name}" for name in columns)
        is_it = f"ROW({', '.join(f'one.{name}' for name in columns)})::text = old::text"
        body = f"""BEGIN
            IF tg_op = 'DELETE' THEN DELETE FROM {table} one WHERE {is_it}; RETURN old; END IF;
            UPDATE {table} one SET {assigned} WHERE {is_it}; RETURN new; END"""
        return [
            f"CREATE VIEW {view} AS SELECT {computed} FROM {table}",
            f"CREATE FUNCTION {function}() RETURNS trigger LANGUAGE plpgsql AS $body$ {body} $body$",
            f"CREATE TRIGGER instead INSTEAD OF UPDATE OR DELETE ON {view} FOR EACH ROW EXECUTE FUNCTION {function}()",
        ]

    def rewrite(self, run, text):
        return super().rewrite(run, text) if sql.verb(text) in ("UPDATE", "DELETE") or sql.is_query(text) else None


class Filled(Wrapper):
    """One table at a time has as many rows as a threshold, or one more or less. The peer, filled alike, has the answers."""

    changes_rows = True
    SIZE_MAX = 4096
    TURN = 25  # statements
    disabled = ""  # mechanisms

    def suits(self, script):
        """The recorded scripts draw numbers and random values, which further rows would change."""
        return not script.name.startswith("scripts/")

    def open(self, run):
        self.sizes = sorted({size + step for size in thresholds("rows") if 64 <= size <= self.SIZE_MAX for step in (-1, 0, 1)})
        run.settings.append(f"SET ddb.batches = {self.batches}" if run.is_postgresql else f"PRAGMA batches = {self.batches}")
        for client in (run.ours, run.peer):
            client.send(run.settings[-1])
        if self.disabled:
            run.settings.append(f"PRAGMA disabled_mechanisms = '{self.disabled}'")
            if (answer := run.ours.send(run.settings[-1])).state:
                raise Fault(f"{run.settings[-1]}: {answer}")
        self.table, self.undo, self.left = None, None, 0

    def before(self, run, text, progress):
        self.left -= 1
        keeps_rows = sql.uses_rows(text) or sql.verb(text) in ("BEGIN", "ANALYZE")
        if self.table and not run.peer.in_transaction and (self.left <= 0 or not keeps_rows):
            run.attempt(*self.undo)
            self.table = None
        named = run.named_tables(text) if sql.is_query(text) else []
        if not self.table and named and not run.peer.in_transaction:
            self.fill(run, run.random.choice(named))

    def literal(self, run, value):
        if not run.is_postgresql:
            value = ast.literal_eval(value.replace("inf", "9e999") if value.endswith("inf") else value)
        if isinstance(value, str):
            return "'" + value.replace("'", "''") + "'"
        return (
            "NULL" if value is None else f"x'{value.hex()}'" if isinstance(value, bytes) else str(value).replace("inf", "9e999")
        )

    def fill(self, run, name):
        """New rows repeat the old ones, but for their first column, by which they are removed again."""
        table = run.tables[name]
        columns = run.columns(table)
        query = f"SELECT {', '.join(columns)} FROM {table}"
        rows = run.ask_peer(query)
        if not rows or not columns or not agree(query, run.ours.send(query), Answer(rows)):
            return
        if not all(re.fullmatch(r"-?\d{1,3}", row[0] or "0") for row in rows):
            return
        rests = ["".join(", " + self.literal(run, value) for value in row[1:]) for row in rows]
        added = ", ".join(f"({1000 + i}{rests[i % len(rows)]})" for i in range(run.random.choice(self.sizes) - len(rows)))
        if run.attempt(
            f"INSERT INTO {table} ({', '.join(columns)}) VALUES {added}", *[f"ANALYZE {table}"] * (run.random.random() < 0.5)
        ):
            self.table, self.undo, self.left = name, [f"DELETE FROM {table} WHERE {columns[0]} >= 1000"], self.TURN
            self.compare_totals(run, table, columns)

    @staticmethod
    def compare_totals(run, table, columns):
        """Nodes compute only plain totals, which scripts seldom ask for."""
        for column in columns:
            for where in ("", f" WHERE {columns[0]} <> 1001"):
                query = f"SELECT {run.random.choice(['count', 'min', 'max', 'sum', 'sum'])}({column}) FROM {table}{where}"
                peers, ours = run.peer.send(query), run.ours.send(query)
                if not peers.state and not agree(query, ours, peers) and not run.depends_on_order(query, ours, peers):
                    raise Fault(f"{query}: ddb {ours}, peer {peers}")

    def omits(self, run, text):
        """A join of the large table with itself would take too long, and a change might meet a row twice."""
        if not self.table or not sql.uses_rows(text):
            return False
        words = sql.words(re.sub(rf"{sql.NAME}\.", "", text))
        is_simple = words[:2] == ["update", self.table] and "from" not in words or words[:3] == ["delete", "from", self.table]
        may_repeat = "recursive" in words or {sql.folded(name) for name in run.relations()}.difference(run.tables) & set(words)
        return bool(may_repeat) or words.count(self.table) > (sql.is_query(text) or is_simple)

    def affects(self, run, text):
        return self.table in sql.words(text)


class Parameters(Wrapper):
    """PostgreSQL tells the type and the binary form of each constant. Without ddb.strict, ddb infers some types otherwise."""

    def open(self, run):
        self.encoder = PgClient(run.postgresql.ports.address("postgres")) if run.is_postgresql else None

    def close(self, run):
        if getattr(self, "encoder", None):
            self.encoder.close()

    def carries(self, run, text):
        return sql.uses_rows(text) and 0 < len(sql.lifted(text, "$")[1]) < 1000

    def carry(self, run, send, client, text, parameters=None):
        if sql.verb(text) in ("FETCH", "CLOSE", "DO"):
            return send(client, text)
        text, constants = sql.lifted(text, "$" if run.is_postgresql else "?")
        if not run.is_postgresql:
            return send(
                client, text, [sql.unquoted(one) if one[0] == "'" else (float if "." in one else int)(one) for one in constants]
            )
        if client is run.peer:
            self.parameters = self.typed(run, text, constants)
        return send(client, text, self.parameters)

    @staticmethod
    def is_portable(oid):
        """The binary form of a user's type, a regclass and its like has numbers that hold only in PostgreSQL."""
        return 0 < oid < 10000 and oid not in (24, 2202, 2203, 2204, 2205, 2210, 3769, 4089, 4096)

    def typed(self, run, text, constants):
        values = [encoded(sql.unquoted(one) if one[0] == "'" else one) for one in constants]
        declared = [0 if one[0] == "'" else 1700 if "." in one else 23 if int(one) < 1 << 31 else 20 for one in constants]
        inferred = (self.binary and run.peer.parameter_types(text, declared)) or [0] * len(values)
        forms = [self.encoder.binary_form(value, oid) if self.is_portable(oid) else None for value, oid in zip(values, inferred)]
        return [
            (value, its, 0) if form is None else (form, oid, 1)
            for value, its, form, oid in zip(values, declared, forms, inferred)
        ]


class Cursor(Wrapper):
    def carries(self, run, text):
        return sql.is_query(text) and not sql.is_several(text)

    def carry(self, run, send, client, text, parameters=None):
        own_block = not client.in_transaction
        if own_block:
            client.send("BEGIN")
        answers = [send(client, f"DECLARE wrapping CURSOR FOR {text}", parameters)]
        answers += [client.send(step) for step in ("FETCH 2 FROM wrapping", "FETCH ALL FROM wrapping", "CLOSE wrapping")]
        if own_block:
            answers.append(client.send("COMMIT"))
        return next((one for one in answers if one.state), Answer(answers[1].rows + answers[2].rows))


def fields_of(record):
    fields = re.findall(r'[(,]("(?:[^"\\]|\\.|"")*"|[^,()"]*)', record, re.S)
    return tuple(re.sub(r'\\(.)|"(")', r"\1\2", one[1:-1], flags=re.S) if one[:1] == '"' else one or None for one in fields)


class InFunction(Wrapper):
    """PL/pgSQL runs the statement, and returns the text of each row, or else the count."""

    def carries(self, run, text):
        return sql.uses_rows(text)

    def carry(self, run, send, client, text, parameters=None):
        has_rows = sql.is_query(text) or "returning" in sql.words(text)
        text = sql.without_comments(text)
        if has_rows:
            body = f"FOR wrapped_row IN {text} LOOP RETURN NEXT wrapped_row::text; END LOOP"
        else:
            body = f"{text}; GET DIAGNOSTICS wrapped_count = ROW_COUNT; RETURN NEXT wrapped_count::text"
        answer = client.send(
            "CREATE OR REPLACE FUNCTION public.wrapping() RETURNS SETOF text LANGUAGE plpgsql AS "
            f"$wrapping$ DECLARE wrapped_row record; wrapped_count bigint; BEGIN {body}; END $wrapping$"
        )
        answer = answer if answer.state else send(client, "SELECT * FROM public.wrapping()", parameters)
        if answer.state:
            return answer
        return Answer(tuple(fields_of(row) for row, in answer.rows)) if has_rows else Answer(count=int(answer.rows[0][0]))


class InInlinedFunction(Wrapper):
    """A query is the body of a stable function in SQL, which the gateway puts in the place of its call."""

    def carries(self, run, text):
        return sql.is_query(text) and not {"insert", "update", "delete", "share", "into"}.intersection(sql.words(text))

    def carry(self, run, send, client, text, parameters=None):
        answer = client.send(
            "CREATE OR REPLACE FUNCTION public.wrapping_rows() RETURNS SETOF text LANGUAGE sql STABLE AS "
            f"$wrapping$ SELECT wrapped_row::text FROM ({sql.without_comments(text)}) wrapped_row $wrapping$"
        )
        answer = answer if answer.state else send(client, "SELECT * FROM public.wrapping_rows()", parameters)
        return answer if answer.state else Answer(tuple(fields_of(row) for row, in answer.rows))


class Uncommitted(Wrapper):
    """Neighbouring queries and changes share a transaction, which has rewritten each table that they name."""

    is_open = False

    def before(self, run, text, progress):
        if self.is_open and (not sql.uses_rows(text) or run.random.random() < 0.1):
            self.both(run, "COMMIT")
            self.is_open, self.tables = False, set()
        if sql.uses_rows(text) and not run.peer.in_transaction:
            self.both(run, "BEGIN")
            self.is_open, self.tables = True, set()
        for name in sorted(set(run.named_tables(text)) - self.tables) if self.is_open else ():
            for column in run.columns(run.tables[name])[-1:]:
                if run.attempt(f"UPDATE {run.tables[name]} SET {column} = {column}"):
                    self.tables.add(name)
        if self.is_open:
            self.both(run, "SAVEPOINT uncommitted")

    def after(self, run, text, outcome):
        if self.is_open and (outcome.ours.state or outcome.peers.state):
            self.both(run, "ROLLBACK TO uncommitted")

    @staticmethod
    def both(run, text):
        ours, peers = run.ours.send(text), run.peer.send(text)
        require(ours.state and not peers.state and f"{text}: {ours}")


class Locking(Wrapper):
    refusal = "a statement locks .* rows of this table at most"
    volatile_functions = frozenset()  # without ddb.strict, SKIP LOCKED runs them again

    def after(self, run, text, outcome):
        words = sql.words(text)
        if words[:1] == ["create"] and "function" in words[:4] and not {"stable", "immutable"}.intersection(words):
            self.volatile_functions |= {sql.words(text.partition("(")[0])[-1]}

    def rewrite(self, run, text):
        if sql.verb(text) in ("SELECT", "WITH") and sql.uses_rows(text) and sql.is_query(text) and run.named_tables(text):
            strength = run.random.choice(["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"])
            waits = [""] * 6 + [" NOWAIT"] + [" SKIP LOCKED"] * self.volatile_functions.isdisjoint(sql.words(text))
            return f"{sql.without_comments(text)} FOR {strength}{run.random.choice(waits)}"


def sqlite_in(folder):
    return {"library": TESTS.parent / "build" / folder / "lib/libsqlite3.so.0"}


POLICY = [
    "ALTER TABLE {table} ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
    "CREATE POLICY wrapping ON {table} USING (length(current_user) > 0)",
]
# Unless a schema has grants, ddb-dump leaves owners and rights out.
DUMP_AND_LOAD = (
    "ddb-route --database {database} -c 'GRANT USAGE ON SCHEMA public TO PUBLIC' && "
    "ddb-dump --database {database} | ddb-route --database {copy}"
)
BACKUP_AND_RESTORE = "ddb-backup full backup && ddb-backup restore --database {database} --as {copy} backup"
RULES = (
    "limits, null_order, extremes, expressions, conditions, semi_joins, join_keys, join_indexes, numeric_sums, "
    "batch_lookups, shared_loads"
)
IDLE_FUNCTION = "CREATE FUNCTION public.idle() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN coalesce(new, old); END $$"


def idle_triggers(moment):
    events = ("INSERT", "UPDATE", "DELETE")
    return {
        POSTGRESQL: [
            f"CREATE TRIGGER idle_{moment} {moment} {' OR '.join(events)} ON {{table}} "
            "FOR EACH ROW EXECUTE FUNCTION public.idle()"
        ],
        SQLITE: [
            f"CREATE TRIGGER idle_{{name}}_{moment}_{event} {moment} {event} ON {{table}} BEGIN SELECT 1; END" for event in events
        ],
    }


WRAPPERS = [
    Setting("strict", 0.5, only=POSTGRESQL, fields={"database_settings": ["ddb.strict = on"]}),
    Setting("owner", 0.5, fields={"user": "wrapped_owner"}),
    Setting("login", 0.5, needs=["owner"], fields={"wants_password": True}),
    OnEachTable("policy", 0.2, only=POSTGRESQL, needs=["owner"], steps={POSTGRESQL: POLICY}),
    OnEachTable("before-trigger", 0.2, first={POSTGRESQL: [IDLE_FUNCTION]}, steps=idle_triggers("BEFORE"), leaves_gaps=True),
    OnEachTable("after-trigger", 0.2, first={POSTGRESQL: [IDLE_FUNCTION]}, steps=idle_triggers("AFTER")),
    Interlude("pg_dump", 0.2, only=POSTGRESQL, act=pg_dump(into_postgresql=False)),
    Interlude("pg_dump-into-postgresql", 0.2, only=POSTGRESQL, act=pg_dump(into_postgresql=True)),
    Interlude("ddb-dump", 0.2, act=copy_by(DUMP_AND_LOAD)),
    Interlude("backup", 0.2, act=copy_by(BACKUP_AND_RESTORE), leaves_gaps=True),
    Interlude("template", 0.2, act=copy_by(None), leaves_gaps=True),
    Interlude("restart", 0.2, act=lambda run: run.cluster.restart()),
    Interlude("split", 0.2, act=split),
    SecondConnection("second-connection", 0.4),
    Partition("partition", 0.1, only=POSTGRESQL),
    Partitioned("partitioned", 0.1, only=POSTGRESQL),
    BehindView("view", 0.1),
    BehindTriggers("view-with-triggers", 0.05, only=POSTGRESQL),
    Placed("group", 0.2, pragma="PRAGMA group_tables = 'g{number}({table}.{column})'"),
    Placed("spread", 0.2, pragma="PRAGMA spread_tables = '{table}'"),
    Filled("filled", 0.01, batches="auto"),
    Filled("filled-without-batches", 0.01, batches="off"),
    Filled("filled-in-batches", 0.01, batches="force"),
    Filled("filled-without-rules", 0.01, batches="off", disabled=RULES),
    Locking("locking", 0.02, only=POSTGRESQL),
    Uncommitted("uncommitted", 0.1),
    Parameters("parameters", 0.15, needs=["strict"], binary=False),
    Parameters("binary-parameters", 0.15, only=POSTGRESQL, binary=True),
    Cursor("cursor", 0.2, only=POSTGRESQL),
    InFunction("function", 0.3, only=POSTGRESQL),
    InInlinedFunction("inlined-function", 0.2, only=POSTGRESQL),
    Setting("http", 0.5, only=SQLITE, fields={"by_http": True}),
    Setting("sqlite-of-debian-13", 0.5, fields=sqlite_in("trixie-sqlite")),
    Setting("pinned-sqlite", 0.5, fields=sqlite_in("sqlite")),
]
