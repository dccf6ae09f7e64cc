"""scripts/speed --faults: ddb and etcd under the same lasting faults. It runs with a network and mounts of its own."""

import argparse
import contextlib
import itertools
import math
import os
import re
import shutil
import signal
import statistics
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from cluster import Failure
from open_loop import OpenLoop, Write
from scale import print_rows
from systems import CLIENT, REQUEST_ERRORS, Ddb, Etcd, System, run_program

SAMPLE_SECONDS = 5  # of each median
HUNG = 3_600_000
INTERRUPTED = threading.Event()


@dataclass
class Fault:
    name: str
    sync_ms: tuple[int, int, int] = (0, 0, 0)  # on the leader's machine, and on the others

    def inject(self, system: System) -> None:
        leader, follower, _ = system.machines
        for machine, milliseconds in zip(system.machines, self.sync_ms):
            for member in machine if milliseconds else []:
                system.delay_syncs(member, milliseconds)
        match self.name:
            case "cut-client-leader":
                system.inject("link", ",".join(leader), CLIENT)
            case "cut-leader-follower":
                for member in follower:
                    system.inject("link", ",".join(leader), member)
            case "cut-node-oracle":
                system.inject("link", *leader)
            case "all-slow-leader-dies":
                for member in leader:
                    system.kill(member)
            case "starved-leader":
                system.inject("starve", ",".join(leader))


FAULTS = [
    Fault("cut-client-leader"),
    Fault("cut-leader-follower"),
    Fault("cut-node-oracle"),
    Fault("slow-leader", (700, 0, 0)),
    Fault("slow-follower", (0, 700, 0)),
    Fault("hung-leader", (HUNG, 0, 0)),
    Fault("hung-follower", (0, HUNG, 0)),
    Fault("two-slow", (1500, 1500, 0)),
    Fault("all-slow-leader-dies", (700, 700, 700)),
    Fault("starved-leader"),
]


def pause(seconds: float) -> None:
    if INTERRUPTED.wait(seconds):
        raise Failure("interrupted")


def summarize(writes: list[Write], healthy_until: float, began: float, ended: float) -> dict[str, str]:
    def median_ms(until: float) -> float:
        return 1000 * statistics.median(
            [one.seconds for one in writes if until - SAMPLE_SECONDS <= one.began < until] or [math.inf]
        )

    def figure(number: float) -> str:
        return f"{number:.1f}" if math.isfinite(number) else "-"

    during = [write for write in writes if write.began >= began]
    answers = sorted(write.began + write.seconds for write in during if write.began + write.seconds < ended)
    waits = [later - earlier for earlier, later in itertools.pairwise([began, *answers, ended])]
    return {
        "service_s": (">" if max(waits) == waits[-1] else "") + figure(max(waits)),
        "writes": str(len(during)),
        "failed": str(sum(math.isinf(write.seconds) for write in during)),
        "healthy_ms": figure(median_ms(healthy_until)),
        "faulty_ms": figure(median_ms(ended)),
        "ratio": figure(median_ms(ended) / median_ms(healthy_until)),
    }


def measure(fault: Fault, system: System, seconds: int) -> dict[str, str]:
    client = OpenLoop(system)
    with ThreadPoolExecutor(1) as thread:
        running = thread.submit(client.run)
        try:
            pause(2 + SAMPLE_SECONDS)
            healthy_until = time.monotonic()
            system.find_leaders()
            began = time.monotonic()
            fault.inject(system)
            pause(seconds + SAMPLE_SECONDS)
            ended = time.monotonic()
        finally:
            client.stopping.set()
        running.result()
    while client.is_waiting():
        pause(0.1)
    return {"fault": fault.name, "system": system.name, **summarize(client.writes, healthy_until, began, ended)}


def measure_together(trials: list[tuple[Fault, System]], seconds: int) -> list[dict[str, str]]:
    """No cluster starts or ends while another is measured."""
    with contextlib.ExitStack() as undo, ThreadPoolExecutor(len(trials)) as pool:
        for _, system in trials:
            undo.callback(system.close)
        for started in [pool.submit(system.start) for _, system in trials]:
            started.result()
        for _, system in trials:
            system.find_leaders()
        rows = [pool.submit(measure, fault, system, seconds) for fault, system in trials]
    return [row.result() for row in rows]


def compare(faults: list[Fault], options: argparse.Namespace) -> None:
    for program, remedy in {"ddb-node": "run make", "ip": "install iproute2", "nft": "install nftables"}.items():
        if not shutil.which(program):
            raise Failure(f"no {program} here: {remedy}")
    if not options.alone:
        if not (etcd := shutil.which(options.etcd)) or not shutil.which("strace"):
            raise Failure(f"no {options.etcd} or no strace here: install etcd-server and strace, or give --etcd or --alone")
        Etcd.program = Path(etcd).absolute()
    # The first namespace prepares /run/netns, which two must not do at once.
    for command in ("mount -t sysfs sysfs /sys", "mount -t tmpfs run /run", "ip link set lo up", "ip netns add first"):
        run_program(*command.split())
    rows, numbers = [], itertools.count()
    with tempfile.TemporaryDirectory() as directory:
        for first in range(0, len(faults), options.jobs):
            trials: list[tuple[Fault, System]] = []
            for fault in itertools.islice(faults, first, first + options.jobs):
                trials.append((fault, Ddb(Path(directory), next(numbers))))
                if not options.alone and fault.name != "cut-node-oracle":
                    trials.append((fault, Etcd(Path(directory), next(numbers))))
            rows += measure_together(trials, options.seconds)
    print_rows(rows, options.tsv)


def main() -> int:
    parser = argparse.ArgumentParser(exit_on_error=False, allow_abbrev=False)
    for flag in ("--faults", "--alone", "--tsv"):
        parser.add_argument(flag, action="store_true")
    parser.add_argument("--only", default="")
    parser.add_argument("--etcd", default="etcd")
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=30)
    try:
        options, unknown = parser.parse_known_args()
        if unknown:
            raise ValueError(f"{unknown[0]} does not go with --faults")
        if min(options.jobs, options.seconds) < 1:
            raise ValueError("--jobs and --seconds take positive numbers")
        if not (faults := [fault for fault in FAULTS if re.search(options.only, fault.name)]):
            raise ValueError("--only matches no fault")
    except (argparse.ArgumentError, re.error, ValueError) as error:
        print(f"speed: {error}: see scripts/speed --help", file=sys.stderr)
        return 64
    for name in [name for name in os.environ if re.match("DDB_|PG|ETCD_|.*_PROXY", name.upper())]:
        del os.environ[name]
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: INTERRUPTED.set())
    failures = (Failure, *REQUEST_ERRORS)
    try:
        compare(faults, options)
    except failures as error:
        print(f"speed: {error}", file=sys.stderr)
        return 143 if INTERRUPTED.is_set() else 69
    return 0


if __name__ == "__main__":
    sys.exit(main())
