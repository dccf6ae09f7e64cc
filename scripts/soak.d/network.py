"""Broken links between servers that share the loopback interface, in a network namespace that only this run uses.

Each server runs with its port as its group id. A connection is marked with the group that opened it, so rules know both ends.
"""

import ctypes
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from harness import Harness
from processes import Service, run_offline

CLONE_NEWNET = 0x40000000


def marking(groups: list[int]) -> str:
    """Returns the table that marks the connections of these groups."""
    rules = "".join(f"ct state new meta skgid {group} ct mark set {group}; " for group in groups)
    return f"table marks {{ chain output {{ type filter hook output priority 0; {rules}}}; }}"


def isolate() -> bool:
    """Moves this process into a new namespace, or returns False if links cannot be cut here. Call it before any thread starts."""
    trial = ["unshare", "--net", "sh", "-c", f"ip link && nft '{marking([1])}'"]
    try:
        subprocess.run(trial, check=True, capture_output=True, group=60999)
    except (OSError, subprocess.CalledProcessError):
        return False
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        return False
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    return True


def identify(harness: Harness, ports: dict[Service, int]) -> None:
    """Gives each server its group. Call it after isolate(), and before they start."""
    for server, port in ports.items():
        server.group = port
    run_offline(harness, "nft", marking(list(ports.values())))


def opened(client: Service, server: Service) -> list[str]:
    """Matches what `client` sends on the connections that it has opened to `server`."""
    return [f"ct mark {client.group} tcp dport {server.group}"]


def sent(sender: Service, receiver: Service) -> list[str]:
    return [*opened(sender, receiver), f"ct mark {receiver.group} tcp sport {sender.group}"]


def between(one: Service, other: Service) -> list[str]:
    return sent(one, other) + sent(other, one)


@contextmanager
def dropping(harness: Harness, table: str, matches: list[str], condition: str) -> Iterator[None]:
    """Drops the packets that fit a match and the condition. The set `fresh` has the connections that are opened meanwhile."""
    fresh = "set fresh { type inet_service . inet_service; flags dynamic; }"
    rules = ["tcp flags syn add @fresh { tcp sport . tcp dport }", *(f"{match} {condition} drop" for match in matches)]
    chain = f"chain input {{ type filter hook input priority 0; {'; '.join(rules)}; }}"
    run_offline(harness, "nft", f"table {table} {{ {fresh}; {chain}; }}")
    yield
    run_offline(harness, "nft", f"delete table {table}")
