"""A mock of S3, and two `ddb-backup auto` that save the cluster there."""

import contextlib
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from deployment import Deployment
from harness import Harness, TryAgain
from processes import Service, run_offline

MOCK = Path(__file__).resolve().parents[2] / "t/lib/s3_mock.py"
BUCKET = "s3://shop/soak"
AUTO = ("ddb-backup", "auto", "--rate", "0", "--full-every", "2m", BUCKET)


class Bucket:
    def __init__(self, harness: Harness, cluster: Deployment) -> None:
        self._harness = harness
        self.server = Service(harness, "s3", ["env", "S3_MOCK_HOST=127.0.0.1", sys.executable, "-B", str(MOCK), "s3"])
        self.writers = [cluster.add_service(f"auto-{number}", *AUTO) for number in (1, 2)]

    def start(self) -> None:
        self.server.start()
        port = Path("s3/port")
        self._harness.wait_until(lambda: port.exists() and port.read_text(), "the bucket does not listen")
        os.environ.update(
            AWS_ENDPOINT_URL=f"http://127.0.0.1:{port.read_text()}",
            AWS_ACCESS_KEY_ID="MADEUP",
            AWS_SECRET_ACCESS_KEY="made/up+secret",
            AWS_CONFIG_FILE=os.devnull,
            AWS_SHARED_CREDENTIALS_FILE=os.devnull,
        )
        for writer in self.writers:
            writer.start()
        self.wait_for(0)

    @contextlib.contextmanager
    def failing(self, answer: str) -> Iterator[None]:
        """Gives this answer to all writes."""
        Path("s3/always").write_text("".join(f"{request} {answer}\n" for request in ("put", "begin", "delete")))
        yield
        Path("s3/always").unlink()

    def ends(self) -> dict[str, int]:
        """The last moment of each timeline."""
        rows = map(json.loads, run_offline(self._harness, "ddb-backup", "list", "--json", BUCKET).splitlines())
        return {row["timeline"]: int(row["timestamp"]) for row in rows}

    def wait_for(self, timestamp: int, besides: tuple[str, ...] = ()) -> str:
        """Waits until a timeline has this moment, and returns its name. Only a commit after it makes a writer save it soon."""

        def attempt() -> str:
            for timeline, end in self.ends().items():
                if end > timestamp and timeline not in besides:
                    return timeline
            raise TryAgain(f"auto has not saved {timestamp}: {[writer.last_words() for writer in self.writers]}")

        return self._harness.retry(attempt)

    def save_all(self, cluster: Deployment, besides: tuple[str, ...] = ()) -> str:
        """Waits until a timeline has all commits of this cluster so far, and returns its name."""
        timestamp = int(cluster.rows("ddb-oracle", "time")[0]["timestamp"])
        cluster.sql(f"PRAGMA user_version = {(timestamp >> 16) % 1_000_000}")
        return self.wait_for(timestamp, besides)
