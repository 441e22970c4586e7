// Decides which drawn faults a run may have.
//
// The families draw for no particular system. Three things keep a fault out of a run: the cluster cannot inject it, the
// system does not promise to survive it, or it cannot share a run with a fault that was drawn before. The second rule
// keeps a hunt from accusing a correct system. For example, a cache that claims no durability gets no power cut.
import type { GroupLayout } from "../../../cluster/index.js";
import { checkSchedule, conflictsAmong, type ScheduleLimits } from "../../check-schedule.js";
import { toleratedKinds } from "../../faults/clocks.js";
import { definitionOf, needsOf, type Fault } from "../../faults/index.js";
import { majoritySize } from "../../faults/view.js";

/**
 * Whether no member of the group may be taken out. A system that declares `needsSurvivor` must keep a majority alive,
 * and in a group of one or two that is every member.
 */
export const cannotLoseMember = ({ system }: ScheduleLimits, { members }: GroupLayout): boolean =>
  system.needsSurvivor === true && members.length < 3;

/** Whether the cluster can inject the fault into this group or tier, and the system must survive it. */
export const isAllowed = (fault: Fault, limits: ScheduleLimits, group: GroupLayout): boolean => {
  // Trials get their numbers only when all are drawn, and a background fault is refused without one.
  const numbered = { ...fault, trial: 1 };
  return (
    isPromised(fault, limits, group) && checkSchedule({ timing: "paced", faults: [numbered] }, limits).length === 0
  );
};

function isPromised(fault: Fault, limits: ScheduleLimits, group: GroupLayout): boolean {
  const { system, kinds } = limits;
  const { layer } = definitionOf(fault, kinds);
  if (layer === "clients") return true;
  if (layer === "clocks") return toleratedKinds(system.clockTolerance).includes(fault.kind);

  if (cannotLoseMember(limits, group)) return false;
  if (needsOf(fault, kinds).includes("power-cut") && system.claimsDurability !== true) return false;

  return system.needsSurvivor !== true || !takesMajority(fault, group);
}

/** Whether the fault may take out so many members at once that the rest are no majority. */
function takesMajority(fault: Fault, { members }: GroupLayout): boolean {
  if (fault.kind === "kill-again" || "behind_ms" in fault) return true;
  if (!("target" in fault)) return false;

  const { target } = fault;
  const minoritySize = members.length - majoritySize(members.length);
  if (target.by === "name") return target.nodes.length > minoritySize;
  if (target.by === "random") return target.count > minoritySize;
  return !["leader", "follower", "minority", "spare"].includes(target.by);
}

/**
 * Keeps kinds that exclude each other, such as a power cut and a full disk, out of one run. The kind that is drawn first
 * stays. Runs begin with different families, so together they have all kinds.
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
