"""The faults. A power cut is a kill, after which the ends of files are cut or zeroed."""

import contextlib
import os
import shutil
import struct
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from onebroker import conditions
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


def after_a_marker(partition: Path, batches: int) -> int:
    """Lower a number of last batches so that no transaction loses only its end. On a single node, that needs the drill's closing check."""
    data = segments(partition)[-1].read_bytes()
    starts = list(positions(data))
    is_control = [bool(data[start + 22] & 0x20) for start in starts]
    return next((n for n in range(min(batches, len(starts) - 1), 0, -1) if is_control[-n - 1]), batches)


def power_cut(s: Scene) -> None:
    time.sleep(CHECKPOINT_SECONDS)
    kill(s)
    for topic in REPLICATED:
        partition = s.data / f"{topic}-0"
        batches = after_a_marker(partition, 22) if len(s.nodes) == 1 else 22
        lost = tear(partition, batches, zeros=topic == "users")
        if len(s.nodes) == 1:
            s.destroyed += lost


def power_cut_and_checkpoints(s: Scene) -> None:
    power_cut(s)
    zero(s, "replication-offset-checkpoint", "recovery-point-offset-checkpoint")


def flip(partition: Path) -> bytes:
    """Damage one batch of an older segment, and return it as it was."""
    log = segments(partition)[1]
    data = bytearray(log.read_bytes())
    start, end = list(positions(bytes(data)))[3:5]
    batch = bytes(data[start:end])
    data[end - 3] ^= 4
    rewrite(log, bytes(data))
    return batch


def flip_last(partition: Path) -> None:
    """Damage the last batch. No later one can confirm the leader's, so the log has to be fetched again."""
    log = segments(partition)[-1]
    data = bytearray(log.read_bytes())
    data[-3] ^= 4
    rewrite(log, bytes(data))


def flipped_bit(s: Scene) -> None:
    """The broker keeps running, unless it is the only one."""
    if len(s.nodes) == 1:
        kill(s)
        s.destroyed += flip(s.data / "orders-0")
    else:
        flip(s.data / "orders-0")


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


def emptied_oldest_segment(s: Scene) -> None:
    clean_stop(s)
    segments(s.data / "orders-0")[0].write_bytes(b"")


def compacted_segment(s: Scene) -> None:
    clean_stop(s)
    segments(s.data / "users-0")[1].unlink()


def oldest_with_indexes(s: Scene) -> None:
    """The broker keeps running, so its process still has the segment."""
    oldest = segments(s.data / "orders-0")[0]
    for file in oldest.parent.glob(oldest.stem + ".*"):
        file.unlink()


def oldest_with_epochs(s: Scene) -> None:
    """The files leave a doubt, which only the operator can settle."""
    clean_stop(s)
    oldest_with_indexes(s)
    (s.data / "orders-0/leader-epoch-checkpoint").unlink()
    s.was_deleted_by_hand = True


def empty_meta_properties(s: Scene) -> None:
    def is_voter() -> bool:
        words = ["--bootstrap-server", s.lab.bootstrap(), "describe", "--replication"]
        return SICK in conditions.following(conditions.output(s, "kafka-metadata-quorum.sh", words))

    clean_stop(s)
    (s.data / "meta.properties").write_bytes(b"")
    s.after_start = lambda: s.lab.until("the node to be a voter again", is_voter, step=2)


def empty_quorum_state(s: Scene) -> None:
    kill(s)
    (s.data / "__cluster_metadata-0/quorum-state").write_bytes(b"")


def long_absence(s: Scene) -> None:
    s.lab.create("brief", {0: [SICK, *OTHERS]}, cleanup_policy="compact", delete_retention_ms=5000)
    s.idle.append("brief")
    s.write(s.lab.client(), "brief", 4)
    clean_stop(s)
    time.sleep(10)
    s.expected_advice = "deleted keys of brief-0"


def flipped_bit_with_voter_down(s: Scene) -> None:
    """A stop would end the quorum, so the other voter has to come back first."""

    def start_voter() -> None:
        s.start(1)
        s.wait_in_sync()

    def shows_lag() -> bool:
        words = ["--bootstrap-server", s.lab.bootstrap(), "describe", "--replication"]
        following = conditions.following(conditions.output(s, "kafka-metadata-quorum.sh", words))
        return following == {SICK, 3}

    s.lab.stop(1)
    s.lab.until("the stopped voter lags", shows_lag, 120, 2)  # an idle quorum writes only two records a second
    flipped_bit(s)
    s.remedies["quorum-stands"] = start_voter


def refetch_during_maintenance(s: Scene) -> None:
    """Only this broker can lead one partition, and the refetch of another must not prevent that."""

    def end_maintenance() -> None:
        s.lab.wait_leader("duo", SICK)
        s.start(1)
        s.lab.wait_isr("loose", [SICK, 3])

    s.lab.create("duo", {0: [SICK, 1]}, min_insync_replicas=2)
    s.lab.create("loose", {0: [SICK, 3]}, internal_segment_bytes=8192)
    s.topics += ["duo", "loose"]
    with s.turn:
        s.write(s.lab.client(), "duo", 10)
        s.write(s.lab.client(), "loose", 400)
    s.lab.stop(1)
    time.sleep(ALONE_SECONDS)
    clean_stop(s)
    flip_last(s.data / "loose-0")
    s.after_start = end_maintenance


def short_last_replica(s: Scene) -> None:
    """The follower stops, and the leader then loses records that both had. A start would truncate the follower."""
    with s.turn:
        s.lab.create("last", {0: [SICK, 3]})
        s.topics.append("last")
        s.write(s.lab.client(), "last", 40)
    s.lab.stop(3)
    time.sleep(CHECKPOINT_SECONDS)
    kill(s)
    tear(s.data / "last-0", 5)
    zero(s, "replication-offset-checkpoint")


def follower_first(s: Scene) -> None:
    s.start(3)
    force_leaders(s)
    (s.data / "replication-offset-checkpoint").unlink()
    s.start(SICK)
    s.wait_in_sync()
    s.lab.wait_isr("last", [SICK, 3])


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
        for topic in s.topics:  # a replica that has not been in sync since the crash would need the others
            s.lab.wait_isr(topic, s.lab.part(topic)["replicas"])
        time.sleep(CHECKPOINT_SECONDS)
    clean_stop(s)


def force_leaders(s: Scene) -> None:
    def has_leaders() -> bool:
        topics = [topic for topic in (*s.topics, *s.idle, "__transaction_state") if topic != SOLO and s.lab.part(topic)["leader"] not in OTHERS]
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


def leader_has_passed(s: Scene) -> None:
    """The leader deletes more records than the broker has ever had, so that Kafka rebuilds its replica."""
    s.lab.create("short", {0: [SICK, *OTHERS]})
    s.idle.append("short")
    s.write(s.lab.client(), "short", 10)
    clean_stop(s)
    s.write(s.lab.client(), "short", 20)
    s.lab.call("deleteRecords", topic="short", offset=25)


def recreated_topic(s: Scene) -> None:
    s.lab.create("again", {0: [SICK, *OTHERS]})
    s.idle.append("again")
    s.write(s.lab.client(), "again", 10)
    clean_stop(s)
    s.lab.call("deleteTopic", topic="again")
    s.lab.until("the topic to exist again", lambda: s.lab.call("create", False, topic="again", assignment={"0": [*OTHERS, SICK]})["ok"])


def hidden_topic(s: Scene) -> None:
    """The operator may not see the damaged topic, so its move is left to the printed steps."""
    s.lab.call("deny", principal="User:operator", topic="orders")
    clean_stop(s)
    flip(s.data / "orders-0")
    s.expected_advice = "Move orders-0 aside"


Incident = Callable[[Scene], None]
# After these, the start truncates the last copy of some records, so a file has to have them.
TRAPS: list[Incident] = [shorter_ones_first, unclean_election]
# After these, no step may start the broker from its own files. The second function ends the incident.
HELD_BACK: dict[Incident, Incident] = {short_last_replica: follower_first}
WITH_ZOOKEEPER: list[Incident] = [checkpoints, power_cut, flipped_bit, oldest_segment]
# These are played only with --ask.
ONLY_ASKED: list[Incident] = [leader_has_passed, recreated_topic]
# With --ask, these get their start from one command, and without a check by eye.
ORDINARY: list[Incident] = [kill, clean_stop, middle_segment, oldest_segment]
SECURED: list[Incident] = [flipped_bit, hidden_topic]
BY_FLAG: dict[str, list[Incident]] = {
    "--single": [kill, power_cut, metadata_tail, flipped_bit],
    "--dynamic": [empty_meta_properties],
    "--controller": [refetch_during_maintenance, short_last_replica],
}
WITH_KRAFT: list[Incident] = [
    kill,
    clean_stop,
    *WITH_ZOOKEEPER,
    power_cut_and_checkpoints,
    flipped_bit_on_follower,
    middle_segment,
    emptied_oldest_segment,
    compacted_segment,
    oldest_with_indexes,
    oldest_with_epochs,
    flipped_bit_with_voter_down,
    metadata_tail,
    empty_quorum_state,
    long_absence,
    emptied_disk,
    unclean_election,
    stop_after_crash_of_all,
    shorter_ones_first,
]
