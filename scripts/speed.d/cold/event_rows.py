"""The table of the benchmark. A row is computed from its number, with slices of one prepared text, so it costs microseconds."""

import math
import random
import uuid
from collections.abc import Iterable, Iterator

TABLE = """CREATE TABLE event (id uuid PRIMARY KEY, account bigint NOT NULL, email text NOT NULL, at bigint NOT NULL,
    status int NOT NULL, body text NOT NULL)"""
INDEXES = ["CREATE INDEX by_account ON event (account, at)", "CREATE INDEX by_email ON event (email)"]
ROW_BYTES = 418  # of CSV, on average
EPOCH = 1_700_000_000

FACTOR = 0x9E3779B97F4A7C15
LOW_64 = (1 << 64) - 1
HEADS = 8191
TEXT_BYTES = 1 << 20  # far more than a block or page, so that no compression finds the repetitions


class Rows:
    """Row n has at = EPOCH + n. The first `count` rows have one random key in each of `count` equal slots, so they can be made in
    key order without sorting. Later rows have any random key. Neighbouring numbers are far apart in the table."""

    def __init__(self, count: int, compressible: bool) -> None:
        self.count = count
        self.slot_width = (1 << 64) // count
        self.stride = next(n for n in range(count * 618 // 1000, 2 * count) if math.gcd(n, count) == 1)
        draw = random.Random(1)
        syllables = [consonant + vowel for consonant in "bdfgklmnprst" for vowel in "aeiou"]
        self.words = ["".join(draw.choices(syllables, k=4))[: draw.randint(3, 8)] for _ in range(4096)]
        if compressible:
            self.text = " ".join(draw.choices(self.words, [1 / rank for rank in range(1, 4097)], k=TEXT_BYTES // 4))
            self.heads, self.shortest, self.tail = [self.head(draw) for _ in range(HEADS)], 100, '"}'
        else:
            letters = bytes(letter for letter in range(32, 127) if letter not in b"\"'\\")
            self.text = draw.randbytes(2 * TEXT_BYTES).translate((3 * letters)[:256]).decode()
            self.heads, self.shortest, self.tail = [""] * HEADS, 260, ""
        self.key_ends = [str(uuid.UUID(int=draw.getrandbits(64)))[19:] for _ in range(HEADS)]

    def head(self, draw: random.Random) -> str:
        return (
            f'{{"kind":"payment.{draw.choice(self.words[:7])}","cents":{draw.randrange(100_000)},"currency":"USD",'
            f'"device":{{"browser":"Firefox on Linux (x86_64)/{draw.randrange(128)}"}},'
            f'"town":"{draw.choice(self.words[:500])}","comment":"'
        )

    def values(self, numbers: Iterable[int]) -> Iterator[tuple[str, int, str, int, str]]:
        """The columns but status."""
        for number in numbers:
            bits = number * FACTOR & LOW_64
            bits = (bits ^ bits >> 32) * FACTOR & LOW_64
            place = number * self.stride % self.count * self.slot_width + bits % self.slot_width if number < self.count else bits
            digits, few = place.to_bytes(8, "big").hex(), bits >> 34
            start, one = few % TEXT_BYTES, few % HEADS
            yield (
                f"{digits[:8]}-{digits[8:12]}-{digits[12:]}-{self.key_ends[one]}",
                few % 999_983,
                f"{self.words[few % 4093]}{few % 99991}@example.org",
                EPOCH + number,
                self.heads[one] + self.text[start : start + self.shortest + few % 151] + self.tail,
            )

    def key(self, number: int) -> str:
        return next(self.values([number]))[0]

    def in_key_order(self) -> Iterator[int]:
        inverse = pow(self.stride, -1, self.count)
        return (slot * inverse % self.count for slot in range(self.count))

    def csv(self, numbers: Iterable[int]) -> str:
        """Quotes are doubled for all rows at once, while NUL stands for those around a field."""
        return "".join(map("%s,%d,%s,%d,0,\0%s\0\n".__mod__, self.values(numbers))).replace('"', '""').replace("\0", '"')

    def insert(self, numbers: Iterable[int]) -> str:
        return "INSERT INTO event VALUES " + ",".join(["('%s',%d,'%s',%d,0,'%s')" % row for row in self.values(numbers)])
