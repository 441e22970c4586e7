// The labels on a run's objects in the engine. A clean-up finds runs and their owners by them.
import { randomBytes } from "node:crypto";
import { currentOwner, type Owner } from "../cluster/index.js";

export const label = {
  run: "minos.run",
  /** Distinguishes the clusters of one run. */
  cluster: "minos.cluster",
  node: "minos.node",
  /** A `Role`. */
  role: "minos.role",
  ownerPid: "minos.owner-pid",
  ownerStart: "minos.owner-start",
  bootId: "minos.boot-id",
  ownerPlace: "minos.owner-place",
  /** The owner's user id. Several users may share an engine. */
  user: "minos.user",
} as const;

const currentUser = (): string => String(process.getuid?.() ?? "unknown");

export type Role =
  | "node"
  | "toxiproxy"
  | "sampler"
  | "disks"
  | "packets"
  | "filter"
  | "service"
  | "volume"
  | "network"
  | "image";
export type Labels = Readonly<Record<string, string>>;

export interface RunIdentity {
  readonly runId: string;
  /** Random; part of every name too. */
  readonly cluster: string;
  readonly owner: Owner;
}

export function newIdentity(runId: string): RunIdentity {
  return { runId, cluster: randomBytes(3).toString("hex"), owner: currentOwner() };
}

/** The name of one of this cluster's objects in the engine. */
export const nameOf = ({ runId, cluster }: RunIdentity, what: string): string => `minos-${runId}-${cluster}-${what}`;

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
 * Containers inherit them, and a container that a user creates must not look like ours.
 */
export function imageLabelsOf(identity: RunIdentity): Record<string, string> {
  const { [label.cluster]: _cluster, ...rest } = labelsOf(identity, "image");
  return rest;
}

/** The labels of an image that runs rebuild. They name a dead owner, so they leave its hash the same. */
export const cachedImageLabels = (): Record<string, string> =>
  imageLabelsOf({ runId: "any", cluster: "", owner: { pid: 1, startTime: "never", bootId: "none" } });

/** Reads the owner from labels. Null means that the object is not ours to remove. */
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
