"""The rows of a help desk: about 330 000 at scale 1, and 100 000 finished jobs.

Values are skewed: one company has half of the people, one person has filed a tenth of
the tickets, and nearly all tickets are closed.
"""

import json
from collections.abc import Iterator
from datetime import datetime, timedelta
from random import Random

from engines import Row

OPENING = datetime(2024, 1, 1)
WAITING_JOBS = 50


def moment(minutes: int) -> str:
    return str(OPENING + timedelta(minutes=minutes))


def person(random: Random, number: int, companies: int) -> Row:
    company = 1 if number % 2 else random.randint(2, companies)
    profile = {"language": "en", "office": {"room": number // 4}}
    if number % 5000 == 7:
        profile["beta"] = "yes"
    mail = f"Person.{number}@example.com"
    return number, company, mail, f"name {number * 37 % 9973}", json.dumps(profile)


def ticket(random: Random, number: int, people: int, topics: int) -> Row:
    closed = number % 400 != 0
    return (
        number,
        1 if number % 10 == 3 else random.randint(2, people),
        random.randint(1, topics),
        "closed" if closed else random.choice(("open", "waiting")),
        random.randrange(500_000) / 100,
        moment(5 * number),
        moment(5 * (number + random.randrange(900)) + 1) if closed else None,
        f"{{support,build{number // 8}}}",
    )


def generate(scale: float) -> Iterator[tuple[str, Row]]:
    """Yields each row with the name of its table, parents before their children."""
    random = Random(1)
    companies, topics, people, tickets, replies, articles, jobs = (
        max(10, round(scale * rows)) for rows in (500, 5_000, 25_000, 100_000, 160_000, 40_000, 100_000)
    )
    for number in range(1, companies + 1):
        yield "company", (number, f"company {number}")
    for number in range(1, topics + 1):
        yield "topic", (number, number // 4 or None, f"topic {number}")
    for number in range(1, people + 1):
        yield "person", person(random, number, companies)
    for number in range(1, tickets + 1):
        yield "ticket", ticket(random, number, people, topics)
    for number in range(1, replies + 1):
        parent, author = random.randint(1, tickets), random.randint(1, people)
        yield "reply", (number, parent, author, random.randint(1, 90))
    for number in range(1, articles + 1):
        draft, body = random.randbytes(400).hex(), random.randbytes(500).hex()
        yield "article", (number, random.randint(1, topics), draft, body)
    for number in range(1, jobs + WAITING_JOBS + 1):
        yield "job", (number, moment(number), "done" if number <= jobs else "ready")
