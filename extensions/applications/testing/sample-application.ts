// A made-up run of an application for tests: an API stores jobs in a database, and a worker charges them. The ids that are
// submitted at 1 s and at 9 s are healthy. A test says what happens to the one that is submitted at 2 s.
import { effectsModel } from "../effects/checker.js";
import type { Violation } from "../../../checker/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { historyOf } from "../../../checker/testing/events-of.js";
import type { HistoryEvent, Operation } from "../../../history/index.js";
import { builtInKinds } from "../../../nemesis/index.js";
import type { ReportInput } from "../../../reports/index.js";
import { sampleRun } from "../../../reports/testing/sample-run.js";
import {
  effectsAwaited,
  effectsPromised,
  serviceCalled,
  type EffectsPromise,
  type ServiceCall,
} from "../effects/events.js";
import type { TracedRequest } from "../requests/events.js";

export const healthyId = 1_100_000_001;
export const failedId = 1_100_000_002;
export const laterId = 1_100_000_003;

type Happening = TracedRequest | HistoryEvent | Operation;

/** A request of the worker, which is answered at once. */
export function request(atMs: number, kind: string, more: Partial<TracedRequest> = {}): TracedRequest {
  const time = atMs * 1e6;
  const answer = { time: time + 1e5, summary: "ok" };
  return { time, caller: "worker", server: "db", connection: 1, kind, ids: [], answer, ...more };
}

export function call(atMs: number, id: number, more: Partial<ServiceCall> = {}): HistoryEvent {
  const detail = {
    caller: "worker",
    method: "POST",
    path: "/charges",
    route: "POST /charges",
    ids: [id],
    result: "carried-out",
  } as const;
  return { time: atMs * 1e6, ...serviceCalled.of({ ...detail, ...more }) };
}

export const listing = (atMs: number, ids: number[]): Operation =>
  operation(0, "effects", null, ids, atMs * 1e6, (atMs + 10) * 1e6, { process: 1, node: "api" });

/** The transaction in which the worker takes a job. */
export const take = (atMs: number, ids: readonly number[], ofCommit: Partial<TracedRequest> = {}) => [
  request(atMs, "BEGIN", { transaction: atMs }),
  request(atMs + 1, "UPDATE jobs SET taken", { transaction: atMs, ids }),
  request(atMs + 2, "COMMIT", { transaction: atMs, ...ofCommit }),
];

/** The worker takes a job, charges it, notes that, and finds no further one. */
export const work = (atMs: number, id: number, ofDone: Partial<TracedRequest> = {}): readonly Happening[] => [
  ...take(atMs, [id]),
  call(atMs + 5, id),
  request(atMs + 10, "UPDATE jobs SET done", ofDone),
  ...take(atMs + 20, []),
];

const submit = (atMs: number, id: number): readonly Happening[] => [
  operation(0, "submit", id, null, atMs * 1e6, (atMs + 10) * 1e6, { process: 0, node: "api" }),
  request(atMs + 1, "INSERT INTO jobs", { caller: "api", connection: 0, ids: [id] }),
];

const base = sampleRun({ outcome: "stale read" });

export function sampleApplication(
  ofFailedId: readonly Happening[],
  promise: Partial<EffectsPromise> = {},
): ReportInput {
  const detail = { delivery: "exactly-once", ordered: false, source: "service", ...promise } as const;
  const all: readonly Happening[] = [
    { type: "phase", time: 0, phase: "load" },
    { time: 0, ...effectsPromised.of(detail) },
    ...submit(1000, healthyId),
    ...work(1100, healthyId),
    ...submit(2000, failedId),
    ...ofFailedId,
    ...submit(9000, laterId),
    ...work(9100, laterId),
    { time: 40e9, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) },
  ];

  const history = historyOf(
    all.filter((happening) => "callNs" in happening),
    all.filter((happening) => "type" in happening),
  );
  const events = [...history.events];
  const recorded = { mode: "run", initial: null, faults: [], operations: [...history], events } as const;
  const violations = effectsModel.checker.check(recorded).violations as readonly Violation[];

  return {
    plan: base.plan,
    environment: null,
    faultKinds: builtInKinds(),
    rerun: "",
    events,
    verdict: { ...base.verdict, checkers: [], violations },
    readLines: () => all.filter((happening) => "server" in happening),
  };
}
