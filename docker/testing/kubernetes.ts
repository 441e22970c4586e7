// A real Kubernetes with one node on this machine. It pulls no image, and keeps its data in memory.
// kubernetes.sh starts its programs, and keeps them away from the machine's settings and its Docker engine.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { findProgram, namesIn } from "../../cluster/index.js";
import { outputOf, sudo, whatNamespacesLack } from "./swarm.js";

const networkPlugins = "/usr/lib/cni";
const readyWithinMs = 90_000;

/** docker/prepare.sh puts only the kubelet on PATH, so that it hides no kubectl of the user. The others lie beside it. */
export const programsFolder = (): string => dirname(realpathSync(findProgram("kubelet") ?? "/"));

/** A sentence that says why no Kubernetes can start here, or null. */
export function whatKubernetesLacks(): string | null {
  const missing = [
    ...["kubelet", "containerd", "ctr", "etcd", "busybox", "openssl"].filter((name) => findProgram(name) === null),
    ...[join(programsFolder(), "kube-apiserver"), join(networkPlugins, "bridge")].filter((path) => !existsSync(path)),
  ];
  return missing.length > 0 ? `there is no ${missing[0]}; run docker/prepare.sh --kubernetes` : whatNamespacesLack();
}

export interface Kubernetes {
  /** The folder behind the only volume, which the first claim gets. */
  readonly volume: string;
  /** Runs a line of sh in which `kubectl` reaches the cluster, and returns its output. Rejects if it fails. */
  sh(line: string): Promise<string>;
  /** Ends all programs of the cluster, and removes its files and control groups. */
  remove(): Promise<void>;
}

/** Starts a cluster whose node has this image of the machine's engine. It enforces the Pod Security level `restricted`. */
export async function startKubernetes(image: string): Promise<Kubernetes> {
  const folder = mkdtempSync(join(tmpdir(), "minos-kubernetes-"));
  const volume = join(folder, "volume");
  mkdirSync(volume);
  chmodSync(volume, 0o777);
  const pause = `minos.local/pause:${process.pid}`;
  await Promise.all([configure(folder, volume, pause), saveImages(folder, image, pause)]);

  const path = `${programsFolder()}:${process.env["PATH"]}`;
  const [program, ...args] = [...sudo, "sh", join(import.meta.dirname, "kubernetes.sh"), folder, path];
  // Detached, so that Ctrl-C leaves the script time to remove the control groups.
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"], detached: true });
  const ended = once(child, "exit");
  const remove = async (): Promise<void> => {
    child.stdin.destroy();
    await ended;
  };
  const pid = String((await once(child.stdout, "data"))[0]).trim();
  const variables = [`PATH=${path}`, `KUBECONFIG=${folder}/kubeconfig`, `KUBECACHEDIR=${folder}/cache`];
  const sh = (line: string) =>
    outputOf(...sudo, "nsenter", "--target", pid, "--net", "env", ...variables, "sh", "-ec", line);
  try {
    await untilReady(sh, folder);
    await sh(`kubectl apply -f ${folder}/volume.json`);
    await sh("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted");
  } catch (error) {
    await remove();
    throw error;
  }
  return { volume, sh, remove };
}

async function untilReady(sh: Kubernetes["sh"], folder: string): Promise<void> {
  const probe = "kubectl wait node/node --for condition=Ready --timeout 0 && kubectl get serviceaccount default";
  const endMs = performance.now() + readyWithinMs;
  while (!(await sh(probe).then(Boolean, () => false))) {
    if (performance.now() > endMs) {
      const logs = namesIn(folder).filter((name) => name.endsWith(".log"));
      const ends = logs.map((name) => `${name}:\n${readFileSync(join(folder, name), "utf8").slice(-1_000)}`);
      throw new Error(`Kubernetes does not get ready.\n${ends.join("\n")}`);
    }
    await elapse(1_000);
  }
}

/** Each pod also has a container that only holds its namespaces. Here, `pause` is a busybox that sleeps. */
async function saveImages(folder: string, image: string, pause: string): Promise<void> {
  const archive = join(folder, "pause.tar");
  await outputOf("tar", "-chf", archive, "-C", dirname(findProgram("busybox") ?? ""), "busybox");
  await outputOf("docker", "import", "--change", 'ENTRYPOINT ["/busybox", "sleep", "1d"]', archive, pause);
  try {
    await outputOf("docker", "save", "--output", join(folder, "images.tar"), image, pause);
  } finally {
    await outputOf("docker", "rmi", pause);
  }
}

async function configure(folder: string, volume: string, pause: string): Promise<void> {
  const write = (name: string, content: string | object): void =>
    writeFileSync(join(folder, name), typeof content === "string" ? content : JSON.stringify(content));
  const key = join(folder, "key.pem");
  const certificate = join(folder, "cert.pem");
  const token = randomUUID();
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=minos -addext subjectAltName=IP:127.0.0.1".split(" ");
  await outputOf("openssl", ...request, "-keyout", key, "-out", certificate);
  write("tokens.csv", `${token},admin,admin,system:masters\n`);
  write("kubeconfig", {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "own", cluster: { server: "https://127.0.0.1:6443", "certificate-authority": certificate } }],
    users: [{ name: "admin", user: { token } }],
    contexts: [{ name: "own", context: { cluster: "own", user: "admin" } }],
    "current-context": "own",
  });
  mkdirSync(join(folder, "networks"));
  write("networks/pods.conflist", {
    cniVersion: "1.0.0",
    name: "pods",
    plugins: [{ type: "bridge", ipam: { type: "host-local", subnet: "203.0.113.0/24" } }],
  });
  // A machine without CAP_SYS_RESOURCE cannot lower a process's oom_score_adj. containerd and the kubelet would try.
  write(
    "containerd.toml",
    `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${pause}"
restrict_oom_score_adj = true
cni = { bin_dir = "${networkPlugins}", conf_dir = "${folder}/networks" }
`,
  );
  write("kubelet.json", {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    oomScoreAdj: 0,
    cgroupRoot: `/${basename(folder)}`,
    failSwapOn: false,
    makeIPTablesUtilChains: false,
    volumePluginDir: "/run/volume-plugins",
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
  });
  write("volume.json", {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "shared" },
    spec: { capacity: { storage: "50Gi" }, accessModes: ["ReadWriteMany"], hostPath: { path: volume } },
  });
}
