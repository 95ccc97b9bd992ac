"""python3 -m sweep.prestart KAFSCK LIBS WORK PORT [clean|killed|kills]

The sweep with kafsck prestart --repair in place of the operator. Kafka must serve every intact batch after each damage
to a checkpoint or an index that needs no choice, and after anything else that prestart has changed.

"kills" kills prestart at each of its file operations, runs it again, and starts Kafka on each distinct result."""

import itertools
import shutil
import subprocess
import sys
from pathlib import Path

from launcher import HERE

from .damages import CHECKPOINTS, TOPIC, Damage, damages_of
from .node import STOPS, Node, replace
from .records import intact
from .starts import Case, Changes, contents, judge, share_starts


def is_covered(damage: Damage) -> bool:
    """The recording has deleted records, so a new log-start-offset-checkpoint may be a choice."""
    name = Path(damage.file).name
    is_checkpoint = name in (*CHECKPOINTS, "leader-epoch-checkpoint") and name != "log-start-offset-checkpoint"
    if name.endswith(".txnindex"):
        return damage.harm == "zero"  # without some of its entries Kafka starts and deletes nothing, but serves aborted records
    return is_checkpoint or name.endswith("index")


def kafkas_files(log_dir: Path) -> Changes:
    return {name: data for name, data in contents(log_dir).items() if not name.startswith(("prestart-", ".originals", ".lock"))}


def differences(before: Changes, after: Changes) -> Changes:
    return {name: after.get(name) for name in before | after if before.get(name) != after.get(name)}


def damaged_copy(node: Node, recording: Path, damages: list[Damage]) -> Path:
    desk = Path(node.root, "prestart-desks", recording.name, damages[0].harm, damages[0].file, "desk")
    shutil.rmtree(desk, ignore_errors=True)
    replace(recording, desk / "data")
    for damage in damages:
        damage.inflict(desk / "data")
    return desk / "data"


def prestart(kafsck: Path, data: Path, *before: str) -> subprocess.CompletedProcess[str]:
    """On a busy machine the default time limit can cut a run short, and the next run then rightly adds a second file."""
    command = [*before, str(kafsck), "prestart", "--repair", "--timeout", "10m", str(data)]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def sweep(kafsck: Path, node: Node, stop: str) -> bool:
    recording = node.recording(stop)
    damages = damages_of(recording)
    undamaged = kafkas_files(recording)
    cases = []
    repaired = 0
    for damage in damages:
        data = damaged_copy(node, recording, [damage])
        case = Case(damage, data, intact(data, recording))
        damaged = kafkas_files(data)
        done = prestart(kafsck, data)
        result = kafkas_files(data)
        changed = differences(damaged, result)
        case.changes = differences(undamaged, result)
        if done.returncode != 0 or any(name.endswith(".log") for name in changed):
            case.failure = f"exit code {done.returncode}, changed {sorted(changed)}"
        repaired += bool(changed)
        if case.failure or changed or is_covered(damage):  # the other cases are exactly as they are without prestart
            cases.append(case)
    starts = sum(judge(node, recording, group) for group in share_starts([case for case in cases if not case.failure]))
    failed = [case for case in cases if case.failure]
    for case in failed:
        print(f"FAILED {case.damage}: {case.failure}")
    print(f"{node.jvm.release}, {stop}: {len(cases) - len(failed)} of {len(cases)} hold, {repaired} after a repair; "
          f"{len(damages) - len(cases)} others are unchanged; {starts} starts", flush=True)
    return not failed


def kills(kafsck: Path, node: Node) -> bool:
    recording = node.recording("killed")
    killer = Path(node.root, "killat")
    subprocess.run(["gcc", "-O", "-o", killer, Path(HERE, "killat.c")], check=True)
    damages = [Damage(f"{TOPIC}-0/leader-epoch-checkpoint", "zero"), Damage("replication-offset-checkpoint", "zero")]
    seen: set[str] = set()
    failures = 0
    for count in itertools.count(1):
        data = damaged_copy(node, recording, damages)
        if prestart(kafsck, data, str(killer), str(count)).returncode == 0:
            break
        done = prestart(kafsck, data)
        kept = [file.suffix for file in data.glob("prestart-*")]
        folders = {file.name for file in data.iterdir() if file.is_dir()} - {file.name for file in recording.iterdir()}
        case = Case(damages[0], data, intact(data, recording), differences(kafkas_files(recording), kafkas_files(data)))
        if done.returncode != 0 or done.stderr or kept != [".kafsck"] or folders:
            case.failure = f"exit code {done.returncode}, kept {kept}, folders {folders}: {done.stderr}"
        elif repr(sorted(case.changes.items())) not in seen:
            seen.add(repr(sorted(case.changes.items())))
            judge(node, recording, [case])
        if case.failure:
            failures += 1
            print(f"FAILED after a kill at operation {count}: {case.failure}", flush=True)
    print(f"{node.jvm.release}, kills: {count - 1 - failures} of {count - 1} hold; {len(seen)} starts", flush=True)
    return failures == 0 and count > 1


def main(kafsck: str, libs: str, work: str, port: str, *parts: str) -> None:
    node = Node(Path(libs), Path(work).resolve(), int(port))
    program = Path(kafsck).resolve()
    try:
        if not node.recording(STOPS[-1]).exists():
            node.record()
        node.stop_correcting_owners()
        results = [kills(program, node) if part == "kills" else sweep(program, node, part) for part in parts or (*STOPS, "kills")]
    finally:
        node.down()
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
