"""Draws a transaction while it runs, so that its later steps can depend on earlier replies."""

from collections.abc import Callable
from random import Random
from typing import NamedTuple

from histories import statements
from histories.transaction import Outcome, Reply, Session, Step, Transaction, ask
from pg_session import SqlError

MARK = "INSERT INTO mark VALUES ({writer})"
# Errors of timing, after which ROLLBACK TO may save the transaction.
CONFLICTS = ("40001", "40P01", "55P03")


class Refused(Exception):
    """A constraint or a trigger has refused a statement of a block."""


# One that is not a statement is a method of Script.
Action = str | Callable[["Script"], object]


class Mix(NamedTuple):
    """What transactions are drawn from, by kinds."""

    forms: dict[str, Action]  # the first is the most frequent
    queries: dict[str, Action]
    changes: dict[str, Action]
    locks: tuple[str, ...]  # locking clauses
    begins: tuple[str, ...]  # of blocks that may write
    begin_reading: str

    def kinds(self) -> set[str]:
        return {*self.forms, *self.queries, *self.changes, *self.locks}

    def narrowed(self, random: Random) -> "Mix":
        """Returns a few of the kinds. Two of them then meet much more often, and no third one hides their fault by a conflict."""

        def some(actions: dict[str, Action], count: int) -> dict[str, Action]:
            return dict(random.sample(list(actions.items()), count))

        forms = random.choice([dict([*self.forms.items()][:1]), self.forms, some(self.forms, 1)])
        return self._replace(forms=forms, queries=some(self.queries, 4), changes=some(self.changes, 5))


class Script:
    """Runs one transaction, and records it. It calls `pause` between the statements of a block, `announce` before a commit."""

    def __init__(
        self,
        session: Session,
        record: Transaction,
        mix: Mix,
        random: Random,
        pause: Callable[[], None],
        announce: Callable[[], None],
    ) -> None:
        self._session, self._record, self._mix, self._random = session, record, mix, random
        self._pause, self._announce = pause, announce
        self._locks = mix.locks
        self._may_write = False
        self._purchase = random.randrange(5)

    def run(self) -> None:
        """Raises SqlError or Refused, and may leave a block open then."""
        self._perform(self._mix.forms)

    # The forms of transactions.

    def block(self) -> None:
        self._may_write = True
        self._begin(self._random.choice(self._mix.begins))
        parts = [self._query] * self._random.randint(0, 2) + [self._change] * self._random.randint(1, 2) + [self._mark]
        if self._random.random() < 0.3:
            self._random.shuffle(parts)
        for part in parts:
            if part != self._mark and self._random.random() < 0.25:
                self._in_savepoint(part)
            else:
                part()
        if self._random.random() < 0.05:
            self._session.run("ROLLBACK")
        else:
            self._commit()

    def reading_block(self) -> None:
        if self._random.random() < 0.5:
            self._locks = ()
        self._begin(self._random.choice(self._mix.begins) if self._locks else self._mix.begin_reading)
        for _ in range(self._random.randint(2, 3)):
            self._query()
        self._commit()

    def lone_query(self) -> None:
        self._alone(self._fill(self._choose_statement(self._mix.queries, "") or statements.QUERIES["key"]))

    def lone_change(self) -> None:
        reply = self._alone(self._fill(self._choose_statement(self._mix.changes, "{writer}") or MARK))
        self._record.has_written = bool(reply.answer)

    def message(self) -> None:
        """Several statements in one message, of which the client sees the last answer and all notices."""
        parts = [self._choose_statement(actions, "") for actions in (self._mix.changes, self._mix.queries)]
        self._random.shuffle(parts)
        reply = self._alone("; ".join(self._fill(part) for part in (MARK, *parts) if part))
        self._record.has_written = not reply.refusal

    def under_lock(self) -> None:
        self._perform({"exclusive lock": Script._under_exclusive_lock, "shared lock": Script._under_shared_lock})

    def _under_exclusive_lock(self) -> None:
        self._begin(f"BEGIN ISOLATION LEVEL {self._random.choice(['READ COMMITTED', 'READ COMMITTED', 'SERIALIZABLE'])}")
        self._send(self._random.choice(statements.PURCHASE_LOCKS))
        if self._random.random() < 0.3:
            self._send("DELETE FROM parcel WHERE purchase = {purchase}")
        else:
            self._send("INSERT INTO parcel VALUES ({new}, {purchase})")
        self._mark()
        self._commit()

    def _under_shared_lock(self) -> None:
        self._begin("BEGIN ISOLATION LEVEL READ COMMITTED")
        if self._random.random() < 0.5:
            self._send("SELECT code FROM purchase WHERE id = {purchase} FOR KEY SHARE")
        else:
            self._send("SELECT parcels FROM purchase WHERE id = {purchase} FOR SHARE")
            self._send("SELECT id FROM parcel WHERE purchase = {purchase}")
        self._mark()
        self._commit()

    def last(self) -> None:
        """Reads every table. Its mark places it in the history, so a commit that arrives even later does no harm."""
        self._begin(self._mix.begins[0])
        for table in statements.TABLES:
            self._send(f"SELECT * FROM {table}")
        self._mark()
        self._commit()

    # The steps of several statements.

    def search_and_insert(self) -> None:
        room, night = self._fill("{room} {night}").split()
        search = self._random.choice([f"room = {room}", f"night = {night}", f"room = {room} ORDER BY id LIMIT 1"])
        if found := self._send(f"SELECT id FROM stay WHERE {search} {{lock}}").answer:
            assert isinstance(found, list)
            self._send(f"DELETE FROM stay WHERE id = {found[0][0]}")
        else:
            self._record.kinds.add("empty search")
            self._send(f"INSERT INTO stay VALUES ({{new}}, {room}, {night}, {{writer}})")

    def skip_locked(self) -> None:
        """The replay has no locks to skip, so it only confirms the rows that the search has returned."""
        search = self._fill("SELECT id, balance FROM account WHERE kind <> {kind}")
        found = self._send(f"{search} ORDER BY balance, id LIMIT 1 {self._random.choice(self._mix.locks)} SKIP LOCKED").answer
        assert isinstance(found, list)
        self._record.steps[-1].statement = f"{search} AND id = {found[0][0] if found else 'NULL'}"
        for account, balance in found:
            self._send(f"UPDATE account SET balance = {balance + 7} WHERE id = {account}")

    def claim(self) -> None:
        """As a queue's worker does. The replay changes the row that the search has returned."""
        search = self._fill("SELECT id FROM stay WHERE night <> {night}")
        change = "UPDATE stay SET night = (night + 1) % 3 WHERE id IN ({}) RETURNING id, night"
        found = self._send(change.format(f"{search} ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED")).answer
        assert isinstance(found, list)
        self._record.steps[-1].statement = change.format(f"{search} AND id = {found[0][0] if found else 'NULL'}")

    def current_of(self) -> None:
        name = self._fill("c{new}")
        self._send(f"DECLARE {name} CURSOR FOR SELECT balance FROM account WHERE id = {{account}} FOR UPDATE")
        self._send(f"FETCH 1 FROM {name}")
        self._send(f"UPDATE account SET balance = balance + 3 WHERE CURRENT OF {name}")

    def cursor(self) -> None:
        """SQLite sorts at the first step, so its rows are as independent of later changes as PostgreSQL's."""
        name = self._fill("c{new}")
        self._send(f"DECLARE {name} CURSOR FOR SELECT balance FROM account WHERE kind <> {{kind}} ORDER BY id + 0")
        self._fetch(name, f"FETCH 1 FROM {name}")

    def function_cursor(self) -> None:
        name = self._fill("c{new}")
        self._send(f"SELECT open_accounts({{kind}}, '{name}')")
        self._fetch(name, self._random.choice([f"FETCH 1 FROM {name}", f"MOVE 2 IN {name}", f"SELECT next_of('{name}')"]))

    def locking_cursor(self) -> None:
        name = self._fill("c{new}")
        self._send(f"DECLARE {name} CURSOR FOR SELECT id FROM stay WHERE room = {{room}} {{waiting_lock}}")
        self._send(f"FETCH ALL FROM {name}")

    def _fetch(self, name: str, statement: str) -> None:
        self._send(statement)
        if self._may_write and self._random.random() < 0.5:
            self._change()
        self._send(statement)
        if self._random.random() < 0.5:
            self._send(f"CLOSE {name}")

    def _in_savepoint(self, part: Callable[[], None]) -> None:
        self._send("SAVEPOINT s")
        try:
            part()
            if self._random.random() < 0.5:
                self._send("RELEASE s")
                return self._record.kinds.add("release")
            kind = "rollback to"
        except Refused:
            kind = "rollback of a refusal"
        except SqlError as error:
            if error.code not in CONFLICTS:
                raise
            try:
                self._send("ROLLBACK TO s")
            except SqlError:
                raise error  # which has ended the whole transaction
            return self._record.kinds.add("rollback of a conflict")
        self._send("ROLLBACK TO s")
        self._record.kinds.add(kind)

    def _query(self) -> None:
        self._perform(self._mix.queries)

    def _change(self) -> None:
        self._perform(self._mix.changes)

    def _mark(self) -> None:
        self._send(MARK)
        self._record.has_written = True

    def _perform(self, actions: dict[str, Action]) -> None:
        kind, action = self._random.choice(list(actions.items()))
        if isinstance(action, str):
            self._send(action)
        else:
            action(self)
        self._record.kinds.add(kind)

    def _choose_statement(self, actions: dict[str, Action], having: str) -> str:
        """Returns an action that is a single statement with this part, or an empty text."""
        fitting = [action for action in actions.values() if isinstance(action, str) and having in action]
        return self._random.choice(fitting or [""])

    def _fill(self, template: str) -> str:
        draw, number = self._random.randint, self._record.number
        lock = self._random.choice(self._locks) if self._locks and "lock}" in template and draw(0, 2) else ""
        if lock:
            self._record.kinds.add(lock)
        return template.format(
            **{name: draw(1, 6) for name in ("account", "other", "code")},
            **{name: draw(0, 2) for name in ("kind", "room", "night")},
            item=draw(1, 4),
            amount=draw(1, 30),
            purchase=self._purchase,
            writer=number,
            new=100 * number + len(self._record.steps),
            waiting_lock=lock,
            lock=f"{lock} NOWAIT" if lock and not draw(0, 7) else lock,
        ).strip()

    def _begin(self, statement: str) -> None:
        self._record.begin = statement
        self._session.run(statement)

    def _send(self, template: str) -> Reply:
        statement = self._fill(template)
        reply = ask(self._session, statement)
        self._record.steps.append(Step(statement, reply))
        if reply.refusal:
            raise Refused
        self._pause()
        return reply

    def _alone(self, statement: str) -> Reply:
        """A statement that is refused has only read, and its refusal must fit a state like any other reply."""
        self._record.steps.append(step := Step(statement))
        step.reply = self._end(statement)
        return step.reply

    def _commit(self) -> None:
        self._record.commit.reply = self._end("COMMIT")

    def _end(self, statement: str) -> Reply:
        self._record.outcome = Outcome.UNKNOWN
        self._announce()
        reply = ask(self._session, statement)
        self._record.outcome = Outcome.COMMITTED
        return reply


SQLITE = Mix(
    forms={
        "block": Script.block,
        "reading block": Script.reading_block,
        "lone query": Script.lone_query,
        "lone change": Script.lone_change,
    },
    queries={**statements.QUERIES, "cursor": Script.cursor},
    changes={**statements.CHANGES, "search and insert": Script.search_and_insert},
    locks=(),
    begins=("BEGIN", "BEGIN", "BEGIN IMMEDIATE"),
    begin_reading="BEGIN",
)

POSTGRESQL = Mix(
    forms={
        **SQLITE.forms,
        "message": Script.message,
        "under a lock": Script.under_lock,
    },
    queries={
        **SQLITE.queries,
        **statements.POSTGRESQL_QUERIES,
        "function's cursor": Script.function_cursor,
        "locking cursor": Script.locking_cursor,
    },
    changes={
        **SQLITE.changes,
        **statements.POSTGRESQL_CHANGES,
        "skip locked": Script.skip_locked,
        "claim": Script.claim,
        "current of": Script.current_of,
    },
    locks=statements.LOCKS,
    begins=("BEGIN",),
    begin_reading="BEGIN READ ONLY",
)

# Below SERIALIZABLE, only their locks keep these transactions apart.
UNDER_LOCKS = POSTGRESQL._replace(forms={"under a lock": Script.under_lock})
