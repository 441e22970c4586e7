// Finds out what this machine's Docker engine can do, for `minos doctor` and for error messages.
import { findProgram, ClusterError, nodeNames } from "../cluster/index.js";
import { plural } from "../common/index.js";
import { callEngine, connectEngine, EngineError, messageOf, readEngine } from "./engine.js";
import { officialToxiproxy } from "./images.js";
import { nameOf, newIdentity } from "./labels.js";
import { createNetworks } from "./networks.js";
import { removeCluster } from "./remove.js";

/** The result of one check of the machine. */
export type Finding =
  | { readonly works: true; readonly detail: string }
  | { readonly works: false; readonly reason: string };

/** Runs a check. The finding holds the text that `attempt` returns, or else its error with the hint. */
export async function findingOf(attempt: () => Promise<string> | string): Promise<Finding> {
  try {
    return { works: true, detail: await attempt() };
  } catch (error) {
    const hint = error instanceof Error && "hint" in error && typeof error.hint === "string" ? `; ${error.hint}` : "";
    return { works: false, reason: `${messageOf(error)}${hint}` };
  }
}

/** Checks that an engine answers. If the engine is busy, waits for it, and gives `onProgress` a line about that. */
export const probeEngine = (onProgress?: (line: string) => void): Promise<Finding> =>
  findingOf(async () => {
    const { version, apiVersion, os, arch, cpus } = await readEngine(connectEngine(), undefined, onProgress);
    return `Docker ${version}, API ${apiVersion}, ${os}/${arch}, ${plural(cpus, "core")}`;
  });

/** Checks what `--on docker` needs besides an engine. The keys are the names that the user sees. */
export async function probeDocker() {
  /** Looks for a program on PATH. `missing` is the reason to show if there is none. */
  const programOf = (name: string, missing: string): Finding => {
    const path = findProgram(name);
    return path === null ? { works: false, reason: missing } : { works: true, detail: path };
  };
  return {
    "internal networks": await findingOf(tryNetworks),
    "Toxiproxy's image": await findingOf(tryPull),
    "Toxiproxy's binary": programOf("toxiproxy-server", "there is no toxiproxy-server on PATH"),
    "socket counters": programOf("ss", "there is no ss on this machine (package iproute2)"),
    limits: await findingOf(tryLimits),
  };
}

async function tryLimits(): Promise<string> {
  const { memoryLimit: memory, pidsLimit: processes, cpuLimit: cores } = await readEngine(connectEngine());
  const missing = Object.entries({ memory, processes, cores })
    .filter(([, canLimit]) => !canLimit)
    .map(([name]) => name);
  if (missing.length > 0) throw new ClusterError(`this Docker engine cannot limit ${missing.join(", ")}`);
  return "memory, processes, cores";
}

/** Creates and removes the networks of a one-node cluster. */
async function tryNetworks(): Promise<string> {
  const docker = connectEngine();
  const identity = newIdentity("doctor");
  try {
    await createNetworks(docker, identity, nodeNames(1), new AbortController().signal);
    const name = nameOf(identity, "n1");
    const { Internal } = await callEngine(`inspect ${name}`, () => docker.getNetwork(name).inspect());
    if (!Internal)
      throw new ClusterError("Minos asked Docker for an internal network, but got one that is open to the outside");
    return "made one and removed it";
  } finally {
    await removeCluster(docker, identity.cluster);
  }
}

async function tryPull(): Promise<string> {
  const image = connectEngine().getImage(officialToxiproxy);
  try {
    await callEngine("look for the image", () => image.inspect());
    return `${officialToxiproxy} is here`;
  } catch (error) {
    if (!(error instanceof EngineError && error.status === 404)) throw error;
  }
  await callEngine("ask the registry", () => image.distribution(), { timeoutMs: 5_000 });
  return `${officialToxiproxy} can be pulled`;
}
