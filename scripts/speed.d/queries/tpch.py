"""Rows with the tables, sizes and selectivities of TPC-H: 8.7 million at scale 1.

This is not TPC's generator. Names are numbered words, such as "nation 07", comments are
short, and columns that no query reads are left out. The figures are not TPC-H results.
"""

from collections.abc import Iterator
from datetime import date, timedelta
from random import Random

from engines import Row

DAYS = [str(date(1992, 1, 1) + timedelta(days)) for days in range(2557)]
TODAY = DAYS.index("1995-06-17")
LAST_ORDER_DAY = DAYS.index("1998-08-02")
SUPPLIERS_OF_PART = 4


class Generator:
    """Makes the same rows for the same scale."""

    def __init__(self, scale: float) -> None:
        self.random = Random(1).random
        self.suppliers, self.parts, self.customers, self.orders = (
            max(SUPPLIERS_OF_PART, round(scale * rows)) for rows in (10_000, 200_000, 150_000, 1_500_000)
        )

    def pick(self, count: int) -> int:
        """Returns 1 to `count`, in a third of the time of randint()."""
        return int(self.random() * count) + 1

    def word(self, stem: str, count: int) -> str:
        return f"{stem} {self.pick(count):02}"

    def comment(self, rare_text: str, one_in: int) -> str:
        middle = rare_text if self.pick(one_in) == 1 else "nothing to report"
        return f"note {self.pick(10**9)}, {middle}, filed"

    def supplier_of(self, part: int, choice: int) -> int:
        step = self.suppliers // SUPPLIERS_OF_PART
        return (part + part // self.suppliers + choice * step) % self.suppliers + 1

    def business(self, kind: str, key: int) -> Row:
        """Returns the columns that suppliers and customers share."""
        nation = self.pick(25)
        return (
            key,
            f"{kind} {key:09}",
            self.word("street", 10**6),
            nation,
            f"{nation + 9}-{self.pick(10**9):010}",
            (self.pick(1_100_000) - 100_000) / 100,
            self.comment("customer has complaints", 2000),
        )

    def part(self, key: int) -> Row:
        return (
            key,
            " ".join(self.word("hue", 92) for _ in range(5)),
            self.word("brand", 25),
            f"{self.word('grade', 6)} {self.word('finish', 5)} {self.word('metal', 5)}",
            self.pick(50),
            self.word("box", 40),
        )

    def order(self, key: int) -> Iterator[tuple[str, Row]]:
        day = self.pick(LAST_ORDER_DAY)
        total_cents = 0
        states = set()
        for line in range(1, self.pick(7) + 1):
            part, quantity = self.pick(self.parts), self.pick(50)
            cents = quantity * (90_000 + part * 7717 % 120_000)
            shipped = day + self.pick(121)
            received = shipped + self.pick(30)
            state = "O" if shipped > TODAY else "F"
            total_cents += cents
            states.add(state)
            yield "lineitem", (
                key,
                line,
                part,
                self.supplier_of(part, self.pick(SUPPLIERS_OF_PART)),
                quantity,
                cents / 100,
                (self.pick(11) - 1) / 100,
                (self.pick(9) - 1) / 100,
                "N" if received > TODAY else "AR"[self.pick(2) - 1],
                state,
                DAYS[shipped],
                DAYS[day + 29 + self.pick(61)],
                DAYS[received],
                self.word("handling", 4),
                self.word("mode", 7),
            )
        yield "orders", (
            key,
            3 * self.pick(self.customers // 3) - self.pick(2),  # a third never orders
            states.pop() if len(states) == 1 else "P",
            total_cents / 100,
            DAYS[day],
            self.word("priority", 5),
            self.comment("special packing requests", 100),
        )


def generate(scale: float) -> Iterator[tuple[str, Row]]:
    """Yields each row with the name of its table."""
    make = Generator(scale)
    for key in range(1, 6):
        yield "region", (key, f"region {key:02}")
    for key in range(1, 26):
        yield "nation", (key, f"nation {key:02}", (key - 1) % 5 + 1)
    for key in range(1, make.suppliers + 1):
        yield "supplier", make.business("supplier", key)
    for key in range(1, make.customers + 1):
        yield "customer", (*make.business("customer", key), make.word("segment", 5))
    for key in range(1, make.parts + 1):
        yield "part", make.part(key)
        for choice in range(1, SUPPLIERS_OF_PART + 1):
            supplier = make.supplier_of(key, choice)
            yield "partsupp", (key, supplier, make.pick(9999), make.pick(100_000) / 100)
    for key in range(1, make.orders + 1):
        yield from make.order(key)
