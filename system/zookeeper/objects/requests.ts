// The inputs and answers that the model of a tree shares with its client. A path is relative to the tree's root, which is "/".

export const root = "/";
export const childOf = (parent: string, name: string): string => (parent === root ? `/${name}` : `${parent}/${name}`);
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || root;
export const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

export const anyVersion = -1;

/**
 * ZooKeeper removes znodes of these modes by itself: a `container` that has lost its last child, an `expiring` znode
 * whose short TTL has passed, and an `abandoned` one, whose session has expired. No Stat shows the mode, so the name of
 * such a znode begins with it.
 */
const transientModes = ["container", "expiring", "abandoned"] as const;
type TransientMode = (typeof transientModes)[number];

/** A znode of the mode `ttl` outlasts the run. An `ephemeral` one lasts until the writer closes its session. */
export type Mode = "persistent" | "ttl" | "ephemeral" | TransientMode;

export const transientModeOf = (path: string): TransientMode | undefined =>
  transientModes.find((mode) => nameOf(path).startsWith(mode));

/** The number of one of the writer's lasting sessions, "other" for any other session, or null if the znode is not ephemeral. */
export type Owner = number | "other" | null;

/** The fields of ZooKeeper's Stat that depend neither on the time nor on the writes of other clients. */
export type Stat = {
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: Owner;
  readonly dataLength: number;
  readonly numChildren: number;
};

/** Whether ZooKeeper may remove this znode at any moment, and must do so soon. */
export function isDueForRemoval(path: string, { cversion, numChildren }: Stat): boolean {
  const mode = transientModeOf(path);
  return mode !== undefined && numChildren === 0 && (mode !== "container" || cversion > 0);
}

/**
 * The users that an access list names. Each list also lets everybody do everything, because the servers of a run that
 * changes members check no permissions.
 */
export type Users = readonly string[];

export type Create = {
  readonly action: "create";
  readonly path: string;
  readonly mode: Mode;
  readonly isSequential: boolean;
  readonly data: string;
  readonly users: Users;
};

type Versioned = { readonly path: string; readonly version: number };
export type SetData = Versioned & { readonly action: "set-data"; readonly data: string };
export type SetAcl = Versioned & { readonly action: "set-acl"; readonly users: Users };
export type Delete = Versioned & { readonly action: "delete" };
export type Check = Versioned & { readonly action: "check" };

export type Step = Create | SetData | Delete | Check;
export type Multi = { readonly action: "multi"; readonly steps: readonly Step[] };

/** With `session`, the write goes through the lasting session of that number, which then owns its ephemeral znodes. */
export type Write = (Create | SetData | SetAcl | Delete | Multi) & { readonly session?: number };

/** One of the reads in a `multiRead`. */
export type ReadStep = { readonly of: "data" | "children"; readonly path: string };

export type Refusal = "no node" | "node exists" | "bad version" | "not empty" | "no children for ephemerals";
export const sessionEnded = "session ended";
