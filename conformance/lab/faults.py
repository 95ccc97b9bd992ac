"""The two incidents of the recordings under load: a power cut, and an unclean election of lagging followers."""

import json
import random
import struct
import time
from pathlib import Path

from loadlab import LoadCluster
from workload import TOPICS, Row, Workload, write_rows

BATCH_HEADER = struct.Struct(">qi15xqq")  # base offset, length, first timestamp, highest timestamp
LOG_OVERHEAD = 12
UNFLUSHED_SECONDS = [(0.0, 0.0), (0.6, 2.0), (2.5, 4.0), (4.5, 7.0)]


def recovery_point(replica: Path) -> int:
    for line in (replica.parent / "recovery-point-offset-checkpoint").read_text().splitlines()[2:]:
        topic, partition, offset = line.split()
        if f"{topic}-{partition}" == replica.name:
            return int(offset)
    return 0


def cut_tail(replica: Path, since_ms: float, torn: bool) -> int | None:
    """Drop what the active segment received after a time, but nothing below the recovery point. Return the new end offset.

    Closed segments stay, because Kafka flushes a segment when it rolls. torn leaves a part of the first dropped batch.
    """
    segment = max(replica.glob("*.log"))
    data, position, flushed = segment.read_bytes(), 0, recovery_point(replica)
    while position + BATCH_HEADER.size <= len(data):
        offset, length, _, timestamp = BATCH_HEADER.unpack_from(data, position)
        if timestamp > since_ms and offset >= flushed:
            with open(segment, "r+b") as file:
                file.truncate(position + (length // 2 if torn else 0))
            return int(offset)
        position += LOG_OVERHEAD + length
    return None


def cut_power(lab: LoadCluster, rng: random.Random, out: Path) -> None:
    """Kill all brokers at once and drop a different unflushed tail on each. The metadata log is flushed at every write, and stays.

    Write power-cuts.json and disks.jsonl.
    """
    now = time.time()
    lab.cut_power()
    before = lab.list_disks(lab.brokers)
    seconds = [rng.uniform(*span) for span in rng.sample(UNFLUSHED_SECONDS, 3)]
    cuts = []
    for index, node in enumerate(lab.brokers):
        for replica in lab.replica_dirs(node):
            # Page caches write files back independently, so the longest copy is not on the same node for all partitions.
            choice = random.Random(f"{lab.shape.seed} {replica.name}")
            own = choice.sample(seconds, 3) if choice.random() < 0.5 else seconds
            end = cut_tail(replica, (now - own[index]) * 1000, choice.randrange(6) == index) if own[index] else None
            if end is not None:
                cuts.append({"node": node, "partition": replica.name, "end": end})
    (out / "power-cuts.json").write_text(json.dumps(cuts))
    write_disks(out, before, lab.list_disks(lab.brokers))
    lab.say("power cut:", ", ".join(f"{s:.1f} s on {n}" for n, s in zip(lab.brokers, seconds)))
    lab.wait_power_cut_noticed()


def write_disks(out: Path, before: list[Row], after: list[Row]) -> list[Row]:
    """Write disks.jsonl, which lists each record with the nodes that held it before and after the incident."""
    records: dict[tuple[str, int, int], Row] = {}
    for when, rows in (("before", before), ("after", after)):
        for row in rows:
            record: Row = {field: value for field, value in row.items() if field != "node"} | {"before": [], "after": []}
            records.setdefault((row["partition"], row["offset"], row["epoch"]), record)[when].append(row["node"])
    disks = [records[key] for key in sorted(records)]
    write_rows(out / "disks.jsonl", disks)
    return disks


def hold_followers_back(load: Workload, leader: int, rng: random.Random, internal_too: bool) -> None:
    """Leave the leader as the only in-sync replica of its partitions, except those of safe, while the load goes on.

    The followers stall until they are fenced, and a forgotten replication throttle then keeps them from catching up.
    Internal topics are not throttled, so commits survive. With internal_too, the followers stay paused instead.
    """
    lab = load.lab
    followers = rng.sample([n for n in lab.brokers if n != leader], 2)
    topics = [topic for topic in load.topics if topic != "safe"]
    if not internal_too:
        lab.retry("alterBroker", broker=str(leader), configs={"leader.replication.throttled.rate": "1"})
        for topic in topics:
            lab.retry("alterTopic", topic=topic, configs={"leader.replication.throttled.replicas": "*"})
        load.wait_acks(topics, 3)
    # Combined nodes stall in turn, because the controllers need a majority.
    for stalled in [[n] for n in followers] if lab.shape.combined else [followers]:
        for n in stalled:
            lab.pause(n)
        lab.wait_fenced(*stalled)
        if not internal_too:
            load.wait_acks(topics, 1)  # a follower that has missed nothing would rejoin the ISR
            for n in stalled:
                lab.resume(n)
            lab.wait_states("full ISRs without throttle", lambda state: state["topic"] in topics or len(state["isr"]) == 3)
    load.wait_acks(topics, rng.randint(8, 14))
    lab.wait_states("one in-sync replica", lambda state: state["topic"] not in topics or state["partition"] == 3 or state["isr"] == [leader])


def elect_followers(lab: LoadCluster, leader: int) -> None:
    """Kill the leader that hold_followers_back left alone, and wait for the unclean elections."""
    lab.kill(leader)
    for n in list(lab.s.get("paused", [])):
        lab.resume(n)
    wait_for_leaders(lab)


def wait_for_leaders(lab: LoadCluster) -> None:
    """Wait for the topics that allow unclean elections. safe and the transaction log do not."""
    topics = set(TOPICS) - {"safe"}
    lab.wait_states("new leaders", lambda state: state["topic"] not in topics or state["leader"] not in (*lab.stopped(), -1))
