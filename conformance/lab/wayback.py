#!/usr/bin/env python3
"""Take records out of service by a mistake, take the steps that kafsck prints, and ask the clients whether they are back.

The last line, the exit code and the files in OUT are those of drill.py.
"""

import base64
import json
import random
import shutil
import subprocess
import sys
import tempfile
import traceback
from dataclasses import dataclass, replace
from pathlib import Path

import faults
import judge
import mistakes
from drill import LAB_FAILED, PASSED, WRONG, drill_parser
from held import Held, Record, places, served
from jvm import Jvm
from kafkalab import HERE
from loadlab import LoadCluster, Shape, prepared
from oncall import WrongAnswer
from rescuer import ADOPT, BACKUP, EXPORT, REBUILD, Rescuer
from workload import Row, partition_of, read_rows, write_rows

ZOOKEEPER_RECORDING = Path(HERE).parent.parent / "testdata/fixtures/zookeeper-busy.tar.zst"
SEPARATE, COMBINED = Shape(0), Shape(0, combined=True, dirs=2)


@dataclass(frozen=True)
class Variant:
    shape: Shape = SEPARATE
    way: str = REBUILD  # which of the ways back that kafsck offers is taken
    crash_first: bool = False  # after an adoption, a broker crashes and loses a replica before anything is written
    in_place: bool = False  # the plan is made and applied on the brokers' own directories
    bundles: bool = False  # only bundles and patches leave the nodes
    open_transaction: bool = False  # its producer died just before the mistake
    backup: bool = False  # an early copy of the controller is given to --with
    disk_missing: bool = False  # one broker is not among the copies
    killed: bool = False  # the brokers die one after another, under load
    power_cut: bool = False  # they die at once under load, and each loses another unflushed tail
    stage: str = ""  # of the recording with ZooKeeper

    def __str__(self) -> str:
        flags = [name.replace("_", "-") for name, on in vars(self).items() if on is True]
        return " ".join([str(self.shape), self.way.strip("-"), *flags, self.stage]).strip()


class WayBack:
    variants: tuple[Variant, ...]  # the seed chooses one
    written_topic, transactional_id = "orders", mistakes.TRANSACTIONAL_ID

    def __init__(self, lab: LoadCluster, variant: Variant, out: Path, programs: Path) -> None:
        self.lab = lab
        self.variant = variant
        self.out = out
        self.rng = random.Random(lab.shape.seed)
        self.clients = mistakes.Clients(lab, out)
        self.rescuer = Rescuer(lab, out, programs, variant.way, variant.in_place)
        self.rescuer.bundles = variant.bundles
        self.objections: list[str] = []
        self.figures: dict[str, int] = {}

    def cause(self) -> list[Row]:
        """Cause the incident and leave the copies in out. Return what the disks held of the topics that must come back."""
        raise NotImplementedError

    def run(self) -> None:
        rows = self.cause()
        write_rows(self.out / "disks.jsonl", rows)
        if self.variant.backup or self.variant.way == ADOPT:  # compaction goes on, so only the last value of each key must stay
            last = {row["key"]: row["value"] for row in self.clients.acks if row["topic"] == "state"}
            rows = [row for row in rows if not row["partition"].startswith("state-") or row["value"] == last[row["key"]]]
        self.held = Held(rows)
        self.figures["records"] = len({row["value"] for row in self.held.records()})
        log_starts = {n: len(self.server_log(n)) for n in self.lab.brokers}
        try:
            self.rescuer.rescue(self.held.topics)
            self.figures["commands"] = len(self.rescuer.commands)
            {ADOPT: self.check_adopted, EXPORT: self.check_restored, REBUILD: self.check_rebuilt}[self.variant.way]()
        except Exception as error:  # noqa: BLE001 (from here on, a cluster that does not serve is the fault of the commands)
            traceback.print_exc()
            self.objections.append(str(error))
        logs = {n: self.server_log(n)[start:] for n, start in log_starts.items()}
        self.objections += self.held.check_truncations(logs)
        refused = [f"broker {n}" for n, log in logs.items() if "OutOfOrderSequenceException" in log]
        self.objections += judge.objection("brokers took a new producer for an old one", refused)

    def server_log(self, n: int) -> str:
        path = Path(self.lab.log_file(n))
        return path.read_text(errors="replace") if path.exists() else ""

    def write_history(self) -> None:
        mistakes.write_history(self.lab, self.clients, self.out / BACKUP if self.variant.backup else None)
        if self.variant.open_transaction:
            self.clients.send("orders", 1, "dead-writer", leave_open=True)

    def list_disks(self, *prefixes: str) -> list[Row]:
        return [row for row in self.lab.list_disks(self.lab.brokers, contents=True) if row["partition"].startswith(prefixes)]

    def read(self, topics: list[str], isolation: str) -> list[Row]:
        path = self.out / f"{isolation}.jsonl"
        self.lab.retry("read", topics=topics, out=str(path), props={"isolation.level": isolation})
        return read_rows(path)

    def exported(self) -> dict[Record, str]:
        """Return the records that were exported before the start, with the state of their transactions."""
        rows = [json.loads(line) for path in self.rescuer.exported_before_start for line in path.read_text().splitlines()]
        records = [row for row in rows if row["type"] == "record" and row["value"] and not row["partition"].startswith("__")]
        return {(r["partition"], r["offset"], base64.b64decode(r["value"]).decode()): r["transactionState"] for r in records}

    def object(self, objections: list[str]) -> None:
        self.objections += [objection for objection in objections if objection not in self.objections]

    def check_old_records(self) -> None:
        self.wait_stable(self.held.topics)
        reads = [self.read(self.held.topics, isolation) for isolation in ("read_uncommitted", "read_committed")]
        self.object(self.held.check_served(reads[0], reads[1], set(self.exported())))
        never_committed = served(row for row in self.clients.acks if row["aborted"])
        self.object(judge.objection("records are readable without a commit", places(never_committed & served(reads[1]))))
        values = {row["value"] for row in reads[1]}
        due = [record for record, state in self.exported().items() if state in ("none", "committed") and not record[0].startswith("state-")]
        self.object(judge.objection("exported records were not sent again", places(record for record in due if record[2] not in values)))

    def wait_stable(self, topics: list[str]) -> None:
        held_back: list[str] = []

        def stable() -> bool:
            states = self.lab.retry("states", offsets=True)["partitions"]
            held_back[:] = sorted(partition_of(s) for s in states if s["topic"] in topics and s["stable"] < s["end"])
            return not held_back

        # The coordinator ends a transaction of the recording with ZooKeeper after a minute at the latest.
        self.lab.within(70, stable)
        self.object(judge.objection("transactions hang", held_back))

    def check_producers(self) -> None:
        """An idempotent producer, the old transactional id and a new one write, and consumers get just what they should."""
        topic, first = self.written_topic, len(self.clients.acks)
        self.clients.send(topic, 2)
        self.clients.send(topic, 3, self.transactional_id)
        self.clients.send(topic, 2, f"new-writer-{first}")
        self.wait_stable([topic])
        new, read = self.clients.acks[first:], served(self.read([topic], "read_committed"))
        self.object(judge.objection("new records are not at their offsets", places(served(r for r in new if not r["aborted"]) - read)))
        self.object(judge.objection("new aborted records are readable", places(served(r for r in new if r["aborted"]) & read)))

    def check_in_service(self) -> None:
        """Read and write under the present leaders and the next ones."""
        self.check_old_records()
        self.check_producers()
        self.clients.move_leaders(self.held.topics)
        self.check_producers()
        self.check_old_records()

    def check_crash_and_new_replica(self) -> None:
        """Kill a broker and remove one of its replicas. It recovers the others, fetches that one again, and then leads all."""
        n = self.rng.choice(self.lab.brokers)
        self.lab.kill(n)
        shutil.rmtree(self.rng.choice([path for path in self.lab.replica_dirs(n) if path.name.startswith("orders-")]))
        self.lab.wait_fenced(n)
        if not self.variant.crash_first:
            self.clients.send("orders", 1)
        self.lab.start_all([n])
        self.lab.wait_in_sync()
        self.clients.move_leaders(["orders"], to=n)
        self.check_producers()
        self.check_old_records()

    def check_files(self, old_offsets: bool = True) -> None:
        states = self.lab.retry("states", offsets=True)["partitions"]
        self.lab.kill_at_once(self.lab.brokers)
        self.lab.snapshot(str(self.out / "at-the-end"))
        disks = self.lab.list_disks(self.lab.brokers, contents=True)
        ends = {partition_of(state): state["end"] for state in states}
        self.object(judge.replicas_agree(disks, ends, min(len(state["replicas"]) for state in states)))
        if old_offsets:
            self.object(self.held.check_files(disks, set(self.exported())))

    def check_adopted(self) -> None:
        if fewer := [partition_of(state) for state in self.clients.states(self.held.topics) if len(state["replicas"]) < 3]:
            raise WrongAnswer(*judge.objection("partitions have fewer replicas than before", fewer))
        checks = [self.check_in_service, self.check_crash_and_new_replica]
        for check in reversed(checks) if self.variant.crash_first else checks:
            check()
        self.check_files()

    def check_restored(self) -> None:
        self.object(self.held.check_sent_again(self.read(["orders"], "read_uncommitted")))
        self.clients.move_leaders(["orders"])
        self.check_producers()
        self.check_files(old_offsets=False)

    def check_rebuilt(self) -> None:
        self.object(judge.objection("directories became -stray", (path.name for path in mistakes.files(self.lab, "*-stray"))))
        self.check_commits()
        if self.variant.backup:
            self.check_settings()
        self.check_in_service()
        self.check_files()

    def check_settings(self) -> None:
        got = self.lab.retry("settings", topic="orders")
        want = {key: value for key, value in mistakes.TOPICS["orders"][1].items() if key not in mistakes.SMALL_SEGMENTS}
        self.object(judge.objection("settings are not back", (key for key in want if got["configs"].get(key) != want[key])))
        if got["principals"] != [mistakes.PRINCIPAL]:
            self.objections.append(f"the ACLs are for {got['principals']}")

    def check_commits(self) -> None:
        """A group that the printed commands have reset must not stand after its old offset."""
        want = self.held.commits()
        got = self.lab.retry("commits", groups=sorted({key.split()[0] for key in want}))["offsets"]
        reset = any("--reset-" in command for command in self.rescuer.commands)
        wrong = [key for key, offset in want.items() if got.get(key) != offset and not (reset and key in got and got[key] < offset)]
        self.object(judge.objection("group offsets are not back", (f"{key} ({got.get(key)} for {want[key]})" for key in wrong)))
        self.figures["group-offsets"] = len(want)
        if not want:
            self.objections.append("the disks held no group offset")


class DeletedTopic(WayBack):
    variants = (
        Variant(way=ADOPT),
        Variant(COMBINED, ADOPT, crash_first=True),
        Variant(way=EXPORT),
        Variant(way=ADOPT, open_transaction=True, disk_missing=True),
        Variant(way=ADOPT, bundles=True),
    )

    def cause(self) -> list[Row]:
        self.write_history()
        rows = self.list_disks("orders-")
        if self.variant.bundles:  # the drills' brokers would remove the files sooner than anyone can act
            self.lab.retry("alterBroker", broker="", configs={"log.segment.delete.delay.ms": "600000"})
        mistakes.delete_topic(self.lab, None if self.variant.bundles else self.out / "copies")
        if self.variant.disk_missing:
            shutil.rmtree(self.out / "copies" / self.lab.copy_name(self.rng.choice(self.lab.brokers)))
        return rows


class StrayTopic(WayBack):
    variants = (
        Variant(way=ADOPT, in_place=True, open_transaction=True),
        Variant(COMBINED, ADOPT, crash_first=True),
        Variant(way=REBUILD),
    )

    def cause(self) -> list[Row]:
        self.write_history()
        mistakes.stop_all(self.lab)  # or the cleaner could remove what is listed
        rows = self.list_disks("orders-", "state-", *["__"] * (self.variant.way == REBUILD))
        mistakes.format_anew(self.lab)
        self.lab.snapshot(str(self.out / "copies"))
        return rows


class LowRetention(WayBack):
    variants = (Variant(way=EXPORT),)

    def cause(self) -> list[Row]:
        self.write_history()
        rows = self.list_disks("orders-")
        mistakes.lower_retention(self.lab, self.out / "copies")
        return rows


class LostMetadata(WayBack):
    variants: tuple[Variant, ...] = (
        Variant(),
        Variant(COMBINED),
        Variant(Shape(0, controllers=3, dynamic=True)),
        Variant(Shape(0, dirs=2), disk_missing=True),
        Variant(Shape(0, controllers=3), killed=True),
        Variant(Shape(0, combined=True, dynamic=True), power_cut=True),
        Variant(backup=True),
        Variant(Shape(0, combined=True), in_place=True),
        Variant(bundles=True),
    )

    def cause(self) -> list[Row]:
        lab = self.lab
        self.write_history()
        if self.variant.killed or self.variant.power_cut:
            self.kill_under_load()
        mistakes.stop_all(lab)
        mistakes.lose_metadata(lab)
        left = list(lab.brokers)
        if self.variant.disk_missing:  # the broker gets a new disk, which nobody copies
            n = left.pop(self.rng.randrange(len(left)))
            shutil.rmtree(lab.node_dir(n))
            lab.format_node(n)
        return self.copy(left)

    def copy(self, brokers: list[int]) -> list[Row]:
        self.lab.snapshot(str(self.out / "copies"), brokers)
        return self.lab.list_disks(brokers, contents=True)

    def kill_under_load(self) -> None:
        lab = self.lab
        self.clients.start_load()
        if self.variant.killed:
            first = self.rng.choice(lab.brokers)
            lab.kill(first)
            lab.wait_fenced(first)
            self.clients.wait_load()
            lab.kill_at_once([n for n in lab.brokers if n != first])
        else:
            faults.cut_power(lab, self.rng, self.out)
        self.clients.abandon_load()
        if not Held(lab.list_disks(lab.brokers)).lengths_differ():
            raise RuntimeError("all replicas have the same length")


class LostZooKeeper(LostMetadata):
    """The brokers of Kafka 3.9.1 in the fixture zookeeper-busy start as KRaft brokers."""

    variants = tuple(Variant(Shape(0, brokers=(1, 2, 3)), stage=stage) for stage in ("healthy-frozen", "incident"))
    written_topic, transactional_id = "ledger", "ledger-writer"

    def cause(self) -> list[Row]:
        lab = self.lab
        lab.s["config"] |= mistakes.CONFIG | {"offsets.topic.num.partitions": 3}
        archive = subprocess.run(["zstd", "-dc", ZOOKEEPER_RECORDING], capture_output=True, check=True).stdout
        stage = f"zookeeper-busy/{self.variant.stage}"
        subprocess.run(["tar", "-C", lab.root, "-xf", "-", stage], input=archive, check=True)
        subprocess.run(["chmod", "-R", "u+w", Path(lab.root, stage)], check=True)
        for n in lab.brokers:
            Path(lab.root, stage, f"broker-{n}").rename(lab.node_dir(n))
        return self.copy(lab.brokers)


DRILLS: dict[str, type[WayBack]] = {
    "deleted": DeletedTopic,
    "stray": StrayTopic,
    "retention": LowRetention,
    "metadata": LostMetadata,
    "zookeeper": LostZooKeeper,
}


def main() -> int:
    args = drill_parser(__doc__, DRILLS, "the jars of Kafka 4").parse_args()
    kind = DRILLS[args.drill]
    variant = kind.variants[args.seed % len(kind.variants)]
    try:
        out = args.out.resolve()
        out.mkdir(parents=True)
        shape = replace(variant.shape, seed=args.seed)
        with tempfile.TemporaryDirectory() as work, prepared(out, args.libs, Jvm(args.libs, Path(work)), shape, args.port, False) as lab:
            drill = kind(lab, variant, out, args.bin.resolve())
            drill.run()
    except Exception as error:  # noqa: BLE001 (whatever it is, the result line must say that the lab failed)
        traceback.print_exc()
        print(f"LAB FAILED [{variant}] {error!r}")
        return LAB_FAILED
    figures = " ".join(f"{key}={value}" for key, value in drill.figures.items())
    print(f"{'WRONG' if drill.objections else 'PASSED'} [{variant}] {'; '.join([figures, *drill.objections])}")
    return WRONG if drill.objections else PASSED


if __name__ == "__main__":
    sys.exit(main())
