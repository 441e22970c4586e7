// The registry of all kinds of fault, and what can be asked about a fault of any kind. `definition.ts` explains how a
// kind is defined.
import type { CapabilityName } from "../../cluster/index.js";
import { clientFaults } from "./clients.js";
import { faultsOfConnections } from "./connections.js";
import { clockFaults } from "./clocks.js";
import { crashPoint } from "./crash-point.js";
import { damageFile } from "./damage-file.js";
import { listTargets, type TargetedFault, type FaultDefinition } from "./definition.js";
import { diskDamageFaults } from "./disk-damage.js";
import { diskLimitFaults } from "./disk-limits.js";
import { holdThreads } from "./hold-threads.js";
import { lateAnswers } from "./late-answers.js";
import { lateMessages } from "./late-messages.js";
import { killAfter } from "./kill-after.js";
import { leftBehind } from "./left-behind.js";
import { killAgain } from "./kill-again.js";
import { latency, linkLatency } from "./latency.js";
import { loadFaults } from "./load.js";
import { memberFaults } from "./members.js";
import { narrowLinkFaults } from "./narrow-links.js";
import { adminAction } from "./admin-action.js";
import { packetLoss } from "./packet-loss.js";
import { partition } from "./partitions.js";
import { powerCut, unsyncedNames } from "./power-cut.js";
import { processFaults } from "./processes.js";
import { resourceFaults } from "./resources.js";
import { shortConnectionFaults } from "./short-connections.js";
import { slowClose } from "./slow-close.js";
import { partialPauseFaults } from "./partial-pause.js";
import { upgradeNode } from "./upgrade-node.js";
import type { FaultEvent } from "../../history/index.js";
import { fromExtensions, installedExtensions } from "../../common/index.js";
import type { NemesisExtension } from "../extension.js";

/** The preset `varied` draws the kinds in this order, so changing the order changes what its seeds mean. */
const definitions = [
  ...processFaults,
  partition,
  latency,
  ...narrowLinkFaults,
  ...shortConnectionFaults,
  slowClose,
  lateAnswers,
  lateMessages,
  ...clockFaults,
  ...clientFaults,
  ...faultsOfConnections,
  packetLoss,
  ...resourceFaults,
  ...diskLimitFaults,
  damageFile,
  ...diskDamageFaults,
  powerCut,
  crashPoint,
  killAgain,
  killAfter,
  leftBehind,
  ...memberFaults,
  adminAction,
  upgradeNode,
  linkLatency,
  ...partialPauseFaults,
  holdThreads,
  unsyncedNames,
  ...loadFaults,
] as const;

/**
 * Each extension adds the type of its `faults` under its name, by declaration merging. Its families and checks can then
 * write and read the fields of its kinds, as those of the base do.
 */
export interface KindsOfExtensions {}

type ListsOfKinds = KindsOfExtensions & { readonly standard: typeof definitions };
type FaultOf<D> = D extends FaultDefinition<infer F> ? F : never;
/** A fault of a kind that comes with Minos, with the fields of that kind. */
export type BuiltInFault = FaultOf<ListsOfKinds[keyof ListsOfKinds][number]>;
/** What breaks, and where. The step that has the fault says when, and for how long (`../trial.ts`). */
export type Fault = BuiltInFault | TargetedFault;

/** The kinds that a schedule may have, by name. */
export type FaultKinds = ReadonlyMap<string, FaultDefinition<Fault>>;

/** Adds kinds to the built-in ones. Throws an Error if two have the same name. */
export function kindsWith(userKinds: readonly FaultDefinition[] = []): FaultKinds {
  const kinds = new Map<string, FaultDefinition>();
  const ofExtensions = installedExtensions<NemesisExtension>().flatMap(({ faults = [] }) => faults);
  for (const definition of [...definitions, ...ofExtensions, ...userKinds]) {
    // A user's JavaScript may pass anything, even null.
    if (typeof Object(definition).plan !== "function")
      throw new Error("expected a kind of fault that was created with defineFault()");

    const sameName = kinds.get(definition.kind);
    if (sameName !== undefined && sameName !== definition)
      throw new Error(`two kinds of fault are named ${definition.kind}; rename yours`);
    kinds.set(definition.kind, definition);
  }

  // A definition gets only faults of its own kind, which the compiler cannot know.
  return kinds as unknown as FaultKinds;
}

/** The kinds of the base and of the extensions. */
export const builtInKinds = fromExtensions(() => kindsWith());

/** The definition of a fault's kind. For an unknown kind, throws an Error that begins with `where`. */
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

/** Whether the fault should depose its group's leader, provided that it lasts long enough. */
export function unseatsLeader(fault: Fault, kinds: FaultKinds): boolean {
  return definitionOf(fault, kinds).unseatsLeader?.(fault) ?? false;
}

/**
 * Describes a fault with the texts of its definition. The history keeps the result, so a report needs no definitions.
 */
export function describeFault(fault: Fault, targets: readonly string[], kinds: FaultKinds) {
  const { kind } = fault;
  const definition = kinds.get(kind);
  return {
    title: definition?.title?.(fault) ?? kind,
    begins: definition?.begins?.(fault, targets) ?? `${kind} ${listTargets(targets)}`,
    ends: definition?.ends?.(fault, targets) ?? `The ${kind} ends`,
  };
}

export type { FaultDefinition } from "./definition.js";
export { group, target, type Target } from "./fields.js";
export type { PartitionShape } from "./partition-shapes.js";

/**
 * The fault of an event of the history, typed as a `Fault`. The cast is safe for the events of a run, because the
 * executor records each fault as it was parsed. Use `parseFaults` for a file that someone may have changed.
 */
export function faultOf({ spec }: Pick<FaultEvent, "spec">): Fault {
  return spec as Fault;
}

/** The fault of an event with the fields of this built-in kind, or undefined if the fault is of another kind. */
export function faultOfKind<Kind extends BuiltInFault["kind"]>(
  event: Pick<FaultEvent, "spec">,
  kind: Kind,
): Extract<BuiltInFault, { readonly kind: Kind }> | undefined {
  return event.spec.kind === kind ? (event.spec as Extract<BuiltInFault, { readonly kind: Kind }>) : undefined;
}
