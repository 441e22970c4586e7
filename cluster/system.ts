// The contract of a system under test: what Minos must know, as data and pure functions.
import type { ClockTolerance } from "./parts.js";
import type { Checker } from "../checker/index.js";
import type { JsonValue } from "../history/index.js";
import type { FaultDefinition } from "../nemesis/index.js";
import type { UnsupportedReasons } from "./capabilities.js";
import type { Client } from "./client.js";
import type { Clients, ClientSite } from "./clients.js";
import type { Digest, DigestSite } from "./clients/digest.js";
import type { DeterministicSystem } from "./deterministic.js";
import type { Driver } from "./driver.js";
import type { Joined, Membership } from "./membership.js";
import type { Address, NodeName } from "./names.js";
import type { AdminAction } from "./admin-actions.js";
import type { Upgradable } from "./upgrades/contract.js";

/**
 * How nodes address their peers. Minos can cut single links in both cases.
 * - `per-observer`: each node may get another address for the same peer. This is cheaper.
 * - `shared`: all nodes dial a node at one address, so they may pass it on.
 */
export type PeerAddressing = "per-observer" | "shared";

/**
 * The ports of a node. Each further name is another port between peers, behind the same links.
 * Equal numbers mean one port. A cluster may use other numbers: take them from `NodeContext`.
 */
export type Ports = Readonly<Record<"client" | "peer" | "admin", number> & Record<string, number>>;

/** The settings with which a node is launched. */
export interface NodeContext {
  readonly node: NodeName;
  /** All nodes of the cluster, in order; a node's numeric id is its position + 1. */
  readonly nodes: readonly NodeName[];
  /** Where it listens. */
  readonly listen: { readonly client: Address; readonly peer: Address; readonly admin: Address };
  /** Each peer's peer port as *this* node must dial it (a link proxy). */
  readonly peers: ReadonlyMap<NodeName, Address>;
  /** Where it listens for one of the system's `ports`. */
  readonly listenOn: (portName: string) => Address;
  /** What it dials to reach a node, or advertises for itself. The default port is `peer`. */
  readonly addressOf: (node: NodeName, portName?: string) => Address;
  /** Survives kill and restart. */
  readonly dataDirectory: string;
  /** Nodes in one replication group. */
  readonly replication: number;
  /** Distinguishes clusters that share a machine. */
  readonly clusterId: string;
  /** The run's values for `System.thresholds`. A missing one keeps the system's default. */
  readonly thresholds: Readonly<Record<string, number>>;
  /** Only in a run whose faults change members. */
  readonly joined?: Joined | undefined;
}

/** A program of this machine. Docker runs it in an image that has its files at the same paths. */
export interface Executable {
  readonly kind: "executable";
  /** An absolute path, or a name on PATH. */
  readonly path: string;
  /**
   * Further files, folders and programs (by name) for that image.
   * Minos adds shared libraries, the targets of links and the interpreters of scripts.
   */
  readonly needs?: readonly string[];
}

/** A program in an existing container image. */
export interface ImageProgram {
  readonly kind: "image";
  readonly reference: string;
  /** Replaces the image's entry point, unless it is empty. */
  readonly command: readonly string[];
  /** Runs with the same arguments on local, and on docker if the image cannot be had. */
  readonly otherwise?: Executable;
}

/** The program of a node. `node` is a directory with a JavaScript entry, and runs everywhere. */
export type Program =
  | { readonly kind: "node"; readonly directory: string; readonly entry: string }
  | Executable
  | ImageProgram;

export interface Launch {
  readonly program: Program;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /**
   * Configuration files, path relative to the data directory. Minos writes them before each start.
   * With `once` it writes a file only if that is absent, so the node may keep state in it.
   */
  readonly files: readonly { readonly path: string; readonly content: string; readonly once?: true }[];
  /**
   * Further programs of the node, with the same environment and log. If any program ends, the
   * others are killed, so all must stay in the foreground. Only `program` gets the stop signal.
   */
  readonly companions?: readonly Pick<Launch, "program" | "args">[];
}

/**
 * One replication group as a node sees it.
 * Minos checks the rule of each optional field that is present. Leave out what the system lacks.
 */
export interface GroupStatus {
  readonly group: number;
  /** Grows with each change of `members`. A node that is not among them may report the group too. */
  readonly epoch?: number | undefined;
  readonly members: readonly NodeName[];
  /** The target of leader faults. Null while unknown; absent if the system has no leaders. */
  readonly leader?: NodeName | null | undefined;
  /**
   * Whether this node proposes under `ballot` now.
   * A restarted node must not lead under its old ballot, because it cannot know what it proposed.
   */
  readonly leads?: boolean | undefined;
  /**
   * The term, epoch or view that the node promised, such as `3.0.n2`.
   * At most one node of a group leads under a ballot, and a node never returns to a ballot that it
   * has left. If the text begins with a number, that number never falls on one node.
   */
  readonly ballot?: string | undefined;
  readonly phase?: string | undefined;
  /** After all faults end, each member must catch up with the others within the recovery bound. */
  readonly decidedIndex?: number | undefined;
  /** A hash of the log up to `decidedIndex`. Replicas with equal indexes must have equal hashes. */
  readonly logHash?: string | undefined;
  /** Where the node's last snapshot ends; 0 before the first. A verdict says if it never grew. */
  readonly snapshotIndex?: number | undefined;
}

/** The answer of a node's admin port; sampled during the run into `nodes/<n>/status.jsonl`. */
export interface NodeStatus {
  readonly node: NodeName;
  /** It can serve clients, or could if its group were complete. */
  readonly ready: boolean;
  /** Changes with every start. Without it, Minos detects restarts from the process. */
  readonly incarnation?: number | undefined;
  readonly groups: readonly GroupStatus[];
  /** Peers that the node suspects to be dead. */
  readonly suspected?: readonly NodeName[] | undefined;
  /** Anything else the system wants kept. */
  readonly extra?: JsonValue;
}

/** A replication group and its members. */
export interface GroupLayout {
  readonly group: number;
  readonly members: readonly NodeName[];
  /** Nodes that began outside of it, and may join it. Those that have joined are members too. */
  readonly spares?: readonly NodeName[] | undefined;
}

/** One decided command of a node's log, for agreement between replicas. */
export interface Decision {
  readonly group: number;
  readonly index: number;
  readonly hash: string;
  /** The decided command, if the system reports it; null if it is not a client's operation. */
  readonly command?: DecidedCommand | null;
}

/** A client's operation in a log. */
export interface DecidedCommand {
  /** Equal for repetitions of one request, different for different requests. */
  readonly id: string;
  readonly function: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
}

/** A file of a node's data directory. */
export interface DiskFile {
  /** Below the data directory, with "/". */
  readonly path: string;
  readonly bytes: Buffer;
  /** Its permissions and its owner. A simulated file has none. */
  readonly access?: Readonly<Record<"mode" | "uid" | "gid", number>> | undefined;
}

export interface SystemTiming {
  /** About how long it takes to replace a leader. Faults are at least four times this apart. */
  readonly electionTimeoutMs: number;
  /** The longest time from any start or restart until ready, on a healthy machine. */
  readonly bootTimeoutMs: number;
  /**
   * The longest time from the stop signal to the exit. Default: 10 s.
   * For example, Redis takes 10.1 s if a replica does not answer.
   */
  readonly stopTimeoutMs?: number;
  /**
   * How long the load continues after the last node returns from a fault. Default: 10,000.
   * Bugs often show then: a deposed leader serves stale values or loses acknowledged writes. Use
   * less if the system recovers sooner.
   */
  readonly loadAfterReturnMs?: number;
  /**
   * How long a node keeps dialling a peer that refuses. Default: 0.
   * A proxy accepts each connection, so the node sees no refusal. The built-in proxy then dials
   * again in its place. Set this if a node takes a closed connection for a dead peer.
   */
  readonly redialMs?: number;
  /** How long a leader's lease lasts, if it has one. `deep` draws faults that outlast it. */
  readonly leaseMs?: number;
  /** The time between two calls of `status` for one node, at most 500. Default: 250, and 100 during an election. */
  readonly statusEveryMs?: number;
}

/** Fields of a plan (docs/plans.md) that suit a system. Flags and plan files override them. */
export interface PlanDefaults {
  readonly nodes?: number;
  /** Default: all nodes form one group. */
  readonly replication?: number;
  readonly workload?: string;
  /** The consistency model that it promises, such as `regular`, or the isolation level of its transactions. */
  readonly consistency?: string;
  readonly convergence?: "on" | "off";
  readonly nemesis?: string;
  readonly time_limit_ms?: number;
  readonly rate_per_s?: number | "max";
  readonly concurrency?: number;
  readonly keys?: number;
  readonly operation_timeout_ms?: number;
  readonly recovery_bound_ms?: number;
  readonly on_violation?: "end" | "continue";
}

/** A weakness that a system documents. It is still a violation, and the verdict adds the source. */
export interface DocumentedWeakness {
  /** The classes of violations that it explains, as `verdict.json` names them. */
  readonly classes: readonly string[];
  /** It explains a violation only after a fault of one of these kinds, or `operation NAME`. Default: at any time. */
  readonly afterFaults?: readonly string[];
  /** It explains nothing later than this after the end of such a fault. Default: no limit. */
  readonly withinMs?: number;
  /** What the documentation says, in one sentence. */
  readonly message: string;
  /** The address of the page. */
  readonly source: string;
}

/** A known flaw of a client library, which can make a correct system look wrong. */
export interface LibraryFlaw {
  /** It can cause a violation that shows an operation of one of these functions. */
  readonly functions: readonly string[];
  /** Names the library, says what it does wrong, and how to test without it. */
  readonly advice: string;
}

export interface System extends Upgradable {
  readonly name: string;
  readonly version: string;
  /** The settings that were chosen for it, as `NAME=VALUE,…`. A stored plan keeps them. */
  readonly settings?: string;
  /** Content hash of the build, where there is one. */
  readonly buildHash: string | null;
  /** The value of each key before its first write. */
  readonly initialValue: JsonValue;
  /** The functions that its clients support. A workload that calls another is refused. */
  readonly functions: readonly string[];
  readonly peerAddressing: PeerAddressing;
  readonly ports: Ports;
  readonly stopSignal: "SIGTERM" | "SIGINT";
  readonly timing: SystemTiming;
  readonly defaults?: PlanDefaults;
  /** Kinds of faults from `defineFault`. `--nemesis` and plan files can name them. */
  readonly faults?: readonly FaultDefinition[];
  readonly documentedWeaknesses?: readonly DocumentedWeakness[];
  /** A verdict names these as a possible cause. The violation stays one. */
  readonly libraryFlaws?: readonly LibraryFlaw[];
  /** A log line that matches means a crash, even when the process lives on. The panics of common runtimes need no pattern. */
  readonly crashPatterns: readonly RegExp[];
  /**
   * Its nodes, or these, end by design when something fails, and count on a supervisor. Minos starts them again after
   * an exit with a code. A fatal signal or a panic is still a crash. Default: false.
   */
  readonly mayExit?: boolean | readonly string[];
  /** Paths below the data directory that are kept in the results folder. */
  readonly filesToCollect: readonly string[];
  readonly wipedNodeMayRejoin: boolean;
  /**
   * The other nodes permanently reject a node that returns with a wiped disk. Default: false.
   * Faults wipe disks only if this or `wipedNodeMayRejoin` is set.
   */
  readonly rejectsWipedNodes?: boolean;
  /**
   * Patterns of the files that hold its data, below the data directory, such as `wal/*.log` (docs/durability.md).
   * Default: the preset `damage` learns the files from crash points.
   */
  readonly dataFiles?: readonly string[] | undefined;
  /** What its documentation says about damaged files. The verdict of a run with such faults quotes it. */
  readonly damagePromise?: Pick<DocumentedWeakness, "message" | "source">;
  /** With its settings, it promises that a power cut loses no acknowledged write. Default: false (`deep` cuts no power). */
  readonly claimsDurability?: boolean;
  /** `put` stores any text of this many bytes. Paced runs then write values of many sizes. Default: only integers. */
  readonly maxValueBytes?: number | undefined;
  /** What an administrator may ask of a running node, by name. The fault `operation` does that. */
  readonly adminActions?: Readonly<Record<string, AdminAction>>;
  /**
   * Settings that make rare code run, each with small whole numbers for a seed to draw from.
   * `launch` gets the drawn ones. No value may weaken what the system promises.
   */
  readonly thresholds?: Readonly<Record<string, readonly [number, ...number[]]>>;
  /** Other values of some thresholds, for a workload with watchers. */
  readonly watchThresholds?: System["thresholds"];
  /** What a node logs once for each snapshot that it takes, and for each that another node sends to it. */
  readonly snapshotLines?: { readonly taken: RegExp; readonly received?: RegExp };
  /** A group needs an operator, or loses its data by design, once all members were down. `deep` then keeps some up. Default: false. */
  readonly needsSurvivor?: boolean;
  /** Its groups can add and remove members while they serve. Without this, such faults are refused. */
  readonly membership?: Membership;
  /** Its clients can resend a request byte for byte. Default: false (such faults are unsupported). */
  readonly repeatsRequests?: boolean;
  /** Presets and hunts draw faults of clocks within this. Default: they come only where they are named. */
  readonly clockTolerance?: ClockTolerance | undefined;
  /** Why its real nodes cannot take faults that need these abilities, such as `clock` or `disk-full`. */
  readonly unsupportedFaults?: UnsupportedReasons;
  /**
   * True: its `status` names elected leaders, and a run must see a leader change. False: it has no
   * leader, so presets target random nodes. Absent: faults wait for a leader, which need not change.
   */
  readonly electsLeaders?: boolean;
  /** Followers refuse all operations, so the final reads need only the leader. Default: false. */
  readonly onlyLeaderServes?: boolean;
  /**
   * Who gets the clients' operations, such as the application servers before a database. A server
   * need not be a node: faults then leave it alone. Default: all nodes.
   */
  readonly servers?: readonly NodeName[];
  /** The service of each node and server, if they differ. A fault on one service tests no other. Default: all are alike. */
  readonly services?: Readonly<Record<string, string>> | undefined;
  /** Its clients choose a node by themselves, so the history names none. Default: false. */
  readonly clientsRoute?: boolean;
  /** All that a client which routes may reach. While they are all down, it must get no answer. Default: the servers. */
  readonly routesTo?: readonly NodeName[];
  /** Functions that its clients may answer from a cache, also while their node is down. Polls and events need no entry. */
  readonly buffered?: readonly string[];
  /** It promises that all replicas serve and catch up within the recovery bound after its faults. Default: true. */
  readonly guaranteesRecovery?: boolean;
  /**
   * Local nodes run without capabilities, and only their user may enter their data directory. If Minos
   * is root, they run as user 65534 (docs/security.md). Where that is impossible, `if-possible` stays
   * root and says so, and `never-root` refuses to boot. Default: nodes have all rights of Minos.
   */
  readonly confined?: "if-possible" | "never-root";
  /** Judges a promise that it makes under every workload. */
  readonly checker?: Checker;
  /** Returns why the system cannot run in this size, or null. A simulation passes the `settings` of its plan. */
  refuses(nodes: number, replication: number, settings?: string): string | null;
  /** Minos asks before each start of a node. */
  launch(context: NodeContext): Launch;
  /** Runs once after boot, for example to join nodes. `first` is the first node, and `functions` are the workload's. */
  setUp?(
    clients: ReadonlyMap<NodeName, Address>,
    signal: AbortSignal,
    first: NodeContext,
    functions?: readonly string[],
  ): Promise<void>;
  /**
   * Reads the admin port of `asked.node`. Rejects when the node does not answer.
   * Each cluster always passes its own array `asked.nodes`, so that can be the key of a WeakMap.
   */
  status(admin: Address, signal: AbortSignal, asked: Pick<NodeContext, "node" | "nodes">): Promise<NodeStatus>;
  /** Reads a node's own copy of the data, or null if it holds none. A run on real nodes compares these at its end. */
  digest?(site: DigestSite): Promise<Digest | null>;
  /** The group that serves a key. */
  groupOfKey(key: JsonValue, groups: readonly GroupLayout[]): number;
  /** A page of a group's decided log: indices above `from`, without trimmed ones. The first index is 1. */
  decisions?(admin: Address, group: number, from: number, signal: AbortSignal): Promise<readonly Decision[]>;
  /** Creates a client for one node. It connects lazily, so this succeeds if the node is down. */
  connect(address: Address, signal: AbortSignal): Promise<Client>;
  /** The shell command of its clients, if they are processes. A stored plan keeps it. */
  readonly clientCommand?: string;
  /** The clients of one cluster, in place of `connect`. It starts nothing. */
  clientsAt?(site: ClientSite): Clients;
  /**
   * Stands between a run's load and all its clients, real or simulated. The history records what the
   * returned driver reports. The load uses the threads below `concurrency`, and the run adds none.
   */
  wrapDriver?(driver: Driver, load: Readonly<{ seed: number; concurrency: number; consistency?: string }>): Driver;
  /** Its nodes and clients without I/O, if the system can be simulated. */
  deterministic?(): Promise<DeterministicSystem>;
}
