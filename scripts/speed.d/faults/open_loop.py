"""A light client that starts writes at a steady rate, whether or not the earlier ones were answered."""

import contextlib
import ctypes
import math
import random
import threading
import time
from dataclasses import dataclass

from cluster import Failure
from systems import CLIENT, REQUEST_ERRORS, TIMEOUT_SECONDS, System, Writer

WRITES_PER_SECOND = 8
PATIENCE_SECONDS = 0.5  # then new writes go to the next endpoint


@dataclass
class Write:
    began: float
    seconds: float = math.inf  # until it was acknowledged
    is_over: bool = False


class OpenLoop:
    def __init__(self, system: System) -> None:
        self.system, self.endpoints = system, list(system.endpoints)
        self.idle: dict[str, list[Writer]] = {endpoint: [] for endpoint in self.endpoints}
        self.writes: list[Write] = []
        self.stopping = threading.Event()

    def run(self) -> None:
        """Moves its thread to the client's machine, and writes until `stopping` is set."""
        with open(f"/run/netns/{self.system.namespace(CLIENT)}") as namespace:
            if ctypes.CDLL(None).setns(namespace.fileno(), 0) != 0:
                raise Failure("cannot enter the network of the client")
        first_here = 0
        # The pauses vary, so that clients do not keep step with each other or with a fault.
        while not self.stopping.wait(random.uniform(0.5, 1.5) / WRITES_PER_SECOND):
            now = time.monotonic()
            if any(min(write.seconds, now - write.began) > PATIENCE_SECONDS for write in self.writes[first_here:]):
                self.endpoints.append(self.endpoints.pop(0))
                first_here = len(self.writes)
            self.writes.append(Write(now))
            threading.Thread(target=self.send, args=(self.writes[-1], len(self.writes), self.endpoints[0]), daemon=True).start()

    def send(self, write: Write, key: int, endpoint: str) -> None:
        began = time.monotonic()
        with contextlib.suppress(*REQUEST_ERRORS):
            try:
                writer = self.idle[endpoint].pop()
            except IndexError:
                writer = self.system.connect(endpoint)
            writer(key)
            if (seconds := time.monotonic() - began) <= TIMEOUT_SECONDS:
                write.seconds = seconds
            self.idle[endpoint].append(writer)
        write.is_over = True

    def is_waiting(self) -> bool:
        return any(not write.is_over and time.monotonic() < write.began + TIMEOUT_SECONDS for write in self.writes)
