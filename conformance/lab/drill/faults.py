"""Causes the faults of a draw, and what happens meanwhile."""

import os
import re
import shutil
import time
from pathlib import Path

from faults import cut_tail
from workload import Row

from .cluster import BALLAST, PATIENCE, Cluster, shell
from .drawing import Draw
from .load import Load

PAGE = 4096
DISK_BYTES = 48 << 20
UNFLUSHED_SECONDS = [(0.0, 0.3), (0.6, 1.5), (1.5, 3.0), (3.0, 4.5)]
SMALL_FILES = ("replication-offset-checkpoint", "recovery-point-offset-checkpoint", "*/leader-epoch-checkpoint", "*/*.snapshot")
STARTED = re.compile(rb"Kafka Server started|\[KafkaServer id=\d+\] started")
THROTTLED = "leader.replication.throttled.replicas"


class Faults:
    def __init__(self, lab: Cluster, load: Load, draw: Draw) -> None:
        self.lab, self.load, self.draw = lab, load, draw
        self.victims = draw.victims
        self.bad_sector: tuple[Path, int] | None = None
        self.began_ms = 0.0
        self.damaged: list[Row] = []  # the records that each disk had just before a fault changed it
        self.at_starts: list[list[Row]] = []  # the records that a disk had at each start with kafsck prestart

    def prepare(self) -> None:
        if "full" in self.victims:
            self.lab.mount(self.lab.node_dir(self.victims["full"]), "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs")

    def cause(self) -> None:
        """What needs a working cluster comes first."""
        self.began_ms = time.time() * 1000
        events = [
            ("full", self.fill_disk),
            ("unclean", self.elect_uncleanly),
            ("partitions", self.add_partition),
            ("deleted", self.delete_topic),
            ("lag", self.stall_follower),
            ("reassignment", self.reassign),
            ("power", self.cut_power),
            ("lag", self.resume),
            ("restart", self.restart),
            ("all-restart", self.restart_all),
            ("dead", self.destroy_disk),
            ("unreadable", self.lose_sector),
            ("metadata", self.lose_metadata),
        ]
        if self.draw.quorum == "zookeeper" and self.draw.outages:  # it assigns replicas only to brokers that are up
            events.sort(key=lambda event: event[0] not in ("partitions", "reassignment"))
        for name, event in events:
            if name in self.draw.faults + self.draw.meanwhile + ("all-restart",) * bool(self.draw.restarts):
                self.lab.say("--", event.__name__)
                event()
        if not self.lab.running() and not self.draw.clients_survive:
            self.load.stop_all()
        self.lab.wait_noticed()

    def states(self) -> list[Row]:
        return [state for state in self.lab.states() if state["topic"] in self.draw.topics]

    def first_partition(self) -> Row:
        return next(state for state in self.states() if (state["topic"], state["partition"]) == ("orders", 0))

    def fill_disk(self) -> None:
        lab, victim = self.lab, self.victims["full"]
        replicas = [n for n in lab.brokers if n != victim][:2] + [victim]
        lab.call("create", topic=BALLAST, assignment={"0": replicas}, configs={"segment.bytes": str(2 << 20)})
        for _ in range(DISK_BYTES // 4_000_000 + 1):
            if len(replicas) > 1:
                lab.call("produce", topic=BALLAST, count=400, size=10_000, group=20, acks="1")
            elif lab.alive(victim):  # each further flush would wait for a node that has gone
                lab.call("produce", check=False, topic=BALLAST, count=400, size=10_000, group=400, acks="1", timeoutMs=5000)
        deadline = time.time() + 20
        while lab.alive(victim) and time.time() < deadline:
            time.sleep(0.2)
        if shutil.disk_usage(lab.node_dir(victim)).free > DISK_BYTES // 100:
            raise RuntimeError("the disk is not full")
        lab.kill_at_once([victim] * lab.alive(victim))  # it survives as long as one log directory has not failed
        lab.forget_exits()
        lab.wait_noticed()

    def elect_uncleanly(self) -> None:
        lab = self.lab
        for number in range(self.draw.elections):
            leader = self.victims[f"election-{number + 1}"]
            self.isolate(leader)
            if not self.draw.restarts:
                self.load.stop(["legacy"])  # a running consumer would notice the truncation
            lab.kill(leader)
            lab.until("new leaders", self.elect, PATIENCE, 0.5)
            self.throttle(None)
            self.load.wait_rounds(3)

    def throttle(self, replicas: str | None) -> None:
        for topic in self.draw.topics:
            self.lab.retry("alterTopic", topic=topic, configs={THROTTLED: replicas}, timeoutMs=4000)

    def isolate(self, leader: int) -> None:
        """Leave a leader alone in its ISRs: the followers stall, and a throttle then keeps them from catching up."""
        lab = self.lab
        followers = [n for n in lab.running() if n != leader]
        lab.retry("alterBroker", broker=str(leader), configs={"leader.replication.throttled.rate": "1"})
        self.throttle("*")
        self.load.wait_rounds(2)
        for stalled in [[n] for n in followers] if lab.shape.combined else [followers]:  # the controllers need a majority
            if set(stalled) & set(self.first_partition()["isr"]):
                self.stall(stalled)
                self.resume()
        self.load.wait_rounds(self.draw.random("isolation").randint(4, 9))
        lab.within(15, lambda: all(state["isr"] != [leader] for state in lab.states() if state["topic"].startswith("__")))
        lab.until(f"broker {leader} alone in the ISR", lambda: self.first_partition()["isr"] == [leader], 15, 0.5)  # a resumed broker may answer with old metadata

    def stall(self, brokers: list[int]) -> None:
        for n in brokers:
            self.lab.pause(n)
        self.lab.until("a smaller ISR", lambda: not set(brokers) & set(self.first_partition()["isr"]), PATIENCE, 0.5)
        self.load.wait_rounds(2)  # a follower that has missed nothing would rejoin

    def resume(self) -> None:
        for n in self.lab.s.get("paused", []):
            self.lab.resume(n)

    def elect(self) -> bool:
        """Force the elections that the controller does not hold by itself. Report whether all partitions have leaders."""
        waiting = [state for state in self.states() if state["leader"] not in self.lab.running()]
        for state in waiting:
            if state["leader"] < 0:
                self.lab.call("elect", check=False, topic=state["topic"], partition=state["partition"], type="unclean", timeoutMs=4000)
        return not waiting

    def add_partition(self) -> None:
        topic = "state" if "state" in self.draw.topics else "orders"
        count, replicas = self.load.partitions[topic] + 1, sorted(self.lab.brokers, key=lambda n: not self.lab.alive(n))[:3]

        def exists() -> bool:
            answer = self.lab.call("addPartition", check=False, topic=topic, count=count, replicas=replicas)
            return answer.get("error") == "InvalidPartitionsException"

        self.lab.until("the new partition", exists, PATIENCE)
        self.load.partitions[topic] = count
        self.load.tune(topic, partitions=count)
        self.load.wait_rounds(6)

    def delete_topic(self) -> None:
        self.load.stop([self.draw.deleted])
        self.lab.call("deleteTopic", topic=self.draw.deleted)
        time.sleep(1.5)

    def stall_follower(self) -> None:
        self.lab.pause(self.victims["lag"])
        time.sleep(self.draw.random("lag").uniform(2, 7))  # it may still be in the ISRs, or already be fenced

    def reassign(self) -> None:
        """Move the first replica of some partitions to another broker. If there is none, remove it and add it again."""
        for state in self.lab.retry("states")["partitions"]:
            if state["topic"] in self.draw.topics and state["partition"] == 1:
                first, *rest = state["replicas"]
                spare = [n for n in self.lab.brokers if n not in state["replicas"]]
                for replicas in [rest + spare] if spare else [rest, [*rest, first]]:
                    self.lab.retry("reassign", topic=state["topic"], partition=1, replicas=replicas, timeoutMs=4000)

    def note_records(self, brokers: list[int]) -> None:
        self.damaged += [row for row in self.lab.list_disks(brokers) if not row["partition"].startswith(BALLAST)]

    def cut_power(self) -> None:
        """Kill the running brokers at once, and drop another unflushed tail on each. The metadata log is always flushed."""
        lab, now = self.lab, time.time()
        brokers = lab.running()
        lab.kill_at_once(brokers)
        if not self.draw.clients_survive:
            self.load.stop_all()
        self.note_records(brokers)
        for n in brokers:
            for replica in lab.replica_dirs(n):
                # Files are written back independently, so no broker has the longest copy of every partition.
                rng = self.draw.random(f"power {replica.name}")
                seconds = [rng.uniform(*span) for span in rng.sample(UNFLUSHED_SECONDS, 4)][lab.brokers.index(n)]
                rng = self.draw.random(f"power {replica.name} {n}")
                if not any(replica.glob("*.log")) or cut_tail(replica, (now - seconds) * 1000, torn=rng.random() < 0.2) is None:
                    continue
                if self.draw.power == "zero-pages" and rng.random() < 0.8:
                    segment = max(replica.glob("*.log"))
                    os.truncate(segment, (segment.stat().st_size // PAGE + rng.randint(1, 2)) * PAGE)
            if self.draw.power == "zeroed-files":
                self.zero_small_file(n)

    def zero_small_file(self, n: int) -> None:
        rng = self.draw.random(f"small files {n}")
        files = sorted(Path(rng.choice(self.lab.log_dirs(n))).glob(rng.choice(SMALL_FILES)))
        if files := [file for file in files if "__cluster_metadata" not in str(file)]:
            file = rng.choice(files)
            file.write_bytes(bytes(file.stat().st_size))
            self.lab.say("zeroed", file)

    def restart(self) -> None:
        """A service manager starts a broker that is down. If none is, one crashes first."""
        lab = self.lab
        n = self.draw.random("restart").choice(lab.stopped() or lab.brokers)
        lab.kill_at_once([n] * lab.alive(n))
        lab.wait_noticed()
        self.start_by_themselves([n], 15)  # without a quorum it never gets further

    def restart_all(self) -> None:
        """A service manager starts every broker that is down, and the clients go on. A broker may fail again."""
        lab = self.lab
        lab.wait_noticed()
        self.start_by_themselves(lab.stopped(), PATIENCE)
        if lab.has_quorum() and not lab.stopped():
            lab.wait_in_sync()
            self.load.wait_rounds(5)

    def start_by_themselves(self, brokers: list[int], seconds: float) -> None:
        lab = self.lab
        if lab.prestart:  # it has no room on a full disk
            self.at_starts += [lab.list_disks([n], contents=True) for n in brokers if n != self.victims.get("full")]
        sizes = {n: Path(lab.log_file(n)).stat().st_size for n in brokers}
        for n in brokers:
            lab.start(n)

        def is_starting(n: int) -> bool:
            return lab.alive(n) and not STARTED.search(Path(lab.log_file(n)).read_bytes(), sizes[n])

        deadline = time.time() + seconds
        while any(map(is_starting, brokers)) and time.time() < deadline:
            time.sleep(0.3)
        time.sleep(3)
        lab.forget_exits()

    def destroy_disk(self) -> None:
        n = self.victims["dead"]
        self.lab.kill_at_once([n] * self.lab.alive(n))
        self.note_records([n])
        shutil.rmtree(self.lab.node_dir(n))

    def lose_sector(self) -> None:
        """Fill a sector of a segment with zeros, as ddrescue leaves it. make_unreadable turns it into a read error."""
        n, rng = self.victims["unreadable"], self.draw.random("sector")
        self.lab.kill_at_once([n] * self.lab.alive(n))
        self.note_records([n])
        replicas = [replica for replica in self.lab.replica_dirs(n) if not replica.name.startswith(BALLAST)]
        logs = [log for replica in replicas for log in sorted(replica.glob("*.log"))]
        segment = rng.choice([log for log in logs if log.stat().st_size > PAGE // 2])
        status = segment.stat()
        sector = rng.randrange(-(-status.st_size // PAGE))
        with open(segment, "r+b") as file:
            os.pwrite(file.fileno(), bytes(min(PAGE, status.st_size - sector * PAGE)), sector * PAGE)
        os.utime(segment, ns=(status.st_atime_ns, status.st_mtime_ns))
        self.bad_sector = segment, sector
        self.lab.say("bad sector", segment, sector)

    def make_unreadable(self) -> None:
        """Move the log directory to a small file system, map the sector to its last block, and cut that block off the device."""
        if self.bad_sector is None:
            return
        (segment, sector), lab, blocks = self.bad_sector, self.lab, 32000
        log_dir, image, old = str(segment.parent.parent), Path(lab.root, "failing.img"), Path(lab.root, "before-failing")
        shell("mke2fs", "-q", "-t", "ext2", "-b", PAGE, "-I", 256, image, blocks)
        os.rename(log_dir, old)
        lab.mount(log_dir, "-o", "loop", image)
        os.rmdir(f"{log_dir}/lost+found")
        shell("cp", "-a", f"{old}/.", log_dir)
        lab.unmount(log_dir)
        shell("debugfs", "-w", "-R", f"bmap {segment.relative_to(log_dir)} {sector} {blocks - 1}", image)
        lab.mount(log_dir, "-o", "loop", image)
        os.truncate(image, (blocks - 1) * PAGE)
        shell("losetup", "--set-capacity", shell("findmnt", "-no", "SOURCE", log_dir))
        lab.failing_dir = log_dir

    def lose_metadata(self) -> None:
        """Stop all nodes, and remove the data of the controllers or of ZooKeeper, and every other copy of the metadata."""
        lab = self.lab
        self.load.stop_all()
        lab.shut_down(lab.brokers)
        for n in lab.separate_controllers():
            lab.kill_at_once([n] * lab.alive(n))
            shutil.rmtree(lab.node_dir(n))
            os.mkdir(lab.node_dir(n))
        for n in lab.brokers:
            for path in list(Path(lab.node_dir(n)).rglob("__cluster_metadata-0")):
                shutil.rmtree(path)
            for path in list(Path(lab.node_dir(n)).rglob("bootstrap.checkpoint")):
                path.unlink()
