"""A cluster that is tuned for short runs under load on a small machine."""

import json
import os
import random
import shutil
import signal
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from jvm import Jvm
from kafkalab import Client, Cluster, Reply
from zookeeper import ZooKeeperCluster

CONTROLLER = 9
TIMEOUT = 150
CONFIG = {
    "broker.session.timeout.ms": 7000,
    # Shorter than the session, or a follower that is back after its fencing would still hold the high watermark back.
    "replica.lag.time.max.ms": 6000,
    "initial.broker.registration.timeout.ms": TIMEOUT * 1000,
    "controller.quorum.fetch.timeout.ms": 4000,
    "controller.quorum.election.timeout.ms": 2000,
    "auto.leader.rebalance.enable": "false",
    "num.network.threads": 1,
    "num.io.threads": 2,
    "offsets.topic.num.partitions": 2,
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.min.isr": 1,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 1000,
    "group.initial.rebalance.delay.ms": 0,
    "log.retention.check.interval.ms": 3000,
    "log.cleaner.backoff.ms": 3000,
    "log.segment.delete.delay.ms": 5000,
    # A throttled leader must remember for the whole run that it is above its quota.
    "replication.quota.window.size.seconds": 60,
}
CONFIG_SINCE_4 = {
    "share.coordinator.state.topic.num.partitions": 1,
    "share.coordinator.state.topic.min.isr": 1,
    "group.share.record.lock.duration.ms": 4000,
    "group.share.min.record.lock.duration.ms": 4000,
    **{
        f"group.{kind}.{bound}{name}.ms": value
        for kind in ("consumer", "share")
        for bound in ("", "min.")
        for name, value in (("session.timeout", 8000), ("heartbeat.interval", 1000))
    },
}


@dataclass(frozen=True)
class Shape:
    seed: int
    combined: bool = False  # every broker is a controller too; otherwise node 9 is the only one
    dirs: int = 1
    share: bool = False
    zookeeper: bool = False  # node 9 is a ZooKeeper server
    shared_power: bool = False  # a power cut stops ZooKeeper too
    brokers: tuple[int, ...] = ()  # their ids, if the seed must not choose them

    def with_zookeeper(self) -> "Shape":
        """Where the controllers would lose power with the brokers, ZooKeeper does."""
        return replace(self, zookeeper=True, combined=False, shared_power=self.combined)

    def __str__(self) -> str:
        kind = "zookeeper" if self.zookeeper else "combined" if self.combined else "separate-controller"
        return " ".join([kind, *["shared-power"] * self.shared_power, f"dirs={self.dirs}", *["share"] * self.share])


class WorkloadClient(Client):
    def __init__(self, jvm: Jvm, log: str) -> None:
        self.launch([*jvm.command(), "-Xms96m", "-Xmx384m", "Workload"], None, log)


class LoadCluster(Cluster):
    """It uses 20 ports, from the given one on."""

    def __init__(self, work: Path, libs: Path, jvm: Jvm, shape: Shape, port: int, unclean: bool) -> None:
        self.jvm = jvm
        self.shape = shape
        self.killed_at: dict[int, float] = {}
        self.brokers = list(shape.brokers) or random.Random(shape.seed).sample(range(1, CONTROLLER), 3)
        config = CONFIG | ({} if jvm.before_4 else CONFIG_SINCE_4) | {"unclean.leader.election.enable": str(unclean).lower()}
        controller = None if shape.combined else CONTROLLER
        super().__init__(str(work), str(libs), self.brokers, port, shape.dirs, config, controller=controller)

    def java(self) -> list[str]:
        return self.jvm.command()

    def client(self) -> Client:
        if self._client is None:
            self._client = WorkloadClient(self.jvm, os.path.join(self.root, "client.log"))
        return self._client

    def bootstrap(self, only: Sequence[int] | None = None) -> str:
        return super().bootstrap(only) or f"127.0.0.1:{self.ports(self.brokers[0])[0]}"

    def up(self) -> None:
        self.format()
        self.start_all(self.all_ids())

    def start_all(self, nodes: Sequence[int]) -> None:
        for n in nodes:
            self.start(n)
        self.ready(timeout=TIMEOUT)

    def start_in_turn(self, nodes: Sequence[int]) -> None:
        """Start each node once the one before it serves, or waits for a quorum that needs the next one."""
        for n in nodes:
            self.start(n)
            if not self.shape.combined or sum(map(self.alive, self.brokers)) > 1:
                self.ready(timeout=TIMEOUT)

    def stopped(self) -> list[int]:
        return [n for n in self.brokers if not self.alive(n)]

    def until(self, what: str, cond: Callable[[], object], timeout: float = 60, step: float = 0.25) -> None:
        """Wait as Cluster does, but give up at once when a node has exited by itself."""
        super().until(what, lambda: self.exited() or cond(), timeout, step)
        if exited := self.exited():
            raise NodeExited(f"node {exited[0]} exited while the lab waited for {what}: see server-{exited[0]}.log")

    def exited(self) -> list[int]:
        return [n for n in self.all_ids() if str(n) in self.s["pids"] and not self.alive(n)]

    def within(self, seconds: float, cond: Callable[[], object]) -> bool:
        """Report whether the condition comes to hold in time."""
        try:
            self.until("a condition", cond, seconds, 0.5)
        except RuntimeError:
            return False
        return True

    def retry(self, op: str, **request: Any) -> Reply:
        """Repeat a request that may fail while leaders move."""
        deadline = time.time() + TIMEOUT
        while not (reply := self.call(op, check=time.time() > deadline, **request))["ok"]:
            time.sleep(0.5)
        return reply

    def states(self, offsets: bool = False) -> list[Reply]:
        return list(self.call("states", offsets=offsets)["partitions"])

    def wait_states(self, what: str, holds: Callable[[Reply], object]) -> None:
        self.until(what, lambda: all(map(holds, self.states())), TIMEOUT, 0.7)
        self.say(what)

    def wait_in_sync(self) -> None:
        self.wait_states("full ISRs", lambda state: len(state["isr"]) == 3 and state["leader"] >= 0)

    def wait_fenced(self, *nodes: int) -> None:
        self.wait_states(f"ISRs without {list(nodes)}", lambda state: len(state["isr"]) == 1 or not set(nodes) & set(state["isr"]))

    def kill_at_once(self, nodes: Sequence[int]) -> None:
        for n in nodes:
            self._signal(n, signal.SIGSTOP)
        for n in nodes:
            self.kill(n)

    def shut_down(self, nodes: Sequence[int]) -> None:
        """Stop nodes as a service manager does. A combined node that outlives the quorum would wait for minutes, and is killed."""
        running = list(filter(self.alive, nodes))
        for n in running:
            self._signal(n, signal.SIGTERM)
        deadline = time.time() + 20
        while any(map(self.alive, running)) and time.time() < deadline:
            time.sleep(0.1)
        self.kill_at_once(list(filter(self.alive, running)))
        for n in running:
            self._reap(n)
        self.say("stopped", *running)

    def cut_power(self) -> None:
        self.fencings_before = self.count_fencings()
        self.kill_at_once(self.brokers)

    def wait_power_cut_noticed(self) -> None:
        if not self.shape.combined and self.alive(CONTROLLER):
            self.until("the fencing of all brokers", lambda: self.count_fencings() >= self.fencings_before + 3, TIMEOUT)

    def count_fencings(self) -> int:
        return 0 if self.shape.combined else Path(self.log_file(CONTROLLER)).read_text().count("Fencing broker")

    def replica_dirs(self, n: int) -> list[Path]:
        dirs = [path for log_dir in self.log_dirs(n) for path in sorted(Path(log_dir).glob("*-*")) if path.is_dir()]
        return [path for path in dirs if path.name.rpartition("-")[2].isdigit() and path.name != "__cluster_metadata-0"]

    def list_disks(self, nodes: Sequence[int], contents: bool = False) -> list[Reply]:
        """List the records of all replicas of stopped or idle brokers. contents adds keys, values and the commits of groups."""
        out = Path(self.root, "listing.jsonl")
        dirs = [{"node": n, "path": str(path)} for n in nodes for path in self.replica_dirs(n)]
        self.call("disk", out=str(out), dirs=dirs, contents=contents)
        return [json.loads(line) for line in out.read_text().splitlines()]

    def save_logs(self, out: Path) -> None:
        for log in [*Path(self.root).glob("server-*.log"), *Path(self.root).glob("client.log")]:
            shutil.copy(log, out)


class ZooKeeperLoadCluster(ZooKeeperCluster, LoadCluster):
    """Odd seeds use a chroot, and every third seed a dataLogDir and compressed snapshots."""

    def up(self) -> None:
        self.chroot = "/kafka/lab" * (self.shape.seed % 2)
        if self.shape.seed % 3 == 0:
            self.separate_log, self.compression = True, "gz"
        super().up()

    def cut_power(self) -> None:
        super().cut_power()
        if self.shape.shared_power:
            self.kill(self.zookeeper)

    def count_fencings(self) -> int:
        return self.expired_sessions()

    def start_in_turn(self, nodes: Sequence[int]) -> None:
        if not self.alive(self.zookeeper):
            self.restart_zookeeper(sessions=len(self.brokers))
        super().start_in_turn(nodes)

    def start(self, n: int, wait: bool = False) -> None:
        """A broker exits if its id is still registered, so wait until the session of its killed process has expired."""
        time.sleep(max(0, self.killed_at.get(n, 0) + self.session_ms / 1000 + 1 - time.time()))
        super().start(n, wait)

    def kill(self, n: int) -> None:
        super().kill(n)
        if n != self.zookeeper:
            self.killed_at[n] = time.time()


class NodeExited(Exception):
    """A node ended although the lab did not stop it."""


@contextmanager
def running(out: Path, libs: Path, jvm: Jvm, shape: Shape, port: int, unclean: bool) -> Iterator[LoadCluster]:
    with prepared(out, libs, jvm, shape, port, unclean) as lab:
        lab.up()
        yield lab


@contextmanager
def prepared(out: Path, libs: Path, jvm: Jvm, shape: Shape, port: int, unclean: bool) -> Iterator[LoadCluster]:
    """Define a cluster in the work directory of jvm. At the end, also after SIGTERM, stop it and copy its text logs to out."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if shape.zookeeper and not jvm.before_4:
        raise RuntimeError(f"Kafka {jvm.release} cannot run with ZooKeeper")
    lab = (ZooKeeperLoadCluster if shape.zookeeper else LoadCluster)(jvm.work, libs, jvm, shape, port, unclean)
    try:
        yield lab
    finally:
        lab.down()
        lab.save_logs(out)
