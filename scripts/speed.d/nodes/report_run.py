"""scripts/speed --nodes --reports: how the processes of a cluster share the work of large queries."""

import csv
import re
import statistics
import time
from collections import defaultdict

import reports
from cluster import Cluster, Failure, processor_us
from sqlfile import Statement, read_statements

ROW_BY_ROW = "PRAGMA batches = off"  # batches would take these reports from the fragments
ROUNDS = 3


def queries(only: str) -> list[Statement]:
    return [query for query in read_statements("reports-queries.sql") if re.search(only, query.name)]


def psql(cluster: Cluster, *commands: str) -> list[dict[str, str]]:
    """At the first gateway."""
    options = ("-XqA", "--field-separator=\t", "--pset=footer=off", "--set=ON_ERROR_STOP=1")
    return cluster.run("psql", *options, cluster.url(0), *(f"--command={command}" for command in commands))


def load(cluster: Cluster, scale: int) -> None:
    """Each node leads two ranges of the group, and follows in four. Upkeep would cut such small tables only under load."""
    psql(cluster, *(statement.sql for statement in read_statements("reports-tables.sql")))
    psql(cluster, "PRAGMA group_tables = 'shops(sale.shop, line.shop)'")
    count = min(2 * cluster.nodes, reports.SHOPS)
    cluster.run("ddb-split", "at", "sale", *(str(reports.SHOPS * i // count) for i in range(count)))
    for i, one in enumerate(cluster.run("ddb-split", "list")):
        wanted = [str((i + k) % cluster.nodes + 1) for k in range(3)]
        present = re.findall(r"\d+", one["replicas"])
        for old, new in zip(sorted({*present} - {*wanted}), sorted({*wanted} - {*present})):
            cluster.run("ddb-split", "move", one["id"], old, new)
        cluster.run("ddb-split", "lead", one["id"], wanted[0])
    tables = defaultdict(list)
    for table, row in reports.generate(scale):
        tables[table].append(row)
    for table, rows in tables.items():
        with open(cluster.directory / "rows.csv", "w") as file:
            csv.writer(file, lineterminator="\n").writerows(rows)
        psql(cluster, f"\\copy {table} FROM '{file.name}' (FORMAT csv)")
    psql(cluster, "ANALYZE")
    idle_us = 50_000 * cluster.nodes
    cluster.wait_until("the nodes do not come to rest", lambda: sum(c["us"] for c in cluster.count_for(2).values()) < idle_us)


def timed(cluster: Cluster, *commands: str) -> tuple[list[dict[str, str]], dict[str, float]]:
    """Returns the answer, and what it took in milliseconds."""
    before, start = {name: processor_us(process.pid) for name, process in cluster.processes.items()}, time.monotonic()
    answer = psql(cluster, *commands)
    used = {name: (processor_us(cluster.processes[name].pid) - before[name]) / 1000 for name in cluster.metrics}
    return answer, {
        "ms": 1000 * (time.monotonic() - start),
        "all_ms": sum(used.values()),
        "busiest_ms": max(used.values()),
        "gateway_%": 100 * used["gateway-1"] / sum(used.values()),
    }


def measure(cluster: Cluster, only: str) -> list[dict[str, str]]:
    rows = []
    for query in queries(only):
        route = psql(cluster, ROW_BY_ROW, f"EXPLAIN ROUTE ANALYZE {query.sql}")
        row = {"query": query.name, "nodes": str(cluster.nodes)}
        row["fragments"] = str(sum(line["path"].startswith("fragment") for line in route))
        row["rows"] = route[-1]["rows"]
        figures = defaultdict(list)
        for _ in range(ROUNDS):
            answer, split = timed(cluster, ROW_BY_ROW, query.sql)
            wanted, unsplit = timed(cluster, ROW_BY_ROW, "PRAGMA disabled_mechanisms = fragments", query.sql)
            if answer != wanted:
                raise Failure(f"{query.name} has another answer without fragments")
            for name, figure in [*split.items(), *((f"unsplit_{name}", figure) for name, figure in unsplit.items())]:
                figures[name].append(figure)
        rows.append(row | {name: f"{statistics.median(values):.0f}" for name, values in figures.items()})
    return rows
