"""Loads a workload into running servers and compares their queries.

scripts/speed starts the servers, calls this program and describes its output.
"""

import argparse
import datetime
import math
import re
import statistics
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import islice
from pathlib import Path

import helpdesk
import reports
import tpch
from engines import DATABASE_ERRORS, DUCKDB, DuckdbEngine, Engine, PgEngine, Row, Run, SqliteEngine, connect_postgresql
from sqlfile import Statement, read_statements

WORKLOADS = {"helpdesk": helpdesk.generate, "reports": reports.generate, "tpch": tpch.generate}
LOAD_BATCH_ROWS = 20_000
PEERS = ("pg", "sqlite")
COUNTS = ("rows", "examined", "requests", "trips")
TIMES = ("ddb_ms", "pg_ms", "sqlite_ms", "times_pg", "times_sqlite")
COLUMNS = ("query", "answer", *TIMES, *COUNTS, "gateway_mb", "first_ms", "duckdb_ms")


@dataclass
class Outcome:
    """What is known of one query. `milliseconds` has the engines that answered."""

    milliseconds: dict[str, float] = field(default_factory=dict)
    cells: dict[str, object] = field(default_factory=dict)


def same_value(ours: object, theirs: object) -> bool:
    """Compares exactly, but for floating-point sums and SQLite's dates as text."""
    numbers = (int, float, Decimal)
    if isinstance(ours, numbers) and isinstance(theirs, numbers):
        if isinstance(ours, float) or isinstance(theirs, float):
            return math.isclose(ours, theirs, rel_tol=1e-9, abs_tol=1e-6)
    if isinstance(ours, datetime.date) or isinstance(theirs, datetime.date):
        return str(ours) == str(theirs)
    return ours == theirs


def first_difference(ours: Sequence[Row], theirs: Sequence[Row]) -> str:
    """Returns an empty string for the same rows in the same order."""
    if len(ours) != len(theirs):
        return f"{len(ours)} rows instead of {len(theirs)}"
    for number, (our, their) in enumerate(zip(ours, theirs), 1):
        if len(our) != len(their) or not all(map(same_value, our, their)):
            return f"row {number} is {our} instead of {their}"
    return ""


def complain(message: str) -> None:
    print(f"speed: {message.splitlines()[0]}", file=sys.stderr)


def run_file(engines: Iterable[Engine], file_name: str) -> None:
    for engine in engines:
        for statement in filter(engine.supports, read_statements(file_name)):
            engine.execute(statement)


def load(engines: Mapping[str, Engine], workload: str, scale: float) -> None:
    """Gives all engines the same rows. ddb must do without ANALYZE."""
    run_file(engines.values(), f"{workload}-tables.sql")
    rows = WORKLOADS[workload](scale)
    while batch := list(islice(rows, LOAD_BATCH_ROWS)):
        tables = defaultdict(list)
        for table, row in batch:
            tables[table].append(row)
        for engine in engines.values():
            for table, table_rows in tables.items():
                engine.load(table, table_rows)
    run_file(engines.values(), f"{workload}-indexes.sql")
    for peer, command in zip(PEERS, ("VACUUM ANALYZE", "ANALYZE")):
        if peer in engines:
            engines[peer].cursor.execute(command)


def judge(name: str, answers: Mapping[str, list[Row]]) -> str:
    """Returns the `answer` column of a query that ddb has answered."""
    for peer, rows in answers.items():
        if difference := first_difference(answers["ddb"], rows):
            complain(f"{name}: ddb differs from {peer}: {difference}")
            return "differs"
    return "equal" if len(answers) > 1 else "unchecked"


def write(engines: Iterable[Engine], changes: Sequence[str]) -> None:
    for engine in engines if changes else ():
        for sql in ("BEGIN", *changes, "COMMIT"):
            engine.cursor.execute(sql)


def measure(
    engines: Mapping[str, Engine], query: Statement, rounds: int, limit: float, next_changes: Callable[[], list[str]] = list
) -> Outcome:
    """The sides take turns. Between two rounds, all get the same changes."""
    outcome = Outcome(cells={"query": query.name})
    runs: dict[str, list[Run]] = {side: [] for side, engine in engines.items() if engine.supports(query)}
    for number in range(rounds):
        if number > 0:
            write(engines.values(), next_changes())
        for side in list(runs):
            try:
                runs[side].append(engines[side].run(query, limit))
                if side == "ddb" and number == rounds - 1:
                    outcome.cells.update(engines[side].counts(query, 2 * limit))
                continue
            except TimeoutError:
                outcome.cells[f"{side}_ms"] = "timeout"
            except DATABASE_ERRORS as error:
                complain(f"{query.name} failed on {side}: {error}")
                outcome.cells[f"{side}_ms"] = "error"
            del runs[side]
    for side, done in runs.items():
        outcome.cells[f"{side}_ms"] = outcome.milliseconds[side] = statistics.median(run.milliseconds for run in done)
    outcome.cells["answer"] = "none"
    if "ddb" in runs:
        outcome.cells["first_ms"] = outcome.milliseconds["first"] = runs["ddb"][0].milliseconds
        outcome.cells["answer"] = judge(query.name, {side: done[-1].rows for side, done in runs.items() if side != "duckdb"})
    for peer in PEERS:
        for ours, theirs in paired_times([outcome], peer):
            outcome.cells[f"times_{peer}"] = ours / theirs
    return outcome


def paired_times(outcomes: Iterable[Outcome], peer: str) -> list[tuple[float, float]]:
    """Returns the times of ddb and a peer, for the queries that both have answered."""
    times = (outcome.milliseconds for outcome in outcomes)
    return [(ms["ddb"], ms[peer]) for ms in times if "ddb" in ms and ms.get(peer)]


def summarize(outcomes: Sequence[Outcome]) -> list[dict[str, object]]:
    """Returns the lines `sum` and `median`."""
    total: dict[str, object] = {"query": "sum"}
    median: dict[str, object] = {"query": "median"}
    for side in ("ddb", *PEERS, "first", "duckdb"):
        if pairs := paired_times(outcomes, side):
            ours, theirs = zip(*pairs)
            total[f"{side}_ms"] = sum(theirs)
            total[f"times_{side}"] = sum(ours) / sum(theirs)
            median[f"{side}_ms"] = statistics.median(theirs)
            median[f"times_{side}"] = statistics.median(a / b for a, b in pairs)
    return [total, median]


def take_peak_megabytes(pid: int) -> int:
    """Returns the highest resident size of a process since the previous call."""
    status = Path(f"/proc/{pid}/status").read_text()
    Path(f"/proc/{pid}/clear_refs").write_text("5")
    return int(status.partition("VmHWM:")[2].split()[0]) // 1024


def print_line(cells: Mapping[str, object], tsv: bool) -> None:
    values = (cells.get(column, "-") for column in COLUMNS)
    texts = [f"{v:.2f}" if isinstance(v, float) else str(v) for v in values]
    if tsv:
        print(*texts, sep="\t", flush=True)
        return
    padded = [text.rjust(max(len(name), 9)) for name, text in zip(COLUMNS, texts)]
    print(texts[0].ljust(20), *padded[1:], flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("workload", choices=WORKLOADS)
    add("--scale", type=float, required=True)
    add("--rounds", type=int, required=True)
    add("--seconds", type=float, required=True, help="the limit for each run")
    add("--writes", type=int, default=0, help="rows that change between two rounds of a report")
    add("--only", default="", help="a regular expression for names of queries")
    add("--ddb-port", type=int, required=True)
    add("--ddb-file", help="a file that ddb-sqlite has adopted, instead of the port")
    add("--ddb-pids", type=int, nargs="+", required=True)
    add("--gateway-pid", type=int, help="of a gateway that has a process of its own")
    add("--postgresql-port", type=int)
    add("--sqlite-file")
    add("--tsv", action="store_true")
    return parser.parse_args()


def connect(arguments: argparse.Namespace) -> dict[str, Engine]:
    engines: dict[str, Engine] = {}
    if arguments.ddb_file:
        engines["ddb"] = SqliteEngine(arguments.ddb_file, arguments.ddb_pids)
    else:
        engines["ddb"] = PgEngine(arguments.ddb_port, "ddb", arguments.ddb_pids)
    if arguments.postgresql_port:
        engines["pg"] = connect_postgresql(arguments.postgresql_port)
    if arguments.sqlite_file:
        engines["sqlite"] = SqliteEngine(arguments.sqlite_file)
    if DUCKDB and arguments.postgresql_port and arguments.workload != "helpdesk":
        engines["duckdb"] = DuckdbEngine()
    return engines


def main(arguments: argparse.Namespace) -> int:
    engines = connect(arguments)
    queries = [
        query
        for query in read_statements(f"{arguments.workload}-queries.sql")
        if re.search(arguments.only, query.name) and engines["ddb"].supports(query)
    ]
    if not queries:
        complain(f"--only {arguments.only} matches no query: see scripts/speed --help")
        return 64
    load(engines, arguments.workload, arguments.scale)
    if arguments.gateway_pid:
        take_peak_megabytes(arguments.gateway_pid)

    print_line(dict(zip(COLUMNS, COLUMNS)), arguments.tsv)
    outcomes = []
    changes = reports.changes(arguments.scale)
    for query in queries:
        outcome = measure(engines, query, arguments.rounds, arguments.seconds, lambda: list(islice(changes, arguments.writes)))
        if arguments.gateway_pid:
            outcome.cells["gateway_mb"] = take_peak_megabytes(arguments.gateway_pid)
        print_line(outcome.cells, arguments.tsv)
        outcomes.append(outcome)
    for line in summarize(outcomes):
        print_line(line, arguments.tsv)
    return int(any(o.cells["answer"] in ("differs", "none") for o in outcomes))


if __name__ == "__main__":
    try:
        sys.exit(main(parse_arguments()))
    except re.error as error:
        complain(f"--only takes a regular expression: {error}")
        sys.exit(64)
    except DATABASE_ERRORS as error:
        complain(f"cannot load the data: {error}")
        sys.exit(69)
