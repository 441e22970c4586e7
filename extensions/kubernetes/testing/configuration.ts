// Writes the files that the programs of the test cluster read. The scripts use the same addresses:
//
//   10.200.0.100    the API server        10.200.0.N      machine-N
//   10.200.0.53     CoreDNS               10.244.N.0/24   the pods of machine-N
//   10.96.0.0/16    Services              10.201.0.2      a server outside the cluster
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { outputOf } from "../../../docker/testing/swarm.js";

export const machines: readonly string[] = ["machine-1", "machine-2", "machine-3"];
export const context = "minos-test";
export const networkPlugins = "/usr/lib/cni";
/** scripts/outside.sh runs this server. */
export const outsideServer = { name: "db.outside.test", address: "10.201.0.2", port: 7000 };

const apiServerAddress = "10.200.0.100";
const apiServiceAddress = "10.96.0.1";
const dnsServerAddress = "10.200.0.53";
const dnsServiceAddress = "10.96.0.10";

const podRangeOf = (machine: string): string => `10.244.${machines.indexOf(machine) + 1}.0/24`;

export const containerdSocket = (folder: string, machine: string): string => join(folder, machine, "containerd.sock");

/** The image of the container that only holds a pod's namespaces. Its tag keeps two starting clusters apart. */
export const pauseImageOf = (folder: string): string => `minos.local/pause:${basename(folder)}`;

/** Fills the folder of a cluster whose API server the host reaches at this port of its loopback address. */
export async function configure(folder: string, port: number): Promise<void> {
  mkdirSync(join(folder, "logs"));
  mkdirSync(join(folder, "volumes"));

  await configureAccess(folder, port);
  for (const machine of machines) configureMachine(folder, machine);
  write(join(folder, "Corefile"), corefileOf(folder));

  const items = [...machines.map(nodeOf), ...dnsObjects(), storageClass];
  write(join(folder, "objects.json"), { apiVersion: "v1", kind: "List", items });
}

function write(path: string, content: string | object): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
}

async function configureAccess(folder: string, port: number): Promise<void> {
  const certificate = join(folder, "cert.pem");
  const addresses = ["127.0.0.1", apiServerAddress, apiServiceAddress].map((address) => `IP:${address}`);
  const names = ["", ".default", ".default.svc", ".default.svc.cluster.local"].map((end) => `DNS:kubernetes${end}`);
  const extension = `subjectAltName=${[...addresses, ...names].join(",")}`;
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=minos".split(" ");
  await outputOf("openssl", ...request, "-addext", extension, "-keyout", join(folder, "key.pem"), "-out", certificate);

  const token = randomUUID();
  write(join(folder, "tokens.csv"), `${token},admin,admin,system:masters\n`);

  const authority = readFileSync(certificate, "base64");
  const kubeconfigFor = (server: string): object => ({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: context, cluster: { server, "certificate-authority-data": authority } }],
    users: [{ name: "admin", user: { token } }],
    contexts: [{ name: context, context: { cluster: context, user: "admin" } }],
    "current-context": context,
  });
  write(join(folder, "kubeconfig"), kubeconfigFor(`https://127.0.0.1:${port}`));
  write(join(folder, "control-plane.kubeconfig"), kubeconfigFor(`https://${apiServerAddress}:6443`));
}

function configureMachine(folder: string, machine: string): void {
  const networks = join(folder, machine, "networks");
  const ipam = { type: "host-local", subnet: podRangeOf(machine), routes: [{ dst: "0.0.0.0/0" }] };
  write(join(networks, "pods.conflist"), { cniVersion: "1.0.0", name: "pods", plugins: [{ type: "ptp", ipam }] });

  // A host without CAP_SYS_RESOURCE cannot lower a process's oom_score_adj. containerd and the kubelet would try.
  write(
    join(folder, machine, "containerd.toml"),
    `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
grpc = { address = "${containerdSocket(folder, machine)}" }
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${pauseImageOf(folder)}"
restrict_oom_score_adj = true
cni = { bin_dir = "${networkPlugins}", conf_dir = "${networks}" }
`,
  );
  write(join(folder, machine, "kubelet.json"), {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    containerRuntimeEndpoint: `unix://${containerdSocket(folder, machine)}`,
    oomScoreAdj: 0,
    cgroupRoot: `/${basename(folder)}/${machine}`,
    failSwapOn: false,
    // An image that the kubelet has collected could not be pulled again.
    imageGCHighThresholdPercent: 100,
    volumePluginDir: "/run/volume-plugins",
    clusterDNS: [dnsServiceAddress],
    clusterDomain: "cluster.local",
    resolvConf: "",
    tlsCertFile: join(folder, "cert.pem"),
    tlsPrivateKeyFile: join(folder, "key.pem"),
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
  });
}

/** A node is made before its kubelet starts, so that its range of addresses is the one that the routes have. */
function nodeOf(machine: string): object {
  return { apiVersion: "v1", kind: "Node", metadata: { name: machine }, spec: { podCIDR: podRangeOf(machine) } };
}

/** CoreDNS has no cache here, so a new pod is found at once. Only one name outside the cluster exists. */
function corefileOf(folder: string): string {
  return `cluster.local in-addr.arpa {
  bind ${dnsServerAddress}
  kubernetes {
    kubeconfig ${join(folder, "control-plane.kubeconfig")} ${context}
    pods insecure
    ttl 1
  }
}
${outsideServer.name} {
  bind ${dnsServerAddress}
  hosts {
    ${outsideServer.address} ${outsideServer.name}
  }
}
. {
  bind ${dnsServerAddress}
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`;
}

/** CoreDNS runs beside the API server and not in a pod, so it survives the loss of any machine. */
function dnsObjects(): readonly object[] {
  const metadata = { name: "kube-dns", namespace: "kube-system" };
  const ports = [
    { name: "dns", port: 53, protocol: "UDP" },
    { name: "dns-tcp", port: 53, protocol: "TCP" },
  ];
  return [
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadata, labels: { "k8s-app": "kube-dns" } },
      spec: { clusterIP: dnsServiceAddress, ports },
    },
    {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { ...metadata, labels: { "kubernetes.io/service-name": "kube-dns" } },
      addressType: "IPv4",
      endpoints: [{ addresses: [dnsServerAddress], conditions: { ready: true } }],
      ports,
    },
  ];
}

/** scripts/volumes.sh is the provisioner of this class. */
const storageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "standard", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
  provisioner: "minos.local/folder",
  volumeBindingMode: "WaitForFirstConsumer",
};
