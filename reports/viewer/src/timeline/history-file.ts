// Exports operations as a history file in Minos' format. Events keep their exact order, and times
// are rounded to microseconds.
// - `these` exports only the chosen operations.
// - `their keys` exports the prefix of their keys up to the view's end, for `minos check`.
import type { HistoryEvent, JsonValue } from "../../../../history/index.js";
import { areTransactions, outcomes } from "../../../columns.js";
import { isRecorded, pageClock } from "../../../payload.js";
import { operationOf, type Run } from "../load.js";
import { isolationOf } from "../../../verdict-labels.js";

export type ExportKind = "these" | "their keys";

/** A page should not have to build a file larger than this; the run's folder has all of it. */
const operationsLimit = 1_000_000;

export type HistoryFile =
  | { readonly ok: true; readonly text: string; readonly operations: number }
  | { readonly ok: false; readonly problem: string };

/** All operations on the same keys up to a time; on all keys if the history is not keyed. */
function untilOf(run: Run, chosen: readonly number[], toNs: number): readonly number[] {
  const { operations } = run;
  const keys = new Set(chosen.map((row) => operations.key[row] ?? 0));
  const all: number[] = [];
  for (let row = 0; row < operations.count; row++)
    if ((operations.callNs[row] ?? 0) <= toNs && (!run.payload.run.keyed || keys.has(operations.key[row] ?? 0)))
      all.push(row);
  return all;
}

/** Throws a SyntaxError if the text was cut for the page. */
const valueOf = (text: string | null): JsonValue => JSON.parse(text ?? "null") as JsonValue;

/** An operation's events, each with its position in the history and its time. */
function eventsOf(run: Run, row: number, untilNs: number): readonly (readonly [number, number, HistoryEvent])[] {
  const { operations } = run;
  const { process, function: name, key, node, callNs, endNs, outcome } = operationOf(run, row);
  const common = { process, function: name, key: areTransactions(operations) ? null : valueOf(key) };
  const phase = operations.phases[operations.phase[row] ?? -1];
  const call = {
    type: "invoke",
    time: callNs,
    ...common,
    thread: operations.thread[row] ?? 0,
    node,
    input: valueOf(operations.input(row)),
    ...(phase === undefined ? {} : { phase }),
  } as HistoryEvent;
  const callPlace = operations.callPlace[row] ?? 0;
  const endPlace = operations.endPlace[row] ?? 0;
  if (endNs === null || endNs > untilNs) return [[callPlace, callNs, call]];
  const error = operations.error(row);
  const attempts = operations.attempts[row] ?? -1;
  const systemIndex = operations.systemIndex[row] ?? Number.NaN;
  const end = {
    type: outcomes[outcome],
    time: endNs,
    ...common,
    output: valueOf(operations.output(row)),
    // A long error may be cut. That is harmless, because no checker judges it.
    ...(error === null ? {} : { error: error.startsWith('"') && error.endsWith('"') ? valueOf(error) : error }),
    ...(attempts < 0 ? {} : { attempts }),
    ...(Number.isNaN(systemIndex) ? {} : { systemIndex }),
  } as HistoryEvent;
  return [
    [callPlace, callNs, call],
    [endPlace, endNs, end],
  ];
}

const clockUnits = { times: "ns", lines: "line", events: "event" } as const;

function headerOf({ payload }: Run): HistoryEvent {
  const { run, plan } = payload;
  const consistency = payload.verdict.consistency ?? isolationOf(payload.verdict)?.level;
  return {
    type: "header",
    format: "minos-history",
    version: 1,
    model: run.model,
    ...(consistency === undefined ? {} : { consistency }),
    initial: run.initial,
    keyed: run.keyed,
    plan: plan.name,
    run: run.id,
    build: run.build,
    concurrency: isRecorded(plan) ? 1 : plan.concurrency,
    startedAt: run.startedAt,
    clock: { unit: clockUnits[pageClock(plan).unit], origin: "run-start" },
  };
}

export function historyFile(run: Run, chosen: readonly number[], kind: ExportKind, toNs: number): HistoryFile {
  // Some formats do not order their clients. The export would invent an order in real time.
  if (areTransactions(run.operations) && pageClock(run.payload.plan).unit !== "times")
    return { ok: false, problem: "these transactions have no times: take the original file" };
  const whole = kind === "these";
  const rows = whole ? chosen : untilOf(run, chosen, toNs);
  if (rows.length > operationsLimit)
    return { ok: false, problem: `${rows.length} operations are too many for a page: take history.jsonl of the run` };
  try {
    const events = rows.flatMap((row) => eventsOf(run, row, whole ? Number.POSITIVE_INFINITY : toNs));
    const { scale, origin } = pageClock(run.payload.plan);
    let last = Number.NEGATIVE_INFINITY;
    const lines = events
      .toSorted(([a], [b]) => a - b)
      .map(([, ns, event]) => {
        // Keep rounded times strictly increasing, so that events keep their order.
        last = Math.max(Math.round(origin + ns / scale), last + (scale === 1 ? 1 : 0));
        return `${JSON.stringify({ ...event, time: last })}\n`;
      });
    return { ok: true, text: [`${JSON.stringify(headerOf(run))}\n`, ...lines].join(""), operations: rows.length };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return { ok: false, problem: "a value is longer than a report keeps: take history.jsonl of the run" };
  }
}
