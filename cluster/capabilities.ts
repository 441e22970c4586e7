// A capability is one thing that a fault needs to do, such as `kill` or `cut-drop`. Each kind of fault lists the
// capabilities that it needs, and Minos checks them before a run starts.
//
// A capability is supported if the cluster has the part that provides it (cluster/parts.ts) and lists it among its
// `capabilities`, and if neither the cluster nor the `System` object, which describes the system under test, gives a
// reason against it. Such a reason ends up in the message that refuses a plan.
import { fromExtensions } from "../common/index.js";
import { ClusterError, type Cluster } from "./cluster.js";
import type { ClusterExtension } from "./extension.js";
import { sparesOf } from "./membership.js";
import type { LinkShape } from "./parts.js";
import { nameInMessages, type System } from "./system.js";

export interface CapabilityDefinition {
  /** The part of a cluster that provides the capability. Null means that it needs no part. */
  readonly part: keyof Cluster | null;
  /** A reason against the capability that holds on any backend, or null. It goes before the cluster's own reason. */
  readonly whyNot?: (cluster: Cluster, system: System) => string | null;
}

const standardCapabilities = {
  kill: { part: "processes" },
  terminate: { part: "processes" },
  pause: { part: "processes" },
  /** The cluster can pause one program of a node that consists of several. */
  "pause-program": { part: "nodePrograms" },
  // The three ways to cut a link (`CutMode` in parts.ts), and then the ways to degrade one (`LinkShape`).
  "cut-reset": { part: "links" },
  "cut-drop": { part: "links" },
  "cut-stall": { part: "links" },
  "shape-latency": { part: "links" },
  "shape-bandwidth": { part: "links" },
  "shape-slicing": { part: "links" },
  "shape-limit-data": { part: "links" },
  "shape-reset": { part: "links" },
  "shape-slow-close": { part: "links" },
  /** The cluster can hold the bytes of old connections while new ones pass. */
  "late-messages": { part: "links" },
  /** The cluster can count the bytes that a link has lost apart from those that are only late. */
  "count-lost-bytes": { part: "links" },
  "wipe-disk": { part: "disks" },
  "damage-file": { part: "disks" },
  /** The cluster can make a sector of a disk unreadable. */
  "latent-error": { part: "disks" },
  /** The cluster can make a node's time of day wrong. */
  clock: { part: "clocks" },
  /** The cluster can make a node's monotonic clock run slow or fast. */
  "clock-rate": { part: "clocks" },
  "disk-full": { part: "resources" },
  "disk-slow": { part: "resources" },
  /** The cluster can make a running node's disk fail its next sync. Only the simulation can. */
  "simulated-disk": { part: "disks" },
  "power-cut": { part: "power" },
  /** The cluster can make a disk take no writes before its power is cut. */
  "disk-hang": { part: "power" },
  /** The cluster can hold a node just before it changes a file or logs a line (real/interceptor/contract.ts). */
  "crash-points": { part: "interceptors" },
  /** The cluster can hold all syncs of a node until further notice. */
  "hold-syncs": { part: "interceptors" },
  "hold-threads": { part: "threads" },
  "admin-actions": { part: "adminActions", whyNot: whyNoAdminActions },
  upgrade: { part: "versions" },
  "cpu-quota": { part: "resources" },
  "memory-limit": { part: "resources" },
  "packet-loss": { part: "packets" },
  /** The cluster can put a relay between a node and another one that it calls, such as its database. */
  "service-connections": { part: "serviceConnections" },
  // The run injects the next six faults into its own clients, so they need no part of the cluster.
  "client-death": { part: null },
  "pause-clients": { part: null },
  "break-connections": { part: null },
  "repeat-requests": { part: null },
  "large-values": { part: null },
  /** Minos can write to keys of its own choice, beside the workload. */
  "put-keys": { part: null },
  /** The system elects a new leader when the old one is cut off from the other nodes. */
  "replace-leader": { part: null },
  /** A group recovers without an operator after a time in which no member could reach a majority. */
  "lose-majority": { part: null },
  "change-members": { part: "members" },
  /** Nodes that began outside of a group can join it. */
  "spare-nodes": { part: "members" },
  /** A group shrinks to one member, and grows again. */
  "lone-member": { part: "members" },
  /** A removed node returns with an empty disk. */
  "replace-member": { part: "members" },
} as const satisfies Record<string, CapabilityDefinition>;

/** Each extension adds the names of its `capabilities` as keys, by declaration merging. */
export interface CapabilitiesOfExtensions {}

type StandardCapabilityName = keyof typeof standardCapabilities;
export type CapabilityName = StandardCapabilityName | keyof CapabilitiesOfExtensions;

const isStandard = (name: string): name is StandardCapabilityName => Object.hasOwn(standardCapabilities, name);

/** The capabilities of the base, and then those of the extensions. Throws an Error if two have the same name. */
const allCapabilities = fromExtensions((extensions: readonly ClusterExtension[]) => {
  const definitions = new Map<string, CapabilityDefinition>(Object.entries(standardCapabilities));
  for (const [name, definition] of extensions.flatMap(({ capabilities = {} }) => Object.entries(capabilities))) {
    if (definitions.has(name)) throw new Error(`two capabilities are named ${name}; rename yours`);
    definitions.set(name, definition);
  }
  return definitions;
});

export const capabilityNames = (): readonly CapabilityName[] => [...allCapabilities().keys()] as CapabilityName[];

/** Throws an Error if no installed extension declares the capability. */
function definitionOf(name: CapabilityName): CapabilityDefinition {
  const definition = isStandard(name) ? standardCapabilities[name] : allCapabilities().get(name);
  if (definition === undefined) throw new Error(`no extension declares the capability ${name}`);
  return definition;
}

/** Says whether one capability is supported (`able`), and if it is not, why. */
export type Capability = { readonly able: true } | { readonly able: false; readonly reason: string };
export type Capabilities = Readonly<Record<CapabilityName, Capability>>;

/** Why a capability is unsupported, by its name. A capability that is absent or null is supported. */
export type UnsupportedReasons = Readonly<Partial<Record<CapabilityName, string | null>>>;

/** Whether `key` is the name of a part of a cluster on which faults act, such as `links`. */
export const isFaultTarget = (key: unknown): boolean =>
  [...allCapabilities().values()].some(({ part }) => part === key);

/** The capabilities of the base that a part provides. */
export function capabilitiesOfPart(part: keyof Cluster): readonly CapabilityName[] {
  const names = Object.keys(standardCapabilities).filter(isStandard);
  return names.filter((name) => standardCapabilities[name].part === part);
}

/** Who says what a system can do: its description, or else its client, in the answer to `describe`. */
const declarerOf = ({ name, clientCommand }: System): string => (clientCommand === undefined ? name : "the client");

function whyNoAdminActions({ adminActions }: Cluster, system: System): string | null {
  if (adminActions?.offered.length !== 0) return null;

  const qualifier = system.adminActions === undefined ? "" : " for a group of this size";
  return `${declarerOf(system)} lists no admin actions${qualifier}`;
}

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
      "it can store large values (docs/faults.md#changes-of-the-load)",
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

  const definition = definitionOf(name);
  const { part } = definition;
  const needsPeers = part === "links" || part === "packets";
  if (needsPeers && cluster.nodes.length === 1) return "a single node has no links; they need two nodes or more";

  const generalReason = definition.whyNot?.(cluster, system) ?? null;
  if (generalReason !== null) return generalReason;

  // A backend cannot list the capabilities of an extension that it does not know, so their part is enough.
  const isListed = !isStandard(name) || (cluster.capabilities?.includes(name) ?? true);
  const isProvided = part === null || (cluster[part] !== undefined && isListed);
  const notProvided = isProvided ? null : "this backend does not support such faults";
  const reasonOfCluster = cluster.whyUnsupported?.(name) ?? cluster.whyUnsupported?.(underlyingCapability(name));
  return reasonOfCluster ?? notProvided ?? unsupportedBySystem(system)[name] ?? null;
}

/** Says for each capability whether it is supported, and if not, why. The cluster need not be booted. */
export function capabilitiesOf(cluster: Cluster, system: System): Capabilities {
  const entries = capabilityNames().map((name) => {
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
