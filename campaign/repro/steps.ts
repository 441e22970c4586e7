// Words the faults of a shrunk plan as steps that somebody could follow without Minos.
import { formatDuration } from "../../common/index.js";
import { describeFault, type FaultKinds } from "../../nemesis/index.js";
import type { InjectedFault } from "./injected-faults.js";
import type { Candidate } from "./trials/candidate.js";

/** A time below this is hard to keep by hand, and the order of the steps says enough. */
const minToldOffsetMs = 50;

/** A fault of this length only stands for a node that starts again at once. */
const maxUntoldLengthMs = 1;

/** A sentence may begin with the name of a node, which keeps its spelling. */
function capitalised(text: string, targets: readonly string[]): string {
  if (targets.some((node) => text.startsWith(`${node} `))) return text;
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The steps of a candidate: its faults, and then the writes of the program if a model of objects has seen the failure. */
export function describeSteps({ injected, modelWrites }: Candidate, kinds: FaultKinds): readonly string[] {
  const ofFaults = stepsOfFaults(injected, kinds);
  if (modelWrites === undefined) return ofFaults;

  const opening = injected.length === 0 ? "Without any fault" : "All the while";
  return [...ofFaults, `${opening}, a client reads an object, and draws its writes from ${modelWrites.join(", ")}.`];
}

/**
 * One sentence for each fault, as in "Paused: n2, for 709 ms, from 200 ms into step 1." The nodes are those of the
 * recorded run.
 */
function stepsOfFaults(injected: readonly InjectedFault[], kinds: FaultKinds): readonly string[] {
  return injected.map((step) => {
    const { fault, targets } = step;
    const role = "target" in fault && fault.target.by === "leader" ? " (the leader)" : "";
    const action = capitalised(describeFault(fault, targets, kinds).begins, targets) + role;
    if (!isInForeground(step)) return `${action}, during the steps that follow.`;

    const length = fault.for_ms > maxUntoldLengthMs ? `, for ${formatDuration(fault.for_ms)}` : "";
    return `${action}${length}${describeStart(step, injected)}.`;
  });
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
