"""Let Kafka act first in four incidents, recover from each with kafsck recover alone, and judge what it said."""

import argparse
import random
import re
import shlex
import shutil
import signal
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from drill.cluster import Cluster
from jvm import Jvm
from workload import Row

from .__main__ import absolute
from .cluster import DRAW, PATIENCE, PLAIN, TOPICS, Clients, DefaultCluster
from .faults import UNFLUSHED_SECONDS, drop_pages
from .hosts import Hosts
from .judge import CLOCK_MS, LASTING, Result, none, of_type, spans_in
from .recovery import CONFIRM, START, Answers, Person, recover
from .terminal import Terminal

TWO_REPLICAS = ("clicks", "ledger")  # only these can be elected uncleanly while the quorum stands
VICTIM = 2
CHOICE = "Type a number"
CHORE = r"Is that done\?"
UNEXPECTED = r"Include a|Copy kafsck|Go on without|Check again"
COUNTED_SHARE = 0.9  # of the records that an election loses, which the server logs must prove
BOOT_SECONDS = 6  # a shorter pause of the quorum looks like a change of its leader


class CombinedCluster(DefaultCluster):
    def __init__(self, libs: Path, jvm: Jvm, port: int) -> None:
        Cluster.__init__(self, replace(DRAW, quorum="combined", dirs=2), libs, jvm, port)
        self.s["heap"] = "1g"

    def wait_in_sync(self) -> None:
        self.until("full ISRs", lambda: all(len(state["isr"]) == len(state["replicas"]) for state in self.states()), PATIENCE, 2)


class MixedClients(Clients):
    def create_topics(self) -> None:
        for name, topic in TOPICS.items():
            replicas = 2 if name in TWO_REPLICAS else 3
            assignment = {str(p): [(p + i) % 3 + 1 for i in range(replicas)] for p in range(topic.partitions)}
            self.lab.call("create", topic=name, assignment=assignment, configs=topic.configs, timeoutMs=60000)

    def commits_again(self) -> bool:
        """Restart all clients with their old transactional id, and wait for a commit."""
        self.stop_all()
        self.start_all()
        return self.commits_within(90)


@dataclass
class Fault:
    crashed_ms: float = 0
    is_election: bool = False
    is_disk: bool = False


def replace_disk(lab: CombinedCluster, has_metadata: bool) -> Fault:
    lab.stop(VICTIM)
    disk = next(path for path in map(Path, lab.log_dirs(VICTIM)) if (path / "__cluster_metadata-0").exists() == has_metadata)
    for entry in disk.iterdir():
        if entry.is_dir():
            shutil.rmtree(entry)
        else:
            entry.unlink()
    return Fault(is_disk=True)


def start_after_power_cut(lab: CombinedCluster, clients: Clients, rng: random.Random) -> Fault:
    """The coordinators lose most, so that the partitions have later producer epochs. The clients keep running."""
    clients.write(10, UNFLUSHED_SECONDS)
    now = time.time()
    lab.kill_at_once(lab.all_ids())
    for replica in (replica for n in lab.brokers for replica in lab.replica_dirs(n)):
        seconds = UNFLUSHED_SECONDS if replica.name.startswith("__transaction_state") else rng.uniform(0, UNFLUSHED_SECONDS)
        drop_pages(max(replica.glob("*.log")), (now - seconds) * 1000)
    time.sleep(BOOT_SECONDS)
    for n in lab.all_ids():
        lab.start(n)
    lab.ready(timeout=PATIENCE)
    lab.wait_in_sync()
    time.sleep(20)
    return Fault(crashed_ms=now * 1000)


def truncate_after_election(lab: CombinedCluster, clients: Clients) -> Fault:
    """Broker 3 misses some records and takes over from broker 1, which then returns."""
    lab.stop(3)
    clients.write(10, 15)
    time.sleep(6)  # the high watermarks are written every five seconds
    lab.kill_at_once([1])
    lab.start(3)

    def leaderless() -> list[Row]:
        return [state for state in lab.states() if state["leader"] == -1]

    lab.until("partitions without leaders", lambda: bool(leaderless()), PATIENCE, 2)
    time.sleep(5)
    for state in leaderless():
        lab.retry("elect", topic=state["topic"], partition=state["partition"], type="unclean")
    lab.until("new leaders", lambda: not leaderless(), PATIENCE, 2)
    lab.start(1)
    lab.wait_in_sync()
    time.sleep(65)  # until the broker has removed the truncated segments
    return Fault(is_election=True)


class LatePerson(Person):
    """Also formats a disk, and stops the brokers for a blocked producer, when kafsck says so."""

    def attend(self, terminal: Terminal) -> None:
        read = 0
        while seen := terminal.expect([CONFIRM, CHOICE, CHORE, START, UNEXPECTED], PATIENCE):
            screen = terminal.screen()
            text = " ".join(screen[read:].split())
            read = len(screen)
            if seen == CONFIRM:
                self.confirm(terminal)
            elif seen == START:
                self.format_as_printed(text)
                self.start_nodes()
            elif seen == CHOICE and "If the disk is new" in text:
                self.act("say that the disk is new")
                terminal.type("1")
            elif seen != UNEXPECTED and (stop := re.search(r"Stop brokers? ([\d, and]+)", text)):
                self.act("stop the brokers")
                self.stop_nodes([int(n) for n in re.findall(r"\d+", stop[1])])
                terminal.type("y")
            else:
                raise RuntimeError(f"an unexpected question: {text[-2000:]}")

    def format_as_printed(self, text: str) -> None:
        if command := re.search(r"kafka-storage.sh format --cluster-id=(\S+) --config server.properties((?: --\S+)+)", text):
            assert command[1] == self.lab.s["cluster"], text
            self.act("format the disk")
            self.lab.format_node(VICTIM, *shlex.split(command[2]))

    def stop_nodes(self, nodes: list[int]) -> None:
        """A combined node that has lost its quorum waits five minutes for a controlled shutdown, so the last is killed."""
        for n in nodes:
            if sum(map(self.lab.alive, self.lab.all_ids())) > 1:
                self.lab.stop(n)
            else:
                self.lab.kill(n)


def judge(fault: Fault, answers: Answers, missing: list[Row], has_prestart: bool) -> Iterator[Result]:
    closing = of_type(answers.later, "closing")[-1]
    yield Result(closing["closed"], f"closed after {len(answers.actions)} actions: {', '.join(answers.actions)}")
    stated = closing["lostForGood"]["committed"]["userRecords"]
    screens = re.sub(r"(?m)^KNOWN .*", "", answers.verdict)  # that line counts the losses of earlier incidents
    counted = [int(n.replace(",", "")) for n in re.findall(r"at least ([\d,]+) committed records", " ".join(screens.split()))]
    restored = closing["restored"] if has_prestart else 0  # the screens before the restore count those as lost too
    is_lower_bound = stated <= len(missing) and max(counted, default=0) <= len(missing) + restored
    yield Result(is_lower_bound, f"at least {stated} lost, and {counted} on the screens; {len(missing)} are missing, and {restored} restored")
    if fault.is_disk:
        yield Result(not missing and "Nothing is lost" in answers.verdict, "nothing is lost, and kafsck says so")
        yield Result("was replaced" in answers.postmortem, "the postmortem names the disk")
        return
    if fault.is_election:
        plain = sum(row["topic"] in PLAIN for row in missing)
        yield Result(0 < COUNTED_SHARE * plain <= stated, f"the server logs prove {stated} of {plain} plain records")
    else:
        crash = of_type(answers.first, "verdict")[0]["crashes"][0]
        early = fault.crashed_ms - crash["fromTimeMs"]
        yield Result(-CLOCK_MS <= early <= 5 * CLOCK_MS and fault.crashed_ms <= crash["toTimeMs"], f"the last sign of life is {early:.0f} ms before the crash")
        # The moment of the crash decides whether the producer is blocked. One that kafsck has missed does not commit again.
        is_named = "cannot commit" in " ".join(answers.verdict.split())
        yield Result(is_named == ("stop the brokers" in answers.actions), "a producer is named as blocked exactly if the brokers are stopped for it")
    yield Result(("No disk had them" in answers.postmortem) == has_prestart, "the postmortem says that no disk had the records only if prestart has shown that")
    spans = spans_in(answers.postmortem)
    written = (row["timestamp"] for row in missing if row["topic"] in PLAIN)
    yield none("lost records were written outside the postmortem's times", (at for at in written if not any(a - CLOCK_MS <= at <= b for a, b in spans)))


def run_incident(cause: Callable[[], Fault], person: LatePerson, clients: MixedClients, args: argparse.Namespace) -> Iterator[Result]:
    first = len(clients.acks.rows())
    time.sleep(10)  # a page can begin before the records that are cut
    fault = cause()
    answers = recover(person, args.out / "desk", args.bin / "kafsck")
    yield Result(clients.commits_again(), "the transactional producer commits again")
    committed = {None} | {row["transaction"] for row in clients.transactions.rows() if row["outcome"] == "committed"}
    promised = [row for row in clients.acks.rows()[first:] if row["transaction"] in committed]
    clients.stop_all()
    readable = {row["id"] for row in clients.read()}
    # Retention and compaction remove records too, so of those topics only the reused offsets show a loss.
    newest = {(row["topic"], row["partition"], row["offset"]): row["id"] for row in clients.acks.rows()}
    missing = [
        row
        for row in promised
        if (row["id"] not in readable if row["topic"] in LASTING else newest[row["topic"], row["partition"], row["offset"]] != row["id"])
    ]
    yield from judge(fault, answers, missing, args.prestart)


def run(lab: CombinedCluster, hosts: Hosts, args: argparse.Namespace) -> bool:
    hosts.start(args.bin / "kafsck", args.port + 20)
    lab.up()
    if args.prestart:
        lab.prestart = args.bin / "kafsck"
    clients = MixedClients(lab, args.out)
    clients.create_topics()
    clients.start_all()
    clients.write(args.megabytes, 30)
    lab.say("MB on the brokers:", *(round(lab.megabytes(n)) for n in lab.brokers))
    causes: dict[str, Callable[[], Fault]] = {
        "data-disk": lambda: replace_disk(lab, False),
        "metadata-disk": lambda: replace_disk(lab, True),
        "self-start": lambda: start_after_power_cut(lab, clients, random.Random(args.seed)),
        "truncated": lambda: truncate_after_election(lab, clients),
    }
    passed = True
    for name in args.incidents:
        clients.start_all()
        lab.wait_in_sync()
        for result in run_incident(causes[name], LatePerson(lab, clients, hosts, False), clients, args):
            print("ok  " if result.holds else "FAIL", f"{name}: {result.text}", flush=True)
            passed = passed and result.holds
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m production.arrival", description=__doc__)
    parser.add_argument("out", type=absolute, help="a new directory for the nodes, the operator's files and the transcript")
    parser.add_argument("--bin", type=absolute, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=absolute, required=True, help="the directory with the jars of Kafka 4.4")
    parser.add_argument("--megabytes", type=int, default=160, help="written before the first incident (default: 160)")
    incidents = ["data-disk", "metadata-disk", "self-start", "truncated"]
    parser.add_argument("--incidents", nargs="+", choices=incidents, default=incidents)
    parser.add_argument("--prestart", action="store_true", help="run kafsck prestart --repair before each start")
    parser.add_argument("--seed", type=int, default=1, help="of the pages that the power cut loses")
    parser.add_argument("--port", type=int, default=21100, help="the first of 24 loopback ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    for name in "lab", "desk":
        (args.out / name).mkdir(parents=True)
    jvm = Jvm(args.libs, args.out / "lab")
    lab = CombinedCluster(args.libs, jvm, args.port)
    hosts = Hosts(lab, args.out / "hosts")
    try:
        passed = run(lab, hosts, args)
    finally:
        hosts.close()
        lab.close()
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
