"""The loss of most oracles. It may lose definitions by design, so it ends a run, and is not combined with operations."""

from random import Random

from bucket import BUCKET
from checker import INSPECT
from operations import join_statement
from processes import run_offline
from world import World


def recover_after_missed_move(world: World, random: Random) -> None:
    cluster = world.cluster
    survivor = random.choice(cluster.oracles)
    for service in world.follower, world.feeds.json, world.feeds.sql, cluster.upkeep:
        service.stop()

    def revisions() -> list[int]:
        return [member["revision"] for member in cluster.rows("ddb-oracle", "status")]

    newest = max(revisions())
    world.harness.wait_until(lambda: min(revisions()) >= newest, "an oracle lags behind")
    survivor.stop()
    cluster.sql(join_statement("missed", ["account", "sale"]))
    world.workload.commit_steps(5)
    cluster.stop()
    run_offline(world.harness, "ddb-oracle", "recover", "--yes", survivor.name)
    for service in survivor, *cluster.nodes, *cluster.gateways, cluster.upkeep, *world.bucket.writers:
        service.start()
    world.checker.check_output("the recovered cluster", cluster.run(*INSPECT), world.model.acknowledged())
    world.bucket.save_all(cluster)
    world.checker.check_backup([BUCKET], world.model.acknowledged())
