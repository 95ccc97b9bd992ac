"""Cause an unclean election and then a power cut, after which the nodes restart by themselves with kafsck prestart.

The clients keep running. The operator comes once Kafka has removed its .deleted files, and uses kafsck recover.
"""

import argparse
import json
import random
import re
import shlex
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import account
from drill.judge import json_lines, sequence, with_commit
from jvm import Jvm
from workload import Row, partition_of, read_rows

from .__main__ import absolute
from .cluster import PATIENCE, Clients, DefaultCluster
from .faults import Truth, cut_power, elect_uncleanly
from .judge import LASTING, Result, none, of_type
from .recovery import CONFIRM, OTHER_QUESTION, START
from .terminal import Terminal

MAX_ACTIONS = 3
# Whether a group needs a reset, or a producer is blocked, depends on the moment of the crash. No tool can spare these actions then.
FOR_APPLICATIONS = ("stop the applications", "start the applications", "give the producer a new id")
STARTED = "Kafka Server started"


def list_ledger(lab: DefaultCluster, nodes: list[int]) -> list[Row]:
    out = Path(lab.root, "ledger.jsonl")
    dirs = [{"node": n, "path": str(path)} for n in nodes for path in lab.replica_dirs(n) if path.name.startswith("ledger-")]
    lab.call("disk", out=str(out), dirs=dirs)
    return read_rows(out)


def restart(lab: DefaultCluster) -> None:
    """Start the nodes that are down. The first broker crashes as soon as it serves, twice."""
    looping = lab.stopped()[0]
    starts = Path(lab.log_file(looping)).read_text().count(STARTED)
    for n in sorted(lab.all_ids(), reverse=True):  # the controller has the highest id
        if not lab.alive(n):
            lab.start(n)
    for count in starts + 1, starts + 2:
        lab.wait_log(looping, STARTED, PATIENCE, count)
        time.sleep(3)  # for its truncation
        lab.kill(looping)
        lab.start(looping)
    lab.wait_log(looping, STARTED, PATIENCE, starts + 3)
    lab.wait_in_sync()
    deleted = list(Path(lab.root).glob("node*/*/*.deleted"))  # retention and compaction keep adding others
    lab.until("the removal of the .deleted files", lambda: not any(map(Path.exists, deleted)), PATIENCE, 2)


def recover(lab: DefaultCluster, clients: Clients, folder: Path, kafsck: Path) -> list[str]:
    """Return the operator's actions. On each node, kafsck runs as that node's user."""
    desk = folder.parent
    (desk / "nodes.txt").write_text("".join(f"kafka-{n} {shlex.join(lab.log_dirs(n))}\n" for n in lab.all_ids()))
    users = "".join(f'kafka-{n}) exec {shlex.join(account.command_prefix(lab.user(n)))} sh -c "$2" ;;\n' for n in lab.all_ids())
    (desk / "on").write_text(f'PATH={shlex.quote(str(kafsck.parent))}:$PATH\ncase $1 in\n{users}esac\n')
    via = shlex.join(["sh", str(desk / "on")]) + " {}"
    command = [str(kafsck), "recover", folder.name, "--nodes", "nodes.txt", "--via", via, "--bootstrap-server", lab.bootstrap()]
    actions = ["run the command"]
    terminal = Terminal(command, desk)
    try:
        read = 0
        while seen := terminal.expect([CONFIRM, OTHER_QUESTION, START], 3 * PATIENCE):
            text = " ".join(terminal.screen()[read:].split())
            read = len(terminal.screen())
            if seen == CONFIRM:
                if "stop all its instances" in text and clients.running >= set(clients.reads):
                    actions.append("stop the applications")
                    clients.stop_groups()
                actions.append("answer y")
                terminal.type("y")
            elif choice := re.search(r"\[(\d)\][^\[]* --retired-id ", text):
                assert not clients.commits_within(15), "kafsck calls a producer blocked that still commits"
                actions.append("give the producer a new id")
                clients.replace_ledger_id()
                terminal.type(choice[1])
            elif aborts := re.findall(r"Abort the transaction in (\S+) at offset (\d+)", text):
                # Evidence from before the restore still has what that has aborted. The step says to go on if none is open.
                stable = {partition_of(state): state["stable"] for state in lab.states(offsets=True)}
                assert all(stable[partition] > int(offset) for partition, offset in aborts), f"the restore has left {aborts} open"
                actions.append("find no transaction to abort")
                terminal.type("y")
            else:
                break
    finally:
        terminal.close()
        with open(desk.parent / "transcript.txt", "a") as transcript:
            transcript.write(f"\n$ {shlex.join(command)}\n{terminal.screen()}\n[exit {terminal.process.returncode}]\n")
    return actions + ["start the applications"] * ("stop the applications" in actions)


def judge(truth: Truth, disks: list[Row], clients: Clients, readable: list[Row], closing: Row) -> Iterator[Result]:
    """disks lists the transactional topic as it was at the first start."""
    outcomes = {row["transaction"]: row["outcome"] for row in clients.transactions.rows()} | {None: "committed"}
    promised = [row for row in truth.acks if outcomes.get(row["transaction"]) == "committed"]
    held = [row for row in promised if row["offset"] < truth.longest[partition_of(row)]]
    marked = with_commit(disks)
    proved = {None} | {row["transaction"] for row in truth.acks if row["id"] in marked}
    times = Counter(row["id"] for row in readable)
    due = [row for row in held if row["topic"] in LASTING and row["transaction"] in proved]
    yield none(f"of {len(due)} records that a disk had are not readable exactly once", (row["id"] for row in due if times[row["id"]] != 1))
    offsets = {row["id"]: row["offset"] for row in readable}
    moved = sum(offsets.get(row["id"], row["offset"]) != row["offset"] for row in due)
    yield Result(0 < moved <= closing["restored"], f"{moved} of them came back at other offsets; the closing check counts {closing['restored']} in all topics")
    clients.lab.say(len(promised) - len(held), "acknowledged records were on no disk")
    yield none("records are readable twice", (name for name, count in times.items() if count > 1 and name.startswith(LASTING)))

    unproved = sum(row["topic"] == "ledger" and not times[row["id"]] for row in held)
    stated = closing["aborted"] + sum(doubt["records"] for doubt in closing["notVerified"] if doubt["kind"] == "commit")
    yield Result(unproved <= stated, f"{unproved} records lack a proof of their commit; the closing check counts {stated} as not committed or not verified")
    aborted = [row for row in clients.acks.rows() if outcomes.get(row["transaction"]) == "aborted"]
    yield none(f"of {len(aborted)} aborted records were sent", (row["id"] for row in aborted if offsets.get(row["id"], row["offset"]) != row["offset"]))

    latest = {row["key"]: sequence(row) for row in readable if row["topic"] == "state"}
    state = [row for row in held if row["topic"] == "state"]
    yield none("values are missing without a newer one", (row["id"] for row in state if latest.get(row["key"], -1) < sequence(row)))
    replaced = sum(not times[row["id"]] and row["offset"] >= truth.shortest[partition_of(row)] for row in state)
    clients.lab.say(replaced, "values beyond the shortest log have a newer one; the closing check counts", closing["superseded"])


def restart_and_recover(lab: DefaultCluster, clients: Clients, truth: Truth, kafsck: Path) -> list[Result]:
    disks = list_ledger(lab, lab.stopped())
    lab.stop_correcting_owners()
    restart(lab)
    folder = clients.out / "desk" / truth.name
    files = [file.stat().st_size for file in Path(lab.root).glob("node*/prestart-*.kafsck")]
    lab.say(f"{len(files)} files of prestart with {sum(files) / 1e6:.0f} MB")
    actions = recover(lab, clients, folder, kafsck)
    output = subprocess.run([kafsck, "--json", folder], capture_output=True, text=True, check=False).stdout
    (clients.out / f"{truth.name}.json").write_text(json.dumps(vars(truth) | {"disks": disks, "output": output}))
    closings = of_type(json_lines(output), "closing")
    counted = sum(action not in FOR_APPLICATIONS for action in actions)
    results = [Result(bool(closings and closings[-1]["closed"]), "closed"), Result(counted <= MAX_ACTIONS, f"{len(actions)} actions: {', '.join(actions)}")]
    if closings:
        lab.within(90, lambda: all(state["stable"] >= truth.shortest.get(partition_of(state), 0) for state in lab.states(offsets=True)))
        results += judge(truth, disks, clients, clients.read(), closings[-1])
    for result in results:
        print("ok  " if result.holds else "FAIL", f"{truth.name}: {result.text}", flush=True)
    return results


def run(lab: DefaultCluster, args: argparse.Namespace) -> bool:
    kafsck = lab.prestart = args.bin / "kafsck"
    lab.up()
    clients = Clients(lab, args.out)
    clients.create_topics()
    clients.start_all()
    clients.write(args.megabytes, 30)
    lab.wait_in_sync()
    lab.say("MB on the brokers:", *(round(lab.megabytes(n)) for n in lab.brokers))
    results = []
    if args.only != "power-cut":
        results += restart_and_recover(lab, clients, elect_uncleanly(lab, clients, args.megabytes * 0.15), kafsck)
        clients.start_all()
    if args.only != "unclean-election":
        results += restart_and_recover(lab, clients, cut_power(lab, clients, random.Random(args.seed), clients_survive=True), kafsck)
    return all(result.holds for result in results)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m production.restarts", description=__doc__)
    parser.add_argument("out", type=absolute, help="a new directory for the nodes, the operator's files and the transcript")
    parser.add_argument("--bin", type=absolute, required=True, help="the directory with kafsck and kafsck-restore")
    parser.add_argument("--libs", type=absolute, required=True, help="the directory with the jars of Kafka 3.9 or later")
    parser.add_argument("--megabytes", type=int, default=310, help="on each broker before the first incident (default: 310)")
    parser.add_argument("--only", choices=["unclean-election", "power-cut"], help="cause only this incident")
    parser.add_argument("--seed", type=int, default=1, help="of the pages that the power cut loses")
    parser.add_argument("--port", type=int, default=21000, help="the first of 20 loopback ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    for name in "lab", "desk":
        (args.out / name).mkdir(parents=True)
    jvm = Jvm(args.libs, args.out / "lab")
    lab = DefaultCluster(args.libs, jvm, args.port)
    try:
        passed = run(lab, args)
    finally:
        lab.close()
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
