"""The Job against a real API server. There is no kubelet, so its command runs outside a container."""

import json
import secrets
import subprocess

from harness import DEPLOY, LOOPBACK, Case, free_port


class Kubernetes(Case):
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

    def test_job(self) -> None:
        config = self.start_api_server()
        self.call("kubectl", config, "create", "namespace", "kafka")
        self.call("kubectl", config, "label", "namespace", "kafka", "pod-security.kubernetes.io/enforce=restricted")
        self.call("kubectl", config, "create", "serviceaccount", "default")
        job = self.call(DEPLOY / "kubernetes/collect.sh", "prod-brokers-3", "team/kafsck:1", config, "--validate=strict",
                        "--warnings-as-errors", "--output=json")
        spec = json.loads(job)["spec"]["template"]["spec"]
        self.assertNotIn("my-cluster", job)

        # Its pod is admitted too, by a server that does reject a wrong one.
        pod = json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "collect"}, "spec": spec})
        create = ["kubectl", config, "create", "--dry-run=server", "-f", "-"]
        self.call(*create, stdin=pod)
        self.call(*create, stdin=pod.replace('"runAsUser": 1001', '"runAsUser": 0'), code=1)

        container = spec["containers"][0]
        self.assertEqual(container["image"], "team/kafsck:1")
        self.assertEqual(spec["volumes"][0]["persistentVolumeClaim"], {"claimName": "data-0-prod-brokers-3", "readOnly": True})
        self.assertEqual(container["volumeMounts"][0], {"name": "data", "mountPath": "/var/lib/kafka/data-0", "readOnly": True})

        stage = self.recording("busy/incident")
        expected = self.losses(stage)
        for mount in container["volumeMounts"]:
            (self.dir / mount["mountPath"].lstrip("/")).mkdir(parents=True)
        (stage / "broker-3").rename(self.dir / "var/lib/kafka/data-0/kafka-log3")
        self.call("kafsck", *(arg.lstrip("/") for arg in container["args"]))
        self.assertEqual(self.losses(stage, "out/bundle.kafsck"), expected)
