"""What the wrappers need to know of a statement's text. A wrong guess does no harm: the peer refuses what comes of it."""

import re

NAME = r'(?:"[^"]+"|\w+)'
TOKEN = re.compile(
    r"""(?P<comment>--[^\n]*|/\*.*?\*/)|(?P<body>(?P<tag>\$\w*\$).*?(?P=tag)|[eE]'(?:[^'\\]|\\.|'')*'|[bBxX]'[^']*')"""
    r"""|(?P<string>'(?:[^']|'')*')|(?P<word>"(?:[^"]|"")*"|[^\W\d][\w$]*)|(?P<parameter>[$?]\d*)"""
    r"""|(?P<number>(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?\w*)|(?P<space>\s+)|(?P<sign>.)""",
    re.S,
)
CREATED_TABLE = re.compile(rf"\s*CREATE\s+(?:UNLOGGED\s+)?TABLE\s+(?:IF\s+NOT\s+EXISTS\s+)?((?:{NAME}\.)?{NAME})", re.I)
CHANGED_TABLE = re.compile(rf"\b(?:INSERT\s+INTO|DELETE\s+FROM|MERGE\s+INTO|(?<!DO )(?<!FOR )UPDATE)\s+({NAME})", re.I)
TYPES_OF_LITERALS = {"date", "time", "timestamp", "timestamptz", "interval", "numeric", "jsonb", "json", "text", "point"}
TYPES_WITH_MODIFIERS = {"numeric", "decimal", "char", "character", "varchar", "varying", "bit", "varbit", "time", "timestamp"}


def tokens(text):
    return [(found.lastgroup, found[0]) for found in TOKEN.finditer(text)]


def folded(name):
    return name[1:-1] if name.startswith('"') else name.lower()


def words(text):
    return [folded(token) for kind, token in tokens(text) if kind == "word"]


def verb(text):
    return re.match(r"[\s(]*(\w*)", text)[1].upper()


def is_several(text):
    return ";" in text and ("sign", ";") in tokens(text.rstrip("; \n"))


def is_query(text):
    return verb(text) in ("SELECT", "VALUES", "TABLE", "WITH") and not is_change(text) and "into" not in words(text)


def is_change(text):
    return verb(text) in ("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE") or bool(
        verb(text) == "WITH" and CHANGED_TABLE.search(text)
    )


def uses_rows(text):
    return (is_query(text) or is_change(text)) and not is_several(text)


def is_definition(text):
    return verb(text) in ("CREATE", "ALTER", "DROP", "GRANT", "REVOKE", "COMMENT", "REFRESH")


def is_setting(text):
    return verb(text) in ("SET", "RESET", "PREPARE", "DEALLOCATE") or (verb(text) == "PRAGMA" and "=" in text)


def has_order(text):
    """Whether it has an ORDER BY outside of all parentheses."""
    depth = 0
    for kind, token in tokens(text):
        depth += (token == "(") - (token == ")")
        if depth == 0 and kind == "word" and token.upper() == "ORDER":
            return True
    return False


def without_comments(text):
    return "".join(" " if kind == "comment" else token for kind, token in tokens(text)).rstrip("; \n")


def renamed(text, names):
    return "".join(names.get(folded(token), token) if kind == "word" else token for kind, token in tokens(text))


def lifted(text, mark):
    """The text with parameters in the place of its constants, and these. Equal ones share a parameter, as GROUP BY needs."""
    out, constants, before, in_keys, in_modifier, in_target = [], [], "", False, False, False
    for kind, token in tokens(text):
        if kind in ("space", "comment"):
            out.append(" ")
            continue
        word = token.lower()
        is_value = re.fullmatch(r"[\d.]{1,15}", token) and not in_modifier and not (in_keys and before in ("by", ","))
        in_target = word == "conflict" or (in_target and word != "do")
        if not in_target and (kind == "string" or (kind == "number" and is_value)):
            constants += [token] * (token not in constants)
            token = f"{mark}{constants.index(token) + 1}"
            if kind == "string" and before in TYPES_OF_LITERALS:
                while out.pop() == " ":
                    pass
                token = f"CAST({token} AS {before})"
        in_keys = word == "by" or (in_keys and word not in ("select", "limit", "from", "having", "values"))
        in_modifier = (word == "(" and before in TYPES_WITH_MODIFIERS) or (in_modifier and word != ")")
        out.append(token)
        before = word
    return "".join(out), constants


def unquoted(constant):
    return constant[1:-1].replace("''", "'")
