"""Runs schedules of several sessions against servers that speak PostgreSQL's protocol.

Usage: run.py SCHEDULES ISOLATION DSN [DSN...]

Sessions are spread over the servers. A file has schedules, each after a line "== title", and lines before the first one that
run before each. A line is "SESSION: SQL => ANSWER":

    A: UPDATE t SET v = 1 => UPDATE 1      a command tag; rows as "1|a 2|b" or "no rows"; an SQLSTATE, and words of its message
    B: UPDATE t SET v = 2 => waits for A   the server must say so, in pg_stat_activity and pg_blocking_pids()
    A: COMMIT                              without an answer: any but an error
    B: => UPDATE 1                         the answer that B waited for
    B: SELECT f() => runs                  its answer is looked at later
    AB: => 40P01                           exactly one of them gets this error, and the other one none
    A: HEARD => one two                    the payloads of its notifications so far, or "nothing"; NOTICES: the same of notices

{A} is the process id of A. A title that ends in "[LEVEL]" is only run at that isolation level. Prints what differs.
"""

import io
import re
import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor

import psycopg2

WAIT_SECONDS = 30


class Session:
    def __init__(self, dsn: str, isolation: str) -> None:
        self.connection = psycopg2.connect(dsn)
        self.connection.autocommit = True
        self.thread = ThreadPoolExecutor(1)
        self.pid = self.ask("SELECT pg_backend_pid()")
        self.ask(f"SET default_transaction_isolation = '{isolation}'")
        self.pending: Future[str] = Future()

    def heard(self) -> str:
        """Notifications arrive in order, so one of its own ends the list."""
        self.ask(f"LISTEN last{self.pid}; NOTIFY last{self.pid}")
        heard, end = self.connection.notifies, time.monotonic() + WAIT_SECONDS
        while not (heard and heard[-1].channel.startswith("last")):
            if time.monotonic() > end:
                return "error none: its own notification is lost"
            time.sleep(0.02)
            self.connection.poll()
        self.connection.notifies = []
        return " ".join(one.payload for one in heard[:-1]) or "nothing"

    def ask(self, sql: str) -> str:
        if sql == "HEARD":
            return self.heard()
        if sql == "NOTICES":
            return " ".join(notice.split()[1] for notice in self.connection.notices) or "nothing"
        try:
            with self.connection.cursor() as cursor:
                if sql.startswith("COPY"):
                    cursor.copy_expert(sql, copied := io.StringIO())
                    return " ".join(copied.getvalue().split())
                cursor.execute(sql)
                if cursor.description is None:
                    return str(cursor.statusmessage)
                return " ".join("|".join(map(str, row)) for row in cursor.fetchall()) or "no rows"
        except psycopg2.Error as error:
            return f"error {error.pgcode} {' '.join(str(error).split())}"

    def answer(self) -> str:
        try:
            return self.pending.result(WAIT_SECONDS)
        except TimeoutError:
            return "error none: no answer"

    def close(self) -> None:
        if not self.connection.closed:
            self.connection.cancel()
        self.thread.shutdown()
        self.connection.close()


def fits(answer: str, expected: str) -> bool:
    if not answer.startswith("error "):
        return expected in ("", answer)
    state, _, words = expected.partition(" ")
    return state != "" and answer.startswith("error " + state) and words in answer


def watch(observer: Session, waiter: Session, holder: Session | None) -> str:
    """Until the server says that the waiter waits, for the holder if there is one; otherwise what happened instead."""
    blocked = f"{holder.pid} = ANY (pg_blocking_pids(pid))" if holder else "true"
    query = f"SELECT count(*) FROM pg_stat_activity WHERE pid = {waiter.pid} AND wait_event_type = 'Lock' AND {blocked}"
    end = time.monotonic() + WAIT_SECONDS
    while not waiter.pending.done() and time.monotonic() < end:
        if observer.ask(query) == "1":
            return ""
        time.sleep(0.02)
    return waiter.pending.result() if waiter.pending.done() else "it is not shown as waiting"


def run(lines: list[str], isolation: str, dsns: list[str]) -> str:
    """The first line that gets another answer, with that; empty: none."""
    sessions = {name: Session(dsns[i % len(dsns)], isolation) for i, name in enumerate("ABC")}
    observer = Session(dsns[0], "read committed")
    try:
        for line in lines:
            step, _, expected = (part.strip() for part in line.partition("=>"))
            names, _, sql = step.partition(":")
            session = sessions[names[0]]
            sql = re.sub(r"\{([ABC])\}", lambda found: sessions[found[1]].pid, sql.strip())
            if sql:
                session.pending = session.thread.submit(session.ask, sql)
            if expected.startswith("waits"):
                instead = watch(observer, session, sessions.get(expected[-1]))
            elif expected == "runs":
                continue
            else:
                first, *others = sorted((sessions[name].answer() for name in names), key=lambda one: not fits(one, expected))
                right = fits(first, expected) and all(fits(other, "") for other in others)
                instead = "" if right else " and ".join([first, *others])
            if instead:
                return f"{line}\n    but: {instead}"
        return ""
    finally:
        for session in [*sessions.values(), observer]:
            session.close()


def main(path: str, isolation: str, *dsns: str) -> int:
    with open(path, encoding="utf-8") as file:
        parts = [[line for line in part.splitlines() if line and line[0] != "#"] for part in file.read().split("\n== ")]
    failed = 0
    for title, *lines in parts[1:]:
        if title.endswith("]") and not title.endswith(f"[{isolation}]"):
            continue
        if differs := run(parts[0] + lines, isolation, list(dsns)):
            print(f"{title}:\n  {differs}", flush=True)
            failed += 1
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
