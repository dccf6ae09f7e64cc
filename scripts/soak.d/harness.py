"""What all threads of a run share: the journal, retries, and the first fault, which ends the run."""

import os
import threading
import time
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")


class Fault(Exception):
    """ddb did something wrong. Never retried."""


class TryAgain(Exception):
    """A failure that a kill, a pause or another operation may explain."""


class Stopped(Exception):
    """Unwinds a thread when the run is over."""


class Harness:
    def __init__(self, directory: Path, patience_seconds: float) -> None:
        self.faults: list[str] = []
        self.interrupted = False
        self._patience_seconds = patience_seconds
        self._began = time.monotonic()
        self._journal = (directory / "journal").open("ab", buffering=0)
        self._stopped = threading.Event()
        self._threads: list[threading.Thread] = []

    def seconds(self) -> float:
        return time.monotonic() - self._began

    def note(self, text: str) -> None:
        self._journal.write(f"{time.time():.3f} {threading.current_thread().name}: {text}\n".encode())

    def say(self, text: str) -> None:
        self.note(text)
        print(f"{self.seconds():4.0f} s  {text}", flush=True)

    def sleep(self, seconds: float) -> None:
        """Raises Stopped as soon as the run is over."""
        if self.interrupted:
            self._stopped.set()
        if self._stopped.wait(seconds):
            raise Stopped

    def check_patience(self, since: float, what: str) -> None:
        """Raises a Fault if too much time has passed after `since`, a value of seconds()."""
        waited = self.seconds() - since
        crowding = os.getloadavg()[0] / len(os.sched_getaffinity(0))
        if waited > self._patience_seconds * max(1, crowding / 3):
            raise Fault(f"after {waited:.0f} s: {what}")

    def retry(self, attempt: Callable[[], T]) -> T:
        """Repeats `attempt` while it raises TryAgain, and patience lasts."""
        since, pause = self.seconds(), 0.1
        while True:
            try:
                return attempt()
            except TryAgain as failure:
                self.note(f"again: {failure}")
                self.check_patience(since, str(failure))
            self.sleep(pause)
            pause = min(2 * pause, 1.5)

    def wait_until(self, condition: Callable[[], object], complaint: str) -> None:
        def attempt() -> None:
            if not condition():
                raise TryAgain(complaint)

        self.retry(attempt)

    def spawn(self, name: str, work: Callable[[], object]) -> threading.Thread:
        """Starts a thread whose failure ends the run."""

        def guarded() -> None:
            try:
                work()
            except Exception as error:
                if not self._stopped.is_set():
                    self.faults.append(f"{name}: {error if isinstance(error, Fault) else traceback.format_exc()}")
                    self.note(f"FAULT {error}")
                    self._stopped.set()

        thread = threading.Thread(target=guarded, name=name, daemon=True)
        thread.start()
        self._threads.append(thread)
        return thread

    def join(self, threads: list[threading.Thread]) -> None:
        for thread in threads:
            thread.join()
        self.sleep(0)

    def interrupt(self) -> None:
        """Ends the run without a verdict. For signal handlers, so it takes no lock: the next sleep() acts on it."""
        self.interrupted = True

    def stop(self) -> None:
        """Ends all threads, and with them the commands that they run."""
        self._stopped.set()
        for thread in self._threads:
            thread.join()
