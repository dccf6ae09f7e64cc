"""A session whose statements run in sqlite_program.py."""

import json
import select
import signal
import subprocess
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from harness import Fault, Harness
from model import Answer
from pg_session import SqlError

# By the prefixes of SQLite's result codes. Any other is a fault.
SQLSTATES = {
    "SQLITE_CONSTRAINT": "23000",
    "SQLITE_BUSY": "40001",
    "SQLITE_IOERR": "40003",
    "SQLITE_CANTOPEN": "08001",
    "SQLITE_ERROR no such savepoint": "3B001",
}


class SqliteSession:
    """Starts the program when it is first used, and again after close(). Only send_signal() is for other threads."""

    def __init__(self, harness: Harness, file: str, launcher: Sequence[str] = ()) -> None:
        self._harness = harness
        self._command = [*launcher, sys.executable, "-IS", str(Path(__file__).with_name("sqlite_program.py")), file]
        self._process: subprocess.Popen[bytes] | None = None

    def run(self, statement: str) -> Answer:
        if self._process is None:
            self._process = subprocess.Popen(self._command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        reply = json.loads(self._exchange(self._process, statement))
        if "error" in reply:
            message = f"{reply['error']} {reply['message']}"
            for prefix, code in SQLSTATES.items():
                if message.startswith(prefix):
                    raise SqlError(statement, code, message)
            raise Fault(f"{statement}: {message}")
        return sorted(map(tuple, reply["answer"])) if isinstance(reply["answer"], list) else int(reply["answer"])

    def take_notices(self) -> list[str]:
        return []

    def send_signal(self, which: signal.Signals) -> None:
        if process := self._process:
            process.send_signal(which)

    def close(self) -> None:
        if process := self._process:
            self._process = None
            with process:
                process.kill()

    def _exchange(self, process: subprocess.Popen[bytes], statement: str) -> bytes:
        assert process.stdin and process.stdout
        with suppress(BrokenPipeError):
            process.stdin.write(f"{statement}\n".encode())
        since, line, poller = self._harness.seconds(), b"", select.poll()
        poller.register(process.stdout, select.POLLIN)
        while not line.endswith(b"\n"):
            while not poller.poll(500):
                self._harness.sleep(0)
                self._harness.check_patience(since, f"no answer to {statement}")
            if not (part := process.stdout.read(65536)):
                if process.wait() != -signal.SIGKILL:
                    raise Fault(f"a program for SQLite ended with status {process.returncode} in {statement}")
                raise SqlError(statement, "08006", "the program was killed")
            line += part
        return line
