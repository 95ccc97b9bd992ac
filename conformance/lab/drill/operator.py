"""The person on call, who runs the verdict's `resume` and the `step` lines that it leads to, and reads no other prose than the restore's.

The operator knows the hosts, the paths and the release, which disks and metadata are gone, and whether the brokers are down.
Asked to choose between duplicates in a pipeline's output and missing records, the operator accepts the duplicates.
"""

import contextlib
import itertools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path

import account
from workload import Row

from .cluster import PATIENCE, Cluster
from .drawing import Draw
from .evidence import LOGS, Evidence
from .habits import Habits
from .load import Load

MAX_COMMANDS = 50
REFUSED = 4  # the exit code
TOOLS = {
    "kafka-configs.sh": "org.apache.kafka.tools.ConfigCommand",
    "kafka-consumer-groups.sh": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-features.sh": "org.apache.kafka.tools.FeatureCommand",
    "kafka-leader-election.sh": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-reassign-partitions.sh": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
    "kafka-transactions.sh": "org.apache.kafka.tools.TransactionsCommand",
}
TOOLS_BEFORE_4 = {"kafka-configs.sh": "kafka.admin.ConfigCommand"}
# A command that does not replace the list may add steps of these kinds to it. Those of an export come last, and the others next.
ADDS = {
    "abort": ("abort",),
    "reset-groups": ("reset-groups",),
    "inspect": ("manual", "setting"),
    "save": ("create-topic", "restore"),
    "close": (),
}
RESTORE_COMMAND = re.compile(r"^ +\$ ((?:kafsck-restore|kafka-\w+\.sh) .*)", re.MULTILINE)
# What kafsck txns prints for a hanging transaction, without the checks and the form for old brokers.
TXNS_COMMAND = re.compile(r"^ {4}(kafsck export .*|kafsck-restore .*|kafka-transactions.sh .* --start-offset \d+)$", re.MULTILINE)
UNFILLED = re.compile(r"\b(HOST|LOGDIR|DEVICE)\b")


class Wrong(Exception):
    """A step cannot be carried out, or it fails."""


class Endless(Wrong):
    """A command of kafsck does not end."""


class Refusal(Exception):
    """kafsck declines to go on, and says why."""


@dataclass(frozen=True)
class Step:
    kind: str
    command: str = ""
    brokers: tuple[int, ...] = ()
    continues: bool = False  # the command prints the remaining steps
    instead: tuple[str, ...] = ()
    host: int | None = None  # the node on which the command runs; None is the operator's own machine
    text: str = ""  # only for the result line
    file: str = ""  # has to be copied to the host first
    later: bool = False  # the list only names it
    needs_copies: bool = False  # the real directories are not enough

    def offer(self, flag: str) -> "Step | None":
        """Return the alternative that has a flag."""
        return next((Step("plan", command, continues=True) for command in self.instead if flag in command.split()), None)


class Operator:
    def __init__(self, lab: Cluster, load: Load, evidence: Evidence, draw: Draw, programs: Path) -> None:
        self.lab, self.load, self.evidence, self.draw = lab, load, evidence, draw
        self.desk = evidence.desk
        self.todo: list[Step] = []
        self.waiting: list[Step] = []  # settings that could not be changed while all brokers or most controllers were down
        self.commands: list[str] = []
        self.runs: Counter[tuple[str, int | None]] = Counter()  # by command and host
        self.seen: list[Row] = []  # all JSON lines that kafsck has printed
        self.resume = Step("inspect")  # as the last verdict has named it
        self.habits = Habits(draw)
        self.restores: list[tuple[int, str]] = []  # how many exports there were, and the output, for each kafsck-restore
        self.rewound = False  # the operator has chosen to move back a pipeline that kept running
        self.retired: list[str] = []  # the transactional ids that the operator has given up
        self.answered: list[tuple[Step, Step]] = []
        tools = Path(lab.root, "bin")
        tools.mkdir()
        for name, main in (TOOLS | (TOOLS_BEFORE_4 if lab.jvm.before_4 else {})).items():
            user = account.command_prefix() if name == "kafka-storage.sh" else ()  # it writes into the log directories
            (tools / name).write_text(f'#!/bin/sh\nexec {shlex.join([*user, *lab.jvm.command()])} {main} "$@"\n')
            (tools / name).chmod(0o755)
        self.env = os.environ | {"PATH": os.pathsep.join([str(programs), str(tools), os.environ["PATH"]])}

    def follow(self, arguments: str) -> None:
        """Get the verdict, and take all steps that it leads to."""
        self.resume = Step("inspect", f"kafsck {arguments}", continues=True)
        self.take([self.resume])
        self.check_started()

    def take(self, steps: list[Step]) -> None:
        self.todo = list(steps)
        while self.todo:
            step = self.choose(self.todo.pop(0))
            if len(self.commands) >= MAX_COMMANDS or self.runs[step.command, step.host] > 5:
                raise Wrong(f"the steps do not end: {step.command}")
            if step.kind == "setting" and step.command and step.command in self.commands[-2:]:
                continue  # a list on the same evidence repeats it
            if step.kind == "setting" and step.command and not self.lab.has_quorum():
                self.waiting.append(step)
                continue
            if self.evidence.incident and step.kind != "setting":  # that step says that it is urgent
                self.habits.take_minutes()
            self.prepare(step)
            if step.command:
                self.run(step)
            else:
                self.note(f"\n({step.kind} {list(step.brokers)})\n")
                self.by_hand(step)
            if step.command and step.kind != "copy" and self.habits.shows("repeats"):
                self.note("\n(repeats the command)\n")
                self.execute(self.filled_in(step), step.host)
            if self.todo and step.kind != "keep-stopped" and self.habits.shows("forgets"):
                self.note("\n(loses the terminal)\n")
                self.todo = [self.resume]
                self.waiting = []

    def check_started(self) -> None:
        """Without the metadata, nothing shows that a broker with a dead disk ever existed."""
        if stopped := [n for n in self.lab.stopped() if self.lab.has_disk(n) or "metadata" not in self.draw.faults]:
            raise Wrong(f"no step starts brokers {stopped}")

    def choose(self, step: Step) -> Step:
        """Take an alternative whose condition holds, and answer a request for evidence."""
        if "deleted" in self.draw.faults and self.draw.adopt and (adopt := step.offer("--adopt")):
            return adopt
        if step.kind == "reset-groups" and not step.command and step.instead:  # a pipeline's reset that causes duplicates
            self.rewound = True
            return replace(step, command=step.instead[0])
        if retired := step.offer("--retired-id"):
            words = shlex.split(retired.command)
            for flag, value in itertools.pairwise(words):
                if flag == "--retired-id":
                    self.load.retire_id(value)
                    self.retired.append(value)
            return retired
        if "dead" in self.draw.faults and (new_disk := step.offer("--new-disk")):
            return new_disk
        if keep_all := step.offer("--keep-limit"):
            return keep_all
        if running := step.offer("--running"):  # the question who runs
            if all(map(self.lab.alive, step.brokers)):
                return running
            if not self.lab.running():
                return step.offer("--stopped") or step
        if step.kind == "manual" and (outage := step.offer("--stopped")):  # copies of running brokers have not settled it
            self.load.stop_all()
            self.lab.shut_down([n for n in self.lab.brokers if self.lab.alive(n)])
            self.evidence.gather(self.evidence.folder)
            return outage
        if step.kind == "keep-stopped" and not self.lab.running() and (stopped := step.offer("--stopped")):
            return stopped
        down = [f"--down {n}" for n in step.brokers if not self.lab.alive(n)]
        if down and (named := step.offer("--down")):
            return replace(named, command=named.command.replace("--down ID", " ".join(down)))
        repairs_in_place = re.match(r"kafsck repair (?!plan|apply|undo)", step.command) and step.host is None
        if repairs_in_place and self.evidence.folder and (plan := step.offer("plan")):  # the inputs are copies
            return plan
        if not self.evidence.folder and (in_place := step.offer("--in-place")):
            return in_place
        return self.answer(step) if step.kind == "add-input" and not step.command else step

    def answer(self, step: Step) -> Step:
        asked = self.resume
        lab = self.lab
        if dead := [n for n in step.brokers if not lab.has_disk(n) and not any(f"--dead {n}" in command for command in self.commands[-1:] + [asked.command])]:
            return replace(asked, command=asked.command + "".join(f" --dead {n}" for n in dead))
        if self.evidence.partial:
            self.evidence.gather(self.evidence.folder)
            return asked
        if "metadata" in self.draw.faults and (rebuild := step.offer("--keep") or step.offer("--rebuild-metadata")):
            return rebuild
        if (stopped := step.offer("--stopped")) and not lab.has_quorum():
            if lab.running():  # the alternative says to stop them first
                lab.shut_down(lab.running())
                self.evidence.gather(self.evidence.folder)
            return stopped
        if self.answered.count((asked, step)) == 2:
            raise self.stuck(step)
        self.answered.append((asked, step))
        if not self.evidence.folder and self.answered.count((asked, step)) == 2:  # the real directories have not helped
            asked = replace(asked, command=re.sub(rf" {re.escape(lab.root)}/\S+", "", asked.command) + " copies" * (not self.evidence.incident))
            self.evidence.folder = "copies"
        self.evidence.gather(self.evidence.folder, snapshot=True)
        return asked

    def stuck(self, step: Step) -> Exception:
        """A list that stops short of the recovery is a refusal. In any other list, every step must be possible."""
        goes_on = any(later.kind in ("repair", "start", "restore", "restart-clients", "close") for later in self.todo)
        return (Wrong if goes_on else Refusal)(f"the step {step.kind} cannot be carried out: {step.text}")

    def prepare(self, step: Step) -> None:
        executes = step.command.startswith("kafsck-restore ") and "--execute" in step.command
        stops_cluster = step.kind == "stop" and set(step.brokers or self.lab.brokers) >= set(self.lab.running())
        if step.kind == "reset-groups" or executes and self.restores and re.search(r"\b[Ss]top\b", self.restores[-1][1]):
            self.load.stop_groups()
        elif step.kind in ("restart-clients", "create-topic") or stops_cluster:
            self.load.stop_all()
        elif step.kind == "keep" and "--down" in step.command:  # the step says to make sure of that
            self.lab.shut_down([n for n in step.brokers if self.lab.alive(n)])
        elif step.kind == "elect" and self.lab.running():  # instead of repeating it until the stopped leaders are fenced
            self.lab.within(20, lambda: all(state["leader"] in (-1, *self.lab.running()) for state in self.lab.states()))
        elif step.kind == "format" or step.kind == "repair" and step.host is not None:  # a new disk has empty log directories
            for log_dir in self.lab.log_dirs(step.host or step.brokers[0]):
                account.make_dir(Path(log_dir))
        if step.file:
            shutil.copy(self.desk / step.file.replace("broker-N", f"broker-{step.host}"), self.folder_on(step.host))
        if "--rebuild-metadata" in step.command:
            self.lab.use_kraft()

    def by_hand(self, step: Step) -> None:
        if step.kind == "start-controller":
            self.lab.controllers_only = set(step.brokers)
            for n in step.brokers:
                self.lab.start(n)
        elif step.kind == "start":
            if changing := self.lab.controllers_only & set(step.brokers):
                self.lab.shut_down(sorted(changing))
                self.lab.controllers_only -= changing
            controllers = [n for n in self.lab.separate_controllers() if f"controller {n} is down" in step.text]
            self.start([n for n in {*controllers, *(step.brokers or self.lab.brokers)} if not self.lab.alive(n)])
            self.todo[:0], self.waiting = self.waiting, []
        elif step.kind == "stop":
            self.lab.shut_down(step.brokers or self.lab.brokers)
        elif step.kind == "copy":
            if any("OLD-COPIES" in later.command for later in self.todo) and not (self.desk / "OLD-COPIES").exists():
                self.evidence.gather("OLD-COPIES")
            else:
                users = itertools.takewhile(lambda later: later.kind != "copy", self.todo)
                insists = self.evidence.incident and step.needs_copies
                folder = self.evidence.folder or "copies" * bool(insists)
                named = re.findall(r"NEW(?:ER)?-COPIES", " ".join(later.command for later in users))
                self.evidence.gather(named[-1] if named else folder)
        # The lab writes server.properties at each start, and the judge starts the clients.
        elif step.kind not in ("keep-stopped", "keep", "format", "setting", "undo-setting", "restart-clients"):
            raise self.stuck(step)

    def start(self, nodes: list[int]) -> None:
        """After the last start, wait for full ISRs. After an earlier one, wait for leaders unless a step elects them."""
        lab, later = self.lab, [step.kind for step in self.todo if step.kind in ("start", "elect")]
        for n in sorted(nodes, reverse=True):  # a separate controller has the highest id
            lab.start(n)
        if lab.within(PATIENCE, lab.serves) and lab.security and "metadata" in self.draw.faults:
            lab.security.grant()  # as a super user would
        if not later:
            lab.wait_in_sync()
        elif later[0] == "start":
            lab.within(20, lambda: all(state["leader"] in lab.running() for state in lab.states()))

    def run(self, step: Step) -> None:
        self.commands.append(step.command)
        self.runs[step.command, step.host] += 1
        if step.kind == "copy" and step.host is not None and "LOGDIR/" in step.command:
            self.save_deleted(step, step.host)
            return
        if step.kind == "abort" and step.command.startswith("kafsck txns "):
            self.follow_txns(step)
            return
        prints_steps = step.command.startswith("kafsck ") and (step.continues or step.kind in ADDS)
        prints_steps = prints_steps and not {"--json", "--quiet"} & set(step.command.split())
        code, output = self.execute(self.filled_in(step) + " --json" * prints_steps, step.host)
        for _ in range(3 if step.kind == "elect" and not prints_steps else 0):  # it fails until the brokers have registered
            code, output = self.execute(self.filled_in(step), step.host) if code else (code, output)
        if step.kind == "abort" and "Could not find any open transactions" in output:  # the step says to go on then
            return
        printed = [json.loads(line) for line in output.splitlines() if line.startswith('{"type":')]
        self.seen += printed
        for row in printed:
            if row["type"] == "verdict" and row["resume"] and step.host is None:
                self.resume = replace(self.resume, command=row["resume"])
        if step.command.startswith("kafsck-restore "):
            self.restores.append((len(list(self.desk.glob("*/*.jsonl"))), output))
        steps = steps_in(printed, step.host, self.lab.brokers)
        restores = step.command.startswith("kafsck-restore ") and ("--execute" in step.command or code != 0)
        if restores and self.follow_restore(self.filled_in(step), code, output, step.host):
            return
        if step.kind in ("save", "repair") and not steps and re.search("nothing was (written|changed)", output):
            code = REFUSED  # such as for a lack of space
        if code == REFUSED and step.kind == "repair" and step.host is not None and not steps:  # a patch lists its steps only as JSON
            printed = [json.loads(line) for line in self.execute(self.filled_in(step) + " --json", step.host)[1].splitlines() if line.startswith("{")]
            if steps := steps_in(printed, step.host, self.lab.brokers):
                self.todo[:0] = steps
                return
        if code == REFUSED and not (steps and step.continues):
            causes = [line["message"] for line in printed if line["type"] == "error"]
            raise Refusal(f"{step.command}: {' '.join(causes) or output[-300:]}")
        if step.kind == "close" and code and steps and all(later.kind != "close" for later in self.todo):  # the last check has found more to do
            self.todo = [other for other in self.todo if not other.later]
            if self.todo:  # first take the steps that an export has added, and then check new copies
                self.todo += [Step("copy"), step]
                return
            step = replace(step, continues=True)
        elif code != REFUSED and code not in self.exit_codes(step):
            raise Wrong(f"exit code {code} from {step.command}")
        if step.continues:
            self.todo = steps
        else:
            added = [s for s in steps if s.kind in ADDS.get(step.kind, ()) and s.command != step.command and (s.command or s.kind == "reset-groups" and s.instead)]
            added = [s for s in added if s.kind != "create-topic" or all(s.command != other.command for other in self.todo)]
            self.todo = self.todo + added if step.kind == "save" else added + self.todo
        if folder := re.search(r"--keep (\S+)", step.command):
            self.evidence.kept_in(folder[1])
        self.bring_back(step)
        time.sleep(2 * (step.kind == "create-topic"))  # no person types faster than the brokers learn of a topic

    def exit_codes(self, step: Step) -> range:
        """Findings are no failure, except in the check that closes the incident."""
        closes = step.kind == "close" and not any(later.kind == "close" for later in self.todo)
        if not step.command.startswith("kafsck ") or closes or "| sh" in step.command:
            return range(1)
        return range(2 if " repair apply " in step.command else 4)  # an apply ends with 1 if it leaves actions out

    def has_closed(self) -> bool:
        """Report whether the last closing check has closed the incident."""
        return next((row["closed"] for row in reversed(self.seen) if row["type"] == "closing"), False)

    def chose_duplicates(self) -> bool:
        return self.rewound or any("--duplicates allow" in command for command in self.commands)

    def follow_restore(self, ran: str, code: int, output: str, host: int | None) -> bool:
        """kafsck-restore prints its steps only as text. Take their commands next, and report whether there are any."""
        commands = [command for command in RESTORE_COMMAND.findall(output) if not re.search("--duplicates avoid|--spare", command)]
        if code == REFUSED and all(set(command.split()) <= set(ran.split()) for command in commands):  # a repetition removes no obstacle
            return False
        kinds = {"--reset-groups": "reset-groups", "kafka-topics.sh": "create-topic", "": "restore"}
        self.todo[:0] = [Step(next(kinds[word] for word in kinds if word in command), command, host=host) for command in commands]
        return bool(commands)

    def follow_txns(self, step: Step) -> None:
        """kafsck txns prints its commands only as text. Take them next."""
        code, output = self.execute(self.filled_in(step), step.host)
        if code not in self.exit_codes(step):
            raise Wrong(f"exit code {code} from {step.command}")
        kinds = {"kafsck": "keep", "kafsck-restore": "restore", "kafka-transactions.sh": "abort"}
        self.todo[:0] = [Step(kinds[command.split()[0]], command) for command in TXNS_COMMAND.findall(output) if command not in self.commands]

    def save_deleted(self, step: Step, host: int) -> None:
        """Run the command that saves the directories of deleted topics, once for each log directory that has some."""
        (self.desk / "OLD-COPIES").mkdir(exist_ok=True)
        for number, log_dir in enumerate(self.lab.log_dirs(host)):
            command = step.command.replace("LOGDIR", log_dir).replace("SAVED", f"SAVED-{number}")
            bundle = self.desk / "OLD-COPIES" / f"broker-{host}-{number}.kafsck"
            if any(Path(log_dir).glob("*-delete")) and self.execute(command.replace("NEW.kafsck", str(bundle)), host)[0]:
                raise Wrong(f"it failed on broker {host}: {step.command}")

    def bring_back(self, step: Step) -> None:
        """Put a new bundle beside the others or in the place of its node's, and a rescued copy in the place of its log directory."""
        folder = self.folder_on(step.host)
        for bundle in folder.glob("*.kafsck") if self.evidence.folder else []:
            name = bundle.name.replace("NEW", self.lab.copy_name(step.host or 0))
            if name.endswith(".new.kafsck"):
                self.evidence.drop_bundles(name.partition(".")[0])
            bundle.replace(self.desk / self.evidence.folder / name)
        if (folder / "NEW-DIR").exists() and self.lab.failing_dir:  # a repeated step finds the disk replaced
            self.lab.replace_failing_dir(folder / "NEW-DIR")

    def filled_in(self, step: Step) -> str:
        lab, text = self.lab, step.command
        if step.host is not None:
            others = [log_dir for log_dir in lab.log_dirs(step.host) if log_dir not in text]
            text = re.sub(r"LOGDIR(\.\.\.)?", " ".join(others), text).replace("broker-N", f"broker-{step.host}")
            text = text.replace(" server.properties", " " + lab.write_config(step.host))
        elif text.startswith("kafsck txns "):  # it cannot read bundles
            text = text.replace("LOGDIR...", " ".join(log_dir for n in lab.brokers if lab.has_disk(n) for log_dir in lab.log_dirs(n)))
        text = text.replace("--kafka RELEASE", f"--kafka {self.draw.release}")
        if " METADATA" in text:  # a combined node's directory would bring its partitions too
            node = Path(lab.node_dir(min(lab.voters())))
            text = text.replace(" METADATA", f" {next(node.rglob('__cluster_metadata-0'), node)}")
        if "OTHER_DISK" in text:
            (self.folder_on(step.host) / "OTHER_DISK").mkdir(exist_ok=True)
        if LOGS in text.split():
            self.evidence.copy_logs()
        if "HOST:9092" in text and not lab.running():
            raise Wrong(f"no broker is up for {text}")
        text = text.replace("--controller ID", " ".join(f"--controller {n}" for n in lab.voters())).replace("HOST:9092", lab.address())
        text = text.replace("MIN-ISR", str(lab.s["config"].get("min.insync.replicas", 1)))
        if UNFILLED.search(text):
            raise Wrong(f"the operator cannot fill in {text}")
        return text

    def folder_on(self, host: int | None) -> Path:
        """Each node has its own working directory. The links stand for copying folders between the machines."""
        if host is None:
            return self.desk
        folder = self.desk / f"on-{host}"
        folder.mkdir(exist_ok=True)
        for shared in self.desk.iterdir():
            is_copied = shared.is_dir() and not shared.name.startswith("on-") or shared.name == "client.properties"
            if is_copied and not os.path.lexists(folder / shared.name):
                (folder / shared.name).symlink_to(f"../{shared.name}")
        return folder

    def execute(self, text: str, host: int | None = None) -> tuple[int, str]:
        """Return the exit code and the output. The transcript gets the steps and all that is not JSON."""
        folder = self.folder_on(host)
        self.lab.say("$", text[:200])
        process = subprocess.Popen(text, shell=True, cwd=folder, env=self.env, text=True, errors="replace", start_new_session=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)  # fmt: skip
        try:
            output = "".join(process.communicate(timeout=2 * PATIENCE))
        except subprocess.TimeoutExpired as error:
            if not text.startswith("kafsck"):
                raise
            self.note(f"\n[{folder.name}] $ {text}\n[no end]\n")
            raise Endless(f"no end within {2 * PATIENCE} s: {text}") from error
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        shown = [line for line in output.splitlines() if not re.match(r'{"type":"(?!step"|error")', line)]
        self.note("\n".join([f"\n[{folder.name}] $ {text}", *shown, f"[exit {process.returncode}]\n"]))
        return process.returncode, output

    def note(self, text: str) -> None:
        with open(self.desk.parent / "transcript.txt", "a") as transcript:
            transcript.write(text)


def steps_in(printed: list[Row], host: int | None, brokers: list[int]) -> list[Step]:
    """Return the steps that a command on host has printed. One for several brokers becomes one for each."""
    steps = []
    for row in printed:
        if row["type"] == "step":
            instead = tuple(alternative["command"] for alternative in row["instead"])
            step = Step(row["kind"], row["command"] or "", tuple(row["brokers"]), row["continues"], instead, host, row["text"], row.get("file", ""))
            evidence = row.get("evidence", {})
            step = replace(step, later=row.get("later", False), needs_copies="folder" in evidence and "unlessOriginals" not in evidence)
            hosts = (step.brokers or tuple(brokers)) if row["onBroker"] else (host,)
            steps += [replace(step, host=n, continues=step.continues and len(hosts) == 1) for n in hosts]
    return steps
