// Gives the pods of this machine their firewalls. ../../firewall/firewall.ts explains the whole approach.
//
// A firewall is no fault, and is never undone. Its rules live in the network of one pod, and go with that pod.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { promisify } from "node:util";
import {
  closedRules,
  parseRecords,
  reachRules,
  recordedProtocols,
  recordsFile,
} from "../../../../docker/compose/seal/firewall-rules.js";
import type { IpVersion } from "../../../../docker/compose/seal/firewall-rules.js";
import { commandLimitMs, inNetwork, reaches } from "./networks.js";
import { processesOf } from "./processes.js";
import { admissionPort, gateFile, type FirewallState, type Reach, type Refusal } from "./protocol.js";

interface Firewall {
  readonly podUid: string;
  /** An idle process in the pod's network. It keeps the records readable after a short job has ended. */
  readonly holder: ChildProcess;
  readonly pid: number;
  /** The rules that were last applied for each version of IP. */
  readonly applied: Map<IpVersion, string>;
}

const ipVersions: readonly IpVersion[] = existsSync("/proc/net/if_inet6") ? [4, 6] : [4];

/** The keys name network namespaces. A pod gets a new one if its kubelet makes a new sandbox. */
const firewalls = new Map<string, Firewall>();

const networkOf = (pid: number): string => readlinkSync(`/proc/${pid}/ns/net`);

/** Until its program starts, a container's process still has the files of the machine. */
const pidOfGate = (gateId: string): number | undefined =>
  processesOf(gateId).find(({ hasExecuted }) => hasExecuted)?.pid;

/** The agent's own addresses. A pod has no reason to call them, so a new firewall is tried on them. */
const ownAddresses: readonly string[] = Object.values(networkInterfaces())
  .flatMap((addresses) => addresses ?? [])
  .filter(({ internal, address }) => !internal && !address.startsWith("fe80:"))
  .map(({ address }) => address);

async function restore(pid: number, version: IpVersion, rules: string): Promise<void> {
  const program = version === 4 ? "iptables-nft-restore" : "ip6tables-nft-restore";
  const call = promisify(execFile)("nsenter", inNetwork({ pid }, [program, "--noflush"]), { timeout: commandLimitMs });
  call.child.stdin?.on("error", () => undefined).end(rules);
  await call;
}

async function startHolder(gatePid: number): Promise<ChildProcess> {
  const holder = spawn("nsenter", inNetwork({ pid: gatePid }, ["cat"]));
  holder.stdin.on("error", () => undefined).write("\n");

  // The echo shows that the process has entered the pod's network.
  await Promise.race([once(holder.stdout, "data"), once(holder, "close")]);
  return holder;
}

function refusalsIn(pid: number): readonly Refusal[] {
  const read = (version: IpVersion, protocol: Refusal["protocol"]) =>
    parseRecords(readFileSync(`/proc/${pid}/net/${recordsFile(version, protocol)}`, "latin1"), protocol);
  return ipVersions.flatMap((version) => recordedProtocols.flatMap((protocol) => read(version, protocol)));
}

async function assertRefuses(pid: number): Promise<void> {
  if (ownAddresses.length === 0) throw new Error("the agent has no address on which to try the firewall");

  for (const ownAddress of ownAddresses) {
    const isReached = await reaches({ pid }, ownAddress, admissionPort);
    const isRecorded = refusalsIn(pid).some(({ address }) => address === ownAddress);
    if (isReached || !isRecorded) throw new Error("the new firewall has not refused a connection that the agent tried");
  }
}

/** Implements `Queries.addFirewall`. */
export async function addFirewall(podUid: string, gateId: string): Promise<void> {
  const gatePid = pidOfGate(gateId);
  if (gatePid === undefined) throw new Error("the agent sees no process of the pod, which may run in a sandbox");

  const network = networkOf(gatePid);
  if (firewalls.has(network)) return;
  if (network === networkOf(process.ppid)) throw new Error("the pod has the network of its machine");

  const holder = await startHolder(gatePid);
  const { pid = 0 } = holder;
  try {
    if (networkOf(pid) !== network) throw new Error("the agent cannot enter the network of the pod");
    for (const version of ipVersions) await restore(pid, version, closedRules(version));
    await assertRefuses(pid);
  } catch (error) {
    holder.kill();
    throw error;
  }
  firewalls.set(network, { podUid, holder, pid, applied: new Map() });
}

/** Implements `Queries.setReach`. */
export async function setReach(reach: Reach): Promise<void> {
  const update = async ({ pid, applied }: Firewall, version: IpVersion): Promise<void> => {
    const rules = reachRules(version, reach);
    if (applied.get(version) !== rules) await restore(pid, version, rules);
    applied.set(version, rules);
  };
  await Promise.all(
    [...firewalls.values()].flatMap((firewall) => ipVersions.map((version) => update(firewall, version))),
  );
}

/** Implements `Queries.openGate`. */
export function openGate(gateId: string): void {
  const pid = pidOfGate(gateId);
  if (pid === undefined || !firewalls.has(networkOf(pid))) throw new Error("the pod has no firewall");
  writeFileSync(`/proc/${pid}/root${gateFile}`, "Minos has given this pod its firewall.\n", { flag: "r+" });
}

/** Implements `Queries.readFirewalls`. */
export function readFirewalls(): readonly FirewallState[] {
  return [...firewalls.values()].map(({ podUid, pid }) => {
    const isInPlace = ipVersions.every((version) => existsSync(`/proc/${pid}/net/${recordsFile(version, "tcp")}`));
    const refusals = isInPlace ? refusalsIn(pid).filter(({ address }) => !ownAddresses.includes(address)) : [];
    return { podUid, isInPlace, refusals };
  });
}

/** Implements `Queries.hasProcesses`. */
export const hasProcesses = (podUid: string): boolean => processesOf(podUid).length > 0;

/** Implements `Queries.forgetFirewall`. */
export function forgetFirewall(podUid: string): void {
  for (const [network, firewall] of firewalls) {
    if (firewall.podUid !== podUid) continue;
    firewalls.delete(network);
    firewall.holder.kill();
  }
}
