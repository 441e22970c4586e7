// A kill or a partition in the middle of a membership change. A fixed schedule cannot place it there,
// because a plan cannot know when a change begins, or which nodes stay.
import type { Cluster, GroupLayout, NodeName } from "../../cluster/index.js";
import { messageOf, type Random } from "../../common/index.js";
import type { FaultAction } from "./actions.js";
import type { NodeControl } from "./node-control.js";
import { linksAround, planProcessFault, type PlannedFault } from "./planning.js";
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
/** The other fault must fit into the time limit of the change. */
export const maxNestedFaultMs = 12_000;
const defaultAmidMs = 200;

export const amidFields = {
  amid: optional(
    oneOf(["kill", "partition"]),
    "A member is killed or cut off during the change: the leader, if it can be.",
  ),
  amid_ms: optional(whole(1, maxNestedFaultMs), `How long that lasts once confirmed. Default: ${defaultAmidMs}.`),
  amid_end: optional(flag, "It comes while the change is undone."),
};

export interface AmidFields {
  readonly amid?: "kill" | "partition";
  readonly amid_ms?: number;
  readonly amid_end?: boolean;
}

export const problemsOfAmid = ({ amid, amid_ms, amid_end }: AmidFields): readonly string[] =>
  amid === undefined && (amid_ms ?? amid_end) !== undefined
    ? ['amid_ms and amid_end need a second fault during the change: add "amid: kill" or "amid: partition"']
    : [];

export interface NestedFault {
  readonly type: "planned";
  readonly action: FaultAction;
  readonly during: "begin" | "end";
  /** From the start of the change. With 0, the other fault comes first. */
  readonly afterMs: number;
  readonly forMs: number;
}

/** Plans the other fault, if the change asks for one. Only a member that stays is killed, because it must start again. */
export function planNestedFault(
  { amid, amid_ms: forMs = defaultAmidMs, amid_end: isAtEnd = false }: AmidFields,
  { group, members }: GroupLayout,
  staying: readonly NodeName[],
  view: ClusterView,
  random: Random,
): NestedFault | Extract<PlannedFault, { readonly type: "void" }> | null {
  if (amid === undefined) return null;
  // A leader that is cut off before its removal still takes requests.
  const comesFirst = amid === "partition" && !isAtEnd;
  const victim =
    (comesFirst ? members : staying).find((one) => one === view.leaders.get(group)) ?? random.pick(staying);
  const planned =
    amid === "kill"
      ? planProcessFault([victim], view, stop([victim], "kill"))
      : planCut(linksAround(victim, members), random.pick(["drop", "stall"]), view);
  // Right after a shrink has ended, the latest statuses may still list one member. The next ones have the others.
  if (planned.type === "void") return { ...planned, transient: planned.transient || members.length < 2 };
  // A request takes milliseconds, and a new member's boot up to a second.
  const afterMs = comesFirst ? 0 : random.pick(isAtEnd ? [20, 100, 400, 1_000] : [5, 10, 30, 120]);
  return { type: "planned", action: planned.action, during: isAtEnd ? "end" : "begin", afterMs, forMs };
}

/** Makes the change while the other fault comes and goes. Ends when both are over, with the evidence of both. */
export async function injectNestedFault(
  { action, afterMs, forMs }: NestedFault,
  change: () => Promise<Observation>,
  cluster: Cluster,
  control: NodeControl,
): Promise<Observation> {
  const last = await control.observer.poll("links" in action ? { links: true } : { processes: action.nodes });
  const seen = { before: [last], last, observationMs };
  const begun = control.wait(afterMs).then(() => action.begin(cluster, control));
  async function inject(): Promise<Observation> {
    await begun;
    const confirmation = action.confirmOn(seen);
    const on = await control.confirm(
      "links" in action ? confirmOnUsedLinks(action.links, confirmation, { unusedMs, healed: false }) : confirmation,
    );
    await control.wait(forMs);
    await action.end(cluster, control);
    // The links of a removed node stay silent, so the final heal confirms that all deliver again.
    const off = "links" in action ? on : await control.confirm(action.confirmOff(seen, last));
    return off.confirmed ? on : off;
  }
  const injected = inject().catch((error: unknown) => notYet({ call_error: messageOf(error) }));
  if (afterMs === 0) await Promise.allSettled([begun]);
  const changed = change();
  await Promise.allSettled([changed, injected]);

  // The targets of the nested fault are not those of the change, so its evidence is only shown.
  const ofChange = await changed;
  const ofFault = await injected;
  return {
    confirmed: ofChange.confirmed && ofFault.confirmed,
    evidence: mergeEvidence(ofChange.evidence, { extra: { nested_fault: ofFault.evidence } }),
  };
}
