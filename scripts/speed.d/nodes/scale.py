"""scripts/speed --nodes: the processor time that each process of a cluster needs for a transaction. See ddb-scale(7)."""

import argparse
import contextlib
import os
import re
import signal
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import report_run
from cluster import Cluster, Counters, Failure
from cpu_limit import cpu_limit
from loads import LOADS, Load

PART_LOAD = 0.7  # of the threshold: one warehouse stays below it, and two exceed it
SPREAD_SHARE_MAX = 0.4  # of all requests, at the busiest node


def values(counters: Counters, kind: str, key: str) -> list[float]:
    return [counted[key] for name, counted in counters.items() if name.startswith(kind)]


class Run:
    """One workload on one cluster."""

    def __init__(self, load: Load, cluster: Cluster, options: argparse.Namespace) -> None:
        self.load, self.cluster, self.options = load, cluster, options
        self.arguments: list[str] = []
        self.seed = self.errors = self.ranges = 0

    def total(self, kind: str, key: str) -> float:
        return sum(values(self.cluster.counters(), kind, key))

    def start_clients(self, count: int, *more: str) -> None:
        self.seed += 1
        self.cluster.spawn("clients", "ddb-bench", *self.arguments, f"-c{count}", "-d24h", f"--seed={self.seed}", *more)

    def stop_clients(self) -> int:
        """Returns the number of their transactions."""
        report = self.cluster.stop("clients")
        if not report:
            raise Failure(f"the clients of {self.load.name} have completed nothing")
        self.errors += int(report[-1]["errors"])
        if report[-1]["error_kinds"]:
            print(f"speed: {self.load.name} on {self.cluster.nodes} nodes: {report[-1]['error_kinds']}", file=sys.stderr)
        return int(report[-1]["operations"])

    def prepare(self) -> None:
        self.arguments = self.load.prepare(self.cluster, self.options.scale)

    def start_settling(self) -> None:
        """Runs on the main thread, so that no process starts after a signal has closed the cluster."""
        pause_us = 1_000_000 * self.options.scale // (self.options.rate * self.load.rate_factor)
        self.start_clients(self.options.scale, f"--pause={pause_us}us")
        self.cluster.spawn("upkeep", "ddb-split", "auto", "--every=3s", "--tsv")

    def calibrate(self) -> float:
        """Sets the threshold for splits by the present load. Returns the busiest node's share of the requests."""
        requests = values(self.cluster.count_for(min(20, self.options.settle / 2)), "node", "requests")
        threshold = sum(requests) / min(self.options.scale, self.load.parts_max) / PART_LOAD
        self.cluster.run("ddb-oracle", "put", "--timeout=90s", "config/split_requests", str(max(1, round(threshold))))
        return max(requests) / sum(requests) if any(requests) else 1

    def count_ranges(self) -> int:
        return len(self.cluster.run("ddb-split", "list", "--timeout=90s"))

    def settle(self) -> None:
        """Upkeep arranges the ranges under a light load, with a threshold that is lower in proportion."""
        end = time.monotonic() + self.options.settle
        time.sleep(min(25, self.options.settle / 2))  # rules take effect, and caches fill
        self.calibrate()
        while time.monotonic() < end:
            self.cluster.check()
            time.sleep(0.5)
        while time.monotonic() < end + self.options.overtime:
            if self.calibrate() < SPREAD_SHARE_MAX and self.count_ranges() >= self.cluster.nodes:
                break
        self.cluster.stop("upkeep")
        self.stop_clients()
        self.ranges = self.count_ranges()

    def at_full_speed(self) -> tuple[Counters, float]:
        """Counters and transactions per second, once the clients have connected and prepared their statements."""
        before = self.total("gateway", "commits")
        self.start_clients(self.options.scale * self.cluster.nodes // 3 if self.load.adds_clients else self.options.scale)
        warm: float = before + 10 * self.options.scale
        self.cluster.wait_until("nothing commits", lambda: self.total("gateway", "commits") > warm)
        counters = self.cluster.count_for(self.options.seconds)
        # Gateways count only transactions that write.
        transactions_per_commit = self.stop_clients() / (self.total("gateway", "commits") - before)
        rate = sum(values(counters, "gateway", "commits")) * transactions_per_commit
        if rate == 0:
            raise Failure(f"{self.load.name} has committed nothing while it was measured")
        return counters, rate

    def measure(self) -> dict[str, str]:
        counters, rate = self.at_full_speed()
        nodes, gateways, oracle = ([us / rate for us in values(counters, kind, "us")] for kind in ("node", "gateway", "oracle"))
        requests = values(counters, "node", "requests")
        one_range, commits = (sum(values(counters, "gateway", key)) for key in ("one_range", "commits"))
        row = {
            "workload": self.load.name,
            "nodes": str(self.cluster.nodes),
            "ranges": str(self.ranges),
            "per_second": f"{rate:.0f}",
            "one_range_%": f"{100 * one_range / commits:.1f}",
            "prepares": f"{sum(values(counters, 'node', 'prepares')) / rate:.2f}",
            "syncs": f"{sum(values(counters, 'node', 'syncs')) / rate:.2f}",
            "busiest_%": f"{100 * max(nodes) / sum(nodes):.1f}",
            "requests_%": f"{100 * max(requests) / sum(requests):.1f}",
            "node_us": f"{max(nodes):.1f}",
            "gateway_us": f"{max(gateways):.1f}",
            "oracle_us": f"{max(oracle):.1f}",
            "bound": f"{1e6 / max(nodes + gateways + oracle):.0f}",
        }
        if self.options.cpu_limit:
            pids = [process.pid for name, process in self.cluster.processes.items() if name.startswith("node")]
            with cpu_limit(pids, self.options.cpu_limit):
                row["limited"] = f"{self.at_full_speed()[1]:.0f}"
            row["expected"] = f"{1e4 * self.options.cpu_limit / max(nodes):.0f}"
        row["errors"] = str(self.errors)
        row["each_node_us"] = ",".join(f"{us:.0f}" for us in nodes)
        row["each_gateway_us"] = ",".join(f"{us:.0f}" for us in gateways)
        return row

    def verify(self) -> None:
        if self.arguments[0] == "tpcc":
            self.cluster.run("ddb-bench", "tpcc", "check", self.arguments[-1])


def print_rows(rows: list[dict[str, str]], tsv: bool) -> None:
    lines = [list(rows[0]), *(list(row.values()) for row in rows)]
    widths = [max(map(len, column)) for column in zip(*lines)]
    for line in lines:
        print("\t".join(line) if tsv else "  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip())


def benchmark(options: argparse.Namespace, loads: list[Load]) -> None:
    if options.cpu_limit:
        with cpu_limit([os.getpid()], 100):  # fails now rather than after minutes
            pass
    with contextlib.ExitStack() as undo:
        directory = Path(undo.enter_context(tempfile.TemporaryDirectory()))
        pool = undo.enter_context(ThreadPoolExecutor(100))
        runs: list[Run] = []
        for load in loads:
            for nodes in options.nodes.split(","):
                cluster = Cluster(options.programs, directory / str(len(runs)), int(nodes), options.delay)
                undo.callback(cluster.close)
                cluster.start()
                runs.append(Run(load, cluster, options))
        list(pool.map(Run.prepare, runs))
        for run in runs:
            run.start_settling()
        # Upkeep mostly waits for its timers, so all clusters settle at once. They are measured one at a time.
        list(pool.map(Run.settle, runs))
        rows, failures = [], []
        for run in runs:
            try:
                rows.append(run.measure())
                run.verify()
            except Failure as error:
                failures.append(f"{run.load.name} on {run.cluster.nodes} nodes: {error}")
            run.cluster.close()
        if rows:
            print_rows(rows, options.tsv)
        if failures:
            raise Failure("; ".join(failures))


def benchmark_reports(options: argparse.Namespace) -> None:
    rows = []
    for nodes in options.nodes.split(","):
        with tempfile.TemporaryDirectory() as directory:
            with contextlib.closing(Cluster(options.programs, Path(directory) / nodes, int(nodes), options.delay)) as cluster:
                cluster.start()
                report_run.load(cluster, options.scale)
                rows += report_run.measure(cluster, options.only)
    print_rows(rows, options.tsv)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("programs", type=Path)
    parser.add_argument("--nodes", required=True)
    parser.add_argument("--only", default="")
    parser.add_argument("--tsv", action="store_true")
    parser.add_argument("--reports", action="store_true")
    for name, default in {
        "scale": 24,
        "rate": 24,
        "settle": 240,
        "overtime": 0,
        "seconds": 5,
        "cpu-limit": 0,
        "delay": 0,
    }.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    loads, queries = [], []
    with contextlib.suppress(re.error):
        loads = [load for load in LOADS if (re.search(options.only, load.name) if options.only else load.by_default)]
        queries = report_run.queries(options.only)
    if not (queries if options.reports else loads):
        print(f"speed: --only {options.only} matches no workload: see scripts/speed --help", file=sys.stderr)
        return os.EX_USAGE
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda caught, _: sys.exit(128 + caught))
    try:
        benchmark_reports(options) if options.reports else benchmark(options, loads)
    except (Failure, OSError) as error:
        print(f"speed: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
