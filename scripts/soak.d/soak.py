"""Runs rounds of operations beside the workload. scripts/soak calls this program, and describes it."""

import argparse
import itertools
import os
import shutil
import signal
import sys
import tempfile
from functools import partial
from pathlib import Path
from random import Random
from typing import NoReturn

from disasters import lose_most_replicas, return_one_to_image, return_to_snapshot, start_clone
from gray_failures import NEED_LIBRARY, NEED_NAMESPACE
from harness import Harness
from network import isolate
from operations import OPERATIONS
from pairs import Pairs
from recovery import recover_after_missed_move
from world import World

SCRIPTS = Path(__file__).resolve().parent.parent
PROGRAMS = ("backup", "changes", "dump", "migrate", "node", "oracle", "route", "split", "sqlite")


def fail(status: int, message: str) -> NoReturn:
    print(f"soak: {message}", file=sys.stderr)
    sys.exit(status)


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        fail(os.EX_USAGE, f"{message}: see scripts/soak --help")


def operation_names(text: str) -> list[str]:
    for name in text.split(","):
        if name not in OPERATIONS:
            fail(os.EX_USAGE, f'there is no operation "{name}": see scripts/soak --list')
    return text.split(",")


def parse_options() -> argparse.Namespace:
    parser = Parser(add_help=False)
    parser.add_argument("--seed", type=int, default=Random().randrange(1_000_000))
    parser.add_argument("--seconds", type=int)
    parser.add_argument("--all-pairs", action="store_true")
    parser.add_argument("--only", type=operation_names, action="extend", default=[])
    parser.add_argument("--without", type=operation_names, action="extend", default=[])
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--at-once", type=int, default=8)
    parser.add_argument("--rate", type=int, default=10)
    parser.add_argument("--patience", type=int, default=120)
    parser.add_argument("--no-recovery", action="store_true")
    parser.add_argument("--no-disasters", action="store_true")
    parser.add_argument("--bin", type=Path, default=SCRIPTS.parent / "bin")
    parser.add_argument("--dir", type=Path)
    options = parser.parse_args()
    options.names = [name for name in OPERATIONS if name in (options.only or OPERATIONS) and name not in options.without]
    if options.seconds is None:
        options.seconds = 0 if options.all_pairs else 120
    if not options.names:
        parser.error("no operation is left")
    for name, least in ("seconds", 0), ("at-once", 2), ("rate", 1), ("patience", 1):
        if getattr(options, name.replace("-", "_")) < least:
            parser.error(f"--{name} must be at least {least}")
    return options


def prepare_faults(options: argparse.Namespace) -> tuple[Path | None, bool]:
    """Returns the library to preload, and whether links are cut. Leaves out the operations that are impossible here."""
    prefix, wanted = options.bin.resolve().parent, set(options.names)
    places = (place / "ddb-faults.so" for place in (prefix / "lib/ddb", prefix / "lib", SCRIPTS.parent / "build/lib"))
    library = next(filter(Path.exists, places), None) if wanted.intersection(NEED_LIBRARY) else None
    links = bool(wanted.intersection(NEED_NAMESPACE)) and isolate()
    for is_ready, names, need in (bool(library), NEED_LIBRARY, "ddb-faults.so"), (links, NEED_NAMESPACE, "root, ip and nft"):
        for name in [] if is_ready else sorted(wanted.intersection(names)):
            print(f"soak: no {name}: it takes {need}", file=sys.stderr)
            options.names.remove(name)
    if not options.names:
        fail(os.EX_UNAVAILABLE, "no operation is left")
    return library, links


def enter_directory(options: argparse.Namespace) -> Path:
    """Makes the working directory, and an environment that leads to the programs under test and to no other cluster."""
    for program in *(f"{options.bin.resolve()}/ddb-{name}" for name in PROGRAMS), "sqlite3", "openssl":
        if not shutil.which(program):
            fail(os.EX_UNAVAILABLE, f"there is no {program}: build or install it")
    for name in [name for name in os.environ if name.startswith(("DDB_", "PG", "AWS_")) and not name.startswith("DDB_TEST_")]:
        del os.environ[name]
    os.environ.update(PATH=f"{options.bin.resolve()}:{SCRIPTS}:{os.environ['PATH']}", DDB_CLOCK="2ms")
    try:
        if options.dir:
            options.dir.mkdir(parents=True)
        os.chdir(options.dir or tempfile.mkdtemp(prefix="ddb-soak."))
    except OSError as error:
        fail(os.EX_USAGE, f"cannot create {error.filename}: {error.strerror}: name a new directory with --dir")
    return Path.cwd()


def run_together(world: World, names: list[str], seed: str, within_seconds: float) -> None:
    def run(name: str) -> None:
        random = Random(f"{seed} {name}")  # its own, so that the order of threads changes no choice
        world.harness.sleep(random.uniform(0, within_seconds))
        began = world.harness.seconds()
        world.harness.retry(partial(OPERATIONS[name].run, world, random))
        world.harness.note(f"done in {world.harness.seconds() - began:.1f} s")

    world.harness.join([world.harness.spawn(name, partial(run, name)) for name in names])


def run_round(world: World, names: list[str], seed: str) -> None:
    run_together(world, names, f"{seed} first", 0)
    run_together(world, names, f"{seed} second", 1)
    before = world.model.acknowledged()
    world.harness.wait_until(lambda: all(map(int.__lt__, before, world.model.acknowledged())), "a client commits nothing")


def check_cluster_and_feeds(world: World, without: list[str]) -> None:
    world.checker.check_cluster()
    if "feeds" not in without:
        world.feeds.check()


def soak(world: World, pairs: Pairs, options: argparse.Namespace) -> None:
    harness, random = world.harness, Random(options.seed)
    world.start(grouped="group" in options.names)
    with world.workload.running(options.rate):
        for number in itertools.count(1):
            names = pairs.choose(random, options.at_once)
            harness.say(f"round {number}: {' '.join(names)}")
            run_round(world, names, f"{options.seed} {number}")
            check_cluster_and_feeds(world, options.without)
            pairs.record(names)
            if harness.seconds() >= options.seconds and pairs.all_have_run() and (pairs.all_have_met() or not options.all_pairs):
                break
    harness.say("the clients have stopped: comparing the cluster, its replicas, feeds, backups and a dump")
    replicas = harness.spawn("replicas", world.checker.check_replicas)
    check_cluster_and_feeds(world, options.without)
    copies = [name for name in ("full", "incr", "moment", "dump") if name not in options.without]
    run_together(world, copies, f"{options.seed} end", 0)
    harness.join([replicas])
    has_disasters, recovers = not options.no_disasters, not options.no_recovery
    for is_wanted, what, run in (
        (has_disasters, "returning one node to an image", return_one_to_image),
        (has_disasters, "returning the disks to a snapshot", return_to_snapshot),
        (has_disasters, "starting a clone that saves to the same bucket", start_clone),
        (recovers, "recovering an oracle that has missed a move", recover_after_missed_move),
        (has_disasters and recovers, "losing most replicas of a range", lose_most_replicas),
    ):
        if is_wanted:
            harness.say(what)
            run(world, random)


def main() -> None:
    options = parse_options()
    if options.list:
        print("\n".join(f"{name:14}{OPERATIONS[name].summary}" for name in options.names))
        return
    library, links = prepare_faults(options)
    directory = enter_directory(options)
    harness, pairs = Harness(directory, options.patience), Pairs(options.names)
    world = World(harness, options.seed)
    world.cluster.allow_faults(library, links)
    harness.say(f"seed {options.seed}, in {directory}")
    for which in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(which, lambda *_: harness.interrupt())
    harness.spawn("check", partial(soak, world, pairs, options)).join()
    harness.stop()
    world.cluster.stop()
    world.bucket.server.stop()
    print(pairs.report(), flush=True)
    if harness.faults:
        fail(1, f"FAULT with seed {options.seed}, see {directory}/journal: {harness.faults[0]}")
    if not options.dir:
        shutil.rmtree(directory)
    if harness.interrupted:
        fail(130, "interrupted")
    transactions, databases = sum(world.model.acknowledged()), len(world.checker.checked)
    print(f"nothing wrong in {harness.seconds():.0f} s: {transactions} transactions, {databases} databases equal the model")


if __name__ == "__main__":
    main()
