"""Expressions of each type and volatility, and the places where an expression can stand."""

from typing import NamedTuple

SCHEMA = """
CREATE SCHEMA shop; CREATE SEQUENCE tick; CREATE ROLE reader; GRANT ALL ON SEQUENCE tick TO reader;
GRANT USAGE ON SCHEMA shop TO reader;
CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad');
CREATE TYPE pair AS (n numeric, s text);
CREATE DOMAIN shop.cents AS bigint CHECK (VALUE >= 0);
CREATE TYPE priced AS (price shop.cents);
CREATE FUNCTION shop.third(a numeric) RETURNS numeric IMMUTABLE LANGUAGE sql AS 'SELECT a / 3';
CREATE FUNCTION twice(a int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN 2 * a; END$$;
CREATE FUNCTION twice(a text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN a || a; END$$;
CREATE FUNCTION fee(a shop.cents) RETURNS shop.cents IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN a - 10; END$$;
CREATE VIEW rate AS SELECT 1.50 AS r; GRANT SELECT ON rate TO reader;
CREATE FUNCTION rated(a int) RETURNS numeric STABLE LANGUAGE sql AS 'SELECT a * r FROM rate';
CREATE FUNCTION drawn() RETURNS bigint VOLATILE LANGUAGE plpgsql AS $$BEGIN RETURN nextval('tick'); END$$;
"""
NEXT_TICK = "SELECT nextval('tick')"
SETTINGS = "SET search_path = public, shop; SET timezone = 'Pacific/Kiritimati'; SET app.tenant = '7'"

# The type of x; its value; an expression of x; the type of the result.
EXPRESSIONS = {
    "immutable": r"""
int2; -7; x / 2 + x % 2; int4
int4; 2147483647; x + 1; int4
int4; -2147483648; -x; int4
int4; 0; 1 / x; int4
int4; 5; x NOT BETWEEN 1 AND 4.5; bool
int4; 7; x / 2.0; numeric
int8; 9007199254740993; x > 9007199254740992.5; bool
numeric; 900; x <= 100; bool
numeric; 1.10; -x; numeric
numeric; 0.1; x + 0.2 = 0.3; bool
numeric; 2.5; x::int; int4
numeric(10,2); 900; x <= 1000.00 AND x IN (900.0, 1); bool
numeric(10,2); 1.5; x || '%'; text
numeric(30,10); 12345678901234567890.5; round(x); numeric
float4; 0.1; x = 0.1; bool
float8; 2.5; round(x) / 4; float8
float8; Infinity; x > 1e308; bool
bool; false; x::text; text
bool; true; x IS DISTINCT FROM NULL; bool
text; Ärger; lower(x); text
text; Abc; x LIKE 'a%' OR x NOT ILIKE 'a_C'; bool
text; a.b; x ~ '^a\.b$' AND x !~* 'C'; bool
text; abcdef; substr(x, -1, 4) || left(x, 2) || right(x, -4); text
text; 007; x = '7'; bool
text; */5; x || '/*'; text
text; a; md5(x)::uuid; uuid
text; 12x; x::int; int4
varchar(9); paid; x::text = ANY (ARRAY['new', 'paid']::text[]); bool
varchar(9); abcdef; x::varchar(3); varchar
char(4); a; x = 'a  ' AND length(x) = 1; bool
bytea; \x00ff; x || 'a'; bytea
uuid; A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11; x = 'a0eebc999c0b4ef8bb6d6bb9bd380a11'; bool
date; 2024-02-28; x + 2; date
date; 2024-02-28; x = timestamp '2024-02-28 00:00'; bool
time; 23:30; x + interval '1 hour'; time
timestamp; 2024-01-31 10:00; x + interval '1 month'; timestamp
timestamp; 2024-01-31 10:00:01.5; extract(second FROM x); numeric
timestamptz; 2024-05-01 00:00; x < '2024-04-30 12:00+00'; bool
timestamptz; 2024-05-01 00:00; x AT TIME ZONE 'UTC'; timestamp
interval; 24 hours; x = '1 day' AND x > '9 hours'; bool
jsonb; {"a": [1, 2.50]}; x -> 'a' ->> 1; text
jsonb; 1.0; jsonb_typeof(x) = 'number' AND x = '1'; bool
json; {"b": 1, "a": 2}; x::jsonb; jsonb
int4[]; {10,9}; x[1] > x[2] AND 9 = ANY (x) AND x > '{9}'; bool
text[]; {a,"b c"}; x || 'd'::text; text[]
int4range; [1,5]; x * '[3,9)'; int4range
inet; 10.0.0.9; x < '10.0.0.10' AND x << '10.0.0.0/8'; bool
mood; fine; x > 'sad' AND 'glad' > x AND x BETWEEN 'sad' AND 'fine'; bool
mood; sad; CASE x WHEN 'sad' THEN 'glad' ELSE x END; mood
mood; sad; greatest(x, 'fine'); mood
pair; (1.50,a); (x).n * 2; numeric
int4; 1; ROW(x, 'a b')::pair; pair
cents; 5; x - 10; int8
int4; 5; (x - 10)::cents; int8
int4; 1; third(x); numeric
int4; 21; twice(x) || twice(x::text); text
int8; 15; fee(x); int8
int8; 5; fee(x); int8
""",
    "stable": """
timestamptz; 2024-04-30 12:00+00; x::date; date
timestamp; 2024-05-01 00:00; x::timestamptz; timestamptz
timestamptz; 2024-04-30 12:00+00; to_char(x, 'DD HH24'); text
int4; 1; CURRENT_DATE + x - (now() AT TIME ZONE 'Pacific/Kiritimati')::date; int4
int4; 0; extract(microseconds FROM CURRENT_TIMESTAMP(0)) % 1000000 = x; bool
int4; 1; current_setting('app.tenant')::int + x; int4
text; glad; x::mood; mood
int4; 3; rated(x); numeric
int8[]; {1,-5}; cardinality(x::cents[]); int4
int8; -5; (ROW(x)::priced).price; int8
""",
    "volatile": """
int4; 10; nextval('tick') + x; int8
int4; 10; drawn() * 1.5 + x; numeric
int4; 1; CASE drawn() + x WHEN 1 THEN 'a' WHEN 2 THEN 'b' END; text
int4; 1; (drawn() - x)::cents; int8
int4; 1; coalesce(x, drawn()); int8
int4; 1; floor(random()) + x; float8
""",
}


class Place(NamedTuple):
    """The statements run beside t (id, x, r), which has one row with the value in x. The last one returns the answer.

    {e} is the expression, {holds} compares it with its value in a query, and {answer} is that value."""

    x: str
    statements: str
    volatilities: tuple[str, ...] = tuple(EXPRESSIONS)


NEW_ROW = "INSERT INTO u (x) VALUES ({value})"
FUNCTION = "CREATE FUNCTION f(x {type}) RETURNS {result} LANGUAGE "
TRIGGER = "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.r := %s; RETURN NEW; END$$\n"
FIRING = "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW %s EXECUTE FUNCTION f()\nUPDATE t SET id = 2 RETURNING r"
UPSERT = "INSERT INTO t VALUES (1, {value}) ON CONFLICT (id) DO UPDATE SET r = "
IMMUTABLE = ("immutable",)

PLACES = {
    "query": Place("x", "SELECT {e} FROM t"),
    "constant": Place("({value}::{type})", "SELECT {e}"),
    "where": Place("x", "SELECT {answer} FROM t WHERE {holds}"),
    "view": Place("x", "CREATE VIEW v AS SELECT {e} AS r FROM t\nSELECT coalesce(r, r) FROM v"),
    "table as": Place("x", "CREATE TABLE u AS SELECT {e} AS r FROM t\nTABLE u"),
    "default": Place("({value}::{type})", "CREATE TABLE u (x {type}, r {result} DEFAULT ({e}))\n" + NEW_ROW + " RETURNING r"),
    "set default": Place("({value}::{type})", "ALTER TABLE t ALTER r SET DEFAULT {e}\nUPDATE t SET r = DEFAULT RETURNING r"),
    "added column": Place("({value}::{type})", "ALTER TABLE t ADD n {result} DEFAULT ({e})\nSELECT n FROM t"),
    "check": Place("x", "CREATE TABLE u (x {type} CHECK ({holds}))\n" + NEW_ROW + " RETURNING {answer}"),
    "added check": Place("x", "ALTER TABLE t ADD CHECK ({holds})\nSELECT {answer}"),
    "domain cast": Place("VALUE", "CREATE DOMAIN d AS {type} CHECK ({holds})\nSELECT x::d FROM t\nSELECT {answer}"),
    "domain column": Place(
        "VALUE", "CREATE DOMAIN d AS {type} CHECK ({holds})\nCREATE TABLE u (x d)\n" + NEW_ROW + " RETURNING {answer}"
    ),
    "index": Place("x", "CREATE INDEX ON t (({e}))\nSELECT {e} FROM t WHERE ({e}) = {answer}", IMMUTABLE),
    "partial index": Place(
        "x",
        "CREATE UNIQUE INDEX ON t ((id / 9)) WHERE {holds}\nINSERT INTO t VALUES (2, {value}) ON CONFLICT DO NOTHING\n"
        "SELECT {answer} FROM t",
        IMMUTABLE,
    ),
    "generated": Place(
        "x", "CREATE TABLE u (x {type}, r {result} GENERATED ALWAYS AS ({e}) STORED)\n" + NEW_ROW + "\nSELECT r FROM u", IMMUTABLE
    ),
    "using": Place("x", "ALTER TABLE t ALTER x TYPE {result} USING {e}\nSELECT x FROM t"),
    "policy": Place(
        "x",
        "ALTER TABLE t ENABLE ROW LEVEL SECURITY\nCREATE POLICY p ON t USING ({holds})\nSET LOCAL ROLE reader\n"
        "SELECT {answer} FROM t",
    ),
    "when": Place("NEW.x", TRIGGER % "{answer}" + FIRING % "WHEN ({holds})"),
    "new": Place("NEW.x", TRIGGER % "{e}" + FIRING % ""),
    "variable": Place("v", FUNCTION + "plpgsql AS $$DECLARE v {type} := x; BEGIN RETURN {e}; END$$\nSELECT f(x) FROM t"),
    "sql function": Place("x", FUNCTION + "sql AS $$SELECT {e}$$\nSELECT f(x) FROM t"),
    "excluded": Place("excluded.x", UPSERT + "{e} RETURNING r"),
    "excluded where": Place("excluded.x", UPSERT + "{answer} WHERE {holds} RETURNING r"),
    "returning": Place("x", "INSERT INTO t VALUES (2, {value}) RETURNING {e}"),
    "text parameter": Place("$1", UPSERT + "{e} RETURNING r"),
    "binary parameter": Place("$1", UPSERT + "{e} RETURNING r"),
    "fragments": Place("x", "SELECT r FROM (SELECT {e} AS r, count(*) FROM t GROUP BY 1) AS g"),
}
