"""Operations that leave a machine half working, as those of ddb-chaos(1) do."""

from collections.abc import Callable
from random import Random

from network import between, dropping, opened, sent
from processes import Service
from world import World

NEED_NAMESPACE = ("cut-link", "lossy-link", "narrow-link", "hung-link")
NEED_LIBRARY = ("slow-disk", "flapping-disk", "hung-disk", "bad-disk", "false-clock")


def duration(random: Random) -> int:
    return random.choice([2, 5, 12])  # a gateway's leases last 10 seconds


def any_store(world: World, random: Random) -> Service:
    return random.choice([*world.cluster.oracles, *world.cluster.nodes])


def break_link(world: World, random: Random, packets: Callable[[Service, Service], list[str]], condition: str = "") -> None:
    store = any_store(world, random)
    other = random.choice([server for server in world.cluster.servers if server is not store])
    world.harness.note(f"the link of {other.name} and {store.name}")
    with dropping(world.harness, world.cluster.new_name("link"), packets(other, store), condition):
        world.harness.sleep(duration(random))


def cut_link(world: World, random: Random) -> None:
    directions: list[Callable[[Service, Service], list[str]]] = [between, opened, sent, lambda one, other: sent(other, one)]
    break_link(world, random, random.choice(directions))


def lossy_link(world: World, random: Random) -> None:
    break_link(world, random, between, f"numgen random mod 100 < {random.choice([5, 30, 60])}")


def narrow_link(world: World, random: Random) -> None:
    break_link(world, random, random.choice([between, sent]), "meta length > 1400")


def hung_link(world: World, random: Random) -> None:
    break_link(world, random, between, "tcp sport . tcp dport != @fresh")


def slow_disk(world: World, random: Random) -> None:
    with any_store(world, random).faulty("disk", random.choice([100, 700, 1500])):
        world.harness.sleep(duration(random))


def flapping_disk(world: World, random: Random) -> None:
    store = any_store(world, random)
    for _ in range(duration(random) // 2):
        with store.faulty("disk", 700):
            world.harness.sleep(3)
        world.harness.sleep(1)


def hung_disk(world: World, random: Random) -> None:
    with any_store(world, random).faulty("disk", "hung"):
        world.harness.sleep(duration(random))


def bad_disk(world: World, random: Random) -> None:
    any_store(world, random).fail_disk(random.uniform(1, 3))


def starve(world: World, random: Random) -> None:
    server = random.choice(world.cluster.servers)
    for _ in range(2 * duration(random)):
        server.pause(0.475)
        world.harness.sleep(0.025)


def false_clock(world: World, random: Random) -> None:
    """Only ahead, because the keys are too new for a clock that is behind."""
    with world.true_clocks:
        world.cluster.run("ddb-oracle", "clocks", "off")
        with random.choice(world.cluster.servers).faulty("clock", random.choice([3600, 30 * 86400])):
            world.harness.sleep(duration(random))
