// The general checkers name an anomaly. A learner also needs the mistake in the code that typically causes it.
// Many mistakes cause the same anomaly, so each cause has a condition on the history.
import { fieldOf, find, some, filter, type JsonValue, type Operation } from "../../history/index.js";
import { endNs, isRefusedCas, keysWritten, arrayOrEmpty, stepsIn, type Violation } from "../../checker/index.js";
import { faultBetween, operationsOf, type ProgramRun } from "./common.js";

const staleRead = "a node answers from its own copy, such as a cache, although another node has accepted a newer write";
const twoSteps = "a cas compares and writes in two steps, or on a copy that the other nodes do not share";
const overwritten =
  "a transaction does not exclude the others between its read and its write. Write with a cas, and start again if it fails";
const interleaved = "a transaction does not exclude the others between its steps, on its node or on another";
const definiteError =
  "a node answers with a definite error although the write may have happened. The codes 0 (timeout) and 13 (crash) leave that open";

/** The values that an operation leaves in a key, and those that it finds there. */
function valuesOf(operation: Operation, key: JsonValue) {
  const { function: name, input, output, outcome } = operation;
  const steps = stepsIn(outcome === "ok" ? output : input).filter((step) => step.key === key);
  const ofSteps = (isWrite: boolean): readonly JsonValue[] =>
    steps.flatMap((step) =>
      step.isWrite !== isWrite ? [] : Array.isArray(step.value) ? arrayOrEmpty(step.value) : [step.value],
    );
  if (operation.key !== key) return { written: ofSteps(true), found: outcome === "ok" ? ofSteps(false) : [] };
  const swaps = name === "cas" && !isRefusedCas(operation);
  const written = name === "put" ? [input] : swaps ? [fieldOf(input, "new") ?? null] : [];
  const found = name === "get" ? [output] : swaps ? [fieldOf(input, "expected") ?? null] : [];
  return { written, found: outcome === "ok" ? found : [] };
}

/** Whether `read` missed `write` only because its node lags. A lost write looks the same at first. */
function isStaleRead(run: ProgramRun, read: Operation, write: Operation, key: JsonValue): boolean {
  if (read.node === write.node || endNs(write) >= read.callNs) return false;
  const isFaultFree = faultBetween(run.faults, -Infinity, endNs(read)) === undefined;
  return isFaultFree ? isFoundAfter(run, read, write, key) : isCutOff(run, read, write);
}

/** Whether a request after `read` finds the value of `write`, before another operation may write it again. */
function isFoundAfter({ operations }: ProgramRun, read: Operation, write: Operation, key: JsonValue): boolean {
  const value = valuesOf(write, key).written.at(-1);
  if (value === undefined) return false;
  const again = find(
    operations,
    (one) => one.index !== write.index && endNs(one) > write.callNs && valuesOf(one, key).written.includes(value),
  );
  const between = filter(operations, (one) => one.callNs > read.callNs && endNs(one) < (again?.callNs ?? Infinity));
  return some(between, (one) => valuesOf(one, key).found.includes(value));
}

/**
 * Whether a partition lets the node of `read` complete no write, while that of `write` can. A node
 * that still accepts writes has a quorum of its own, which is another mistake.
 */
function isCutOff({ operations, faults }: ProgramRun, read: Operation, write: Operation): boolean {
  const fault = faultBetween(faults, read.callNs, read.callNs);
  const fromNs = fault?.confirmedOn ?? Infinity;
  const toNs = fault?.healRequested ?? Infinity;
  if (fault?.kind !== "partition" || write.callNs < fromNs || endNs(read) > toNs) return false;
  const during = filter(operations, ({ callNs }) => callNs > fromNs && callNs < toNs);
  const own = [...during].filter((one) => one.node === read.node && keysWritten(one).length > 0);
  return (
    own.some(({ callNs }) => callNs > write.callNs) && own.every((one) => one.outcome !== "ok" || endNs(one) > toNs)
  );
}

function ofRegisters(violation: Violation, run: ProgramRun): string | false {
  const { class: name, claims = [], culprit = Infinity, key, timeNs } = violation;
  if (name === "read of a failed write")
    return operationsOf(violation, run).some(({ outcome }) => outcome === "fail") && definiteError;
  // After a fault, two leaders or a repeated request fork a cas, too.
  if (name === "forked CAS") return faultBetween(run.faults, -Infinity, timeNs ?? Infinity) === undefined && twoSteps;
  const [by = Infinity] = claims.flatMap((claim) =>
    claim.says === "replaced" || claim.says === "left behind" ? claim.by : [],
  );
  const read = run.operations.at(culprit);
  const write = run.operations.at(by);
  if (name !== "stale read" || read?.function !== "get" || write === undefined) return false;
  return isStaleRead(run, read, write, key) && staleRead;
}

function ofTransactions({ class: name, counterexample, timeNs }: Violation, run: ProgramRun): string | false {
  if (name === "G1a") return `an aborted transaction leaves some of its writes, or ${definiteError}`;
  const { transactions = [], edges = [] } = counterexample ?? {};
  const shown = transactions.flatMap(({ index }) => run.operations.at(index) ?? []);
  if (/-(?:process|realtime)$/.test(name))
    return (
      edges.some(({ kind, from, to, key }) => {
        const read = shown[from];
        const write = shown[to];
        return kind === "rw" && read !== undefined && write !== undefined && isStaleRead(run, read, write, key);
      }) && staleRead
    );
  // Transactions that follow each other cannot interleave, and across a fault they need not.
  const overlap = (one: Operation, other: Operation): boolean =>
    one !== other && one.callNs <= endNs(other) && other.callNs <= endNs(one);
  const keysOf = (at: number, isWrite: boolean): readonly JsonValue[] =>
    stepsIn(transactions[at]?.steps ?? []).flatMap((step) => (step.isWrite || !isWrite ? [step.key] : []));
  const conflict = (one: number, other: number): boolean =>
    keysOf(one, true).some((key) => keysOf(other, name === "incompatible orders").includes(key));
  const meet = shown.some((one, at) => shown.some((other, place) => overlap(one, other) && conflict(at, place)));
  if (!meet || name === "garbage" || name === "duplicate") return false;
  if (faultBetween(run.faults, -Infinity, timeNs ?? Infinity) !== undefined) return false;
  return name === "lost update" || name === "incompatible orders" ? overwritten : interleaved;
}

function ofIds(violation: Violation, run: ProgramRun): string {
  const [first, second] = operationsOf(violation, run);
  return first?.node === second?.node
    ? "a node forgets which ids it has given. A node must never repeat an id"
    : "each node counts by itself. Ids must differ between nodes, too: the node's name can be a part of them";
}

const finders: Readonly<Partial<Record<string, typeof ofRegisters>>> = {
  linearizability: ofRegisters,
  "failed-but-seen": ofRegisters,
  "unique-ids": ofIds,
  isolation: ofTransactions,
};

/** The typical cause of a violation, if the history supports one. That is advice, and no finding. */
export const typicalCause = (violation: Violation, run: ProgramRun): string | false =>
  finders[violation.checker]?.(violation, run) ?? false;
