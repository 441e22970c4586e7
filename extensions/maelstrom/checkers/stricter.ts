// Minos finds some violations that Maelstrom lets pass. A user whose program passes Maelstrom would suspect a bug in
// Minos, so such a violation ends with a sentence on what Maelstrom does differently. This file decides when that
// sentence applies. ../README.md lists the same differences.
//
// Source: Maelstrom at commit cb7f072, with Jepsen 0.3.7 and Elle.
import { fieldOf, some, findLast, type Operation } from "../../../history/index.js";
import {
  isRefusedCas,
  arrayOrEmpty,
  recoveryNs,
  selectOperations,
  stepsIn,
  type Violation,
} from "../../../checker/index.js";
import { successfulOperations, finalReadsOf, operationsOf, timeIntoFinalReadsNs, type ProgramRun } from "./common.js";
import { overwrittenReadsOf } from "./write-cycles.js";
import { counterexampleOf } from "../../transactions/counterexample.js";

/** The run in which a violation was found. */
export interface JudgedRun extends ProgramRun {
  /** The isolation level that was asked for. */
  readonly level: string | undefined;
  /** Whether the violation remains if each operation has the outcome that `outcomeOf` gives it. */
  remainsWith(outcomeOf: (operation: Operation) => Operation["outcome"]): boolean;
}

/**
 * Says what Maelstrom does instead, or returns false if Maelstrom would find this violation too. `shape` is the last
 * part of the violation's fingerprint: the short name that its checker gives to this kind of mistake.
 */
type Difference = (violation: Violation, shape: string, run: JudgedRun) => string | false;

/** Whether an answer says that a key does not exist, or that a comparison failed. */
function isNegativeAnswer(operation: Operation): boolean {
  if (operation.outcome !== "ok") return false;
  return operation.function === "get" ? operation.output === null : isRefusedCas(operation);
}

const registers: Difference = (_violation, _shape, run) => {
  const remains = run.remainsWith((operation) => (isNegativeAnswer(operation) ? "fail" : operation.outcome));
  return !remains && "the errors 20 and 22, and a read of null, count as answers; Maelstrom ignores them";
};

/**
 * Timers are not exact. So a pause before the final reads counts as Maelstrom's 10 s if it lasts this share of that.
 */
const timerTolerance = 0.99;

const convergence: Difference = (violation, shape, run) => {
  const read = operationsOf(violation, run).at(-1);
  // The shape "stranger" is a value that no client sent, and "refused" is a value whose addition failed.
  if (shape === "stranger" && typeof arrayOrEmpty(read?.output ?? []).at(0) === "number")
    return "Maelstrom overlooks values that no client sent";
  if (shape === "added twice") return "Maelstrom adds each element only once";

  const isCounter = !Array.isArray(read?.output);
  const remainsIfRefusalsMayCount = () => run.remainsWith(({ outcome }) => (outcome === "fail" ? "info" : outcome));
  if (shape === "refused" || (isCounter && !remainsIfRefusalsMayCount()))
    return "Maelstrom lets a refused addition take effect";

  if (read === undefined || shape === "stranger") return false;
  const pauseNs = timeIntoFinalReadsNs(run, read) ?? recoveryNs;
  if (pauseNs < timerTolerance * recoveryNs) return "Maelstrom lets the nodes converge for 10 s";

  // The read lacks elements. If another final read has all of them, Maelstrom might have looked only at that one.
  const sizeOf = ({ output }: Operation): number => new Set(arrayOrEmpty(output)).size;
  const largerReads = finalReadsOf(run).reads.filter((finalRead) => sizeOf(finalRead) > sizeOf(read));
  const added = selectOperations(run.operations, (name, outcome) => name !== "get" && outcome === "ok");
  const isComplete = ({ output }: Operation): boolean => {
    const shown = new Set(arrayOrEmpty(output));
    return !some(added, ({ input }) => !shown.has(input));
  };
  return largerReads.some(isComplete) && "each node must be complete, and Maelstrom looks only at the last read of all";
};

const offsetLog: Difference = (violation, shape, run) => {
  if (shape === "commit") return "Maelstrom does not judge committed offsets";

  const poll = operationsOf(violation, run).at(-1);
  const { key } = violation;
  if (poll === undefined || typeof key !== "string" || (shape !== "skip" && shape !== "poll start")) return false;

  // A poll has skipped a message, or begun too early. Maelstrom notices that only if the poll continues an earlier one
  // of the same consumer, or if it has a gap within its own offsets.
  const offsetsIn = ({ output }: Operation) =>
    arrayOrEmpty(fieldOf(output, key) ?? []).map((pair) => Number(arrayOrEmpty(pair)[0]));
  const previous = findLast(
    successfulOperations(run.operations, "poll"),
    (earlier) => earlier.index < poll.index && earlier.process === poll.process && offsetsIn(earlier).length > 0,
  );
  const continuesPrevious =
    previous !== undefined && offsetsIn(previous).at(-1) === Number(fieldOf(poll.input, key)) - 1;
  const hasGap = offsetsIn(poll).some((offset, index, offsets) => offset > (offsets[index - 1] ?? Infinity) + 1);
  return !continuesPrevious && !hasGap && "Maelstrom does not judge where the first poll of a consumer begins";
};

/** At these isolation levels, Elle lets a transaction disagree with its own writes. */
const weakLevels: readonly unknown[] = ["read-uncommitted", "read-committed", "monotonic-atomic-view"];

const isolation: Difference = (violation, _shape, { level, operations }) => {
  const name = violation.class;
  const counterexample = counterexampleOf(violation);
  if (name === "garbage") return "Maelstrom may overlook a value that no client wrote";
  if (name === "internal" && weakLevels.includes(level))
    return "at this level, Maelstrom lets a transaction miss its own writes";
  if (name === "incompatible orders" && level === "read-uncommitted")
    return "at this level, Maelstrom lets reads disagree on the order of a list";

  // Minos may infer the order of two writes to a register from other evidence than a read. Maelstrom misses a cycle if
  // one of its write-write or read-write edges depends on such an order.
  const { transactions = [], edges = [] } = counterexample ?? {};
  const needsInferredOrder = edges.some(({ kind, from, to, fromStep }) => {
    const [step] = stepsIn(transactions[from]?.steps.slice(fromStep ?? 0) ?? []);
    const later = operations.at(transactions[to]?.index ?? operations.length);
    if ((kind !== "ww" && kind !== "rw") || step?.value == null || later === undefined) return false;

    const writesRegister = arrayOrEmpty(later.input).some((laterStep) => arrayOrEmpty(laterStep)[0] === "w");
    return (
      writesRegister && !overwrittenReadsOf(later).some(({ key, value }) => key === step.key && value === step.value)
    );
  });
  if (!needsInferredOrder) return false;
  return "Maelstrom orders two writes to a register only if the later transaction has read the earlier";
};

/** The function that compares with Maelstrom, by the name of the checker that found the violation. */
const differences: Readonly<Partial<Record<string, Difference>>> = {
  linearizability: registers,
  convergence,
  "offset-log": offsetLog,
  isolation,
};

/** Returns the sentence for a violation that Maelstrom may let pass, and false for any other. */
export function whyStricter(violation: Violation, run: JudgedRun): string | false {
  const shape = violation.fingerprint.split("/")[2] ?? "";
  // A wrong reply without an operation is one to `init` or `topology`. Maelstrom refuses that too, so only a wrong
  // reply to an operation gets the sentence.
  if (["wrong-reply", "wrong-id"].includes(shape) && violation.operations.length > 0)
    return "Maelstrom fails a run if no reply of one type is right. Minos is stricter, and ends it at the first wrong one.";

  const difference = differences[violation.checker]?.(violation, shape, run) ?? false;
  return difference && `Minos is stricter than Maelstrom here: ${difference}.`;
}
