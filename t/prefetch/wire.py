"""A client of PostgreSQL's protocol that sends a whole pipeline at once, and reads the answers later."""

import os
import socket
import struct
from collections.abc import Sequence

Statement = tuple[str, Sequence[object]]  # with $1 and so on, and their values


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + struct.pack("!i", len(body) + 4) + body


def with_literals(statement: Statement) -> str:
    text, values = statement
    for number in range(len(values), 0, -1):
        text = text.replace(f"${number}", repr(values[number - 1]))
    return text


class Client:
    """Connects to PGHOST and PGPORT. Answers are rows as "a|b", tags, "NOTICE text" and "ERROR sqlstate"."""

    def __init__(self) -> None:
        self._socket = socket.create_connection((os.environ["PGHOST"], int(os.environ["PGPORT"])), timeout=120)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self._socket.makefile("rb")
        self._socket.sendall(message(b"", b"\0\3\0\0user\0tester\0database\0ddb\0\0"))
        self.answers()

    def send_query(self, text: str) -> None:
        self._socket.sendall(message(b"Q", text.encode() + b"\0"))

    def send(self, form: str, statements: Sequence[Statement]) -> None:
        """`form`: "pipeline", "message" or "function", in which queries give their first column as a notice."""
        texts = [with_literals(one) for one in statements]
        if form == "message":
            return self.send_query("; ".join(texts))
        if form == "function":
            steps = [f"{text} INTO v; RAISE NOTICE '%', v;" if text.startswith("SELECT") else f"{text};" for text in texts]
            return self.send_query(f"DO $$ DECLARE v text; BEGIN {' '.join(steps)} END $$")
        out = b""
        for text, values in statements:
            given = b"".join(struct.pack("!i", len(str(value))) + str(value).encode() for value in values)
            out += message(b"P", b"\0" + text.encode() + b"\0\0\0")
            out += message(b"B", b"\0\0\0\0" + struct.pack("!h", len(values)) + given + b"\0\0") + message(b"E", b"\0" * 5)
        self._socket.sendall(out + message(b"S"))

    def answers(self) -> list[str]:
        """Up to the next ReadyForQuery."""
        out: list[str] = []
        while True:
            kind, size = struct.unpack("!ci", self._input.read(5))
            body = self._input.read(size - 4)
            if kind == b"Z":
                return out
            if kind == b"C":
                out.append(body[:-1].decode())
            elif kind in b"EN":
                fields = {field[:1]: field[1:] for field in body.decode().split("\0")}
                out.append(f"ERROR {fields['C']}" if kind == b"E" else f"NOTICE {fields['M']}")
            elif kind == b"D":
                cells, rest = [], body[2:]
                while rest:
                    end = 4 + max(0, struct.unpack("!i", rest[:4])[0])
                    cells.append(rest[4:end].decode())
                    rest = rest[end:]
                out.append("|".join(cells))

    def succeed(self) -> list[str]:
        answers = self.answers()
        assert not any(one.startswith("ERROR") for one in answers), answers
        return answers

    def run(self, text: str) -> list[str]:
        self.send_query(text)
        return self.succeed()
