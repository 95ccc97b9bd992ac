"""A person takes one incident to its postmortem with kafsck recover. This counts the actions, and keeps what kafsck said."""

import json
import re
import shlex
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from workload import Row

from .cluster import PATIENCE, Clients, DefaultCluster
from .hosts import Hosts
from .terminal import Terminal

MAX_ACTIONS = 60
CONFIRM = r"(?s)(Apply this repair|Do this on the running cluster|write the receipts).*?\[y/N\]"
OTHER_QUESTION = r"Is that done\?|Type a number|Include a|Copy kafsck"
START = "kafsck is watching"
RESTORED = r"(?s)RESTORED .*?Receipts?:"
# With interruptions, the connections are cut or the command is killed when each of these first shows.
CUTS = ("collecting, ", "fetching records, ", "repairing, ", r"sent [1-9][\d,]* of")
KILLS = ("Collected evidence", "Kept the evidence", "Saved the newest", "PLAN ", "Repaired and", "The nodes are up", "Saved the records",
         "DRY RUN", r"sent [1-9][\d,]* of \d", r"\.receipt", r"[\r\n]CLOSED")  # fmt: skip


@dataclass
class Answers:
    verdict: str
    first: list[Row]  # the JSON lines of the first verdict
    later: list[Row]  # those of the closed folder
    actions: list[str]
    interruptions: list[str]
    requests: int  # the most that a node got before the start
    files: list[str]  # of the incident's folder
    postmortem: str


class Person:
    """Every command, every answer, and every start or stop of a group of processes is an action."""

    def __init__(self, lab: DefaultCluster, clients: Clients, hosts: Hosts, interrupts: bool) -> None:
        self.lab = lab
        self.clients = clients
        self.hosts = hosts
        self.pending = [*CUTS, *KILLS] * interrupts
        self.interruptions: list[str] = []
        self.actions: list[str] = []
        self.screens = ""
        self.logins = hosts.logins()
        self.requests = 0

    def act(self, action: str) -> None:
        self.lab.say("action:", action)
        self.actions.append(action)
        if len(self.actions) > MAX_ACTIONS:
            raise RuntimeError(f"the actions do not end: {self.actions}")

    def finish(self, command: list[str], desk: Path) -> None:
        """Run the command, and repeat it after each interruption."""
        while True:
            self.act("run the command")
            interruptions = len(self.interruptions)
            terminal = Terminal(command, desk)
            try:
                self.attend(terminal)
            finally:
                terminal.close()
                self.screens += terminal.screen()
                with open(desk.parent / "transcript.txt", "a") as transcript:
                    transcript.write(f"\n$ {shlex.join(command)}\n{terminal.screen()}\n[exit {terminal.process.returncode}]\n")
            if terminal.process.returncode == 0:
                return
            if len(self.interruptions) == interruptions:
                raise RuntimeError(f"exit code {terminal.process.returncode}: {terminal.screen()[-2000:]}")

    def attend(self, terminal: Terminal) -> None:
        while seen := terminal.expect([CONFIRM, OTHER_QUESTION, START, RESTORED, *self.pending], 3 * PATIENCE):
            if seen == CONFIRM:
                self.confirm(terminal)
            elif seen == START:
                self.start_nodes()
            elif seen == RESTORED:
                self.resume_work(terminal)
            elif seen == OTHER_QUESTION:
                raise RuntimeError(f"an unexpected question: {terminal.screen()[-2000:]}")
            else:
                self.pending.remove(seen)
                self.interruptions.append(seen)
                if seen in KILLS:
                    return
                terminal.kill_children()

    def confirm(self, terminal: Terminal) -> None:
        since_last_answer = terminal.screen().split("[y/N]")[-2]
        if self.clients.running and re.search(r"stop\s+all\s+its\s+instances", since_last_answer):
            self.act("stop the applications")
            self.clients.stop_groups()
        self.act("answer y")
        terminal.type("y")

    def start_nodes(self) -> None:
        self.requests = max(count - self.logins[n] for n, count in self.hosts.logins().items())
        self.act("start the nodes")
        for n in sorted(self.lab.all_ids(), reverse=True):  # the controller has the highest id
            if not self.lab.alive(n):
                self.lab.start(n)

    def resume_work(self, terminal: Terminal) -> None:
        """Hold the command meanwhile, so that its closing check meets a cluster that has moved on."""
        terminal.process.send_signal(signal.SIGSTOP)
        running = set(self.clients.running)
        self.clients.start_all()
        if self.clients.running != running:
            self.act("start the applications")
        self.clients.write(10, 5)
        terminal.process.send_signal(signal.SIGCONT)


def recover(person: Person, desk: Path, kafsck: Path) -> Answers:
    earlier = [f"--known={path}" for path in desk.glob("incident-?")]
    folder = desk / f"incident-{len(earlier) + 1}"
    via = shlex.join(["ssh", "-F", str(person.hosts.config)]) + " {}"
    brokers = person.lab.bootstrap(person.lab.brokers)
    person.finish([str(kafsck), "recover", folder.name, "--nodes", str(person.hosts.nodes_file), "--via", via, "--bootstrap-server", brokers], desk)

    def ask(*arguments: object) -> list[Row]:
        """The judge needs as JSON what the screen has shown as text. Away from the desk, the new folder does not count as known."""
        output = subprocess.run([kafsck, *map(str, arguments)], cwd=desk.parent, capture_output=True, text=True, check=False).stdout
        return [json.loads(line) for line in output.splitlines() if line.startswith("{")]

    postmortem = folder.with_suffix(".md")
    ask("report", folder, "--out", postmortem)
    return Answers(
        verdict=person.screens,
        first=ask("--json", *earlier, *folder.glob("evidence-1/broker-?.kafsck")),
        later=ask("--json", folder),
        actions=person.actions,
        interruptions=person.interruptions,
        requests=person.requests,
        files=[str(path.relative_to(folder)) for path in folder.rglob("*")],
        postmortem=postmortem.read_text(),
    )
