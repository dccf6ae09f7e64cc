"""Costs that should not grow with the number of ranges, tables or sessions. Each function gets a cluster that is not started."""

import random
import signal
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from cluster import Failure
from cpu_limit import cpu_limit
from large_cluster import NODE_MEGABYTES, LargeCluster
from steady_client import Connection


class Count(NamedTuple):
    name: str
    value: float
    limit: float | None = None


def session_memory(cluster: LargeCluster, tables: int) -> Iterator[Count]:
    def open_session(number: int) -> Connection:
        session, table = cluster.connect(), f"item_{number % tables}"
        session.run(f"INSERT INTO {table} (note) VALUES ('new')")
        session.run(f"SELECT attname FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attnum > 0", 10)
        return session

    cluster.start_with(1)
    cluster.create_tables(tables)
    cluster.stop("gateway")  # sessions would reuse the memory that the definitions have freed
    cluster.start_gateway()
    sessions = list(map(open_session, range(20)))
    before = cluster.megabytes("gateway")
    sessions += map(open_session, range(100))
    yield Count("kB a session", (cluster.megabytes("gateway") - before) * 1024 / 100, 1024)


def lapsed_lease(cluster: LargeCluster, count: int) -> Iterator[Count]:
    def revision() -> int:
        return int(cluster.run("ddb-oracle", "put", "speed", "mark")[0]["revision"])

    cluster.start_with(1)
    cluster.create_tables(60)
    cluster.create_counters(count)
    sessions = [cluster.connect() for _ in range(count)]
    for session in sessions:
        session.run("SELECT n FROM counter WHERE id = 0")
    with ThreadPoolExecutor(count) as pool:
        cluster.processes["gateway"].send_signal(signal.SIGSTOP)
        try:
            updates = [pool.submit(one.run, f"UPDATE counter SET n = 1 WHERE id = {i}", 1) for i, one in enumerate(sessions)]
            time.sleep(30)
            before = revision()
        finally:
            cluster.processes["gateway"].send_signal(signal.SIGCONT)
    yield Count("writes to the oracle", revision() - before - 1, 10)
    yield Count("failed statements", sum(update.exception() is not None for update in updates), 0)


def idle_feed(cluster: LargeCluster, ranges: int) -> Iterator[Count]:
    def seconds_to_arrive(number: int) -> float:
        cluster.sql.run(f"UPDATE counter SET n = {number} WHERE id = {number * 7919 % ranges}", 1)
        return cluster.seconds_until("the feed has a change", lambda: f'"n":{number}}}' in cluster.output("feed"))

    cluster.delay_us = 1
    cluster.start_with(1)
    cluster.create_counters(ranges)
    cluster.split("counter", range(1, ranges))
    cluster.set_delay(50_000)
    cluster.start_feed()
    seconds_to_arrive(1)
    time.sleep(5)
    requests, used = cluster.total("ddb_request_duration_seconds_count"), cluster.processor_ms("node-1", "feed")
    time.sleep(10)
    yield Count("idle requests a second", (cluster.total("ddb_request_duration_seconds_count") - requests) / 10, 20)
    yield Count("idle processor ms a second", (cluster.processor_ms("node-1", "feed") - used) / 10)
    yield Count("seconds until a change arrives", max(map(seconds_to_arrive, range(2, 7))), 2)


def replace_node(cluster: LargeCluster, ranges: int) -> tuple[float, float]:
    """Returns seconds from the first copy on, and processor milliseconds from the start of upkeep on."""
    lost, spare = cluster.lose_busiest_node(), cluster.add_node()
    cluster.seconds_until("all have leaders", lambda: cluster.total("ddb_replicas_leading") >= ranges)
    cluster.start_upkeep()
    used = cluster.processor_ms()
    cluster.seconds_until("the repair begins", lambda: cluster.metric(spare, "ddb_replicas") > 0, pause_max=0.1)
    return cluster.seconds_until("all are repaired", lambda: cluster.is_repaired(lost, ranges)), cluster.processor_ms() - used


def repair(cluster: LargeCluster, ranges: int) -> Iterator[Count]:
    cluster.start_with(3)
    cluster.create_counters(ranges)
    cluster.split("counter", range(1, ranges))
    seconds, processor_ms = replace_node(cluster, ranges)
    yield Count("seconds", seconds, 120)
    yield Count("processor ms a copy", processor_ms / ranges)


def repair_of_bytes(cluster: LargeCluster, megabytes: int) -> Iterator[Count]:
    cluster.start_with(3)
    cluster.sql.run("CREATE TABLE page (part int, id int, body text, PRIMARY KEY (part, id))")
    cluster.split("page", range(1, 10))
    for part in range(10):
        cluster.sql.run(
            f"INSERT INTO page SELECT {part}, i, repeat(md5(i::text), 12) FROM generate_series(1, {megabytes * 240}) i"
        )
    seconds, processor_ms = replace_node(cluster, 10)
    yield Count("MB a second", megabytes / seconds)
    yield Count("processor ms for a MB", processor_ms / megabytes)


def written_ranges(cluster: LargeCluster, ranges: int) -> Iterator[Count]:
    cluster.start_with(1)
    cluster.sql.run("CREATE TABLE visit (site int, token text, PRIMARY KEY (site, token))")
    cluster.split("visit", range(1, ranges))
    peak = 0.0
    for site in range(ranges):
        cluster.sql.run(f"INSERT INTO visit SELECT {site}, lpad(i::text, 100, '0') FROM generate_series(1, 1000) i")
        peak = max(peak, cluster.megabytes("node-1"))
    yield Count("peak MB of the node", peak, NODE_MEGABYTES)


def scattered_keys(cluster: LargeCluster, ranges: int) -> Iterator[Count]:
    def cost(statement: str, first_key: int) -> float:
        def send(session: Connection) -> None:
            for _ in range(500):
                session.run(f"{statement} WHERE id = {first_key + random.randrange(ranges)}", 1)

        before = cluster.processor_ms()
        with ThreadPoolExecutor(len(sessions)) as pool:
            list(pool.map(send, sessions))
        time.sleep(0.5)  # what it costs to quiesce the ranges counts too
        return cluster.processor_ms() - before

    cluster.start_with(3)
    cluster.create_counters(2 * ranges)
    cluster.split("counter", range(1, ranges + 1))
    sessions = [cluster.connect() for _ in range(16)]
    for kind, statement in {"reads": "SELECT n FROM counter", "writes": "UPDATE counter SET n = n + 1"}.items():
        ratios = sorted(cost(statement, 0) / cost(statement, ranges) for _ in range(5))
        yield Count(f"{kind}, times one range", ratios[2], 1.5)


def elections(cluster: LargeCluster, ranges: int) -> Iterator[Count]:
    cluster.start_with(3)
    cluster.create_counters(ranges)
    cluster.split("counter", range(1, ranges))
    time.sleep(5)
    with cpu_limit([cluster.processes[node].pid for node in cluster.node_names], 10):
        cluster.lose_busiest_node()
        seconds = cluster.seconds_until("all have leaders", lambda: cluster.total("ddb_replicas_leading") >= ranges)
    yield Count("seconds until all have leaders", seconds, 60)


def garbage(cluster: LargeCluster, databases: int) -> Iterator[Count]:
    def old_bytes() -> int:
        return next(int(row["old"]) for row in cluster.run("ddb-status", "space") if row["table"] == "counter")

    cluster.start_with(1)
    cluster.run("ddb-oracle", "put", "config/collect_age", "5")
    cluster.create_counters(5000)
    readers = [cluster.connect(f"shop_{i}") for i in range(databases)]
    for i, reader in enumerate(readers):
        cluster.sql.run(f"CREATE DATABASE shop_{i}")
        reader.run("CREATE TABLE item AS SELECT 1 AS id")
        reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE item", 1)
    cluster.sql.run("UPDATE counter SET n = 1")
    yield Count("seconds until old versions are gone", cluster.seconds_until("they are gone", lambda: old_bytes() == 0), 60)
    for reader in readers:
        reader.run("TABLE item", 1)


def manifest(cluster: LargeCluster, slices: int) -> Iterator[Count]:
    program = cluster.programs.parent / "build/unit-runs"
    if not program.exists():
        raise Failure(f"no {program}: run make build/unit-runs")
    printed = subprocess.check_output([program, "--no-skip", "-tc=bench: a step*"], env={"SLICES": str(slices)}, text=True)
    yield Count("ms a step", float(printed.partition("manifest step:")[2].split()[0]), 1)


def neighbour(cluster: LargeCluster, kilobytes: int) -> Iterator[Count]:
    cluster.start_with(1)
    cluster.sql.run("CREATE DATABASE costly")
    costly, text = cluster.connect("costly"), f"repeat('ab', {kilobytes * 500} + i)"
    costly.run("SET statement_timeout = 2000")
    for kind, call in {"hashes": f"md5({text})", "patterns": f"{text} ~ '(a|b)*a(a|b){{20}}c'"}.items():
        longest = 0.0
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(costly.run, f"SELECT count({call}) FROM generate_series(1, 100000) i")
            while not running.done():
                before = cluster.processor_ms("gateway")
                cluster.sql.run("SELECT 1")
                longest = max(longest, cluster.processor_ms("gateway") - before)
        if getattr(running.exception(), "pgcode", None) != "57014":
            running.result()
        yield Count(f"longest wait for {kind}, processor ms", longest, 50)
