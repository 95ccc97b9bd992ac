"""Run the drill for some seeds, one after the other, and print the draw and the result of each.

Even seeds run kafsck with tiny thresholds. DOUBT means closed with a stated doubt that came true.
The exit code has bit 1 for a wrong result, SILENT or LOUD, and bit 2 for a LAB FAILED. The directory of a run that did not pass is kept.
"""

import argparse
import contextlib
import os
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import time
import traceback
from pathlib import Path

from jvm import Jvm
from launcher import HERE

from .assisted import AssistedOperator
from .cluster import PATIENCE, Cluster, ZooKeeperCluster
from .drawing import NEWEST, Draw, draw, with_life, with_recover, with_restarts
from .evidence import Evidence
from .faults import Faults
from .judge import HARMED, NEEDLESS, UNKEPT, Judge, json_lines
from .life import Life
from .load import Load
from .operator import Endless, Operator, Refusal

TARGET = Path(HERE).parent / "target"
TINY = "KAFSCK_TINY_THRESHOLDS"
ALWAYS_TINY = bool(os.environ.get(TINY))
EXIT_BITS = {"PASSED": 0, "DOUBT": 0, "REFUSED": 0, "LOUD": 1, "SILENT": 1, "LAB FAILED": 2}


class OutOfTime(BaseException):
    """The run has reached its limit. No wait of the lab catches this."""


def check_recoverable(operator: Operator, judge: Judge) -> None:
    """An export that does not end is the failure of kafsck."""
    try:
        judge.check_recoverable(operator)
    except Endless as error:
        judge.objections.append(str(error))


def recover(operator: Operator, judge: Judge, arguments: str) -> tuple[str, list[str]]:
    """Take the steps and judge them. Return the result, and why the steps did not reach their end."""
    try:
        operator.follow(arguments)
    except Refusal as refusal:
        check_recoverable(operator, judge)
        return "LOUD" if judge.objections else "REFUSED", [str(refusal)]
    except Exception as error:  # noqa: BLE001 (a cluster that does not serve is the fault of the steps)
        traceback.print_exc()
        result = "SILENT" if operator.has_closed() else "LOUD"
        try:
            check_recoverable(operator, judge)
        except OutOfTime:  # the steps have failed all the same
            judge.objections.append("no time was left to look for the records")
        return result, [str(error)]
    try:
        judge.check_service(operator)
    except Exception as error:  # noqa: BLE001 (as above)
        traceback.print_exc()
        judge.objections.append(str(error))
    if judge.objections:
        return "SILENT", []
    return "DOUBT" if judge.doubted else "PASSED", []


def run(lab: Cluster, drawn: Draw, out: Path, programs: Path) -> tuple[str, str]:
    """Return the result and its details. An exception is a failure of the lab."""
    load = Load(lab, drawn, out)
    faults = Faults(lab, load, drawn)
    faults.prepare()
    lab.up()
    if drawn.restarts == "prestart":
        lab.prestart = programs / "kafsck"
    load.create_topics()
    load.warm_up()
    if drawn.life:
        Life(lab, load).short()
    settings = lab.settings()
    faults.cause()
    lab.stop_correcting_owners()
    judge = Judge(lab, load, faults, out, settings)
    if drawn.evidence in ("bundles", "directories"):  # whoever copies a failing disk has already rescued it
        faults.make_unreadable()
    (out / "desk").mkdir()
    evidence = Evidence(lab, drawn, out / "desk", programs / "kafsck")
    arguments = evidence.first()
    evidence.record(out / "first", out / "recording.tar.zst")
    operator = (AssistedOperator if drawn.recover else Operator)(lab, load, evidence, drawn, programs)
    operator.execute(f"kafsck {arguments}")  # the text, for whoever reads the transcript
    judge.first_verdict = json_lines(operator.execute(f"kafsck --json {arguments}")[1])
    result, causes = recover(operator, judge, arguments)
    judge.figures |= {"chose-duplicates": 1} if operator.chose_duplicates() else {}
    figures = " ".join(f"{name}={value}" for name, value in ({"commands": len(operator.commands)} | judge.figures).items())
    return result, "; ".join([figures, *causes, *judge.objections])


def run_with_own_load(drawn: Draw, out: Path, args: argparse.Namespace) -> tuple[str, str]:
    (out / "lab").mkdir()
    libs = args.libs if drawn.release == NEWEST else args.old_libs
    jvm = Jvm(libs, out / "lab")
    lab = (ZooKeeperCluster if drawn.quorum == "zookeeper" else Cluster)(drawn, libs, jvm, args.port)
    try:
        outcome = run(lab, drawn, out, args.bin.resolve())
    finally:
        signal.alarm(0)
        lab.close()
    return outcome


def run_with_streams(drawn: Draw, out: Path, args: argparse.Namespace) -> tuple[str, str]:
    from streamsdrill import Drill  # only these draws need librdkafka

    return Drill(drawn.faults[0], drawn.seed, drawn.habits, args.streams_libs, args.bin.resolve(), args.port, out).run()


def draw_of(seed: int, args: argparse.Namespace) -> Draw:
    drawn = with_life(with_restarts(draw(seed)))
    return drawn if args.by_hand else with_recover(drawn)


def run_seed(seed: int, args: argparse.Namespace) -> str:
    drawn, start = draw_of(seed, args), time.time()
    print(f"seed {seed}: {drawn}", flush=True)
    tiny = ALWAYS_TINY or seed % 2 == 0
    os.environ[TINY] = "1" * tiny
    out = Path(tempfile.mkdtemp(prefix=f"{seed}-", dir=args.out)).resolve()
    with open(out / "lab.txt", "w", buffering=1) as log, contextlib.redirect_stdout(log), contextlib.redirect_stderr(log):
        signal.alarm(args.limit)
        try:
            result, details = (run_with_streams if drawn.streams else run_with_own_load)(drawn, out, args)
        except Endless as error:  # the first verdict
            result, details = "LOUD", str(error)
        except (Exception, OutOfTime) as error:  # noqa: BLE001 (whatever it is, the result line must say that the lab failed)
            traceback.print_exc()
            result, details = "LAB FAILED", repr(error)
        signal.alarm(0)
    if result in ("LOUD", "SILENT"):  # whoever reads the log of a CI run does not have the directory
        print(*(out / "transcript.txt").read_text().splitlines()[-80:], sep="\n")
    if result in ("PASSED", "DOUBT") and not args.keep:
        shutil.rmtree(out)
    kept = f" (kept: {out})" * out.exists()
    return f"{result} seed={seed} faults={len(drawn.faults)} {time.time() - start:.0f}s [{drawn}{' | tiny' * tiny}] {' '.join(details.split())}{kept}"


def summary(lines: list[str]) -> str:
    def sum_up(part: list[str]) -> str:
        commands = [int(found[1]) for line in part if (found := re.search(r"\] commands=(\d+)", line))]
        counts = ", ".join(f"{sum(line.startswith(result) for line in part)} {result}" for result in EXIT_BITS)
        chose = sum("chose-duplicates" in line for line in part)
        unkept = sum(UNKEPT in line for line in part)
        needless = sum(NEEDLESS in line for line in part)
        return f"{counts}; {needless} with a needless doubt; {unkept} with unkept records; {chose} with a choice of duplicates; median of {statistics.median(commands or [0]):g} commands"

    one = [line for line in lines if " faults=1 " in line]
    several = [line for line in lines if " faults=1 " not in line]
    return f"one fault: {sum_up(one)}\nseveral: {sum_up(several)}\nall: {sum_up(lines)}"


def parse_seeds(text: str) -> list[int]:
    spans = [[int(seed) for seed in span.split("-")] for span in text.split(",")]
    return [seed for span in spans for seed in range(span[0], span[-1] + 1)]


def out_of_time(*_: object) -> None:
    raise OutOfTime


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m drill", description=__doc__)
    parser.add_argument("seeds", type=parse_seeds, help="such as 1-40,57")
    parser.add_argument("--draw", action="store_true", help="only print the draws")
    parser.add_argument("--by-hand", action="store_true", help="never use kafsck recover")
    parser.add_argument("--only-records", action="store_true", help="fail only if a record is lost that could have been kept, or a wrong one is sent")
    parser.add_argument("--libs", type=Path, default=TARGET / "lab", help=f"the directory with the jars of Kafka {NEWEST}")
    parser.add_argument("--old-libs", type=Path, default=TARGET / "lab-3.9.1", help="the directory with the jars of Kafka 3.9")
    parser.add_argument("--streams-libs", type=Path, default=TARGET / "lab-streams", help="the directory with the jars of Kafka, Streams and Connect")
    parser.add_argument("--bin", type=Path, help="the directory with kafsck and kafsck-restore (default: build them)")
    parser.add_argument("--out", type=Path, default=TARGET / "runs", help="where each run gets a directory")
    parser.add_argument("--results", type=Path, help="append the result lines to this file, and sum up all of its lines")
    parser.add_argument("--port", type=int, default=20000, help="the first of 20 loopback ports")
    parser.add_argument("--limit", type=int, default=8 * PATIENCE, help="seconds for one seed")
    parser.add_argument("--keep", action="store_true", help="keep the directories of passed runs too")
    args = parser.parse_args()
    if args.draw:
        print("\n".join(f"seed {seed}: {draw_of(seed, args)}" for seed in args.seeds))
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGALRM, out_of_time)
    args.out.mkdir(parents=True, exist_ok=True)
    if args.bin is None:
        args.bin = TARGET / "bin"
        subprocess.run(["go", "build", "-o", f"{args.bin}/", ".", "./cmd/..."], cwd=TARGET.parent.parent, check=True)
    lines = []
    for seed in args.seeds:
        lines.append(run_seed(seed, args))
        print(lines[-1], flush=True)
        if args.results:
            with open(args.results, "a") as results:
                print(lines[-1], file=results)
    print(summary(args.results.read_text().splitlines() if args.results else lines))
    if args.only_records:
        return any(HARMED in line for line in lines)
    return sum(bit for result, bit in EXIT_BITS.items() if any(line.startswith(result) for line in lines))
