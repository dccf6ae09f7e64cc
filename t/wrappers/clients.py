"""Sessions with ddb and its peers. Each sends one statement, and returns an Answer that does not depend on the door."""

import base64
import ctypes
import http.client
import json
import socket
from typing import NamedTuple

import msgpack
from psycopg import OperationalError, pq

LOST = "lost"  # the state of an Answer whose connection has ended


class Answer(NamedTuple):
    rows: tuple = ()
    count: int | None = None  # of changed rows
    state: str | None = None  # of an error; SQLite has no SQLSTATE, so a failure there is just "error"
    message: str = ""
    types: tuple = ()  # oids of the columns, or an empty tuple if there is no result

    def __str__(self):
        return f"ERROR {self.state} {self.message}" if self.state else f"{self.count=} {len(self.rows)} rows {self.rows}"


def decoded(value):
    return None if value is None else bytes(value).decode(errors="surrogateescape")


def encoded(text):
    return text.encode(errors="surrogateescape")


class PgClient:
    """PostgreSQL's protocol. Values stay in their text form."""

    def __init__(self, address):
        self.address = address
        self.connection = pq.PGconn.connect(address.encode())
        if self.connection.status != pq.ConnStatus.OK:
            raise ConnectionError(decoded(self.connection.error_message))
        self.notices = []
        self.connection.notice_handler = lambda notice: self.notices.append(
            decoded(notice.error_field(pq.DiagnosticField.MESSAGE_PRIMARY))
        )

    def close(self):
        self.connection.finish()

    @property
    def in_transaction(self):
        return self.connection.transaction_status in (pq.TransactionStatus.INTRANS, pq.TransactionStatus.INERROR)

    @property
    def is_aborted(self):
        return self.connection.transaction_status == pq.TransactionStatus.INERROR

    def send(self, text, parameters=None):
        """A parameter is its bytes, the oid of its type, and its format. The rows of a COPY follow the first line."""
        self.notices = []
        text, _, rows = text.partition(";\n") if text[:4].upper() == "COPY" else (text, "", "")
        try:
            if parameters is None:
                result = self.connection.exec_(encoded(text))
            else:
                result = self.connection.exec_params(encoded(text), *(list(zip(*parameters)) or [None]))
            if result.status in (pq.ExecStatus.COPY_IN, pq.ExecStatus.COPY_OUT):
                return self.copy(result.status, rows)
        except OperationalError as error:
            return Answer(state=LOST, message=str(error))
        return self.answer(result)

    def copy(self, direction, rows):
        lines = []
        if direction == pq.ExecStatus.COPY_IN:
            self.connection.put_copy_data(encoded(rows))
            self.connection.put_copy_end()
        else:
            while (line := self.connection.get_copy_data(0))[0] > 0:
                lines.append((decoded(line[1]),))
        answer = self.answer(self.connection.get_result())
        while self.connection.get_result() is not None:
            pass
        return answer._replace(rows=tuple(lines))

    def answer(self, result):
        if result.status == pq.ExecStatus.FATAL_ERROR:
            state = decoded(result.error_field(pq.DiagnosticField.SQLSTATE)) or LOST
            return Answer(state=state, message=decoded(result.error_message).split("\n")[0])
        columns = range(result.nfields)
        rows = tuple(tuple(decoded(result.get_value(row, column)) for column in columns) for row in range(result.ntuples))
        is_query = result.status == pq.ExecStatus.TUPLES_OK
        return Answer(rows, None if is_query else result.command_tuples, types=tuple(map(result.ftype, columns)))

    def parameter_types(self, text, declared):
        """Nothing if the statement is refused."""
        if self.connection.prepare(b"", encoded(text), declared).status != pq.ExecStatus.COMMAND_OK:
            return None
        described = self.connection.describe_prepared(b"")
        return [described.param_type(i) for i in range(described.nparams)]

    def binary_form(self, value, oid):
        result = self.connection.exec_params(b"SELECT $1", [value], [oid], result_format=pq.Format.BINARY)
        return bytes(result.get_value(0, 0)) if result.status == pq.ExecStatus.TUPLES_OK else None


def sqlite_answer(text, columns, rows, changes):
    """SQLite's count of changes is that of the last change, also after other statements."""
    counts = not columns and text.split(None, 1)[0].upper() in ("INSERT", "UPDATE", "DELETE", "REPLACE", "WITH")
    return Answer(tuple(tuple(map(repr, row)) for row in rows), changes if counts else None, types=(0,) * columns)


def sqlite_error(sqlstate, message):
    return Answer(state=sqlstate if sqlstate in ("0A000", "57014", "XX000", LOST) else "error", message=f"{sqlstate} {message}")


class RpcClient:
    """SQLite's dialect by ddb-rpc(5)."""

    def __init__(self, port, database, user):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.unpacker = msgpack.Unpacker(unicode_errors="surrogateescape")
        for method, argument in (("login", user), ("use", database), ("timeout", 60000)):
            if error := self.call(method, argument)[0]:
                raise ConnectionError(error["message"])

    def close(self):
        self.socket.close()

    def call(self, method, *arguments):
        try:
            self.socket.sendall(msgpack.packb([0, 1, method, arguments], unicode_errors="surrogateescape"))
            while (response := next(self.unpacker, None)) is None:
                self.unpacker.feed(self.socket.recv(1 << 16) or b"\xc1")  # no message begins with that byte
        except (OSError, ValueError) as error:
            return {"sqlstate": LOST, "message": repr(error)}, None
        return response[2:]

    def send(self, text, parameters=None):
        error, result = self.call("execute", text, parameters or [])
        if error:
            return sqlite_error(error["sqlstate"], error["message"])
        return sqlite_answer(text, len(result["columns"]), result["rows"], result["changes"])


class HttpClient:
    """SQLite's dialect by ddb-http(7), on one stream."""

    def __init__(self, port, database, user, password):
        self.connection = http.client.HTTPConnection("127.0.0.1", port)
        self.path = f"/{database}/v3/pipeline"
        self.headers = {"Authorization": f"Bearer {user}:{password}", "Statement-Timeout": "60000"}
        self.baton = None

    def close(self):
        self.request({"type": "close"})
        self.connection.close()

    def request(self, request):
        try:
            self.connection.request("POST", self.path, json.dumps({"baton": self.baton, "requests": [request]}), self.headers)
            body = json.load(self.connection.getresponse())
        except (OSError, http.client.HTTPException) as error:
            body = {"message": repr(error)}
        self.baton = body.get("baton")
        return body.get("results", [{"error": body}])[0]

    @staticmethod
    def value(typed):
        if typed["type"] == "blob":
            return base64.b64decode(typed["base64"] + "==")
        return {"integer": int, "float": float, "text": str, "null": lambda _: None}[typed["type"]](typed.get("value"))

    def send(self, text, parameters=None):
        kinds = {int: "integer", float: "float", str: "text"}
        arguments = [{"type": kinds[type(one)], "value": one if type(one) is float else str(one)} for one in parameters or []]
        said = self.request({"type": "execute", "stmt": {"sql": text, "args": arguments}})
        if "error" in said:
            return sqlite_error(said["error"].get("sqlstate", LOST), said["error"]["message"])
        result = said["response"]["result"]
        rows = [map(self.value, row) for row in result["rows"]]
        return sqlite_answer(text, len(result["cols"]), rows, result["affected_row_count"])


class SqliteClient:
    """A file of SQLite's. Python's own module could use only the system's library."""

    ROW, DONE, TRANSIENT = 100, 101, ctypes.c_void_p(-1)
    FP_DIGITS = 1023
    is_aborted = False

    def __init__(self, library, path):
        self.library = ctypes.CDLL(library)
        self.library.sqlite3_errmsg.restype = ctypes.c_char_p
        self.library.sqlite3_column_int64.restype = ctypes.c_int64
        self.library.sqlite3_column_double.restype = ctypes.c_double
        self.library.sqlite3_column_blob.restype = ctypes.c_void_p
        self.database = ctypes.c_void_p()
        self.library.sqlite3_open(path.encode(), ctypes.byref(self.database))
        self.library.sqlite3_db_config(self.database, self.FP_DIGITS, 15, None)  # as ddb does; older libraries have no choice
        self.send("PRAGMA synchronous = off")

    def close(self):
        self.library.sqlite3_close(self.database)

    @property
    def in_transaction(self):
        return not self.library.sqlite3_get_autocommit(self.database)

    def bind(self, statement, place, value):
        if isinstance(value, str):
            self.library.sqlite3_bind_text(statement, place, encoded(value), len(encoded(value)), self.TRANSIENT)
        elif isinstance(value, int):
            self.library.sqlite3_bind_int64(statement, place, ctypes.c_int64(value))
        else:
            self.library.sqlite3_bind_double(statement, place, ctypes.c_double(value))

    def value(self, statement, column):
        kind = self.library.sqlite3_column_type(statement, column)
        if kind in (1, 2):
            return (self.library.sqlite3_column_int64 if kind == 1 else self.library.sqlite3_column_double)(statement, column)
        start = self.library.sqlite3_column_blob(statement, column)
        held = ctypes.string_at(start, self.library.sqlite3_column_bytes(statement, column))
        return {3: decoded(held), 4: held, 5: None}[kind]

    def send(self, text, parameters=None):
        statement, rows, columns = ctypes.c_void_p(), [], 0
        status = self.library.sqlite3_prepare_v2(self.database, encoded(text), -1, ctypes.byref(statement), None)
        if status == 0:
            for place, value in enumerate(parameters or [], 1):
                self.bind(statement, place, value)
            while (status := self.library.sqlite3_step(statement)) == self.ROW:
                rows.append([self.value(statement, column) for column in range(self.library.sqlite3_column_count(statement))])
            columns = self.library.sqlite3_column_count(statement)
        message = decoded(self.library.sqlite3_errmsg(self.database))
        self.library.sqlite3_finalize(statement)
        if status != self.DONE:
            return sqlite_error("", message)
        return sqlite_answer(text, columns, rows, self.library.sqlite3_changes(self.database))
