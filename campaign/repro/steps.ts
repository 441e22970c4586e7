// Words the faults of a shrunk plan as steps that somebody could follow without Minos.
import { formatDuration } from "../../common/index.js";
import { describeFault, type FaultKinds } from "../../nemesis/index.js";
import type { InjectedFault } from "./injected-faults.js";
import type { Candidate } from "./trials/candidate.js";

/** A time below this is hard to keep by hand, and the order of the steps says enough. */
const minToldOffsetMs = 50;

/** What Minos did in a repeat: the kind of each fault, and the phrase with which a story tells it. */
export type ToldFaults = readonly { readonly kind: string; readonly phrase: string }[];

/**
 * The steps of a candidate: its faults, and then the writes of the program if a model of objects has seen the failure. The
 * faults are worded as `told` has them, or else by their titles.
 */
export function describeSteps(candidate: Candidate, kinds: FaultKinds, told: ToldFaults = []): readonly string[] {
  const { injected, modelWrites } = candidate;
  const ofFaults = injected.map((step) => describeStep(step, injected, kinds, told));
  if (modelWrites === undefined) return ofFaults;

  const opening = injected.length === 0 ? "Without any fault" : "All the while";
  return [...ofFaults, `${opening}, a client reads an object, and draws its writes from ${modelWrites.join(", ")}.`];
}

/** One sentence, as in "Minos paused n2 for 709 ms, aiming at the leader, from 200 ms into step 1." */
function describeStep(step: InjectedFault, all: readonly InjectedFault[], kinds: FaultKinds, told: ToldFaults): string {
  const { fault, targets } = step;
  // A repeat injects the faults in the order of the plan, and a loop only adds more of them.
  const position = all.filter((other) => other.fault.kind === fault.kind).indexOf(step);
  const phrase = told.filter(({ kind }) => kind === fault.kind)[position]?.phrase;

  const action = `Minos ${phrase ?? `injected "${describeFault(fault, targets, kinds).title}"`}`;
  const role = "target" in fault && fault.target.by === "leader" ? ", aiming at the leader" : "";
  return `${action}${role}${isInForeground(step) ? describeStart(step, all) : ", during the other steps"}.`;
}

/** Says when a step begins, counted from the first step of its sequence. */
function describeStart(step: InjectedFault, all: readonly InjectedFault[]): string {
  const first = all.find((other) => isOfSameSequence(other, step)) ?? step;
  if (first === step) return all.find(isInForeground) === step ? "" : ", once the system serves again";

  const name = `step ${all.indexOf(first) + 1}`;
  const offsetMs = Math.round((step.startNs - first.startNs) / 1e6);
  return offsetMs < minToldOffsetMs ? `, together with ${name}` : `, from ${formatDuration(offsetMs)} into ${name}`;
}

const isInForeground = ({ fault }: InjectedFault): boolean => fault.background !== true;

const isOfSameSequence = (first: InjectedFault, second: InjectedFault): boolean =>
  isInForeground(first) && first.fault.trial === second.fault.trial && first.fault.sequence === second.fault.sequence;
