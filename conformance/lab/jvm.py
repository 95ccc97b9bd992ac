"""The Java command for one Kafka release, with the workload compiled."""

from pathlib import Path

from launcher import HERE, compiled, java_command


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
        return compiled(self.libs, *sources)

    def command(self) -> list[str]:
        return [*java_command(self.libs, self.classes), "-Dlog4j2.disableJmx=true"]
