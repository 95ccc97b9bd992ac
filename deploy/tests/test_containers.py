"""The documented forms of kafsck recover in real containers: BusyBox, a read-only root, a small /tmp, an ordinary user,
and the logs on a volume. Only the live brokers have a network, which is this machine's loopback.
"""

import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from harness import DEPLOY, LOOPBACK, TIMEOUT, Case, free_port, program

IMAGE = "localhost/busybox"
USER = 1001
DATA = "/var/lib/kafka/data-0"
RESTRICTED = ["--read-only", "--read-only-tmpfs=false", "--tmpfs", "/tmp:size=5m", "--user", f"{USER}:0"]
NODES = (1, 2, 3)
JARS = DEPLOY.parent / "conformance/target/lab"


def documented_via(nodes: str) -> str:
    """Returns a form from the manual's table, for podman."""
    manual = (DEPLOY.parent / "docs/reference/recover.md").read_text()
    row = re.search(rf"^\| {nodes} \| `(.*?)`", manual, re.MULTILINE)
    assert row, nodes
    form = row[1].replace("docker ", "podman ").replace("--rm", "--rm --network none").replace(" busybox ", f" {IMAGE} ")
    return form.replace("/path/to/linux/kafsck", program("kafsck")).replace("UID:GID", f"{USER}:0")


class Podman(Case):
    def setUp(self) -> None:
        super().setUp()
        self.dir.chmod(0o755)
        self.env["CONTAINERS_CONF"] = str(self.write("containers.conf", """
            [containers]
            default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
            [engine]
            runtime = "runc"
            cgroup_manager = "cgroupfs"
            events_logger = "file"
        """))
        self.env["CONTAINERS_STORAGE_CONF"] = str(self.write("storage.conf", f"""
            [storage]
            driver = "vfs"
            runroot = "{self.dir}/run"
            graphroot = "{self.dir}/graph"
        """))
        self.addCleanup(self.call, "podman", "rm", "--all", "--force", "--time", "0")
        self.addCleanup(self.call, "podman", "pod", "rm", "--all", "--force", "--time", "0")
        root = self.dir / "image"
        for folder in ("bin", "tmp", "var/tmp"):
            (root / folder).mkdir(parents=True)
            (root / folder).chmod(0o755 if folder == "bin" else 0o1777)
        shutil.copy(program("busybox"), root / "bin")
        for name in set(self.call("busybox", "--list").split()) - {"busybox"}:
            (root / "bin" / name).symlink_to("busybox")
        self.call("tar", "-C", root, "-cf", "image.tar", ".")
        self.call("podman", "import", "-q", "--change", "ENV PATH=/bin", "image.tar", IMAGE)

    def volume(self, name: str, content: Path | None = None) -> Path:
        self.call("podman", "volume", "create", name)
        path = Path(self.call("podman", "volume", "inspect", "--format", "{{.Mountpoint}}", name).strip())
        if content:
            self.call("cp", "-a", f"{content}/.", path)
        self.call("chown", "-R", f"{USER}:0", path)
        return path

    def recover(self, via: str, *flags: str) -> tuple[int, str]:
        command = ["kafsck", "recover", "incident-1", "--nodes", "nodes.txt", "--via", via, "--yes", *flags]
        done = subprocess.run(command, cwd=self.dir, env=self.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT, check=False)
        return done.returncode, " ".join(done.stdout.split())


class Recorded(Podman):
    def setUp(self) -> None:
        super().setUp()
        stage = self.recording("recovery-power-loss/power")
        self.volumes = [self.volume(f"data-0-kafka-{n}", stage / f"broker-{n}") for n in NODES]

    def name_nodes(self, host: str) -> None:
        self.write("nodes.txt", "".join(f"{host.format(n)} {DATA}/d0 {DATA}/d1\n" for n in NODES))

    def containers(self, verb: list[str], *flags: str) -> None:
        for n in NODES:
            self.call("podman", *verb, "--name", f"kafka-{n}", "--network", "none", *RESTRICTED, "-v", f"data-0-kafka-{n}:{DATA}", *flags,
                      IMAGE, "sleep", "3600")
        self.name_nodes("kafka-{}")

    def assert_repairs(self, via: str) -> None:
        code, output = self.recover(via)
        self.assertIn("Repaired and verified", output)
        self.assertIn("Start brokers 1, 2 and 3", output)
        self.assertEqual(code, 1)
        for volume in self.volumes:
            self.assertEqual({path.stat().st_uid for path in volume.rglob("*")}, {USER})
            self.assertEqual(list(volume.glob("d?/.kafsck")), [])

    def test_stopped_containers(self) -> None:
        self.containers(["create"])
        via = documented_via("stopped containers")
        self.assertIn("Mount a Linux kafsck", self.recover(re.sub(r"--mount \S+", "", via))[1])
        self.assertIn("no such container", self.recover(via.replace("{}", "{}-gone"))[1])
        self.assert_repairs(via)

    def test_running_containers_without_room(self) -> None:
        self.containers(["run", "-d"], "-e", f"HOME={DATA}/d0")
        code, output = self.recover(documented_via("running containers"))
        self.assertEqual(code, 2)
        self.assertIn("outside the log directories; put kafsck on the PATH there", output)

    def test_running_containers_with_the_volume_as_home(self) -> None:
        self.containers(["run", "-d"], "-e", f"HOME={DATA}")
        self.assert_repairs(documented_via("running containers"))

    def test_repair_pod(self) -> None:
        manifest = (DEPLOY / "kubernetes/repair.yaml").read_text().replace("busybox:1.37", IMAGE)
        for n in NODES:
            self.call("podman", "kube", "play", "--network", "none", self.write("pod.yaml", manifest.replace("my-cluster-kafka-0", f"kafka-{n}")))
        self.name_nodes("repair-kafka-{}-shell")
        self.assert_repairs(documented_via("running containers"))


class Live(Podman):
    """Each container runs a combined node of Kafka 4.4, with this machine's Java mounted into it."""

    def setUp(self) -> None:
        super().setUp()
        self.java = Path(program("java")).resolve()
        self.ports = {n: (free_port(), free_port()) for n in NODES}
        self.bootstrap = ",".join(f"{LOOPBACK}:{broker}" for broker, _ in self.ports.values())
        self.volumes = {n: self.volume(f"data-{n}") for n in NODES}
        self.write("nodes.txt", "".join(f"kafka-{n} {DATA}/log\n" for n in NODES))

    def jvm(self, main: str, *args: str) -> list[str]:
        level = "-Dlog4j2.level=" + ("INFO" if main == "kafka.Kafka" else "OFF")
        return [str(self.java), "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", level, "-cp", f"{JARS}/*", main, *args]

    def tool(self, name: str, *args: str) -> str:
        return self.call(*self.jvm(f"org.apache.kafka.tools.{name}", *args))

    def run_nodes(self, *flags: str, entrypoint: tuple[str, ...] = ()) -> None:
        shared = [JARS, self.java.parent.parent, *Path("/etc").glob("java-*"), Path("/lib"), Path("/lib64"), DEPLOY / "container"]
        for n, (broker, controller) in self.ports.items():
            config = self.write(f"server-{n}.properties", f"""
                process.roles=broker,controller
                node.id={n}
                listeners=PLAINTEXT://{LOOPBACK}:{broker},CONTROLLER://{LOOPBACK}:{controller}
                controller.listener.names=CONTROLLER
                controller.quorum.voters={",".join(f"{voter}@{LOOPBACK}:{port}" for voter, (_, port) in self.ports.items())}
                log.dirs={DATA}/log
                log.cleaner.dedupe.buffer.size=4194304
            """)
            mounts = [word for path in [*shared, config] for word in ("-v", f"{path}:{path}:ro")]
            container = ["--network", "host", *RESTRICTED, "-v", f"data-{n}:{DATA}", "-v", f"{program('kafsck')}:/bin/kafsck:ro", *mounts]
            self.call("podman", "run", "--rm", *container, IMAGE,
                      *self.jvm("kafka.tools.StorageTool", "format", "-t", "kafsckContainerTest00A", "-c", str(config)))
            self.call("podman", "create", "--name", f"kafka-{n}", *container, *flags, IMAGE, *entrypoint, *self.jvm("kafka.Kafka", str(config)))
        self.call("podman", "start", *(f"kafka-{n}" for n in NODES))  # a node gives up after a minute without a quorum
        self.wait_until(self.have_started)
        self.tool("TopicCommand", "--bootstrap-server", self.bootstrap, "--create", "--topic", "orders", "--replica-assignment", "1:2:3,2:3:1,3:1:2")
        self.tool("ProducerPerformance", "--bootstrap-server", self.bootstrap, "--topic", "orders", "--num-records", "3000",
                  "--record-size", "500", "--throughput", "-1")
        time.sleep(6)  # the high watermarks are checkpointed every five seconds

    def have_started(self) -> bool:
        logs = [self.call("sh", "-c", f"podman logs kafka-{n} 2>&1") for n in NODES]
        self.assertEqual(len(self.call("podman", "ps", "-q").split()), len(NODES), "\n".join(log[-2000:] for log in logs))
        return all("Kafka Server started" in log for log in logs)

    def records(self) -> int:
        ends = self.tool("GetOffsetShell", "--bootstrap-server", self.bootstrap, "--topic", "orders")
        return sum(int(line.rpartition(":")[2]) for line in ends.split())

    def test_power_cut(self) -> None:
        self.run_nodes()
        self.call("podman", "kill", "--all")
        self.call("podman", "wait", *(f"kafka-{n}" for n in NODES))
        for n, volume in self.volumes.items():  # each leader loses half of its log, which its followers still have
            segment = next(volume.glob(f"log/orders-{n - 1}/*.log"))
            before = segment.stat()
            os.truncate(segment, before.st_size // 2)
            os.utime(segment, ns=(before.st_atime_ns, before.st_mtime_ns))

        code, output = self.recover(documented_via("stopped containers"), "--stopped")
        self.assertIn("Repaired and verified", output)
        self.assertIn("Start brokers 1, 2 and 3", output)
        self.call("podman", "start", *(f"kafka-{n}" for n in NODES))
        deadline = time.monotonic() + TIMEOUT
        while code == 1 and time.monotonic() < deadline:  # without a terminal, it ends while it waits for the start
            code, output = self.recover(documented_via("running containers"), "--bootstrap-server", self.bootstrap)
        self.assertEqual(code, 0, output)
        self.assertIn("CLOSED", output)
        self.assertEqual(self.records(), 3000)

    def test_prestart_ends_a_crash_loop(self) -> None:
        self.run_nodes("--restart", "always", "-e", f"KAFKA_LOG_DIRS={DATA}/log", entrypoint=("sh", str(DEPLOY / "container/entrypoint.sh")))
        pid = self.call("podman", "inspect", "--format", "{{.State.Pid}}", "kafka-1").strip()
        self.call("kill", "-STOP", pid)
        checkpoint = self.volumes[1] / "log/replication-offset-checkpoint"
        checkpoint.write_bytes(bytes(checkpoint.stat().st_size))
        self.call("kill", "-KILL", pid)

        def is_back() -> bool:
            if not checkpoint.read_bytes().startswith(b"0\n"):
                return False
            lagging = self.tool("TopicCommand", "--bootstrap-server", self.bootstrap, "--describe", "--under-replicated-partitions")
            return b"orders 0 " in checkpoint.read_bytes() and lagging.strip() == ""

        self.wait_until(is_back)
        self.assertEqual(self.call("podman", "inspect", "--format", "{{.RestartCount}} {{.State.Status}}", "kafka-1").strip(), "1 running")
        self.assertEqual(self.records(), 3000)
