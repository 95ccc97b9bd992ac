"""Copies the log directories of running brokers."""

import contextlib
import os
import random
import time
from pathlib import Path

from loadlab import LoadCluster


def copy_hot(lab: LoadCluster, rng: random.Random, stage: Path, controller: bool) -> None:
    """Copy as an operator would: one node after the other, file by file, while they run."""
    # A KRaft broker has its own copy of the cluster metadata. With ZooKeeper there is no other source.
    nodes = lab.all_ids() if controller or lab.shape.zookeeper else list(lab.brokers)
    rng.shuffle(nodes)
    order = rng.choice(["name", "reverse", "random"])
    seconds = rng.choice([0, 1, 2])
    shuffler = random.Random(rng.random())  # the number of files must not change later choices

    def copy_tree(source: Path, target: Path, duration: float) -> None:
        entries = sorted(source.iterdir(), reverse=order == "reverse")
        if order == "random":
            shuffler.shuffle(entries)
        target.mkdir(parents=True)
        for entry in entries:
            with contextlib.suppress(FileNotFoundError):  # the broker deletes and renames files meanwhile
                if entry.is_dir():
                    copy_tree(entry, target / entry.name, duration / len(entries))
                else:
                    copy_file(entry, target / entry.name)
                    time.sleep(duration / len(entries))

    for n in nodes:
        copy_tree(Path(lab.node_dir(n)), stage / lab.copy_name(n), seconds if lab.alive(n) else 0)
    lab.say(stage.name, nodes, f"in {order} order, {seconds} s each")


def copy_file(source: Path, target: Path) -> None:
    """Copy like cp -a: the time is taken before the content, and preallocated zeros take no room."""
    status = source.stat()
    data = source.read_bytes()
    with open(target, "wb") as file:
        file.write(data.rstrip(b"\0"))
        file.truncate(len(data))
    os.utime(target, ns=(status.st_atime_ns, status.st_mtime_ns))
