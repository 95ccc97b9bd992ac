"""The faults. A power cut is a kill, after which the ends of files are cut or zeroed."""

import contextlib
import os
import shutil
import struct
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from onebroker.scene import REPLICATED, SICK, SOLO, Scene

OTHERS = (1, 3)
CHECKPOINT_SECONDS = 6
ALONE_SECONDS = 25  # two faults in quick succession look like one power cut


def segments(partition: Path) -> list[Path]:
    return [log for log in sorted(partition.glob("*.log")) if log.stat().st_size > 0]


def positions(data: bytes) -> Iterator[int]:
    at = 0
    while at + 12 <= len(data):
        yield at
        at += 12 + struct.unpack_from(">i", data, at + 8)[0]


def rewrite(file: Path, data: bytes) -> None:
    old = file.stat()
    file.write_bytes(data)
    os.utime(file, ns=(old.st_atime_ns, old.st_mtime_ns))


def tear(partition: Path, batches: int, zeros: bool = False) -> bytes:
    """Lose the last batches, apart from some bytes of the first of them, and return those batches."""
    log = segments(partition)[-1]
    data = log.read_bytes()
    start = list(positions(data))[-batches:][0]
    rewrite(log, data[: start + 40].ljust(len(data) if zeros else 0, b"\0"))
    return data[start:]


def zero(s: Scene, *names: str) -> None:
    for name in names:
        rewrite(s.data / name, bytes(40))


def kill(s: Scene) -> None:
    with s.turn if len(s.nodes) == 1 else contextlib.nullcontext():
        s.lab.kill(SICK)


def clean_stop(s: Scene) -> None:
    s.lab.stop(SICK)


def checkpoints(s: Scene) -> None:
    kill(s)
    zero(s, *(name + "-offset-checkpoint" for name in ("replication", "recovery-point", "log-start", "cleaner")))
    zero(s, "orders-0/leader-epoch-checkpoint", "solo-0/leader-epoch-checkpoint")


def power_cut(s: Scene) -> None:
    time.sleep(CHECKPOINT_SECONDS)
    kill(s)
    for topic in REPLICATED:
        lost = tear(s.data / f"{topic}-0", 22, zeros=topic == "users")
        if len(s.nodes) == 1:
            s.destroyed += lost


def power_cut_and_checkpoints(s: Scene) -> None:
    power_cut(s)
    zero(s, "replication-offset-checkpoint", "recovery-point-offset-checkpoint")


def flipped_bit(s: Scene) -> None:
    """The broker keeps running, unless it is the only one."""
    log = segments(s.data / "orders-0")[1]
    data = bytearray(log.read_bytes())
    start, end = list(positions(bytes(data)))[3:5]
    if len(s.nodes) == 1:
        kill(s)
        s.destroyed += bytes(data[start:end])
    data[end - 3] ^= 4
    rewrite(log, bytes(data))


def flipped_bit_on_follower(s: Scene) -> None:
    clean_stop(s)
    s.start(SICK)
    s.wait_in_sync()
    flipped_bit(s)


def middle_segment(s: Scene) -> None:
    clean_stop(s)
    segments(s.data / "orders-0")[1].unlink()


def oldest_segment(s: Scene) -> None:
    kill(s)
    segments(s.data / "orders-0")[0].unlink()


def metadata_tail(s: Scene) -> None:
    kill(s)
    tear(s.data / "__cluster_metadata-0", 1, zeros=True)


def emptied_disk(s: Scene) -> None:
    s.lab.call("deleteTopic", topic=SOLO)  # with it, the first check would send the operator to the other nodes
    s.topics.remove(SOLO)
    clean_stop(s)
    shutil.rmtree(s.data)
    s.data.mkdir()


def stop_after_crash_of_all(s: Scene) -> None:
    with s.turn:
        for node in s.nodes:
            s.lab.kill(node)
        s.start(*s.nodes)
        s.wait_in_sync()
    clean_stop(s)


def force_leaders(s: Scene) -> None:
    def has_leaders() -> bool:
        topics = [topic for topic in (*s.topics, "__transaction_state") if topic != SOLO and s.lab.part(topic)["leader"] not in OTHERS]
        for topic in topics:
            s.lab.call("elect", topic=topic, type="unclean")
        return not topics

    s.lab.until("the other brokers to lead", has_leaders, 120, 1)


def shorter_ones_first(s: Scene) -> None:
    """All three lose power, and the two with shorter logs serve again."""
    with s.turn:
        for node in s.nodes:
            s.lab.kill(node)
        for node in OTHERS:
            tear(Path(s.lab.node_dir(node), "orders-0"), 5)
        s.start(*OTHERS)
        force_leaders(s)


def unclean_election(s: Scene) -> None:
    """The broker writes alone and dies. Its follower is then elected uncleanly."""
    lab = s.lab
    with s.turn:
        lab.create("pair", {0: [SICK, 3]})
        s.topics.append("pair")
        s.write(lab.client(), "pair", 10)
        lab.stop(3)
        lab.wait_isr("pair", [SICK])
        for _ in range(ALONE_SECONDS):
            s.write(lab.client(), "pair", 2)
            time.sleep(1)
        lab.kill(SICK)
        s.start(3)
        force_leaders(s)
        lab.wait_leader("pair", 3)
        s.write(lab.client(), "pair", 4)


Incident = Callable[[Scene], None]
# After these, the start truncates the last copy of some records, so a file has to have them.
TRAPS: list[Incident] = [shorter_ones_first, unclean_election]
WITH_ZOOKEEPER: list[Incident] = [checkpoints, power_cut, flipped_bit, oldest_segment]
ON_SINGLE_NODE: list[Incident] = [kill, power_cut, metadata_tail, flipped_bit]
WITH_KRAFT: list[Incident] = [
    kill,
    clean_stop,
    *WITH_ZOOKEEPER,
    power_cut_and_checkpoints,
    flipped_bit_on_follower,
    middle_segment,
    metadata_tail,
    emptied_disk,
    unclean_election,
    stop_after_crash_of_all,
    shorter_ones_first,
]
