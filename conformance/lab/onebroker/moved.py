"""The faults after which a log that kafsck has moved aside is the last copy of some records."""

from pathlib import Path

from onebroker.asked_incidents import PEER, add_topic
from onebroker.incidents import Incident, clean_stop, flip_last, positions, segments
from onebroker.scene import SICK, Scene


def damage_and_forget_ends(s: Scene, topic: str) -> None:
    """Damage the log so that it has to move. Without the kept ends, only the backup has its records."""

    def remove_kept_ends() -> None:
        assert not (s.data / f"{topic}-0").exists(), "the log was not moved"
        for file in s.data.glob("prestart-*.kafsck"):
            file.unlink()

    flip_last(s.data / f"{topic}-0")
    s.before_start = remove_kept_ends


def empty_log_is_elected(s: Scene) -> None:
    """Somebody forces an election before the refetch, so the other replica truncates everything."""

    def elect_empty_log() -> bool:
        s.lab.call("elect", topic="wiped", type="unclean")
        return bool(s.lab.part("wiped")["leader"] == SICK)

    def lose_the_other_copy() -> None:
        s.lab.until("the unclean election", elect_empty_log)
        s.start(PEER)
        s.lab.wait_isr("wiped", [SICK, PEER])

    add_topic(s, "wiped")
    clean_stop(s)
    newest = segments(s.data / "wiped-0")[-1].read_bytes()
    start = list(positions(newest))[-1]
    s.destroyed += newest[start:]
    damage_and_forget_ends(s, "wiped")
    remove_kept_ends = s.before_start

    def stop_peer() -> None:
        remove_kept_ends()
        s.lab.stop(PEER)

    s.before_start = stop_peer
    s.after_start = lose_the_other_copy


def leader_has_a_hole(s: Scene) -> None:
    """The refetch copies the hole, so a second one would not help."""
    add_topic(s, "holed")
    clean_stop(s)
    s.lab.stop(PEER)
    log = Path(s.lab.node_dir(PEER), "holed-0")
    for file in log.glob(segments(log)[1].stem + ".*"):
        file.unlink()
    s.start(PEER)
    s.lab.wait_leader("holed", PEER)
    damage_and_forget_ends(s, "holed")


WITH_CONTROLLER: list[Incident] = [empty_log_is_elected, leader_has_a_hole]
