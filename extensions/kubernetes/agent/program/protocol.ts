// What Minos can ask of an agent. Each request opens a stream of its own (multiplexer.ts).
//
// A query gets one line of JSON, and then its stream ends. A fault gets such a line when it is in force, and lasts as long
// as its stream. So there is no request that ends a fault and that could be forgotten or lost: when Minos goes away, all
// its streams end.
import type { Destination, Reach, Refusal } from "../../../../docker/compose/seal/firewall-rules.js";

export type { Destination, Reach, Refusal };

/** The agent listens on this port of its pod's loopback address, which only a port-forward reaches. */
export const agentPort = 7070;

/** The agent serves its admission webhook on this port, which the firewalls of managed clusters open to the API server. */
export const admissionPort = 443;

/** The name of the container that is a pod's gate (../../firewall/firewall.ts). */
export const gateName = "minos-firewall";
/** A gate ends as soon as this file has content. The kubelet gives each container a new one. */
export const gateFile = "/dev/termination-log";

/** The folder of a volume that outlasts the agent's container. */
export const stateFolder = "/minos-state";

/** A network namespace: that of a pod, of a process, of the agent's machine, or of the agent itself. */
export type Network = { readonly podUid: string } | { readonly pid: number } | "machine" | "agent";

export interface MachineFacts {
  /** The processor, as Node.js names it. */
  readonly processor: string;
  readonly apiServer: { readonly host: string; readonly port: number };
  readonly nameServers: readonly string[];
  /** The ports at which the machine has accepted a connection from itself that is still open. */
  readonly locallyDialledPorts: readonly number[];
}

export interface ContainerFacts {
  readonly isPaused: boolean;
  readonly cpuTimeMs: number;
}

/** Which packets to drop. Each entry is a list of arguments of iptables, for the table `mangle`. */
export interface DropRules {
  /** The name of a chain to make for these rules. */
  readonly chain: string;
  /** The packets to drop. Each entry begins with a built-in chain, such as `INPUT`. */
  readonly matches: readonly (readonly string[])[];
  /** The packets among them that pass all the same. */
  readonly exceptions: readonly (readonly string[])[];
}

export interface FirewallState {
  readonly podUid: string;
  /** False if the rules are gone. A pod with the capability NET_ADMIN can remove them. */
  readonly isInPlace: boolean;
  /** All that the firewall has refused so far. */
  readonly refusals: readonly Refusal[];
}

export interface AdmissionSettings {
  readonly certificate: string;
  readonly key: string;
  /** The image of the gates. */
  readonly image: string;
}

export interface Queries {
  describe(): Promise<MachineFacts>;
  /** Resolves with null if the container has no process. */
  observe(containerId: string): Promise<ContainerFacts | null>;
  /** Sends SIGKILL to all processes of a container, or another signal to its first one. False if it has none. */
  signal(containerId: string, signal: "SIGKILL" | "SIGTERM" | "SIGINT"): Promise<boolean>;
  /** The joined texts of these files in /proc/net of a pod. The text is empty if the pod has no process. */
  readNetworkTables(podUid: string, tables: readonly string[]): Promise<string>;
  /** Removes a container that has exited from the container runtime. */
  removeExited(containerId: string): Promise<void>;
  /** The name of the machine's network interface that has this address, or null. */
  interfaceWith(address: string): Promise<string | null>;
  /** Whether a TCP connection gets an answer within a second. */
  reaches(network: Network, host: string, port: number): Promise<boolean>;
  droppedPackets(network: Network, chain: string): Promise<number>;

  serveAdmission(settings: AdmissionSettings): Promise<void>;
  /** Gives the pod in which this gate waits a firewall that lets nothing through. Rejects unless that is seen to work. */
  addFirewall(podUid: string, gateId: string): Promise<void>;
  /** Sets what the firewalls of all pods on the machine let through. Calls must not overlap. */
  setReach(reach: Reach): Promise<void>;
  /** Lets the pod's own containers start. Rejects if the pod has no firewall. */
  openGate(gateId: string): Promise<void>;
  readFirewalls(): Promise<readonly FirewallState[]>;
  hasProcesses(podUid: string): Promise<boolean>;
  /** Stops updating and reading the firewall of a pod that has ended. */
  forgetFirewall(podUid: string): Promise<void>;
  /** Resolves with an empty list if the name is unknown. */
  addressesOf(name: string): Promise<readonly string[]>;
  nameAt(address: string): Promise<string | null>;
}

export type Undo = () => Promise<void>;

export interface Faults {
  /** Stops the processes of these containers of the pod, and those of each container that starts in it later. */
  suspend(podUid: string, containerIds: readonly string[]): Promise<Undo>;
  drop(network: Network, rules: DropRules): Promise<Undo>;
}

export type Request =
  | { readonly type: "query"; readonly name: keyof Queries; readonly args: readonly unknown[] }
  | { readonly type: "fault"; readonly name: keyof Faults; readonly args: readonly unknown[] }
  /** The stream carries a TCP connection from the agent's pod. */
  | { readonly type: "dial"; readonly host: string; readonly port: number }
  /** The stream carries the input and the output of a program, which ends with it. */
  | { readonly type: "run"; readonly network: Network; readonly command: readonly string[] };

export type Answer = { readonly value: unknown } | { readonly error: string };
