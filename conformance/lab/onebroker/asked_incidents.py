"""The faults in which only the cluster's answer shows what a start would cost. They need a separate controller."""

import shutil
import subprocess
import time
from pathlib import Path

from onebroker import conditions
from onebroker.incidents import ALONE_SECONDS, CHECKPOINT_SECONDS, Incident, clean_stop, flip_last, segments
from onebroker.scene import ANY_CONDITION, SICK, SOLO, Scene

PEER = 3
MARKER = ".kafka_cleanshutdown"


def add_topic(s: Scene, topic: str, peer: int = PEER, **settings: object) -> None:
    """Create and fill a topic with two replicas, which lasts for this incident."""
    s.lab.create(topic, {0: [SICK, peer]}, internal_segment_bytes=8192, **settings)
    s.topics.append(topic)
    s.cleanups.append(lambda: s.delete_topic(topic))
    with s.turn:
        s.write(s.lab.client(), topic, 400)


def restart_peer_around_start(s: Scene, *topics: str) -> None:
    """The only intact replica is away when the sick broker returns without those logs."""

    def stop_peer() -> None:
        assert not any((s.data / f"{topic}-0").exists() for topic in topics), "the logs were not moved"
        s.lab.stop(PEER)

    def start_peer() -> None:
        time.sleep(2)
        assert all(s.lab.part(topic)["leader"] != SICK for topic in topics), "an empty log leads"
        s.start(PEER)
        for topic in topics:
            s.lab.wait_isr(topic, [SICK, PEER])

    s.before_start = stop_peer
    s.after_start = start_peer


def two_logs_while_eligible(s: Scene) -> None:
    """A clean stop leaves the broker in the ELR of both damaged logs."""
    topics = ("left", "right")
    for topic in topics:
        add_topic(s, topic, min_insync_replicas=2)
    clean_stop(s)
    s.lab.until("the broker to be in the ELR", lambda: all(s.lab.part(topic)["elr"] == [SICK] for topic in topics))
    for topic in topics:
        flip_last(s.data / f"{topic}-0")
    restart_peer_around_start(s, *topics)


def unclean_elections_allowed(s: Scene) -> None:
    """Any replica can lead, so the steps have to turn that off for a while."""

    def check_setting() -> None:
        shown = conditions.output(s, "kafka-configs.sh", ["--bootstrap-server", s.lab.bootstrap(), "--describe", "--topic", "risky"])
        assert "unclean.leader.election.enable=true sensitive" in shown, shown

    add_topic(s, "risky", unclean_leader_election_enable="true")
    s.cleanups.append(check_setting)
    clean_stop(s)
    flip_last(s.data / "risky-0")
    restart_peer_around_start(s, "risky")


def eligible_during_maintenance(s: Scene) -> None:
    """The damaged log needs an empty marker, and another partition needs that marker intact until broker 1 is back."""

    def end_maintenance() -> None:
        assert (s.data / "paired-0").exists(), "the log was moved"
        assert (s.data / MARKER).read_bytes(), "the marker was emptied"
        s.start(1)
        s.lab.wait_leader("waiting", 1)

    add_topic(s, "paired", min_insync_replicas=2)
    add_topic(s, "waiting", peer=1, min_insync_replicas=2)
    s.lab.stop(1)
    time.sleep(ALONE_SECONDS)
    clean_stop(s)
    flip_last(s.data / "paired-0")
    s.remedies[ANY_CONDITION] = end_maintenance


def use_small_volume(s: Scene, megabytes: int) -> None:
    """Put the broker on a volume of its own until the incident is over. This needs root."""
    aside = Path(s.lab.root, "unmounted")

    def move_back() -> None:
        if s.lab.alive(SICK):
            clean_stop(s)
        subprocess.run(["cp", "-a", s.data, aside], check=True)
        s.unmount()
        s.data.rmdir()
        aside.rename(s.data)
        s.start(SICK)
        s.wait_in_sync()

    clean_stop(s)
    s.data.rename(aside)
    s.data.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m,mode=755", "tmpfs", s.data], check=True)
    s.is_mounted = True
    subprocess.run(["cp", "-a", f"{aside}/.", s.data], check=True)
    shutil.rmtree(aside)
    s.cleanups.append(move_back)
    s.start(SICK)
    s.wait_in_sync()


def no_room_to_catch_up(s: Scene) -> None:
    """The damaged log fits a second time, but not beside what another partition has gained meanwhile."""

    def enlarge_volume() -> None:
        assert (s.data / "bulk-0").exists(), "the log was moved"
        subprocess.run(["mount", "-o", "remount,size=4g", s.data], check=True)

    use_small_volume(s, 110)
    s.lab.create("bulk", {partition: [PEER, SICK] for partition in range(2)}, internal_segment_bytes=10_000_000)
    s.cleanups.append(lambda: s.delete_topic("bulk"))
    s.lab.produce("bulk", "old-", 400, size=105_000, group=5)
    time.sleep(CHECKPOINT_SECONDS)
    clean_stop(s)
    s.lab.produce("bulk", "new-", 360, partition=1, size=105_000, group=5)
    flip_last(s.data / "bulk-0")
    s.remedies["space-free"] = enlarge_volume


def replace_disk(s: Scene) -> Path:
    """Give the stopped broker a formatted disk, as a container does by itself, and return the old one."""
    old = s.data.rename(Path(s.lab.root, f"old-disk-{s.rounds}"))
    s.lab.format_node(SICK)
    return old


def formatted_disk(s: Scene) -> None:
    """The others lead all partitions but one, which had no other replica."""
    clean_stop(s)
    old = replace_disk(s)
    s.destroyed += b"".join(log.read_bytes() for log in segments(old / f"{SOLO}-0"))
    s.expected_name = f"{SOLO}-0"


def formatted_last_replica(s: Scene) -> None:
    """The broker was the last in-sync replica, so its start with an empty disk would empty the other one."""
    add_topic(s, "final")
    s.lab.stop(PEER)
    clean_stop(s)
    s.start(PEER)
    s.old_disk = replace_disk(s)
    s.expected_name = "final-0"


def old_disk_is_found(s: Scene) -> None:
    assert s.old_disk
    shutil.rmtree(s.data)
    s.old_disk.rename(s.data)
    s.start(SICK)
    s.wait_in_sync()
    s.lab.wait_isr("final", [SICK, PEER])


def offline_directory(s: Scene) -> None:
    """One write fails on the second disk, and its cause goes away. The broker runs on without those replicas."""
    s.lab.create("spread", {partition: [SICK, PEER] for partition in range(4)})
    s.cleanups.append(lambda: s.delete_topic("spread"))
    for partition in range(4):
        s.lab.produce("spread", "spread-", 20, partition=partition)
    second = Path(s.lab.log_dirs(SICK)[1])
    mode = second.stat().st_mode
    second.chmod(0o555)
    s.lab.wait_log(SICK, "Stopping serving logs in dir")
    second.chmod(mode)
    for log in second.glob("spread-*"):
        s.lab.wait_isr("spread", [PEER], int(log.name.split("-")[1]))
    s.expected_name = str(second)


HELD_BACK: dict[Incident, Incident] = {formatted_last_replica: old_disk_is_found}
# These get their start from one command, and without a check by eye.
ONE_COMMAND: list[Incident] = [two_logs_while_eligible, unclean_elections_allowed, formatted_disk]
WITH_CONTROLLER: list[Incident] = [
    two_logs_while_eligible,
    unclean_elections_allowed,
    eligible_during_maintenance,
    no_room_to_catch_up,
    formatted_last_replica,
    formatted_disk,
]
WITH_TWO_DISKS: list[Incident] = [offline_directory]
