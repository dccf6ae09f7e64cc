"""A node is lost for good beside a client, a feed and a running backup. Table, feed and restored copy must have each write."""

import json
import random
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from costs import Count
from large_cluster import GATEWAY_MEGABYTES, NODE_MEGABYTES, LargeCluster
from steady_client import ERRORS, first_line

ROWS_PER_RANGE = 10


class Client(threading.Thread):
    """Increments random counters, and samples the memory of all processes."""

    def __init__(self, cluster: LargeCluster, databases: list[str], table: str, rows: int) -> None:
        super().__init__(daemon=True)
        self.cluster, self.databases, self.table, self.rows = cluster, databases, table, rows
        self.increments: Counter[str] = Counter()  # acknowledged, by database
        self.peaks: dict[str, float] = {}  # megabytes, by kind of process
        self.failures, self.longest_wait = 0, 0.0
        self.ending = threading.Event()

    def run(self) -> None:
        while not self.ending.wait(0.2):
            for database in (self.databases[0], random.choice(self.databases)):
                self.increment(database)
            for name in list(self.cluster.processes):
                kind = name.partition("-")[0]
                try:
                    self.peaks[kind] = max(self.peaks.get(kind, 0), self.cluster.megabytes(name))
                except (KeyError, OSError):
                    continue  # the lost node

    def increment(self, database: str) -> None:
        began = time.monotonic()
        try:
            self.cluster.connect(database).run(f"UPDATE {self.table} SET n = n + 1 WHERE id = {random.randrange(self.rows)}", 1)
            self.increments[database] += 1
        except ERRORS as error:
            self.failures += 1
            print(f"speed: {first_line(error)}", file=sys.stderr)
        self.longest_wait = max(self.longest_wait, time.monotonic() - began)

    def wrong_sums(self, cluster: LargeCluster) -> int:
        query = f"SELECT count(*), sum(n) FROM {self.table}"
        return sum(cluster.connect(name).run(query) != (self.rows, self.increments[name]) for name in self.databases)


def lose_node(cluster: LargeCluster, client: Client) -> Iterator[Count]:
    def updates_in_feed() -> int:
        return sum(json.loads(line)["op"] == "update" for line in cluster.output("feed").split("\n")[:-1])

    backups, followed = str(cluster.directory / "backups"), client.databases[0]
    yield Count("seconds of a full backup", cluster.seconds_of("ddb-backup", "full", backups))
    cluster.spawn("follow", "ddb-backup", "follow", backups)
    cluster.start_feed(f"--database={followed}")
    client.start()
    time.sleep(5)
    ranges, lost, killed_at = len(cluster.ranges()), cluster.lose_busiest_node(), time.monotonic()
    yield Count("lost replicas", 3 * ranges - cluster.total("ddb_replicas"))
    if len(cluster.node_names) < 3:
        cluster.add_node()
    cluster.seconds_until("all ranges have three copies", lambda: cluster.is_repaired(lost, ranges))
    yield Count("seconds from the kill to three copies", time.monotonic() - killed_at, 600)
    client.ending.set()
    client.join()
    yield Count("statements", client.increments.total())
    yield Count("failed statements", client.failures, 0)
    yield Count("longest wait, seconds", client.longest_wait)
    yield Count("wrong sums", client.wrong_sums(cluster), 0)
    client.peaks["gateway"] = max(client.peaks["gateway"], cluster.megabytes("gateway"))
    for kind, peak in client.peaks.items():
        yield Count(f"peak MB, {kind}", peak, GATEWAY_MEGABYTES if kind == "gateway" else NODE_MEGABYTES)
    cluster.seconds_until("the feed has all changes", lambda: updates_in_feed() >= client.increments[followed])
    yield Count("surplus changes in the feed", updates_in_feed() - client.increments[followed], 0)
    cluster.stop("follow")
    cluster.run("ddb-backup", "incr", backups)
    cluster.close()

    copy = LargeCluster(cluster.programs, cluster.directory / "copy")
    try:
        copy.start_with(3)
        copy.sql.run("DROP TABLE ready")
        yield Count("seconds of the restore", copy.seconds_of("ddb-backup", "restore", backups))
        yield Count("wrong sums after the restore", client.wrong_sums(copy), 0)
    finally:
        copy.close()


def among_ranges(cluster: LargeCluster, ranges: int) -> Iterator[Count]:
    """Ranges are placed while they are few, as in a cluster that has grown on nine nodes."""
    cluster.start_with(9)
    cluster.create_counters(ranges * ROWS_PER_RANGE)
    keys = range(0, ranges * ROWS_PER_RANGE, ROWS_PER_RANGE)
    cluster.split("counter", {keys[part * ranges // 36] for part in range(1, 36)} - {0})
    for i, one in enumerate(cluster.ranges()):
        nodes = [str((i + step * (1 + i // 9)) % 9 + 1) for step in range(3)]
        present = set(one["replicas"].split(","))
        for source, target in zip(present - set(nodes), set(nodes) - present):
            cluster.run("ddb-split", "move", one["id"], source, target)
        cluster.run("ddb-split", "lead", one["id"], nodes[0])
    with ThreadPoolExecutor(9) as pool:
        parts = (keys[i * ranges // 9 or 1 : (i + 1) * ranges // 9] for i in range(9))
        list(pool.map(lambda part: cluster.split("counter", part), filter(None, parts)))
    cluster.start_upkeep()
    yield from lose_node(cluster, Client(cluster, ["ddb"], "counter", ranges * ROWS_PER_RANGE))


def among_databases(cluster: LargeCluster, count: int) -> Iterator[Count]:
    cluster.start_with(3)
    cluster.start_upkeep()
    first, *others = (f"shop_{i}" for i in range(count))
    cluster.sql.run(f"CREATE DATABASE {first}")
    cluster.create_tables(20, first)
    cluster.connect(first).run("".join(f"INSERT INTO item_{i} (id) SELECT generate_series(0, 9);" for i in range(20)))
    used = cluster.processor_ms()
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda name: cluster.connect().run(f"CREATE DATABASE {name} TEMPLATE {first}"), others))
    yield Count("processor ms to copy a database", (cluster.processor_ms() - used) / len(others))
    for name in others[::10]:
        cluster.run("ddb-split", "at", f"--database={name}", "item_0", "0")
    migration = cluster.directory / "colour.sql"
    migration.write_text("ALTER TABLE item_2 ADD COLUMN colour text;")
    migrate = "ddb-migrate", "start", "--finish", "--databases=shop_*", str(migration)
    yield Count("seconds to migrate all", cluster.seconds_of(*migrate))
    yield Count("seconds to list their sizes", cluster.seconds_of("ddb-status", "databases"))
    yield from lose_node(cluster, Client(cluster, [first, *others], "item_1", 10))
