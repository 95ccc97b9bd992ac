"""Metrics, alert rules and systemd units, checked by promtool and systemd-analyze."""

import re

from harness import DEPLOY, Case, program

RULES = DEPLOY / "prometheus/alerts.yml"


class Monitoring(Case):
    def metrics(self) -> str:
        text = (self.dir / "m.prom").read_text()
        self.call("promtool", "check", "metrics", stdin=text)
        return text

    def test_metrics(self) -> None:
        stage = self.recording("busy/incident")
        self.write("shard", self.call("kafsck", "--shard", "1/2", "--json", stage, code=3))
        for code, args in [(2, ["check", "nowhere"]), (3, ["merge", "shard"]), (1, ["check", str(stage)]), (3, [str(stage)])]:
            self.call("kafsck", *args, "--metrics", "m.prom", code=code)
            self.assertIn(f"kafsck_exit_code {code}\n", self.metrics())
        names = re.compile(r"kafsck_\w+")
        written = set(names.findall(self.metrics()))
        self.assertLessEqual(set(names.findall(RULES.read_text())), written)
        self.write("known.jsonl", self.call("kafsck", "loss", "--json", stage, code=3))
        self.call("kafsck", "--known", "known.jsonl", stage, "--metrics", "m.prom")
        table = [line for line in (DEPLOY.parent / "docs/reference/outputs.md").read_text().splitlines() if line.startswith("|")]
        self.assertEqual(set(names.findall("".join(table))), written | set(names.findall(self.metrics())))

    def test_rules(self) -> None:
        self.call("promtool", "check", "rules", RULES)
        self.call("promtool", "test", "rules", DEPLOY / "tests/alerts_test.yml")

    def test_units(self) -> None:
        service, timer = (self.write(unit.name, re.sub(r"(/usr/bin/env )kafsck", rf"\g<1>{program('kafsck')}", unit.read_text()))
                          for unit in sorted((DEPLOY / "systemd").glob("kafsck-scrub.*")))
        self.call("systemd-analyze", "verify", "--recursive-errors=no", service, timer)
        self.assertNotRegex(service.read_text(), r"ExecStart=-?\w", "systemd before version 239 needs an absolute path")
        script = "\n".join(re.findall(r"ExecStart=-?(.*)", service.read_text())).replace("/var/tmp/", "")
        healthy = self.recording("busy/healthy-frozen") / "broker-1"
        for log_dirs, code in [(f"{healthy}", 0), (f"{healthy} nowhere", 2), ("nowhere", 64)]:
            (self.dir / "scrub.kafsck").unlink(missing_ok=True)
            self.env |= {"KAFSCK_LOG_DIRS": log_dirs, "KAFSCK_RATE": "100MiB", "KAFSCK_METRICS": "m.prom"}
            self.call("sh", "-c", script, code=code)
            self.assertIn(f"kafsck_run_complete {int(code == 0)}", self.metrics().splitlines())

    def test_prestart_drop_in(self) -> None:
        drop_in = (DEPLOY / "systemd/kafsck-prestart.conf").read_text()
        self.call("systemd-analyze", "verify", "--recursive-errors=no", self.write("kafka.service", "[Service]\nExecStart=/bin/true\n" + drop_in))

    def test_entrypoint(self) -> None:
        entrypoint = DEPLOY / "container/entrypoint.sh"
        self.call("cp", "-r", "--no-preserve=mode", self.recording("unclean-election/stage-b") / "broker-1", "data")
        self.env |= {"KAFKA_LOG_DIRS": "data, nowhere"}
        self.assertIn("started", self.call(entrypoint, "echo", "started"))
        self.assertEqual(len(list(self.dir.glob("data/prestart-*.kafsck"))), 1)
        self.env |= {"KAFSCK": "not-installed"}
        self.call(entrypoint, "sh", "-c", "exit 7", code=7)
