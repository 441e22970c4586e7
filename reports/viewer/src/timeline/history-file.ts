// Rebuilds a history file in Minos' format from the operations that a report holds. Events keep their exact order, but
// their times are rounded to microseconds. The reader has chosen some operations, those in view in the timeline. There
// are two kinds of export:
//
// - `these` has only the chosen operations. They cannot be judged alone, because the writes before them are missing.
// - `their keys` has every operation on the keys of the chosen ones, from the start of the run until the end of the
//   view. `minos check` can judge that file.
import type { HistoryEvent, JsonValue } from "../../../../history/index.js";
import { isOfWorkload } from "../../../../history/workload-keys.js";
import { areTransactions, outcomes } from "../../../encoding/columns.js";
import { isRecorded, pageClock } from "../../../payload.js";
import { operationOf, type Run } from "../run.js";
import { isolationOf } from "../../../verdict-labels.js";

export type ExportKind = "these" | "their keys";

/** An export with more operations is refused, because it is too large for a browser. The run's folder has them all. */
const maxOperations = 1_000_000;

export type HistoryFile =
  | { readonly ok: true; readonly text: string; readonly operations: number }
  | { readonly ok: false; readonly problem: string };

/**
 * The indices of all operations that were called up to `toNs` on the keys of the `chosen` operations. If the keys of
 * this history cannot be judged independently, the operations on all keys are included.
 */
function prefixOnSameKeys(run: Run, chosen: readonly number[], toNs: number): readonly number[] {
  const { operations } = run;
  const keys = new Set(chosen.map((row) => operations.key[row] ?? 0));
  const rows: number[] = [];
  for (let row = 0; row < operations.count; row++)
    if ((operations.callNs[row] ?? 0) <= toNs && (!run.payload.run.keyed || keys.has(operations.key[row] ?? 0)))
      rows.push(row);
  return rows;
}

/** Throws a SyntaxError if the report has truncated the value. */
const parseValue = (text: string | null): JsonValue => JSON.parse(text ?? "null") as JsonValue;

interface PositionedEvent {
  /** The event's position among all calls and ends of the history. */
  readonly position: number;
  readonly timeNs: number;
  readonly event: HistoryEvent;
}

/** A long error may be truncated, and is then kept as text. That is harmless, because no checker judges errors. */
function parseError(text: string): JsonValue {
  return text.startsWith('"') && text.endsWith('"') ? parseValue(text) : text;
}

/** The call of the operation with the index `row`, and its end (`ok`, `fail` or `info`) unless after `untilNs`. */
function eventsOf(run: Run, row: number, untilNs: number): readonly PositionedEvent[] {
  const { operations } = run;
  const { process, function: name, key, node, callNs, endNs, outcome } = operationOf(run, row);
  const common = { process, function: name, key: areTransactions(operations) ? null : parseValue(key) };
  const phase = operations.phases[operations.phase[row] ?? -1];
  const call = {
    type: "invoke",
    time: callNs,
    ...common,
    thread: operations.thread[row] ?? 0,
    node,
    input: parseValue(operations.input(row)),
    ...(phase === undefined ? {} : { phase }),
  } as HistoryEvent;
  const positionedCall = { position: operations.callPosition[row] ?? 0, timeNs: callNs, event: call };
  if (endNs === null || endNs > untilNs) return [positionedCall];

  const error = operations.error(row);
  const attempts = operations.attempts[row] ?? -1;
  const systemIndex = operations.systemIndex[row] ?? Number.NaN;
  const end = {
    type: outcomes[outcome],
    time: endNs,
    ...common,
    output: parseValue(operations.output(row)),
    ...(error === null ? {} : { error: parseError(error) }),
    ...(attempts < 0 ? {} : { attempts }),
    ...(Number.isNaN(systemIndex) ? {} : { systemIndex }),
  } as HistoryEvent;
  return [positionedCall, { position: operations.endPosition[row] ?? 0, timeNs: endNs, event: end }];
}

const clockUnits = { times: "ns", lines: "line", events: "event" } as const;

function headerOf({ payload }: Run, events: readonly PositionedEvent[]): HistoryEvent {
  const { run, plan } = payload;
  // A workload without operations would make the exported history unknown, so the header leaves it out.
  const workloads = run.workloads?.filter(({ keyPrefix }) =>
    events.some(({ event }) => event.type === "invoke" && isOfWorkload(event, keyPrefix)),
  );
  const consistency = payload.verdict.consistency ?? isolationOf(payload.verdict)?.level;
  return {
    type: "header",
    format: "minos-history",
    version: 2,
    model: run.model,
    ...(consistency === undefined ? {} : { consistency }),
    ...(workloads === undefined ? {} : { workloads }),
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

/** Exports the operations with the indices `chosen`. `toNs` is the end of the time in view. */
export function historyFile(run: Run, chosen: readonly number[], kind: ExportKind, toNs: number): HistoryFile {
  // Some formats of transactions have no times, and do not say how the clients' transactions interleave. An exported
  // file would claim an order in real time that was never observed, so the export is refused.
  if (areTransactions(run.operations) && pageClock(run.payload.plan).unit !== "times")
    return {
      ok: false,
      problem: "these transactions have no times, so this page cannot export them: use the original history file",
    };

  const rows = kind === "these" ? chosen : prefixOnSameKeys(run, chosen, toNs);
  if (rows.length > maxOperations)
    return {
      ok: false,
      problem: `${rows.length} operations are too many for a page: use the file history.jsonl in the run's folder`,
    };

  try {
    const untilNs = kind === "these" ? Number.POSITIVE_INFINITY : toNs;
    const events = rows.flatMap((row) => eventsOf(run, row, untilNs));
    const { scale, origin } = pageClock(run.payload.plan);
    let lastTime = Number.NEGATIVE_INFINITY;
    const lines = events
      .toSorted((a, b) => a.position - b.position)
      .map(({ timeNs: ns, event }) => {
        // Convert the page's nanoseconds back to the history's clock. Rounding to microseconds may have given two
        // events the same time. So unless the clock was scaled, each event is put at least a nanosecond after the
        // previous one.
        lastTime = Math.max(Math.round(origin + ns / scale), lastTime + (scale === 1 ? 1 : 0));
        return `${JSON.stringify({ ...event, time: lastTime })}\n`;
      });
    return {
      ok: true,
      text: [`${JSON.stringify(headerOf(run, events))}\n`, ...lines].join(""),
      operations: rows.length,
    };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return {
      ok: false,
      problem:
        "this report holds only the beginning of some long values: use the file history.jsonl in the run's folder",
    };
  }
}
