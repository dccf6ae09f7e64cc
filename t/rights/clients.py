"""A session for each protocol of a gateway. execute() returns rows or raises Refused, and sets `changes`."""

import base64
import http.client
import io
import json
import socket
import time

import psycopg2


class Refused(Exception):
    """Has the SQLSTATE and the message."""


class Pg:
    def __init__(self, port, role, database=""):
        self.connection = psycopg2.connect(host="127.0.0.1", port=port, user=role, dbname=database or "postgres")
        self.connection.autocommit = True

    def execute(self, sql):
        try:
            with self.connection.cursor() as cursor:
                if sql.startswith("COPY"):
                    self.copied = io.StringIO()
                    return cursor.copy_expert(sql, self.copied)
                cursor.execute(sql)
                self.changes = cursor.rowcount
                return cursor.description and cursor.fetchall()
        except psycopg2.Error as error:
            raise Refused(error.pgcode, str(error)) from error

    def close(self):
        self.connection.close()


class Rpc:
    def __init__(self, port, role):
        self.stream = socket.create_connection(("127.0.0.1", port)).makefile("rwb")
        self.call("login", role)

    def read(self):
        """One value of MessagePack, of the kinds that these answers have."""
        tag = self.stream.read(1)[0]
        if tag < 0x80 or tag in (0xC0, 0xC2, 0xC3):
            return {0xC0: None, 0xC2: False, 0xC3: True}.get(tag, tag)
        if tag < 0x90:
            return {self.read(): self.read() for _ in range(tag & 15)}
        if tag < 0xA0 or tag == 0xDC:
            return [self.read() for _ in range(tag & 15 if tag < 0xA0 else self.number(2))]
        if tag < 0xC0 or tag in (0xD9, 0xDA):
            return self.stream.read(tag & 31 if tag < 0xC0 else self.number(tag - 0xD8)).decode()
        return tag - 256 if tag >= 0xE0 else self.number(1 << (tag & 3))

    def number(self, size):
        return int.from_bytes(self.stream.read(size), "big")

    def call(self, method, argument):
        method, argument = (b"\xda" + len(text).to_bytes(2, "big") + text.encode("ascii") for text in (method, argument))
        self.stream.write(b"\x94\x00\x01" + method + b"\x91" + argument)
        self.stream.flush()
        _, _, error, result = self.read()
        if error:
            raise Refused(error["sqlstate"], error["message"])
        return result

    def execute(self, sql):
        result = self.call("execute", sql)
        self.changes = result["changes"]
        return result["rows"]

    def close(self):
        self.stream.close()


class Http:
    def __init__(self, port, role):
        self.connection = http.client.HTTPConnection("127.0.0.1", port)
        self.headers = {"Authorization": "Basic " + base64.b64encode(f"{role}:".encode()).decode()}
        self.baton, self.used = None, time.monotonic()

    def call(self, request):
        if time.monotonic() - self.used > 5:  # the gateway closes an idle connection, and keeps its stream
            self.connection.close()
        self.used = time.monotonic()
        body = json.dumps({"baton": self.baton, "requests": [request]}).encode()
        self.connection.request("POST", "/v2/pipeline", body, self.headers)
        answer = json.load(self.connection.getresponse())
        self.baton = answer["baton"]
        return answer["results"][0]

    def execute(self, sql):
        result = self.call({"type": "execute", "stmt": {"sql": sql}})
        if "error" in result:
            raise Refused(result["error"]["sqlstate"], result["error"]["message"])
        self.changes = result["response"]["result"]["affected_row_count"]
        return [[cell.get("value") for cell in row] for row in result["response"]["result"]["rows"]]

    def close(self):
        self.call({"type": "close"})
        self.connection.close()
