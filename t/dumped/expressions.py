"""Random expressions over columns of many types, and the places where a schema stores them.

In a template, <int> is an expression of that type, and each <T> has one type that is chosen for the template.
"""

import random
import re
from dataclasses import dataclass

PRELUDE = """
CREATE SCHEMA shop;
CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad');
CREATE TYPE shop.size AS ENUM ('s', 'm', 'l');
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 * 2';
CREATE FUNCTION shop.marked(text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1 || ''!''; END';
CREATE FUNCTION skip_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
"""

# For each type: its declaration, and the texts of its values.
TYPES = {
    "int": ("int", ["0", "1", "2", "7", "-5"]),
    "big": ("bigint", ["0", "2", "-1", "5000000000"]),
    "numeric": ("numeric(8,2)", ["0.1", "0.10", "2", "12.5", "-3.25"]),
    "real": ("real", ["0.1", "0.5", "2", "-3.5", "Infinity"]),
    "float": ("float8", ["0.1", "0.5", "2", "-3.5", "-Infinity"]),
    "bool": ("bool", ["true", "false"]),
    "text": ("text", ["", "a", "B", "ab", "a ", "é", "it's", "*/"]),
    "varchar": ("varchar(5)", ["a", "B", "ab", "a ", "EUR"]),
    "char": ("char(3)", ["a", "B", "ab", "a ", "EUR"]),
    "bytes": ('text COLLATE "C"', ["a", "B", "ab", "é"]),
    "swedish": ('text COLLATE "sv-x-icu"', ["a", "B", "z", "ä"]),
    "caseless": ("text COLLATE caseless", ["a", "A", "B", "b"]),
    "bit": ("bit(2)", ["00", "01", "10"]),
    "varbit": ("varbit(4)", ["0", "01", "101"]),
    "bytea": ("bytea", ["\\x", "\\x01", "ab"]),
    "uuid": ("uuid", ["00000000-0000-0000-0000-000000000001", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"]),
    "mood": ("mood", ["sad", "ok", "glad"]),
    "size": ("shop.size", ["s", "m", "l"]),
    "date": ("date", ["2031-01-31", "2032-02-29", "1999-12-31", "Feb 1 2031"]),
    "time": ("time", ["00:00", "09:30", "23:59:59.5"]),
    "stamp": ("timestamp", ["2031-01-31", "2031-01-31 09:30", "1999-12-31 23:59:59.5"]),
    "moment": ("timestamptz", ["2031-01-31", "2031-01-31 00:00+00", "2031-01-30 23:30+00", "infinity"]),
    "interval": ("interval", ["2 days", "48 hours", "1 mon", "-90 minutes"]),
    "ints": ("int[]", ["{}", "{1}", "{1,2}", "{2,NULL}"]),
    "texts": ("text[]", ["{}", "{a}", "{a,B}"]),
    "chars": ("char(3)[]", ["{}", "{EUR}", "{USD,EUR}"]),
    "jsonb": ("jsonb", ['{"a": 1}', '{"a":"B"}', "[1, 2]", "1.0", '"a"']),
    "range": ("int4range", ["empty", "[1,3)", "[2,7]"]),
}
COLLATED = ["bytes", "swedish", "caseless"]
NUMBERS = ["int", "big", "numeric", "real", "float"]

# <'T> is a literal without a type, and <.T> a column.
ANY = (
    "coalesce(<T>, <T>); coalesce(<.T>, <'T>); nullif(<T>, <T>); nullif(<.T>, <'T>); greatest(<T>, <T>); least(<.T>, <'T>); "
    "CASE WHEN <bool> THEN <T> ELSE <T> END; CASE <int> WHEN <int> THEN <T> END; CASE WHEN <bool> THEN <.T> ELSE <'T> END"
)
COMPARISONS = (
    "<T> = <T>; <T> < <T>; <T> != <T>; <.T> >= <'T>; <.T> < <'T>; <'T> < <.T>; <.T> = <'T>; <T> <> <'T>; <T> IS NULL; "
    "<T> IS DISTINCT FROM <T>; <.T> IS NOT DISTINCT FROM <'T>; <T> BETWEEN <T> AND <T>; <.T> NOT BETWEEN <'T> AND <'T>; "
    "<.T> BETWEEN SYMMETRIC <'T> AND <'T>; <T> IN (<T>, <T>); <.T> IN (<'T>, <'T>); <T> NOT IN (<'T>, <'T>); <.T> IN (<'T>); "
    "<.T> IN (<'T>, NULL); <.T> = ANY (ARRAY[<T>, <T>]); (<T>, <int>) > (<T>, <int>); <.T>::text = <'T>"
)
TEMPLATES = {
    "bool": "<bool> AND <bool>; <bool> OR <bool>; NOT <bool>; <bool> IS NOT TRUE; <text> LIKE 'a%'; <char> LIKE 'a  '; "
    "<varchar> NOT LIKE '_'; <text> ILIKE 'b'; <text> LIKE 'a!%' ESCAPE '!'; <text> LIKE '[%'; <text> SIMILAR TO '(a|B)%'; "
    "<varchar> ~ '^a'; <char> !~ 'a $'; <text> ~* 'b'; <varchar> = <char>; <text> = <char>; <varchar> < <text>; "
    '<text> < \'a\' COLLATE "C"; <text> COLLATE "sv-x-icu" > <text>; <text> = <text> COLLATE caseless; <int> < <numeric>; '
    "<real> = <float>; <date> < <stamp>; <int> = ANY (<ints>); <int> <> ALL ('{1,2}'); <ints> @> <ints>; <texts> && <texts>; "
    "jsonb_path_exists(<jsonb>, '$.a ? (@ > 0)'); <jsonb> @? '$.a'; <texts><@<texts>; "
    "(<texts>)[1:<int>] = <texts>; <.ints>[<.int>] = 1; "
    "<jsonb> ? 'a'; <jsonb> @> <jsonb>; <range> @> <int>; <range> && <range>; <int>::bool; starts_with(<text>, 'a')",
    "int": "<int> + <int>; <int> - <int>; <int> * <int>; <int> / 2; <int> % 3; - <int>; abs(<int>); "
    "@<int>; <int>#<int>; <int> & 3; <bool>::int; "
    "length(<text>); char_length(<char>); octet_length(<char>); length(<bytea>); length(<varbit>); <date> - <date>; "
    "cardinality(<ints>); (<ints>)[1]; CAST(<numeric> AS int); <bit>::int; position('b' IN <text>); twice(<int>); lower(<range>)",
    "big": "<big> + <int>; <int>::bigint; <big> / 2",
    "numeric": "<numeric> + <numeric>; <numeric> * 2; round(<numeric> / 3, 2); <int>::numeric / 2; abs(<numeric>); "
    "extract(year FROM <date>); <numeric>::numeric(5,1)",
    "real": "<real> + <real>; abs(<real>); <int>::real",
    "float": "<float> * 2; <int>::float8 / 2; <real>::float8; floor(<float>)",
    "text": "<text> || <text>; <varchar> || 'x'; <char> || ' x'; 'n' || <int> + 1; lower(<text>); upper(<varchar>); "
    "trim(<text>); trim(LEADING 'a' FROM <text>); rtrim(<text>, 'b'); "
    "substr(<text>, 2); substring(<varchar> FROM 1 FOR 1); left(<text>, 1); "
    "replace(<text>, 'a', 'b'); md5(<text>); CAST(<int> AS text); <bool>::text; <char>::text; <varchar>::text; <uuid>::text; "
    "<numeric>::text; <jsonb> ->> 'a'; jsonb_typeof(<jsonb>); (<texts>)[1]; shop.marked(<varchar>); <text> COLLATE \"C\"",
    "varchar": "<text>::varchar(1); <char>::varchar",
    "char": "<text>::char(2); CAST(<varchar> AS char); <varchar>::bpchar; coalesce(<char>, <varchar>)",
    "bytes": "trim(<.bytes>); upper(<.bytes>)",
    "swedish": "trim(<.swedish>); <.swedish> || 'a'",
    "caseless": "trim(<.caseless>); lower(<.caseless>); <.text> COLLATE caseless",
    "bit": "<bit> & <bit>; ~ <bit>; <int>::bit(2)",
    "varbit": "<bit> || <bit>; <bit>::varbit",
    "bytea": "<bytea> || <bytea>; <.bytea> || 'a'; substr(<bytea>, 1, 1)",
    "date": "<date> + <int>; <stamp>::date; date(<stamp>)",
    "time": "<time> + <interval>; <stamp>::time",
    "stamp": "<stamp> + <interval>; <date>::timestamp; <date> + <time>; date_trunc('month', <stamp>); "
    "<moment> AT TIME ZONE 'UTC'",
    "moment": "<stamp> AT TIME ZONE 'Asia/Tokyo'",
    "interval": "<interval> * 2; <interval> - <interval>; <stamp> - <stamp>",
    "ints": "ARRAY[<int>, <int>]; <ints> || <int>; <.ints> || '{7}'; (<ints>)[1:1]",
    "texts": "ARRAY[<text>]; <texts> || <texts>; <texts> || <.text>; string_to_array(<text>, 'a')",
    "jsonb": "<jsonb> -> 'a'; <jsonb> || <jsonb>; <.jsonb> || '[3]'; <jsonb> #> '{a}'",
    "range": "int4range(<int>, 300); int4range(-300, <bool>::int, '[]'); <range> * <range>",
}
ROWS = 6


@dataclass
class Place:
    """In a definition, {t} is the table, {columns} those that the expression reads, and {x} the expression."""

    definition: str
    is_condition: bool = True
    row: str = ""  # what stands before the name of a column


TABLE = "CREATE TABLE {t} (id int{columns})"
PLACES = {
    "check": Place("CREATE TABLE {t} (id int{columns}, CHECK ({x}))"),
    "added check": Place(TABLE + "; ALTER TABLE {t} ADD CHECK ({x})"),
    "domain": Place("CREATE DOMAIN {t}_d AS {first_type} CHECK ({x}); CREATE TABLE {t} (id int, {first} {t}_d)"),
    "default": Place("CREATE TABLE {t} (id int, made {type} DEFAULT ({x}))", False),
    "later default": Place("CREATE TABLE {t} (id int, made {type}); ALTER TABLE {t} ALTER made SET DEFAULT {x}", False),
    "generated": Place("CREATE TABLE {t} (id int{columns}, made {type} GENERATED ALWAYS AS ({x}) STORED)", False),
    "index key": Place(TABLE + "; CREATE UNIQUE INDEX ON {t} (({x}))", False),
    "index predicate": Place(TABLE + "; CREATE UNIQUE INDEX ON {t} ((id % 1)) WHERE {x}"),
    "exclusion key": Place("CREATE TABLE {t} (id int{columns}, EXCLUDE (({x}) WITH =))", False),
    "exclusion predicate": Place("CREATE TABLE {t} (id int{columns}, zero int DEFAULT 0, EXCLUDE (zero WITH =) WHERE ({x}))"),
    "partition key": Place(TABLE + " PARTITION BY LIST (({x})); CREATE TABLE {t}_p PARTITION OF {t} FOR VALUES IN (true)"),
    "policy": Place(TABLE + "; ALTER TABLE {t} ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON {t} USING (true) WITH CHECK ({x})"),
    "trigger": Place(
        TABLE + "; CREATE TRIGGER g BEFORE INSERT ON {t} FOR EACH ROW WHEN ({x}) EXECUTE FUNCTION skip_row()", row="NEW."
    ),
}


def quoted(text):
    return "'" + text.replace("'", "''") + "'"


class Case:
    """One expression in one place of its own table, and rows that try it."""

    def __init__(self, seed, number):
        self.random = random.Random(f"{seed} {number}")
        self.choose = self.random.choice
        self.table = f"t{number}"
        self.place_name = list(PLACES)[number % len(PLACES)]
        self.place = PLACES[self.place_name]
        self.readable = [] if "default" in self.place_name else list(TYPES)
        if self.place_name == "domain":
            # In PostgreSQL, VALUE has the collation of the base type and not of the domain.
            self.readable = [self.choose([kind for kind in TYPES if kind not in COLLATED])]
        self.kind = "bool" if self.place.is_condition or self.random.random() < 0.3 else self.choose(list(TYPES))
        self.columns = {}
        while True:
            self.text = self.operation(self.kind, self.choose([0, 0, 1, 2]))
            if self.columns or not self.readable:
                break
        self.rows = [[self.value(kind) for kind in self.columns.values()] for _ in range(ROWS if self.columns else 1)]

    def value(self, kind):
        return "NULL" if self.random.random() < 0.1 else quoted(self.choose(TYPES[kind][1]))

    def untyped(self, kind):
        text = self.choose(TYPES[kind][1])
        return text if kind in NUMBERS + ["bool"] and "Inf" not in text and self.random.random() < 0.8 else quoted(text)

    def constant(self, kind):
        declared, texts = TYPES[kind]
        text, name = quoted(self.choose(texts)), declared.split(" COLLATE")[0]
        if kind in ("int", "bool"):
            return f"({text[1:-1]})" if "-" in text else text[1:-1]
        return self.choose([f"{text}::{name}", f"CAST({text} AS {name})"])

    def column(self, kind):
        if kind not in self.readable:
            return self.constant(kind)
        name = f"c_{kind}{1 if len(self.readable) == 1 else self.choose([1, 1, 2])}"
        self.columns[name] = kind
        return "VALUE" if self.place_name == "domain" else self.place.row + name

    def operand(self, form, kind, depth):
        if form == "'":
            return self.untyped(kind)
        if form != "." and depth > 0 and self.random.random() < 0.6:
            return f"({self.operation(kind, depth - 1)})"
        return self.column(kind) if form == "." or self.random.random() < 0.75 else self.constant(kind)

    def operation(self, kind, depth):
        if kind == "bool" and self.random.random() < 0.6:
            template, own = self.choose(COMPARISONS.split("; ")), self.choose(self.readable or list(TYPES))
        else:
            template, own = self.choose((ANY if self.random.random() < 0.2 else TEMPLATES.get(kind, ANY)).split("; ")), kind
        return re.sub(r"<(['.]?)([a-zT]+)>", lambda one: self.operand(one[1], own if one[2] == "T" else one[2], depth), template)

    def definition(self):
        first, kind = next(iter(self.columns.items()), ("", "int"))
        columns = "".join(f", {name} {TYPES[kind][0]}" for name, kind in self.columns.items())
        declared = re.sub(r"^numeric.*", "numeric", TYPES[self.kind][0])
        return self.place.definition.format(
            t=self.table, columns=columns, x=self.text, type=declared, first=first, first_type=TYPES[kind][0]
        )

    def insert(self, number, key=None):
        return f"INSERT INTO {self.table} VALUES ({', '.join([str(key or number + 1)] + self.rows[number])})"
