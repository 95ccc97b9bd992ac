#!/usr/bin/env python3
"""Takes the printed steps after a fault under Kafka Streams, Connect and librdkafka, on a cluster with SASL, TLS and ACLs.

  unclean  an unclean election, through which the applications keep running
  power    a power cut. With an odd seed, the applications keep running, and each record survives on some broker.
           With an even seed, the applications are killed too, and every broker loses records.
  deleted  the deletion of the applications' input

The operator treats each application as the dry run of kafsck-restore says. With an odd seed, the operator takes the offer
of --spare, and the default Streams application must end the unclean election with the exact count, apart from the
unread records that it has deleted itself. With an even seed, or if the dry run says that it cannot be spared, the operator
allows duplicates. Each other count must agree with the positions, the offsets and the time span in the receipts.

Three failures are known, and do not change the exit code. KNOWN_SKIP, KNOWN_DELETION and KNOWN_FOLLOWER below have their causes.

It needs the packages of requirements.txt. --libs must include Streams and Connect: add -Pstreams to the Maven command.
"""

import argparse
import contextlib
import re
import shutil
import signal
import sys
import time
import traceback
from collections import Counter
from dataclasses import replace
from pathlib import Path

from applications import BILLING, READERS, STREAMS, Applications, pages
from drill.cluster import Cluster
from drill.drawing import draw
from drill.evidence import Evidence
from drill.judge import HARMED
from drill.load import Load
from drill.operator import REFUSED, RESTORE_COMMAND, Operator, Refusal, Step, Wrong
from drill.statements import last_closing, named_settings, receipt_lines, stated_group
from faults import cut_tail
from jvm import Jvm
from loadlab import TIMEOUT
from workload import Row, partition_of

CONFIG = {
    **{f"{name}.replication.factor": 2 for name in ("offsets.topic", "transaction.state.log", "default")},
    "broker.session.timeout.ms": 9000,
    "replica.lag.time.max.ms": 8000,
}
APPLICATION = re.compile(r"^  (\S+)(?: \([\w ]+\))?: (.*(?:\n    .*)*)", re.MULTILINE)
LAG_MS = 5000  # between writing a click and reading it
STARTED = "Kafka Server started"
KNOWN_SKIP = (
    "librdkafka 2.16 can load a committed position without checking its leader epoch, "
    "and then skips the new records at the offsets that it had read before the election"
)
KNOWN_DELETION = "the closing check counts records as missing that Kafka Streams had deleted on the old leader just before its crash"
KNOWN_FOLLOWER = "Kafka missed the divergence of a repartition topic, and marked the follower as failed"


def restored_before(position: Row) -> int:
    """Count the restored records that a running application had committed when the restore read its position."""
    start, end = position.get("restored", (0, 0))
    count: int = min(position["after"], end) - start
    return max(count, 0)


def was_deleted(missing: Row, server_log: str) -> bool:
    """Report whether a client had deleted a range of the closing check before its broker went down, as that broker has logged it."""
    first_run = server_log.split(STARTED)[1]
    pattern = rf"partition={re.escape(missing['partition'])}, .*log start offset to (\d+) due to client delete"
    return any(int(offset) >= missing["to"] for offset in re.findall(pattern, first_run))


class Owner(Operator):
    """An operator who also runs the applications, and reads what kafsck-restore says about them."""

    applications: Applications
    lines: dict[str, str]  # what the last dry run has said about each application
    repeated: dict[str, int]  # how many clicks the groups without state had processed twice by then
    ahead: Counter[str]  # the offsets between the stated positions of each application and the log ends after the restore
    retried: Counter[str]  # the second copies of clicks that their producer had written before the restore
    could_not_spare = False

    def by_hand(self, step: Step) -> None:
        if step.kind == "restart-clients":
            self.applications.stop(*READERS)
            self.applications.start(*READERS)
        super().by_hand(step)

    def run(self, step: Step) -> None:
        if step.kind == "create-topic":
            self.applications.stop("producer", *READERS)
        if not step.command.startswith("kafsck-restore "):
            super().run(step)
        elif "--execute" not in step.command:
            self.restore(self.filled_in(step))

    def type(self, command: str) -> tuple[int, str]:
        self.commands.append(command)
        return self.execute(command)

    def dry_run(self, command: str) -> str:
        code, output = self.execute(command)
        if code:
            raise Wrong(f"exit code {code} from {command}")
        self.lines = {}
        for name, line in APPLICATION.findall(output):
            self.lines[name] = " ".join([self.lines.get(name, ""), *line.split()])
        self.repeated = {name: seen.total() - len(seen) for name, seen in self.applications.clicks_seen().items()}
        return output

    def note_own_repeats(self, earlier: Counter[str]) -> None:
        """A consumer may rejoin its group during the restore, and read again from its last commit. The restore has
        caused no such repeat of a click that the log had earlier, unless it has moved the group."""
        for name, seen in self.applications.clicks_seen().items():
            if all(at["before"] == at["after"] for at in stated_group(name, self.desk)["positions"]):
                self.repeated[name] = max(self.repeated[name], sum(n - 1 for click, n in seen.items() if click in earlier))

    def restore(self, command: str) -> None:
        self.commands.append(command)
        offers = RESTORE_COMMAND.findall(self.dry_run(command))
        if "--give-up" in offers[0]:  # the state of Connect
            offers = RESTORE_COMMAND.findall(self.dry_run(offers[0]))
        chosen = next((offer for offer in offers if "--spare" in offer and self.draw.seed % 2), offers[0])
        if "--spare" in chosen:
            self.applications.stop("producer")
        for _ in range(20):  # a stopped member remains in its group for a while
            self.dry_run(chosen.replace(" --execute", ""))
            if any("cannot be spared" in line for line in self.lines.values()):
                chosen = offers[0]
                self.could_not_spare = True
            if lagging := [name for name, line in self.lines.items() if "let it catch up" in line]:
                self.applications.start(*lagging)
                self.applications.catch_up(*lagging)
            running = [name for name, line in self.lines.items() if re.search(r"stop all its instances|/stop|and stop it", line)]
            if not running:
                break
            self.applications.stop(*running)
            time.sleep(2)
        clicks = Counter(value for _, value in self.applications.read("clicks")["clicks"])
        self.retried = clicks - Counter(set(clicks))
        code, output = self.type(chosen)
        self.restores.append((0, output))
        if code:
            raise Wrong(f"{'a refusal' if code == REFUSED else f'exit code {code}'} from {chosen}")
        self.note_own_repeats(clicks)
        ends = {partition_of(state): state["end"] for state in self.lab.retry("states", offsets=True)["partitions"]}
        for name in READERS:
            positions = stated_group(name, self.desk)["positions"]
            ahead = sum(ends[partition_of(at)] - max(at["after"], 0) + restored_before(at) for at in positions)
            self.ahead[name] = max(self.ahead[name], ahead)
        for name in STREAMS:
            if "Delete its local state" in self.lines.get(name, ""):
                self.applications.stop(name)
                state = self.applications.root / "state" / name
                if state.exists():  # an earlier restore may have asked for the same
                    shutil.rmtree(state)
        for further in RESTORE_COMMAND.findall(output):
            self.type(further)


class Drill:
    def __init__(self, fault: str, seed: int, habits: tuple[str, ...], libs: Path, programs: Path, port: int, out: Path) -> None:
        self.fault = fault
        self.programs = programs
        self.out = out
        self.draw = replace(draw(1), seed=seed, release="4.4", quorum="separate", brokers=(1, 2), dirs=1, topics=(), groups=(),
                            faults=(fault,), adopt=False, evidence="bundles", quick=True, server_logs=False,
                            habits=habits, secured=True, clients_survive=False)  # fmt: skip
        self.chance = self.draw.random("fault")
        (out / "lab").mkdir(exist_ok=True)
        self.jvm = Jvm(libs, out / "lab")
        self.lab = Cluster(self.draw, libs, self.jvm, port)
        self.lab.s["config"] |= CONFIG
        assert self.lab.security
        self.applications = Applications(self.lab, self.lab.security, out / "applications", seed)
        self.gone: Counter[str] = Counter()  # the offsets of each topic that no disk has kept
        self.known_cause = ""  # of a failure

    def unclean(self) -> None:
        lab = self.lab
        lab.stop(2)
        lab.wait_states("broker 1 alone", lambda state: state["isr"] == [1])
        time.sleep(self.chance.uniform(8, 14))
        lab.kill(1)
        lab.start(2)

        def elect() -> bool:
            waiting = [state for state in lab.states() if state["leader"] != 2]
            for state in waiting:
                lab.call("elect", check=False, topic=state["topic"], partition=state["partition"], type="unclean", timeoutMs=4000)
            return not waiting

        lab.until("new leaders", elect, TIMEOUT, 1)
        time.sleep(self.chance.uniform(15, 20))

    def power(self) -> None:
        lab = self.lab
        now = time.time()
        fencings = lab.count_fencings()
        lab.kill_at_once(lab.brokers)
        if self.draw.seed % 2 == 0:
            self.applications.kill()
        before = self.offsets_on_disks()
        for name in [replica.name for replica in lab.replica_dirs(1)]:
            least = 0 if self.draw.seed % 2 else self.chance.uniform(0.5, 3)
            for n, seconds in zip(self.chance.sample(lab.brokers, 2), (least, least + self.chance.uniform(1, 5))):
                if seconds:
                    cut_tail(Path(lab.node_dir(n), name), (now - seconds) * 1000, torn=self.chance.random() < 0.2)
        self.gone = Counter(partition.rpartition("-")[0] for partition, _ in before - self.offsets_on_disks())
        lab.until("the fencing of both brokers", lambda: lab.count_fencings() >= fencings + 2, TIMEOUT)

    def offsets_on_disks(self) -> set[tuple[str, int]]:
        return {(row["partition"], row["offset"]) for row in self.lab.list_disks(self.lab.brokers)}

    def deleted(self) -> None:
        time.sleep(self.chance.uniform(1, 6))
        self.lab.call("deleteTopic", topic="clicks")
        time.sleep(3)

    def recover(self) -> Owner:
        desk = self.out / "desk"
        desk.mkdir()
        evidence = Evidence(self.lab, self.draw, desk, self.programs / "kafsck")
        arguments = evidence.first()
        owner = Owner(self.lab, Load(self.lab, self.draw, self.out), evidence, self.draw, self.programs)
        owner.applications = self.applications
        owner.lines = {}
        owner.repeated = {}
        owner.retried = Counter()
        owner.ahead = Counter()
        try:
            owner.follow(arguments)
        except Refusal:
            missing = [row for row in owner.seen if row["type"] == "unaccounted"]
            if missing and all(was_deleted(row, Path(self.lab.log_file(row["broker"])).read_text()) for row in missing):
                self.known_cause = KNOWN_DELETION
            raise
        except RuntimeError as error:
            lagging = {f"{state['topic']}-{state['partition']}" for state in self.lab.states() if len(state["isr"]) < len(state["replicas"])}
            failed = re.findall(r"Unexpected offset in append to (\S+-repartition-\d+)\.", Path(self.lab.log_file(1)).read_text())
            if str(error) == "timeout waiting for full ISRs" and lagging and lagging <= set(failed):
                self.known_cause = KNOWN_FOLLOWER
            raise
        return owner

    def may_repeat(self, owner: Owner, name: str) -> int:
        """An application may process again what follows its stated positions, and a pipeline what it read in the time span to check."""
        span = stated_group(name, owner.desk).get("check")
        if span is None:
            return owner.ahead[name]
        return sum(span["fromMs"] - LAG_MS <= ms <= span["toMs"] for ms in self.applications.clicked_ms)

    def may_miss(self, owner: Owner, name: str, exact: bool) -> int:
        """An application may miss the offsets that it was said to skip, and what it had derived if that was left out or is gone."""
        positions = stated_group(name, owner.desk)["positions"]
        skipped: int = sum(end - start for at in positions for start, end in at.get("mayHaveSkipped", []))
        if exact:
            return skipped
        own = f"{name}-counts-repartition"
        jumped: int = sum(max(at["after"] - max(at["before"], 0), 0) for at in positions)
        ranges = [lost for line in receipt_lines(owner.desk, "partition") if line["topic"] == own for lost in line["ranges"]]
        declined: int = sum((lost["outcomes"] or {}).get("declined", 0) for lost in ranges)
        is_gone = name == "alo" and last_closing(owner.seen).get("mayHaveLostMore", False)
        return skipped + jumped + declined + (self.gone[own] if is_gone else 0)

    def judge(self, owner: Owner, settings: dict[str, str]) -> tuple[bool, str]:
        """Report whether all counts are within their bounds, and return the figures."""
        apps = self.applications
        logs = apps.read("clicks", "profiles", "lines")
        readable = Counter(value for _, value in logs["clicks"])
        # A consumer can read a click whose acknowledgement never reaches the producer.
        written = Counter({*readable, *apps.acknowledged, *apps.billed})
        lines = Counter(value for _, value in logs["lines"])
        profiles = dict(logs["profiles"])
        stale = sum(int(profiles.get(key, -1)) < int(value) for key, value in apps.profiles.items())
        figures = {
            "clicks missing": (len(written) - len(readable), self.gone["clicks"]),
            "clicks twice": (readable.total() - len(readable), owner.retried.total()),
            "profiles stale": (stale, self.gone["profiles"]),
            "lines missing": (len(set((apps.root / "source.txt").read_text().split()) - set(lines)), self.gone["lines"]),
        }
        for name, got in apps.counts().items():
            exact = name == "alo" and self.fault == "unclean" and self.draw.seed % 2 and not owner.could_not_spare
            twice = (got - pages(written + owner.retried)).total() - owner.repeated.get(name, 0)
            figures[f"{name} twice"] = (max(twice, 0), 0 if exact else self.may_repeat(owner, name))
            missed = (pages(Counter(set(readable))) - got).total()
            figures[f"{name} missed"] = (missed, self.may_miss(owner, name, bool(exact)))
        named = named_settings(owner.desk, owner.seen)
        changed = {key.split()[1] for key, value in self.lab.settings().items() if settings.get(key, value) != value}
        figures["settings changed unnamed"] = (sum(name not in named for name in changed), 0)
        text = "; ".join(f"{name} {found} (limit {limit})" for name, (found, limit) in figures.items())
        text += f"; lines twice {lines.total() - len(lines)}; repeated before the restore {owner.repeated}; settings changed {sorted(changed)}"
        harmed = sum(max(found - limit, 0) for name, (found, limit) in figures.items() if name.startswith(("clicks", "profiles", "lines")))
        text += "; an application could not be spared" * owner.could_not_spare
        text += f"; {HARMED}={harmed}" * bool(harmed)
        exceeded = [name for name, (found, limit) in figures.items() if found > limit]
        is_only_billing = self.fault == "unclean" and exceeded == [f"{BILLING} missed"]
        if is_only_billing and apps.unbilled_at_unread_offsets(readable) <= figures[exceeded[0]][1]:
            self.known_cause = KNOWN_SKIP
        return not exceeded, f"commands={len(owner.commands)}; {len(written)} clicks; {text}"

    def resume_service(self) -> None:
        apps = self.applications
        apps.start("producer", *READERS)
        apps.rest("sink/restart?includeTasks=true&onlyFailed=true", method="POST")
        time.sleep(3)
        apps.stop("producer")
        apps.catch_up(*READERS)

    def run(self) -> tuple[str, str]:
        """Return the result, as the drill names it, and its details. An exception is a failure of the lab."""
        apps = self.applications
        try:
            self.lab.up()
            apps.create()
            apps.catch_up(*READERS)
            self.lab.wait_in_sync()
            settings = self.lab.settings()
            getattr(self, self.fault)()
            wrong = "LOUD"
            try:
                owner = self.recover()
                wrong = "SILENT"
                self.resume_service()
                passed, figures = self.judge(owner, settings)
            except Exception as error:  # noqa: BLE001 (an application that does not run is the fault of the steps)
                traceback.print_exc()
                return wrong, repr(error)
            return "PASSED" if passed else wrong, figures
        finally:
            apps.kill()
            self.lab.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("fault", choices=["unclean", "power", "deleted"])
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--work", type=Path, required=True, help="the directory in which each run leaves its disks and its transcript")
    parser.add_argument("--bin", type=lambda path: Path(path).resolve(), required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=Path, required=True, help="the directory with the jars of Kafka, Streams and Connect")
    parser.add_argument("--port", type=int, default=19800, help="the first of 20 ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    failed = False
    for seed in args.seeds:
        out = (args.work / f"{args.fault}-{seed}").resolve()
        out.mkdir(parents=True)
        with open(out / "lab.txt", "w", buffering=1) as log, contextlib.redirect_stdout(log):
            try:
                drill = Drill(args.fault, seed, (), args.libs, args.bin, args.port, out)
                result, figures = drill.run()
                if drill.known_cause:
                    result, figures = "KNOWN", f"{drill.known_cause}; {figures}"
            except Exception as error:  # noqa: BLE001 (the other seeds still run)
                traceback.print_exc()
                result, figures = "LAB FAILED", repr(error)
        print(f"{result} {args.fault} {seed}: {figures}", flush=True)
        failed = failed or result not in ("PASSED", "KNOWN")
    sys.exit(failed)


if __name__ == "__main__":
    main()
