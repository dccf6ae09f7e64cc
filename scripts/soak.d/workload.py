"""Clients that commit a seeded series of transactions, each exactly once, and compare every answer with the model's."""

import contextlib
import threading
import time
from collections.abc import Iterator, Sequence
from functools import partial
from random import Random

from harness import Fault, Harness
from model import CLIENTS, SHOPS, Answer, History, Model
from pg_session import PgSession, SqlError

IDS = 100  # client n has the accounts and sales from n * IDS on
ACCOUNTS = 12  # of each client
LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
# Prefixes of SQLSTATEs: errors that a client has to expect, and those of them after which a COMMIT may have succeeded.
TRANSIENT = ("08", "40", "53", "57", "72000")
IN_DOUBT = ("08", "40003", "57P01")


def first_statements(client: int) -> list[str]:
    ids = range(client * IDS, client * IDS + ACCOUNTS)
    return [
        f"INSERT INTO client VALUES ({client}, {client % SHOPS}, 0) ON CONFLICT DO NOTHING",
        f"INSERT INTO rate VALUES ({client}, {client % SHOPS}, 0)",
        "INSERT INTO account VALUES " + ", ".join(f"({n}, {n % SHOPS}, 'n{n}', 50)" for n in ids),
        "INSERT INTO sale VALUES " + ", ".join(f"({n % SHOPS}, {n}, {n}, 1)" for n in ids),
    ]


def random_statement(random: Random, client: int, step: int) -> str:
    """Returns a statement that means the same in both dialects. It may violate a constraint."""
    first = client * IDS
    own = f"BETWEEN {first} AND {first + IDS - 1}"
    account, sale, name = first + random.randrange(ACCOUNTS), first + random.randrange(IDS), f"'n{first + random.randrange(40)}'"
    shop, amount = random.randrange(SHOPS), random.randint(-30, 30)
    visit, ends = step * CLIENTS + client, int(time.time()) + random.choice([-3600, 2, 5, 10, 86400])
    add = "ON CONFLICT (shop) DO UPDATE SET amount = total.amount + excluded.amount"
    mine = f"own{client}"
    weighted = {
        f"INSERT INTO account (id, shop, name, balance) VALUES ({account}, {shop}, {name}, 50)": 6,
        f"UPDATE account SET balance = balance + {amount} WHERE id = {account} RETURNING balance": 12,
        f"UPDATE account SET balance = balance + 1 WHERE shop = {shop} AND id {own}": 2,
        f"UPDATE account SET shop = {shop}, name = {name} WHERE id = {account}": 5,
        f"DELETE FROM account WHERE id = {account}": 1,
        f"INSERT INTO sale (shop, id, account, price) VALUES ({shop}, {sale}, {account}, {amount})": 12,
        f"UPDATE sale SET price = price + 1 WHERE account = {account}": 3,
        f"UPDATE sale SET shop = {shop} WHERE id = {sale}": 3,
        f"DELETE FROM sale WHERE shop = {shop} AND account = {account}": 3,
        f"DELETE FROM audit WHERE account = {account}": 4,
        f"UPDATE rate SET percent = {step} WHERE id = {client}": 1,
        f"INSERT INTO total (shop, {mine}, amount) VALUES ({shop}, 1, {amount}) {add}, {mine} = total.{mine} + 1": 6,
        f"SELECT {mine} FROM total WHERE shop = {shop} AND {mine} > 0": 3,
        f"SELECT shop, {mine} FROM total WHERE {mine} > 0": 2,
        f"INSERT INTO visit (id, shop, ends) VALUES ({visit}, {shop}, {ends})": 4,
        f"SELECT percent FROM rate WHERE id = {client}": 8,
        f"SELECT id, balance FROM account WHERE name = {name}": 3,
        f"SELECT id FROM account WHERE shop = {shop} AND balance > 40 AND id {own}": 3,
        f"SELECT a.name, s.id, s.price FROM account a JOIN sale s ON s.account = a.id WHERE a.id {own} AND s.shop = {shop}": 3,
        f"SELECT count(*), sum(amount) FROM audit WHERE account = {account}": 3,
    }
    return random.choices(list(weighted), list(weighted.values()))[0]


class Client:
    def __init__(self, harness: Harness, gateways: Sequence[str], number: int, history: History, seed: int) -> None:
        self._harness, self._number, self._history = harness, number, history
        self._sessions = [PgSession(harness, address) for address in gateways]
        self._random = Random(f"{seed} client {number}")
        self._in_doubt = False  # an earlier attempt at the current step may have committed

    def run(self, pause_seconds: float, finished: threading.Event) -> None:
        while not finished.is_set():
            self.commit_step()
            self._harness.sleep(pause_seconds)

    def commit_step(self) -> None:
        step = self._history.last_step() + 1
        statements = self._statements(step)
        expected = self._history.add_step(statements)
        self._in_doubt = False
        self._harness.retry(partial(self._attempt, self._random.choice(LEVELS), statements, expected))
        self._history.acknowledged = step

    def _statements(self, step: int) -> list[str]:
        """The first statement changes no row if the step has committed, which makes it safe to repeat the transaction."""
        if step == 0:
            return first_statements(self._number)
        guard = f"UPDATE client SET step = {step} WHERE id = {self._number} AND step = {step - 1}"
        return [guard] + [random_statement(self._random, self._number, step) for _ in range(self._random.randint(1, 4))]

    def _attempt(self, level: str, statements: list[str], expected: list[Answer]) -> None:
        self._sessions.reverse()
        session, committing = self._sessions[0], False
        try:
            if session.run(f"BEGIN ISOLATION LEVEL {level}; {statements[0]}") != 1:
                if not self._in_doubt:
                    raise Fault(f"a commit was lost, or one that failed was applied: no row for {statements[0]}")
                session.run("ROLLBACK")
                return
            answers = [1] + [answer_of(session, text, right is None) for text, right in zip(statements[1:], expected[1:])]
            committing = True
            session.run("COMMIT")
        except SqlError as error:
            session.close()
            # An attempt in doubt may commit in the middle of this one, whose rows then collide with it.
            if not error.code.startswith(TRANSIENT) and not (self._in_doubt and error.code.startswith("23")):
                raise Fault(f"{error}, at {level} in {statements}")
            self._in_doubt |= committing and error.code.startswith(IN_DOUBT)
            raise
        if answers != expected:
            raise Fault(f"{statements} at {level} answered {answers}, and the model {expected}")


def answer_of(session: PgSession, statement: str, in_savepoint: bool) -> Answer:
    if not in_savepoint:
        return session.run(statement)
    try:
        return session.run(f"SAVEPOINT s; {statement}")
    except SqlError as error:
        if not error.code.startswith("23"):
            raise
    session.run("ROLLBACK TO s")
    return None


class Workload:
    def __init__(self, harness: Harness, gateways: Sequence[str], model: Model, seed: int) -> None:
        self._harness = harness
        self._clients = [Client(harness, gateways, number, history, seed) for number, history in enumerate(model.histories)]

    def commit_steps(self, count: int) -> None:
        """Commits `count` transactions of each client, in the calling thread."""
        for client in self._clients * count:
            client.commit_step()

    @contextlib.contextmanager
    def running(self, per_second: float) -> Iterator[None]:
        """Runs the clients in threads. Afterwards no transaction is in doubt."""
        finished = threading.Event()
        work = [partial(client.run, CLIENTS / per_second, finished) for client in self._clients]
        threads = [self._harness.spawn(f"client {number}", run) for number, run in enumerate(work)]
        yield
        finished.set()
        self._harness.join(threads)
