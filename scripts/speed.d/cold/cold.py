"""scripts/speed --cold: a table far larger than memory, on ddb and then on PostgreSQL."""

import argparse
import contextlib
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from event_rows import ROW_BYTES, Rows
from machine import MB, Cgroups, Machine
from scale import print_rows
from scenario import STEPS, Scenario, Step
from sides import Ddb, Postgresql, Side
from steady_client import ERRORS, first_line
from step_meter import measure
from verdicts import Outcome, verdicts

# The default and the least value of each.
NUMBERS = {
    "size": (6000, 1),
    "memory": (600, 64),
    "gateway-memory": (300, 64),
    "iops": (3000, 2),
    "bandwidth": (125, 1),
    "nodes": (3, 1),
    "range-size": (256, 1),
    "inserts": (60, 1),
    "seconds": (900, 1),
    "settle": (35, 0),
    "rate": (40, 1),
    "timeout": (7200, 1),
}


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        self.exit(os.EX_USAGE, f"speed: {message}: see scripts/speed --help\n")


def at_least(least: int) -> Callable[[str], int]:
    def number(text: str) -> int:
        if int(text) < least:
            raise argparse.ArgumentTypeError(f"takes a number from {least} on")
        return int(text)

    return number


def choose_steps(pattern: str) -> list[Step]:
    """Adds those that they need. Empty if none matches."""
    names = {step.name for step in STEPS if re.search(pattern, step.name)}
    needed = names | {"load"} | ({"backup"} if "restore" in names else set()) | ({"drop"} if "reclaim" in names else set())
    steps: list[Step] = []
    for step in STEPS:
        if names and step.name in needed:
            if not step.client and steps[-1].client:
                steps.append(Step("settle", lambda it: it.side.settle(), client=()))
            steps.append(step)
            if step.name == "insert":
                steps.append(Step("flush", lambda it: it.side.settle(), client=()))
    return steps


def parse_options() -> argparse.Namespace:
    parser = Parser(add_help=False, allow_abbrev=False)
    for name, (default, least) in NUMBERS.items():
        parser.add_argument(f"--{name}", type=at_least(least), default=default)
    for name in ("cold", "alone", "unlimited", "tsv"):
        parser.add_argument(f"--{name}", action="store_true")
    for name in ("programs", "postgresql", "logs"):
        parser.add_argument(f"--{name}", type=lambda text: Path(text).resolve())
    parser.add_argument("--rows", choices=("text", "random", "both"), default="both")
    parser.add_argument("--only", default="")
    options = parser.parse_args()
    options.steps = []
    with contextlib.suppress(re.error):
        options.steps = choose_steps(options.only)
    if not options.steps:
        parser.error(f"--only {options.only} matches no step")
    for program in ("ddb-oracle", "ddb-node", "ddb-route", "ddb-split", "ddb-backup"):
        if not (options.programs / program).exists():
            parser.exit(os.EX_UNAVAILABLE, f"speed: no {options.programs / program}: run make first\n")
    if not options.alone and not (options.postgresql / "initdb").exists():
        parser.exit(os.EX_UNAVAILABLE, "speed: no PostgreSQL server here: apt-get install postgresql, or give --alone\n")
    return options


def start_side(undo: contextlib.ExitStack, kind: type[Side], options: argparse.Namespace, label: str) -> Side:
    directory = Path(undo.enter_context(tempfile.TemporaryDirectory()))
    directory.chmod(0o755)  # for PostgreSQL, which does not run as root
    after_servers = undo.enter_context(contextlib.ExitStack())
    cgroups = None if options.unlimited else Cgroups(after_servers, directory, options.iops, options.bandwidth * MB)
    programs = options.programs if kind is Ddb else options.postgresql
    side = kind(options, programs, directory / kind.name, lambda name, size: cgroups.make(name, size) if cgroups else Machine())

    def keep_logs() -> None:
        for log in [*side.directory.glob("*.err"), *side.directory.glob("upkeep.out")]:
            shutil.copy(log, options.logs / f"{kind.name}-{label}-{log.name}")

    if options.logs:
        options.logs.mkdir(parents=True, exist_ok=True)
        undo.callback(keep_logs)
    undo.callback(side.close)
    side.start()
    side.look()
    return side


def run_steps(side: Side, rows: Rows, steps: list[Step], outcome: Outcome) -> None:
    """Goes on after a failed step, if the table and all servers are there."""
    scenario, outcome.copies = Scenario(side, rows), side.copies
    for step in steps:
        if step.only_ddb and not isinstance(side, Ddb):
            continue
        result = outcome.steps[step.name] = measure(scenario, step)
        print(f"speed: {side.name} {step.name}:", *(f"{name}={cell}" for name, cell in result.cells().items()), file=sys.stderr)
        outcome.killed, outcome.oversized_seconds = side.killed(), side.ranges.longest_oversized
        outcome.largest_range = side.ranges.largest_bytes / side.ranges.target_bytes or None
        if outcome.killed or not result.has_ended or (result.error and step.name == "load"):
            return
        if step.name in ("settle", "flush"):
            outcome.base_bytes[step.name] = side.base_bytes()
            outcome.disk_per_csv = side.disk_bytes() / (scenario.least()[0] * len(rows.csv(range(1000))) / 1000)


def benchmark(options: argparse.Namespace, outcomes: dict[str, dict[str, Outcome]]) -> None:
    """One side at a time, so that the disk needs room for one."""
    for label in ("text", "random") if options.rows == "both" else (options.rows,):
        steps = options.steps
        if outcomes:  # the second kind of rows is only for the counts of I/O
            steps = [step for step in steps if not step.client or step.name in ("load", "index")]
            if all(step.client for step in steps):
                return
        rows = Rows(options.size * MB // ROW_BYTES, label == "text")
        outcomes[label] = {"ddb": Outcome(), "postgresql": Outcome()}
        kinds: list[type[Side]] = [Ddb] if options.alone else [Ddb, Postgresql]
        for kind in kinds:
            with contextlib.ExitStack() as undo:
                run_steps(start_side(undo, kind, options, label), rows, steps, outcomes[label][kind.name])


def report(options: argparse.Namespace, outcomes: dict[str, dict[str, Outcome]]) -> bool:
    """Returns whether all holds that must."""
    steps, figures = [], []
    for label, sides in outcomes.items():
        for step in options.steps:
            for name, outcome in sides.items():
                if step.name in outcome.steps:
                    steps.append({"kind": label, "step": step.name, "side": name, **outcome.steps[step.name].cells()})
        if sides["ddb"].steps:
            figures += [{"kind": label, **row} for row in verdicts(sides["ddb"], sides["postgresql"], options, label == "text")]
    if figures:
        print_rows(steps, options.tsv)
        print()
        print_rows(figures, options.tsv)
    return all(row["verdict"] != "FAILS" for row in figures)


def end_by_signal(number: int, _frame: object) -> None:
    """A second signal must not interrupt the removal of servers and cgroups."""
    signal.signal(number, signal.SIG_IGN)
    sys.exit(128 + number)


def main() -> int:
    options = parse_options()
    for name in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[name]
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, end_by_signal)
    outcomes: dict[str, dict[str, Outcome]] = {}
    try:
        benchmark(options, outcomes)
    except ERRORS as error:
        print(f"speed: {first_line(error)}", file=sys.stderr)
        return os.EX_UNAVAILABLE
    finally:
        holds = report(options, outcomes)
    return 0 if holds else 1


if __name__ == "__main__":
    sys.exit(main())
