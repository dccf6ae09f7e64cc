"""The workloads of scripts/speed --nodes. None of them splits or moves a range."""

from collections.abc import Callable
from dataclasses import dataclass

from cluster import Cluster

TPCC_GROUP = (
    "PRAGMA group_tables = 'tpcc(tpcc_warehouse.w_id, tpcc_district.d_w_id, tpcc_customer.c_w_id, tpcc_history.h_w_id, "
    "tpcc_order.o_w_id, tpcc_new_order.no_w_id, tpcc_order_line.ol_w_id, tpcc_stock.s_w_id)'"
)
EVENTS = """
    CREATE TABLE event (id INTEGER PRIMARY KEY, source INT, time INT, note TEXT);
    CREATE INDEX event_by_source ON event (source);
    CREATE INDEX event_by_time ON event (time);
    PRAGMA spread_tables = 'event'"""


@dataclass(frozen=True)
class Load:
    name: str
    prepare: Callable[[Cluster, int], list[str]]  # loads the data for a scale, and returns the arguments of ddb-bench
    rate_factor: int = 1  # its transactions are so many times smaller than those of TPC-C
    parts_max: int = 1000  # of its data that can be in different ranges
    by_default: bool = True
    adds_clients: bool = False  # in proportion to the nodes; else there is one for each warehouse


def gateways(cluster: Cluster) -> list[str]:
    return [f"--pg={cluster.url(i)}" for i in range(cluster.nodes)]


def plain_tpcc(cluster: Cluster, scale: int) -> list[str]:
    cluster.run("ddb-bench", "tpcc", "load", f"--warehouses={scale}", "--shrink=100", f"--pg={cluster.url(0)}")
    return ["tpcc", "run", *gateways(cluster)]


def grouped_tpcc(cluster: Cluster, scale: int) -> list[str]:
    arguments = plain_tpcc(cluster, scale)
    cluster.run("ddb-route", "--timeout=60s", "-c", TPCC_GROUP)
    cluster.run("ddb-split", "place", "tpcc_item", "--cached")
    return arguments


def committed_tpcc(cluster: Cluster, scale: int) -> list[str]:
    command, step, *servers = grouped_tpcc(cluster, scale)
    return [command, step, "--isolation=read-committed", *servers]


def databases(cluster: Cluster, scale: int) -> list[str]:
    cluster.run("psql", "-Xq", cluster.url(0), *(f"--command=CREATE DATABASE tenant{i}" for i in range(scale)))
    servers = [f"--pg={cluster.url(i, f'tenant{i}')}" for i in range(scale)]
    for server in servers:
        cluster.run("ddb-bench", "tpcc", "load", "--warehouses=1", "--shrink=100", server)
    return ["tpcc", "run", *servers]


def ycsb_a(cluster: Cluster, scale: int) -> list[str]:
    cluster.run("ddb-bench", "ycsb", "load", f"--keys={1000 * scale}", f"--pg={cluster.url(0)}")
    return ["ycsb", "a", *gateways(cluster)]


def inserts(cluster: Cluster, scale: int) -> list[str]:
    cluster.run("ddb-route", "-c", EVENTS)
    script = cluster.directory / "insert.sql"
    script.write_text("INSERT INTO event (source, time, note) VALUES (:random, :n, 'something has happened')")
    return ["sql", str(script), "--rpc=" + ",".join(cluster.rpc)]


LOADS = [
    Load("tpcc", grouped_tpcc),
    Load("committed", committed_tpcc),
    Load("databases", databases),
    Load("ycsb-a", ycsb_a, rate_factor=4, adds_clients=True),
    Load("inserts", inserts, rate_factor=4, parts_max=16, adds_clients=True),
    Load("ungrouped", plain_tpcc, by_default=False),
]
