// Where Minos finds a violation and Maelstrom may not. docs/maelstrom.md lists the same differences.
// Source: Maelstrom at commit cb7f072, with Jepsen 0.3.7 and Elle.
import { fieldOf, some, findLast, type Operation } from "../../history/index.js";
import { isRefusedCas, arrayOrEmpty, selected, stepsIn, type Violation } from "../../checker/index.js";
import { answered, finalReadsOf, operationsOf, pauseBefore, recoveryNs, type ProgramRun } from "./common.js";
import { overwrittenBy } from "./write-cycles.js";

export interface Judged extends ProgramRun {
  /** The isolation level that was asked for. */
  readonly level: string | undefined;
  /** Whether the violation remains if each operation has the outcome that `outcomeOf` gives it. */
  remainsWith(outcomeOf: (operation: Operation) => Operation["outcome"]): boolean;
}

/** Says what Maelstrom does instead, if that matters for this violation. */
type Difference = (violation: Violation, shape: string, run: Judged) => string | false;

const isDenial = (one: Operation): boolean =>
  one.outcome === "ok" && (one.function === "get" ? one.output === null : isRefusedCas(one));

const registers: Difference = (_, __, run) =>
  !run.remainsWith((one) => (isDenial(one) ? "fail" : one.outcome)) &&
  "the errors 20 and 22, and a read of null, count as answers; Maelstrom ignores them";

const convergence: Difference = (violation, shape, run) => {
  const read = operationsOf(violation, run).at(-1);
  const isSet = Array.isArray(read?.output);
  if (shape === "stranger" && typeof arrayOrEmpty(read?.output ?? []).at(0) === "number")
    return "Maelstrom overlooks values that no client sent";
  if (shape === "added twice") return "Maelstrom adds each element only once";
  if (shape === "refused" || (!isSet && !run.remainsWith(({ outcome }) => (outcome === "fail" ? "info" : outcome))))
    return "Maelstrom lets a refused addition take effect";
  if (read === undefined || shape === "stranger") return false;
  // Timers are not exact.
  if ((pauseBefore(run, read) ?? recoveryNs) < 0.99 * recoveryNs) return "Maelstrom lets the nodes converge for 10 s";
  const sizeOf = ({ output }: Operation): number => new Set(arrayOrEmpty(output)).size;
  const last = finalReadsOf(run).reads.filter((one) => sizeOf(one) > sizeOf(read));
  const added = selected(run.operations, (name, outcome) => name !== "get" && outcome === "ok");
  const isComplete = ({ output }: Operation): boolean => {
    const shown = new Set(arrayOrEmpty(output));
    return !some(added, ({ input }) => !shown.has(input));
  };
  return last.some(isComplete) && "each node must be complete, and Maelstrom looks only at the last read of all";
};

const offsetLog: Difference = (violation, shape, run) => {
  if (shape === "commit") return "Maelstrom does not judge committed offsets";
  const poll = operationsOf(violation, run).at(-1);
  const { key } = violation;
  if (poll === undefined || typeof key !== "string" || (shape !== "skip" && shape !== "poll start")) return false;
  const offsetsIn = ({ output }: Operation) =>
    arrayOrEmpty(fieldOf(output, key) ?? []).map((pair) => Number(arrayOrEmpty(pair)[0]));
  const previous = findLast(
    answered(run.operations, "poll"),
    (one) => one.index < poll.index && one.process === poll.process && offsetsIn(one).length > 0,
  );
  const goesOn = previous !== undefined && offsetsIn(previous).at(-1) === Number(fieldOf(poll.input, key)) - 1;
  const hasGap = offsetsIn(poll).some((offset, at, all) => offset > (all[at - 1] ?? Infinity) + 1);
  return !goesOn && !hasGap && "Maelstrom does not judge where the first poll of a consumer begins";
};

/** Elle forbids a transaction's disagreement with itself only above these. */
const weakLevels: readonly unknown[] = ["read-uncommitted", "read-committed", "monotonic-atomic-view"];

const isolation: Difference = ({ class: name, counterexample }, _, { level, operations }) => {
  if (name === "garbage") return "Maelstrom may overlook a value that no client wrote";
  if (name === "internal" && weakLevels.includes(level))
    return "at this level, Maelstrom lets a transaction miss its own writes";
  if (name === "incompatible orders" && level === "read-uncommitted")
    return "at this level, Maelstrom lets reads disagree on the order of a list";
  const { transactions = [], edges = [] } = counterexample ?? {};
  const isInferred = edges.some(({ kind, from, to, fromStep }) => {
    const [step] = stepsIn(transactions[from]?.steps.slice(fromStep ?? 0) ?? []);
    const later = operations.at(transactions[to]?.index ?? operations.length);
    if ((kind !== "ww" && kind !== "rw") || step?.value == null || later === undefined) return false;
    const writesRegister = arrayOrEmpty(later.input).some((one) => arrayOrEmpty(one)[0] === "w");
    return writesRegister && !overwrittenBy(later).some(({ key, value }) => key === step.key && value === step.value);
  });
  return isInferred && "Maelstrom orders two writes to a register only if the later transaction has read the earlier";
};

const differences: Readonly<Partial<Record<string, Difference>>> = {
  linearizability: registers,
  convergence,
  "offset-log": offsetLog,
  isolation,
};

/** The sentence for a violation that Maelstrom may let pass. */
export function whyStricter(violation: Violation, run: Judged): string | false {
  const shape = violation.fingerprint.split("/")[2] ?? "";
  // Without an operation it is a reply of the setup, which must be right in Maelstrom too.
  if (["wrong-reply", "wrong-id"].includes(shape) && violation.operations.length > 0)
    return "Maelstrom fails a run if no reply of one type is right. Minos is stricter, and ends it at the first wrong one.";
  const difference = differences[violation.checker]?.(violation, shape, run) ?? false;
  return difference && `Minos is stricter than Maelstrom here: ${difference}.`;
}
