"""scripts/speed --many: each count at two sizes, a factor of ten apart."""

import argparse
import contextlib
import re
import resource
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import costs
import node_loss
from costs import Count
from large_cluster import LargeCluster
from scale import print_rows
from steady_client import ERRORS, first_line


class Case(NamedTuple):
    name: str
    size: int
    unit: str
    measure: Callable[[LargeCluster, int], Iterator[Count]]


CASES = [
    Case("sessions", 3000, "tables", costs.session_memory),
    Case("lease", 900, "sessions", costs.lapsed_lease),
    Case("feed", 10_000, "ranges", costs.idle_feed),
    Case("repair", 1000, "ranges", costs.repair),
    Case("bytes", 1000, "MB", costs.repair_of_bytes),
    Case("written", 2000, "ranges", costs.written_ranges),
    Case("scattered", 5000, "ranges", costs.scattered_keys),
    Case("elections", 6000, "ranges", costs.elections),
    Case("manifest", 75_000, "slices", costs.manifest),
    Case("neighbour", 1000, "kB", costs.neighbour),
    Case("garbage", 200, "databases", costs.garbage),
    Case("loss-ranges", 10_000, "ranges", node_loss.among_ranges),
    Case("loss-databases", 2000, "databases", node_loss.among_databases),
]


def rounded(value: float) -> str:
    return f"{value:.0f}" if value >= 10 else f"{value:.2g}"


def measure(case: Case, size: int, programs: Path) -> Iterator[Count]:
    with tempfile.TemporaryDirectory() as directory, contextlib.closing(LargeCluster(programs, Path(directory, "c"))) as cluster:
        for count in case.measure(cluster, size):
            print(f"speed: {case.name}, {size} {case.unit}: {count.name}: {rounded(count.value)}", file=sys.stderr)
            yield count


def compare_sizes(case: Case, scale: float, programs: Path) -> Iterator[dict[str, str]]:
    size = max(2, round(case.size * scale / 10))
    at_small_size = {count.name: count.value for count in measure(case, size, programs)}
    for name, large, limit in measure(case, 10 * size, programs):
        small = at_small_size[name]
        yield {
            "case": case.name,
            "sizes": f"{size}, {10 * size} {case.unit}",
            "count": name,
            "small": rounded(small),
            "large": rounded(large),
            "growth": rounded(large / small) if small > 0 else "-",
            "limit": "-" if limit is None else rounded(limit),
            "verdict": "-" if limit is None else "ok" if max(small, large) <= limit else "FAILS",
        }


def main() -> int:
    parser = argparse.ArgumentParser(exit_on_error=False, allow_abbrev=False)
    for flag in ("--many", "--tsv"):
        parser.add_argument(flag, action="store_true")
    parser.add_argument("--only", default="^(?!loss)")
    parser.add_argument("--scale", type=float, default=1)
    parser.add_argument("--programs", type=Path)
    try:
        options, unknown = parser.parse_known_args()
        if unknown:
            raise ValueError(f"{unknown[0]} does not go with --many")
        if not 0 < options.scale <= 10:
            raise ValueError("--scale takes a number above 0, up to 10")
        if not (cases := [case for case in CASES if re.search(options.only, case.name)]):
            raise ValueError("--only matches no case")
    except (argparse.ArgumentError, re.error, ValueError) as error:
        print(f"speed: {error}: see scripts/speed --help", file=sys.stderr)
        return 64
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit(143))
    rows: list[dict[str, str]] = []
    status = 0
    for case in cases:
        try:
            rows += compare_sizes(case, options.scale, options.programs.absolute())
        except ERRORS as error:
            print(f"speed: {case.name}: {first_line(error)}", file=sys.stderr)
            status = 69
    if rows:
        print_rows(rows, options.tsv)
    return status or int(any(row["verdict"] == "FAILS" for row in rows))


if __name__ == "__main__":
    sys.exit(main())
