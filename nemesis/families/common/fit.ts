// Decides which drawn faults a run may have.
//
// The families draw for no particular system. Three things keep a fault out of a run: the cluster cannot inject it, the
// system does not promise to survive it, or it cannot share a run with a fault that was drawn before. The last two
// rules hold only in a search, where the second keeps Minos from accusing a correct system. For example, a cache that
// claims no durability gets no power cut, unless the user names that kind.
import { UnsupportedFault, type GroupLayout } from "../../../cluster/index.js";
import { checkEnd, checkStep, conflictsAmong, type ScheduleLimits } from "../../check-schedule.js";
import { toleratedKinds } from "../../faults/clocks.js";
import { definitionOf, needsOf, type Fault } from "../../faults/index.js";
import { majoritySize } from "../../faults/view.js";
import type { Step } from "../../trial.js";

/**
 * Whether no member of the group may be taken out. A system that declares `needsSurvivor` must keep a majority alive,
 * and in a group of one or two that is every member.
 */
export const cannotLoseMember = ({ system }: ScheduleLimits, { members }: GroupLayout): boolean =>
  system.needsSurvivor === true && members.length < 3;

/** Whether the cluster has every capability that the fault needs. */
export const canInject = (fault: Fault, { kinds, capabilities }: ScheduleLimits): boolean =>
  needsOf(fault, kinds).every((capability) => capabilities[capability].able);

/** Why the cluster cannot inject some variant of a kind of fault. Null if it can inject all of them. */
export function whyUnable(kind: string, { kinds, capabilities }: ScheduleLimits): string | null {
  const reasons = new Set<string>();
  for (const name of definitionOf({ kind }, kinds).needs) {
    const capability = capabilities[name];
    if (!capability.able) reasons.add(capability.reason);
  }
  return reasons.size === 0 ? null : [...reasons].join("; ");
}

/** Throws UnsupportedFault with one sentence for each of these kinds that the cluster cannot inject. */
export function assertInjectable(kinds: readonly string[], limits: ScheduleLimits): void {
  const problems = kinds.flatMap((kind) => {
    const reason = whyUnable(kind, limits);
    return reason === null ? [] : `${kind}: this fault cannot be injected here: ${reason}`;
  });
  if (problems.length > 0) throw new UnsupportedFault(`--nemesis: ${problems.join("; ")}`);
}

/** The reasons for which a schedule with this step would be refused. */
export const problemsOf = (step: Step, limits: ScheduleLimits): readonly string[] => [
  ...checkEnd(step, 0, limits),
  ...checkStep(step, limits),
  ...conflictsAmong([step], limits),
];

/** Whether the cluster can inject the step into this group or tier, and the system must survive it. */
export const isAllowed = (step: Step, limits: ScheduleLimits, group: GroupLayout): boolean =>
  isPromised(step, limits, group) && problemsOf(step, limits).length === 0;

/** Whether the system promises to survive the fault in this group or tier. */
export function isPromised(fault: Fault, limits: ScheduleLimits, group: GroupLayout): boolean {
  const { system, kinds } = limits;
  const { layer, takesMajority } = definitionOf(fault, kinds);
  if (layer === "clients") return true;
  if (layer === "clocks") return toleratedKinds(system.clockTolerance).includes(fault.kind);

  if (cannotLoseMember(limits, group)) return false;
  if (needsOf(fault, kinds).includes("power-cut") && system.claimsDurability !== true) return false;

  return system.needsSurvivor !== true || !(takesMajority ?? targetsMajority(fault, group));
}

/** Whether the fault may take out so many members at once that the rest are no majority. */
function targetsMajority(fault: Fault, { members }: GroupLayout): boolean {
  if ("behind_ms" in fault) return true;
  if (!("target" in fault)) return false;

  const { target } = fault;
  const minoritySize = members.length - majoritySize(members.length);
  if (target.by === "name") return target.nodes.length > minoritySize;
  if (target.by === "random") return target.count > minoritySize;
  return !["leader", "follower", "minority", "spare"].includes(target.by);
}

/**
 * Keeps kinds that exclude each other, such as a power cut and a full disk, out of one run. The kind that is drawn
 * first stays. Runs begin with different families, so together they have all kinds.
 */
export class KindsOfRun {
  /** One admitted fault for each kind and set of capabilities, which is all that a conflict depends on. */
  readonly #samples = new Map<string, Fault>();

  constructor(private readonly limits: ScheduleLimits) {}

  /** Adds the faults to the run, unless one of them conflicts with one that the run has. Returns whether it did. */
  admit(faults: readonly Fault[]): boolean {
    const keyOf = (fault: Fault): string => [fault.kind, ...needsOf(fault, this.limits.kinds)].join(" ");
    const unseen = faults.filter((fault) => !this.#samples.has(keyOf(fault)));
    if (unseen.length === 0) return true;
    if (conflictsAmong([...this.#samples.values(), ...unseen], this.limits).length > 0) return false;

    for (const fault of unseen) this.#samples.set(keyOf(fault), fault);
    return true;
  }
}
