// Words a small program as steps that somebody could follow without Minos.
import { describeFault, stepsOf, type FaultKinds } from "../../../nemesis/index.js";
import { describeDifference, shown, shownCall } from "../difference.js";
import type { Problem } from "../model.js";
import type { Played } from "./replay.js";
import { isFault, nameOf, restartFamilies, type Call, type SmallProgram, type Step } from "./steps.js";

/** A reader needs the whole input in order to make the call. */
const maxInputLength = 600;

/**
 * Names the functions and the faults in their order, as in "in put, a restart, list of the model bucket". Two programs with the
 * same such site are one find. Their inputs are left out, because those are drawn, and differ even for one bug.
 */
export function siteOf({ model, steps, trials }: SmallProgram): string {
  const briefly = (step: Step): string => {
    if (!isFault(step))
      return step.overlapping_read === undefined
        ? step.function
        : `${step.overlapping_read.function} during ${step.function}`;
    if (step.fault === restartFamilies.kill) return "a restart";
    if (step.fault === restartFamilies.terminate) return "an orderly restart";
    if (step.fault === restartFamilies["power-cut"]) return "a power cut";

    const faults = trials.filter(({ family }) => family === step.fault).flatMap(stepsOf);
    return `the fault ${faults.map(({ kind }) => kind).join(" with ")}`;
  };
  return `in the sequence ${steps.map(briefly).join(", ")} of the model ${model}`;
}

export function titleOf(program: SmallProgram): string {
  return `A wrong answer ${siteOf(program)}`;
}

export interface Wording {
  readonly kinds: FaultKinds;
  /** Whether the system has several servers, so that it matters which one gets a call. */
  readonly namesNodes: boolean;
}

/** One sentence for each step of a replay that has ended in this wrong answer. */
export function describeSteps(
  { trials }: SmallProgram,
  played: readonly Played[],
  { seen, expected }: Problem,
  { kinds, namesNodes }: Wording,
): readonly string[] {
  const describeCall = (call: Call): string => {
    const { node, during_fault: isDuringFault, overlapping_read: read } = call;
    const through = namesNodes ? ` through ${node}` : "";
    const overlap = read === undefined ? "" : ` while another keeps calling ${shownCall(read, maxInputLength)}`;
    return `${isDuringFault ? "Meanwhile, a" : "A"} client calls ${shownCall(call, maxInputLength)}${through}${overlap}`;
  };

  function describeFaults(family: string): string {
    const nodes = namesNodes ? "all nodes" : "the system";
    const start = `and starts ${namesNodes ? "them" : "it"} again`;
    if (family === restartFamilies.kill) return `Minos kills ${nodes} with SIGKILL, ${start}.`;
    if (family === restartFamilies.terminate) return `Minos shuts ${nodes} down in an orderly way, ${start}.`;
    if (family === restartFamilies["power-cut"]) return `Minos cuts the power of ${nodes}, ${start}.`;

    const faults = trials.filter((trial) => trial.family === family).flatMap(stepsOf);
    const titles = faults.map((fault) => {
      const target = "target" in fault ? fault.target : undefined;
      const aim = target?.by === "name" ? target.nodes.join(", ") : target?.by;
      return `"${describeFault(fault, [], kinds).title}"${aim === undefined ? "" : ` (${aim})`}`;
    });
    return `Minos injects ${titles.join(" and ")}.`;
  }

  return played.map(({ step, answer = null }, index) => {
    if (isFault(step)) return describeFaults(nameOf(step));
    if (index === played.length - 1) return `${describeCall(step)}, and ${describeDifference(seen, expected)}.`;
    return `${describeCall(step)}${answer === null ? "" : `, and gets ${shown(answer)}`}.`;
  });
}
