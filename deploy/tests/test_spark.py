"""The Spark job on a standalone cluster that loses one of its two workers in the middle of a shard."""

from harness import DEPLOY, LOOPBACK, TIMEOUT, Case, free_port, kill, program


class Spark(Case):
    def start_daemon(self, name: str, main: str, port: int, *args: str) -> None:
        self.start(name, "spark-class", f"org.apache.spark.deploy.{main}", "--host", LOOPBACK, "--port", str(port),
                   "--webui-port", str(free_port()), *args, WORKER=name)

    def start_cluster(self) -> str:
        self.write("spark-defaults.conf", f"""
            spark.driver.host {LOOPBACK}
            spark.driver.bindAddress {LOOPBACK}
            spark.master.rest.enabled false
            spark.ui.enabled false
        """)
        self.env |= {"SPARK_LOCAL_IP": LOOPBACK, "SPARK_CONF_DIR": str(self.dir), "SPARK_LOCAL_DIRS": str(self.dir),
                     "JAVA_TOOL_OPTIONS": f"-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.io.tmpdir={self.dir}"}
        port = free_port()
        master = f"spark://{LOOPBACK}:{port}"
        self.start_daemon("master", "master.Master", port)
        self.wait_until(lambda: "ALIVE" in self.log("master"))
        for name in ("victim", "survivor"):
            self.start_daemon(name, "worker.Worker", free_port(), "--cores", "1", "--memory", "1g", "-d", str(self.dir / name), master)
        self.wait_until(lambda: self.log("master").count("Registering worker") >= 2)
        return master

    def test_worker_killed(self) -> None:
        stage = self.recording("busy/incident")
        # The victim stalls after part of its output. The survivor waits, so that the victim gets a task.
        wrapper = self.write("wrapper", f"""#!/bin/sh
            if [ "$WORKER" = victim ]; then
                {program("kafsck")} "$@" | head -n 5
                touch {self.dir}/stalled
                while [ -d {self.dir} ]; do sleep 1; done
                exit 70
            fi
            while [ -d {self.dir} ] && [ ! -e {self.dir}/stalled ]; do sleep 1; done
            case "$*" in loss*2/4) echo "simulated crash" >&2; exit 70 ;; esac
            exec {program("kafsck")} "$@"
        """)
        wrapper.chmod(0o755)
        submit = ["spark-submit", "--master", self.start_cluster(), str(DEPLOY / "spark/shards.py"), "--kafsck", str(wrapper),
                  "--shards", "4", "--metrics", "m.prom"]

        driver = self.start("driver", *submit, "--out", "shards", "--", stage)
        self.wait_until((self.dir / "stalled").exists)
        kill(self.started["victim"])
        self.assertEqual(driver.wait(TIMEOUT), 3, self.log("driver"))
        self.assertIn("Lost executor", self.log("driver"))
        self.assertIn(self.call("kafsck", stage, code=3), self.log("driver"))
        self.assertEqual(self.call("kafsck", "merge", "--json", "shards", code=3), self.call("kafsck", "--json", stage, code=3))
        self.assertIn("kafsck_exit_code 3", (self.dir / "m.prom").read_text().splitlines())

        # A shard that fails on every attempt is named, and the others still give their result.
        output = self.call(*submit, "--out", "partial", "--", "loss", stage, code=3)
        self.assertIn("simulated crash", output)
        self.assertIn("shard 2/4: missing", output)
        self.assertIn("kafsck_run_complete 0", (self.dir / "m.prom").read_text().splitlines())
