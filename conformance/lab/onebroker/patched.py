"""The faults that kafsck repairs with the leader's batches, and those for which it must not try."""

import json
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from zookeeper import ZooKeeperCluster

from onebroker.asking import AskingOperator
from onebroker.incidents import clean_stop, flip, positions, rewrite, segments
from onebroker.operator import Line
from onebroker.scene import SICK, Scene

LEADER = 1
PEER = 3
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
MARKER = ".kafka_cleanshutdown"
SECTOR = 4096


class Trial:
    """One topic, which the sick broker leads until it stops."""

    def __init__(self, kafsck: str, scene: Scene, name: str) -> None:
        self.kafsck = kafsck
        self.scene = scene
        self.lab = scene.lab
        self.topic = name.replace("_", "-")
        self.log = scene.data / f"{self.topic}-0"
        self.desk = Path(scene.lab.root, name)
        self.expected: list[Line] = []  # what a consumer gets from another broker
        self.outcome = ""

    def create(self, segment_bytes: int = 8192, **settings: object) -> None:
        name = "segment_bytes" if isinstance(self.lab, ZooKeeperCluster) else "internal_segment_bytes"
        self.lab.create(self.topic, {0: [SICK, LEADER, PEER]}, min_insync_replicas=2, **{name: segment_bytes}, **settings)

    def fill(self) -> None:
        """Give each segment several codecs, and transactions of both outcomes."""
        self.create()
        with self.scene.turn:  # the traffic uses the same transactional id
            for turn in range(20):
                outcome = ("commit", "abort", "")[turn % 3]
                self.lab.produce(self.topic, f"{turn}.", 12, group=2, size=120, pad="random", codec=CODECS[turn % 5], transaction=outcome)
            # A new producer waits until the last transaction is complete. Otherwise the next coordinator could repeat its marker.
            self.lab.produce(self.topic, "", 0, transaction="commit")
        assert len(segments(self.log)) >= 4
        self.stop()

    def stop(self) -> None:
        clean_stop(self.scene)
        self.lab.wait_leader(self.topic, LEADER)
        self.expected = self.read()
        self.operator = AskingOperator(self.kafsck, self.scene, self.desk)

    def read(self) -> list[Line]:
        out = Path(self.lab.root, "patched.jsonl")
        self.lab.consume(self.topic, isolation="read_committed", out=str(out))
        return [json.loads(line) for line in out.read_text().splitlines()]

    def log_of(self, node: int) -> Path:
        return Path(self.lab.node_dir(node), self.log.name)

    def repair(self, *flags: str, node: int = SICK) -> tuple[Line, list[Line]]:
        """Return the plan and the steps."""
        words = ["repair", self.lab.node_dir(node), *self.operator.connection, "--yes", *flags, "--json"]
        lines = [json.loads(line) for line in self.operator.run(*words).splitlines() if line.startswith("{")]
        plan = next(line for line in lines if line["type"] == "repair-plan")
        steps = [line for line in lines if line["type"] == "step"]
        print(*(action["does"] for action in plan["actions"]), plan.get("unpatched", ""), *(step["text"] for step in steps), sep="\n", flush=True)
        return plan, steps

    def show_plan(self) -> None:
        print(self.operator.run("repair", str(self.scene.data), *self.operator.connection), flush=True)

    def expect_patch(self, source: int = LEADER) -> None:
        """The repair needs no confirmation, and the start no recovery."""
        unchanged = {name: (self.scene.data / name).read_bytes() for name in (MARKER, "recovery-point-offset-checkpoint")}
        plan, steps = self.repair()
        assert [(action["kind"], action.get("fromLeader")) for action in plan["actions"]] == [("take-from-sibling", True)], plan["actions"]
        assert [root["broker"] for root in plan["roots"] if root.get("fetched")] == [source]
        assert unchanged == {name: (self.scene.data / name).read_bytes() for name in unchanged}
        assert batches(self.log) == batches(self.log_of(source))
        server_log = Path(self.lab.log_file(SICK))
        seen = server_log.stat().st_size
        self.finish(steps)
        assert f"recovered for {self.log.name}".encode() not in server_log.read_bytes()[seen:], "the start has recovered the log"
        self.outcome = "patched"

    def expect_move(self, cause: str) -> None:
        self.show_plan()
        plan, steps = self.repair("--confirm=refetch")
        assert [x["cause"] for x in plan["unpatched"]] == [cause], plan["unpatched"]
        assert not self.log.exists()
        self.finish(steps)
        self.outcome = "moved: " + cause

    def finish(self, steps: list[Line]) -> None:
        """Take the steps, and read from the sick broker what the others have served."""
        if isinstance(self.lab, ZooKeeperCluster):
            time.sleep(2)
        self.operator.follow(steps)
        assert (self.operator.result, self.operator.checks) == ("DONE", 0), self.operator.after_start
        self.lab.wait_isr(self.topic, [SICK, LEADER, PEER])
        self.lab.until("the election", lambda: self.scene.elect(self.topic))
        assert self.read() == self.expected != []


def batches(log: Path) -> bytes:
    return b"".join(file.read_bytes() for file in segments(log))


def remove_segment(log: Path, number: int) -> None:
    for file in log.glob(segments(log)[number].stem + ".*"):
        file.unlink()


def wrong_bit(t: Trial) -> None:
    t.fill()
    flip(t.log)
    t.show_plan()
    t.expect_patch()


def zeroed_sector(t: Trial) -> None:
    t.fill()
    file = segments(t.log)[1]
    data = file.read_bytes()
    rewrite(file, bytes(SECTOR) + data[SECTOR:])
    t.expect_patch()


def missing_middle_segment(t: Trial) -> None:
    t.fill()
    remove_segment(t.log, 1)
    t.expect_patch()


def missing_first_segment(t: Trial) -> None:
    t.fill()
    remove_segment(t.log, 0)
    t.expect_patch()


def cleaned_segment(t: Trial) -> None:
    """The leader may have cleaned other records than the lost segment lacked."""
    t.create(cleanup_policy="compact", min_cleanable_dirty_ratio=0.01)
    t.lab.produce(t.topic, "old", 300, group=2, size=100, keys=200)
    t.lab.produce(t.topic, "new", 100, group=2, size=100, keys=100, keyPrefix="other")

    def is_cleaned(node: int) -> bool:
        return f"{t.topic} 0 {int(segments(t.log_of(node))[-1].stem)}" in Path(t.lab.node_dir(node), "cleaner-offset-checkpoint").read_text()

    t.lab.until("the cleaners", lambda: is_cleaned(SICK) and is_cleaned(LEADER), 120)
    t.stop()
    segments(t.log)[1].unlink()
    t.expect_move("cleaned")


def fill_uncleaned(t: Trial) -> None:
    """The lag keeps the cleaners away, and no key has a later value."""
    t.create(cleanup_policy="compact", min_compaction_lag_ms=3_600_000)
    t.lab.produce(t.topic, "only", 300, group=2, size=100, keys=300)
    assert len(segments(t.log)) >= 4
    t.stop()


def compacted_middle_segment(t: Trial) -> None:
    """No file shows that this gap is not the cleaner's work."""
    fill_uncleaned(t)
    remove_segment(t.log, 2)
    assert f"DAMAGED {t.log.name}" in (said := " ".join(t.operator.run(str(t.scene.data), *t.operator.connection).split())), said
    t.expect_patch()


def compacted_first_segment(t: Trial) -> None:
    fill_uncleaned(t)
    remove_segment(t.log, 0)
    t.expect_patch()


def leader_with_wrong_length(t: Trial) -> None:
    """The leader sends nothing from that batch on, and takes a follower that waits there for caught up."""
    t.create(segment_bytes=1 << 20)
    t.lab.produce(t.topic, "some", 100, group=10, size=20)
    t.stop()
    file = segments(t.log_of(LEADER))[-1]
    intact = file.read_bytes()
    length = list(positions(intact))[3] + 9
    rewrite(file, intact[:length] + bytes([intact[length] ^ 4]) + intact[length + 1 :])
    rewrite(segments(t.log)[-1], intact[: length + 70] + bytes([intact[length + 70] ^ 4]) + intact[length + 71 :])
    plan, _ = t.repair("--confirm=refetch")
    assert [x["cause"] for x in plan["unpatched"]] == ["leader-damaged"], plan
    t.log.rename(t.desk / t.log.name)  # as after damage that the leader does not share
    t.scene.start(SICK)
    t.scene.wait_in_sync()
    t.lab.wait_isr(t.topic, [SICK, LEADER, PEER])
    verdict = ["--quick", str(t.scene.data), *t.operator.connection]
    print(t.operator.run(*verdict), flush=True)
    assert batches(t.log) == intact[: length - 9]
    assert not t.operator.lines("verdict", *verdict)[0].get("done")
    assert any("LEADER_DIR" in (step["command"] or "") for step in t.operator.lines("step", *verdict))
    rewrite(file, intact)
    t.operator.has_started = True
    t.operator.await_verdict(verdict)
    t.finish([])
    t.outcome = "only once the replica had all records"


def leader_with_same_damage(t: Trial) -> None:
    """The leader is repaired first, from the third replica."""
    t.fill()
    flip(t.log)
    flip(t.log_of(LEADER))
    damaged = batches(t.log)
    assert damaged == batches(t.log_of(LEADER))
    t.show_plan()
    plan, steps = t.repair("--confirm=refetch")
    assert [(x["cause"], x["leader"]) for x in plan["unpatched"]] == [("leader-damaged", LEADER)]
    assert batches(t.log) == damaged
    assert "start" not in [step["kind"] for step in steps]
    command = next(step["command"] for step in steps if "LEADER_DIR" in (step["command"] or ""))
    on_leader = t.operator.run(*shlex.split(command.replace("LEADER_DIR", t.lab.node_dir(LEADER)))[1:])
    print(on_leader, flush=True)
    assert f"DAMAGED {t.log.name}" in " ".join(on_leader.split())
    with t.scene.turn:  # the last broker alone accepts no writes
        t.lab.stop(LEADER)
        t.lab.wait_leader(t.topic, PEER)
        t.operator.connection[1] = t.lab.bootstrap()
        t.repair(node=LEADER)
        t.scene.start(LEADER)
        t.lab.wait_isr(t.topic, [LEADER, PEER])
    t.expect_patch(t.lab.part(t.topic)["leader"])


# This takes the place of kafsck-restore, and stops reading its first answer with batches until there has been an election.
PAUSING = """#!/bin/sh
cd {folder}
case "$*" in *batches*) [ -e paused ] || pauses=yes;; esac
[ -n "$pauses" ] || exec {program} "$@"
{program} "$@" | (dd bs=1 count=1 status=none; touch paused; until [ -e elected ]; do sleep 0.1; done; tee first-answer)
"""


def leader_changes_during_fetch(t: Trial) -> None:
    t.create(segment_bytes=4 << 20)
    t.lab.produce(t.topic, "large", 130, group=1, size=100_000)
    t.stop()
    segments(t.log)[1].unlink()
    folder = t.desk / "bin"
    folder.mkdir()
    t.operator.kafsck = str(shutil.copy(Path(t.kafsck), folder))
    standin = folder / "kafsck-restore"
    standin.write_text(PAUSING.format(folder=shlex.quote(str(folder)), program=shlex.quote(str(Path(t.kafsck).with_name("kafsck-restore")))))
    standin.chmod(0o755)
    words = [t.operator.kafsck, "repair", str(t.scene.data), *t.operator.connection, "--yes"]
    with subprocess.Popen(words, cwd=t.desk, stdout=subprocess.PIPE, text=True) as repair:
        try:
            t.lab.until("the fetch to begin", (folder / "paused").exists)
            elect(t, [PEER, LEADER, SICK])
        finally:
            (folder / "elected").touch()
        said = " ".join(repair.communicate()[0].split())
    print(said, flush=True)
    assert b'"leader-changed","Offset"' in (folder / "first-answer").read_bytes()[-300:]
    assert f"from broker {PEER}, the running leader" in said, said
    assert batches(t.log) == batches(t.log_of(PEER))
    t.lab.call("reassign", topic=t.topic, replicas=[SICK, LEADER, PEER])
    t.finish(t.repair()[1])
    t.outcome = "patched from the new leader"


def elect(t: Trial, replicas: list[int]) -> None:
    def has_new_leader() -> bool:
        t.lab.call("elect", False, topic=t.topic)
        return bool(t.lab.part(t.topic)["leader"] == replicas[0])

    t.lab.call("reassign", topic=t.topic, replicas=replicas)
    t.lab.until("the new leader", has_new_leader)


def user_without_read(t: Trial) -> None:
    t.fill()
    t.lab.call("deny", principal="User:operator", topic=t.topic, operation="READ")
    flip(t.log)
    t.expect_move("denied")


Fault = Callable[[Trial], None]
BY_FLAG: dict[str, list[Fault]] = {
    "--controller": [
        wrong_bit,
        zeroed_sector,
        missing_middle_segment,
        missing_first_segment,
        cleaned_segment,
        compacted_middle_segment,
        compacted_first_segment,
        leader_with_wrong_length,
        leader_with_same_damage,
        leader_changes_during_fetch,
    ],
    "--zookeeper": [missing_first_segment],
    "--secured": [user_without_read, wrong_bit],
}


def play(kafsck: str, scene: Scene, fault: Fault) -> str:
    """Return the fault's row of the table."""
    print("===", fault.__name__, flush=True)
    scene.reset()
    trial = Trial(kafsck, scene, fault.__name__)
    fault(trial)
    if not isinstance(scene.lab, ZooKeeperCluster):  # no file of a broker proves that deletion, so the next incident would get a warning
        scene.delete_topic(trial.topic)
    assert not scene.unread()
    row = f"| {fault.__name__} | | 0 | DONE, {trial.outcome} |"
    print(row, flush=True)
    return row
