"""Events that give a cluster a second history, or cost it most copies. They run one by one, after the clients have stopped."""

import os
import shutil
from collections import defaultdict
from random import Random

from bucket import AUTO, BUCKET
from checker import INSPECT
from deployment import Deployment
from harness import Fault
from model import COLUMNS, TABLES
from processes import run_offline, started
from world import World

# Visits expire by themselves.
STATE = ";".join(f"SELECT {', '.join(COLUMNS[table])} FROM {table}" for table in TABLES if table != "visit")


def diverge(cluster: Deployment, random: Random) -> list[str]:
    """Changes rows behind the model's back, so that a mixture of two histories equals neither. Returns all rows."""
    column = COLUMNS["account"][-1]
    cluster.sql(f"UPDATE account SET {column} = {column} + {random.randint(1, 1000)}")
    return sorted(cluster.sql(STATE).splitlines())


def replicas_agree(cluster: Deployment) -> bool:
    applied = defaultdict(set)
    for replica in cluster.rows("ddb-node", "status"):
        applied[replica["range"]].add(replica["applied"])
    return all(len(indexes) == 1 for indexes in applied.values())


def check_timeline(world: World, timeline: str, expected: list[str]) -> None:
    there = ("--data", world.cluster.new_name("scratch"), "--timeout", "2m")
    run_offline(world.harness, "ddb-backup", "restore", BUCKET, "--timeline", timeline, *there)
    if sorted(run_offline(world.harness, "ddb-route", "--no-header", "-c", STATE, *there).splitlines()) != expected:
        raise Fault(f"timeline {timeline}, restored in {there[1]}, differs from the cluster that wrote it")
    shutil.rmtree(there[1])


def check_unnamed_timeline(world: World) -> None:
    """A restore without --timeline must give the rows of the running cluster, or ask for a timeline."""
    try:
        world.checker.check_backup([BUCKET], world.model.acknowledged())
    except Fault as fault:
        if f"status {os.EX_USAGE}:" not in str(fault) or "choose one with --timeline" not in str(fault):
            raise


def return_to_snapshot(world: World, random: Random) -> None:
    """Leaves the snapshot in the directory of that name. The writers of backups keep running, as on machines of their own."""
    cluster = world.cluster
    for service in world.follower, world.feeds.json, world.feeds.sql:
        service.stop()
    with cluster.powered_off():
        for store in *cluster.oracles, *cluster.nodes:
            shutil.copytree(store.name, f"snapshot/{store.name}")
    lost = diverge(cluster, random)
    abandoned = world.bucket.save_all(cluster)
    with cluster.powered_off():
        for store in *cluster.oracles, *cluster.nodes:
            shutil.rmtree(store.name)
            shutil.copytree(f"snapshot/{store.name}", store.name)
    world.workload.commit_steps(3)
    # Time goes on from the snapshot, so both timelines may cover the same seconds. A restore then does not choose.
    end = world.bucket.ends()[abandoned]
    world.harness.wait_until(lambda: int(cluster.rows("ddb-oracle", "time")[0]["timestamp"]) > end, "the oracle's time lags")
    world.checker.check_backup([BUCKET, "--timeline", world.bucket.save_all(cluster)], world.model.acknowledged())
    check_unnamed_timeline(world)
    check_timeline(world, abandoned, lost)


def return_one_to_image(world: World, random: Random) -> None:
    """A node forgets what it has acknowledged. Afterwards the cluster must outlive another node."""
    cluster = world.cluster
    holders = {int(replica["node"]) for replica in cluster.rows("ddb-node", "status")}
    old, other = (cluster.nodes[number - 1] for number in random.sample(sorted(holders), 2))
    with old.paused():
        shutil.copytree(old.name, "image")
    world.workload.commit_steps(3)
    with old.down():
        shutil.rmtree(old.name)
        shutil.move("image", old.name)
    world.workload.commit_steps(3)
    world.harness.wait_until(lambda: replicas_agree(cluster), f"{old.name} has not caught up")
    with other.down():
        world.workload.commit_steps(3)
        world.checker.check_output("the cluster with a node from an image", cluster.run(*INSPECT), world.model.acknowledged())


def start_clone(world: World, random: Random) -> None:
    """Starts the snapshot beside the cluster, with the same bucket."""
    clone, before = world.cluster.clone("snapshot"), tuple(world.bucket.ends())
    try:
        for service in *clone.oracles, *clone.nodes:
            service.start()
        staged = diverge(clone, random)
        clone.add_service("clone-auto", *AUTO).start()
        theirs = world.bucket.save_all(clone, besides=before)
        world.workload.commit_steps(3)
        ours = world.bucket.save_all(world.cluster, besides=(theirs,))
    finally:
        clone.stop()
    if ours not in before:
        raise Fault("a clone has made the cluster give up its timeline")
    with started(world.harness, ["ddb-backup", "rehearse", BUCKET]) as unclear:
        if "choose one with --timeline" not in unclear.communicate()[1]:
            raise Fault("a restore has chosen between the cluster and its clone")
    world.checker.check_backup([BUCKET, "--timeline", ours], world.model.acknowledged())
    check_timeline(world, theirs, staged)


def lose_most_replicas(world: World, random: Random) -> None:
    cluster = world.cluster

    def replicas() -> list[set[str]]:
        return [set(str(one["replicas"]).split(",")) for one in cluster.rows("ddb-split", "list")]

    # A recovery may lose what only the lost nodes had, and the model cannot tell what that is.
    world.harness.wait_until(lambda: replicas_agree(cluster), "a replica lags behind")
    lost = set(random.sample(sorted(number for number in random.choice(replicas()) if number.isdigit()), 2))
    for number in lost:
        cluster.nodes[int(number) - 1].stop()
    world.harness.wait_until(lambda: cluster.rows("ddb-split", "recover-quorum", "--yes"), "no range has lost its quorum")
    for _ in lost:
        cluster.add_node().start()
    world.harness.wait_until(lambda: all(len(one - lost) == 3 for one in replicas()), "a range has fewer than three copies")
    world.workload.commit_steps(3)
    world.checker.check_output("the cluster with new nodes", cluster.run(*INSPECT), world.model.acknowledged())
    world.checker.check_backup([BUCKET, "--timeline", world.bucket.save_all(cluster)], world.model.acknowledged())
