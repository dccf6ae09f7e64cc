"""Two consumers of ddb-changes, whose copies must equal the model."""

import json
import sqlite3
from collections import Counter
from contextlib import closing
from pathlib import Path
from typing import Any

from deployment import Deployment
from harness import Fault, Harness, TryAgain
from model import CLIENTS, COLUMNS, Model, Row, Snapshot, read_snapshot

Event = dict[str, Any]


class JsonCopy:
    """Applies each change once, in the way that ddb-changes(1) describes, and checks the rows after each batch."""

    def __init__(self, model: Model) -> None:
        self.steps = [-1] * CLIENTS
        self._model = model
        self._rows: Snapshot = Counter()
        self._resolved = 0
        self._offsets: Counter[Path] = Counter()

    def read(self, output: Path) -> None:
        """Applies the complete batches that the file has gained."""
        with output.open("rb") as lines:
            lines.seek(self._offsets[output])
            batch: list[Event] = []
            while (line := lines.readline()).endswith(b"\n"):
                batch.append(json.loads(line))
                if batch[-1]["op"] == "resolved":
                    self.apply(batch)
                    batch, self._offsets[output] = [], lines.tell()

    def apply(self, batch: list[Event]) -> None:
        events = [event for event in batch if int(event.get("ts", 0)) > self._resolved and event.get("table") in COLUMNS]
        for event in events:
            self._apply_event(event)
        what = f"the JSON feed's batch {batch[-1]['ts']}"
        steps = self._model.check(what, self._rows, self.steps)
        # Equal rows do not show that no change was skipped, but every transaction updates its client's row.
        updates = [event["row"] for event in events if (event["op"], event["table"]) == ("update", "client")]
        for client, (before, after) in enumerate(zip(self.steps, steps)):
            told = [row["step"] for row in updates if row["id"] == client]
            if self._resolved and told != list(range(before + 1, after + 1)):
                raise Fault(f"{what} takes client {client} from step {before} to {after}, and has updates for {told}")
        self.steps, self._resolved = steps, max(self._resolved, int(batch[-1]["ts"]))

    def _apply_event(self, event: Event) -> None:
        def row(side: str) -> Row:
            return (event["table"], *(event[side][column] for column in COLUMNS[event["table"]]))

        if event["op"] in ("create", "drop"):
            self._rows = Counter(kept for kept in self._rows.elements() if kept[0] != event["table"])
        if event["op"] in ("update", "delete"):
            old = row("old")
            if old not in self._rows:
                raise Fault(f"the JSON feed changes a row that it has not sent: {event}")
            if copies := self._rows.pop(old) - 1:
                self._rows[old] = copies
        if event["op"] in ("update", "insert", "copy"):
            self._rows[row("row")] += 1


class Feeds:
    def __init__(self, harness: Harness, cluster: Deployment, model: Model) -> None:
        self._harness, self._model = harness, model
        self._copy = JsonCopy(model)
        feed = ("ddb-changes", "--snapshot", "--every", "1s", "--cursor")
        consumer = "sqlite3 -init /dev/null -bail -cmd '.timeout 600000' -cmd 'PRAGMA synchronous = OFF' copy.db"
        self.json = cluster.add_service("json-feed", *feed, "json.cursor")
        self.sql = cluster.add_service("sql-feed", *feed, "sql.cursor", "--sql", "--exec", consumer)

    def check(self) -> None:
        """Waits until both copies have all that is acknowledged now. For one thread at a time."""
        wanted = self._model.acknowledged()

        def attempt() -> None:
            for service, steps in (self.json, self._check_json()), (self.sql, self._check_sql()):
                if any(step < low for step, low in zip(steps, wanted)):
                    raise TryAgain(f"{service.name} is at steps {steps}, before {wanted}: {service.last_words()}")

        self._harness.retry(attempt)

    def _check_json(self) -> list[int]:
        for output in list(self.json.outputs):
            self._copy.read(output)
        return self._copy.steps

    def _check_sql(self) -> list[int]:
        try:
            with closing(sqlite3.connect("copy.db")) as copy:
                return self._model.check("the SQL feed's copy", read_snapshot(copy), [0] * CLIENTS)
        except sqlite3.OperationalError as error:  # locked, or before the first batch
            raise TryAgain(f"the SQL feed's copy: {error}")
