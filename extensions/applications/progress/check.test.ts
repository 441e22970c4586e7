// The wait for an application's last job while the load is off, on a clock that only its pauses move.
import { expect, test } from "vitest";
import { Recorder, runnerEvents, type OtherRecord } from "../../../history/index.js";
import type { CheckContext } from "../../../run/execute/between-trials/check.js";
import { progressCheck } from "./check.js";
import { effectsPromised, serviceCalled } from "../effects/events.js";

const boundMs = 5_000;
const header = {
  model: "effects",
  initial: null,
  keyed: true,
  plan: "",
  run: "",
  build: null,
  concurrency: 1,
  startedAt: "",
};

/** For each accepted id, `arrivalsMs` says when its effect arrives. */
async function waitFor(arrivalsMs: readonly number[]) {
  let nowMs = 1;
  const recorder = new Recorder({ clock: () => nowMs * 1e6, sink: null, header });
  const promise = { delivery: "at-least-once", ordered: false, source: "service" } as const;
  recorder.record(effectsPromised.of(promise));

  const submit = { process: 0, function: "submit", key: "k0" };
  for (const id of arrivalsMs.keys()) {
    recorder.call({ ...submit, thread: 0, node: "n1", input: id, intended: 0, phase: "load" });
    recorder.complete({ ...submit, type: "ok", output: null });
  }

  async function delay(ms: number): Promise<void> {
    const ids = [...arrivalsMs.entries()].filter(([, atMs]) => atMs > nowMs && atMs <= nowMs + ms).map(([id]) => id);
    nowMs += ms;
    const detail = { caller: "n1", method: "POST", path: "/", ids, result: "carried-out" } as const;
    recorder.record(serviceCalled.of(detail));
  }
  const hooks = progressCheck({
    plan: { recovery_bound_ms: boundMs },
    system: { functions: ["submit"], timing: {} },
    history: recorder.history,
    runtime: { nowMs: () => nowMs, delay },
    recording: {
      nowNs: () => nowMs * 1e6,
      record: (event: OtherRecord) => recorder.record(event),
      note: () => undefined,
    },
    workloads: [{ workload: { awaitsEffects: true }, keys: () => [] }],
    openQuestions: () => ({ ask: async () => true, untilIdle: async () => undefined }),
  } as unknown as CheckContext);

  const outcome = await hooks?.whileLoadIsStopped?.(0, new AbortController().signal);
  const rests = runnerEvents(recorder.history.others, "checkpoint").map(({ detail }) => detail);
  return { outcome, bounds: Math.floor(nowMs / boundMs), rests };
}

test.each<[claim: string, arrivalsMs: readonly number[], outcome: string, bounds: number]>([
  ["the load goes on as soon as the last job is done", [100, 1_000], "done", 0],
  ["an application may need one bound to come back, and another for its job", [9_000], "done", 1],
  ["a last job that is never done stalls the run after two bounds", [Infinity], "stalled", 2],
  ["an application that is seen to work gets only one bound for the rest", [100, Infinity], "stalled", 1],
])("%s", async (_, arrivalsMs, outcome, bounds) => {
  expect(await waitFor(arrivalsMs)).toEqual({ outcome, bounds, rests: [{ began_ns: 0 }] });
});

/** The client of a rule answers `settled` with true from one time on, and its read changes until another. */
async function waitForSettled(settledFromMs: number, changesUntilMs: number) {
  let nowMs = 1;
  const recorder = new Recorder({ clock: () => nowMs * 1e6, sink: null, header });

  async function ask(requests: readonly { readonly function: string }[]): Promise<boolean> {
    for (const { function: name } of requests) {
      const question = { process: 0, function: name, key: "k0" };
      const output = name === "settled" ? nowMs >= settledFromMs : Math.min(nowMs, changesUntilMs);
      recorder.call({ ...question, thread: 0, node: "n1", input: null, intended: 0, phase: "load" });
      recorder.complete({ ...question, type: "ok", output });
    }
    return true;
  }
  async function delay(ms: number): Promise<void> {
    nowMs += ms;
  }
  const hooks = progressCheck({
    plan: { recovery_bound_ms: boundMs },
    system: { clientRule: { settles: true } },
    cluster: {},
    history: recorder.history,
    runtime: { nowMs: () => nowMs, delay },
    recording: { nowNs: () => nowMs * 1e6, record: (event: OtherRecord) => recorder.record(event) },
    workloads: [{ workload: { asksRule: true, readsOf: () => [{ function: "read" }] }, keys: () => [] }],
    openQuestions: () => ({ ask, untilIdle: async () => undefined }),
  } as unknown as CheckContext);

  const outcome = await hooks?.whileLoadIsStopped?.(0, new AbortController().signal);
  return { outcome, bounds: Math.floor(nowMs / boundMs) };
}

test.each<[claim: string, settledFromMs: number, changesUntilMs: number, outcome: string, bounds: number]>([
  ["work that changes no read is stuck after one bound", Infinity, 0, "stalled", 1],
  ["work may take several bounds, as long as the reads change", 16_000, 16_000, "done", 3],
  ["work that never ends is given up after ten bounds", Infinity, Infinity, "stalled", 10],
])("%s", async (_, settledFromMs, changesUntilMs, outcome, bounds) => {
  expect(await waitForSettled(settledFromMs, changesUntilMs)).toEqual({ outcome, bounds });
});
