"""Everything that an operation can act on."""

import threading
from pathlib import Path

from bucket import Bucket
from checker import Checker
from deployment import Deployment
from feeds import Feeds
from harness import Harness, TryAgain
from model import SCHEMA, Model
from workload import Workload


class World:
    def __init__(self, harness: Harness, seed: int) -> None:
        self.harness = harness
        self.model = Model()
        self.cluster = Deployment(harness)
        self.workload = Workload(harness, self.cluster.pg, self.model, seed)
        self.checker = Checker(harness, self.cluster, self.model)
        self.feeds = Feeds(harness, self.cluster, self.model)
        self.follower = self.cluster.add_service("follow", "ddb-backup", "follow", "--rate", "0", "followed")
        self.bucket = Bucket(harness, self.cluster)
        self.pruning = threading.Lock()  # keeps prune from removing files that a restore is about to read
        self.true_clocks = threading.Lock()  # keeps regional clocks off while a clock breaks the bound of DDB_CLOCK

    def start(self, grouped: bool) -> None:
        self.cluster.start()
        self.harness.retry(self._create_tables)
        self.cluster.sql("ALTER TABLE visit ALTER ends EXPIRE AFTER '0s' IN UNIX SECONDS")
        if grouped:
            self.cluster.sql("PRAGMA group_tables = 'east(account.shop, sale.shop, audit.shop)'")
        self.workload.commit_steps(1)
        for service in self.follower, self.feeds.json, self.feeds.sql:
            service.start()
        self.feeds.check()
        self.wait_for_follower(0)
        self.bucket.start()

    def wait_for_follower(self, timestamp: int) -> None:
        """Waits until `ddb-backup follow` has saved that moment, going by the names of ddb-backup(5)."""

        def attempt() -> None:
            if all(int(file.name.split("-")[1]) < timestamp for file in Path("followed").glob("[0-9]*")):
                raise TryAgain(f"follow has not saved {timestamp}: {self.follower.last_words()}")

        self.harness.retry(attempt)

    def _create_tables(self) -> None:
        if not self.cluster.sql("SELECT name FROM sqlite_schema"):
            self.cluster.attempt("ddb-route", "-c", f"BEGIN; {SCHEMA} COMMIT")
