// Answers questions about a fault from the definition of its kind, for code that has only the fault or its event. A kind
// from `defineFault` is not among the built-in ones. It has none of these traits, and so gets the default answers.
import type { FaultSpan, LossKind } from "../../checker/index.js";
import { builtInKinds, type Fault, type FaultKinds } from "./index.js";

/** Whether a kind of fault waits for a write, for a call that a write causes, or for the traffic that it makes. */
export const needsLoad = (kind: string): boolean => builtInKinds().get(kind)?.worksWithoutLoad !== true;

/** Whether the end of a fault can be confirmed while the clients send nothing. */
export const endsWithoutLoad = (fault: Fault): boolean =>
  !needsLoad(fault.kind) || builtInKinds().get(fault.kind)?.endsWithoutLoad?.(fault) === true;

export const damagesDisks = (kind: string): boolean => builtInKinds().get(kind)?.damagesDisks === true;

/** What shrinking can remove from a fault, each with the fault that is then left. `targets` are the nodes that it has hit. */
export function detailsOf<F extends Fault>(
  fault: F,
  targets: readonly string[],
): readonly { readonly name: string; readonly simpler: F }[] {
  const details = builtInKinds().get(fault.kind)?.detailsOf?.(fault, targets) ?? [];
  // A definition keeps the fields that it does not know, such as the times of a listed fault.
  return details.map(({ name, simpler }) => ({ name, simpler: simpler as F }));
}

export const actsOnClients = (kind: string): boolean => builtInKinds().get(kind)?.layer === "clients";

export const actsLikeScheduler = (kind: string): boolean => builtInKinds().get(kind)?.actsLikeScheduler === true;

/** Whether the fault does nothing but ask one node for an admin action, until that action has succeeded. */
export const asksOneNodeForAction = ({ kind, targets }: Pick<FaultSpan, "kind" | "targets">): boolean =>
  builtInKinds().get(kind)?.nodesAskedForAction?.(targets) === 1;

export const movesClocks = (kind: string): boolean => builtInKinds().get(kind)?.layer === "clocks";

/**
 * Whether the fault adds, removes or replaces a member of a group. Unlike the other faults, such a change takes time,
 * and may be completed only when the run heals all faults at its end.
 */
export const isChangeOfMembers = ({ kind }: Pick<Fault, "kind">): boolean =>
  builtInKinds().get(kind)?.needs.includes("change-members") === true;

/** What each of these kinds takes away, for the judge, which knows no definitions. */
export const lossByKindOf = (kinds: FaultKinds): ReadonlyMap<string, LossKind> =>
  new Map([...kinds].flatMap(([kind, { takesAway }]) => (takesAway === undefined ? [] : [[kind, takesAway] as const])));
