// Reports of small histories of transactions, for tests.
import { judge } from "../../../checker/index.js";
import { transactionFunction, type HistoryEvent, type MicroOperation } from "../../../history/index.js";
import { builtInKinds } from "../../../nemesis/index.js";
import type { ReportInput } from "../../../reports/build.js";
import { reportOfHistory } from "../../../reports/recorded-history.js";
import type { Counterexample } from "../counterexample.js";
import { isolation } from "../isolation.js";

/** A write skew: each transaction reads as empty the key to which the next one appends. */
export function ring(length: number, prefix = "k"): Counterexample {
  const places = Array.from({ length }, (_, from) => ({ from, to: (from + 1) % length }));
  return {
    class: "G2-item",
    name: "write skew",
    message: "Each client missed the append of the next one.",
    verified: true,
    transactions: places.map(({ from, to }) => ({
      index: from,
      process: from,
      outcome: "ok",
      callNs: 0,
      returnNs: 9e6,
      omittedSteps: 0,
      steps: [
        ["r", `${prefix}${to}`, []],
        ["append", `${prefix}${from}`, from + 1],
      ],
    })),
    edges: places.map(({ from, to }) => ({
      from,
      to,
      kind: "rw",
      key: `${prefix}${to}`,
      fromStep: 0,
      toStep: 1,
      reason: `read ${prefix}${to} before client ${to} appended ${to + 1}`,
    })),
  };
}

/** The report of a history in which the transactions of `example` all overlap. */
export function sampleTransactions(example: Counterexample): ReportInput {
  const common = { function: transactionFunction, key: null };
  const asked = (step: MicroOperation): MicroOperation => (step[0] === "r" ? ["r", step[1], null] : step);
  const events = [
    ...example.transactions.map(({ process, steps }): HistoryEvent => ({
      ...common,
      type: "invoke",
      time: 0,
      process,
      thread: process,
      node: null,
      input: steps.map(asked),
    })),
    ...example.transactions.map(({ process, steps }): HistoryEvent => ({
      ...common,
      type: "ok",
      time: 9e6,
      process,
      output: steps,
    })),
  ];
  const verdict = judge({
    mode: "history",
    events,
    checker: isolation("planned"),
    initial: null,
    consistency: "serializable",
  });
  return reportOfHistory({
    name: "ring",
    assumed: [],
    clock: "times",
    events,
    model: "list-append",
    initial: null,
    keyed: false,
    verdict,
    faultKinds: builtInKinds(),
    rerun: "minos check ring",
  });
}
