// A kill or a partition in the middle of a membership change. Plans ask for it with the field `amid` of the change, and
// this file calls it the nested fault.
//
//   membership change   |-- repeated until it is acknowledged, and the members list it --|
//   nested fault        |-- afterMs --|-- injected and confirmed --|-- amid_ms --|
//
// While the members change, nodes may disagree on what a majority is. Losing the leader just then finds bugs such as
// two leaders with different lists of members. A schedule could not place an ordinary fault there, because a plan
// cannot know when a change begins, or which nodes stay. The change counts as confirmed only if the nested fault is.
import type { Cluster, GroupLayout, NodeName } from "../../cluster/index.js";
import { messageOf, type Random } from "../../common/index.js";
import type { FaultAction } from "./actions.js";
import type { NodeControl } from "./node-control.js";
import { linksAround, planProcessFault } from "./planning.js";
import type { NoTarget } from "./targets.js";
import { confirmOnUsedLinks } from "./unused-links.js";
import type { ClusterView } from "./view.js";
import { mergeEvidence, notYet, type Observation } from "./confirmation.js";
import { flag, oneOf, optional, whole } from "./fields.js";
import { planCut } from "./partitions.js";
import { stop } from "./processes.js";

/** A link counts as unused if no node sends on it for this long. */
const unusedMs = 1_000;
/** A used link counts as cut if it delivers nothing for this long. */
const observationMs = 150;
/** The longest `amid_ms`. It is limited because the nested fault must fit into the time limit of the change. */
export const maxNestedFaultMs = 12_000;
const defaultNestedFaultMs = 200;
/**
 * The values of `afterMs` for a nested fault while the change is made. They are short, because the request for a change
 * takes only milliseconds.
 */
const delaysAtStartMs = [5, 10, 30, 120];
/**
 * The values of `afterMs` for a nested fault while the change is undone. They are longer, because a member that returns
 * takes up to a second to boot.
 */
const delaysAtEndMs = [20, 100, 400, 1_000];

/** The fields with which a membership change asks for a nested fault. */
export const amidFields = {
  amid: optional(
    oneOf(["kill", "partition"]),
    "A member is killed or cut off during the change: the leader, if it can be.",
  ),
  amid_ms: optional(
    whole(1, maxNestedFaultMs),
    `How long that lasts once confirmed. Default: ${defaultNestedFaultMs}.`,
  ),
  amid_end: optional(flag, "It comes while the change is undone."),
};

/** The values of `amidFields` in a fault. */
export interface AmidFields {
  readonly amid?: "kill" | "partition";
  readonly amid_ms?: number;
  readonly amid_end?: boolean;
}

export function problemsOfAmid({ amid, amid_ms, amid_end }: AmidFields): readonly string[] {
  const hasDetails = amid_ms !== undefined || amid_end !== undefined;
  if (amid !== undefined || !hasDetails) return [];
  return ['amid_ms and amid_end need a second fault during the change: add "amid: kill" or "amid: partition"'];
}

export interface NestedFault {
  readonly type: "planned";
  readonly action: FaultAction;
  /** Whether the fault comes while the change is made, or while it is undone. */
  readonly during: "begin" | "end";
  /** The time from the start of the change to the fault. With 0, the fault is injected before the change. */
  readonly afterMs: number;
  /** How long the fault lasts once it is confirmed. */
  readonly forMs: number;
}

/**
 * Plans the nested fault, or returns null if the change asks for none. `staying` are the members that no change
 * affects. A kill hits only such a member, because the node must be able to start again, which a removed one may not.
 */
export function planNestedFault(
  { amid, amid_ms: forMs = defaultNestedFaultMs, amid_end: isAtEnd = false }: AmidFields,
  { group, members }: GroupLayout,
  staying: readonly NodeName[],
  view: ClusterView,
  random: Random,
): NestedFault | NoTarget | null {
  if (amid === undefined) return null;

  // A partition is injected before the change is requested, and may also hit a leader that is about to be removed.
  // That is the interesting case: such a leader does not learn of its removal, and still takes requests.
  const comesFirst = amid === "partition" && !isAtEnd;
  const candidates = comesFirst ? members : staying;
  const victim = candidates.find((member) => member === view.leaders.get(group)) ?? random.pick(staying);
  const planned =
    amid === "kill"
      ? planProcessFault([victim], view, stop([victim], "kill"))
      : planCut(linksAround(victim, members), random.pick(["drop", "stall"]), view);
  // Right after the fault `member-shrink` has ended, the nodes may still report a group of one, which has no link to
  // cut. That obstacle goes away by itself, so it is marked as transient, and the executor tries again.
  if (planned.type === "void") return { ...planned, transient: planned.transient || members.length < 2 };

  const delaysMs = isAtEnd ? delaysAtEndMs : delaysAtStartMs;
  const afterMs = comesFirst ? 0 : random.pick(delaysMs);
  return { type: "planned", action: planned.action, during: isAtEnd ? "end" : "begin", afterMs, forMs };
}

/** Makes the change while the nested fault comes and goes. Resolves when both are over, with the evidence of both. */
export async function injectNestedFault(
  { action, afterMs, forMs }: NestedFault,
  change: () => Promise<Observation>,
  cluster: Cluster,
  control: NodeControl,
): Promise<Observation> {
  const last = await control.observer.poll("links" in action ? { links: true } : { processes: action.nodes });
  const baseline = { before: [last], last, observationMs };
  const begun = control.wait(afterMs).then(() => action.begin(cluster, control));

  async function confirmAndHeal(): Promise<Observation> {
    await begun;
    const confirmOn = action.confirmOn(baseline);
    const atStart = await control.confirm(
      "links" in action ? confirmOnUsedLinks(action.links, confirmOn, { unusedMs, healed: false }) : confirmOn,
    );

    await control.wait(forMs);
    await action.end(cluster, control);

    // The end of a partition is not confirmed here, because the links of a removed node stay silent. The executor
    // checks at the end of the run that all links deliver again.
    if ("links" in action) return atStart;
    const atEnd = await control.confirm(action.confirmOff(baseline, last));
    return atEnd.confirmed ? atStart : atEnd;
  }

  const injected = confirmAndHeal().catch((error: unknown) => notYet({ call_error: messageOf(error) }));
  if (afterMs === 0) await Promise.allSettled([begun]);
  const changed = change();
  await Promise.allSettled([changed, injected]);

  // The targets of the nested fault are not those of the change. So its evidence goes into `extra`, which reports show
  // but no checker reads.
  const changeObservation = await changed;
  const faultObservation = await injected;
  return {
    confirmed: changeObservation.confirmed && faultObservation.confirmed,
    evidence: mergeEvidence(changeObservation.evidence, { extra: { nested_fault: faultObservation.evidence } }),
  };
}
