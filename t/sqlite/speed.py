"""Measures a SQLite file and an adopted one in turns, for ddb-performance(7).

usage: ddb-sqlite run -- python3 speed.py DIRECTORY [SECONDS [ROUNDS [WRITERS]]]

DDB_ORACLE names the cluster. Prints the median, lowest and highest number of transactions per second.
"""

import multiprocessing
import os
import random
import sqlite3
import statistics
import subprocess
import sys
import time

ROWS = 10_000
TEXT = "x" * 100


def connect(path):
    db = sqlite3.connect(path, timeout=600)
    db.execute("PRAGMA synchronous = FULL")
    return db


def read_by_key(db):
    db.execute("SELECT body FROM item WHERE id = ?", (random.randrange(ROWS),)).fetchall()


def one_row(db):
    with db:
        db.execute("INSERT INTO log (body) VALUES (?)", (TEXT,))


def thousand_rows(db):
    with db:
        db.executemany("INSERT INTO log (body) VALUES (?)", [(TEXT,)] * 1000)


def one_row_immediate(db):
    db.execute("BEGIN IMMEDIATE")
    one_row(db)


def work(path, transaction, seconds, start, results):
    db, done = connect(path), 0
    transaction(db)
    start.wait()
    end = time.monotonic() + seconds
    # The last transaction does not count: a writer of the file may sleep in its busy handler long after the others have ended.
    while True:
        transaction(db)
        if time.monotonic() >= end:
            break
        done += 1
    results.put(done)


def rate(path, transaction, processes, seconds):
    start, results = spawning.Barrier(processes), spawning.Queue()
    workers = [spawning.Process(target=work, args=(path, transaction, seconds, start, results)) for _ in range(processes)]
    for worker in workers:
        worker.start()
    counts = [results.get(timeout=seconds + 600) for _ in workers]
    for worker in workers:
        worker.join()
    return sum(counts) / seconds


def create(path):
    db = sqlite3.connect(path)
    db.executescript(
        "PRAGMA journal_mode = WAL; CREATE TABLE item (id INTEGER PRIMARY KEY, body);"
        "CREATE TABLE log (id INTEGER PRIMARY KEY, body)"
    )
    with db:
        db.executemany("INSERT INTO item VALUES (?, ?)", ((i, TEXT) for i in range(ROWS)))
    db.close()
    return path


def main(directory, seconds=3, rounds=3, writers="turns"):
    file, adopted = (create(os.path.join(directory, f"{name}{os.getpid()}.db")) for name in ("file", "adopted"))
    subprocess.run(["ddb-sqlite", "adopt", "--writers", writers, adopted], check=True, stdout=subprocess.DEVNULL)
    print("transaction", "processes", "file", "ddb", sep="\t")
    for transaction in read_by_key, one_row, one_row_immediate, thousand_rows:
        for processes in 1, 8:
            turns = [[rate(path, transaction, processes, float(seconds)) for path in (file, adopted)] for _ in range(int(rounds))]
            figures = (f"{statistics.median(rates):.0f} ({min(rates):.0f} to {max(rates):.0f})" for rates in zip(*turns))
            print(transaction.__name__, processes, *figures, sep="\t", flush=True)


spawning = multiprocessing.get_context("spawn")
if __name__ == "__main__":
    main(*sys.argv[1:])
