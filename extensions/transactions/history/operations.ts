// Converts between the two forms of a history of transactions: a list of `Operation` objects, as a run or a user of the
// library has it, and the columns of a `TransactionHistory`, which the checker works on.
import {
  MalformedHistory,
  microOperationsIn,
  modelOfSteps,
  outcomes,
  sessionOf,
  transactionFunction,
  type CompleteEvent,
  type InvokeEvent,
  type MicroOperation,
  type Operation,
  type TextPlace,
} from "../../../history/index.js";
import { TransactionHistoryBuilder, type BuildOptions } from "./builder.js";
import { repeats, requireWriters } from "./ambiguities.js";
import type { TransactionHistory } from "./transaction-history.js";

interface OperationOptions extends BuildOptions {
  readonly time?: TransactionHistory["time"] | undefined;
  /** Gives the line of an event, if the operations come from a file. */
  readonly placeOf?: ((event: number) => TextPlace) | undefined;
}

/**
 * The columns of operations that are all transactions. `time` is `nanoseconds` by default.
 * Throws MalformedHistory for any other operation, for an answer to other steps than those of the
 * call, and for a client that is not sequential.
 */
export function transactionsOf(operations: readonly Operation[], options: OperationOptions = {}): TransactionHistory {
  const builder = new TransactionHistoryBuilder(options);
  // By session: the time before which it must not call again.
  const busyUntilNs = new Map<number, number>();
  /** Runs `work`, and makes its errors name the operation. */
  const withLocation = <Result>({ index, callEvent }: Operation, work: () => Result): Result => {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof MalformedHistory)) throw error;
      throw new MalformedHistory(`operation ${index}: ${error.problem}`, { event: callEvent });
    }
  };

  const sorted = operations.toSorted((left, right) => left.callNs - right.callNs);
  const steps = sorted.map((operation) => withLocation(operation, () => recordedSteps(operation)));
  // A read of a list does not tell the model, because a register may hold a list. So the first write settles the model
  // before the builder gets any step.
  const model =
    options.model ?? modelOfSteps(steps.find((ofTransaction) => modelOfSteps(ofTransaction) !== null) ?? []);
  if (model !== null) builder.expect(model);

  for (const [index, operation] of sorted.entries())
    withLocation(operation, () => {
      const { process, outcome, callNs } = operation;
      const session = sessionOf(operation);
      if (!Number.isSafeInteger(process)) throw new MalformedHistory("its process must be an integer");
      if (!Number.isSafeInteger(session)) throw new MalformedHistory("its session must be an integer");
      if (!outcomes.includes(outcome)) throw new MalformedHistory(`its outcome must be one of ${outcomes.join(", ")}`);
      const returnNs = outcome === "info" ? Infinity : (operation.returnNs ?? NaN);
      if (!Number.isFinite(callNs) || (outcome !== "info" && !Number.isFinite(returnNs)))
        throw new MalformedHistory("its times must be numbers");
      if (returnNs < callNs) throw new MalformedHistory("it must return at or after its call");
      if (callNs < (busyUntilNs.get(session) ?? -Infinity))
        throw new MalformedHistory(`process ${process} calls before its previous transaction returns`);
      busyUntilNs.set(session, outcome === "info" ? callNs : returnNs);

      builder.complete(builder.call(session, callNs), outcome, returnNs);
      for (const step of steps[index] ?? []) builder.step(step);
    });

  const { time = "nanoseconds", placeOf } = options;
  const events = sorted.map(({ callEvent, returnEvent }) => returnEvent ?? callEvent);
  const history = builder.finish(time, placeOf && ((transaction) => `line ${placeOf(events[transaction] ?? 0).line}`));

  // In an indeterminate transaction, a write of null may stand for a value that the client chose later. A read of that
  // value would look like a bug, so `requireWriters` refuses the history if there is such a read.
  const withOpenWrite = sorted.find(
    ({ outcome }, index) =>
      outcome === "info" && steps[index]?.some(([action, , value]) => action !== "r" && value === null),
  );
  if (withOpenWrite !== undefined) requireWriters(history, `operation ${withOpenWrite.index}`);
  return sorted.some(({ session }) => session === null) ? { ...history, hasUnknownSessions: true } : history;
}

/** The steps of an operation: with the answers of its reads if it is ok, and else as they were called. */
function recordedSteps({ function: name, input, output, outcome }: Operation): readonly MicroOperation[] {
  if (name !== transactionFunction) throw new MalformedHistory(`expected a ${transactionFunction}, found ${name}`);
  const called = microOperationsIn(input);
  if (outcome !== "ok") return called;
  const answered = microOperationsIn(output);
  if (answered.length !== called.length || !called.every((step, index) => repeats(step, answered[index])))
    throw new MalformedHistory("its answer has other steps than its call");
  // If the answer gives a write no version, the step of the call is used, which may have one.
  return answered.map((step, index) => (step[0] === "w" && step.length === 3 ? (called[index] ?? step) : step));
}

/** A transaction's steps. A read of the initial value shows `history.initial`, or an empty list. */
export function stepsOf(history: TransactionHistory, transaction: number): MicroOperation[] {
  const { firstStep, firstValue } = history;
  const steps: MicroOperation[] = [];
  for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) {
    const key = history.keyAt(history.key[step] ?? 0);
    const numbers = history.values.subarray(firstValue[step], firstValue[step + 1]);
    const values = Array.from(numbers, (number) => history.valueAt(number));
    const [value = history.initial] = values;
    const action = history.isWrite[step] === 1 ? "w" : "r";
    const version = history.versionAt(numbers[0] ?? -1);
    if (history.model === "list-append") steps.push(action === "w" ? ["append", key, value] : ["r", key, values]);
    else steps.push(version === null ? [action, key, value] : [action, key, value, version]);
  }
  return steps;
}

/** The inverse of `transactionsOf`. Events are numbered as if each return followed its call. */
export function operationsOfTransactions(history: TransactionHistory): Operation[] {
  return Array.from({ length: history.count }, (_, index) => {
    const steps = stepsOf(history, index);
    const outcome = outcomes[history.outcome[index] ?? 0] ?? "info";
    return {
      index,
      process: history.process[index] ?? 0,
      function: transactionFunction,
      key: null,
      input: steps.map((step) => (step[0] === "r" ? ["r", step[1], null] : step)),
      output: outcome === "ok" ? steps : null,
      outcome,
      error: null,
      callNs: history.callNs[index] ?? 0,
      returnNs: outcome === "info" ? null : (history.returnNs[index] ?? 0),
      node: null,
      callEvent: 2 * index,
      returnEvent: outcome === "info" ? null : 2 * index + 1,
    };
  });
}

/**
 * The calls and completions, in order of time. An indeterminate transaction stays open until its
 * client goes on.
 */
export function eventsOfTransactions(history: TransactionHistory): (InvokeEvent | CompleteEvent)[] {
  const nextCallNs = new Map<number, number>();
  // The operations are visited backwards, so that each knows when its client calls next.
  return operationsOfTransactions(history)
    .reverse()
    .map(({ process, input, output, outcome, callNs, returnNs }): (InvokeEvent | CompleteEvent)[] => {
      const common = { process, function: transactionFunction, key: null };
      const call = { type: "invoke", time: callNs, thread: process, node: null, input, ...common } as const;
      const time = returnNs ?? nextCallNs.get(process);
      nextCallNs.set(process, callNs);
      return time === undefined ? [call] : [call, { type: outcome, time, output, ...common }];
    })
    .reverse()
    .flat()
    .sort((left, right) => left.time - right.time);
}
