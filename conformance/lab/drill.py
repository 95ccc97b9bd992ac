#!/usr/bin/env python3
"""Cause an incident on a real cluster under load, take the steps that kafsck prints, and judge the outcome by the clients.

The last line is the result. The exit code is 0 if the drill passed, 1 if the product gave a wrong result, and 2 if the
lab failed. OUT keeps the copies, the clients' logs, the brokers' logs, verdict.txt and transcript.txt.
"""

import argparse
import random
import sys
import tempfile
import time
import traceback
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import faults
import judge
from hotcopy import copy_hot
from jvm import Jvm
from loadlab import LoadCluster, NodeExited, Shape, running
from oncall import OnCall, Step, WrongAnswer, verdict
from workload import TOPICS, Row, Workload, partition_of

PASSED, WRONG, LAB_FAILED = range(3)


@dataclass(frozen=True)
class Variant:
    combined: bool = False
    dirs: int = 1
    secure: bool = False
    bundles: bool = False  # the disks are not copied
    producers_survive: bool = False  # they reconnect as soon as a broker is back
    unclean_allowed: bool = False  # by server.properties, which the metadata do not show
    restore_killed: bool = False
    share_group_runs: bool = False  # it reads on after the election
    hot_copy: bool = False  # the running brokers are copied file by file, not from a snapshot
    commits_lost: bool = False  # the internal topics lose their tails too
    zero_pages: bool = False  # the logs keep their lengths, and the unflushed part is zeros
    dead_disk: bool = False  # one broker's disks do not survive the power cut

    def __str__(self) -> str:
        return " ".join(name.replace("_", "-") for name, on in vars(self).items() if on is True and name not in ("combined", "secure"))


class Drill:
    variants: tuple[Variant, ...]  # any five seeds in a row cover them
    unclean = False
    topics = tuple(TOPICS)

    def __init__(self, lab: LoadCluster, variant: Variant, out: Path, programs: Path) -> None:
        self.lab = lab
        self.variant = variant
        self.out = out
        self.rng = random.Random(lab.shape.seed)
        self.load = Workload(lab, out, self.topics, "read_committed", tombstones=True)
        self.oncall = OnCall(lab, out, programs)
        self.oncall.start_nodes, self.oncall.before_step = self.start_brokers, self.before_step
        self.objections: list[str] = []
        self.figures: dict[str, int] = {}

    def run(self) -> None:
        raise NotImplementedError

    def start_brokers(self, nodes: list[int]) -> None:
        raise NotImplementedError

    def before_step(self, step: Step) -> None:
        raise NotImplementedError

    def follow(self, path: str) -> None:
        """After a failed step the drill goes on if it can, to show what the failure costs."""
        try:
            self.oncall.follow(verdict(path))
            if self.oncall.done[-1].kind != "close":
                raise WrongAnswer(f"the steps end without a confirmation, at: {self.oncall.commands[-1]}")
        except WrongAnswer as wrong:
            self.objections.append(str(wrong))
            if stopped := self.lab.stopped():
                self.start_brokers(stopped)
                self.lab.wait_in_sync()
        self.figures["commands"] = len(self.oncall.commands)

    def check_transactions_end(self) -> None:
        """No producer may be running: the coordinator ends what it knows of within the transaction timeout."""
        held_back: list[str] = []

        def all_stable() -> bool:
            states = self.lab.retry("states", offsets=True)["partitions"]
            held_back[:] = [f"{partition_of(s)}@{s['stable']}" for s in states if s["topic"] == "ledger" and s["stable"] < s["end"]]
            return not held_back

        self.lab.within(40, all_stable)
        self.objections += judge.objection("transactions hang", held_back)

    def check_groups(self, final: list[Row]) -> None:
        aborted = judge.aborted(self.load.acks.rows(), self.load.transactions.rows())
        final = [row for row in final if row["id"] not in aborted]  # check_records accounts for those
        self.load.drain(final)
        for group, rows in self.load.skipped(final).items():
            self.objections += judge.objection(f"records were skipped by {group}", map(judge.place, rows))
        self.load.stop(self.load.groups)


class PowerCut(Drill):
    variants: tuple[Variant, ...] = (
        Variant(combined=True, dirs=2, producers_survive=True),
        Variant(combined=True),
        Variant(bundles=True, dirs=2),
        Variant(combined=True, bundles=True, producers_survive=True),
        Variant(dirs=2, producers_survive=True, unclean_allowed=True),
    )

    def run(self) -> None:
        self.load.create_topics()
        self.load.start()
        self.load.wait_acks(self.topics, self.rng.randint(18, 26))
        self.lab.wait_in_sync()
        self.oncall.dead = self.rng.sample(self.lab.brokers, self.variant.dead_disk)
        disks = faults.cut_power(self.lab, self.rng, self.out, self.variant.zero_pages, self.oncall.dead)
        # The transactional producer always dies, because its next transaction could end a hanging one.
        dead = ["ledger"] if self.variant.producers_survive else list(self.topics)
        self.load.stop([*dead, *self.load.groups], abandon=True)
        acks = list(self.load.acks.rows())
        self.follow(self.gather([n for n in self.lab.all_ids() if n not in self.oncall.dead]))
        self.check_transactions_end()
        self.load.start_writers(dead)
        self.load.write_past_old_ends(topic for topic in self.topics if topic != "ledger" or not self.objections)
        self.load.start_groups(self.load.groups)
        self.load.stop(self.topics)
        final = self.load.read("read.jsonl", "read_committed")
        self.check_records(acks, disks, final)
        self.check_groups(final)
        self.check_replicas()

    def gather(self, nodes: list[int]) -> str:
        """Copy the disks or collect their bundles, and return the folder."""
        self.lab.snapshot(str(self.out / ("at-the-cut" if self.variant.bundles else "copies")), nodes)
        if not self.variant.bundles:
            return "copies"
        (self.out / "bundles").mkdir()
        for n in nodes:
            self.oncall.take(Step("add-input", "kafsck collect --quick LOGDIR... --out bundles/broker-N.kafsck", host=n))
        return "bundles"

    def start_brokers(self, nodes: list[int]) -> None:
        self.lab.start_in_turn(self.rng.sample(nodes, len(nodes)))

    def before_step(self, step: Step) -> None:
        if step.kind in ("reset-groups", "restart-clients"):
            self.load.wait_groups_empty()

    def check_records(self, acks: list[Row], disks: list[Row], final: list[Row]) -> None:
        """A transaction of which no disk held any commit marker may end either way, but its records keep their offsets."""
        everything = self.load.read("read-uncommitted.jsonl", "read_uncommitted")
        starts = {partition_of(row): row["offset"] for row in reversed(everything) if row["topic"] == "brief"}
        on_disk = {(row["partition"], row["offset"], row.get("id")) for row in disks if row["after"]}
        on_all = {row.get("id") for row in disks if len(row["after"]) == len(row["before"])}
        cut = {row.get("id") for row in disks if not row["after"]}
        held = [row for row in acks if (partition_of(row), row["offset"], row["id"]) in on_disk]
        with_commit = judge.held_with_commit(disks)
        proved = {None} | {row["transaction"] for row in acks if row["id"] in with_commit}
        visible = [row for row in held if row["transaction"] in proved]
        unproved = [row for row in judge.promised(held, self.load.transactions.rows()) if row["transaction"] not in proved]
        gone = {row["id"]: row for row in judge.missing(held, everything, starts) + judge.missing(visible, final, starts)}
        self.objections += judge.objection("acknowledged records that a disk held are not at their offsets", map(judge.place, gone.values()))
        aborted = judge.aborted(self.load.acks.rows(), self.load.transactions.rows())
        self.objections += judge.objection("aborted records are readable", (judge.place(row) for row in final if row["id"] in aborted))
        self.figures |= {
            "acknowledged": len(acks),
            "at-risk": sum(row["id"] not in on_all for row in held),
            "on-no-disk": sum(row["id"] in cut for row in acks),
            "commit-on-no-disk": len(judge.missing(unproved, final, starts)),
            "avoidably-lost": len(gone),
        }
        if not self.figures["at-risk"]:
            raise RuntimeError("the power cut put no record at risk")

    def check_replicas(self) -> None:
        self.lab.wait_in_sync()
        ends = {partition_of(state): state["end"] for state in self.lab.retry("states", offsets=True)["partitions"]}
        self.lab.kill_at_once(self.lab.brokers)
        self.lab.snapshot(str(self.out / "at-the-end"))
        self.objections += judge.replicas_agree(self.lab.list_disks(self.lab.brokers), ends)


class DeadDisk(PowerCut):
    variants = (
        Variant(combined=True, zero_pages=True, dead_disk=True),
        Variant(dirs=2, zero_pages=True, dead_disk=True),
        Variant(combined=True, dirs=2, bundles=True, zero_pages=True, dead_disk=True),
    )


class UncleanElection(Drill):
    variants = (
        Variant(combined=True, dirs=2, secure=True, restore_killed=True, share_group_runs=True),
        Variant(),
        Variant(combined=True, restore_killed=True, hot_copy=True),
        Variant(secure=True, dirs=2, share_group_runs=True, hot_copy=True),
        Variant(commits_lost=True),
    )
    unclean = True
    topics = tuple(topic for topic in TOPICS if topic != "brief")  # its retention would remove what is restored

    def run(self) -> None:
        leader = self.rng.choice(self.lab.brokers)
        self.load.create_topics(leader)
        self.load.start()
        faults.hold_followers_back(self.load, leader, self.rng, self.variant.commits_lost)
        self.idle = [g for g in self.load.groups if g == "legacy" or (g == "workers" and not self.variant.share_group_runs)]
        self.load.stop(self.idle)
        # Keys 0 to 19 are never written again, and each other range is written at another moment of the recovery.
        self.write_keys(20, 10)
        faults.elect_followers(self.lab, leader)
        self.load.wait_acks(["orders", "state", "audit", "jobs"], 3)
        if self.variant.hot_copy:
            copy_hot(self.lab, self.rng, self.out / "copies", controller=True)
        else:
            self.lab.snapshot(str(self.out / "copies"))
        acknowledged = {row["id"] for row in self.load.acks.rows()}
        before = self.load.read("read-before.jsonl", "read_uncommitted", without="safe")  # it loses nothing, but may have no leader
        self.lost = self.find_lost(acknowledged, before)
        self.follow("copies")
        if (commands := sum(bool(step.command) and step.kind != "reset-groups" for step in self.oncall.done)) > 5:
            self.objections.append(f"the recovery took {commands} commands, apart from resets")
        if self.variant.restore_killed and not self.objections and self.figures.get("kills") != 3:
            raise RuntimeError("the restore was not killed three times")
        self.load.write_past_old_ends(topic for topic in self.topics if topic != "ledger")
        self.load.start_groups(self.idle)
        self.load.stop(self.topics)
        self.check_transactions_end()
        final = self.load.read("read.jsonl", "read_committed")
        self.check_records(before, final)
        self.check_groups(final)

    def write_keys(self, first: int, count: int) -> None:
        self.lab.call("tune", name="state", firstKey=first, keys=count)

    def find_lost(self, acknowledged: set[str], before: list[Row]) -> list[Row]:
        acks = judge.promised(self.load.acks.rows(), self.load.transactions.rows())
        earlier = [row for row in acks if row["topic"] not in ("state", "safe") and row["id"] in acknowledged]
        lost = judge.missing(earlier, before, {})
        leaders = {s["leader"] for s in self.lab.retry("states")["partitions"] if partition_of(s) in set(map(partition_of, lost))}
        self.figures |= {"lost": len(lost), "leaders": len(leaders)}
        if len(leaders) < 2:
            raise RuntimeError(f"the election lost {len(lost)} records under {len(leaders)} leaders")
        return lost

    def start_brokers(self, nodes: list[int]) -> None:
        """The export exists by now, so the keys that are written here make it stale."""
        self.write_keys(30, 10)
        self.lab.start_all(nodes)
        self.lab.wait_in_sync()
        self.load.wait_acks(["state"], 2)
        self.write_keys(40, 30)

    def before_step(self, step: Step) -> None:
        if step.kind == "reset-groups":  # Kafka resets only groups without members
            self.load.stop(self.load.groups)
            self.idle = self.load.groups
            self.load.wait_groups_empty()
        if self.variant.restore_killed and step.command.startswith("kafsck-restore") and "--execute" in step.command and "kills" not in self.figures:
            for kills in (1, 2, 3):
                self.kill_restore(step)
                self.figures["kills"] = kills

    def restored(self) -> int:
        ids = {row["id"] for row in self.load.read("read-meanwhile.jsonl", "read_uncommitted")}
        return sum(row["id"] in ids for row in self.lost)

    def kill_restore(self, step: Step) -> None:
        """Kill the command once a consumer has seen some more of the lost records, and before it has seen all."""
        before = self.restored()
        process = self.oncall.launch(step, f" --rate {max(5, len(self.lost) // 15)}")
        try:
            self.lab.within(60, lambda: process.poll() is not None or self.restored() > before)
            time.sleep(self.rng.uniform(0, 1.5))
            ended = process.poll()
        finally:
            process.kill()
            self.oncall.finish(process)
        if ended or (now := self.restored()) == before:
            raise WrongAnswer(f"the restore made no progress or failed (exit code {ended}) with {before} records restored")
        if ended == 0 or now == len(self.lost):
            raise RuntimeError("the restore ended before it could be killed")
        self.lab.say(f"killed the restore at {now} of {len(self.lost)} records")

    def check_records(self, before: list[Row], final: list[Row]) -> None:
        acks, transactions = self.load.acks.rows(), self.load.transactions.rows()
        aborted = judge.aborted(acks, transactions)
        survivors = {(row["id"], row["offset"]) for row in before}
        sent = [row for row in final if row["id"] in aborted and (row["id"], row["offset"]) not in survivors]
        self.objections += judge.readable_once(judge.promised(acks, transactions), before, final)
        self.objections += judge.in_order(self.lost, final) + judge.right_values(acks, final)
        self.objections += judge.objection("aborted records were restored", map(judge.place, sent))
        self.figures["acknowledged"] = len(acks)
        # When the election loses an abort marker, the producer's next marker may commit the surviving records. No restore can undo that.
        self.figures["committed-by-mistake"] = sum(row["id"] in aborted for row in final) - len(sent)


DRILLS: dict[str, type[Drill]] = {"power": PowerCut, "dead-disk": DeadDisk, "unclean": UncleanElection}


def drill_parser(description: str | None, drills: Iterable[str], jars: str) -> argparse.ArgumentParser:
    """The arguments that batch.py gives to every drill."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("drill", choices=list(drills))
    parser.add_argument("out", type=Path, help="a new directory")
    parser.add_argument("seed", type=int)
    parser.add_argument("--libs", type=Path, required=True, help=f"the directory with {jars}")
    parser.add_argument("--bin", type=Path, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--port", type=int, default=20000, help="the first of 20 loopback ports")
    return parser


def main() -> int:
    parser = drill_parser(__doc__, DRILLS, "Kafka's jars")
    parser.add_argument("--zookeeper", action="store_true", help="run with ZooKeeper, which needs the jars of Kafka 3.9")
    args = parser.parse_args()
    kind = DRILLS[args.drill]
    variant = kind.variants[args.seed % len(kind.variants)]
    name, drill = str(variant), None
    try:
        out = args.out.resolve()
        out.mkdir(parents=True)
        with tempfile.TemporaryDirectory() as work:
            jvm = Jvm(args.libs, Path(work))
            shape = Shape(args.seed, variant.combined, variant.dirs, not jvm.before_4, variant.secure)
            shape = shape.with_zookeeper() if args.zookeeper else shape
            name = f"{shape} {variant}".strip()
            with running(out, args.libs, jvm, shape, args.port, kind.unclean or variant.unclean_allowed) as lab:
                drill = kind(lab, variant, out, args.bin.resolve())
                try:
                    drill.run()
                except NodeExited as exited:
                    if not any("repair apply" in command for command in drill.oncall.commands):
                        raise
                    drill.objections.append(f"after the repair, {exited}")
    except Exception as error:  # noqa: BLE001 (whatever it is, the result line must say that the lab failed)
        traceback.print_exc()
        if not (drill and drill.objections):
            print(f"LAB FAILED [{name}] {error!r}")
            return LAB_FAILED
    assert drill
    figures = " ".join(f"{key}={value}" for key, value in drill.figures.items())
    print(f"{'WRONG' if drill.objections else 'PASSED'} [{name}] {'; '.join([figures, *drill.objections])}")
    return WRONG if drill.objections else PASSED


if __name__ == "__main__":
    sys.exit(main())
