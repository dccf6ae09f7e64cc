"""Follows the terms and sizes of ranges, from the rows of ddb-node status and the commands that upkeep prints."""

import re

HANDOVER_SECONDS = 15  # after a split, upkeep may give the last part to another leader
MOVE_SECONDS = 600


class RangeWatch:
    """A new term is a transfer if one was ordered for its range, and otherwise an election."""

    def __init__(self, target_bytes: int) -> None:
        self.target_bytes = target_bytes
        self.terms: dict[str, int] = {}
        self.leaders: dict[str, str] = {}
        self.ordered: dict[str, float] = {}  # by range: until when a transfer is expected
        self.oversized_since: dict[str, float] = {}
        self.elections = self.transfers = self.largest_bytes = 0
        self.longest_oversized = 0.0  # seconds above twice the target

    def hear(self, commands: str, now: float) -> None:
        for verb, first, second in re.findall(r"ddb-split (lead|move|merge) (\d+) (\d+)", commands):
            if verb != "move":
                self.ordered[second if verb == "merge" else first] = now + HANDOVER_SECONDS
            elif self.leaders.get(first) == second:
                self.ordered[first] = now + MOVE_SECONDS

    def see(self, replicas: list[dict[str, str]], now: float) -> None:
        is_first_look = not self.terms
        for replica in replicas:
            if replica["role"] != "leader":
                continue
            id, term, size = replica["range"], int(replica["term"]), int(replica["bytes"])
            if id not in self.terms and not is_first_look:
                self.ordered[id] = now + HANDOVER_SECONDS
            rise = term - self.terms.setdefault(id, term)
            if rise < 0:  # a deposed leader that has yet to hear it
                continue
            is_transfer = rise > 0 and now <= self.ordered.pop(id, -1)
            self.transfers += is_transfer
            self.elections += rise - is_transfer
            self.terms[id], self.leaders[id] = term, replica["node"]
            self.largest_bytes = max(self.largest_bytes, size)
            if size > 2 * self.target_bytes:
                self.longest_oversized = max(self.longest_oversized, now - self.oversized_since.setdefault(id, now))
            else:
                self.oversized_since.pop(id, None)
