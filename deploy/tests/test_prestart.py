"""The hooks of kafsck prestart in containers: the units under this machine's systemd, and the entrypoint as process 1."""

import shutil
from pathlib import Path

from harness import DEPLOY, program
from test_containers import IMAGE, USER, Podman

BITNAMI = "/opt/bitnami/scripts/kafka"
CHART = "/opt/bitnami/kafka/config/server.properties"
APACHE = "/etc/kafka/docker/run"
STRIMZI = "/opt/kafka/kafka_run.sh"
STARTS = '#!/bin/sh\necho "started $0 $*"\n'


class Entrypoint(Podman):
    """Each image is imitated by the paths of its scripts and properties."""

    def container(self, files: dict[str, str], *flags: str) -> list[str]:
        mounts = [f"{DEPLOY}/container/entrypoint.sh:/hook.sh:ro", f"{program('kafsck')}:/bin/kafsck:ro"]
        for i, (path, text) in enumerate(files.items()):
            self.write(f"file-{i}", text).chmod(0o755)
            mounts.append(f"{self.dir}/file-{i}:{path}:ro")
        return ["podman", "run", "--network", "none", "--user", f"{USER}:0", "--entrypoint", "/hook.sh", *(f"-v={m}" for m in mounts), *flags, IMAGE]

    def test_images(self) -> None:
        volume = self.volume("data", self.recording("unclean-election/stage-b") / "broker-1")
        apache = {APACHE: STARTS, "/etc/kafka/docker/server.properties": "log.dirs=/tmp/kraft-combined-logs"}
        bitnami = {f"{BITNAMI}/entrypoint.sh": STARTS, f"{BITNAMI}/run.sh": STARTS}
        strimzi = {STRIMZI: STARTS, "/opt/kafka/custom-config/server.config": "log.dirs=/var/lib/kafka/data-0/kafka-log1"}
        for files, variable, data in [
            (apache, "NONE=", "/tmp/kraft-combined-logs"),
            (apache, "KAFKA_PROCESS_ROLES=broker", "/tmp/kafka-logs"),
            (apache | {"/mnt/shared/config/server.properties": "log.dirs = /data"}, "NONE=", "/data"),
            ({"/etc/confluent/docker/run": STARTS}, "NONE=", "/var/lib/kafka/data"),
            (bitnami, "KAFKA_LOG_DIR=/opt/bitnami/kafka/logs", "/bitnami/kafka/data"),
            (bitnami, "KAFKA_CFG_LOG_DIRS=/data", "/data"),
            (bitnami | {CHART: "log.dirs=/data"}, "NONE=", "/data"),
            (bitnami | {CHART: "log.dirs=/tmp/kafka-logs"}, "NONE=", "/bitnami/kafka/data"),
            ({"/__cacert_entrypoint.sh": STARTS} | apache, "NONE=", "/tmp/kraft-combined-logs"),
            (strimzi, "NONE=", "/var/lib/kafka/data-0/kafka-log1"),
        ]:
            output = self.call(*self.container(files, "--rm", "-e", variable, "-v", f"data:{data}"), *[STRIMZI] * (files is strimzi))
            self.assertRegex(output, f"^kafsck prestart: kept .* in {data}/prestart-.*\nstarted {next(iter(files))}")
            next(volume.glob("prestart-*")).unlink()
        self.assertEqual(self.call(*self.container(strimzi, "--rm"), "echo", "Connect"), "Connect\n")

    def test_stop(self) -> None:
        slow = "#!/bin/sh\ntrap 'sleep 1; echo finished; exit' TERM\necho keeping\nwhile :; do sleep 1; done\n"
        self.call(*self.container({APACHE: STARTS, "/slow": slow}, "-d", "--name", "kafka", "-e", "KAFSCK=/slow"))
        self.wait_until(lambda: "keeping" in self.call("podman", "logs", "kafka"))
        self.call("podman", "stop", "--time", "60", "kafka")
        self.assertEqual(self.call("podman", "logs", "kafka").split(), ["keeping", "finished"])
        self.assertEqual(self.call("podman", "wait", "kafka").strip(), "143")


class Systemd(Podman):
    """The container has this machine's /usr, but only the units of the test and of the journal."""

    def put(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def inside(self, command: str) -> str:
        return self.call("podman", "exec", "host", "sh", "-c", command)

    def setUp(self) -> None:
        super().setUp()
        self.root = self.dir / "root"
        self.put("etc/passwd", f"root:x:0:0::/:/bin/sh\ncp-kafka:x:{USER}:{USER}::/:/bin/sh\n")
        self.put("etc/group", f"root:x:0:\nconfluent:x:{USER}:\n")
        for name in "bin", "lib", "lib64", "sbin":
            (self.root / name).symlink_to(f"usr/{name}")
        for folder in "var/tmp", "local/bin", "local/kafka", "metrics":
            (self.root / folder).mkdir(parents=True)
        self.call("chown", str(USER), self.root / "local/kafka", self.root / "metrics")
        shutil.copy(program("kafsck"), self.root / "local/bin")
        self.put("units/default.target", "[Unit]\nWants=systemd-journald.service\n")
        self.put("units/sysinit.target", "[Unit]\n")
        for unit in [*Path("/lib/systemd/system").glob("systemd-journald.s*"), *(DEPLOY / "systemd").glob("kafsck-scrub.*")]:
            if unit.is_file():
                shutil.copy(unit, self.root / "units")
        self.put("units/kafsck-scrub.service.d/user.conf", "[Service]\nUser=cp-kafka\n")
        self.settings = "KAFSCK_LOG_DIRS=/usr/local/kafka/data\nKAFSCK_METRICS=/metrics/kafsck.prom\n"
        self.put("etc/default/kafsck", self.settings)
        self.data = self.root / "local/kafka/data"

    def boot(self) -> None:
        mounts = ["/usr:/usr:ro", f"{self.root}/local:/usr/local"]
        # The sandbox of the nightly unit needs namespaces of its own.
        self.call("podman", "run", "-d", "--name", "host", "--network", "none", "--systemd", "always", "--cap-add", "SYS_ADMIN,NET_ADMIN",
                  "-e", "SYSTEMD_UNIT_PATH=/units", *(f"-v={m}" for m in mounts), "--rootfs", self.root, "/lib/systemd/systemd")
        self.wait_until(lambda: self.inside("systemctl is-system-running || true").strip() in ("running", "degraded"))

    def scrub(self) -> list[str]:
        self.inside("systemctl start kafsck-scrub || { journalctl -u kafsck-scrub; false; }")
        return (self.root / "metrics/kafsck.prom").read_text().splitlines()

    def test_failover(self) -> None:
        """In place of Kafka, the unit puts the recording of the broker after its start in place."""
        self.call("cp", "-a", self.recording("divergence/stage-a") / "broker-1", self.data)
        self.call("cp", "-a", self.recording("divergence/stage-a2") / "broker-1", self.data.with_name("started"))
        self.call("chown", "-R", str(USER), self.data.parent)
        self.call("chmod", "-R", "u+w", self.data.parent)
        self.put("etc/kafka/server.properties", "log.dirs=/usr/local/kafka/data")
        self.put("units/confluent-server.service", """
            [Service]
            Type=oneshot
            User=cp-kafka
            Group=confluent
            WorkingDirectory=/usr/local/kafka
            ExecStart=/bin/sh -c 'mv data/prestart-* started && rm -r data && mv started data'
        """)
        self.put("units/confluent-server.service.d/kafsck-prestart.conf", (DEPLOY / "systemd/kafsck-prestart.conf").read_text())
        self.boot()
        self.inside("systemctl start confluent-server kafsck-scrub.timer")
        self.assertIn("kafsck prestart: kept the end of", self.inside("journalctl -u confluent-server"))
        (file,) = self.data.glob("prestart-*")
        self.assertEqual((file.stat().st_uid, file.stat().st_mode & 0o777), (USER, 0o600))
        size = file.stat().st_size
        self.scrub()
        self.assertLess(file.stat().st_size, size)
        self.assertEqual((file.stat().st_uid, file.stat().st_mode & 0o777), (USER, 0o600))

    def test_known_loss(self) -> None:
        before = self.recording("unclean-election/stage-b")
        self.call("cp", "-a", self.recording("unclean-election/stage-c") / "broker-1", self.data)
        self.put("etc/kafsck/incident-1.jsonl", self.call("kafsck", "loss", "--json", before, code=1))
        self.call("kafsck", "prestart", before / "broker-1", "--out", self.data)
        self.call("chown", "-R", str(USER), self.data)
        self.boot()
        self.assertIn('kafsck_findings{severity="loss"} 1', self.scrub())
        self.put("etc/default/kafsck", self.settings + "KAFSCK_FLAGS=--known /etc/kafsck/incident-1.jsonl\n")
        self.assertIn("kafsck_exit_code 0", self.scrub())
