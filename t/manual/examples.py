"""Runs the SQL examples of manual pages, and prints those whose output is not the page's.

Usage: examples.py PAGE...

An example is a literal block whose first line starts with a prompt. A page's examples run in its order, in an empty database
named "example"; the databases and roles that they create are dropped afterwards. PGHOST, PGPORT and DDB_ORACLE name the server.

    => SELECT 1          typed into psql, which prints neither command tags nor "(1 row)"
    ->   AS one;         a further line; ">> " is one of COPY FROM STDIN
     one                 all lines up to the next prompt are the output
    -----
       1
    A=> BEGIN;           another psql, continued by "A-> ". Statements run in turn, so none may wait for a lock
    ddb> SELECT 1;       typed into ddb-route --aligned, continued by "...> "

White space and the length of rules do not count. "..." matches any text, but no error. A page may leave out psql's lines DETAIL,
HINT, LINE, QUERY and CONTEXT, and the place in an error of ddb-route, "stdin:4:8: ".
"""

import os
import re
import select
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

DATABASE = "example"
WAIT_SECONDS = 90
END = "-- end of the output --"
PSQL = ["psql", "--no-psqlrc", "--quiet", "--pset=footer=off"]

PROMPT = re.compile(r"(?:([A-Z]?)=|(ddb))> (.*)")
ESCAPES = {"&": "", "e": "\\", "-": "-", "(dq": '"', "(aq": "'"}
OPTIONAL_LABELS = ["DETAIL:", "HINT:", "LINE ", "QUERY:", "CONTEXT:"]
LABELS = ["ERROR:", "FATAL:", "WARNING:", "NOTICE:", "INFO:", *OPTIONAL_LABELS]
ERROR = re.compile(r"^(?:ERROR:|FATAL:|ddb-route:)", re.MULTILINE)


@dataclass
class Step:
    line_number: int
    session: str  # "ddb", or the letter of a psql, or ""
    typed: list[str]
    expected: list[str] = field(default_factory=list)

    def continuations(self):
        return ["...>"] if self.session == "ddb" else [self.session + "->", ">>"]


def literal_blocks(page):
    """Each block as a list of (line number, line)."""
    block = None
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), 1):
        if line.startswith(".Bd -literal"):
            block = []
        elif block is not None and line.startswith(".Ed"):
            yield block
            block = None
        elif block is not None and not line.startswith("."):
            block.append((number, re.sub(r"\\(\(..|.)", lambda escape: ESCAPES.get(escape[1], escape[0]), line)))


def read_steps(page):
    steps = []
    for block in literal_blocks(page):
        if not block or not PROMPT.match(block[0][1]):
            continue
        for number, line in block:
            first_word, _, rest = line.partition(" ")
            if prompt := PROMPT.match(line):
                steps.append(Step(number, prompt[2] or prompt[1], [prompt[3]]))
            elif not steps[-1].expected and first_word in steps[-1].continuations():
                steps[-1].typed.append(rest)
            else:
                steps[-1].expected.append(line)
    return steps


class Session:
    def __init__(self, name):
        if name == "ddb":
            command = ["ddb-route", "--aligned", "--keep-going", "--database", DATABASE]
            self.print_end = f".print '{END}'"
        else:
            command = [*PSQL, "--dbname", DATABASE]
            self.print_end = f"\\echo '{END}'"
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0
        )

    def run(self, lines):
        """What the program prints for these lines. Raises EOFError if it has ended, or does not finish them."""
        self.process.stdin.write("\n".join([*lines, self.print_end, ""]).encode())
        output = b""
        while not output.endswith(f"{END}\n".encode()):
            if not select.select([self.process.stdout], [], [], WAIT_SECONDS)[0]:
                self.process.kill()
                raise EOFError(f"no answer: does it wait for a lock, or lack its semicolon?\n{output.decode()}")
            more = os.read(self.process.stdout.fileno(), 65536)
            if not more:
                raise EOFError(f"the client has ended\n{output.decode()}")
            output += more
        return output.decode().removesuffix(f"{END}\n")

    def close(self):
        self.process.communicate(timeout=WAIT_SECONDS)


def without_omitted_parts(output, expected):
    """psql's output without those optional parts of messages that the page does not show. A part may have several lines."""
    omitted = [label for label in OPTIONAL_LABELS if label not in expected]
    kept, omitting = [], False
    for line in output.splitlines():
        label = next((label for label in LABELS if line.startswith(label)), None)
        if label or (line.startswith(" ") and line.strip() != "^"):
            omitting = label in omitted
        if not omitting:
            kept.append(line)
    return "\n".join(kept)


def normalized(text):
    text = re.sub(r"stdin:\d+:\d+: ", "", text)
    text = re.sub(r"^[-+ ]+$", lambda rule: re.sub("-+", "-", rule[0]), text, flags=re.MULTILINE)
    return " ".join(text.split())


def matches(output, expected):
    if len(ERROR.findall(output)) != len(ERROR.findall(expected)):
        return False
    pattern = ".*".join(re.escape(part.strip()) for part in normalized(expected).split("..."))
    return re.fullmatch(pattern, normalized(without_omitted_parts(output, expected))) is not None


def run_steps(page, steps):
    """Prints each step that differs, and returns their number."""
    sessions, failures = {}, 0
    try:
        for step in steps:
            if step.session not in sessions:
                sessions[step.session] = Session(step.session)
            place = f"{page.name}:{step.line_number}: " + "\n".join(step.typed)
            expected = "\n".join(step.expected)
            try:
                output = sessions[step.session].run(step.typed)
            except (EOFError, BrokenPipeError) as error:
                print(f"{place}\n{error}")
                return failures + 1
            if not matches(output, expected):
                print(f"{place}\n== the page has:\n{expected}\n== the output is:\n{output}")
                failures += 1
        return failures
    finally:
        for session in sessions.values():
            session.close()


def administer(statement):
    command = [*PSQL, "--no-align", "--tuples-only", "--command", statement]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()


def cluster_objects():
    """The kind and name of each thing that outlives a database. Databases sort before the roles that may own them."""
    rows = administer("SELECT 'DATABASE', datname FROM pg_database UNION ALL SELECT 'ROLE', rolname FROM pg_roles")
    return {tuple(row.split("|", 1)) for row in rows}


def drop(kind, name):
    try:
        administer(f'DROP {kind} "{name}"' + (" WITH (FORCE)" if kind == "DATABASE" else ""))
    except subprocess.CalledProcessError as error:
        if "is the main database" not in error.stderr:
            sys.exit(error.stderr)
        subprocess.run(["ddb-oracle", "del", "--yes", f"databases/name/{name}"], check=True)  # an alias


def check_page(page):
    steps = read_steps(page)
    if not steps:
        print(f"{page.name} has no examples")
        return False
    before = cluster_objects()
    administer(f"CREATE DATABASE {DATABASE}")
    try:
        failures = run_steps(page, steps)
    finally:
        for kind, name in sorted(cluster_objects() - before):
            drop(kind, name)
    print(f"{page.name}: {failures} of {len(steps)} statements differ")
    return failures == 0


if __name__ == "__main__":
    sys.exit(0 if all([check_page(Path(name)) for name in sys.argv[1:]]) else 1)
