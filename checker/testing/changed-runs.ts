// A valid run, and changes of it that make its verdict unknown.
import type { FaultEvent, FaultEvidence, HistoryEvent, RunnerDetails, RunSpeed } from "../../history/index.js";
import type { Cause } from "../common/causes.js";
import type { Result } from "../common/verdict.js";
import { judge, type JudgeInput } from "../judge.js";
import { wholeRun } from "./run-events.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import { runnerEvent } from "./small-run.js";

export const run = wholeRun({ operations: 240, unknownShare: 0 });
export const endNs = Math.max(...run.events.map((event) => ("time" in event ? event.time : 0)));
export const quietAt = run.events.findIndex((event) => event.type === "phase" && event.phase === "quiet");
export type Change = Partial<JudgeInput>;
export const judged = (change: Change) => judge({ ...run.input, corruptions: { count: 0 }, ...change });

type Call = Extract<HistoryEvent, { type: "invoke" }>;

/** Ends the chosen operations with an error. The model is left out, because writes are missing now. */
export function failing(
  isChosen: (call: Call, at: number) => boolean,
  error: (at: number) => string,
  type: "fail" | "info" = "fail",
) {
  const calls = new Map<number, Call>();
  const renamed = new Map<number, number>();
  const events = run.events.map((event, at): HistoryEvent => {
    if (event.type === "invoke") {
      calls.set(event.process, event);
      // A process is never used again after an indeterminate operation.
      renamed.set(event.process, at);
      return { ...event, process: at };
    }
    if (!("process" in event)) return event;
    const call = calls.get(event.process);
    const process = renamed.get(event.process) ?? 0;
    const isFailed = call !== undefined && isChosen(call, at);
    return isFailed ? { ...event, process, type, output: null, error: error(at) } : { ...event, process };
  });
  return { events, checker: saying({ valid: true }) };
}

export const saying = (result: Result) => ({ name: "own", check: () => result });
export const inLoad = (at: number): boolean => at < quietAt;
export const noting = <What extends keyof RunnerDetails>(what: What, detail: RunnerDetails[What], timeNs = endNs + 1) =>
  runnerEvent(timeNs, what, detail);
export const withEvent = (...more: readonly HistoryEvent[]) => ({ events: [...run.events, ...more] });
export const withRequirements = (requirements: JudgeInput["requirements"]): Change => ({
  requirements: { ...run.input.requirements, ...requirements },
});

/** Replaces one stage of the faults, and drops their later ones. */
export function faultsEnding(at: FaultEvent["stage"], stage: FaultEvent["stage"], evidence: FaultEvidence): Change {
  const stages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];
  const events = run.events.flatMap((event): HistoryEvent[] => {
    if (event.type !== "fault" || stages.indexOf(event.stage) < stages.indexOf(at)) return [event];
    return event.stage === at ? [{ ...event, stage, evidence }] : [];
  });
  return { events };
}

/** The run goes on beyond the bound for recovery. */
export const waitedOut = <T extends { events: readonly HistoryEvent[] }>(change: T): T => ({
  ...change,
  events: [...change.events, { type: "phase", time: endNs + 6e9, phase: "end" }],
});

export const declared = {
  keys: [],
  options: {},
  declared: { functions: ["get", "put", "cas"], reads: ["get"], finalReads: [] },
};

export const servingNothing = failing(
  (_, at) => !inLoad(at),
  () => "no leader",
);

/** The run lasts beyond the bound for recovery, and a node waits for a processor in that time. */
export function starving<T extends { events: readonly HistoryEvent[] }>(change: T, waitedMs = 900): T {
  const waits = [1, 2, 3, 4, 5, 6].map((s) =>
    noting("node-starved", { node: "n2", waited_ms: waitedMs, ran_ms: 1 }, endNs + s * 1e9),
  );
  return { ...change, events: [...change.events, ...waits] };
}

export const endingBy = (cause: Cause): Change =>
  withEvent(
    nodeEvent("exited", "n1", endNs + 1, { expected: false, detail: { code: 1, unknown: { cause, why: "of this" } } }),
  );

/** n1 starts again when the quiet phase begins. */
export function restarting<T extends { events: readonly HistoryEvent[] }>(change: T): T {
  const quiet = change.events[quietAt];
  return {
    ...change,
    events: change.events.toSpliced(quietAt, 0, nodeEvent("started", "n1", quiet?.type === "phase" ? quiet.time : 0)),
  };
}

/** The run had four times the normal speed. Its header is added, or replaced. */
export function speeding<T extends { events: readonly HistoryEvent[] }>(change: T, speed: Partial<RunSpeed> = {}): T {
  const header: HistoryEvent = {
    type: "header",
    format: "minos-history",
    version: 2,
    model: "cas-register",
    speed: { factor: 4, by: "clock", isPromised: true, ...speed },
    initial: null,
    keyed: true,
    clock: { unit: "ns", origin: "run-start" },
    plan: "fast",
    run: "fast",
    build: null,
    concurrency: 1,
    startedAt: "",
  };
  return { ...change, events: [header, ...change.events.filter(({ type }) => type !== "header")] };
}
