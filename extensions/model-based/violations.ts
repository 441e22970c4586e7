// Puts the problems of objects into words. Those that depend on the recovery bound go to the judge of progress.
import { systemViolation, type ProgressSubject, type Violation } from "../../checker/index.js";
import type { TimeNs } from "../../history/index.js";
import { describeDifference, shown, shownCall } from "./difference.js";
import { objectProblem, type ObjectProblem } from "./events.js";
import type { ObjectModel } from "./model.js";

export const checkerName = "object models";

export const isStall = ({ kind }: ObjectProblem): boolean =>
  kind === "stuck replica" || kind === "unanswered operation";

/** The end of a fingerprint, which tells the problems of different operations apart. */
export const shapeOf = (problem: Pick<ObjectProblem, "model" | "function">): string =>
  `${problem.model}.${problem.function}`;

/** What was seen, as a sentence without its capital letter and its full stop. */
export function describeProblem(problem: ObjectProblem): string {
  const { kind, object, node, seen, expected, during } = problem;
  const call = shownCall(problem);
  if (kind === "unanswered operation") {
    const asked = problem.is_of_one_node === true ? node : "any node";
    return `the object ${object} gave no answer to ${call} through ${asked} (the last error was ${shown(seen)})`;
  }

  const difference = describeDifference(seen, expected);
  const when = during === undefined ? "" : `, while ${shownCall(during)} was under way`;
  if (kind === "wrong answer")
    return `the object ${object} answered ${call} wrongly through ${node}${when}: ${difference}`;
  return `the replica of ${object} on ${node} kept answering ${call} wrongly: ${difference}`;
}

export function sentenceOf(problem: ObjectProblem): string {
  const text = describeProblem(problem);
  // Minos cannot tell a wrong model from a bug that needs no fault, so the violation stands, and asks about the model first.
  const isModelInDoubt = problem.is_before_faults === true && problem.kind !== "unanswered operation";
  const sentence = isModelInDoubt
    ? `Is each \`step\` of the model ${problem.model} right? Without any fault, ${text}.`
    : `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
  const { undone_writes: undoneWrites } = problem;
  if (undoneWrites === undefined) return sentence;

  const writes = undoneWrites === 1 ? "acknowledged write" : `${undoneWrites} acknowledged writes`;
  return `${sentence} That answer would have been right before the object's last ${writes}.`;
}

export function violationOf(problem: ObjectProblem, timeNs: TimeNs): Violation {
  const { kind, node, model, writes = [], well_ns: wellNs, undone_writes: undoneWrites } = problem;
  const object = { model, writes, ...(undoneWrites !== undefined && { undoneWrites }) };

  return {
    ...systemViolation(kind, checkerName, shapeOf(problem), timeNs, sentenceOf(problem)),
    ...(kind === "replica divergence" && { replica: node }),
    ...(problem.was_found_before === true && { wasFoundBefore: true }),
    window: { fromNs: wellNs, likelyNs: wellNs, toNs: timeNs, object },
  };
}

/** What the events `stalled` of a model's operations mean. Each such event directly follows that of its problem. */
export function stallSubjectsOf({ name: model, operations }: ObjectModel): readonly ProgressSubject[] {
  const describe: ProgressSubject["describe"] = (stall, { history }) => {
    const earlier = history.others.slice(0, history.others.indexOf(stall));
    const problem = objectProblem.in(earlier).at(-1)?.detail;
    if (problem === undefined) throw new Error(`the history does not say why ${stall.detail.of} has stalled`);

    const name = problem.kind === "unanswered operation" ? "unavailable" : problem.kind;
    return { class: name, seen: describeProblem(problem) };
  };

  return Object.keys(operations).map((name) => ({ name: shapeOf({ model, function: name }), describe }));
}
