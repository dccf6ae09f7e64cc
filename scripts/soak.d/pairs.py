"""Which operations have met, and which should meet next."""

from collections import Counter
from collections.abc import Sequence
from itertools import combinations, product
from random import Random


class Pairs:
    def __init__(self, names: Sequence[str]) -> None:
        self._names = names
        self._rounds: Counter[tuple[str, str]] = Counter()  # that had both operations; (a, a) counts all rounds of a

    def record(self, names: Sequence[str]) -> None:
        self._rounds.update(product(names, names))

    def all_have_run(self) -> bool:
        return all(self._rounds[name, name] for name in self._names)

    def all_have_met(self) -> bool:
        return self._unmet(self._names) == 0

    def choose(self, random: Random, count: int) -> list[str]:
        """Returns the next round: of some greedy choices, the one in which most pairs meet for the first time."""
        return max((self._choose_greedily(random, count) for _ in range(30)), key=self._unmet)

    def report(self) -> str:
        lines = []
        for row, name in enumerate(self._names, 1):
            lines.append(f"{row:2} {name:14}" + "".join(f" {self._rounds[name, other] or '.':>2}" for other in self._names[:row]))
        lines.append(" " * 17 + "".join(f" {column + 1:2}" for column in range(len(self._names))))
        total = len(self._names) * (len(self._names) - 1) // 2
        return "\n".join([*lines, f"{total - self._unmet(self._names)} of {total} pairs have met"])

    def _unmet(self, names: Sequence[str]) -> int:
        return sum(not self._rounds[pair] for pair in combinations(names, 2))

    def _choose_greedily(self, random: Random, count: int) -> list[str]:
        def gain(name: str) -> list[int]:
            return [sum(not self._rounds[name, other] for other in others) for others in (chosen, self._names)]

        chosen: list[str] = []
        left = random.sample(self._names, len(self._names))
        while left and len(chosen) < count:
            chosen.append(max(left, key=gain))
            left.remove(chosen[-1])
        return chosen
