// The labels on the containers, networks, volumes and images of a run. They name the run and its "owner", the Minos
// process that created the object. With them, a teardown finds its objects, and `minos clean` finds those of dead
// owners.
import { randomBytes } from "node:crypto";
import { currentOwner, type Owner } from "../cluster/index.js";

export const label = {
  run: "minos.run",
  /** Distinguishes the clusters of one run. */
  cluster: "minos.cluster",
  node: "minos.node",
  /** What the object is for. The value is a `Role`. */
  role: "minos.role",
  /** This label and the next three hold the fields of an `Owner`. */
  ownerPid: "minos.owner-pid",
  ownerStart: "minos.owner-start",
  bootId: "minos.boot-id",
  ownerPlace: "minos.owner-place",
  /** The owner's user id. Several users may share an engine. */
  user: "minos.user",
} as const;

const currentUser = (): string => String(process.getuid?.() ?? "unknown");

/**
 * What an object is for. Besides the obvious roles:
 * - `sampler` is a container that reads the byte counts of Toxiproxy's sockets.
 * - `disks` is a container that keeps the nodes' special disks mounted, or the volume of such a disk.
 * - `packets` is a container that sets the rules for the fault `packet-loss`.
 * - `ports` is a container that takes the ports below 1024 for the relays of clients.
 * - `filter` is the packet filter of a compose file's service, and `service` is a service that gets no faults.
 * - `image-lease` and `image-removal` are the empty volumes of image-lease.ts.
 */
export type Role =
  | "node"
  | "toxiproxy"
  | "sampler"
  | "disks"
  | "packets"
  | "ports"
  | "filter"
  | "probe"
  | "service"
  | "volume"
  | "network"
  | "image"
  | "image-lease"
  | "image-removal";
export type Labels = Readonly<Record<string, string>>;

export interface RunIdentity {
  readonly runId: string;
  /** A random id of the cluster, which is also a part of the name of each of its objects. */
  readonly cluster: string;
  readonly owner: Owner;
}

export function newIdentity(runId: string): RunIdentity {
  return { runId, cluster: randomBytes(3).toString("hex"), owner: currentOwner() };
}

/** The name of one of this cluster's objects in the engine. */
export const nameOf = ({ runId, cluster }: RunIdentity, suffix: string): string =>
  `minos-${runId}-${cluster}-${suffix}`;

export function labelsOf({ runId, cluster, owner }: RunIdentity, role: Role, node?: string): Record<string, string> {
  return {
    [label.run]: runId,
    [label.cluster]: cluster,
    [label.role]: role,
    ...(node === undefined ? {} : { [label.node]: node }),
    [label.ownerPid]: String(owner.pid),
    [label.ownerStart]: owner.startTime,
    [label.bootId]: owner.bootId,
    ...(owner.place === undefined ? {} : { [label.ownerPlace]: owner.place }),
    [label.user]: currentUser(),
  };
}

/**
 * The labels of an image, which name its owner but no cluster.
 * Containers inherit the labels of their image. If the image named a cluster, a container that the user creates from it
 * would look like a part of that cluster, and Minos would remove it.
 */
export function imageLabelsOf(identity: RunIdentity): Record<string, string> {
  const { [label.cluster]: _cluster, ...rest } = labelsOf(identity, "image");
  return rest;
}

/**
 * The labels of an image that each run builds again from a compose file. They are constant, so that the build cache
 * gives the same image. They name a made-up owner that is always dead, so that `minos clean` may remove the image.
 */
export const cachedImageLabels = (): Record<string, string> =>
  imageLabelsOf({ runId: "any", cluster: "", owner: { pid: 1, startTime: "never", bootId: "none" } });

/** Reads the owner from labels. Returns null if they name none, and then Minos must not remove the object. */
export function ownerOf(labels: Labels | null | undefined): Owner | null {
  const pid = Number(labels?.[label.ownerPid]);
  const startTime = labels?.[label.ownerStart];
  const bootId = labels?.[label.bootId];
  if (!Number.isSafeInteger(pid) || pid <= 0 || startTime === undefined || bootId === undefined) return null;
  return { pid, startTime, bootId, place: labels?.[label.ownerPlace] };
}

/** Whether the labels name another user. */
export function isForeign(labels: Labels | null | undefined): boolean {
  const user = labels?.[label.user];
  return user !== undefined && user !== currentUser();
}

export function runOf(labels: Labels | null | undefined): string {
  return labels?.[label.run] ?? "unknown";
}
