"""The calls of functions whose answers depend on the schema, the session or the moment. functions.py runs them after SET_UP."""

import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass

ROLES = ["clerk", "reader", "stranger"]
SET_UP = """
CREATE ROLE clerk; CREATE ROLE reader; CREATE ROLE stranger; GRANT reader TO clerk;
CREATE SCHEMA shop; GRANT USAGE ON SCHEMA shop TO reader; GRANT CREATE ON DATABASE inventory TO clerk;
CREATE TABLE sale (id serial PRIMARY KEY, item int REFERENCES item, price numeric CHECK (price > 0));
CREATE INDEX by_price ON sale (price DESC, item);
CREATE VIEW cheap AS SELECT sale.id FROM sale;
CREATE MATERIALIZED VIEW kept AS SELECT item.id FROM item;
CREATE TABLE shop.hidden (id int);
CREATE TABLE whole (a int, b int) PARTITION BY LIST (a);
CREATE TABLE part PARTITION OF whole FOR VALUES IN (1) PARTITION BY RANGE (b);
CREATE TABLE leaf PARTITION OF part FOR VALUES FROM (0) TO (10);
CREATE TYPE shop.size AS ENUM ('s');
CREATE COLLATION plain (locale = 'C'); CREATE COLLATION shop.plain_too (locale = 'C');
CREATE FUNCTION twice(n int, m int DEFAULT 2) RETURNS int LANGUAGE sql AS 'SELECT n * m';
CREATE FUNCTION same(n int) RETURNS int LANGUAGE sql RETURN n;
CREATE FUNCTION shop.secret() RETURNS SETOF text LANGUAGE sql AS 'SELECT 1::text';
CREATE FUNCTION note_depth() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id = pg_trigger_depth(); RETURN NEW; END';
CREATE TRIGGER depth BEFORE INSERT ON shop.hidden FOR EACH ROW EXECUTE FUNCTION note_depth();
REVOKE EXECUTE ON FUNCTION twice FROM PUBLIC; GRANT EXECUTE ON FUNCTION twice TO reader;
GRANT SELECT ON item TO reader; GRANT INSERT ON item TO clerk WITH GRANT OPTION; GRANT UPDATE (price) ON sale TO clerk;
GRANT USAGE ON SEQUENCE counter TO clerk;
ALTER TABLE item ENABLE ROW LEVEL SECURITY;
COMMENT ON TABLE item IS 'goods'; COMMENT ON COLUMN item.name IS 'label'; COMMENT ON ROLE clerk IS 'sells'
"""


@dataclass
class Objects:
    """The values of one argument. A function takes them by name, or by the OID that `lookup` finds for a name."""

    lookup: str
    names: list[str]

    def written_as(self, declared: str) -> list[str]:
        if declared in ("text", "name"):
            return [f"'{name}'::{declared}" for name in self.names]
        return [f"({self.lookup.format(name)})::{declared}" for name in self.names]


def values(*texts: str) -> Objects:
    return Objects("'{}'", list(texts))


def relations(*names: str) -> Objects:
    return Objects("'{}'::regclass", list(names))


def listed(catalog: str, column: str, *names: str) -> Objects:
    return Objects(f"SELECT min(oid) FROM {catalog} WHERE {column} = '{{}}'", list(names))


def rights(*words: str) -> Objects:
    return values(*words, f"{words[0]} WITH GRANT OPTION", ", ".join(words), "unheard of")


ROLE = Objects("'{}'::regrole", ["ddb", *ROLES])
TABLE = relations("item", "sale")
RELATION = relations("item", "cheap", "kept", "counter", "by_price", "shop.hidden", "whole", "leaf", "pg_class")
PARTITION = relations("whole", "part", "leaf", "item")
COLUMN = Objects("array_position('{{id,item,price}}'::text[], '{}')", ["id", "price"])
FUNCTION = Objects("'{}'::regprocedure", ["twice(int, int)", "same(int)"])
ANY_FUNCTION = listed("pg_proc", "proname", "twice", "secret", "note_depth")
DATABASE = listed("pg_database", "datname", "inventory")
TABLESPACE = listed("pg_tablespace", "spcname", "pg_default")
PROCESS = Objects("{}", ["pg_backend_pid()"])
TRUTH, KEY, NO_PROCESS = values("false", "true"), values("7"), values("2147483647")

# The arguments behind the role, which may be left out.
PRIVILEGES = {
    "has_table_privilege": [TABLE, rights("INSERT", "SELECT", "UPDATE")],
    "has_any_column_privilege": [TABLE, rights("UPDATE", "SELECT")],
    "has_column_privilege": [relations("sale"), COLUMN, rights("UPDATE", "SELECT")],
    "has_sequence_privilege": [relations("counter", "sale_id_seq"), rights("USAGE", "UPDATE")],
    "has_function_privilege": [FUNCTION, rights("EXECUTE")],
    "has_schema_privilege": [Objects("'{}'::regnamespace", ["shop", "pg_catalog"]), rights("USAGE", "CREATE")],
    "has_database_privilege": [DATABASE, rights("CREATE", "CONNECT", "TEMP")],
    "has_type_privilege": [Objects("'{}'::regtype", ["mood"]), rights("USAGE")],
    "has_language_privilege": [listed("pg_language", "lanname", "plpgsql"), rights("USAGE")],
    "has_parameter_privilege": [values("work_mem", "session_replication_role"), rights("SET", "ALTER SYSTEM")],
    "pg_has_role": [Objects(ROLE.lookup, ROLES), values("MEMBER", "USAGE", "MEMBER WITH ADMIN OPTION", "unheard of")],
}

ANSWER = "SELECT {}"
AS_CLERK = "SET LOCAL ROLE clerk; SELECT {}"
# Tests whether the lock is held in the mode that the function's name says, and releases it.
HELD = "SELECT count(*), min(mode), pg_advisory_unlock_all()::text FROM pg_locks WHERE locktype = 'advisory'"
WITH_SCRATCH = "CREATE TEMPORARY TABLE IF NOT EXISTS scratch (id int); SELECT {}"
WITHOUT_SPACES = r"SELECT regexp_replace({}, '\s+', ' ', 'g')"

# A pattern of names, the arguments' values, and a query around the call. A function with fewer arguments takes the first ones.
# Where two servers cannot have the same answer, the query asks for a property that a constant would not have.
CASES: list[tuple[str, list[Objects], str]] = [
    ("row_security_active", [TABLE], AS_CLERK),
    ("row_security_active", [TABLE], ANSWER),
    ("pg_get_userbyid", [ROLE], ANSWER),
    # Definitions.
    ("col_description", [TABLE, values("1", "2")], ANSWER),
    ("obj_description", [TABLE, values("pg_class", "pg_proc")], ANSWER),
    ("shobj_description", [Objects(ROLE.lookup, ROLES), values("pg_authid")], ANSWER),
    ("pg_get_constraintdef", [listed("pg_constraint", "conname", "sale_pkey", "sale_item_fkey"), TRUTH], ANSWER),
    ("pg_get_function(def|_arguments|_identity_arguments|_result)", [ANY_FUNCTION], ANSWER),
    ("pg_get_function_sqlbody", [FUNCTION], ANSWER),
    ("pg_get_indexdef", [relations("by_price", "sale_pkey"), values("0", "1"), values("false")], ANSWER),
    ("pg_index_column_has_property", [relations("by_price"), values("1", "2"), values("asc", "desc")], ANSWER),
    ("pg_get_triggerdef", [listed("pg_trigger", "tgname", "depth"), TRUTH], ANSWER),
    ("pg_get_viewdef", [relations("cheap", "kept", "item"), values("1")], WITHOUT_SPACES),
    (
        "pg_get_ruledef",
        [Objects("SELECT oid FROM pg_rewrite WHERE ev_class = '{}'::regclass", ["cheap", "kept"]), TRUTH],
        WITHOUT_SPACES,
    ),
    ("pg_get_serial_sequence", [values("sale"), values("id", "price")], ANSWER),
    ("pg_get_partkeydef|pg_partition_(root|ancestors)", [PARTITION], "SELECT {}::text"),
    ("pg_partition_ancestors", [PARTITION], "SELECT relid::text FROM {}"),
    ("pg_partition_tree", [PARTITION], "SELECT relid::text, parentrelid::text, isleaf, level::int FROM {} ORDER BY 1"),
    ("pg_get_partition_constraintdef", [PARTITION], "SELECT {} LIKE '%(a = 1)%'"),
    ("pg_relation_is_publishable|pg_table_is_visible", [RELATION], ANSWER),
    ("pg_relation_is_publishable|pg_table_is_visible", [relations("scratch")], WITH_SCRATCH),
    ("pg_relation_is_publishable", [values("4000000000")], ANSWER),
    ("pg_relation_is_updatable", [relations("item", "cheap", "kept"), TRUTH], ANSWER),
    ("pg_column_is_updatable", [relations("item", "cheap", "kept"), values("1"), TRUTH], ANSWER),
    ("pg_type_is_visible", [Objects("'{}'::regtype", ["mood", "shop.size", "int"])], ANSWER),
    ("pg_function_is_visible", [ANY_FUNCTION], ANSWER),
    ("pg_collation_is_visible", [listed("pg_collation", "collname", "plain", "plain_too", "C")], ANSWER),
    ("pg_opclass_is_visible", [listed("pg_opclass", "opcname", "int4_ops")], ANSWER),
    ("pg_opfamily_is_visible", [listed("pg_opfamily", "opfname", "integer_ops")], ANSWER),
    ("pg_ts_config_is_visible", [listed("pg_ts_config", "cfgname", "english")], ANSWER),
    ("pg_collation_actual_version", [listed("pg_collation", "collname", "C")], ANSWER),
    ("pg_database_collation_actual_version", [DATABASE], ANSWER),
    ("pg_describe_object", [relations("pg_class"), TABLE, values("0")], ANSWER),
    ("pg_options_to_table", [values("{fillfactor=70}", "{}")], "SELECT * FROM {}"),
    ("pg_tablespace_location", [TABLESPACE], ANSWER),
    ("pg_(indexes|relation|table|total_relation)_size", [relations("cheap"), values("main")], ANSWER),
    ("pg_(indexes|relation|table|total_relation)_size", [values("4000000000"), values("main")], ANSWER),
    # Sequences.
    ("nextval", [relations("counter")], "SELECT setval('counter', 5); SELECT {0}, {0}"),
    ("currval|lastval", [relations("counter")], "SELECT setval('counter', 5); SELECT nextval('counter'); SELECT {}"),
    ("setval", [relations("counter"), KEY, TRUTH], "SELECT {}; SELECT nextval('counter')"),
    # The session.
    ("current_(database|query)|inet_(client|server)_addr|pg_is_in_recovery|pg_last_.*|pg_jit_available", [], ANSWER),
    ("inet_server_port", [], "SELECT {} = current_setting('test.server_port')::int"),
    ("inet_client_port", [], "SELECT {} = current_setting('test.client_port')::int"),
    ("version", [], "SELECT {} LIKE 'PostgreSQL 15.%'"),
    ("pg_backend_pid", [], "SELECT state FROM pg_stat_activity WHERE pid = {}"),
    ("pg_blocking_pids|pg_isolation_test_session_is_blocked", [PROCESS, values("{1}")], ANSWER),
    ("pg_notification_queue_usage", [], ANSWER),
    ("pg_(cancel|terminate)_backend", [NO_PROCESS, values("0")], ANSWER),
    ("pg_my_temp_schema", [], WITH_SCRATCH + " = relnamespace FROM pg_class WHERE relname = 'scratch'"),
    ("pg_is_other_temp_schema", [Objects("{}", ["pg_my_temp_schema()", "2200"])], WITH_SCRATCH),
    ("set_config", [values("application_name"), values("till"), TRUTH], "SELECT {}, current_setting('application_name')"),
    ("pg_listening_channels", [], "LISTEN news"),
    ("pg_listening_channels", [], ANSWER),
    ("pg_trigger_depth", [], "INSERT INTO shop.hidden VALUES (0) RETURNING id, {}"),
    ("pg_(try_)?advisory_(xact_)?lock(_shared)?", [KEY, KEY], "SELECT {}; " + HELD),
    ("pg_advisory_unlock(_shared)?", [KEY, KEY], "SELECT pg_advisory_lock(7), pg_advisory_lock_shared(7, 7); SELECT {}"),
    ("pg_advisory_unlock(_shared|_all)?", [KEY, KEY], "SELECT pg_advisory_lock(7), pg_advisory_lock(7, 7); SELECT {}; " + HELD),
    ("pg_get_keywords", [], "SELECT word, catcode::text, catdesc FROM {} WHERE word IN ('select', 'abort', 'left') ORDER BY 1"),
    ("pg_timezone_names", [], "SELECT * FROM {} WHERE name = 'Asia/Kolkata'"),
    ("pg_timezone_abbrevs", [], "SELECT * FROM {} WHERE abbrev = 'PST'"),
    ("pg_available_extensions", [], "SELECT name::text FROM {} WHERE name = 'plpgsql'"),
    ("pg_available_extension_versions", [], "SELECT name::text FROM {} WHERE name = 'plpgsql'"),
    ("pg_current_wal_lsn", [], "SELECT {} IS NULL"),
    ("pg_lsn", [KEY], "SELECT {}::text"),
    # Time and chance.
    ("now|transaction_timestamp", [], "SELECT pg_sleep(0.01); SELECT {0} = current_timestamp, {0} < clock_timestamp()"),
    ("statement_timestamp", [], "SELECT {} BETWEEN now() AND clock_timestamp()"),
    ("clock_timestamp|timeofday", [], "SELECT pg_sleep(0.01); SELECT {}::timestamptz >= now() + '10 ms'"),
    ("pg_sleep|pg_sleep_for", [values("0.01")], "SELECT {}; SELECT clock_timestamp() >= now() + '10 ms'"),
    ("pg_sleep_until", [Objects("now() + '{}'", ["20 ms"])], "SELECT {}; SELECT clock_timestamp() >= now() + '10 ms'"),
    (
        "pg_postmaster_start_time",
        [],
        "SELECT {} BETWEEN now() - interval '1 day' AND backend_start FROM pg_stat_activity WHERE pid = pg_backend_pid()",
    ),
    ("txid_current|pg_current_xact_id", [], "SELECT {0} = {0}, {0}::text::int8 > 2"),
    ("random", [], "SELECT count(DISTINCT x), min(x) >= 0, max(x) < 1 FROM (SELECT {} AS x FROM generate_series(1, 9)) t"),
    (
        "gen_random_uuid",
        [],
        "SELECT count(DISTINCT x), min(substr(x, 15, 1)) FROM (SELECT {}::text AS x FROM generate_series(1, 9)) t",
    ),
    (
        "setseed",
        [values("0.5")],
        "SELECT {0}; SELECT set_config('test.drawn', random()::text, true);"
        "SELECT {0}; SELECT random()::text = current_setting('test.drawn')",
    ),
]
for function, arguments in PRIVILEGES.items():
    CASES += [(function, [ROLE, *arguments], ANSWER), (function, arguments, AS_CLERK)]


def queries(name: str, types: list[str]) -> Iterator[str]:
    """Yields the queries for one signature, with each combination of the arguments' values."""
    if name == "age" and types != ["xid"]:
        yield f"SELECT age(current_date::{types[0]} - interval '3 days')"
    for pattern, arguments, query in CASES:
        fits = len(types) == len(arguments) if name in PRIVILEGES else len(types) <= len(arguments)
        if fits and re.fullmatch(pattern, name):
            for given in itertools.product(*map(Objects.written_as, arguments, types)):
                yield query.format(f'pg_catalog."{name}"({", ".join(given)})')
