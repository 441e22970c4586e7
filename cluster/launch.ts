// How a node is started. Before each start, Minos calls the system's `launch` with a `NodeContext`, which holds the
// addresses and the folder that the cluster has chosen for the node. `launch` returns the program and its arguments.
// The same answer serves for a process on this machine and for a container.
import type { Joined } from "./membership.js";
import type { Address, NodeName } from "./names.js";
import type { Thresholds } from "./thresholds.js";

/**
 * How nodes address their peers. Minos can cut single links in both cases.
 * - `shared`: all nodes dial a node at the same address, so they may pass that address on.
 * - `per-observer`: each node may get a different address for the same peer. This is cheaper, but it suits only nodes
 *   that dial nothing except the addresses in their own configuration.
 */
export type PeerAddressing = "per-observer" | "shared";

/**
 * The port numbers of a node, by purpose. Give two purposes the same number if one port serves both.
 * A cluster may choose other numbers, so `launch` must take the actual ones from its `NodeContext`.
 */
export interface Ports {
  /** The port to which clients connect. */
  readonly client: number;
  /** The port to which other nodes connect. */
  readonly peer: number;
  /** The port at which Minos asks for the node's status. */
  readonly admin: number;
  /** Any other name is a further port between nodes. A fault of a link affects it as it affects `peer`. */
  readonly [name: string]: number;
}

/** What a node must know in order to start. */
export interface NodeContext {
  /** The name of the node that is being started, such as `n1`. */
  readonly node: NodeName;
  /** All nodes of the cluster, in order. A node's numeric id is its index + 1. */
  readonly nodes: readonly NodeName[];
  /** The addresses on which this node must listen. */
  readonly listen: { readonly client: Address; readonly peer: Address; readonly admin: Address };
  /** The address that this node must dial for each other node. Each is a proxy, at which Minos can cut the link. */
  readonly peers: ReadonlyMap<NodeName, Address>;
  /** Returns the address on which this node must listen for one of the names in the system's `ports`. */
  readonly listenOn: (portName: string) => Address;
  /** Returns the address that this node must dial to reach a node, or advertise for itself. Default port: `peer`. */
  readonly addressOf: (node: NodeName, portName?: string) => Address;
  /** A folder that survives kills and restarts of the node. */
  readonly dataDirectory: string;
  /** The number of nodes in one replication group. */
  readonly replication: number;
  /** Distinguishes clusters that share a machine. */
  readonly clusterId: string;
  /**
   * The values that this run has drawn for the settings in `System.thresholds`, such as `{ snapshotEvery: 20 }`. If a
   * setting is missing here, leave it at the system's own default.
   */
  readonly thresholds: Thresholds;
  /** A system with `shortensTimeouts` divides its time-outs by this number. For any other system, it is 1. */
  readonly speed: number;
  /** How this node has joined its group. Present only in a run whose faults add and remove members. */
  readonly joined?: Joined | undefined;
}

/** A program of this machine. On Docker, it runs in an image that has its files at the same paths. */
export interface Executable {
  readonly kind: "executable";
  /** An absolute path, or a name on PATH. */
  readonly path: string;
  /**
   * Further files, folders and programs (by name) to copy into that image.
   * Minos itself adds shared libraries, the targets of symbolic links and the interpreters of scripts.
   */
  readonly needs?: readonly string[];
}

/** A program in an existing container image. */
export interface ImageProgram {
  readonly kind: "image";
  /** The image's name and tag, such as `redis:7.2`. */
  readonly reference: string;
  /** Replaces the image's entry point. An empty list keeps the entry point. */
  readonly command: readonly string[];
  /**
   * A program of this machine that runs in place of the image, with the same arguments. It is used on the local
   * backend, and if Docker cannot get the image.
   */
  readonly otherwise?: Executable;
}

/** The program of a node. The kind `node` is a folder with JavaScript, which Node.js runs on every backend. */
export type Program =
  | { readonly kind: "node"; readonly directory: string; readonly entry: string }
  | Executable
  | ImageProgram;

/** A file that Minos writes before each start of a node. */
export interface ConfigurationFile {
  /** Relative to the node's data directory. */
  readonly path: string;
  readonly content: string;
  /** Writes the file only if it does not exist, so that the node may keep state in it. */
  readonly once?: true;
}

/** What a system's `launch` returns. */
export interface LaunchDescription {
  readonly program: Program;
  readonly args: readonly string[];
  /** Further environment variables. Default: none. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Default: none. */
  readonly files?: readonly ConfigurationFile[];
  /**
   * Further programs of the node, which share its environment and its log. If any program ends, the others are
   * killed, so all must stay in the foreground. Only `program` gets the stop signal.
   */
  readonly companions?: readonly Pick<LaunchDescription, "program" | "args">[];
}

/** A `LaunchDescription` with its defaults filled in, as a cluster uses it. */
export interface Launch extends LaunchDescription {
  readonly environment: Readonly<Record<string, string>>;
  readonly files: readonly ConfigurationFile[];
}
