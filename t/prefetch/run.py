"""Usage: run.py counts | schedules | answers SEEDS. The tables are those of tables.sql."""

import json
import subprocess
import sys
import time
from collections.abc import Callable
from random import Random

from wire import Client, Statement, with_literals

LEVELS = ["READ COMMITTED", "SERIALIZABLE"]
FORMS = ["pipeline", "message", "function"]
READ, RAISE = "SELECT n FROM stock WHERE id = $1", "UPDATE stock SET n = n + 1 WHERE id = $1"
DECLARE = "DO $$ DECLARE k int := 1; v int := 1; r record; BEGIN"
main, other, watcher = Client(), Client(), Client()


def requests() -> int:
    return int(json.loads(subprocess.check_output(["ddb-route", "status", "--json"]))["requests"])


def takes_at_most(most: int, what: str, action: Callable[[], object]) -> None:
    """The gateway's own work and a busy machine add requests, so the best of several runs counts."""
    seen: list[int] = []
    while not seen or seen[-1] > most:
        assert len(seen) < 20, f"{what} takes {seen} requests instead of {most}"
        before = requests()
        action()
        seen.append(requests() - before)
    assert seen[-1] > 0
    print(f"{what}: {seen}")


def new_order(level: str, form: str) -> None:
    main.run(f"BEGIN ISOLATION LEVEL {level}")
    main.run("SELECT tax FROM shop WHERE id = 1")
    order = int(main.run("UPDATE till SET next_order = next_order + 1 WHERE shop = 1 AND id = 1 RETURNING next_order - 1")[0])
    statements: list[Statement] = [("INSERT INTO orders VALUES (1, $1, now())", [order])]
    for k in range(10):
        statements += [("SELECT price FROM item WHERE id = $1", [100 + 50 * k]), (RAISE, [100 + 50 * k])]
        statements.append(("INSERT INTO line VALUES ($1, $2, 1, 2.5)", [order, k]))
    main.send(form, [*statements, ("COMMIT", [])])
    main.succeed()


def replay() -> None:
    main.send("message", [("BEGIN ISOLATION LEVEL SERIALIZABLE", []), ("SELECT tax > 0 FROM shop WHERE id = 1", [])])
    main.succeed()
    main.send("message", [(RAISE, [key]) for key in range(100, 700, 15)])
    main.succeed()
    other.run("UPDATE shop SET tax = tax + 1 WHERE id = 1")
    main.run("COMMIT")


def commit_after_change(statement: str) -> None:
    """P23: the second row has changed since the first was read, and the first attempt commits all the same."""
    main.run("BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE stock SET n = n + 1 WHERE id = 1")
    other.run("UPDATE stock SET n = n + 1 WHERE id = 2")
    main.run(f"{with_literals((statement, [2]))}; COMMIT")


def counts() -> None:
    step = "UPDATE stock SET n = n + 1 WHERE id ="
    loops = {
        f"FOREACH k IN ARRAY ARRAY{list(range(1, 700, 17))} LOOP {step} k; END LOOP": 2,
        f"FOR i IN REVERSE 80..1 BY 2 LOOP CONTINUE WHEN i = 6; {step} 7 * i + 1; END LOOP": 2,
        f"WHILE k < 700 LOOP {step} k; k := k + 17; END LOOP": 2,
        f"FOR r IN SELECT 17 * i AS id FROM generate_series(1, 40) i LOOP {step} r.id; END LOOP": 2,
        f"FOR i IN 1..6 LOOP FOR j IN 1..6 LOOP DECLARE x int := i * 100 + j; BEGIN {step} x; END; END LOOP; END LOOP": 2,
        f"FOR i IN 1..40 LOOP SELECT * INTO r FROM stock WHERE id = i FOR UPDATE; {step} i AND n = r.n; END LOOP": 2,
        f"FOR i IN 1..40 LOOP IF EXISTS (SELECT FROM item WHERE id = i) THEN {step} i; END IF; END LOOP": 3,
        "FOR i IN 1..40 LOOP INSERT INTO label VALUES ('c' || i, 100 + i, i); END LOOP": 3,
        "FOR i IN 681..720 LOOP INSERT INTO stock VALUES (i, 0) ON CONFLICT (id) DO UPDATE SET n = 1; END LOOP": 2,
        "FOR i IN 1..600 LOOP DELETE FROM item WHERE id = i; END LOOP": 4,
    }
    for level in LEVELS:
        begin = f"BEGIN ISOLATION LEVEL {level}"
        for form in "pipeline", "message":
            takes_at_most(6, f"{level}: a new order as a {form}", lambda: new_order(level, form))
        call = f"{begin}; SELECT new_order(1, ARRAY{list(range(100, 600, 50))}); COMMIT"
        takes_at_most(4, f"{level}: a new order as a function", lambda: main.run(call))
        for loop, most in loops.items():
            takes_at_most(most, f"{level}: {loop}", lambda: main.run(f"{begin}; {DECLARE} {loop}; END $$; ROLLBACK"))
    for statement in RAISE, f"{READ} FOR UPDATE":
        takes_at_most(5, f"{statement} of a changed row", lambda: commit_after_change(statement))
    takes_at_most(12, "a replay of 41 statements", replay)


def await_wait() -> None:
    for _ in range(1200):
        if watcher.run("SELECT count(*) FROM pg_locks WHERE NOT granted")[0] != "0":
            return
        time.sleep(0.05)
    raise TimeoutError("nobody waits")


def sees_commits_after_wait(form: str, wait: str) -> None:
    """PF2, PF4. The holder changes the rows of later statements, which it could not if their guesses had stayed locked."""
    other.run("UPDATE stock SET n = 0 WHERE id < 10")
    other.run(f"BEGIN; {wait}")
    main.run("BEGIN ISOLATION LEVEL READ COMMITTED")
    main.send(form, [(READ, [1]), (RAISE, [2]), (wait, []), (READ, [3]), (f"{READ} FOR UPDATE", [4]), (READ, [1])])
    await_wait()
    other.run("UPDATE stock SET n = 77 WHERE id IN (1, 3, 4); COMMIT")
    answers = main.succeed()
    assert sum(one.endswith("77") for one in answers) == 3, (form, wait, answers)
    main.run("COMMIT")


def guess_wrongly(steps: str) -> None:
    main.run(f"{DECLARE} SELECT tax INTO v FROM shop WHERE id = 1; IF v < 0 THEN {steps}; END IF; END $$")


def schedules() -> None:
    for form in FORMS:
        for wait in with_literals((RAISE, [9])), "SELECT pg_advisory_xact_lock(1)":
            sees_commits_after_wait(form, wait)
    # PF1, PF3: an unused guess is neither locked nor validated. setval() makes a replay impossible.
    main.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT setval('drawn', 5)")
    guess_wrongly("PERFORM n FROM stock WHERE id = 1; UPDATE stock SET n = 0 WHERE id = 2; INSERT INTO stock VALUES (999, 0)")
    other.run("UPDATE stock SET n = 78 WHERE id IN (1, 2); INSERT INTO stock VALUES (999, 0)")
    main.run("UPDATE stock SET n = 0 WHERE id = 5; COMMIT")
    # PF1: it does not move a snapshot.
    main.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT tax FROM shop")
    other.run("UPDATE stock SET n = 79 WHERE id IN (1, 2)")
    guess_wrongly("UPDATE stock SET n = 0 WHERE id = 2")
    assert main.run("SELECT n FROM stock WHERE id = 1; COMMIT")[0] == "78"
    # PF2: it neither waits, nor fails, nor has an effect.
    other.run("BEGIN; UPDATE stock SET n = 0 WHERE id = 2")
    for key in "2", "1 / (k - 1)", "nextval('drawn')", "missing", "pg_terminate_backend(pg_backend_pid())::int":
        guess_wrongly(f"k := {key}")
        guess_wrongly(f"DELETE FROM stock WHERE id = {key}")
    other.run("ROLLBACK")
    assert main.run("SELECT nextval('drawn')")[0] == "6"


def random_statement(random: Random) -> Statement:
    a, b = random.randint(-3, 12), random.randint(1, 12)
    choices: list[Statement] = [
        (READ, [a]),
        (f"{READ} FOR {random.choice(['UPDATE', 'SHARE', 'KEY SHARE'])}", [a]),
        ("SELECT stock FROM label WHERE name = 'l' || $1::int", [a]),
        ("SELECT sum(n) FROM stock WHERE id < $1", [a]),
        (RAISE, [a]),
        ("UPDATE stock SET n = n + (SELECT n FROM stock WHERE id = $2) WHERE id = $1 AND n < 90", [a, b]),
        ("UPDATE label SET code = $2 + 20 WHERE name = 'l' || $1::int", [a, b]),
        ("DELETE FROM label WHERE name = 'l' || $1::int", [a]),
        ("DELETE FROM stock WHERE id = 12 / $1", [a]),
        ("INSERT INTO label VALUES ('l' || $1::int, $1 + $2, $2)", [a, b]),
        ("INSERT INTO stock VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET n = stock.n + 2", [a, b]),
        ("INSERT INTO stock VALUES ($1, 1), ($2, 2) ON CONFLICT DO NOTHING", [a, b]),
    ]
    return random.choice(choices)


def random_steps(random: Random, depth: int) -> str:
    steps = []
    for _ in range(random.randint(1, 3)):
        if depth == 0 or random.random() < 0.4:
            text = random_statement(random)[0].replace("$1", random.choice(["k", "k", "(k + 1)", "(v % 9)"])).replace("$2", "3")
            steps.append(f"{text} INTO v; RAISE NOTICE '% %', v, found" if text.startswith("SELECT") else text)
            continue
        inner = random_steps(random, depth - 1)
        shapes = [
            f"FOR k IN 1..4 LOOP {inner} EXIT WHEN v = 3; END LOOP",
            f"FOREACH k IN ARRAY ARRAY[5, k, 2] LOOP CONTINUE WHEN v = k; {inner} END LOOP",
            f"FOR r IN SELECT id FROM stock WHERE id BETWEEN 3 AND 6 ORDER BY 1 LOOP k := r.id; {inner} END LOOP",
            f"IF v % 2 = 0 THEN k := k + 1; ELSE {inner} END IF",
            f"DECLARE x int := k + 2; BEGIN k := x; {inner} EXCEPTION WHEN OTHERS THEN RAISE NOTICE '%', sqlstate; END",
        ]
        steps.append(random.choice(shapes))
    return "".join(f"{step}; " for step in steps)


def transcript(client: Client, seed: int) -> list[str]:
    random = Random(seed)
    out = client.run(f"BEGIN ISOLATION LEVEL {random.choice([*LEVELS, 'REPEATABLE READ'])}")
    for form in *FORMS, "loops", "loops":
        client.run("SAVEPOINT part")
        if form == "loops":
            client.send_query(f"{DECLARE} {random_steps(random, 2)} END $$")
        else:
            client.send(form, [random_statement(random) for _ in range(8)])
        out += client.answers()
        if out[-1].startswith("ERROR"):
            assert out[-1].startswith(("ERROR 22", "ERROR 23")), (seed, out)
            client.run("ROLLBACK TO part")
    return out + client.run("SELECT * FROM stock WHERE id < 40 ORDER BY 1; SELECT * FROM label ORDER BY 1; ROLLBACK")


def answers(seeds: int) -> None:
    other.run("UPDATE stock SET n = id WHERE id < 40; INSERT INTO label VALUES ('l4', 4, 4) ON CONFLICT DO NOTHING")
    other.run("PRAGMA disabled_mechanisms = prefetch")
    for seed in range(seeds):
        with_it, without = transcript(main, seed), transcript(other, seed)
        assert with_it == without, (seed, with_it, without)


if sys.argv[1] == "answers":
    answers(int(sys.argv[2]))
else:
    {"counts": counts, "schedules": schedules}[sys.argv[1]]()
