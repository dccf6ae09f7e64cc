"""The values with which functions.py calls functions, operators and casts."""

SET_UP = """
CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad');
CREATE TYPE pair AS (a int, b text);
CREATE TABLE item (id int PRIMARY KEY, name text);
CREATE SEQUENCE counter
"""

TEXTS = ["ab", "", "a", "Hello, World ", "é b_a%", "12"]
DOCUMENTS = ['{"a": 1, "b": "fat cats"}', '[1, "a", [2.50, null]]', '{"ab": {"a": [true]}, "a": null}', '"a"', "2", '[{"a": 3}]']

OF_TYPE = {
    "aclitem": ["ddb=r/ddb", "=rw/ddb"],
    "_aclitem": ["{ddb=r/ddb}"],
    "bit": ["1011", "0010", "1", "000111000"],
    "bool": ["t", "f"],
    "box": ["(2,2),(0,0)", "(5,4),(1,1)"],
    "bpchar": ["ab  ", "ab", "", "B"],
    "bytea": ["ab", "", "\\x00ff61", "a"],
    "char": ["a", "B", "c"],
    "_char": ["{a}", "{b,d}"],
    "cid": ["1", "7"],
    "cidr": ["10.1.0.0/16", "10.0.0.0/8", "2001:db8::/32"],
    "circle": ["<(0,0),2>", "<(3,4),1>"],
    "date": ["2024-02-29", "1999-12-31", "2024-03-10", "infinity"],
    "daterange": ["[2024-01-01,2024-03-01)", "empty", "(2024-02-01,)"],
    "datemultirange": ["{[2024-01-01,2024-03-01),[2025-01-01,)}", "{}"],
    "float4": ["1.5", "0", "-2.25", "0.1", "NaN"],
    "_float4": ["{0.1,0.2,0.5,1}"],
    "float8": ["0.5", "0", "-2.5", "30", "1", "NaN", "Infinity"],
    "_float8": ["{0.25,0.5,1}", "{}"],
    "inet": ["10.1.2.3", "10.1.2.3/16", "192.168.0.255/24", "2001:db8::1/64"],
    "int2": ["2", "0", "-3", "1", "7"],
    "int2vector": ["1 2"],
    "int4": ["2", "1", "0", "-3", "7"],
    "_int4": ["{1,2,7}", "{}", "{2,NULL,2}", "{{1,2},{3,4}}", "{2}"],
    "int4range": ["[1,5)", "empty", "[5,9)", "(,3)", "[2,3)"],
    "_int4range": ['{"[1,5)","[7,9)"}', "{}"],
    "int4multirange": ["{[1,3),[5,9)}", "{}", "{(,2),[3,5)}", "{[9,)}"],
    "int8": ["2", "1", "0", "-3", "40"],
    "_int8": ["{2,7}"],
    "int8range": ["[1,5000000000)", "empty"],
    "interval": ["1 day 02:03:04.5", "0", "-1 year 2 mons", "90 minutes", "35 days"],
    "json": DOCUMENTS,
    "jsonb": DOCUMENTS,
    "jsonpath": ["$.a", "$[*] ? (@ > 0)", "$.a == 1", "strict $.b.type()"],
    "line": ["{1,-1,0}", "{0,1,2}"],
    "lseg": ["[(0,0),(3,4)]", "[(1,0),(1,5)]"],
    "macaddr": ["08:00:2b:01:02:03", "ff:00:00:0a:00:01"],
    "macaddr8": ["08:00:2b:ff:fe:01:02:03", "ff:00:00:0a:00:01:02:03"],
    "money": ["12.34", "0", "-1000.50"],
    "mood": ["fine", "sad", "glad"],
    "name": ["ab", "", "B"],
    "numeric": ["2.50", "0", "-3.125", "10", "1", "NaN"],
    "_numeric": ["{2.5,1.00}", "{}", "{NULL,10}"],
    "numrange": ["[1.0,2.50]", "(2.5,10)", "empty", "(,0]"],
    "nummultirange": ["{[1.0,2.5),(2.5,10]}", "{}", "{(,1)}"],
    "oid": ["23", "0", "25"],
    "oidvector": ["23 25", "16"],
    "pair": ["(1,a)", "(1,)", '(2,"b c")'],
    "path": ["[(0,0),(3,4)]", "((0,0),(1,0),(1,1))"],
    "pg_lsn": ["0/10", "1/A0"],
    "pg_snapshot": ["10:20:12,15"],
    "point": ["(1,1)", "(3,-4)"],
    "polygon": ["((0,0),(4,0),(0,4))"],
    "regclass": ["pg_class"],
    "regconfig": ["english", "simple"],
    "regdictionary": ["english_stem", "simple"],
    "regnamespace": ["pg_catalog"],
    "regtype": ["integer", "text"],
    "text": TEXTS,
    "_text": ["{a}", "{}", "{ab,a}", "{0}", "{a,NULL}"],
    "tid": ["(0,1)", "(2,3)"],
    "time": ["12:34:56.5", "00:00", "23:59:59"],
    "timestamp": ["2024-02-29 12:34:56.5", "1999-12-31", "2024-03-10 01:30", "infinity"],
    "timestamptz": ["2024-02-29 12:34:56.5+02", "1999-12-31 05:00+00", "2024-03-10 06:30+00", "-infinity"],
    "timetz": ["12:34:56.5+02", "10:34:56.5+00", "23:00-05:30"],
    "tsquery": ["cat", "fat & !rat", "fat <-> cat:* | a:B", ""],
    "tsrange": ["[2024-01-01,2024-03-01 12:00)", "empty"],
    "tstzrange": ["[2024-01-01 00:00+00,)", "empty"],
    "tsvector": ["fat:1A cat:2,5B a:3", "", "ab rat"],
    "txid_snapshot": ["10:20:12,15"],
    "uuid": ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "00000000-0000-0000-0000-000000000001"],
    "varbit": ["1011", "", "01"],
    "varchar": TEXTS,
    "xid": ["5", "7"],
    "xid8": ["12", "7"],
    "xml": ["<a>b</a>"],
}

# What the polymorphic types of one call stand for. The prefix any or anycompatible is left out.
INSTANCES = [
    {"": "int4", "element": "int4", "nonarray": "int4", "array": "_int4", "range": "int4range", "multirange": "int4multirange"},
    {
        "": "numeric",
        "element": "numeric",
        "nonarray": "date",
        "array": "_numeric",
        "range": "numrange",
        "multirange": "nummultirange",
    },
]

FLAGS = ["a", "i", "(a)(b)?", "Abab", "g"]
ENCODINGS = ["UTF8", "LATIN1"]

# Values that mean something to certain functions, by a pattern of their names and the type.
OF_FUNCTION = {
    ("date_part|extract|date_trunc", "text"): ["hour", "epoch", "month", "second", "week", "UTC"],
    ("timezone|make_timestamptz", "text"): ["UTC", "Asia/Kolkata", "PST"],
    ("timezone", "interval"): ["2 hours", "-05:30"],
    ("to_char", "text"): ["YYYY-MM-DD HH24:MI:SS", "FM990.00", "999"],
    ("to_date|to_timestamp|to_number", "text"): ["2024", "YYYY", "9999"],
    ("encode|decode", "text"): ["hex", "base64", "escape", "6162"],
    ("regexp_.*", "text"): FLAGS,
    ("convert.*|length|pg_char_to_encoding|to_ascii", "name"): ENCODINGS,
    ("pg_encoding_.*", "int4"): ["6", "8", "0", "99"],
    ("normalize|is_normalized", "text"): ["NFC", "NFD", "é"],
    (".*range", "text"): ["[]", "(]", "()", "x"],
    ("pg_size_bytes", "text"): ["1 kB", "2.5GB", "x"],
    ("ts_headline", "text"): ["MaxWords=5, MinWords=2", "StartSel=cat"],
    ("jsonb?_to_tsvector", "jsonb"): ['"all"', '["key", "numeric"]', '["string"]'],
    ("jsonb_set_lax", "text"): ["delete_key", "use_json_null", "return_target", "raise_exception"],
    ("to_reg.*", "text"): ["int4", "item", "public", "ddb", "nothing"],
    ("generate_series", "timestamp"): ["2024-02-29 12:00", "2024-03-11"],
    ("generate_series", "timestamptz"): ["2024-02-29 12:00+00", "2024-03-11 00:00+00"],
    ("array_fill", "_int4"): ["{2}", "{1}", "{1,1}", "{}"],
}
