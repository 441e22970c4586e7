// Fills in the defaults of a system's description, the object in which a user tells Minos about the system (system.ts),
// and the defaults of what its methods `launch` and `status` return.
//
// A default must not assume a promise that the user has not made. So it either switches a feature off (no disk is
// wiped, there is one group), or it is a guess that cannot produce a violation when it is wrong: with the wrong ports,
// stop signal or boot time, a node does not start or stop in time, and the run is unknown. Likewise, a run is
// unknown if its client answers something else than the default `initialValue: null` for absent keys.
//
// `functions` and `status` have no default, because a wrong guess would go unnoticed. Nor has `timing.electionTimeoutMs`,
// unless the system elects nobody.
import { orElse } from "../common/index.js";
import { DescriptionError } from "./cluster.js";
import type { Launch, LaunchDescription, NodeContext } from "./launch.js";
import { sparesOf } from "./membership.js";
import type { NodeStatus, ShortStatus } from "./status.js";
import type { System, SystemDescription, SystemTiming } from "./system.js";

const defaultBootTimeoutMs = 60_000;

/** The default size of a system with one group: the smallest in which a majority survives the loss of a node. */
const defaultNodeCount = 3;

/** Without an election to outlast, faults may be short, and the load need not go on for long after the last one. */
const timingWithoutElections = { electionTimeoutMs: 300, loadAfterReturnMs: 1_000 };

/** Whether a system states no election timeout, and needs none, because it says that it has no leader or only one node. */
const hasNoElections = (system: SystemDescription): boolean =>
  system.timing?.electionTimeoutMs === undefined && !(system.electsLeaders ?? !hasOneNode(system));

/** The times of a system with their defaults. run/prepare/ refuses the result if it lacks the election timeout. */
export function timingOf(system: SystemDescription): SystemTiming {
  const stated = plainCopyOf(system.timing ?? {});
  const bootTimeoutMs = stated.bootTimeoutMs ?? defaultBootTimeoutMs;
  return { ...(hasNoElections(system) && timingWithoutElections), ...stated, bootTimeoutMs } as SystemTiming;
}

/**
 * Returns a plain object with all fields of the description, and with defaults for those that it lacks.
 * A system that is already complete keeps its meaning. The types of fields are checked later, in run/prepare/.
 */
export function completeSystem(description: SystemDescription): System {
  const fields = plainCopyOf(description);
  const system: System = {
    ...fields,
    version: fields.version ?? "",
    buildHash: fields.buildHash ?? null,
    timing: timingOf(fields),
    ...(hasNoElections(fields) && { electsLeaders: false }),
    ports: fields.ports ?? { client: 7001, peer: 7002, admin: 7003 },
    peerAddressing: fields.peerAddressing ?? "shared",
    stopSignal: fields.stopSignal ?? "SIGTERM",
    filesToCollect: fields.filesToCollect ?? [],
    initialValue: fields.initialValue ?? null,
    crashPatterns: fields.crashPatterns ?? [],
    wipedNodeMayRejoin: fields.wipedNodeMayRejoin ?? false,
    groupOfKey: fields.groupOfKey ?? (() => 0),
    refuses: fields.refuses ?? (() => null),
    // A system with `groupOfKey` may have several groups, so it must return a full `NodeStatus`, which names the group.
    // For any other system, `asOneGroup` wraps this method so that it accepts a `ShortStatus` too.
    status: fields.status as System["status"],
  };

  return fields.groupOfKey == null ? asOneGroup(system) : system;
}

/** Three nodes, unless the system refuses those and accepts another size. */
function defaultSizeOf(system: System): number {
  // A `refuses` that throws is reported when the run is prepared.
  const accepts = (nodes: number): boolean => orElse(false, () => system.refuses(nodes, nodes) === null);
  return [defaultNodeCount, 1, 2, 4, 5, 6, 7].find(accepts) ?? defaultNodeCount;
}

/**
 * Whether a system says that it has one node. More copies of it would know nothing of each other, and fail every check.
 * So only its user may choose another size.
 */
export const hasOneNode = ({ defaults }: Pick<System, "defaults">): boolean => defaults?.nodes === 1;

/**
 * Adapts a system whose nodes all form one replication group. The result has a default size, refuses a plan
 * with several groups, and lets `status` return a `ShortStatus`.
 */
function asOneGroup(system: System): System {
  const { refuses, status } = system as Pick<System, "refuses"> & Pick<SystemDescription, "status">;
  const hasFixedMembers = system.membership == null;

  const refusesSeveralGroups: System["refuses"] = (nodes, replication, settings) => {
    const reason = refuses(nodes, replication, settings);
    const isOneGroup = nodes === replication || nodes - sparesOf(system) === replication;
    if (reason !== null || isOneGroup) return reason;
    return "all nodes of this system form one group, because it has no `groupOfKey`";
  };
  const fullStatus: System["status"] = async (admin, signal, asked) =>
    completeStatus(await status(admin, signal, asked), asked, hasFixedMembers);

  // A field that is not a function is left unwrapped, so that the validation in run/prepare/ can report the mistake.
  return {
    ...system,
    defaults: { nodes: system.defaults?.nodes ?? defaultSizeOf(system), ...system.defaults },
    refuses: typeof refuses === "function" ? refusesSeveralGroups : system.refuses,
    status: typeof status === "function" ? fullStatus : system.status,
  };
}

// prettier-ignore
const shortStatusFields: readonly (keyof ShortStatus)[] = [
  "ready", "incarnation", "suspected", "extra",
  "epoch", "members", "leader", "leads", "ballot", "phase", "decidedIndex", "logHash", "snapshotIndex",
  "receivesSnapshot",
];

/** Expands a short status. Any other answer passes unchanged, and `askStatus` then says what is wrong with it. */
function completeStatus(
  answer: NodeStatus | ShortStatus,
  { node, nodes }: Pick<NodeContext, "node" | "nodes">,
  hasFixedMembers: boolean,
): NodeStatus {
  const isPlainObject = answer != null && Object.getPrototypeOf(answer) === Object.prototype;
  if (!isPlainObject || "groups" in answer || "node" in answer) return answer as NodeStatus;

  assertOnlyFields(answer, shortStatusFields, "a status");
  // By default, all nodes count as members. That would be wrong if members can change, because it would list removed
  // nodes, and new ones before they have joined.
  if (!hasFixedMembers && answer.members === undefined)
    throw new Error("the system has `membership`, so its `status` must report the `members` of each group");

  // The default for `ready` applies only if the field is absent. An explicit `ready: undefined` probably comes from a
  // mistake in reading the node's answer, so the spread keeps it, and `askStatus` reports it.
  const { ready, incarnation, suspected, extra, members = nodes, ...group } = { ready: true, ...answer };
  return {
    node,
    ready,
    groups: [{ group: 0, members, ...group }],
    ...(incarnation === undefined ? {} : { incarnation }),
    ...(suspected === undefined ? {} : { suspected }),
    ...(extra === undefined ? {} : { extra }),
  };
}

const launchFields: readonly (keyof Launch)[] = ["program", "args", "environment", "files", "companions"];

/** Fills in the defaults of what `launch` has returned. Throws DescriptionError if a field seems to be misspelt. */
export function completeLaunch(launch: LaunchDescription): Launch {
  const { environment = {}, files = [] } = launch;
  // If `environment` or `files` is missing, it may have been misspelt, as in `env`. The node would then silently run
  // with other settings than its user believes, so unknown fields are refused in that case.
  if (launch.environment === undefined || launch.files === undefined)
    assertOnlyFields(launch, launchFields, "a launch");
  return { ...launch, environment, files };
}

function assertOnlyFields(value: object, knownFields: readonly string[], subject: string): void {
  const unknownField = Object.keys(value).find((name) => !knownFields.includes(name));
  if (unknownField === undefined) return;
  throw new DescriptionError(
    `${subject} has the unknown field "${unknownField}"`,
    `the fields of ${subject} are ${knownFields.join(", ")}`,
  );
}

/**
 * Copies an object so that it survives a spread, even if it is an instance of a class. The copy has the inherited
 * fields too. Getters are read once, and methods stay bound to the original.
 */
export function plainCopyOf<T extends object>(original: T): T {
  const fields = new Map<string, unknown>();
  let objectInChain: object | null = Object(original) as object;
  while (objectInChain !== null && objectInChain !== Object.prototype) {
    for (const name of Object.getOwnPropertyNames(objectInChain)) {
      if (fields.has(name) || name === "constructor") continue;
      const value: unknown = Reflect.get(original, name);
      fields.set(name, typeof value === "function" ? value.bind(original) : value);
    }
    objectInChain = Reflect.getPrototypeOf(objectInChain);
  }
  return Object.fromEntries(fields) as T;
}
