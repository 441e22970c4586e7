// Suggests the typical cause of a violation. The general checkers name an anomaly, such as a stale read. Most authors
// of Maelstrom programs are learning, and also need to know which mistake in their code usually causes that anomaly.
//
// Many different mistakes cause the same anomaly, and wrong advice is worse than none. So each cause is offered only if
// the history meets a condition that points to it.
import { fieldOf, find, some, filter, type JsonValue, type Operation } from "../../../history/index.js";
import { arrayOrEmpty, endNs, isRefusedCas, keysWritten, stepsIn, type Violation } from "../../../checker/index.js";
import { faultBetween, operationsOf, type ProgramRun } from "./common.js";
import { counterexampleOf } from "../../transactions/counterexample.js";

// Each cause continues the words "Typical cause:".
const staleRead = "a node answers from its own copy, such as a cache, although another node has accepted a newer write";
const twoSteps = "a cas compares and writes in two steps, or on a copy that the other nodes do not share";
const overwritten =
  "a transaction does not exclude the others between its read and its write. Write with a cas, and start again if it fails";
const interleaved = "a transaction does not exclude the others between its steps, on its node or on another";
const definiteError =
  "a node answers with a definite error although the write may have happened. The codes 0 (timeout) and 13 (crash) leave that open";

interface ValuesOfKey {
  /** The values that the operation leaves in the key, if it takes effect. */
  readonly written: readonly JsonValue[];
  /** The values that the operation certainly found there. */
  readonly found: readonly JsonValue[];
}

/** What a transaction, or an operation on a register, writes to a key and finds in it. */
function valuesOf(operation: Operation, key: JsonValue): ValuesOfKey {
  const { function: name, input, output, outcome } = operation;
  const isOk = outcome === "ok";

  // An operation on a register names its key in `operation.key`. If that is not the wanted key, the operation can touch
  // the wanted key only as a transaction, in its steps.
  if (operation.key !== key) {
    const steps = stepsIn(isOk ? output : input).filter((step) => step.key === key);
    const valuesOfSteps = (isWrite: boolean): readonly JsonValue[] =>
      steps
        .filter((step) => step.isWrite === isWrite)
        .flatMap(({ value }) => (Array.isArray(value) ? arrayOrEmpty(value) : [value]));
    return { written: valuesOfSteps(true), found: isOk ? valuesOfSteps(false) : [] };
  }

  if (name === "put") return { written: [input], found: [] };
  if (name === "get") return { written: [], found: isOk ? [output] : [] };
  if (name !== "cas" || isRefusedCas(operation)) return { written: [], found: [] };
  return { written: [fieldOf(input, "new") ?? null], found: isOk ? [fieldOf(input, "expected") ?? null] : [] };
}

/**
 * Whether `read` missed `write` only because the node of the read lagged behind. A lost write would look the same to
 * that read, so this needs further evidence: a later request found the value, or a partition had cut the node off.
 */
function isStaleRead(run: ProgramRun, read: Operation, write: Operation, key: JsonValue): boolean {
  if (read.node === write.node || endNs(write) >= read.callNs) return false;

  const isFaultFree = faultBetween(run.faults, -Infinity, endNs(read)) === undefined;
  return isFaultFree ? isFoundAfter(run, read, write, key) : isCutOff(run, read, write);
}

/** Whether a request after `read` finds the value of `write`, before another operation may write it again. */
function isFoundAfter({ operations }: ProgramRun, read: Operation, write: Operation, key: JsonValue): boolean {
  const value = valuesOf(write, key).written.at(-1);
  if (value === undefined) return false;

  const writesItAgain = (operation: Operation): boolean =>
    operation.index !== write.index &&
    endNs(operation) > write.callNs &&
    valuesOf(operation, key).written.includes(value);
  const rewrittenNs = find(operations, writesItAgain)?.callNs ?? Infinity;

  const between = filter(operations, (operation) => operation.callNs > read.callNs && endNs(operation) < rewrittenNs);
  return some(between, (operation) => valuesOf(operation, key).found.includes(value));
}

/**
 * Whether both operations happened during a partition in which the node of `read` tried to write, and never succeeded.
 * If that node had accepted a write, it would believe that it has a quorum, which is a different mistake.
 */
function isCutOff({ operations, faults }: ProgramRun, read: Operation, write: Operation): boolean {
  const fault = faultBetween(faults, read.callNs, read.callNs);
  const fromNs = fault?.confirmedOn ?? Infinity;
  const toNs = fault?.healRequested ?? Infinity;
  if (fault?.kind !== "partition" || write.callNs < fromNs || endNs(read) > toNs) return false;

  const during = filter(operations, ({ callNs }) => callNs > fromNs && callNs < toNs);
  const writesOfNode = [...during].filter(
    (operation) => operation.node === read.node && keysWritten(operation).length > 0,
  );
  const hasTriedSince = writesOfNode.some(({ callNs }) => callNs > write.callNs);
  return hasTriedSince && writesOfNode.every((attempt) => attempt.outcome !== "ok" || endNs(attempt) > toNs);
}

const hadFaultBy = ({ faults }: ProgramRun, timeNs: number | null | undefined): boolean =>
  faultBetween(faults, -Infinity, timeNs ?? Infinity) !== undefined;

/** The typical cause of a violation of linearizability, or false. */
function causeInRegisters(violation: Violation, run: ProgramRun): string | false {
  const { class: name, claims = [], culprit = Infinity, key, timeNs } = violation;
  if (name === "read of a failed write")
    return operationsOf(violation, run).some(({ outcome }) => outcome === "fail") && definiteError;
  // In a forked cas, two cas operations both replaced the same value. After a fault, two leaders or a repeated request
  // could also cause that, so the advice is only given if no fault came before.
  if (name === "forked CAS") return !hadFaultBy(run, timeNs) && twoSteps;

  // For a stale read, `culprit` is the index of the read. The claims, which are the steps of the violation's proof,
  // name the write that had replaced the value which the read returned.
  const [writeIndex = Infinity] = claims.flatMap((claim) =>
    claim.says === "replaced" || claim.says === "left behind" ? claim.by : [],
  );
  const read = run.operations.at(culprit);
  const write = run.operations.at(writeIndex);
  if (name !== "stale read" || read?.function !== "get" || write === undefined) return false;
  return isStaleRead(run, read, write, key) && staleRead;
}

/**
 * Matches the names of anomalies, such as `G-single-realtime`, whose cycle has an edge of process or real-time order.
 */
const orderAnomaly = /-(?:process|realtime)$/;

const overlap = (first: Operation, second: Operation): boolean =>
  first !== second && first.callNs <= endNs(second) && second.callNs <= endNs(first);

function causeInTransactions(violation: Violation, run: ProgramRun): string | false {
  const { class: name, timeNs } = violation;
  if (name === "G1a") return `an aborted transaction leaves some of its writes, or ${definiteError}`;

  const { transactions = [], edges = [] } = counterexampleOf(violation) ?? {};
  const involved = transactions
    .map(({ index }) => run.operations.at(index))
    .filter((operation) => operation !== undefined);

  if (orderAnomaly.test(name)) {
    const hasStaleRead = edges.some(({ kind, from, to, key }) => {
      const read = involved[from];
      const write = involved[to];
      return kind === "rw" && read !== undefined && write !== undefined && isStaleRead(run, read, write, key);
    });
    return hasStaleRead && staleRead;
  }

  // The remaining causes need two transactions that ran at the same time on the same key, without a fault to blame.
  const keysOf = (position: number, onlyWritten: boolean): readonly JsonValue[] =>
    stepsIn(transactions[position]?.steps ?? [])
      .filter((step) => step.isWrite || !onlyWritten)
      .map(({ key }) => key);
  // Two transactions conflict if one writes a key that the other uses. For incompatible orders, both must write it.
  const rivalMustWrite = name === "incompatible orders";
  const conflict = (writer: number, rival: number): boolean =>
    keysOf(writer, true).some((key) => keysOf(rival, rivalMustWrite).includes(key));
  const hasRace = involved.some((first, firstPosition) =>
    involved.some((second, secondPosition) => overlap(first, second) && conflict(firstPosition, secondPosition)),
  );
  // "garbage" (a value that nobody wrote) and "duplicate" (a value that appears twice) do not come from a race.
  if (!hasRace || name === "garbage" || name === "duplicate" || hadFaultBy(run, timeNs)) return false;

  return name === "lost update" || name === "incompatible orders" ? overwritten : interleaved;
}

function causeInIds(violation: Violation, run: ProgramRun): string {
  const [first, second] = operationsOf(violation, run);
  return first?.node === second?.node
    ? "a node forgets which ids it has given. A node must never repeat an id"
    : "each node counts by itself. Ids must differ between nodes, too: the node's name can be a part of them";
}

/** The function that looks for a cause, by the name of the checker that found the violation. */
const causeFinders: Readonly<Partial<Record<string, typeof causeInRegisters>>> = {
  linearizability: causeInRegisters,
  "failed-but-seen": causeInRegisters,
  "unique-ids": causeInIds,
  isolation: causeInTransactions,
};

/** The typical cause of a violation, or false if the history supports none. A cause is advice, and not a finding. */
export const typicalCause = (violation: Violation, run: ProgramRun): string | false =>
  causeFinders[violation.checker]?.(violation, run) ?? false;
