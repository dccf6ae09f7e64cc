"""Compares databases of ddb with the model: in the cluster, restored from backups, and loaded from dumps."""

import shutil
from collections.abc import Sequence

from deployment import Deployment
from harness import Fault, Harness
from model import DEFINITIONS, SNAPSHOT_QUERY, Model, parse_snapshot
from processes import NEVER_EXPECTED, run, run_offline

# Prints a line of names, the rows, and "ok".
INSPECT = (
    *("ddb-route", "--no-header"),
    *("-c", "SELECT group_concat(name) FROM sqlite_schema"),
    *("-c", SNAPSHOT_QUERY),
    *("-c", "PRAGMA integrity_check"),
)


class Checker:
    """`lowest` and `highest` are the bounds of Model.check(). Any thread may call the methods."""

    def __init__(self, harness: Harness, cluster: Deployment, model: Model) -> None:
        self.checked: list[str] = []
        self._harness, self._cluster, self._model = harness, cluster, model

    def check_cluster(self) -> None:
        lowest = self._model.acknowledged()
        self.check_output("the cluster", self._cluster.run(*INSPECT), lowest)

    def check_replicas(self) -> None:
        """Takes up to a minute, because each node compares what it has flushed."""
        command = self._cluster.command("ddb-split", "check", "--wait", "90s")
        self._harness.retry(lambda: run(self._harness, command, faults=(1, *NEVER_EXPECTED)))

    def check_backup(self, source: Sequence[str], lowest: Sequence[int], highest: Sequence[int] = ()) -> None:
        self._check_load(f"a restore of {' '.join(source)}", ["ddb-backup", "restore", *source], lowest, highest)

    def check_dump(self, file: str, lowest: Sequence[int]) -> None:
        self._check_load(f"a load of {file}", ["ddb-route", file], lowest, ())

    def check_output(self, what: str, output: str, lowest: Sequence[int], highest: Sequence[int] = ()) -> None:
        """Checks what INSPECT has printed."""
        names, *lines = output.splitlines()
        if missing := DEFINITIONS.keys() - names.split(","):
            raise Fault(f"{what} lacks {', '.join(sorted(missing))}")
        self._model.check(what, parse_snapshot(line for line in lines if line.startswith("[")), lowest, highest)
        if (findings := [line for line in lines if not line.startswith("[")]) != ["ok"]:
            raise Fault(f"{what} fails integrity_check: {findings[:5]}")
        self.checked.append(what)

    def _check_load(self, what: str, load: Sequence[str], lowest: Sequence[int], highest: Sequence[int]) -> None:
        scratch = self._cluster.new_name("scratch")
        there = ("--data", scratch, "--timeout", "2m")
        run_offline(self._harness, *load, *there)
        self.check_output(f"{what} in {scratch}", run_offline(self._harness, *INSPECT, *there), lowest, highest)
        shutil.rmtree(scratch)
