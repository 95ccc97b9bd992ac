#!/usr/bin/env python3
"""Record the fixture `payloads`: one incident in which the contents of records do not tell them apart.

  heartbeats  An unclean election loses 100 records without a key, in batches of 2. The new leader writes 100 others
              with the same value, in batches of 5.
  accounts    The same election loses a tombstone. The new leader had an unreplicated tail there, which it compacts away.
  orders      Broker 2 is killed with two unreplicated batches. The idempotent producer of the first one retries, and
              broker 3 stores the same bytes at the same offset in the next epoch.

In the stage `running`, only broker 2 is down. In `stopped`, the others have shut down too, so no partition has a leader.
acks.jsonl has every acknowledgement, and read.jsonl what a consumer read at the end.
"""

import argparse
import json
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

from kafkalab import Client, Cluster, Reply
from workload import write_rows

Record = tuple[str | None, str | None]

REPLICAS = {"heartbeats": [1, 2], "accounts": [1, 2], "orders": [1, 2, 3]}
COMPACTED = {"cleanup.policy": "compact", "segment.ms": 100, "min.cleanable.dirty.ratio": 0.01, "delete.retention.ms": 10**12}
SERVER = {
    "auto.leader.rebalance.enable": "false",
    "broker.session.timeout.ms": 12000,  # a frozen follower must stay in the ISR
    "log.cleaner.backoff.ms": 300,
    "log.retention.ms": -1,
    "log.segment.delete.delay.ms": 500,
    "replica.high.watermark.checkpoint.interval.ms": 500,
}
PING: Record = (None, "ping")
SETTLE_SECONDS = 2  # longer than a pending fetch, the producers' metadata age and the checkpoint interval
START_SECONDS = 240


class Lab(Cluster):
    def client(self) -> Client:
        if self._client is None:
            self._client = Client(self.s["libs"], log=f"{self.root}/client.log", main="PayloadClient")
        return self._client

    def send(self, topic: str, producer: str, records: Sequence[Record], per_batch: int = 5, wait: bool = True) -> None:
        for first in range(0, len(records), per_batch):
            self.call("send", topic=topic, producer=producer, records=records[first : first + per_batch], wait=wait)

    def freeze(self, follower: int) -> None:
        """Keep the next batches from a follower that is in sync."""
        time.sleep(SETTLE_SECONDS)
        self.pause(follower)
        time.sleep(SETTLE_SECONDS)

    def read(self, topic: str) -> list[Reply]:
        out = Path(self.root, "read.jsonl")
        self.consume(topic, out=str(out))
        return [{"topic": topic, **json.loads(line)} for line in out.read_text().splitlines()]


def orders(name: str, count: int) -> list[Record]:
    return [(f"{name}-{n}", f"{name} {n}") for n in range(count)]


def lead_with_broker_1(lab: Lab) -> None:
    for topic, replicas in REPLICAS.items():
        lab.create(topic, {0: replicas}, **(COMPACTED if topic == "accounts" else {}))
    lab.send("heartbeats", "acks=all", [PING] * 10)
    lab.send("accounts", "acks=all", [("account", "open")])
    lab.send("orders", "acks=1", orders("early", 10))
    lab.send("orders", "idempotent", orders("first", 10))
    lab.send("accounts", "acks=1", [("counter", "0")])
    lab.freeze(2)
    lab.send("accounts", "acks=1", [("counter", str(n)) for n in range(1, 6)])
    lab.kill(1)
    lab.resume(2)


def lead_with_broker_2(lab: Lab) -> None:
    for topic in REPLICAS:
        lab.wait_leader(topic, 2)
    lab.send("heartbeats", "acks=all", [PING] * 100, per_batch=2)
    lab.send("accounts", "acks=all", [("account", None)])
    lab.freeze(3)
    lab.send("orders", "idempotent", orders("retried", 5), wait=False)
    segment = Path(lab.node_dir(2), "orders-0", f"{0:020}.log")
    lab.until("the unacknowledged batch", lambda: b"retried 4" in segment.read_bytes())
    lab.send("orders", "acks=1", orders("dropped", 5))
    lab.kill(2)
    lab.resume(3)


def go_on_without_broker_2(lab: Lab) -> None:
    lab.wait_leader("orders", 3)
    lab.send("orders", "idempotent", orders("later", 20))
    lab.start(1)
    lab.wait_isr("orders", [1, 3], timeout=START_SECONDS)
    for topic in ("heartbeats", "accounts"):
        lab.call("elect", topic=topic, type="unclean")
        lab.wait_leader(topic, 1)
    lab.send("heartbeats", "acks=all", [PING] * 100)
    for n in range(6, 10):  # each write rolls a segment, and so lets the cleaner run again
        lab.send("accounts", "acks=all", [("counter", str(n))])
        time.sleep(SETTLE_SECONDS)
    lab.until("the cleaner", lambda: [row["value"] for row in lab.read("accounts")] == ["open", "8", "9"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path, help="a new directory")
    parser.add_argument("--libs", required=True, help="the directory with Kafka's jars")
    parser.add_argument("--port", type=int, default=20000, help="the first of 8 loopback ports")
    args = parser.parse_args()
    args.out.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as work:
        lab = Lab(work, args.libs, nodes=[1, 2, 3], controller=9, port=args.port, config=SERVER)
        try:
            lab.format()
            for node in lab.all_ids():
                lab.start(node)
            lab.ready(timeout=START_SECONDS)
            lead_with_broker_1(lab)
            lead_with_broker_2(lab)
            go_on_without_broker_2(lab)
            write_rows(args.out / "acks.jsonl", lab.call("acknowledgements")["rows"])
            write_rows(args.out / "read.jsonl", [row for topic in REPLICAS for row in lab.read(topic)])
            lab.snapshot(str(args.out / "running"))
            for node in (1, 3, 9):
                lab.stop(node)
            lab.snapshot(str(args.out / "stopped"))
        finally:
            lab.down()


if __name__ == "__main__":
    main()
