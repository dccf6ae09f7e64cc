"""One script on ddb and on its peer, statement by statement, under the same wrappers."""

import functools
import os
import random
import re
from pathlib import Path
from typing import NamedTuple

import statements as sql
from clients import Answer, HttpClient, PgClient, RpcClient, SqliteClient
from corpus import POSTGRESQL
from servers import ADMIN, PASSWORD

REFUSED = "0A000"
FAILING = "an error, which ends a transaction block as a refusal does"
PEER_FILE = Path("peer.db")


class Fault(Exception):
    """A step of a wrapper works in the peer, and fails in ddb."""


class Outcome(NamedTuple):
    ours: Answer
    peers: Answer
    sent: str
    is_wrapped: bool  # each wrapper has had its effect on this statement
    is_open: bool = False  # the peer's answer depends on the order of its rows


def send_plainly(client, text, parameters=None):
    return client.send(text, parameters)


def agree(text, one, other):
    if one.state or other.state:
        return one.state == other.state
    if one.rows == other.rows or sql.has_order(text):
        return (one.rows, one.count) == (other.rows, other.count)
    return sorted(map(repr, one.rows)) == sorted(map(repr, other.rows)) and one.count == other.count


class Lockstep:
    """Wrappers set the public fields before the first connection, and use the methods for their own steps."""

    def __init__(self, cluster, postgresql, dialect, wrappers, seed):
        self.cluster, self.postgresql, self.wrappers = cluster, postgresql, wrappers
        self.is_postgresql = dialect == POSTGRESQL
        self.random = random.Random(seed)
        self.user = ADMIN
        self.wants_password = self.by_http = False
        self.library = None  # of SQLite, if it is not the system's
        self.database_settings = []
        self.database = "first"
        self.loaded_copy = None  # a database of PostgreSQL's that has taken ddb's place
        self.settings = []  # statements that a new session repeats
        self.tables = {}  # how the script has spelt each name
        self.ours = self.peer = None

    @property
    def servers(self):
        return [self.cluster] + [self.postgresql] * self.is_postgresql

    def create_database(self, server, name, options=""):
        if server is self.postgresql:
            options += " STRATEGY file_copy"  # the log would take longer
        settings = [f"ALTER DATABASE {name} SET {setting}" for setting in self.database_settings]
        owner = f"OWNER {self.user}" * (self.user != ADMIN)
        for answer in server.administer(f"CREATE DATABASE {name} {owner} {options}", *settings):
            if answer.state:
                raise Fault(f"CREATE DATABASE {name} {options}: {answer}")

    def new_sessions(self):
        ports = self.cluster.gateway(self.library, self.wants_password)
        if self.loaded_copy:
            pair = [PgClient(self.postgresql.ports.address(name, self.user)) for name in (self.loaded_copy, self.database)]
        elif self.is_postgresql:
            pair = [PgClient(one.address(self.database, self.user)) for one in (ports, self.postgresql.ports)]
        else:
            by_http = self.by_http or self.wants_password
            pair = [
                HttpClient(ports.http, self.database, self.user, PASSWORD)
                if by_http
                else RpcClient(ports.rpc, self.database, self.user),
                SqliteClient(str(self.library or "libsqlite3.so.0"), str(PEER_FILE)),
            ]
        for client in pair:
            for setting in self.settings:
                client.send(setting)
        return pair

    def connect(self):
        self.ours, self.peer = self.new_sessions()

    def disconnect(self):
        for client in filter(None, (self.ours, self.peer)):
            client.close()
        self.ours = self.peer = None

    def __enter__(self):
        PEER_FILE.unlink(missing_ok=True)
        return self

    def __exit__(self, *_):
        for wrapper in self.wrappers:
            wrapper.close(self)
        self.disconnect()

    def begin(self):
        for wrapper in self.wrappers:
            wrapper.configure(self)
        for server in self.servers:
            if self.user != ADMIN:
                server.administer(f"CREATE ROLE {self.user} LOGIN PASSWORD '{PASSWORD}'")
            self.create_database(server, self.database)
        self.connect()
        for wrapper in self.wrappers:
            wrapper.open(self)

    def ask_peer(self, text):
        """The rows of a query, which leaves an open transaction as it is."""
        return self.on_trial(self.peer, lambda: self.peer.send(text), lambda _: False).rows

    def on_trial(self, client, act, keeps):
        """What `act` has done stays only if `keeps` says so of its answer."""
        nested = client.in_transaction if self.is_postgresql else True
        client.send("SAVEPOINT trial" if nested else "BEGIN")
        answer = act()
        if not keeps(answer):
            client.send("ROLLBACK TO trial" if nested else "ROLLBACK")
            return self.ended(client, "RELEASE trial", answer) if nested else answer
        return self.ended(client, "RELEASE trial" if nested else "COMMIT", answer)

    def ended(self, client, ending, answer):
        """A deferred constraint fails at the end."""
        ended = client.send(ending)
        if ended.state and not self.is_postgresql and not answer.state:
            client.send("ROLLBACK")
        return ended if ended.state and not answer.state else answer

    def attempt(self, *steps):
        """A wrapper's own statements take effect on both sides, or on none if the peer fails or ddb refuses them by name."""

        def perform(client, texts):
            for text in texts:
                if (answer := client.send(text)).state:
                    return answer._replace(message=f"{text}: {answer.message}")
            return Answer()

        def keeps(answer):
            if not answer.state:
                outcomes.append(self.on_trial(self.ours, lambda: perform(self.ours, steps), lambda ours: not ours.state))
            return bool(outcomes) and not outcomes[0].state

        outcomes = []
        if self.peer.is_aborted:
            return False
        checks = ("SET CONSTRAINTS ALL IMMEDIATE",) * (self.is_postgresql and not self.peer.in_transaction)
        self.on_trial(self.peer, lambda: perform(self.peer, steps + checks), keeps)
        if outcomes and outcomes[0].state not in (None, REFUSED):
            raise Fault(str(outcomes[0]))
        return bool(outcomes) and not outcomes[0].state

    def administer(self, *steps):
        """A superuser's statements for ddb alone. They would not see the tables of an open transaction."""
        if self.peer.in_transaction or self.loaded_copy:
            return False
        return not any(answer.state for answer in self.cluster.administer(*steps, database=self.database))

    def depends_on_order(self, text, ours, answer):
        """Asks the peer again, with its rows in other orders. Rows that only change places there excuse no other rows of ours."""
        compared = text if agree("", ours, answer) else ""

        def ask_shuffled(seed):
            if not self.is_postgresql:
                self.peer.send("PRAGMA reverse_unordered_selects = on")
                again = self.peer.send(text)
                self.peer.send("PRAGMA reverse_unordered_selects = off")
                return again
            self.peer.send(f"SELECT setseed({seed / 100}); SET LOCAL enable_hashagg = {seed % 2}")
            self.peer.send(f"SET LOCAL enable_hashjoin = {seed % 3 > 0}; SET LOCAL enable_seqscan = {seed % 5 > 0}")
            for table in self.tables.values():
                for column in self.columns(table)[-1:]:
                    moves = f"UPDATE {table} SET {column} = {column} WHERE random() < 0.5"
                    self.on_trial(self.peer, functools.partial(self.peer.send, moves), lambda moved: not moved.state)
            return self.peer.send(text)

        for seed in range(12 if self.is_postgresql else 1):
            again = self.on_trial(self.peer, functools.partial(ask_shuffled, seed), lambda _: False)
            if not again.state and not agree(compared, answer, again):
                return True
        return False

    def peer_has_drawn(self):
        """The peer tries a wrapped statement first. If ddb then refuses it, no rollback gives the peer's numbers back."""
        if not self.is_postgresql or self.peer.is_aborted:
            return False
        peers = self.ask_peer("SELECT lastval()")
        return bool(peers) and peers != self.on_trial(self.ours, lambda: self.ours.send("SELECT lastval()"), lambda _: False).rows

    def has_left_a_gap(self, text):
        """In SQLite's dialect, ddb may skip automatic rowids. A table then has as many rows as the peer's, with larger keys."""
        if self.is_postgresql or not sql.is_change(text) or not any(wrapper.leaves_gaps for wrapper in self.wrappers):
            return False
        listing = "SELECT t.name, c.name FROM sqlite_schema t, pragma_table_info(t.name) c WHERE pk AND c.type LIKE 'integer'"
        for table, key in self.ask_peer(listing) if {"insert", "replace"}.intersection(sql.words(text)) else []:
            query = f'SELECT count(*), total("{key[1:-1]}") FROM "{table[1:-1]}"'
            for ours, peers in zip(self.ours.send(query).rows, self.peer.send(query).rows):
                if ours[0] == peers[0] and float(ours[1]) > float(peers[1]):
                    return True
        return False

    def columns(self, table):
        if self.is_postgresql:
            listing = "SELECT quote_ident(attname) FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attgenerated = ''"
            return [name for name, in self.ask_peer(f"{listing} AND attrelid = to_regclass($${table}$$) ORDER BY attnum")]
        return [f'"{name[1:-1]}"' for name, in self.ask_peer(f"SELECT name FROM pragma_table_info('{sql.folded(table)}')")]

    def relations(self):
        """Tables and views, the oldest first."""
        if not self.is_postgresql:
            listing = "SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite%'"
            return [f'"{name[1:-1]}"' for name, in self.ask_peer(listing)]
        listing = "SELECT oid::regclass FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm') AND oid > 16383 ORDER BY oid"
        return [name for name, in self.ask_peer(listing) if not name.startswith("pg_temp")]

    def named_tables(self, text):
        return [word for word in sql.words(text) if word in self.tables]

    def wrapped_form(self, text):
        """The text and the way to send it, and the wrappers that have changed either."""
        send, acting = send_plainly, []
        for wrapper in self.wrappers:
            if (rewritten := wrapper.rewrite(self, text)) is not None:
                text, acting = rewritten, acting + [wrapper]
        for wrapper in self.wrappers:
            if wrapper.carries(self, text):
                send, acting = functools.partial(wrapper.carry, self, send), acting + [wrapper]
        return text, send, acting

    def with_refusal(self, answer):
        is_refusal = answer.state and any(
            wrapper.refusal and re.search(wrapper.refusal, answer.message) for wrapper in self.wrappers
        )
        return answer._replace(state=REFUSED) if is_refusal else answer

    def step(self, text, plain=None, progress=0):
        """`plain` is the peer's answer without wrappers. A wrapped form is sent only if the peer ends it the same way."""
        for wrapper in self.wrappers:
            wrapper.before(self, text, progress)
        if any(wrapper.omits(self, text) for wrapper in self.wrappers):
            return Outcome(Answer(), Answer(), text, is_wrapped=False)
        sent, send, acting = (text, send_plainly, []) if self.peer.is_aborted else self.wrapped_form(text)
        ours = []

        def keeps(answer):
            if answer.state == plain.state:
                ours.append(self.with_refusal(send(self.ours, sent)))
            return bool(ours) and ours[0].state != REFUSED

        if acting:
            peers = self.on_trial(self.peer, lambda: send(self.peer, sent), keeps)
        if not ours:
            sent, acting, ours = text, [], [self.with_refusal(self.ours.send(text))]
        if ours[0].state == REFUSED:
            peers = self.peer.send(FAILING)
        elif not acting:
            peers = self.peer.send(text)
        is_wrapped = all(wrapper in acting or wrapper.affects(self, text) for wrapper in self.wrappers)
        differs = bool(self.wrappers) and not ours[0].state and not peers.state and not agree(text, ours[0], peers)
        outcome = Outcome(
            ours[0], peers, sent, is_wrapped, differs and sql.is_query(text) and self.depends_on_order(text, ours[0], peers)
        )
        if os.environ.get("DDB_TRACE"):
            print(f"{sent}\n  ddb  {str(ours[0])[:300]}\n  peer {str(peers)[:300]}")
        self.note(text, outcome)
        return outcome

    def note(self, text, outcome):
        succeeded = not outcome.ours.state and not outcome.peers.state
        if succeeded and sql.is_setting(text) and not self.peer.in_transaction:
            self.settings.append(text)
        if succeeded and not sql.is_several(text) and (created := sql.CREATED_TABLE.match(text)):
            self.tables[sql.folded(created[1].split(".")[-1])] = created[1]
            for wrapper in self.wrappers:
                wrapper.created(self, created[1])
        for wrapper in self.wrappers:
            wrapper.after(self, text, outcome)
