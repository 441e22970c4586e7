// The contract of a cluster: the running nodes of one run, and what can be done to them. It takes the place of Jepsen's
// control connection, `Net` and `OS`. Local processes, containers and the simulation each implement it.
import type { Checker, UnknownReason } from "../checker/index.js";
import type { DeclaredEvent, JsonValue, ProcessStatus } from "../history/index.js";
import type { CapabilityName } from "./capabilities.js";
import type { Clients } from "./clients.js";
import type { UnknownEnd } from "./crashes.js";
import type { Interceptors, Threads } from "./real/interceptor/contract.js";
import type { ExpectedExits } from "./expected-exits.js";
import type { Address, NodeName } from "./names.js";
import type { AdminActions } from "./admin-actions.js";
import type { Traffic } from "./traffic.js";
import type * as parts from "./parts.js";
import type { ClusterPlan } from "./plan.js";
import type { Runtime } from "./runtime.js";
import type { NodeStatus } from "./status.js";
import type { System } from "./system.js";
import type { Thresholds } from "./thresholds.js";
import type { Versions } from "./upgrades/contract.js";
import type { Signatures } from "./clients/signature.js";
import type { HostedService } from "./hosted-service.js";
import type { ServiceConnections } from "./service-connections.js";

/**
 * One cluster. Besides the methods below, it has a "part" for each thing that faults can target, such as `links` or
 * `disks` (see `Parts`). Before a run starts, Minos creates the cluster and refuses any fault whose part is missing.
 * So creating a cluster must start nothing; only `boot` does.
 */
export interface Cluster extends Partial<Parts> {
  /**
   * False for the services of an application, and for a single server in a compose file. A hunt then draws no held
   * threads and no late messages, and the load ends sooner after a violation.
   */
  readonly hasReplicatedPeers?: boolean;
  readonly nodes: readonly NodeName[];
  readonly processes: parts.Processes;
  /** The thresholds with which the nodes were launched. Default: none. */
  readonly thresholds?: Thresholds | undefined;
  /** Judges what only this cluster can see, such as the messages between nodes. */
  readonly checker?: Checker | undefined;
  /**
   * The result of `System.clientsAt`, if the system has that method. The cluster sets the clients up and closes them.
   */
  readonly clients?: Clients | undefined;
  /**
   * Decides which exits and panics of nodes are crashes. If this is present, the cluster's events have been judged by
   * it already. Otherwise the run creates an `ExpectedExits` and judges the events itself.
   */
  readonly exits?: ExpectedExits | undefined;
  /**
   * The cluster's own clock and clients, as in a simulation. Default: the real clock, and clients at `clientAddress`.
   */
  readonly runtime?: Runtime;
  /**
   * What the parts of this cluster can do. It lacks any other standard capability of a part, so a new one needs no change
   * in its backend. Default: all that its parts stand for.
   */
  readonly capabilities?: readonly CapabilityName[];
  /**
   * Returns why the cluster lacks a capability, or null if it knows no reason. A cluster uses this if the machine or the
   * system takes one of its capabilities away, or to give advice about one that it never has.
   */
  whyUnsupported?(name: CapabilityName): string | null;

  /**
   * Starts proxies and nodes, and waits until every node is ready.
   * On failure it cleans up and rejects with ClusterError.
   */
  boot(signal: AbortSignal): Promise<BootReport>;
  onEvent(listener: (event: ClusterEvent) => void): void;
  /** Where clients reach the node. It stays the same across restarts. */
  clientAddress(node: NodeName): Address;
  /** Where Minos asks for the node's status. Faults of links do not affect this address. */
  adminAddress(node: NodeName): Address;
  /** Asks the node for its status. Rejects when `signal` aborts, and after ten seconds at most. */
  status(node: NodeName, signal: AbortSignal): Promise<NodeStatus>;
  /** Ends the faults of all parts, and resumes or starts all nodes. */
  healEverything(): Promise<void>;
  /** Reads the nodes' logs up to their current end, and emits the events in them. Called before the history ends. */
  readLogs?(): Promise<void>;
  /** Stops and removes everything. Safe to call twice, and after a failed boot. */
  teardown(): Promise<TeardownReport>;
}

/** The parts that a cluster may have. Some work only if `ClusterOptions.prepare` asked for them. */
export interface Parts {
  readonly nodePrograms: parts.Programs;
  readonly links: parts.Links;
  readonly packets: parts.Packets;
  readonly traffic: Traffic;
  readonly serviceConnections: ServiceConnections;
  readonly clocks: parts.Clocks;
  readonly disks: parts.Disks;
  readonly power: parts.Power;
  readonly interceptors: Interceptors;
  readonly threads: Threads;
  readonly adminActions: AdminActions;
  readonly versions: Versions;
  readonly platform: parts.Platform;
  readonly resources: parts.Resources;
  readonly members: parts.Members;
  readonly messages: parts.Messages;
  readonly inspection: parts.Inspection;
  readonly hostedServices: readonly HostedService[];
}

/** Returns a part of the cluster. Throws a ClusterError if it is missing. */
export function partOf<Name extends keyof Parts>(cluster: Partial<Parts>, name: Name): Parts[Name] {
  const part = cluster[name];
  if (part === undefined)
    throw new ClusterError(`Minos needs "${name}" of the cluster here, but this backend does not provide that`);
  return part;
}

/** A panic in a node's log, which Minos has recognised by the patterns of common runtimes. */
export interface Panic {
  readonly line: string;
  /** Only a dying process prints such a line. If false, a process may also log the line and live on. */
  readonly isCertain: boolean;
  /** A `mistake` is a bug that the runtime has found, such as a null pointer. The program raises an `error` on purpose. */
  readonly cause: "mistake" | "lost-connection" | "error";
}

/** The message with which a process has ended, as far as its log shows (common/last-words.ts). */
export interface LastWords {
  /** The line that a verdict quotes. */
  readonly line: string;
  /** The whole message, with its stack trace. */
  readonly lines: readonly string[];
  /** How long before the event Minos read the message. */
  readonly ageMs: number;
}

/**
 * The state of an assertion in a node's code (cluster/real/assertion-file.ts). The state `unmet` means that the
 * assertion should hold at some time in the run, and has not yet. The state `excused` means that it has failed, but at
 * a moment when a panic would not count as a crash either, for example after Minos has injected a disk error.
 */
type AssertionState = "declared" | "unmet" | "reached" | "failed" | "excused";

/** Things that a cluster reports while it runs. */
export type ClusterEvent =
  | { readonly type: "started"; readonly node: NodeName; readonly pid: number | null; readonly incarnation: string }
  | {
      readonly type: "exited";
      readonly node: NodeName;
      readonly code: number | null;
      readonly signal: string | null;
      /** True if Minos asked for it, or if a rule in `ExpectedExits` allows it. */
      readonly expected: boolean;
      /** A controller, such as an operator or a kubelet, has caused this expected exit without a request from Minos. */
      readonly byController?: true | undefined;
      /** The last lines that the node has logged since its latest start. */
      readonly logTail: readonly string[];
      readonly panic?: Panic | undefined;
      readonly lastWords?: LastWords | undefined;
      /** A cause outside of Minos and the node, if the container engine has reported one. */
      readonly outside?: "out-of-memory" | "signal" | undefined;
      /** Present if the exit need not be a crash, so that it makes the run unknown instead of invalid. */
      readonly unknown?: UnknownEnd;
      /** The node expects a supervisor to restart it after such an exit, so the cluster starts it again. */
      readonly restarts?: true;
      /** The exit decides the verdict, and nothing after it is judged. */
      readonly endsRun?: true;
    }
  /** A Maelstrom program has broken the protocol in which it talks to the cluster. `Cluster.checker` judges that. */
  | {
      readonly type: "protocol-error";
      readonly node: NodeName;
      readonly mistake: string;
      readonly message: string;
      /** The client's thread, if the mistake concerns a request. */
      readonly thread: number | null;
      readonly endsRun?: true;
    }
  /** A line that the run prints for the user at once. The history does not record it. */
  | { readonly type: "output"; readonly line: string }
  /** A process inside the node has crashed, or a line in its log is declared to mean that. The node may live on. */
  | {
      readonly type: "panic";
      readonly node: NodeName;
      readonly line: string;
      /** The process that has ended, if one is known. */
      readonly process?: ProcessStatus;
      /** Absent unless `line` is the panic of a runtime. */
      readonly cause?: Panic["cause"] | undefined;
      /** A clause that says why the process may have ended for another reason (real/exits/process-ends.ts). */
      readonly doubt?: string;
      /** Absent if the line matches one of the system's own crash patterns. */
      readonly lastWords?: LastWords;
      readonly unknown?: UnknownEnd;
    }
  /** The node's log shows a panic, and no process has ended with it. */
  | { readonly type: "caught-panic"; readonly node: NodeName; readonly line: string; readonly lastWords?: LastWords }
  /** A process inside the node has failed in a way that proves no crash. */
  | { readonly type: "process-failed"; readonly node: NodeName; readonly process: ProcessStatus }
  /** Minos cannot see the exit statuses of the processes inside the node. `why` is a clause. */
  | { readonly type: "exits-unseen"; readonly node: NodeName; readonly why: string }
  /** An assertion in the node's code has changed its state. Only a failure has a `line`. */
  | Readonly<{ type: "assertion"; node: NodeName; id: string; state: AssertionState; line?: string }>
  /**
   * A supervisor inside the node has restarted a server process that had ended by itself.
   */
  | { readonly type: "server-replaced"; readonly node: NodeName; readonly server: string }
  /** An event of a kind that an extension declares. The history gets it as it is, even if it stems from the boot. */
  | { readonly type: "declared"; readonly record: Omit<DeclaredEvent, "time"> }
  | { readonly type: "proxy-died"; readonly detail: string }
  /**
   * Something has gone wrong that is not the system's doing. With `endsRun`, the run cannot go on, and later events say
   * nothing about the system. With the `cause` "client", a client has failed, and with "log", a node's log was cut.
   * Without one, the machine has failed.
   */
  | { readonly type: "error"; readonly detail: string; readonly endsRun?: true; readonly cause?: "client" | "log" }
  /**
   * A harmless event that the history records, such as a recreated proxy. A `cause` names trouble of the machine that
   * may slow nodes down, so from then on the run does not blame a node for being late.
   */
  | { readonly type: "notice"; readonly detail: string; readonly cause?: UnknownEnd["cause"] };

export interface BootReport {
  readonly bootMs: number;
  /** Facts such as the proxy, the image and the engine, for environment.json and the first lines of a run. */
  readonly details: Readonly<Record<string, string>>;
  /** The id of each image that was built elsewhere, by the name under which the system refers to it. */
  readonly images?: Readonly<Record<string, string>> | undefined;
}

/** What teardown could not remove; empty means nothing was left behind. */
export interface TeardownReport {
  readonly teardownMs: number;
  readonly leftBehind: readonly string[];
}

/**
 * A problem of the machine: no engine, a taken port, a full disk. The run is unknown: exit code 2.
 *
 * @example
 * ```ts
 * import { ClusterError, docker, run, store, workloads } from "minos-suite";
 *
 * try {
 *   await run({ system: await store(), on: docker(), workload: workloads.register });
 * } catch (error) {
 *   if (error instanceof ClusterError) console.error(error.message, error.hint);
 * }
 * ```
 */
export class ClusterError extends Error {
  constructor(
    message: string,
    /** What the user can do about it. */
    readonly hint: string | null = null,
    readonly logTail: readonly string[] = [],
  ) {
    super(message);
    this.name = "ClusterError";
  }
}

/** Returns a resource that exists only after the boot. Throws a ClusterError with its name if it is missing. */
export function requireBooted<T>(resource: T | null | undefined, name: string): T {
  if (resource === null || resource === undefined)
    throw new ClusterError(`Minos needs ${name} here, but the cluster has not been booted with that`);
  return resource;
}

/** The system under test cannot be tested: a node did not boot, or a client broke its contract. */
export class SystemFailed extends ClusterError {}

/** A node has ended by itself during the boot. Unlike any other failure of a boot, that makes its run a suspect. */
export class EndedAtBoot extends SystemFailed {
  /** The known bug that explains the end, if there is one. */
  known: UnknownReason["known"];
}

/** A client broke its contract in a way that leaves the run without an honest history. */
export class ClientFailed extends SystemFailed {}

/** The boot failed because the user's `System.status` or `System.launch` returned something invalid. */
export class DescriptionError extends SystemFailed {}

/** The options that all clusters take. */
export interface ClusterOptions {
  readonly system: System;
  readonly nodes: readonly NodeName[];
  /** The number of nodes in one replication group. */
  readonly replication: number;
  /** Appears in labels, directory names and process titles. Lower-case letters, digits and "-". */
  readonly runId: string;
  /** Where data directories and node logs go: `<directory>/nodes/<n>/{data,log.txt}`. */
  readonly directory: string;
  /** The capabilities that the run's faults need. A cluster sets up libraries, disks and sidecars only for these. */
  readonly prepare?: readonly CapabilityName[];
  /** What the run's schedule of faults asks of one kind of cluster, such as fixed settings of a simulated world. */
  readonly scheduleOptions?: { readonly [name: string]: JsonValue };
  /** Whether the load mostly rests, as in a hunt, whose many clusters share the machine. Default: false. */
  readonly loadRests?: boolean;
  /** Absent if the cluster is created outside of a run, for example to ask for its capabilities. */
  readonly plan?: ClusterPlan;
  /** The functions that the workload calls, for the system's `setUp`. */
  readonly functions?: readonly string[];
  /** What the workload declares about each function, such as the form of its answers (clients/signature.ts). */
  readonly signatures?: Signatures;
  /**
   * Whether a cluster that carries the messages between nodes itself, such as a simulation, records them in a trace
   * (trace.ts). That never changes a history. Default: true.
   */
  readonly isTraced?: boolean;
}

/** The signal of `boot` was aborted. Neither the system nor the machine has failed. */
export class BootInterrupted extends ClusterError {
  constructor() {
    super("the boot was interrupted");
  }
}
