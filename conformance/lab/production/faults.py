"""Causes the two incidents, and notes what they did without asking kafsck."""

import os
import random
import struct
import time
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from faults import recovery_point
from workload import Row

from .cluster import PATIENCE, Clients, DefaultCluster

HEADER = struct.Struct(">qi11xi8xq")  # base offset, length, last offset delta, highest timestamp
PAGE = 4096
UNFLUSHED_SECONDS = 25


class Batch(NamedTuple):
    next_offset: int
    position: int
    end: int
    timestamp: int


@dataclass
class Truth:
    """The three dictionaries have a log end offset for each partition."""

    name: str
    acks: list[Row]  # since the previous incident
    written: dict[str, int]  # the longest log before the fault
    longest: dict[str, int]
    shortest: dict[str, int]
    from_ms: float  # the elections or the crash happened in this span
    to_ms: float


def batches(segment: Path) -> list[Batch]:
    data = segment.read_bytes()
    found = []
    position = 0
    while position + HEADER.size <= len(data):
        base, length, delta, timestamp = HEADER.unpack_from(data, position)
        end = position + 12 + length
        if end > len(data):
            break
        found.append(Batch(base + delta + 1, position, end, timestamp))
        position = end
    return found


def log_ends(lab: DefaultCluster, n: int) -> dict[str, int]:
    active = {replica.name: max(replica.glob("*.log")) for replica in lab.replica_dirs(n)}
    return {name: max((batch.next_offset for batch in batches(segment)), default=int(segment.stem)) for name, segment in active.items()}


def longest_of(ends: list[dict[str, int]]) -> dict[str, int]:
    return {name: max(one[name] for one in ends) for name in ends[0]}


def elect_uncleanly(lab: DefaultCluster, clients: Clients, megabytes: float) -> Truth:
    """Broker 3 misses some records, and then becomes the leader of everything."""
    lab.stop(3)
    shortest = log_ends(lab, 3)
    clients.write(megabytes, 20)
    lab.kill_at_once([1, 2])
    longest = longest_of([log_ends(lab, n) for n in (1, 2)])
    lab.start(3)
    lab.until("partitions without leaders", lambda: all(state["leader"] == -1 for state in lab.states()), PATIENCE, 2)
    acks = list(clients.acks.rows())
    began = time.time()
    for state in lab.retry("states")["partitions"]:
        lab.retry("elect", topic=state["topic"], partition=state["partition"], type="unclean")
    ended = time.time()
    lab.wait_states("new leaders", lambda state: state["leader"] == 3)
    time.sleep(10)  # the clients write to the new leader
    return Truth("unclean-election", acks, longest, longest, shortest, began * 1000, ended * 1000)


def cut_power(lab: DefaultCluster, clients: Clients, rng: random.Random, clients_survive: bool = False) -> Truth:
    """Each active segment loses its pages of the last seconds. A fifth of them keep their length, with zeros."""
    first = len(clients.acks.rows())
    time.sleep(10)  # a page can begin before the records that are cut
    clients.write(20, UNFLUSHED_SECONDS)
    now = time.time()
    lab.kill_at_once(lab.all_ids())
    if not clients_survive:
        clients.stop_all()
    written = longest_of([log_ends(lab, n) for n in lab.brokers])
    lengths = {}
    for replica in (replica for n in lab.brokers for replica in lab.replica_dirs(n)):
        segment = max(replica.glob("*.log"))
        lengths[segment] = segment.stat().st_size
        drop_pages(segment, (now - rng.uniform(0, UNFLUSHED_SECONDS)) * 1000)
    ends = [log_ends(lab, n) for n in lab.brokers]
    for segment, length in lengths.items():
        if rng.random() < 0.2:
            resize(segment, length)
    shortest = {name: min(one[name] for one in ends) for name in written}
    return Truth("power-cut", clients.acks.rows()[first:], written, longest_of(ends), shortest, now * 1000, now * 1000)


def drop_pages(segment: Path, since_ms: float) -> None:
    """Nothing below the recovery point is dropped, because it was flushed."""
    found = batches(segment)
    flushed_offset = recovery_point(segment.parent)
    flushed = max((batch.end for batch in found if batch.next_offset <= flushed_offset), default=0)
    first = next((batch for batch in found if batch.timestamp > since_ms), None)
    if first:
        resize(segment, max(first.position // PAGE * PAGE, flushed))


def resize(file: Path, length: int) -> None:
    before = file.stat()
    os.truncate(file, length)
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
