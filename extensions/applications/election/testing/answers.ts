// Builds the histories of elections for tests. All times are milliseconds, and the lease lasts one second.
import {
  History,
  type FaultStage,
  type HistoryEvent,
  type JsonValue,
  type Outcome,
} from "../../../../history/index.js";
import { resultsOf } from "../../../../checker/common/checker.js";
import { finishedRun } from "../../../../checker/common/packed-run.js";
import { oneLeader } from "../election.js";

export interface Answer {
  readonly process: number;
  readonly tenure: JsonValue;
  readonly callMs: number;
  readonly returnMs: number;
  readonly outcome?: Outcome;
  readonly session?: number;
  /** The client thread, if the process is not its first one. */
  readonly thread?: number;
  readonly node?: string;
  readonly isFinal?: true;
}

/** The same answer of one candidate, every 50 ms from `fromMs` until before `untilMs`. */
export const answering = (process: number, tenure: JsonValue, fromMs: number, untilMs: number): readonly Answer[] =>
  Array.from({ length: Math.ceil((untilMs - fromMs) / 50) }, (_, index) => {
    // The candidates are asked one after the other.
    const callMs = fromMs + 50 * index + 5 * process;
    return { process, tenure, callMs, returnMs: callMs + 1 };
  });

/** A fault of one node that is confirmed at once, both at its start and at its end. */
export function faultAt(node: string, kind: string, fromMs: number, untilMs: number): readonly HistoryEvent[] {
  const spec = { kind, at_ms: fromMs, for_ms: untilMs - fromMs };
  const stageAt = (stage: FaultStage, atMs: number): HistoryEvent => ({
    type: "fault",
    time: atMs * 1e6,
    fault: 0,
    stage,
    kind,
    spec,
    targets: [node],
    evidence: {},
  });
  return [
    stageAt("requested", fromMs),
    stageAt("confirmed-on", fromMs),
    stageAt("heal-requested", untilMs),
    stageAt("confirmed-off", untilMs),
  ];
}

/** The candidate of thread 0 is connected to n1, and so on. */
export function historyOf(answers: readonly Answer[], others: readonly HistoryEvent[] = []): History {
  const events = answers.flatMap(({ process, tenure, outcome = "ok", thread = process, ...answer }): HistoryEvent[] => {
    const about = { process, function: "leads", key: "k0" };
    const call = { ...about, thread, node: answer.node ?? `n${thread + 1}`, input: { lease_ms: 1_000 } };
    const session = answer.session === undefined ? {} : { session: answer.session };
    const phase = answer.isFinal ? "final-read" : "load";
    return [
      { type: "invoke", time: answer.callMs * 1e6, ...call, ...session, phase },
      { type: outcome, time: answer.returnMs * 1e6, ...about, output: outcome === "ok" ? tenure : null },
    ];
  });

  const timeOf = (event: HistoryEvent): number => (event.type === "header" ? -1 : event.time);
  return History.of([...others, ...events].sort((one, other) => timeOf(one) - timeOf(other)));
}

export function judged(history: History, method: "check" | "checkPrefix" = "check") {
  const [result] = resultsOf(oneLeader, finishedRun({ mode: "history", initial: null, faults: [], history }), method);
  if (result === undefined) throw new Error("a checker has a result");
  return result;
}
