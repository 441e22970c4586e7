// Runs programs in the network of a pod or of the machine, and drops packets there.
import { execFile } from "node:child_process";
import type { NetworkInterfaceInfo } from "node:os";
import { promisify } from "node:util";
import { processesOf } from "./processes.js";
import type { DropRules, Network, Undo } from "./protocol.js";

export const commandLimitMs = 8_000;
const iptables = ["iptables-nft", "-w", "5", "-t", "mangle"];

/** The file of a network namespace, or null for a pod that has no process. */
function namespaceOf(network: Network): string | null {
  if (typeof network !== "string" && "pid" in network) return `/proc/${network.pid}/ns/net`;

  // The agent's parent belongs to the container runtime, and so lives in the machine's own namespaces.
  const ownPids = { machine: process.ppid, agent: process.pid };
  const pid = typeof network === "string" ? ownPids[network] : processesOf(network.podUid)[0]?.pid;
  return pid === undefined ? null : `/proc/${pid}/ns/net`;
}

/** The arguments of `nsenter` that run a command in the network. */
export function inNetwork(network: Network, command: readonly string[]): readonly string[] {
  const namespace = namespaceOf(network);
  if (namespace === null) throw new Error("the pod has no process");
  return [`--net=${namespace}`, "--", ...command];
}

async function outputIn(network: Network, ...command: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)("nsenter", inNetwork(network, command), { timeout: commandLimitMs });
  return stdout;
}

export async function interfaceWith(wanted: string): Promise<string | null> {
  const output = await outputIn("machine", process.execPath, "-p", "JSON.stringify(os.networkInterfaces())");
  const interfaces = Object.entries(JSON.parse(output) as Record<string, readonly NetworkInterfaceInfo[]>);
  return interfaces.find(([, addresses]) => addresses.some(({ address }) => address === wanted))?.[0] ?? null;
}

export async function reaches(network: Network, host: string, port: number): Promise<boolean> {
  const program = `
    const socket = net.connect(${JSON.stringify({ host, port, timeout: 1_000 })});
    socket.on("connect", () => console.log("reached"));
    for (const event of ["connect", "error", "timeout"]) socket.on(event, () => socket.destroy());`;
  return (await outputIn(network, process.execPath, "-e", program)) !== "";
}

export async function droppedPackets(network: Network, chain: string): Promise<number> {
  const listing = await outputIn(network, ...iptables, "-nvxL", chain);
  return Number(/^\s*(\d+)\s+\d+\s+DROP/m.exec(listing)?.[1] ?? 0);
}

/** Implements `Faults.drop`. */
export async function drop(network: Network, rules: DropRules): Promise<Undo> {
  const { chain, matches, exceptions } = rules;
  const change = (...args: readonly string[]) => outputIn(network, ...iptables, ...args);

  try {
    await change("-N", chain);
    for (const exception of exceptions) await change("-A", chain, ...exception, "-j", "RETURN");
    for (const match of matches) await change("-I", ...match, "-j", chain);
    // This rule comes last, so that all directions are cut at once.
    await change("-A", chain, "-j", "DROP");
  } catch (error) {
    await removeRules(network, rules);
    throw error;
  }
  return () => removeRules(network, rules);
}

/** Rejects unless the chain is gone. */
export async function removeRules(network: Network, { chain, matches }: DropRules): Promise<void> {
  const changes = [["-F", chain], ...matches.map((match) => ["-D", ...match, "-j", chain]), ["-X", chain]];

  // A rule may never have been set, or may have gone with its pod. The others must be removed all the same.
  for (const change of changes) await outputIn(network, ...iptables, ...change).catch(console.error);
  if (namespaceOf(network) === null) return;

  const remaining = await outputIn(network, ...iptables, "-S");
  if (remaining.includes(chain)) throw new Error(`the chain ${chain} could not be removed`);
}
