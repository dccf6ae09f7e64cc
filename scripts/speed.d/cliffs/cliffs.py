"""scripts/speed --cliffs: the processor time of an application's statements on ddb and on PostgreSQL, to find its worst pages."""

import argparse
import re
import statistics
import sys
from dataclasses import dataclass
from pathlib import Path

import psycopg2  # type: ignore

from engines import processor_seconds

HERE = Path(__file__).parent
NETWORK_MILLISECONDS = 0.2  # a client waits about so long in any case, so it is added to both sides
POSTGRESQL_SETTINGS = "SET jit = off; SET max_parallel_workers_per_gather = 0; SET random_page_cost = 1.1; SET work_mem = '32MB'"


@dataclass(frozen=True)
class Case:
    name: str
    text: str  # :round stands for the number of the round, from 0

    def statements(self, number: int) -> list[str]:
        """Each ends with a semicolon at the end of a line."""
        return [part for part in re.split(r";\n", self.text.replace(":round", str(number))) if part.strip()]


@dataclass(frozen=True)
class Outcome:
    answers: list[object]
    milliseconds: float
    error: str = ""


class Server:
    def __init__(self, port: int, database: str, pids: list[int], seconds: int) -> None:
        """Without pids, the process of the connection counts."""
        self.connection = psycopg2.connect(host="127.0.0.1", port=port, dbname=database, user="postgres")
        self.connection.autocommit = True
        self.cursor = self.connection.cursor()
        self.pids = pids or [self.connection.get_backend_pid()]
        self.seconds = seconds

    def load(self, scale: float) -> None:
        schema = (HERE / "freight-tables.sql").read_text()
        for statement in Case("", re.sub(r":rows\((\d+)\)", lambda n: str(int(int(n[1]) * scale)), schema)).statements(0):
            self.cursor.execute(statement)
        self.cursor.execute(f"SET statement_timeout = '{self.seconds}s'")

    def run(self, statements: list[str]) -> Outcome:
        answers: list[object] = []
        before = self._milliseconds()
        try:
            for statement in statements:
                self.cursor.execute(statement)
                answers.append(self.cursor.fetchall() if self.cursor.description else self.cursor.rowcount)
        except psycopg2.Error as error:
            spent = self._milliseconds() - before
            self.cursor.execute("ROLLBACK")
            return Outcome(answers, spent, str(error).splitlines()[0])
        return Outcome(answers, self._milliseconds() - before)

    def _milliseconds(self) -> float:
        return 1000 * sum(map(processor_seconds, self.pids))


def read_cases(only: str) -> list[Case]:
    blocks = re.findall(r"^-- name: (\S+)\n((?:(?!-- name: ).*\n)*)", (HERE / "freight-statements.sql").read_text(), re.MULTILINE)
    return [Case(name, text) for name, text in blocks if re.search(only, name)]


def measure(case: Case, ddb: Server, postgresql: Server, rounds: int) -> tuple[str, float, float]:
    """Returns whether the answers are equal, and both medians. The first round only warms up, unless it is slow."""
    ours: list[float] = []
    theirs: list[float] = []
    verdict = "equal"
    for number in range(rounds + 1):
        right, given = postgresql.run(case.statements(number)), ddb.run(case.statements(number))
        ours.append(given.milliseconds)
        theirs.append(right.milliseconds)
        if right.error or given.error or given.answers != right.answers:
            verdict = "FAILS" if right.error or given.error else "DIFFERS"
            print(f"speed: {case.name}: {right.error or given.error or 'the answers differ'}", file=sys.stderr)
        if verdict != "equal" or given.milliseconds > 2000:
            break
    return verdict, statistics.median(ours[1:] or ours), statistics.median(theirs[1:] or theirs)


def main() -> int:
    parser = argparse.ArgumentParser()
    for option in ("--ddb-port", "--postgresql-port", "--rounds", "--seconds"):
        parser.add_argument(option, type=int, required=True)
    parser.add_argument("--ddb-pids", type=int, nargs="+", required=True)
    parser.add_argument("--scale", type=float, required=True)
    parser.add_argument("--only", default="")
    parser.add_argument("--tsv", action="store_true")
    options = parser.parse_args()
    cases = read_cases(options.only)
    if not cases:
        print(f"speed: --only {options.only} matches no statement: see scripts/speed --help", file=sys.stderr)
        return 64
    ddb = Server(options.ddb_port, "ddb", options.ddb_pids, options.seconds)
    postgresql = Server(options.postgresql_port, "postgres", [], options.seconds)
    postgresql.cursor.execute(POSTGRESQL_SETTINGS)
    for server in (postgresql, ddb):
        server.load(options.scale)
    layout = "{}\t{}\t{}\t{}\t{}" if options.tsv else "{:28} {:8} {:>10} {:>14} {:>8}"
    print(layout.format("statement", "answer", "ddb_ms", "postgresql_ms", "ratio"), flush=True)
    ratios, faults = [], 0
    for case in cases:
        verdict, ours, theirs = measure(case, ddb, postgresql, options.rounds)
        ratios.append((ours + NETWORK_MILLISECONDS) / (theirs + NETWORK_MILLISECONDS))
        faults += verdict != "equal"
        print(layout.format(case.name, verdict, f"{ours:.2f}", f"{theirs:.2f}", f"{ratios[-1]:.1f}"), flush=True)
    print(layout.format("geometric mean", "", "", "", f"{statistics.geometric_mean(ratios):.2f}"))
    for bound in (5, 30):
        print(layout.format(f"above {bound}", "", "", "", sum(ratio > bound for ratio in ratios)))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
