"""What a client has sent and received in one transaction."""

import math
from dataclasses import dataclass, field
from enum import Enum
from typing import NamedTuple, Protocol

from model import Answer
from pg_session import SqlError

# Prefixes of the SQLSTATEs by which constraints and triggers refuse a change. These depend on the rows alone.
REFUSALS = ("23", "P0001")


class Session(Protocol):
    def run(self, statement: str) -> Answer:
        """Raises SqlError."""

    def take_notices(self) -> list[str]:
        """Returns the notices since the last call."""

    def close(self) -> None:
        """The next statement connects again."""


class Reply(NamedTuple):
    """Rows and notices are sorted, because plans may visit rows in any order."""

    answer: Answer
    notices: list[str]
    refusal: str = ""  # its SQLSTATE

    def __str__(self) -> str:
        return f"{self.refusal or self.answer} {self.notices or ''}".strip()


def ask(session: Session, statement: str) -> Reply:
    """Raises SqlError for any error but a refusal."""
    session.take_notices()
    try:
        return Reply(session.run(statement), sorted(session.take_notices()))
    except SqlError as error:
        if not error.code.startswith(REFUSALS):
            raise
        return Reply(None, sorted(session.take_notices()), error.code)


class Outcome(Enum):
    COMMITTED = "committed"
    ABORTED = "aborted"
    UNKNOWN = "unknown"


@dataclass
class Step:
    statement: str
    reply: Reply | None = None  # None if it was lost


@dataclass(eq=False)
class Transaction:
    number: int
    began: float  # before its first statement was sent
    ended: float = math.inf  # after its commit was acknowledged
    outcome: Outcome = Outcome.ABORTED
    begin: str = ""  # the statement; empty outside of a block
    steps: list[Step] = field(default_factory=list)  # without BEGIN and COMMIT
    commit: Step = field(default_factory=lambda: Step("COMMIT"))
    has_written: bool = False  # its number into a row
    kinds: set[str] = field(default_factory=set)  # of its form, its steps and its locks

    def __str__(self) -> str:
        head = f"transaction {self.number} ({self.begin or 'no block'}, {self.outcome.value})"
        return head + "".join(f"\n    {step.statement} -> {step.reply}" for step in self.steps)
