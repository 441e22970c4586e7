// A real Kubernetes with three machines on this host. It pulls no image, and keeps its data in memory.
// The scripts start its programs, and keep them away from the host's settings and its Docker engine.
// The host reaches only the API server, so whatever works here does not rely on a route to a pod.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { findProgram, namesIn } from "../../../cluster/index.js";
import { leasePorts } from "../../../cluster/local/ports.js";
import { outputOf, sudo, whatNamespacesLack } from "../../../docker/testing/swarm.js";
import { configure, containerdSocket, context, machines, networkPlugins, pauseImageOf } from "./configuration.js";

/** The environment variable that names the folder of a running cluster, which tests then share. */
export const sharedClusterVariable = "MINOS_TEST_KUBERNETES";

const readyWithinMs = 120_000;

/** docker/prepare.sh puts only the kubelet on PATH, so that it hides no kubectl of the user. The others lie beside it. */
export const programsFolder = (): string => dirname(realpathSync(findProgram("kubelet") ?? "/"));

const searchPath = (): string => `${programsFolder()}:${process.env["PATH"]}:/usr/sbin:/sbin`;

/** A sentence that says why no Kubernetes can start here, or null. */
export function whatKubernetesLacks(): string | null {
  const programs = ["kubelet", "containerd", "ctr", "etcd", "busybox", "openssl", "socat"];
  const files = [
    join(programsFolder(), "kube-apiserver"),
    join(programsFolder(), "coredns"),
    join(networkPlugins, "ptp"),
  ];
  const missing = programs.find((name) => findProgram(name) === null) ?? files.find((path) => !existsSync(path));
  return missing === undefined ? whatNamespacesLack() : `there is no ${missing}; run docker/prepare.sh --kubernetes`;
}

export interface Kubernetes {
  /** The folder with the configuration of the cluster. The output of its programs is in `logs` there. */
  readonly folder: string;
  /** The path of a kubeconfig with all rights. */
  readonly kubeconfig: string;
  /** The name of the only context in that file. */
  readonly context: string;
  /** Copies images from the host's Docker engine to all machines. */
  loadImage(...names: readonly string[]): Promise<void>;
  /** Runs kubectl, and returns its output. Rejects if it fails. */
  kubectl(...args: readonly string[]): Promise<string>;
  /** Runs a line of sh in which `kubectl` reaches the cluster, and returns its output. Rejects if it fails. */
  sh(line: string): Promise<string>;
  /** Ends all programs of the cluster, and removes its files and control groups. A shared cluster stays. */
  remove(): Promise<void>;
}

/** Returns a ready cluster that has these images of the host's engine: the shared one if there is one, or a new one. */
export async function startKubernetes({
  images = [],
}: { readonly images?: readonly string[] } = {}): Promise<Kubernetes> {
  const shared = sharedKubernetes();
  if (shared === null) return startOwnKubernetes(images);

  await shared.loadImage(...images);
  return shared;
}

/** The running cluster that the environment names, or null if it names none. */
export function sharedKubernetes(): Kubernetes | null {
  const folder = process.env[sharedClusterVariable];
  if (!folder) return null;

  const cluster = clusterIn(folder, () => Promise.resolve());
  if (!existsSync(cluster.kubeconfig))
    throw new Error(`${sharedClusterVariable} names ${folder}, where no cluster runs`);
  return cluster;
}

/** Starts a new cluster, which ends with this process at the latest. */
export async function startOwnKubernetes(images: readonly string[]): Promise<Kubernetes> {
  const folder = mkdtempSync(join(tmpdir(), "minos-kubernetes-"));
  const lease = await leasePorts(1);
  const [port = 0] = lease.ports;
  await configure(folder, port);

  const script = join(import.meta.dirname, "scripts", "cluster.sh");
  const [program, ...args] = [...sudo, "env", "-i", `PATH=${searchPath()}`, "sh", script, String(port)];
  // The script is detached, so that Ctrl-C leaves it time to remove the control groups.
  const child = spawn(program, [...args, ...machines], {
    cwd: folder,
    stdio: ["pipe", "ignore", "inherit"],
    detached: true,
  });
  const ended = once(child, "exit");
  const cluster = clusterIn(folder, async () => {
    child.stdin.destroy();
    await ended;
    lease.release();
  });

  try {
    await waitUntil(folder, () => machines.every((machine) => existsSync(containerdSocket(folder, machine))));
    await loadWithPauseImage(cluster, images);
    await waitUntil(folder, () => existsSync(join(folder, "api-is-ready")));
    await waitUntil(folder, () => takesPods(cluster));
  } catch (error) {
    await cluster.remove();
    throw error;
  }
  return cluster;
}

function clusterIn(folder: string, remove: Kubernetes["remove"]): Kubernetes {
  const kubeconfig = join(folder, "kubeconfig");
  const variables = [`PATH=${searchPath()}`, `KUBECONFIG=${kubeconfig}`, `KUBECACHEDIR=${join(folder, "cache")}`];
  return {
    folder,
    kubeconfig,
    context,
    loadImage: (...names) => loadImages(folder, names),
    kubectl: (...args) => outputOf("env", ...variables, "kubectl", ...args),
    sh: (line) => outputOf("env", ...variables, "sh", "-ec", line),
    remove,
  };
}

/** A new node has a taint until it is ready, and no pod is admitted before its service account exists. */
async function takesPods(cluster: Kubernetes): Promise<boolean> {
  const template = "jsonpath={range .items[*]}{.metadata.name}{.spec.taints} {end}";
  const states = (await cluster.kubectl("get", "nodes,serviceaccounts", "--output", template)).split(" ");
  return [...machines, "default"].every((name) => states.includes(name));
}

async function waitUntil(folder: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const logs = join(folder, "logs");
  const endMs = performance.now() + readyWithinMs;

  while (!(await condition())) {
    if (!existsSync(folder)) throw new Error("Kubernetes has ended during its start.");
    if (performance.now() > endMs) {
      const ends = namesIn(logs).map((name) => `${name}:\n${readFileSync(join(logs, name), "utf8").slice(-1_000)}`);
      throw new Error(`Kubernetes does not get ready.\n${ends.join("\n")}`);
    }
    await elapse(500);
  }
}

/** Each pod also has a container that only holds its namespaces. Here, that is a busybox that sleeps. */
async function loadWithPauseImage(cluster: Kubernetes, images: readonly string[]): Promise<void> {
  const pause = pauseImageOf(cluster.folder);
  const archive = join(cluster.folder, "pause.tar");
  await outputOf("tar", "-chf", archive, "-C", dirname(findProgram("busybox") ?? ""), "busybox");
  await outputOf("docker", "import", "--change", 'ENTRYPOINT ["/busybox", "sleep", "1000d"]', archive, pause);

  try {
    await cluster.loadImage(pause, ...images);
  } finally {
    await outputOf("docker", "rmi", pause);
  }
}

async function loadImages(folder: string, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;

  const archive = join(folder, `images-${randomUUID()}.tar`);
  const importTo = (machine: string): Promise<string> => {
    const ctr = ["ctr", "--address", containerdSocket(folder, machine), "--namespace", "k8s.io"];
    return outputOf(...sudo, ...ctr, "images", "import", archive);
  };
  try {
    await outputOf("docker", "save", "--output", archive, ...names);
    await Promise.all(machines.map(importTo));
  } finally {
    rmSync(archive, { force: true });
  }
}
