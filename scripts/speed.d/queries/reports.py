"""The rows of reports-tables.sql: at scale 1, a million lines in the sales of 96 shops."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from random import Random

SHOPS = 96
PRODUCTS = 1000
LINES_PER_SALE = 4


def sales_per_shop(scale: float) -> int:
    return max(1, round(scale * 1_000_000 / SHOPS / LINES_PER_SALE))


def changes(scale: float) -> Iterator[str]:
    """Yields updates of random lines without end, the same ones each time."""
    random = Random(2)
    while True:
        shop, sale, number = map(random.randrange, (SHOPS, sales_per_shop(scale), LINES_PER_SALE))
        yield f"UPDATE line SET quantity = 11 - quantity, price = price + 1 WHERE {shop=} AND {sale=} AND {number=}"


def generate(scale: float) -> Iterator[tuple[str, tuple[object, ...]]]:
    """Yields tables' names and rows, the same ones each time."""
    random = Random(1)
    for product in range(PRODUCTS):
        yield "product", (product, f"category {product % 20}")
    for shop in range(SHOPS):
        for sale in range(sales_per_shop(scale)):
            yield "sale", (shop, sale, random.choice(["counter", "phone", "web"]))
            sold = str(datetime(2024, 1, 1) + timedelta(seconds=random.randrange(730 * 86400)))
            for number in range(LINES_PER_SALE):
                price, note = random.randrange(1, 50_000) / 100, random.randbytes(12).hex()
                yield "line", (shop, sale, number, random.randrange(PRODUCTS), random.randint(1, 10), price, sold, note)
