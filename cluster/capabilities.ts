// A capability is one thing that a fault needs to do, such as `kill` or `cut-drop`. Each kind of fault lists the
// capabilities that it needs, and Minos checks them before a run starts.
//
// A capability is supported if the cluster has the part that provides it (cluster/parts.ts) and lists it among its
// `capabilities`, and if neither the cluster nor the `System` object, which describes the system under test, gives a
// reason against it. Such a reason ends up in the message that refuses a plan.
import { ClusterError, type Cluster } from "./cluster.js";
import { sparesOf } from "./membership.js";
import type { LinkShape } from "./parts.js";
import { nameInMessages, type System } from "./system.js";

/** Each capability, with the part of a cluster that provides it. Null means that it needs no part. */
const partFor = {
  kill: "processes",
  terminate: "processes",
  pause: "processes",
  /** The cluster can pause one program of a node that consists of several. */
  "pause-program": "nodePrograms",
  // The three ways to cut a link (`CutMode` in parts.ts), and then the ways to degrade one (`LinkShape`).
  "cut-reset": "links",
  "cut-drop": "links",
  "cut-stall": "links",
  "shape-latency": "links",
  "shape-bandwidth": "links",
  "shape-slicing": "links",
  "shape-limit-data": "links",
  "shape-reset": "links",
  "shape-slow-close": "links",
  /** The cluster can hold the bytes of old connections while new ones pass. */
  "late-messages": "links",
  /** The cluster can count the bytes that a link has lost apart from those that are only late. */
  "count-lost-bytes": "links",
  "wipe-disk": "disks",
  "damage-file": "disks",
  /** The cluster can make a sector of a disk unreadable. */
  "latent-error": "disks",
  /** The cluster can make a node's time of day wrong. */
  clock: "clocks",
  /** The cluster can make a node's monotonic clock run slow or fast. */
  "clock-rate": "clocks",
  "disk-full": "resources",
  "disk-slow": "resources",
  /** The cluster can make a running node's disk fail its next sync. Only the simulation can. */
  "simulated-disk": "disks",
  "power-cut": "power",
  /** The cluster can make a disk take no writes before its power is cut. */
  "disk-hang": "power",
  /** The cluster can hold a node just before it changes a file or logs a line (real/interceptor/contract.ts). */
  "crash-points": "interceptors",
  /** The cluster can hold all syncs of a node until further notice. */
  "hold-syncs": "interceptors",
  "hold-threads": "threads",
  "admin-actions": "adminActions",
  upgrade: "versions",
  "cpu-quota": "resources",
  "memory-limit": "resources",
  "packet-loss": "packets",
  /** The cluster can put a relay between a node and another one that it calls, such as its database. */
  "service-connections": "serviceConnections",
  /** Minos plays a service that the nodes call, such as a payment provider. */
  "outside-service": "outsideService",
  /** A controller replaces the pods that the cluster deletes or evicts. */
  "replace-pods": "pods",
  /** The cluster can cut a pod off from the API server or from DNS. */
  "cut-off-pods": "pods",
  "cut-off-machines": "pods",
  "kill-operator": "pods",
  // The run injects the next six faults into its own clients, so they need no part of the cluster.
  "client-death": null,
  "pause-clients": null,
  "break-connections": null,
  "repeat-requests": null,
  "large-values": null,
  /** Minos can write to keys of its own choice, beside the workload. */
  "put-keys": null,
  /** The system elects a new leader when the old one is cut off from the other nodes. */
  "replace-leader": null,
  /** A group recovers without an operator after a time in which no member could reach a majority. */
  "lose-majority": null,
  "change-members": "members",
  /** Nodes that began outside of a group can join it. */
  "spare-nodes": "members",
  /** A group shrinks to one member, and grows again. */
  "lone-member": "members",
  /** A removed node returns with an empty disk. */
  "replace-member": "members",
} as const satisfies Record<string, keyof Cluster | null>;

export type CapabilityName = keyof typeof partFor;
export const capabilityNames = Object.keys(partFor) as readonly CapabilityName[];
/** Says whether one capability is supported (`able`), and if it is not, why. */
export type Capability = { readonly able: true } | { readonly able: false; readonly reason: string };
export type Capabilities = Readonly<Record<CapabilityName, Capability>>;

/** Why a capability is unsupported, by its name. A capability that is absent or null is supported. */
export type UnsupportedReasons = Readonly<Partial<Record<CapabilityName, string | null>>>;

/** Whether `key` is the name of a part of a cluster on which faults act, such as `links`. */
export const isFaultTarget = (key: unknown): boolean => Object.values(partFor).some((part) => part === key);

export const needsLinks = (name: CapabilityName): boolean => partFor[name] === "links";

/** Who says what a system can do: its description, or else its client, in the answer to `describe`. */
const declarerOf = ({ name, clientCommand }: System): string => (clientCommand === undefined ? name : "the client");

/** The capabilities that the system itself rules out, on any cluster, each with the reason. */
export function unsupportedBySystem(system: System): UnsupportedReasons {
  const { repeatsRequests, membership } = system;
  const name = nameInMessages(system);
  const unlessDeclared = (isDeclared: boolean | undefined, claim: string) =>
    isDeclared === true ? null : `${declarerOf(system)} does not say that ${claim}`;
  const whyMembersAreFixed = unlessDeclared(
    membership !== undefined,
    "it can change its members (docs/faults.md#membership-changes)",
  );
  const whyOutsidersCannotServe =
    membership?.removedNode === "serves"
      ? null
      : `a node of ${name} does not serve clients while it is outside of its group, so use a fault that adds the removed node again`;
  const whyNoLeader =
    system.clientCommand === undefined
      ? `${name} has no leader`
      : "Minos knows no leader, because the client has no function `status`";
  const noSpare = `${name} has no spare node: give it one more node, and a setting such as --set spares=1`;

  return {
    "replace-leader": system.electsLeaders === false ? whyNoLeader : null,
    "break-connections":
      system.clientsAt !== undefined && system.clientCommand === undefined
        ? `${name} creates its own clients, so Minos cannot put a relay into their connections`
        : null,
    "pause-clients":
      system.clientCommand === undefined
        ? `the clients of ${name} do not run as separate processes, so Minos cannot pause them`
        : null,
    "repeat-requests": unlessDeclared(repeatsRequests, "its clients can send a request again, byte for byte"),
    "large-values": unlessDeclared(
      system.maxValueBytes !== undefined,
      "it can store large values (docs/faults.md#large-values)",
    ),
    "put-keys": system.functions.includes("put") ? null : `the client of ${name} has no function put`,
    "lose-majority":
      system.needsSurvivor === true
        ? `${name} may not recover without an operator after a majority of its nodes was down`
        : null,
    "change-members": whyMembersAreFixed,
    "spare-nodes": whyMembersAreFixed ?? whyOutsidersCannotServe ?? (sparesOf(system) === 0 ? noSpare : null),
    "lone-member": whyMembersAreFixed,
  };
}

export const hasSimulatedDisks = (cluster: Cluster): boolean => cluster.disks?.setFault !== undefined;

/** A simulated disk provides these capabilities by itself, without the parts that real nodes need for them. */
const providedBySimulatedDisks: readonly CapabilityName[] = ["disk-full", "hold-syncs"];

/** The capability through which real nodes provide `name`. To them, a sync is a crash point like any other call. */
export const underlyingCapability = (name: CapabilityName): CapabilityName =>
  name === "hold-syncs" ? "crash-points" : name;

/** Returns why the capability is unsupported for this cluster and system, or null if it is supported. */
function whyNot(cluster: Cluster, system: System, name: CapabilityName): string | null {
  if (hasSimulatedDisks(cluster) && providedBySimulatedDisks.includes(name)) return null;

  const part = partFor[name];
  const needsPeers = part === "links" || part === "packets";
  if (needsPeers && cluster.nodes.length === 1) return "a single node has no links; they need two nodes or more";

  if (part === "adminActions" && cluster.adminActions?.offered.length === 0) {
    const qualifier = system.adminActions === undefined ? "" : " for a group of this size";
    return `${declarerOf(system)} lists no admin actions${qualifier}`;
  }

  if (part === "outsideService" && cluster.outsideService === undefined)
    return `${nameInMessages(system)} does not call the outside service (docs/applications.md)`;

  if (part === "pods" && cluster.pods === undefined) return "only a run with --kubernetes has pods";

  const isListed = cluster.capabilities?.includes(name) ?? true;
  const isProvided = part === null || (cluster[part] !== undefined && isListed);
  const notProvided = isProvided ? null : "this backend does not support such faults";
  const reasonOfCluster = cluster.whyUnsupported?.(name) ?? cluster.whyUnsupported?.(underlyingCapability(name));
  return reasonOfCluster ?? notProvided ?? unsupportedBySystem(system)[name] ?? null;
}

/** Says for each capability whether it is supported, and if not, why. The cluster need not be booted. */
export function capabilitiesOf(cluster: Cluster, system: System): Capabilities {
  const entries = capabilityNames.map((name) => {
    const reason = whyNot(cluster, system, name);
    return [name, reason === null ? { able: true } : { able: false, reason }];
  });
  return Object.fromEntries(entries) as Capabilities;
}

/** Throws a ClusterError unless all the named capabilities are supported. */
export function assertCapable(cluster: Cluster, system: System, ...names: readonly CapabilityName[]): void {
  for (const name of names) {
    const reason = whyNot(cluster, system, name);
    if (reason !== null) throw new ClusterError(`this cluster cannot do "${name}": ${reason}`);
  }
}

const shapeCapabilities: Readonly<Record<keyof LinkShape, CapabilityName>> = {
  latencyMs: "shape-latency",
  jitterMs: "shape-latency",
  bandwidthKbPerS: "shape-bandwidth",
  slicing: "shape-slicing",
  limitBytes: "shape-limit-data",
  resetAfterMs: "shape-reset",
  closeAfterMs: "shape-slow-close",
};

/** The capabilities that are needed to give a link this shape: its latency, bandwidth and so on. */
export const neededForShape = (shape: LinkShape): readonly CapabilityName[] =>
  Object.entries(shapeCapabilities)
    .filter(([field]) => shape[field as keyof LinkShape] !== undefined)
    .map(([, capability]) => capability);
