// All families of faults. The preset `varied` draws them in this order, so changing it changes its seeds.
import type { CapabilityName } from "../../cluster/index.js";
import { clientFaults } from "./clients.js";
import { clockFaults } from "./clocks.js";
import { crashPointFaults } from "./crash-point.js";
import { damageFile } from "./damage-file.js";
import type { TargetedFault, FaultDefinition } from "./definition.js";
import { diskDamageFaults } from "./disk-damage.js";
import { diskLimitFaults } from "./disk-limits.js";
import { lateAnswerFaults } from "./late-answers.js";
import { killAfterFaults } from "./kill-after.js";
import { leftBehindFaults } from "./left-behind.js";
import { killAgainFaults } from "./kill-again.js";
import { latencyFaults, linkLatency } from "./latency.js";
import { memberFaults } from "./members.js";
import { narrowLinkFaults } from "./narrow-links.js";
import { adminActionFaults } from "./admin-action.js";
import { packetFaults } from "./packet-loss.js";
import { partitionFaults } from "./partitions.js";
import { powerCutFaults } from "./power-cut.js";
import { processFaults } from "./processes.js";
import { resourceFaults } from "./resources.js";
import { shortConnectionFaults } from "./short-connections.js";
import { simulatedDiskFaults } from "./simulated-disks.js";
import { slowCloseFaults } from "./slow-close.js";
import { standstillFaults } from "./standstill.js";
import { upgradeNode } from "./upgrade-node.js";

const definitions = [
  ...processFaults,
  ...partitionFaults,
  ...latencyFaults,
  ...narrowLinkFaults,
  ...shortConnectionFaults,
  ...slowCloseFaults,
  ...lateAnswerFaults,
  ...clockFaults,
  ...clientFaults,
  ...packetFaults,
  ...resourceFaults,
  ...diskLimitFaults,
  damageFile,
  ...diskDamageFaults,
  ...simulatedDiskFaults,
  ...powerCutFaults,
  ...crashPointFaults,
  ...killAgainFaults,
  ...killAfterFaults,
  ...leftBehindFaults,
  ...memberFaults,
  ...adminActionFaults,
  upgradeNode,
  linkLatency,
  ...standstillFaults,
] as const;

type FaultOf<D> = D extends FaultDefinition<infer F> ? F : never;
/** A fault of a kind that comes with Minos, with the fields of that kind. */
export type BuiltInFault = FaultOf<(typeof definitions)[number]>;
/** One fault of a schedule: its kind, target, start and length. */
export type Fault = BuiltInFault | TargetedFault;

/** The kinds that a schedule may have, by name. */
export type FaultKinds = ReadonlyMap<string, FaultDefinition<Fault>>;

/** Adds kinds to the built-in ones. Throws an Error if two have the same name. */
export function kindsWith(more: readonly FaultDefinition[] = []): FaultKinds {
  const kinds = new Map<string, FaultDefinition>();
  for (const one of [...definitions, ...more]) {
    if (typeof Object(one).plan !== "function") throw new Error("expected a kind of fault that defineFault() has made");
    if ((kinds.get(one.kind) ?? one) !== one) throw new Error(`two kinds of fault are named ${one.kind}; rename yours`);
    kinds.set(one.kind, one);
  }
  // A definition gets only faults of its own kind, which the compiler cannot know.
  return kinds as unknown as FaultKinds;
}
export const builtInKinds = kindsWith();

/** Throws an Error that begins with `where`, and says how to load a kind that is missing. */
export function definitionOf({ kind }: Pick<Fault, "kind">, kinds: FaultKinds, where = ""): FaultDefinition<Fault> {
  const definition = kinds.get(kind);
  if (definition !== undefined) return definition;
  const advice = "If this kind is yours, add it to `faults` of the system, or pass it to schedule()";
  throw new Error(`${where}expected one of ${[...kinds.keys()].join(", ")}, got ${JSON.stringify(kind)}. ${advice}`);
}

/** The capabilities that this fault needs. */
export function needsOf(fault: Fault, kinds: FaultKinds): readonly CapabilityName[] {
  const definition = definitionOf(fault, kinds);
  return definition.needsOf?.(fault) ?? definition.needs;
}

export type { FaultDefinition } from "./definition.js";
export { group, target, type Target } from "./fields.js";
export type { PartitionShape } from "./partition-shapes.js";
