// The description of a system under test: what Minos must know in order to start it, call it and judge it.
//
// Like a Jepsen `DB`, a description is a small required core (`RequiredFields`) and any number of optional parts. Each
// part is an interface below, and enables one feature, such as faults of disks. All fields are flat in one object.
//
// A user writes a `SystemDescription`. Where it enters Minos, `completeSystem` (cluster/complete-system.ts) fills in
// the defaults. All other code works with the result, `System`. One further field, `faults`, means nothing to a
// cluster, so nemesis/system-faults.ts adds it.
import type { Checker } from "../checker/index.js";
import type { JsonValue } from "../history/index.js";
import type { AdminAction } from "./admin-actions.js";
import type { UnsupportedReasons } from "./capabilities.js";
import type { Client } from "./client.js";
import type { Clients, ClientSite } from "./clients.js";
import type { Digest, DigestSite } from "./clients/digest.js";
import type { DeterministicSystem } from "./deterministic.js";
import type { DescribedRule } from "./clients/rule.js";
import type { Driver } from "./driver.js";
import type { LaunchDescription, NodeContext, PeerAddressing, Ports } from "./launch.js";
import type { Membership } from "./membership.js";
import type { Address, NodeName } from "./names.js";
import type { ClockTolerance } from "./parts.js";
import type { Decision, GroupLayout, NodeStatus, ShortStatus } from "./status.js";
import type { Thresholds } from "./thresholds.js";
import type { Upgradable } from "./upgrades/contract.js";

/** A file of a node's data directory. */
export interface DiskFile {
  /** Relative to the data directory, with "/" as the separator. */
  readonly path: string;
  readonly bytes: Buffer;
  /** The file's permissions and owner. A simulated file has neither. */
  readonly access?: { readonly mode: number; readonly uid: number; readonly gid: number } | undefined;
  /** The file's hard links in the data directory. Only a backend that cannot change a file in place lists them. */
  readonly otherNames?: readonly string[] | undefined;
}

/** How long the system needs for its work. Minos derives the length of faults and of its own waits from these times. */
export interface TimingDescription {
  /** About how long it takes to replace a leader. Faults are at least four times this far apart. */
  readonly electionTimeoutMs: number;
  /**
   * The longest time from a start or restart until the node is ready, on a healthy machine. Default: 60,000.
   * A node that takes longer leaves the run without a verdict. That is no violation.
   */
  readonly bootTimeoutMs?: number;
  /**
   * The longest time from the stop signal to the exit. Default: 10,000.
   * For example, Redis takes 10.1 s if a replica does not answer.
   */
  readonly stopTimeoutMs?: number;
  /**
   * How long the load continues after the last node returns from a fault. Default: 10,000.
   * Bugs often show then: a deposed leader serves stale values or loses acknowledged writes. Use less if the system
   * recovers sooner.
   */
  readonly loadAfterReturnMs?: number;
  /**
   * How long a node keeps dialling a peer that refuses the connection. Default: 0.
   * A proxy accepts each connection, so the node never sees a refusal. The built-in proxy therefore dials again in the
   * node's place, for this long. Set this if a node takes a closed connection for a dead peer.
   */
  readonly redialMs?: number;
  /**
   * How long a leader's lease lasts, if there are leases. The nemesis `deep` then draws faults that outlast a lease.
   */
  readonly leaseMs?: number;
  /** The time between two calls of `status` for one node, at most 500. Default: 250, and 100 during an election. */
  readonly statusEveryMs?: number;
}

export interface SystemTiming extends TimingDescription {
  readonly bootTimeoutMs: number;
  /** The times that the system has stated. Present only if the other fields are those of a higher speed (speed.ts). */
  readonly atNormalSpeed?: SystemTiming;
}

/** Fields of a plan (docs/plans.md) that suit a system. Flags and plan files override them. */
export interface PlanDefaults {
  readonly nodes?: number;
  /** The number of nodes in one replication group. Default: all nodes form one group. */
  readonly replication?: number;
  readonly workload?: string;
  /** The options of that workload, in each run that has it. The options of a plan file take precedence. */
  readonly workload_options?: Readonly<Record<string, JsonValue>> | undefined;
  /** The consistency model that the system promises, such as `regular`, or the isolation level of its transactions. */
  readonly consistency?: string;
  /** Whether a run checks that the replicas hold the same data at its end. */
  readonly convergence?: "on" | "off";
  readonly nemesis?: string;
  readonly time_limit_ms?: number;
  readonly rate_per_s?: number | "max";
  readonly concurrency?: number;
  readonly keys?: number;
  readonly operation_timeout_ms?: number;
  readonly recovery_bound_ms?: number;
  /** How long Minos waits if nobody has promised a `recovery_bound_ms` (docs/applications.md#when-an-effect-counts-as-lost). */
  readonly assumed_recovery_bound_ms?: number;
  readonly on_violation?: "end" | "continue";
}

/** A weakness that the system's documentation admits. It is still a violation, and the verdict adds the source. */
export interface DocumentedWeakness {
  /** The classes of violations that the weakness explains, as `verdict.json` names them. */
  readonly classes: readonly string[];
  /** The consistency models that the weakness breaks. It explains nothing under another one. Default: all. */
  readonly breaks?: readonly string[];
  /**
   * The weakness explains a violation only after a fault of one of these kinds. `operation NAME` stands for the admin
   * action of that name. Default: it explains violations at any time.
   */
  readonly afterFaults?: readonly string[];
  /** The weakness explains nothing that happens later than this after the end of such a fault. Default: no limit. */
  readonly withinMs?: number;
  /** What the documentation says, in one sentence. */
  readonly message: string;
  /** The address of the page that says so. */
  readonly source: string;
}

/** A known flaw of a client library, which can make a correct system look wrong. */
export interface LibraryFlaw {
  /** The flaw can explain a violation that involves an operation of one of these functions. */
  readonly functions: readonly string[];
  /** Names the library, says what it does wrong, and how to test without it. */
  readonly advice: string;
}

/** The node whose status is wanted. A cluster also passes the `thresholds` of its run. */
export type StatusSite = Pick<NodeContext, "node" | "nodes"> & Partial<Pick<NodeContext, "thresholds">>;

/** The fields that a description needs, because no default could stand in for them. */
export interface RequiredFields {
  /** Names the system in plans and reports. For a module that `--system` loads, Minos uses the module's path. */
  readonly name: string;
  /** The functions that the client supports, such as `get` and `put`. A workload that calls another one is refused. */
  readonly functions: readonly string[];
  /** Must have `electionTimeoutMs`, unless the system has `electsLeaders: false` or `defaults: { nodes: 1 }`. */
  readonly timing?: Partial<TimingDescription>;
  /** Returns how to start one node. Minos calls this before each start and restart. */
  launch(context: NodeContext): LaunchDescription;
  /**
   * Asks the admin port of `asked.node` for its status. Rejects if the node does not answer.
   * A cluster passes the same array object as `asked.nodes` in every call. To keep state for each cluster, use that
   * array as the key of a WeakMap.
   */
  status(admin: Address, signal: AbortSignal, asked: StatusSite): Promise<NodeStatus | ShortStatus>;
  /**
   * Creates a client for one node. The client must connect lazily, so that this succeeds while the node is down.
   * With `clientsRoute`, a run also passes `servers`: the addresses of all servers, in their order. Dial these in
   * place of those that the system advertises, so that the faults of connections reach the client. `thresholds` are
   * those of the run, as `launch` gets them.
   */
  connect(
    address: Address,
    signal: AbortSignal,
    servers?: ReadonlyMap<NodeName, Address>,
    thresholds?: Thresholds,
  ): Promise<Client>;
}

/** Lets a stored run say exactly what it has tested. */
export interface Identity {
  /** Default: "", which means that the version is unknown. */
  readonly version?: string;
  /** A hash of the build. A replay refuses another build. Default: null, or for a module the hash of its file. */
  readonly buildHash?: string | null;
  /** The settings that were chosen for the system, as `NAME=VALUE,…`. A stored plan keeps them. */
  readonly settings?: string;
}

/** Fits the start and the end of nodes to the system. */
export interface Lifecycle {
  /** Default: three separate ports. */
  readonly ports?: Ports;
  /** Default: `shared`, which works for every system. */
  readonly peerAddressing?: PeerAddressing;
  /**
   * The signal that stops a node gracefully. A node that does not end in time leaves the run unknown. Default: SIGTERM.
   */
  readonly stopSignal?: "SIGTERM" | "SIGINT";
  /** Paths below the data directory that are kept with the results, even of a valid run. Default: none. */
  readonly filesToCollect?: readonly string[];
  /**
   * Takes rights away from local nodes. They then run without Linux capabilities, and only their user may enter their
   * data directory. If Minos is root, they run as the user 65534 (docs/security.md). Where that is impossible,
   * `if-possible` runs them as root and says so, and `never-root` refuses to boot. Default: nodes have all rights of
   * Minos.
   */
  readonly confined?: "if-possible" | "never-root";
  /**
   * Runs once when all nodes are ready, for example to join them or to create a table. `clients` has the client
   * address of each node, `first` is the context of the first node, and `functions` are those that the workload calls.
   */
  setUp?(
    clients: ReadonlyMap<NodeName, Address>,
    signal: AbortSignal,
    first: NodeContext,
    functions?: readonly string[],
  ): Promise<void>;
}

/** Says which sizes and plans suit the system, and allows several replication groups. */
export interface Topology {
  /** Default: three nodes, unless the system has `groupOfKey`. */
  readonly defaults?: PlanDefaults;
  /** Returns the number of the group that serves a key. Without this, Minos refuses a plan with several groups. */
  groupOfKey?(key: JsonValue, groups: readonly GroupLayout[]): number;
  /** Returns why the system cannot run in this size, or null if it can. A simulation passes its plan's `settings`. */
  refuses?(nodes: number, replication: number, settings?: string): string | null;
  /**
   * The servers to which clients send operations, such as application servers in front of a database. A server need
   * not be a node; faults then leave it alone. Default: all nodes.
   */
  readonly servers?: readonly NodeName[];
  /**
   * The service of each node and server, such as `{ n1: "master", n2: "volume" }`. A fault of one service does not
   * count as a test of another. Default: all nodes run the same service.
   */
  readonly services?: Readonly<Record<string, string>> | undefined;
}

/** Lets faults aim at leaders. */
export interface Leadership {
  /**
   * - true: `status` names elected leaders, and a run that should depose a leader must see the leader change.
   * - false: the system has no leader, so presets target random nodes.
   * - absent: faults wait until `status` names a leader, but that leader need not change.
   */
  readonly electsLeaders?: boolean;
  /** Followers refuse all operations, so the final reads need only the leader. Default: false. */
  readonly onlyLeaderServes?: boolean;
}

/** Tells Minos how to understand the answers of clients. */
export interface ClientBehaviour {
  /**
   * What the client answers to a `get` of a key that nobody has written. Default: null, which is what the protocol of
   * all clients prescribes (docs/clients.md).
   */
  readonly initialValue?: JsonValue;
  /**
   * The functions `put`, `cas`, `put-entry`, `send` and `enqueue` store any text of up to this many bytes, so runs may
   * write values of many sizes. Default: only small values.
   */
  readonly maxValueBytes?: number | undefined;
  /** The client chooses a node by itself, so the history names no node. Default: false. */
  readonly clientsRoute?: boolean;
  /** All nodes that such a client may reach. While they are all down, it must get no answer. Default: `servers`. */
  readonly routesTo?: readonly NodeName[];
  /**
   * The functions that the client may answer from a cache while its node is down. Minos otherwise doubts an answer
   * from a node that is down, unless the workload itself allows that for the function, as it does for `poll`.
   */
  readonly buffered?: readonly string[];
  /** The client can resend a request byte for byte, which the faults that repeat requests need. Default: false. */
  readonly repeatsRequests?: boolean;
  /**
   * Known flaws of the client's library. The verdict names one as a possible cause, but still reports the violation.
   */
  readonly libraryFlaws?: readonly LibraryFlaw[];
}

/**
 * Replaces or wraps the clients of `connect`. Minos uses this for `--client`, and for a canary: a run in which it
 * falsifies some answers, to show that the test can fail.
 */
export interface ClientReplacement {
  /** The shell command of the clients, if they are processes. A stored plan keeps it. */
  readonly clientCommand?: string;
  /** Present if that command has a rule of its own. The system then has the workload `rule`. */
  readonly clientRule?: DescribedRule | undefined;
  /** Creates the clients of one cluster, in place of `connect`. This call must start nothing. */
  clientsAt?(site: ClientSite): Clients;
  /**
   * Wraps the driver through which a run calls all its clients, real or simulated. The history records what the
   * returned driver reports. The run uses only the threads whose numbers are below `load.concurrency`.
   */
  wrapDriver?(driver: Driver, load: Readonly<{ seed: number; concurrency: number; consistency?: string }>): Driver;
}

/** Tells a crash from an end by design. */
export interface CrashDetection {
  /**
   * A log line that matches one of these means a crash, even if the process lives on. Default: none.
   * The panics of common runtimes need no pattern.
   */
  readonly crashPatterns?: readonly RegExp[];
  /**
   * All nodes (true), or the named ones, exit by design when something fails, and expect a supervisor to restart them.
   * Minos does so after an exit with a code. A fatal signal or a panic is still a crash. Default: false.
   */
  readonly mayExit?: boolean | readonly string[];
}

/** Enables faults of disks (docs/faults.md#power-cuts). */
export interface Durability {
  /**
   * The system promises, with the chosen settings, that a power cut loses no acknowledged write. The nemesis `deep`
   * cuts the power only if this is true. If it is false, a run does not warn of writes without a flush.
   */
  readonly claimsDurability?: boolean;
  /** A node may return with an empty disk, and then catches up with its group. Default: false. */
  readonly wipedNodeMayRejoin?: boolean;
  /**
   * The other nodes permanently reject a node that returns with an empty disk. Default: false.
   * Faults wipe disks only if this or `wipedNodeMayRejoin` is set.
   */
  readonly rejectsWipedNodes?: boolean;
  /**
   * Patterns of the files below the data directory that hold the data, such as `wal/*.log`.
   * Default: the preset `damage` learns the files by watching which ones a node writes.
   */
  readonly dataFiles?: readonly string[] | undefined;
  /**
   * The system promises that damaged files on a minority of its nodes lose no acknowledged write, and give no client
   * wrong data. A hunt damages files only if this is true. Default: false.
   */
  readonly toleratesDamage?: boolean;
  /** What the system's documentation says about damaged files. The verdict of a run with such faults quotes it. */
  readonly damagePromise?: Pick<DocumentedWeakness, "message" | "source">;
}

/** Enables further faults, and rules out those that the system cannot take. */
export interface FurtherFaults {
  /** Adds and removes members while the group serves. Without this, such faults are refused. */
  readonly membership?: Membership;
  /**
   * How wrong clocks may be while the system keeps its promises. Presets and hunts draw clock faults within these
   * limits. Default: they draw none, and clocks go wrong only in a plan that names such a fault.
   */
  readonly clockTolerance?: ClockTolerance | undefined;
  /**
   * Once all members of a group were down, the group needs an operator or loses its data by design. The preset `deep`
   * then always keeps some members up. Default: false.
   */
  readonly needsSurvivor?: boolean;
  /**
   * Rules out faults on real nodes. Each key is a capability, such as `clock` or `disk-full`, and its value says why.
   */
  readonly unsupportedFaults?: UnsupportedReasons;
}

/** For each setting, the small whole numbers from which a seed draws one. */
export type ThresholdChoices = Readonly<Record<string, readonly [number, ...number[]]>>;

/**
 * What a node logs once for each snapshot. Give the lines that the system has. If several groups share the nodes, a
 * pattern may capture the group's number as `(?<group>\d+)`. Default: the node's first group.
 */
export interface SnapshotLines {
  /** The node has taken a snapshot of its own data. */
  readonly taken?: RegExp;
  /** The node has sent a snapshot to another one. */
  readonly sent?: RegExp;
  /** The node begins to get a snapshot from another one. */
  readonly receiving?: RegExp;
  /** The node has got such a snapshot. If there is a pattern `receiving`, this line counts only after that one. */
  readonly received?: RegExp;
}

/** Makes code run that a short test would otherwise never reach, such as snapshots and compaction (docs/faults.md#crash-points). */
export interface RareCode {
  /** What an administrator may ask of a running node, by name. The fault `operation` performs these actions. */
  readonly adminActions?: Readonly<Record<string, AdminAction>>;
  /**
   * Settings that make rare events frequent, each with the values from which a seed draws one, such as
   * `{ snapshotEvery: [20, 200] }`. `launch` finds the drawn values in `context.thresholds`. No value may weaken what
   * the system promises.
   *
   * The name `groups` is reserved for the number of replication groups that share the same nodes, such as
   * `{ groups: [8] }`. Only a hunt draws it. Such a system needs `groupOfKey`, and its statuses must report each group.
   */
  readonly thresholds?: ThresholdChoices;
  /**
   * Other choices for some `thresholds`, if the workload has clients that watch keys for changes. They replace the
   * usual ones if that workload runs alone, and are added to them otherwise.
   */
  readonly watchThresholds?: ThresholdChoices | undefined;
  /** The log lines by which Minos counts snapshots, and aims faults at their transfers. */
  readonly snapshotLines?: SnapshotLines;
}

/** The log line of a check that a node makes of itself. */
export interface AssertionPattern {
  readonly line: RegExp;
  /**
   * For a check that a correct node may fail briefly, as during a catch-up: the line counts only once the node has
   * repeated it for this long, at least every second. Default: it counts at once.
   */
  readonly lastsMs?: number;
}

/** Says how a run may let the system live faster, so that it has more elections in the same time (docs/faults.md#speed). */
export interface Speed {
  /**
   * The highest speed of a run. A number above 1 is a promise: the system is safe however slow its machine is, and
   * trusts no clock outside its nodes. With 1, no run is faster than normal. Default: 4, or 1 if the description shows
   * that the system relies on time. Without the promise, a violation counts only when it shows at speed 1.
   * The promise does not cover a client command, or a checker of the user's own.
   */
  readonly maxSpeed?: number | undefined;
  /**
   * `launch` divides the system's own time-outs by `context.speed`, and leaves the times that clients pass as they are.
   * Default: false, so all nodes get one faster clock instead.
   */
  readonly shortensTimeouts?: boolean | undefined;
}

/** Adds checks to the workload's own, or says which promises the system does not make. */
export interface Guarantees {
  /** After the faults, all replicas serve and catch up within the plan's recovery bound. Default: true. */
  readonly guaranteesRecovery?: boolean;
  readonly documentedWeaknesses?: readonly DocumentedWeakness[];
  /** Judges a promise that the system makes under every workload. */
  readonly checker?: Checker;
  /**
   * The log lines with which a node says that one of its own checks has failed, by a name for that check. Such a line
   * counts as a failed assertion (docs/verdict.md#assertions). Default: none.
   */
  readonly assertionPatterns?: Readonly<Record<string, AssertionPattern>>;
  /**
   * Returns a summary of a node's own copy of the data, or null if it holds none. A run on real nodes compares the
   * summaries of all replicas at its end, and between its trials (docs/verdict.md#checks-between-trials).
   */
  digest?(site: DigestSite): Promise<Digest | null>;
  /**
   * Reads some entries of a group's decided (committed) log, beginning after the index `from`. Entries that the node
   * has discarded after a snapshot are left out. Indexes begin at 1.
   */
  decisions?(admin: Address, group: number, from: number, signal: AbortSignal): Promise<readonly Decision[]>;
}

/** Enables runs in virtual time (docs/simulation.md). */
export interface Simulatable {
  /** Returns the system's nodes and clients as state machines without I/O. */
  deterministic?(): Promise<DeterministicSystem>;
}

/** A system under test, as its user describes it (docs/system-module.md). Only `RequiredFields` must be present. */
export interface SystemDescription
  extends
    RequiredFields,
    Identity,
    Lifecycle,
    Topology,
    Leadership,
    ClientBehaviour,
    ClientReplacement,
    CrashDetection,
    Durability,
    FurtherFaults,
    RareCode,
    Speed,
    Guarantees,
    Upgradable,
    Simulatable {}

/** A description in which `completeSystem` has filled in the defaults. */
export interface System extends SystemDescription {
  readonly version: string;
  readonly buildHash: string | null;
  readonly timing: SystemTiming;
  readonly ports: Ports;
  readonly peerAddressing: PeerAddressing;
  readonly stopSignal: "SIGTERM" | "SIGINT";
  readonly filesToCollect: readonly string[];
  readonly initialValue: JsonValue;
  readonly crashPatterns: readonly RegExp[];
  readonly wipedNodeMayRejoin: boolean;
  groupOfKey(key: JsonValue, groups: readonly GroupLayout[]): number;
  refuses(nodes: number, replication: number, settings?: string): string | null;
  status(admin: Address, signal: AbortSignal, asked: StatusSite): Promise<NodeStatus>;
}

/** What a message calls a system. One that is known only through its client has no name but that of its backend. */
export const nameInMessages = ({
  name,
  version,
  clientCommand,
}: Pick<System, "name" | "version" | "clientCommand">): string =>
  clientCommand !== undefined && version === "" ? "the system" : name;
