"""Each disaster changes the stopped cluster, and returns the flags for what the operator knows of it."""

import shutil
from collections.abc import Callable
from pathlib import Path

from .cluster import NODES, VOTERS, QuorumCluster


def lose_disks(lab: QuorumCluster, *nodes: int) -> str:
    for n in nodes:
        shutil.rmtree(lab.node_dir(n))
    return "--dead " + ",".join(map(str, nodes))


def majority(lab: QuorumCluster) -> str:
    """Two voters lose their disks. The survivor lags."""
    return lose_disks(lab, 1, 2)


def metadata(lab: QuorumCluster) -> str:
    """All voters lose their metadata. Combined nodes keep their partitions."""
    if len(lab.brokers) == 1:
        return lose_disks(lab, *VOTERS)
    for n in VOTERS:
        shutil.rmtree(Path(lab.node_dir(n), "__cluster_metadata-0"))
    return ""


def addresses(lab: QuorumCluster) -> str:
    """Every listener gets a new port."""
    lab.moved = True
    return " ".join(f"--server-properties {lab.write_config(n)}" for n in VOTERS)


def replaced(lab: QuorumCluster) -> str:
    """Two voters start on empty disks, as a container's script does, until their epoch is the highest."""
    lose_disks(lab, 1, 2)
    for n in 1, 2:
        lab.format_as_at_first(n)
    while True:
        lab.start_all([1, 2])
        lab.kill_all()
        if last_epoch(lab, 1) > last_epoch(lab, 4):
            return ""


def strays(lab: QuorumCluster) -> str:
    """Two combined nodes are formatted again beside their partitions, and rename those at their start."""
    for n in 1, 2:
        shutil.rmtree(Path(lab.node_dir(n), "__cluster_metadata-0"))
        Path(lab.node_dir(n), "meta.properties").unlink()
        lab.format_as_at_first(n)
    lab.start_all([1, 2])
    lab.kill_all()
    assert list(Path(lab.node_dir(1)).glob("*-stray")), "the disaster has renamed nothing"
    return ""


def observer(lab: QuorumCluster) -> str:
    """One voter gets a new disk and catches up, but nobody makes it a voter again. Then another one loses its disk."""
    lab.start_all(NODES)
    lab.wait_for_leaders(in_sync=True)
    lab.stop(1)
    lose_disks(lab, 1)
    lab.format_node(1, "--no-initial-controllers")
    lab.start_all([1])
    lab.wait_for_leaders(in_sync=True)
    lab.kill(3)
    lab.kill_all()
    return lose_disks(lab, 3)


def applies(disaster: str, lab: QuorumCluster) -> bool:
    """A static quorum stores neither addresses nor directories, and a separate controller has no partitions."""
    dynamic = bool(lab.s["dynamic"])
    return {"addresses": dynamic, "observer": dynamic, "strays": dynamic and len(lab.brokers) > 1}.get(disaster, True)


def last_epoch(lab: QuorumCluster, n: int) -> int:
    return int(Path(lab.node_dir(n), "__cluster_metadata-0", "leader-epoch-checkpoint").read_text().split()[-2])


DISASTERS: dict[str, Callable[[QuorumCluster], str]] = {f.__name__: f for f in (majority, metadata, addresses, replaced, strays, observer)}
