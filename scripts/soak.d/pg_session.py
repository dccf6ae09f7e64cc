"""A connection by PostgreSQL's protocol that notices a hanging statement, and the end of the run."""

import select

import psycopg2  # type: ignore
from harness import Fault, Harness, TryAgain
from model import Answer


class SqlError(TryAgain):
    def __init__(self, statement: str, code: str, message: str) -> None:
        super().__init__(f"{statement}: {' '.join(message.split())} [{code}]")
        self.code = code  # the SQLSTATE; 08006 for a lost connection


class PgSession:
    """Connects when it is first used, and again after close(). For one thread."""

    def __init__(self, harness: Harness, address: str, database: str = "ddb", options: str = "") -> None:
        self._harness, self._options = harness, options
        self._url = f"postgresql://soak@{address}/{database}?sslmode=disable&gssencmode=disable"
        self._connection: psycopg2.extensions.connection = None

    def run(self, statement: str) -> Answer:
        try:
            if self._connection is None:
                self._connection = psycopg2.connect(self._url, options=self._options, async_=True)
                self._wait("a login")
            cursor = self._connection.cursor()
            cursor.execute(statement)
            self._wait(statement)
            return sorted(cursor) if cursor.description else int(cursor.rowcount)
        except psycopg2.Error as error:
            failure = SqlError(statement, error.pgcode or "08006", str(error))
            raise Fault(str(failure)) if failure.code.startswith("XX") else failure

    def take_notices(self) -> list[str]:
        """Returns the notices since the last call."""
        if self._connection is None:
            return []
        try:
            self._connection.poll()  # psycopg2 keeps back those that follow the first result of a message
        except psycopg2.Error as error:
            raise SqlError("the notices", "08006", str(error))
        notices, self._connection.notices = self._connection.notices, []
        return [notice.strip() for notice in notices]

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None

    def _wait(self, what: str) -> None:
        since = self._harness.seconds()
        while (state := self._connection.poll()) != psycopg2.extensions.POLL_OK:
            poller = select.poll()
            poller.register(self._connection, select.POLLIN if state == psycopg2.extensions.POLL_READ else select.POLLOUT)
            while not poller.poll(500):
                self._harness.sleep(0)
                self._harness.check_patience(since, f"no answer to {what}")
