"""Three control plane nodes and a client as network namespaces, with the image under runc and real API servers."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import namespaces
import waiting

ROOT: pathlib.Path = pathlib.Path(__file__).resolve().parents[3]
VIP: str = "192.0.2.10"
NODES: dict[str, str] = {"cp1": "192.0.2.11", "cp2": "192.0.2.12", "cp3": "192.0.2.13"}
CLIENT: str = "192.0.2.100"
Word = str | pathlib.Path


def run(*command: Word) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=120)
    assert result.returncode == 0, f"{' '.join(map(str, command))}: {result.stdout}{result.stderr}"
    return result.stdout


def succeeds(*command: Word) -> bool:
    return subprocess.run(command, capture_output=True, check=False, timeout=120).returncode == 0


wait_for = waiting.Waiter(AssertionError, seconds=30, pause=0.1)


class Lab:
    """Each node has a directory that stands for its root. The client's host also has the switch and etcd."""

    def __init__(self, image: pathlib.Path, directory: pathlib.Path) -> None:
        self.image = image
        self.directory = directory
        self.pki = directory / "pki"
        self.spaces = {host: f"baton-k8s-{os.getpid()}-{host}" for host in ("client", *NODES)}
        self.runc: list[Word] = ["runc", "--root", directory / "runc"]
        self.processes: list[subprocess.Popen[bytes]] = []
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        self.pods: dict[str, subprocess.Popen[bytes]] = {}

    def open(self) -> None:
        self.connect()
        self.make_certificates()
        self.prepare_nodes()
        url = f"http://{CLIENT}:2379"
        self.start(
            "client",
            "etcd",
            [
                "etcd",
                f"--data-dir={self.directory}/etcd",
                f"--listen-client-urls={url}",
                f"--advertise-client-urls={url}",
            ],
        )

    def close(self) -> None:
        for node in self.pods:
            succeeds(*self.runc, "delete", "--force", self.spaces[node])
        for process in self.processes:
            process.kill()
            process.wait()
        for space in self.spaces.values():
            namespaces.delete(space)

    def on(self, host: str) -> list[Word]:
        return ["nsenter", f"--net={namespaces.path(self.spaces[host])}"]

    def ip(self, host: str, words: str) -> str:
        return namespaces.ip(self.spaces[host], words)

    def start(self, host: str, name: str, command: list[Word]) -> subprocess.Popen[bytes]:
        with (self.directory / f"{host}-{name}.log").open("ab") as log:
            process = subprocess.Popen(
                [*self.on(host), *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.directory
            )
        self.processes.append(process)
        return process

    def connect(self) -> None:
        for space in self.spaces.values():
            namespaces.add(space)
        namespaces.add_switch(self.spaces["client"], CLIENT)
        for node, address in NODES.items():
            namespaces.plug(self.spaces["client"], node, self.spaces[node], address)
        # kubeadm wants one. It leads to a host of this lab.
        self.ip("cp1", f"route add default via {CLIENT}")

    def make_certificates(self) -> None:
        phase: list[Word] = [*self.on("cp1"), "kubeadm", "init", "phase"]
        version = run("kubeadm", "version", "-o", "short").strip()
        common = [f"--cert-dir={self.pki}", f"--kubernetes-version={version}", f"--control-plane-endpoint={VIP}:6443"]
        run(*phase, "certs", "all", *common, f"--apiserver-cert-extra-sans={','.join(NODES.values())}")
        run(*phase, "kubeconfig", "super-admin", *common, f"--kubeconfig-dir={self.directory}")

    def prepare_nodes(self) -> None:
        """Does what the guide says, with the programs of the image alone."""
        archive, layout = self.image / "baton.tar", self.directory / "layout"
        manifest = self.image / "baton-pod.yaml"
        self.pod: Any = json.loads(run("kubectl", "patch", "--local", "-f", manifest, "-p", "{}", "-o", "json"))["spec"]
        # skopeo checks every digest, and finds the image only if the manifest has its name right.
        run("skopeo", "copy", f"oci-archive:{archive}:{self.pod['containers'][0]['image']}", f"oci:{layout}:baton")
        run("umoci", "unpack", "--image", f"{layout}:baton", self.directory / "bundle")
        self.files = self.directory / "bundle/rootfs"
        self.entrypoint: list[str] = json.loads(run("skopeo", "inspect", "--config", f"oci:{layout}:baton"))["config"][
            "Entrypoint"
        ]
        run(self.files / "baton", "keygen", self.directory / "key")
        configuration = re.findall(r"```yaml\n(.*?)```", (ROOT / "Docs/Guide/Kubernetes.md").read_text(), re.DOTALL)[0]
        (self.directory / "baton.yaml").write_text(configuration)
        for node in NODES:
            root = self.directory / node
            run(
                "install",
                "-D",
                "-m",
                "600",
                "-t",
                root / "etc/baton",
                self.directory / "key",
                self.directory / "baton.yaml",
            )
            (root / "etc/kubernetes/pki").mkdir(parents=True)
            shutil.copy(self.pki / "ca.crt", root / "etc/kubernetes/pki")

    def start_pod(self, node: str) -> None:
        """Stands in for the kubelet: turns the manifest into a configuration for runc."""
        (container,) = self.pod["containers"]
        security = container["securityContext"]
        assert self.pod["hostNetwork"] and security["capabilities"]["drop"] == ["ALL"]
        capabilities = [f"CAP_{name}" for name in security["capabilities"]["add"]]
        spec = json.loads((self.directory / "bundle/config.json").read_text())
        spec["hostname"] = node
        spec["root"] = {"path": str(self.files), "readonly": security["readOnlyRootFilesystem"]}
        spec["process"].pop("rlimits", None)
        spec["process"].update(
            terminal=False,
            args=self.entrypoint + container["args"],
            noNewPrivileges=not security["allowPrivilegeEscalation"],
            capabilities=dict.fromkeys(("bounding", "effective", "permitted"), capabilities),
        )
        # It stays in the node's network, in which runc starts.
        spec["linux"]["namespaces"] = [{"type": kind} for kind in ("pid", "ipc", "uts", "mount")]
        spec["linux"]["readonlyPaths"] = ["/proc/sys"]
        volumes = {volume["name"]: volume["hostPath"] for volume in self.pod["volumes"]}
        for mount in container["volumeMounts"]:
            volume = volumes[mount["name"]]
            source = self.directory / node / volume["path"].lstrip("/")
            if volume["type"] == "DirectoryOrCreate":
                source.mkdir(mode=0o755, parents=True, exist_ok=True)
            options = ["rbind", "ro" if mount.get("readOnly") else "rw"]
            spec["mounts"].append({"destination": mount["mountPath"], "source": str(source), "options": options})
        (self.directory / node / "config.json").write_text(json.dumps(spec))
        self.pods[node] = self.start(
            node, "baton", [*self.runc, "run", "--bundle", self.directory / node, self.spaces[node]]
        )
        wait_for(f"Baton on {node}", lambda: succeeds(*self.baton(node, "events")))

    def stop_pod(self, node: str, signal: str) -> int:
        run(*self.runc, "kill", self.spaces[node], signal)
        return self.pods[node].wait(30)

    def probers(self, node: str) -> dict[int, int]:
        """The user of each prober in a pod, by its process id on the host."""
        lines: list[str] = run(*self.runc, "ps", self.spaces[node], "-eo", "pid,uid,comm").splitlines()
        return {int(line.split()[0]): int(line.split()[1]) for line in lines if line.endswith("baton-prober")}

    def start_server(self, node: str) -> None:
        self.servers[node] = self.start(
            node,
            "apiserver",
            [
                # On a real node it would not compete with two other API servers for Baton's processor.
                "nice",
                "kube-apiserver",
                f"--advertise-address={NODES[node]}",
                f"--etcd-servers=http://{CLIENT}:2379",
                "--authorization-mode=Node,RBAC",
                "--service-cluster-ip-range=10.96.0.0/12",
                "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
                f"--service-account-key-file={self.pki}/sa.pub",
                f"--service-account-signing-key-file={self.pki}/sa.key",
                f"--client-ca-file={self.pki}/ca.crt",
                f"--tls-cert-file={self.pki}/apiserver.crt",
                f"--tls-private-key-file={self.pki}/apiserver.key",
            ],
        )

    def baton(self, node: str, *words: str) -> list[Word]:
        return [self.files / "baton", *words, f"--runtime-directory={self.directory}/{node}/run/baton"]

    def kubectl(self, *words: Word) -> list[Word]:
        options = [f"--kubeconfig={self.directory}/super-admin.conf", f"--cache-dir={self.directory}/cache"]
        return [*self.on("client"), "kubectl", *options, *words]

    def holders(self) -> list[str]:
        return [node for node in NODES if f" {VIP}/" in self.ip(node, "address")]
