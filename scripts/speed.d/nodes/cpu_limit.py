"""Limits processes to a part of a core, each in a new cgroup below the one of this process."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from cluster import Failure

QUOTA_US = 1000  # the kernel's minimum, which gives the shortest pauses


def own_cgroup() -> Path:
    """The directory of this process for the controller cpu, in version 1 or 2."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if "cpu" in controllers.split(",") or not controllers:
            return Path("/sys/fs/cgroup", controllers, path.lstrip("/"))
    raise Failure("--cpu-limit needs cgroups")


@contextlib.contextmanager
def cpu_limit(pids: list[int], percent: int) -> Iterator[None]:
    parent, period_us = own_cgroup(), QUOTA_US * 100 // percent

    def release(pid: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            (parent / "cgroup.procs").write_text(str(pid))

    with contextlib.ExitStack() as undo:
        try:
            for pid in pids:
                group = parent / f"ddb-speed-{pid}"
                group.mkdir()
                undo.callback(group.rmdir)
                if (group / "cpu.cfs_quota_us").exists():
                    (group / "cpu.cfs_period_us").write_text(str(period_us))
                    (group / "cpu.cfs_quota_us").write_text(str(QUOTA_US))
                else:
                    (group / "cpu.max").write_text(f"{QUOTA_US} {period_us}")
                (group / "cgroup.procs").write_text(str(pid))
                undo.callback(release, pid)
        except OSError as error:
            raise Failure(f"--cpu-limit needs the right to make cgroups with the controller cpu in {parent}: {error.strerror}")
        yield
