"""Compares the measurements with what must hold, and with the aims."""

import argparse
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from scenario import LARGE_STATEMENT_ROWS, OVERSIZED_SECONDS
from step_meter import Measured

TIMED_STEPS = ("scan", "copy", "index", "update", "delete", "backup", "restore", "drop")


@dataclass
class Outcome:
    """Of one side with one kind of rows."""

    steps: dict[str, Measured] = field(default_factory=dict)
    copies: int = 1
    killed: int = 0
    oversized_seconds: float = 0
    largest_range: float | None = None  # in target sizes
    disk_per_csv: float | None = None
    base_bytes: dict[str, float] = field(default_factory=dict)  # after the steps settle and flush

    def __getitem__(self, step: str) -> Measured:
        """Empty if the step has not succeeded."""
        return self.steps[step] if step in self.steps and not self.steps[step].error else Measured()


def ratio(one: float | None, other: float | None) -> float | None:
    return one / other if one and other else None


def shown(number: float | None) -> str:
    return "-" if number is None else f"{number:.2f}".rstrip("0").rstrip(".")


def verdicts(ddb: Outcome, other: Outcome, options: argparse.Namespace, compressible: bool) -> Iterator[dict[str, str]]:
    def judge(name: str, figure: Callable[[Outcome], float | None], limit: str = "-", otherwise: str = "") -> dict[str, str]:
        """`otherwise` is the verdict beyond the limit; without one the figure is only reported."""
        value, verdict = figure(ddb), "-"
        if value is not None and otherwise:
            bound = float(limit[2:])
            verdict = "ok" if (value <= bound if limit.startswith("<=") else value >= bound) else otherwise
        theirs = figure(other) if other.steps else None
        return {"figure": name, "ddb": shown(value), "postgresql": shown(theirs), "limit": limit, "verdict": verdict}

    yield judge("failed steps", lambda it: sum(bool(step.error) for step in it.steps.values()), "<=0", "FAILS")
    yield judge("failed statements", lambda it: sum(len(step.client_errors) for step in it.steps.values()), "<=0", "FAILS")
    yield judge("elections", lambda it: sum(step.elections for step in it.steps.values()), "<=0", "FAILS")
    yield judge("killed processes", lambda it: it.killed, "<=0", "FAILS")
    yield judge("seconds of a range above twice its size", lambda it: it.oversized_seconds, f"<={OVERSIZED_SECONDS}", "FAILS")
    yield judge("largest range, in target sizes", lambda it: it.largest_range)
    if_large = "FAILS" if ddb["memory-10"].rows >= LARGE_STATEMENT_ROWS else ""
    name = "memory for ten times the rows"
    yield judge(name, lambda it: ratio(it["memory-10"].gateway_memory, it["memory-1"].gateway_memory), "<=1.5", if_large)

    is_cold = not options.unlimited and options.size * ddb.copies >= 10 * options.memory * options.nodes
    if_cold = "FAILS" if is_cold and compressible and ddb["index"].rows else ""

    def of_insert(it: Outcome, *counters: str) -> float | None:
        """With the flushes and merges that follow, for one copy."""
        return ratio(sum((it["insert"].used + it["flush"].used)[name] for name in counters), it["insert"].rows * it.copies)

    def read_size(it: Outcome) -> float | None:
        return ratio(it["count"].used["read_bytes"] / 1024, it["count"].used["reads"])

    # Without a merge of the largest runs, the counts of an INSERT would be too low.
    name = "growth of the oldest layer"
    yield judge(name, lambda it: ratio(it.base_bytes.get("flush"), it.base_bytes.get("settle")), ">=1.25", if_cold)
    yield judge("KB written for an INSERT", lambda it: ratio(of_insert(it, "written_bytes"), 1024), "<=4", if_cold)
    yield judge("KB dirtied for an INSERT", lambda it: ratio(of_insert(it, "dirtied_bytes"), 1024))
    yield judge("I/Os for an INSERT", lambda it: of_insert(it, "reads", "writes"), "<=0.5", if_cold)
    yield judge("I/Os for a read by key", lambda it: it["read"].per_row("reads") or None, "<=1.5", if_cold)
    yield judge("KB of a read in a scan", read_size, ">=128", if_cold)
    yield judge("disk for a byte of CSV", lambda it: it.disk_per_csv, "<=0.9", if_cold)

    yield judge("longest wait, seconds", lambda it: max(step.longest_wait for step in it.steps.values()), "<=1", "misses")
    yield judge("rows inserted a second", lambda it: ratio(it["insert"].rows, it["insert"].seconds), ">=10000", "misses")
    for step in TIMED_STEPS:
        if ddb[step].seconds and other[step].seconds:
            limit = f"<={2 * other[step].seconds:.2f}"
            yield judge(f"seconds of {step}", lambda it: it[step].seconds, limit, "misses" if options.nodes == 1 else "")
