"""record.py DIR [--in-turn] TEST: runs a test for prove. Keeps its output in DIR/NAME.tap, and adds its times to DIR/times.tsv.

With --in-turn, the test starts only when the processors have room for it."""

import ctypes
import fcntl
import os
import subprocess
import sys
import time
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
THREADS_PER_PROCESSOR = 3  # that want to run; with more, nothing ends sooner, and servers miss their heartbeats
TESTS_MIN = 6  # that run however busy the machine is, perhaps with other work


def runnable_threads():
    """The mean over half a second, without this one. The load average would lag by a minute."""
    samples = []
    for _ in range(10):
        time.sleep(0.05)
        samples.append(int(Path("/proc/loadavg").read_text().split()[3].split("/")[0]) - 1)
    return sum(samples) / len(samples)


def running_tests(directory):
    times = Path(directory, "times.tsv")
    return len(list(Path(directory).glob("*.tap"))) - (times.read_text().count("\n") if times.exists() else 0)


def await_turn(directory, tap):
    """Tests pass one by one, so each sees the load of those before it."""
    with Path(directory, "turn").open("w") as turn:
        fcntl.flock(turn, fcntl.LOCK_EX)
        while running_tests(directory) >= TESTS_MIN and runnable_threads() > THREADS_PER_PROCESSOR * os.cpu_count():
            pass
        tap.touch()


def reap_orphans():
    """The test has killed its servers, but they may not have ended yet. One that it has missed is given up after a second."""
    deadline = time.monotonic() + 1
    try:
        while time.monotonic() < deadline:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.02)
    except ChildProcessError:
        pass


def main(directory, *arguments):
    test = arguments[-1]
    # Servers outlive the ddb-up that has started them. Their processor time is counted only if they become our children.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    tap = Path(directory, Path(test).name + ".tap")
    if "--in-turn" in arguments:
        await_turn(directory, tap)
    started = time.monotonic()
    # Held back, because prove attends to no other test between a line of errors and the next line of output.
    errors = tap.with_suffix(".err")
    with tap.open("wb") as output, errors.open("wb") as error_output:
        shell = subprocess.Popen(["/bin/sh", test], stdout=output, stderr=error_output)
    pid = None
    while pid != shell.pid:
        pid, status = os.wait()
    wall = time.monotonic() - started
    reap_orphans()
    used = os.times()
    with Path(directory, "times.tsv").open("a") as times:
        times.write(f"{test}\t{wall:.1f}\t{used.children_user + used.children_system:.1f}\n")
    sys.stderr.buffer.write(errors.read_bytes())
    sys.stdout.buffer.write(tap.read_bytes())
    return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
