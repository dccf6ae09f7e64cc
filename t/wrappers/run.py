"""Runs scripts under wrappers, and compares the answers of ddb with those of PostgreSQL or SQLite.

A script runs on both without a wrapper first. Where they agree, and a wrapper does not change the peer's answer, it must not
change ddb's. The faults are printed, and then a line of counts for each wrapper. $DDB_TRACE prints every answer.
"""

import argparse
import collections
import fnmatch
import itertools
import random
import re
import sys

import corpus
import statements as sql
from clients import LOST
from lockstep import FAILING, REFUSED, Fault, Lockstep, agree
from servers import Cluster, Ports, Server
from wrappers import WRAPPERS, OnEachTable, Setting

VERDICTS = ["equal", "fault", "listed", "refused", "open", "unwrapped", "changed", "differs-alone"]
TIMED_OUT = "57014"
READ_RELATIONS_MAX = 12
REFUSED_SHARE_MAX = 0.1
EQUAL_MIN = 10
FURTHER_SCRIPTS_MAX = 8


def listed_differences():
    lines = corpus.lines_of(corpus.TESTS / "wrappers/differences.txt", "#")
    return [(script, wrappers.split(","), part) for script, wrappers, part in (line.split(None, 2) for line in lines)]


def verdict(text, plain, wrapped, changes_rows):
    if wrapped.ours.state in (LOST, "XX000", TIMED_OUT) and wrapped.peers.state != wrapped.ours.state:
        return "fault"
    if plain.ours.state == REFUSED or not agree(text, plain.ours, plain.peers):
        return "differs-alone"
    if wrapped.ours.state == REFUSED:
        return "refused"
    if plain.peers.state != wrapped.peers.state or not (changes_rows or agree(text, plain.peers, wrapped.peers)):
        return "changed"
    if not agree(text, wrapped.ours, wrapped.peers):
        return "open" if wrapped.is_open else "fault"
    return "equal" if wrapped.is_wrapped else "unwrapped"


class Examination:
    def __init__(self, cluster, postgresql, seed):
        self.cluster, self.postgresql, self.seed = cluster, postgresql, seed
        self.counts = collections.defaultdict(collections.Counter)
        self.refusals = collections.Counter()
        self.listed = listed_differences()
        self.faults = 0

    def lockstep(self, script, wrappers):
        if self.cluster.dead():
            self.cluster.restart()
        for server in (self.cluster, self.postgresql):
            server.clear()
        seed = f"{self.seed} {script.name} {[wrapper.name for wrapper in wrappers]}"
        return Lockstep(self.cluster, self.postgresql, script.dialect, [wrapper.fresh() for wrapper in wrappers], seed)

    def plain_pass(self, script):
        """The statements with their outcomes. All relations are read after each ALTER TABLE, and at the end."""
        out = []
        with self.lockstep(script, []) as run:
            run.begin()
            for number, text in enumerate(script.statements, 1):
                out.append((text, run.step(text)))
                has_altered = sql.words(text)[:2] == ["alter", "table"] and not out[-1][1].peers.state
                if (has_altered or number == len(script.statements)) and not run.peer.is_aborted:
                    reads = [f"SELECT * FROM {relation}" for relation in run.relations()[-READ_RELATIONS_MAX:]]
                    out += [(read, run.step(read)) for read in reads]
        self.check_processes(script, "plain")
        return out

    def wrapped_pass(self, script, plain, names):
        """It ends where the wrappers have made the two databases differ, because all later faults might follow from that."""
        needed = {name for wrapper in WRAPPERS if wrapper.name in names for name in (wrapper.name, *wrapper.needs)}
        wrappers = [wrapper for wrapper in WRAPPERS if wrapper.name in needed]
        counts, label = self.counts[names[0] if len(names) == 1 else "pairs"], "+".join(names)
        with self.lockstep(script, wrappers) as run:
            try:
                run.begin()
                for number, (text, alone) in enumerate(plain):
                    outcome = run.step(FAILING if alone.ours.state == REFUSED else text, alone.peers, number / len(plain))
                    found = verdict(text, alone, outcome, any(wrapper.changes_rows for wrapper in wrappers))
                    found = "listed" if found == "fault" and self.is_listed(script, needed, text) else found
                    counts[found] += 1
                    if found == "fault":
                        self.report(script, label, outcome.sent, f"ddb  {outcome.ours}", f"peer {outcome.peers}")
                    if found == "refused":
                        self.refusals[re.sub(r'"[^"]*"', "...", outcome.ours.message)] += 1
                        have_parted = outcome.sent != text and run.peer_has_drawn()
                    else:
                        differ = agree(text, alone.ours, alone.peers) and not agree(text, outcome.ours, outcome.peers)
                        have_parted = differ and (not sql.is_query(text) or run.peer.in_transaction or outcome.ours.state == LOST)
                    if have_parted or (found != "fault" and run.has_left_a_gap(text)):
                        counts["changed"] += len(plain) - number - 1
                        break
            except (Fault, ConnectionError) as fault:
                is_listed = self.is_listed(script, needed, str(fault))
                counts["listed" if is_listed else "fault"] += 1
                if not is_listed:
                    self.report(script, label, fault)
        self.check_processes(script, label)

    def is_listed(self, script, names, text):
        return any(
            fnmatch.fnmatchcase(script.name, pattern) and names.intersection(wrappers) and part in text
            for pattern, wrappers, part in self.listed
        )

    def check_processes(self, script, label):
        if dead := self.cluster.dead():
            self.report(script, label, f"these have died: {dead}")

    def report(self, script, label, *lines):
        self.faults += 1
        print(f"FAULT --seed {self.seed} --scripts '{script.name}' --wrappers {label}")
        print("".join(f"  {ascii(str(line))[1:-1][:1500]}\n" for line in lines), end="", flush=True)

    def summary(self, asserts_shares):
        """Returns the wrappers that have applied too seldom."""
        for message, count in self.refusals.most_common():
            print(f"refused {count} times: {message!a}")
        print("wrapper", *VERDICTS, sep="\t")
        shares = {wrapper.name: wrapper.share for wrapper in WRAPPERS if not wrapper.missing()} | {"pairs": 0.02}
        for name in filter(self.counts.__contains__, shares):
            print(name, *(self.counts[name][one] for one in VERDICTS), sep="\t")
        return [name for name in shares if asserts_shares and not self.has_applied(self.counts[name], shares[name])]

    @staticmethod
    def has_judged_enough(counts, share):
        return counts["equal"] > max(share * (counts.total() - counts["differs-alone"]), EQUAL_MIN)

    @classmethod
    def has_applied(cls, counts, share):
        total = counts.total() - counts["differs-alone"]
        return cls.has_judged_enough(counts, share) and counts["refused"] <= REFUSED_SHARE_MAX * total


def can_pair(one, other):
    """Two of a kind would undo each other. After a load into PostgreSQL, only what has shaped the dump tests ddb."""
    if "pg_dump-into-postgresql" in (one.name, other.name):
        return bool({one.name, other.name} & {"strict", "owner", "policy", "before-trigger", "partition", "partitioned", "view"})
    are_alike = isinstance(one, type(other)) or isinstance(other, type(one))
    return not are_alike or (isinstance(one, (Setting, OnEachTable)) and "sqlite" not in one.name)


def passes(scripts, options):
    """The wrappers take turns within each family of scripts. Each pair gets any script that both can run."""
    choice = random.Random(options.seed)
    wrappers = [wrapper for wrapper in WRAPPERS if not wrapper.missing()]
    if options.wrappers:
        yield from ((script, names.split("+")) for script in scripts for names in options.wrappers)
        return
    families = collections.defaultdict(list)
    for script in scripts:
        families[script.name.partition("/")[0]].append(script)
    for family in families.values():
        chosen = choice.sample(family, max(1, round(len(family) * options.part)))
        suitable = [wrapper for wrapper in wrappers if wrapper.suits(family[0])]
        choice.shuffle(suitable)
        turns = itertools.cycle(suitable)
        for script in chosen:
            yield from ((script, [next(turns).name]) for _ in suitable[: options.each])
        family[:] = chosen
    pairs = [pair for pair in itertools.combinations(wrappers, 2) if can_pair(*pair)]
    choice.shuffle(pairs)
    for pair in itertools.islice(itertools.cycle(pairs), options.pairs):
        suitable = [one for family in families.values() for one in family if all(each.suits(one) for each in pair)]
        if suitable:
            yield choice.choice(suitable), [wrapper.name for wrapper in pair]


def further_scripts(examination, wrapper, scripts, by_script):
    """The sample may have only scripts that a wrapper cannot wrap, so it gets more while it has applied too seldom."""
    others = [script for script in scripts if wrapper.suits(script) and [wrapper.name] not in by_script.get(script.name, ())]
    for script in random.Random(examination.seed).sample(others, min(len(others), FURTHER_SCRIPTS_MAX)):
        if examination.has_judged_enough(examination.counts[wrapper.name], wrapper.share):
            return
        yield script


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("base", type=int, help="the first of 100 free ports")
    parser.add_argument("postgresql", type=int, help="the port of a PostgreSQL whose superuser is ddb; it is emptied")
    parser.add_argument("files", nargs="*", help="scripts of psql, or of sqllogictest (*.test), instead of the project's own")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--generated", type=int, default=5, help="scripts of each generator")
    parser.add_argument("--part", type=float, default=1, help="of the scripts of each family")
    parser.add_argument("--each", type=int, default=len(WRAPPERS), help="under how many wrappers each script runs")
    parser.add_argument("--pairs", type=int, default=0, help="how many passes have two wrappers")
    parser.add_argument("--shard", type=int, nargs=2, default=(0, 1), metavar=("I", "N"), help="for N runs side by side, from 0")
    parser.add_argument("--scripts", default="*", help="a pattern for their names")
    parser.add_argument("--wrappers", nargs="+", help="run each script under each of these: policy, view+cursor")
    options = parser.parse_intermixed_args()
    if unknown := {name for names in options.wrappers or () for name in names.split("+")} - {one.name for one in WRAPPERS}:
        parser.error(f"wrappers.py has no wrapper {unknown.pop()}")

    seeds = range(options.seed * 1000, options.seed * 1000 + options.generated)
    scripts = map(corpus.outside_script, options.files) if options.files else corpus.own_scripts(seeds)
    scripts = [
        script for script in scripts if fnmatch.fnmatchcase(script.name, options.scripts) or script.name == options.scripts
    ]
    by_script = collections.defaultdict(list)
    for script, names in passes(scripts, options):
        if all(wrapper.suits(script) for wrapper in WRAPPERS if wrapper.name in names):
            by_script[script.name].append(names)

    asserts_shares = not options.files and not options.wrappers and options.scripts == "*"
    cluster = Cluster(f"cluster-{options.base}", options.base)
    examination = Examination(cluster, Server(Ports(options.postgresql)), options.seed)
    try:
        for script in [script for script in scripts if script.name in by_script][options.shard[0] :: options.shard[1]]:
            plain = examination.plain_pass(script)
            for names in by_script[script.name]:
                examination.wrapped_pass(script, plain, names)
        for wrapper in (wrapper for wrapper in WRAPPERS if asserts_shares and not wrapper.missing()):
            for script in further_scripts(examination, wrapper, scripts, by_script):
                examination.wrapped_pass(script, examination.plain_pass(script), [wrapper.name])
    finally:
        cluster.stop()
    rare = examination.summary(asserts_shares)
    for wrapper in filter(lambda wrapper: wrapper.missing(), WRAPPERS):
        print(f"skipped: {wrapper.name} needs {wrapper.missing()}")
    if rare:
        print("too few statements were judged under:", *rare)
    return 1 if examination.faults or rare or not by_script else 0


if __name__ == "__main__":
    sys.exit(main())
