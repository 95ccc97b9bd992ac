"""The Java command for the jars of one Kafka release. It uses an archive of their classes, which halves the CPU of a start.

Until that archive exists, each process lists the classes that it loads. The first script that has run a broker makes it,
after a minute or at its end.
"""

import atexit
import fcntl
import functools
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
CACHE = Path(HERE).parent / "target" / "lab-cache"
LISTING_SECONDS = 60
JVM_FLAGS = [
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-XX:-UsePerfData",
    "-Xlog:disable",
    "-Dlog4j2.configurationFile=" + os.path.join(HERE, "log4j2.properties"),
]


def java_bin() -> str:
    home = os.environ.get("JAVA_HOME")
    return os.path.join(home, "bin", "java") if home else "java"


def digest(*parts: str) -> str:
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:12]


@contextmanager
def cache_lock() -> Iterator[None]:
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


class ClassArchive:
    def __init__(self, libs: Path) -> None:
        jars = sorted(libs.glob("*.jar"))
        self.jars = os.pathsep.join(map(str, jars))
        self.path = CACHE / (digest(java_bin(), *(f"{jar} {jar.stat().st_mtime}" for jar in jars)) + ".jsa")
        self.lists = self.path.with_suffix(".lists")
        self.began = time.time()
        atexit.register(self.save)

    def flag(self) -> str:
        if time.time() - self.began > LISTING_SECONDS:
            self.save()
        with cache_lock():
            if self.path.exists():
                return f"-XX:SharedArchiveFile={self.path}"
            self.lists.mkdir(exist_ok=True)
            with tempfile.NamedTemporaryFile(dir=self.lists, delete=False) as listing:
                os.chmod(listing.name, 0o666)  # a node runs as another user
                return f"-XX:DumpLoadedClassList={listing.name}"

    def save(self) -> None:
        with cache_lock():
            # The last line of a killed process may be incomplete, and ids are valid within one list only.
            lines = [line for path in self.lists.glob("*") for line in path.read_text().splitlines()[:-1]]
            classes = dict.fromkeys(re.sub(r" id: \d+$", "", line) for line in lines if " source: " not in line)
            if "kafka/Kafka" not in classes:
                return
            merged = self.lists / "merged"
            merged.write_text("\n".join(classes) + "\n")
            partial = self.lists / "archive"
            dump = ["-Xshare:dump", f"-XX:SharedClassListFile={merged}", f"-XX:SharedArchiveFile={partial}", "-cp", self.jars]
            if subprocess.run([java_bin(), *dump], capture_output=True, check=False).returncode == 0:
                partial.rename(self.path)
            shutil.rmtree(self.lists)


archive_of = functools.cache(ClassArchive)


def java_command(libs: str | Path, *classes: str | Path) -> list[str]:
    """The archive fits only a class path that begins with its jars, so the folders with our classes come last."""
    archive = archive_of(Path(libs).resolve())
    return [java_bin(), *JVM_FLAGS, archive.flag(), "-cp", os.pathsep.join([archive.jars, *map(os.path.abspath, classes)])]


def compiled(libs: str | Path, *sources: Path) -> Path:
    """Return a folder with the classes of these sources. All runs on the same jars share it."""
    jars = archive_of(Path(libs).resolve()).jars
    classes = CACHE / digest(java_bin(), jars, *(source.read_text() for source in sources))
    with cache_lock(), tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        if not classes.exists():
            # Kafka 4.3 moved the record classes into this package. With a class in it, older releases can import it too.
            filler = Path(scratch, "Filler.java")
            filler.write_text("package org.apache.kafka.common.record.internal; class Filler {}")
            javac = [java_bin() + "c", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-XDsuppressNotes", "-nowarn", "-cp", jars]
            subprocess.run([*javac, "-d", f"{scratch}/classes", str(filler), *map(str, sources)], check=True)
            Path(scratch, "classes").rename(classes)
    return classes


def java_program(libs: str | Path, source: Path, *flags: str) -> list[str]:
    """Return the command that runs the class of one source file."""
    return [*java_command(libs, compiled(libs, source)), *flags, source.stem]
