"""The Job and the guide against a real API server, scheduler and controllers.

There is no kubelet, so the Job's command runs outside a container. There is no Strimzi operator
either: the tests create the objects that it would.
"""

import json
import re
import secrets
import subprocess
from typing import Any

from harness import DEPLOY, LOOPBACK, Case, free_port

Object = dict[str, Any]


def new(api: str, kind: str, name: str, metadata: Object | None = None, **fields: Any) -> Object:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name} | (metadata or {})} | fields


def node(name: str) -> Object:
    room = {"cpu": "8", "memory": "32Gi", "pods": "100"}
    return new("v1", "Node", name, {"labels": {"kubernetes.io/hostname": name}}, status={"capacity": room, "allocatable": room})


def bound_claim(name: str) -> list[Object]:
    """Returns a claim and its network volume, which can be attached to any node."""
    modes, size = ["ReadWriteOnce"], {"storage": "1Gi"}
    return [
        new("v1", "PersistentVolume", name, spec={"accessModes": modes, "capacity": size, "csi": {"driver": "test", "volumeHandle": name}}),
        new("v1", "PersistentVolumeClaim", name, {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
            spec={"accessModes": modes, "resources": {"requests": size}, "volumeName": name}),
    ]


def broker(name: str, on: str, **metadata: Any) -> Object:
    """Returns a pod with the labels of Strimzi 0.46 and later (WorkloadUtils.createStatefulPod)."""
    pod_set = name.rpartition("-")[0]
    cluster, _, pool = pod_set.rpartition("-")
    labels = {f"strimzi.io/{key}": value for key, value in {
        "cluster": cluster, "kind": "Kafka", "name": f"{cluster}-kafka", "component-type": "kafka", "pool-name": pool,
        "broker-role": "true", "controller-role": "false", "controller": "strimzipodset", "controller-name": pod_set, "pod-name": name,
    }.items()}
    # Without a kubelet, only a pod with no grace period can be deleted.
    return new("v1", "Pod", name, {"labels": labels} | metadata,
               spec={"nodeName": on, "terminationGracePeriodSeconds": 0, "containers": [{"name": "kafka", "image": "kafka"}]})


def custom_resource(group: str, kind: str) -> Object:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return new("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", spec={
        "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]})


class Kubernetes(Case):
    def setUp(self) -> None:
        super().setUp()
        self.config = self.start_api_server()
        self.kubectl("create", "namespace", "kafka")
        self.kubectl("create", "serviceaccount", "default")

    def start_api_server(self) -> str:
        """Returns the flag that points kubectl to it."""
        client, peer, port, token = f"http://{LOOPBACK}:{free_port()}", f"http://{LOOPBACK}:{free_port()}", free_port(), secrets.token_hex()
        self.start("etcd", "etcd", "--data-dir=etcd", f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                   f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        self.call("ssh-keygen", "-q", "-t", "rsa", "-b", "2048", "-m", "PEM", "-N", "", "-f", "signing.key")
        self.write("tokens.csv", f"{token},test,test,system:masters\n")
        server = f"https://{LOOPBACK}:{port}"
        self.start("api", "kube-apiserver", f"--etcd-servers={client}", f"--bind-address={LOOPBACK}", f"--advertise-address={LOOPBACK}",
                   f"--secure-port={port}", "--endpoint-reconciler-type=none", "--cert-dir=certs", "--token-auth-file=tokens.csv",
                   "--authorization-mode=RBAC", f"--service-account-issuer={server}", "--service-account-key-file=signing.key",
                   "--service-account-signing-key-file=signing.key")
        config = self.write("kubeconfig", json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": server, "certificate-authority": "certs/apiserver.crt"}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": "kafka"}}],
        }))
        flag = f"--kubeconfig={config}"
        self.wait_until(lambda: "Serving securely" in self.log("api"))
        probe = ["kubectl", flag, "get", "--raw=/readyz"]
        self.wait_until(lambda: subprocess.run(probe, env=self.env, capture_output=True, check=False).returncode == 0)
        return flag

    def start_component(self, name: str, *flags: str) -> None:
        self.start(name, name, self.config, "--leader-elect=false", "--secure-port=0", f"--bind-address={LOOPBACK}", *flags)

    def kubectl(self, *args: str, code: int = 0, stdin: str = "") -> str:
        return self.call("kubectl", self.config, *args, code=code, stdin=stdin)

    def create(self, *objects: Object) -> None:
        self.kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def collect(self, pod: str) -> Object:
        """Starts the Job and returns it."""
        output = self.call(DEPLOY / "kubernetes/collect.sh", pod, "team/kafsck:1", self.config, "--validate=strict", "--warnings-as-errors",
                           "--output=json")
        self.assertNotIn("my-cluster", output)
        return dict(json.loads(output))

    def scheduled_on(self, job: Object) -> str:
        """Waits for the scheduler's decision. Returns "" if it found no node."""
        def decided() -> list[Object]:
            pods = json.loads(self.kubectl("get", "pods", "-o", "json", "-l", f"job-name={job['metadata']['name']}"))["items"]
            return [p for p in pods if any(c["type"] == "PodScheduled" for c in p["status"].get("conditions", []))]
        self.wait_until(lambda: bool(decided()))
        return str(decided()[0]["spec"].get("nodeName", ""))

    def test_job(self) -> None:
        claims = ["data-0-prod-brokers-3", "data-1-prod-brokers-3", "data-0-prod-brokers-33", "data-prod-brokers-4", "data-0-prod-brokers-5"]
        self.create(*(node(f"node-{n}") for n in range(1, 7)), *(x for name in claims for x in bound_claim(name)),
                    broker("prod-brokers-3", on="node-5"), broker("prod-brokers-4", on="node-2"))
        self.kubectl("label", "namespace", "kafka", "pod-security.kubernetes.io/enforce=restricted")
        self.start_component("kube-scheduler")
        self.start_component("kube-controller-manager", "--controllers=job")

        jbod, single, stopped = (self.collect(f"prod-brokers-{n}") for n in (3, 4, 5))
        self.assertEqual(self.scheduled_on(jbod), "node-5")
        self.assertEqual(self.scheduled_on(single), "node-2")
        self.assertNotEqual(self.scheduled_on(stopped), "")
        self.assertIn("/var/lib/kafka/data/kafka-log4", single["spec"]["template"]["spec"]["containers"][0]["args"])

        # The scheduler does refuse a label that Strimzi no longer sets, and the policy does refuse root.
        spec = jbod["spec"]["template"]["spec"]
        outdated = json.loads(json.dumps(spec).replace("strimzi.io/pod-name", "statefulset.kubernetes.io/pod-name"))
        control = new("batch/v1", "Job", "outdated", spec={"template": {"spec": outdated}})
        self.create(control)
        self.assertEqual(self.scheduled_on(control), "")
        as_root = json.dumps(new("v1", "Pod", "root", spec=spec)).replace('"runAsUser": 1001', '"runAsUser": 0')
        self.kubectl("create", "--dry-run=server", "-f", "-", stdin=as_root, code=1)

        container = spec["containers"][0]
        self.assertEqual(container["image"], "team/kafsck:1")
        self.assertEqual([v["persistentVolumeClaim"] for v in spec["volumes"][:-1]], [{"claimName": c, "readOnly": True} for c in claims[:2]])
        self.assertEqual(container["volumeMounts"][:-1],
                         [{"name": v, "mountPath": f"/var/lib/kafka/{v}", "readOnly": True} for v in ("data-0", "data-1")])

        stage = self.recording("recovery-power-loss/power")
        expected = self.losses(stage)
        for mount in container["volumeMounts"]:
            (self.dir / mount["mountPath"].lstrip("/")).mkdir(parents=True)
        for disk in (0, 1):
            (stage / f"broker-3/d{disk}").rename(self.dir / f"var/lib/kafka/data-{disk}/kafka-log3")
        (stage / "broker-3").rmdir()
        self.call("kafsck", *(arg.lstrip("/") for arg in container["args"]))
        self.assertEqual(self.losses(stage, "out/bundle.kafsck"), expected)

    def test_guide_stops_one_broker(self) -> None:
        """Strimzi recreates a pod while its pod set exists, and a pod set unless the cluster is paused."""
        guide = (DEPLOY.parent / "docs/collecting.md").read_text()
        stop = next(block for block in re.findall(r"```sh\n(.*?)```", guide, re.DOTALL) if "strimzipodset" in block)
        self.create(custom_resource("kafka.strimzi.io", "Kafka"), custom_resource("core.strimzi.io", "StrimziPodSet"))
        self.kubectl("wait", "crd", "--all", "--for=condition=Established")
        self.create(new("kafka.strimzi.io/v1", "Kafka", "my-cluster"), new("core.strimzi.io/v1", "StrimziPodSet", "my-cluster-brokers"))
        owner = {"apiVersion": "core.strimzi.io/v1", "kind": "StrimziPodSet", "name": "my-cluster-brokers", "controller": True,
                 "uid": self.kubectl("get", "strimzipodset", "my-cluster-brokers", "-o", "jsonpath={.metadata.uid}")}
        self.create(*(broker(f"my-cluster-brokers-{n}", on="node-1", ownerReferences=[owner]) for n in (0, 1)),
                    *bound_claim("data-0-my-cluster-brokers-1"))
        self.start_component("kube-controller-manager", "--controllers=garbagecollector")
        self.env["KUBECONFIG"] = str(self.dir / "kubeconfig")

        def remaining() -> list[str]:
            return [name.rpartition("/")[2] for name in self.kubectl("get", "strimzipodsets,pods,pvc", "-o", "name").split()]

        # Nothing is deleted until the operator has confirmed the pause.
        before = remaining()
        self.call("sh", "-c", stop.replace("--timeout=10m", "--timeout=1s"), code=1)
        self.assertEqual(remaining(), before)
        kafka = json.loads(self.kubectl("get", "kafka", "my-cluster", "-o", "json"))
        self.assertEqual(kafka["metadata"]["annotations"], {"strimzi.io/pause-reconciliation": "true"})

        paused = {"status": {"conditions": [{"type": "ReconciliationPaused", "status": "True"}]}}
        self.kubectl("patch", "kafka", "my-cluster", "--type=merge", "-p", json.dumps(paused))
        self.call("sh", "-c", stop)
        self.assertEqual(remaining(), ["my-cluster-brokers-0", "data-0-my-cluster-brokers-1"])
