"""The cluster of a draw, with its disks."""

import os
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

import account
from jvm import Jvm
from loadlab import LoadCluster, Shape, ZooKeeperLoadCluster
from secured import Security
from workload import Row, read_rows

from .drawing import Draw

SESSION = 5  # seconds until a silent broker is fenced
PATIENCE = 75  # seconds for anything that takes a few on an idle machine
BALLAST = "bulk"  # the topic that fills a disk; its records are not judged
CONFIG = {
    "broker.session.timeout.ms": SESSION * 1000,
    "replica.lag.time.max.ms": 3000,
    "replica.high.watermark.checkpoint.interval.ms": 2000,
    "controller.quorum.fetch.timeout.ms": 3000,
    "controller.quorum.election.timeout.ms": 1500,
    "group.min.session.timeout.ms": 3000,
    "log.segment.delete.delay.ms": 60000,
}
ONE_REPLICA = {"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1}


def shell(*words: object) -> str:
    return subprocess.run(list(map(str, words)), check=True, capture_output=True, text=True).stdout.strip()


class Cluster(LoadCluster):
    def __init__(self, draw: Draw, libs: Path, jvm: Jvm, port: int) -> None:
        shape = Shape(draw.seed, draw.quorum == "combined", draw.dirs, zookeeper=draw.quorum == "zookeeper", brokers=draw.brokers)
        super().__init__(jvm.work, libs, jvm, shape, port, unclean=False)
        self.s["config"] |= CONFIG | (ONE_REPLICA if len(draw.brokers) == 1 else {})
        self.mounts: list[str] = []
        self.failing_dir = ""  # the log directory that has an unreadable sector
        self.last_kill = 0.0
        self.controllers_only: set[int] = set()  # the combined nodes that run without their broker
        self.prestart: Path | None = None  # the kafsck that runs before each start of a broker
        self.security = Security(self) if draw.secured else None

    def up(self) -> None:
        super().up()
        if self.security:
            self.security.grant()

    def start(self, n: int, wait: bool = False) -> None:
        if self.prestart and n in self.brokers:
            if self.corrects_owners:
                account.hand_over(Path(self.node_dir(n)), self.user(n))
            self.say(shell(*account.command_prefix(self.user(n)), self.prestart, "prestart", "--repair", self.write_config(n)))
        super().start(n, wait)

    def address(self) -> str:
        """Return what the operator puts for HOST:9092."""
        return self.security.bootstrap() if self.security else self.bootstrap()

    def settings(self) -> dict[str, str]:
        """Return the value of every setting, under "OWNER NAME". The owner is a topic or the id of a broker."""
        return dict(self.retry("settings")["settings"])

    def config(self, n: int) -> dict[str, object]:
        config = super().config(n)
        if n in self.controllers_only:
            del config["advertised.listeners"]
            config |= {"process.roles": "controller", "listeners": f"CONTROLLER://127.0.0.1:{self.ports(n)[1]}"}
        return config

    def bootstrap(self, only: Sequence[int] | None = None) -> str:
        return super().bootstrap(only or self.running())

    def voters(self) -> dict[int, str]:
        return dict(list(super().voters().items())[:3])

    def use_kraft(self) -> None:
        """Configure the nodes for metadata that were rebuilt."""

    def running(self) -> list[int]:
        return [n for n in self.brokers if self.alive(n) and n not in self.controllers_only]

    def has_quorum(self) -> bool:
        """Report whether a broker is up, and so are most of the controllers or ZooKeeper."""
        return bool(self.running()) and 2 * sum(map(self.alive, self.voters())) > len(self.voters())

    def kill(self, n: int) -> None:
        super().kill(n)
        self.s["paused"] = [other for other in self.s.get("paused", []) if other != n]
        self.last_kill = time.time()

    def forget_exits(self) -> None:
        """Accept that some nodes have ended by themselves."""
        for n in self.exited():
            self._reap(n)
            self.last_kill = time.time()

    def wait_noticed(self) -> None:
        """Give the controller, if one is left, the time to fence the killed brokers."""
        if any(map(self.alive, self.all_ids())):
            time.sleep(max(0, self.last_kill + SESSION + 2 - time.time()))

    def serves(self) -> bool:
        return bool(self.call("ready", check=False, timeoutMs=2000).get("brokers", 0) >= len(self.running()))

    def wait_in_sync(self) -> None:
        def in_sync() -> bool:
            return all(state["leader"] >= 0 and sorted(state["isr"]) == sorted(state["replicas"]) for state in self.states())

        self.until("full ISRs", in_sync, PATIENCE, 0.5)

    def has_disk(self, n: int) -> bool:
        return any(path.is_file() for path in Path(self.node_dir(n)).rglob("*"))

    def mount(self, folder: str, *source: object) -> None:
        os.makedirs(folder, exist_ok=True)
        shell("mount", *source, folder)
        self.mounts.append(folder)

    def unmount(self, folder: str) -> None:
        shell("umount", "--lazy", folder)
        self.mounts.remove(folder)

    def replace_failing_dir(self, copy: Path) -> None:
        self.unmount(self.failing_dir)
        copy.rename(self.failing_dir)
        self.failing_dir = ""

    def freeze(self, folder: Path, backups: bool = True) -> list[Row]:
        """Copy all disks at one instant, and list their records with Kafka's classes. Deleted topics are included."""
        nodes: Sequence[int] = list(filter(self.has_disk, self.all_ids()))
        self.snapshot(str(folder), nodes)
        replicas = [(n, path) for n in self.brokers for path in {log.parent for log in (folder / self.copy_name(n)).rglob("*.log")}]
        replicas = [(n, path) for n, path in replicas if backups or ".kafsck-" not in str(path)]
        dirs = [{"node": n, "path": str(path)} for n, path in replicas if not path.name.startswith(("__cluster_metadata", BALLAST))]
        self.call("disk", out=f"{folder}.jsonl", dirs=dirs, contents=True)
        return read_rows(Path(f"{folder}.jsonl"))

    def close(self) -> None:
        if self._client:
            self._client.p.kill()  # it may be in the middle of a request
        self.down()
        for folder in self.mounts[::-1]:
            self.unmount(folder)


class ZooKeeperCluster(Cluster, ZooKeeperLoadCluster):
    """It becomes a cluster with a separate KRaft controller if its metadata are rebuilt."""

    session_ms = SESSION * 1000
    kraft = False

    def use_kraft(self) -> None:
        self.kraft = True

    def config(self, n: int) -> dict[str, object]:
        return LoadCluster.config(self, n) if self.kraft else super().config(n)

    def program(self, n: int) -> list[str]:
        return LoadCluster.program(self, n) if self.kraft else super().program(n)

    def copy_name(self, n: int) -> str:
        return LoadCluster.copy_name(self, n) if self.kraft else super().copy_name(n)
