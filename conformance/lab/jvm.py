"""The Java command for one Kafka release, with the workload compiled."""

import subprocess
import tempfile
from pathlib import Path

from launcher import CACHE, HERE, cache_lock, digest, java_bin, java_command


class Jvm:
    def __init__(self, libs: Path, work: Path) -> None:
        clients = list(libs.glob("kafka-clients-*.jar"))
        if len(clients) != 1:
            raise RuntimeError(f"{libs} must hold the jars of one Kafka release, but has {len(clients)} kafka-clients jars")
        self.release = clients[0].stem.removeprefix("kafka-clients-")
        self.before_4 = self.release.startswith("3.")
        self.libs = libs.resolve()
        self.work = work
        self.classes = self.compile()

    def compile(self) -> Path:
        sources = [Path(HERE, "LabClient.java"), *sorted(Path(HERE, "load").glob("*.java"))]
        sources = [source for source in sources if not (self.before_4 and source.name == "ShareReader.java")]
        classes = CACHE / f"{self.release}-{digest(*(source.read_text() for source in sources))}"
        with cache_lock(), tempfile.TemporaryDirectory(dir=CACHE) as scratch:
            if not classes.exists():
                # Kafka 4.3 moved the record classes into this package. With a class in it, older releases can import it too.
                filler = Path(scratch, "Filler.java")
                filler.write_text("package org.apache.kafka.common.record.internal; class Filler {}")
                javac = [java_bin() + "c", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-XDsuppressNotes", "-nowarn", "-cp", f"{self.libs}/*"]
                subprocess.run([*javac, "-d", f"{scratch}/classes", str(filler), *map(str, sources)], check=True)
                Path(scratch, "classes").rename(classes)
        return classes

    def command(self) -> list[str]:
        return [*java_command(self.libs, self.classes), "-Dlog4j2.disableJmx=true"]
