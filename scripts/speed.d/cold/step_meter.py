"""Runs one step beside the client, and measures what it costs."""

import threading
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from machine import MB
from scenario import Scenario, Step
from steady_client import ERRORS, first_line

Series = list[tuple[float, int]]  # seconds, and a count by then


def rates(series: Series) -> str:
    """Per second, in up to ten equal parts of the time, of at least a second each."""
    parts = min(max(int(series[-1][0]), 1), 10)
    marks = [series[(len(series) - 1) * i // parts] for i in range(parts + 1)]
    return ",".join(f"{(b[1] - a[1]) / (b[0] - a[0]):.0f}" for a, b in zip(marks, marks[1:]) if b[0] > a[0])


@dataclass
class Measured:
    rows: int = 0
    seconds: float = 0
    used: Counter[str] = field(default_factory=Counter)  # by all nodes together
    node_memory: int = 0  # the peak of any one
    gateway_memory: int = 0
    longest_wait: float = 0
    client_errors: list[str] = field(default_factory=list)
    elections: int = 0
    transfers: int = 0
    row_rates: str = "-"
    client_rates: str = "-"
    error: str = "it has not ended"
    has_ended: bool = False

    def per_row(self, *counters: str) -> float | None:
        return sum(self.used[name] for name in counters) / self.rows if self.rows else None

    def cells(self) -> dict[str, str]:
        return {
            "rows": str(self.rows),
            "seconds": f"{self.seconds:.1f}",
            "wait": f"{self.longest_wait:.2f}",
            "failed": str(len(self.client_errors)),
            "elections": str(self.elections),
            "transfers": str(self.transfers),
            "node_MB": str(self.node_memory // MB),
            "gateway_MB": str(self.gateway_memory // MB),
            "processor_s": f"{self.used['processor_ms'] / 1000:.1f}",
            "read/row": f"{self.per_row('read_bytes') or 0:.0f}",
            "written/row": f"{self.per_row('written_bytes') or 0:.0f}",
            "IOs/row": f"{self.per_row('reads', 'writes') or 0:.3f}",
            "rows/s": self.row_rates,
            "client/s": self.client_rates,
            "error": self.error or next(iter(self.client_errors), "-"),
        }


def background(work: Callable[[], None]) -> threading.Thread:
    """Only the main thread hears signals, so it never waits for a statement."""
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread


def measure(scenario: Scenario, step: Step) -> Measured:
    side, client, ranges = scenario.side, scenario.client, scenario.side.ranges
    result, ended = Measured(), threading.Event()
    before, elections, transfers = side.usage(), ranges.elections, ranges.transfers
    scenario.progress, client.errors = [], result.client_errors
    rows: Series = [(0, 0)]
    statements: Series = [(0, client.done.total())]
    began = time.monotonic()

    def work() -> None:
        try:
            step.run(scenario)
            result.error = ""
        except ERRORS as error:
            result.error = first_line(error)
        finally:
            result.seconds, result.has_ended = time.monotonic() - began, True
            ended.set()

    def watch() -> None:
        while not ended.wait(2):
            side.look()
        side.look()

    counted, usual_gateway = 0, side.gateway  # before the step starts its own
    threads = [background(work), background(watch), background(lambda: client.run(step.client, ended))]
    while True:
        is_last = ended.wait(0.1) or time.monotonic() - began > side.options.timeout
        news = scenario.progress[counted:]
        counted, result.rows = counted + len(news), result.rows + sum(news)
        rows.append((time.monotonic() - began, result.rows))
        statements.append((rows[-1][0], client.done.total()))
        result.node_memory = max(result.node_memory, *(node.memory() for node in side.nodes))
        if (gateway := side.gateway) is not usual_gateway or not step.name.startswith("memory"):
            result.gateway_memory = max(result.gateway_memory, gateway.memory())
        if is_last:
            break
    ended.set()
    for thread in threads[1:]:
        thread.join(side.options.timeout)
    result.seconds = result.seconds or rows[-1][0]
    result.used, result.longest_wait = side.usage() - before, client.longest_wait
    result.elections, result.transfers = ranges.elections - elections, ranges.transfers - transfers
    result.row_rates = rates(rows) if counted > 4 else f"{result.rows / result.seconds:.0f}"
    result.client_rates = rates(statements) if step.client else "-"
    return replace(result)  # a step that has not ended may still change the original
