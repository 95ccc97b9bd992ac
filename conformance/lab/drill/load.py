"""The topics and the clients of a draw, and the logs in which the clients record what they saw."""

from collections.abc import Iterable
from pathlib import Path

from workload import GrowingLog, Row, partition_of, read_rows

from .cluster import PATIENCE, Cluster
from .drawing import Draw

PARTITIONS = {"orders": 3, "state": 2, "ledger": 2, "mirror": 2}
PER_ROUND = {"orders": 12, "state": 8, "ledger": 4}  # records in a round of 0.4 s
KEYS = 30
COPIER = "copier"  # the group that copies orders to mirror, exactly once
CONSUMER = {"isolation.level": "read_committed", "session.timeout.ms": "5000", "heartbeat.interval.ms": "1000"}
# A consumer that stops during a rebalance can remain a member until this has passed, which is five minutes by default.
READER = CONSUMER | {"max.poll.interval.ms": "15000"}


class Load:
    def __init__(self, lab: Cluster, draw: Draw, out: Path) -> None:
        self.lab, self.draw, self.out = lab, draw, out
        self.partitions = {topic: PARTITIONS[topic] for topic in draw.topics}
        self.writers = [topic for topic in draw.topics if topic in PER_ROUND]
        # billing commits leader epochs, and legacy commits bare offsets.
        self.reads = {group: [topic for topic in draw.topics if topic in ("orders", "ledger")] for group in draw.groups}
        if "mirror" in draw.topics:
            self.reads[COPIER] = ["orders"]
        self.acks = GrowingLog(out / "acks.jsonl")
        self.transactions = GrowingLog(out / "transactions.jsonl")
        self.received = GrowingLog(out / "received.jsonl")
        self.running: set[str] = set()
        self.transactional_ids: dict[str, str] = {}  # with the topic that each writes to
        self.current_ids: dict[str, str] = {}  # the transactional id of each client's last start
        self.starts = 0
        self.first_key = 0

    def create_topics(self) -> None:
        """The victims of the elections come first in orders-0 and in most other partitions, so that they lead in turn."""
        rng, draw = self.draw.random("replicas"), self.draw
        leaders = [n for event, n in draw.victims.items() if event.startswith("election")]
        for topic, count in self.partitions.items():
            assignment = {}
            for p in range(count):
                order = rng.sample(draw.brokers, len(draw.brokers))
                if leaders and (rng.random() < 0.6 or (topic, p) == ("orders", 0)):
                    order = leaders + sorted((n for n in order if n not in leaders), key=lambda n: n == draw.victims.get("full"))
                assignment[str(p)] = order[:3]
            configs = {
                "segment.bytes" if self.lab.jvm.before_4 else "internal.segment.bytes": "4096" if topic == "state" else "16384",
                "min.insync.replicas": "1" if draw.elections or len(draw.outages) > 1 or len(draw.brokers) == 1 else "2",
                "unclean.leader.election.enable": str(draw.unclean_allowed).lower(),
                "cleanup.policy": "compact" if topic == "state" else "delete",
            }
            self.lab.call("create", topic=topic, assignment=assignment, configs=configs, timeoutMs=60000)

    def start(self, names: Iterable[str]) -> None:
        """Each start has new transactional ids, so that it does not end a transaction that would otherwise hang."""
        self.starts += 1
        for name in names:
            if name in self.running:
                continue
            self.running.add(name)
            transactional = {"transactional.id": f"{name}-{self.starts}", "transaction.timeout.ms": "8000"}
            if name in ("ledger", COPIER):
                self.transactional_ids[transactional["transactional.id"]] = "mirror" if name == COPIER else name
                self.current_ids[name] = transactional["transactional.id"]
            if name in self.writers:
                self.start_writer(name, {"orders": {"compression.type": "lz4"}, "ledger": transactional}.get(name, {}))
            elif name == COPIER:
                route = {"from": "orders", "to": "mirror", "partitions": self.partitions["mirror"], "props": CONSUMER | transactional}
                self.lab.call("copier", check=True, name=name, received=str(self.received.path), **route)
            else:
                request = {"topics": self.reads[name], "bareOffsets": name == "legacy", "props": READER}
                self.lab.call("reader", check=True, name=name, received=str(self.received.path), **request)

    def start_writer(self, topic: str, props: dict[str, str]) -> None:
        keys = {"firstKey": self.first_key, "keys": KEYS, "tombstones": topic == "state"}
        files = {"acks": str(self.acks.path), "transactions": str(self.transactions.path)}
        pace = {"partitions": self.partitions[topic], "perRound": PER_ROUND[topic], "first": self.starts * 1_000_000}
        self.lab.call("writer", check=True, name=topic, topic=topic, props=props, seed=self.draw.seed, **keys, **files, **pace)

    def stop(self, names: Iterable[str], abandon: bool = False) -> None:
        """abandon does not wait for the brokers."""
        ending = self.running.intersection(names)
        self.running -= ending
        self.lab.call("finish", names=sorted(ending), abandon=abandon)

    def retire_id(self, transactional_id: str) -> None:
        """Restart a client that still runs with a transactional id, because each start gives it a new one."""
        self.transactional_ids.pop(transactional_id, None)
        users = [name for name in self.running if self.current_ids.get(name) == transactional_id]
        if users:
            self.stop(users, abandon=True)
            self.start(users)

    def stop_all(self) -> None:
        self.stop(self.running, abandon=True)

    def stop_groups(self) -> None:
        """Kafka resets only a group without members."""

        def empty(group: str) -> bool:
            answer = self.lab.call("members", check=False, group=group, share=False)
            return answer.get("count") == 0 or answer.get("error") == "GroupIdNotFoundException"

        self.stop(self.reads)
        self.lab.within(30, lambda: all(map(empty, self.reads)))

    def tune(self, topic: str, **settings: int) -> None:
        if topic in self.running:
            self.lab.call("tune", check=True, name=topic, **settings)

    def retire_keys(self) -> None:
        """Some keys of state are never written again, so that each stage of the incident decides the last value of a few."""
        self.first_key += KEYS // 5
        self.tune("state", firstKey=self.first_key)

    def warm_up(self) -> None:
        self.start([*self.writers, *self.reads])
        self.lab.until("records in every group", lambda: {row["group"] for row in self.received.rows()} == set(self.reads), PATIENCE)
        self.wait_rounds(self.draw.random("history").randint(10, 15))
        self.lab.wait_in_sync()

    def wait_rounds(self, rounds: int) -> None:
        """Wait until orders-0 has acknowledged its share of so many more rounds."""
        start, wanted = len(self.acks.rows()), rounds * PER_ROUND["orders"] // self.partitions["orders"]
        self.lab.until("acknowledgements", lambda: [*map(partition_of, self.acks.rows()[start:])].count("orders-0") >= wanted, PATIENCE)
        self.retire_keys()

    def write_past_old_ends(self) -> None:
        """Use every lost offset again, so that a group that stands too far ahead skips records."""
        highest = {partition_of(row): row["offset"] for row in sorted(self.acks.rows(), key=lambda row: int(row["offset"]))}
        start = len(self.acks.rows())

        def past() -> bool:
            latest = {partition_of(row): row["offset"] for row in self.acks.rows()[start:]}
            return all(latest.get(name, -1) > (-1 if name.startswith("state") else offset + 5) for name, offset in highest.items())

        self.retire_keys()
        self.start(self.writers)
        for topic in ("orders", "ledger"):
            self.tune(topic, perRound=PER_ROUND[topic] * 10)
        self.lab.until("new records in every partition", past, PATIENCE)
        self.stop(self.writers)

    def blocked_ids(self) -> list[str]:
        """Return the transactional ids with which a new producer cannot commit to every partition. It writes records that no log lists."""
        outcomes = {name: GrowingLog(self.out / f"{name}.transactions.jsonl") for name in self.transactional_ids}
        for name, topic in self.transactional_ids.items():
            files = {"acks": str(self.out / f"{name}.acks.jsonl"), "transactions": str(outcomes[name].path)}
            pace = {"partitions": self.partitions[topic], "perRound": self.partitions[topic], "first": 0, "keys": KEYS, "tombstones": False}
            self.lab.call("writer", check=True, name=name, topic=topic, props={"transactional.id": name}, seed=0, **files, **pace)

        def blocked() -> list[str]:
            # The coordinator answers the first commit before it writes the markers. The second one needs them.
            return [name for name, log in outcomes.items() if sum(row["outcome"] == "committed" for row in log.rows()) < 2]

        self.lab.within(PATIENCE, lambda: not blocked())
        self.lab.call("finish", names=list(outcomes), abandon=True)
        return blocked()

    def read(self) -> list[Row]:
        """Return what a new read_committed consumer gets."""
        return self.read_topics(self.draw.topics, "read_committed")

    def read_topics(self, topics: Iterable[str], isolation: str) -> list[Row]:
        self.lab.call("read", topics=list(topics), out=str(self.out / "read.jsonl"), props={"isolation.level": isolation})
        return read_rows(self.out / "read.jsonl")
