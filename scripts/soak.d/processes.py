"""Commands that run to their end, and services that are started again."""

import contextlib
import os
import shlex
import signal
import subprocess
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path

from harness import Fault, Harness, TryAgain

# Exit statuses that no kill or pause explains.
NEVER_EXPECTED = (os.EX_USAGE, os.EX_DATAERR, os.EX_SOFTWARE)


@contextlib.contextmanager
def started(harness: Harness, command: Sequence[str]) -> Iterator[subprocess.Popen[str]]:
    """Starts a command, and kills it with its children if it outlasts the block."""
    harness.sleep(0)
    harness.note(shlex.join(command))
    pipe = subprocess.PIPE
    with subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, text=True, start_new_session=True
    ) as process:
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)


def run(harness: Harness, command: Sequence[str], faults: Sequence[int] = NEVER_EXPECTED) -> str:
    """Returns the output. Raises a Fault for a crash, a hang or an exit status in `faults`, and TryAgain for other failures."""
    since, title = harness.seconds(), shlex.join(command)[:120]
    with started(harness, command) as process:
        while True:
            try:
                output, errors = process.communicate(timeout=0.5)
                break
            except subprocess.TimeoutExpired:
                harness.sleep(0)
                harness.check_patience(since, f"{title} has not ended")
    if status := process.returncode:
        raise (Fault if status < 0 or status in faults else TryAgain)(f"{title}: status {status}: {errors.strip() or output}")
    if errors:
        harness.note(errors.strip())
    return output


def run_offline(harness: Harness, *command: str) -> str:
    """Runs a command that needs no cluster, so that only a timeout on a busy machine excuses a failure."""
    faults = [status for status in range(256) if status != os.EX_TEMPFAIL]
    return harness.retry(lambda: run(harness, command, faults))


class Service:
    """A process with the files NAME.pid, NAME.log, and NAME.N.out for the output of its Nth start. Any thread may use it."""

    def __init__(self, harness: Harness, name: str, command: Sequence[str]) -> None:
        self.name = name
        self.group: int | None = None  # its group id; see network.py
        self.library: Path | None = None  # ddb-faults.so, which faulty() needs
        self.outputs: list[Path] = []
        self._harness, self._command = harness, command
        self._log, self._pid_file = Path(f"{name}.log"), Path(f"{name}.pid")
        self._faults = Path(f"{name}.faults").absolute()
        self._process: subprocess.Popen[bytes] | None = None
        self._lock = threading.RLock()  # held for as long as the process is down, paused or faulty on purpose

    def start(self) -> None:
        with self._lock:
            self._harness.note(f"start {self.name}")
            path = Path(f"{self.name}.{len(self.outputs)}.out")
            preload = {"LD_PRELOAD": str(self.library), "DDB_FAULTS": str(self._faults)} if self.library else {}
            with path.open("w") as output, self._log.open("a") as log:
                self._process = subprocess.Popen(
                    self._command,
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=log,
                    start_new_session=True,
                    env=os.environ | preload,
                    group=self.group,
                )
            self._pid_file.write_text(f"{self._process.pid}\n")
            self.outputs.append(path)

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        with self._lock:
            if self._process is None:
                return
            process = self._process
            self._signal(how)
            if how != signal.SIGKILL:
                self._harness.wait_until(lambda: process.poll() is not None, f"{self.name} has not ended at {how.name}")
                self._check_status(process.returncode, 0, -how)
            process.wait()
            self._process = None
            self._pid_file.unlink()

    @contextlib.contextmanager
    def down(self, how: signal.Signals = signal.SIGKILL) -> Iterator[None]:
        with self._lock:
            self.supervise()
            self.stop(how)
            yield
            self.start()

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        with self._lock:
            self._signal(signal.SIGSTOP)
            yield
            self._signal(signal.SIGCONT)

    def pause(self, seconds: float) -> None:
        with self.paused():
            self._harness.sleep(seconds)

    @contextlib.contextmanager
    def faulty(self, part: str, fault: object) -> Iterator[None]:
        """Gives its "disk" or "clock" a fault; see FILES in ddb-chaos(1)."""
        with self._lock:
            self._harness.note(f"the {part} of {self.name}: {fault}")
            self._faults.mkdir(exist_ok=True)
            (self._faults / part).symlink_to(str(fault))
            yield
            (self._faults / part).unlink()

    def fail_disk(self, seconds: float) -> None:
        """Lets its syncs fail, and restarts it. Raises a Fault if it crashes instead of reporting the error."""
        with self._lock:
            with self.faulty("disk", "bad"):
                self._harness.sleep(seconds)
            if self._process and (status := self._process.poll()) is not None:
                self._check_status(status, os.EX_IOERR)
            self.stop()
            self.start()

    def reload(self) -> None:
        """Sends SIGHUP, as soon as that no longer kills a process that is starting."""
        with self._lock:
            self._harness.wait_until(self._catches_sighup, f"{self.name} does not handle SIGHUP")
            self._signal(signal.SIGHUP)

    def supervise(self) -> None:
        """Starts the process again if it gave up on an unreachable cluster. Raises a Fault if it ended for another reason."""
        if not self._lock.acquire(blocking=False):
            return
        try:
            if self._process and (status := self._process.poll()) is not None:
                self._check_status(status)
                self.start()
        finally:
            self._lock.release()

    def last_words(self) -> str:
        return " | ".join(self._log.read_text(errors="replace").splitlines()[-3:])

    def _check_status(self, status: int, *expected: int) -> None:
        if status not in (os.EX_UNAVAILABLE, os.EX_TEMPFAIL, *expected):
            raise Fault(f"{self.name} ended with status {status}: {self.last_words()}")

    def _catches_sighup(self) -> bool:
        self.supervise()
        assert self._process
        caught = Path(f"/proc/{self._process.pid}/status").read_text().partition("SigCgt:")[2].split()[0]
        return bool(int(caught, 16) >> (signal.SIGHUP - 1) & 1)

    def _signal(self, which: signal.Signals) -> None:
        if self._process and self._process.poll() is None:
            self._harness.note(f"{which.name} to {self.name}")
            os.killpg(self._process.pid, which)
