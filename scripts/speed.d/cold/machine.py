"""Small machines: groups of processes with a limit of memory, a slow disk, and counters of what they use."""

import contextlib
import os
import re
import time
from collections import Counter
from pathlib import Path

from cluster import Failure

MB = 1 << 20


def total(path: Path, label: str) -> int:
    """The sum of the numbers that follow `label`, a pattern. Zero if the file is gone, as that of a process may be."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return sum(map(int, re.findall(rf"\b(?:{label})[\s:=]+(\d+)", path.read_text())))
    return 0


class Machine:
    """This base class limits nothing, and knows only the processes in `started`."""

    def __init__(self) -> None:
        self.started: list[int] = []

    def launcher(self) -> list[str]:
        """The words before a command that run it on this machine."""
        return []

    def pids(self) -> list[int]:
        return self.started

    def memory(self) -> int:
        """Bytes that the kernel cannot drop."""
        return 1024 * sum(total(Path(f"/proc/{pid}/status"), "RssAnon|RssShmem") for pid in self.pids())

    def usage(self) -> Counter[str]:
        """Counters since the start: processor_ms, read_bytes, written_bytes; in a cgroup also reads, writes, kills and
        dirtied_bytes."""
        used: Counter[str] = Counter()
        for pid in self.pids():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError, PermissionError):
                ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]  # with children that have ended
                used["processor_ms"] += 1000 * sum(map(int, ticks)) // os.sysconf("SC_CLK_TCK")
                used["read_bytes"] += total(Path(f"/proc/{pid}/io"), "read_bytes")
                used["written_bytes"] += total(Path(f"/proc/{pid}/io"), "write_bytes")
        return used


class Cgroup(Machine):
    """In version 2 both controllers have the same directory."""

    def __init__(self, memory: Path, io: Path, disk: str) -> None:
        super().__init__()
        self.of_memory, self.of_io, self.disk = memory, io, disk

    def limit(self, memory: int, iops: int, bandwidth: int) -> None:
        """Bytes, and bytes a second. Reads and writes each get the whole rate."""
        if self.of_memory == self.of_io:
            (self.of_memory / "memory.max").write_text(str(memory))
            (self.of_io / "io.max").write_text(f"{self.disk} riops={iops} wiops={iops} rbps={bandwidth} wbps={bandwidth}")
        else:
            (self.of_memory / "memory.limit_in_bytes").write_text(str(memory))
            for way in ("read", "write"):
                (self.of_io / f"blkio.throttle.{way}_iops_device").write_text(f"{self.disk} {iops}")
                (self.of_io / f"blkio.throttle.{way}_bps_device").write_text(f"{self.disk} {bandwidth}")
        for swap in ("memory.swap.max", "memory.swappiness"):
            if (self.of_memory / swap).exists():
                (self.of_memory / swap).write_text("0")

    def launcher(self) -> list[str]:
        enter = 'echo $$ >"$1/cgroup.procs" && echo $$ >"$2/cgroup.procs" && shift 2 && exec "$@"'
        return ["sh", "-c", enter, "sh", str(self.of_memory), str(self.of_io)]

    def pids(self) -> list[int]:
        return list(map(int, (self.of_memory / "cgroup.procs").read_text().split()))

    def memory(self) -> int:
        return total(self.of_memory / "memory.stat", "rss|anon|shmem")

    def usage(self) -> Counter[str]:
        used: Counter[str] = Counter()
        if self.of_memory == self.of_io:
            for name, label in {"reads": "rios", "writes": "wios", "read_bytes": "rbytes", "written_bytes": "wbytes"}.items():
                used[name] = total(self.of_io / "io.stat", f"{self.disk} .*{label}")
            used["kills"] = total(self.of_memory / "memory.events", "oom_kill")
        else:
            for way, count, size in (("Read", "reads", "read_bytes"), ("Write", "writes", "written_bytes")):
                used[count] = total(self.of_io / "blkio.throttle.io_serviced", f"{self.disk} {way}")
                used[size] = total(self.of_io / "blkio.throttle.io_service_bytes", f"{self.disk} {way}")
            used["kills"] = total(self.of_memory / "memory.oom_control", "oom_kill")
        of_processes = super().usage()
        used["processor_ms"] = of_processes["processor_ms"]
        used["dirtied_bytes"] = of_processes["written_bytes"]
        return used


def own_cgroup(controller: str) -> Path:
    groups = {name: path for line in Path("/proc/self/cgroup").read_text().splitlines() for _, name, path in [line.split(":", 2)]}
    mount = controller if controller in groups else ""
    return Path("/sys/fs/cgroup", mount, groups.get(mount, "").lstrip("/"))


def disk_of(directory: Path) -> str:
    """MAJOR:MINOR of the whole disk, because a partition takes no limits."""
    number = directory.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    if not device.exists():
        raise Failure(f"{directory.parent} is not on a disk that cgroups can limit: set TMPDIR, or give --unlimited")
    return ((device.parent if (device / "partition").exists() else device) / "dev").read_text().strip()


def remove_cgroup(group: Path) -> None:
    """Its last processes may still be ending."""
    for _ in range(300):
        with contextlib.suppress(OSError):
            return group.rmdir()
        time.sleep(0.1)
    group.rmdir()


class Cgroups:
    """Makes cgroups below those of this process, whose limits thus still hold. `undo` removes them."""

    def __init__(self, undo: contextlib.ExitStack, directory: Path, iops: int, bandwidth: int) -> None:
        self.undo, self.disk, self.iops, self.bandwidth = undo, disk_of(directory), iops, bandwidth
        self.parents = own_cgroup("memory"), own_cgroup("blkio")

    def make(self, name: str, memory: int) -> Machine:
        try:
            if self.parents[0] == self.parents[1]:
                self.delegate(self.parents[0])
            group = Cgroup(self.directory(self.parents[0], name), self.directory(self.parents[1], name), self.disk)
            group.limit(memory, self.iops, self.bandwidth)
        except OSError as error:
            remedy = "run it as root, under systemd-run --scope -p Delegate=yes for version 2; or give --unlimited"
            raise Failure(f"cannot make cgroups in {self.parents[0]}: {error.strerror}: {remedy}")
        return group

    def directory(self, parent: Path, name: str) -> Path:
        group = parent / f"ddb-speed-{os.getpid()}-{name}"
        if not group.exists():
            group.mkdir()
            self.undo.callback(remove_cgroup, group)
        return group

    def delegate(self, parent: Path) -> None:
        """In version 2, a group passes controllers on only while it has no processes."""
        control = parent / "cgroup.subtree_control"
        for controller in {"memory", "io"} - set(control.read_text().split()):
            if str(os.getpid()) in (parent / "cgroup.procs").read_text().split():
                (self.directory(parent, "self") / "cgroup.procs").write_text(str(os.getpid()))
                self.undo.callback((parent / "cgroup.procs").write_text, str(os.getpid()))
            control.write_text(f"+{controller}")
            self.undo.callback(control.write_text, f"-{controller}")
