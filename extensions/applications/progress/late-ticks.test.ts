// The wait for a schedule with a period of one second, on a clock that only its pauses move.
import { expect, test } from "vitest";
import { Recorder } from "../../../history/index.js";
import { awaitLateTicks } from "./late-ticks.js";
import { effectsAwaited, serviceCalled } from "../effects/events.js";

const header = {
  model: "schedule",
  initial: null,
  keyed: true,
  plan: "",
  run: "",
  build: null,
  concurrency: 1,
  startedAt: "",
};

/** `arrivalsMs` says when the tick of each period arrives, after a first one before the wait. The bound is 4 s. */
async function waitFor(arrivalsMs: readonly number[]) {
  let nowMs = 0;
  const recorder = new Recorder({ clock: () => nowMs * 1e6, sink: null, header });
  const question = { process: 0, function: "scheduler", key: "k0" };
  const input = { period_ms: 1_000, promise: "at-least-once" };
  recorder.call({ ...question, thread: 0, node: "n1", input, intended: 0, phase: "load" });
  recorder.complete({ ...question, type: "ok", output: null });

  function tick(period: number): void {
    const call = { caller: "n1", method: "POST", path: "/", ids: [], result: "carried-out" } as const;
    recorder.record(serviceCalled.of({ ...call, due_ms: 1_000 * period }));
  }
  tick(1);
  nowMs += 1;

  const { history } = recorder;
  await awaitLateTicks({
    history,
    recording: { record: (event) => void recorder.record(event), nowNs: () => nowMs * 1e6, note: () => undefined },
    bound: { bound_ms: 4_000 },
    leaseMs: undefined,
    isLast: false,
    async delay(ms) {
      const arriving = [...arrivalsMs.entries()].filter(([, atMs]) => atMs > nowMs && atMs <= nowMs + ms);
      nowMs += ms;
      for (const [index] of arriving) tick(index + 2);
    },
    look: async () => undefined,
    interrupted: new AbortController().signal,
  });
  const outcome = effectsAwaited.in(history.others)[0]?.detail.outcome;
  return { outcome, seconds: Math.floor(nowMs / 1000) };
}

test.each<[claim: string, arrivalsMs: readonly number[], outcome: string, seconds: number]>([
  ["the wait ends with the second new tick", [1_000, 2_000], "arrived", 2],
  ["a schedule without a tick has stopped after the bound and one period", [], "stopped", 5],
  ["each tick that is needed starts the bound anew", [4_000, 8_000], "arrived", 8],
  ["further ticks do not prolong the wait for a missing period", [Infinity, 1_000, 2_000, 5_000], "stopped", 7],
])("%s", async (_, arrivalsMs, outcome, seconds) => {
  expect(await waitFor(arrivalsMs)).toEqual({ outcome, seconds });
});
