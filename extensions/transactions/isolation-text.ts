// Formats the result of a check of transactions for the terminal: a counterexample, such as a cycle of dependencies
// as in Elle, and the isolation levels that the history satisfies.
import { isolationLevels, show, type CheckerResult } from "../../checker/index.js";
import { canonical, stepFormatter, type MicroOperation } from "../../history/index.js";
import { folded, type VerdictText } from "../../cli/index.js";
import { counterexampleOf, type Counterexample, type ShownTransaction } from "./counterexample.js";
import { isolationOf } from "../../reports/index.js";

const maxLines = 12;
const { stepText } = stepFormatter(show);

export const verdictText: VerdictText = {
  ofViolation(violation) {
    const example = counterexampleOf(violation);
    return example === undefined ? [] : counterexampleLines(example);
  },
  ofVerdict(verdict) {
    const result = isolationOf(verdict);
    return result === undefined ? [] : levelLines(result);
  },
};

/** A line for each transaction of a counterexample, then a line for each dependency (edge) between them. */
function counterexampleLines({ transactions, edges, verified }: Counterexample): readonly string[] {
  const nameOf = (position: number): string => `T${transactions[position]?.index ?? ""}`;
  const edgeLines = edges.map(
    ({ from, to, kind, reason }) =>
      `${nameOf(from)} before ${nameOf(to)} (${kind}): client ${transactions[from]?.process ?? ""} ${reason}`,
  );

  // The steps other than reads ("r") of the transactions that can be shown.
  const writes = transactions.slice(0, maxLines + 1).flatMap(({ steps }) => steps.filter(([action]) => action !== "r"));
  return [
    ...truncated(
      transactions.map((transaction) => transactionLine(transaction, writes)),
      "transactions",
    ),
    ...truncated(edgeLines, "edges"),
    ...(verified ? [] : ["The verifier did not finish its second check of this counterexample."]),
  ];
}

/** Cuts a long list short. A single extra line is kept, because "and 1 more" would take as much room. */
function truncated(lines: readonly string[], noun: string): readonly string[] {
  return lines.length <= maxLines + 1
    ? lines
    : [...lines.slice(0, maxLines), `and ${lines.length - maxLines} more ${noun}`];
}

/**
 * Formats one transaction. A long list that it has read is shortened, but keeps the values that `writes` have written
 * to that key, because those values show the anomaly.
 */
function transactionLine(
  { index, process, place, outcome, steps, omittedSteps }: ShownTransaction,
  writes: readonly MicroOperation[],
): string {
  const stepTexts = steps.map((step) => {
    const writtenValues = writes.filter(([, key]) => canonical(key) === canonical(step[1])).map(([, , value]) => value);
    return stepText(step, true, writtenValues);
  });
  if (omittedSteps > 0) stepTexts.push(`${omittedSteps} other ${omittedSteps === 1 ? "step" : "steps"}`);

  // `place` says where the transaction is in its file.
  const source = place === undefined ? "" : ` (${place})`;
  const outcomeText = { ok: "", fail: ", aborted", info: ", indeterminate" }[outcome];
  return `T${index} of client ${process}${source}${outcomeText}: ${stepTexts.join("; ")}`;
}

/**
 * Lists the levels that fail, hold, or are undecided. No single strongest level exists, since some are incomparable.
 */
function levelLines({ levels }: CheckerResult): readonly string[] {
  return Object.entries({ fails: false, holds: true, undecided: "unknown" }).flatMap(([label, answer]) => {
    const names = isolationLevels.filter((level) => levels?.[level] === answer);
    return names.length === 0 ? [] : folded(label, names.join(", "));
  });
}
