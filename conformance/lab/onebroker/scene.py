"""A cluster under traffic, and the account of what its producers saw acknowledged."""

import functools
import json
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path

from kafkalab import Client, Cluster
from secured import Security

SICK = 2
REPLICATED = ("orders", "users", "payments")
SOLO = "solo"  # its only replica is on the sick broker
ANY_CONDITION = "any"  # the key of a remedy for the first step that waits


class Scene:
    def __init__(self, lab: Cluster, small_segments: dict[str, object], security: Security | None = None) -> None:
        self.security = security
        self.lab = lab
        self.nodes: list[int] = lab.s["nodes"]
        self.data = Path(lab.node_dir(SICK))
        self.acks = Path(lab.root, "acks.jsonl")
        self.topics = [*REPLICATED, SOLO]
        self.destroyed = b""  # what a fault has taken from the last copy
        self.idle: list[str] = []  # the further topics, whose records are not checked
        self.receipts: list[Path] = []  # of the restores so far
        self.is_mounted = False  # a volume on the sick broker's directory
        self.reset()
        self.rounds = 0
        self.turn = threading.Lock()
        self.ended = threading.Event()
        replicas = [SICK, *(n for n in self.nodes if n != SICK)]
        settings = {**small_segments, "retention.ms": -1, "min.insync.replicas": min(2, len(replicas))}
        for topic in REPLICATED:
            lab.create(topic, {0: replicas}, cleanup_policy="compact" if topic == "users" else "delete", **settings)
        lab.create(SOLO, {0: [SICK]})
        self.write(lab.client(), SOLO, 20)
        self.write(lab.client(), "orders", 400)
        self.traffic = threading.Thread(target=self.keep_writing, daemon=True)
        self.traffic.start()

    def reset(self) -> None:
        """Drop what the last incident has arranged."""
        self.was_deleted_by_hand = False
        self.remedies: dict[str, Callable[[], None]] = {}  # for the kinds of conditions that must not hold at first
        self.before_start: Callable[[], None] = lambda: None
        self.after_start: Callable[[], None] = lambda: None
        self.cleanups: list[Callable[[], None]] = []  # the last one is called first
        self.expected_advice = ""
        self.expected_name = ""  # of what the first screen has to mention
        self.old_disk: Path | None = None
        self.all_disks: Path | None = None  # copies from before the start

    def delete_topic(self, topic: str) -> None:
        self.lab.call("deleteTopic", topic=topic)
        self.topics = [name for name in self.topics if name != topic]

    def unmount(self) -> None:
        if self.is_mounted:
            subprocess.run(["umount", self.data], check=True)
            self.is_mounted = False

    def write(self, client: Client, topic: str, count: int) -> None:
        """Write records with values and keys of their own. Those of a transaction count only after its commit."""
        self.rounds += 1
        prefix = f"{topic}.{self.rounds}."
        out = Path(self.lab.root, "round.jsonl")
        out.write_text("")
        request = {"topic": topic, "prefix": prefix, "from": 1000, "count": count, "group": 2, "keys": 10000, "keyPrefix": prefix, "out": str(out)}
        client("produce", False, bootstrap=self.lab.bootstrap(), transaction="commit" if topic == "payments" else "", **request)
        with self.acks.open("a") as acks:
            acks.write(out.read_text())

    def keep_writing(self) -> None:
        client = Client(self.lab.s["libs"], log=str(Path(self.lab.root, "traffic.log")))
        while not self.ended.wait(0.7):
            with self.turn:
                for topic in REPLICATED:
                    self.write(client, topic, 6)
        client.close()

    def start(self, *nodes: int) -> None:
        """Wait for the server logs, because the ISR may still list a killed process."""

        def finished_starts() -> int:
            return sum(Path(self.lab.log_file(node)).read_text(errors="replace").count("Kafka startTimeMs") for node in nodes)

        wanted = finished_starts() + len(nodes)
        for node in nodes:
            self.lab.start(node)
        self.lab.until("the start", lambda: finished_starts() >= wanted, 180)

    def wait_in_sync(self) -> None:
        self.lab.ready(timeout=180)
        for topic in REPLICATED:
            self.lab.wait_isr(topic, self.nodes, timeout=180)

    def elect(self, topic: str) -> bool:
        self.lab.call("elect", topic=topic)
        return bool(self.lab.part(topic)["leader"] == SICK)

    def unread(self) -> set[str]:
        """Let the sick broker lead, and return the acknowledged values that it does not serve, although a batch held them."""
        for topic in self.topics:
            self.lab.until("the election in " + topic, functools.partial(self.elect, topic))
        out = Path(self.lab.root, "read.jsonl")
        with self.turn:
            for topic in REPLICATED:  # a new leader's high watermark may lag until then
                self.write(self.lab.client(), topic, 2)
            rows = map(json.loads, self.acks.read_text().splitlines())
            wanted = {row["value"] for row in rows if "offset" in row and row["topic"] in self.topics}
            for topic in self.topics:
                self.lab.consume(topic, isolation="read_committed", out=str(out))
                wanted -= {json.loads(line)["value"] for line in out.read_text().splitlines()}
        return {value for value in wanted if value.encode() not in self.destroyed}
