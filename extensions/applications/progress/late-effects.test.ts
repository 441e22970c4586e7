// The wait for late effects, on a clock that only its pauses move.
import { expect, test } from "vitest";
import { Recorder, runnerEvents } from "../../../history/index.js";
import { awaitLateEffects } from "./late-effects.js";
import {
  callAbandoned,
  effectsAwaited,
  effectsPromised,
  serviceCalled,
  type Delivery,
  type ServiceTrouble,
} from "../effects/events.js";

interface Case {
  /** For each accepted id, when its effect arrives. At 0, it has arrived before the wait. */
  readonly arrivalsMs: readonly number[];
  /** The ids that the application sends once more at this time. */
  readonly repeatsAt?: (nowMs: number) => readonly number[];
  readonly delivery?: Delivery;
  readonly leaseMs?: number;
  /** How Minos has disturbed the call of the ids that arrived before the wait, and whether its caller gave up. */
  readonly trouble?: ServiceTrouble;
  readonly isAbandoned?: boolean;
  /** From when on the client answers `settled` with true. Absent if it lacks that function. */
  readonly settledFromMs?: number;
}

async function waitFor({ arrivalsMs, repeatsAt = () => [], delivery = "exactly-once", leaseMs, ...more }: Case) {
  let nowMs = 1;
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
  const recorder = new Recorder({ clock: () => nowMs * 1e6, sink: null, header });
  recorder.record(effectsPromised.of({ delivery, ordered: false, source: "service" }));

  const submit = { process: 0, function: "submit", key: "k0" };
  for (const id of arrivalsMs.keys()) {
    recorder.call({ ...submit, thread: 0, node: "n1", input: id, intended: 0, phase: "load" });
    recorder.complete({ ...submit, type: "ok", output: null });
  }

  // A call counts only for the ids that were submitted before it.
  nowMs += 1;
  const early = [...arrivalsMs.keys()].filter((id) => arrivalsMs[id] === 0);
  const earlyCall = { caller: "n1", method: "POST", path: "/", ids: early, result: "carried-out" } as const;
  recorder.record(serviceCalled.of({ ...earlyCall, trouble: more.trouble }));
  if (more.isAbandoned === true) recorder.record(callAbandoned.of(earlyCall));

  const delay = async (ms: number): Promise<void> => {
    const ids = [...arrivalsMs.entries()].filter(([, atMs]) => atMs > nowMs && atMs <= nowMs + ms).map(([id]) => id);
    nowMs += ms;
    const detail = { caller: "n1", method: "POST", path: "/", ids, result: "carried-out" } as const;
    recorder.record(serviceCalled.of(detail));
    const repeat = { ...detail, ids: repeatsAt(nowMs), result: "repeat" } as const;
    recorder.record(serviceCalled.of(repeat));
  };
  const look = async (): Promise<void> => {
    if (more.settledFromMs === undefined) return;
    const question = { ...submit, function: "settled" };
    recorder.call({ ...question, thread: 0, node: "n1", input: null, intended: 0, phase: "load" });
    recorder.complete({ ...question, type: "ok", output: nowMs >= more.settledFromMs });
  };

  const { history } = recorder;
  await awaitLateEffects({
    history,
    recording: { record: (event) => void recorder.record(event), nowNs: () => nowMs * 1e6, note: () => undefined },
    bound: { bound_ms: 10_000 },
    leaseMs,
    isLast: true,
    delay,
    look,
    interrupted: new AbortController().signal,
  });
  const stall = runnerEvents(history.others, "stalled")[0]?.detail.of;
  return { ...effectsAwaited.in(history.others)[0]?.detail, stall, waitedMs: nowMs };
}

test("a backlog may take longer than the bound, as long as its effects keep arriving", async () => {
  expect(await waitFor({ arrivalsMs: [8_000, 16_000, 24_000] })).toMatchObject({ outcome: "arrived" });
});

test("the wait stops once no effect has arrived for the bound", async () => {
  const { outcome, waitedMs } = await waitFor({ arrivalsMs: [5_000, Infinity] });

  expect(outcome).toBe("stopped");
  expect(waitedMs).toBeGreaterThanOrEqual(15_000);
});

test("a consumer that sends old ids again is awaited, but not one that tries a single id for ever", async () => {
  const arrivalsMs = [0, 0, 0, 0, 0, 0, 30_000];
  const replay = (nowMs: number) => [Math.floor(nowMs / 6_000)];

  expect(await waitFor({ arrivalsMs, repeatsAt: replay })).toMatchObject({ outcome: "arrived" });
  expect(await waitFor({ arrivalsMs, repeatsAt: () => [0] })).toMatchObject({ outcome: "stopped" });
});

test("a lease extends the bound, and the wait for duplicates", async () => {
  expect(await waitFor({ arrivalsMs: [50_000], leaseMs: 30_000 })).toMatchObject({
    outcome: "arrived",
    bound_ms: 60_000,
  });
  expect((await waitFor({ arrivalsMs: [3], leaseMs: 30_000 })).waitedMs).toBeGreaterThanOrEqual(60_000);
});

test("a backlog that hardly shrinks ends the wait without a loss", async () => {
  const arrivalsMs = Array.from({ length: 100 }, (_, index) => 5_000 * (index + 1));

  expect(await waitFor({ arrivalsMs })).toMatchObject({ outcome: "still-arriving" });
});

test("under at most once, a missing effect is not awaited for the whole bound", async () => {
  expect((await waitFor({ arrivalsMs: [Infinity], delivery: "at-most-once" })).waitedMs).toBeLessThan(10_000);
});

test("an application that promises at most once has stopped if none of its last ids has an effect", async () => {
  const stopped = await waitFor({ arrivalsMs: [0, Infinity, Infinity, Infinity], delivery: "at-most-once" });
  const working = await waitFor({ arrivalsMs: [Infinity, Infinity, Infinity, 0], delivery: "at-most-once" });

  expect(stopped.stall).toBe("application");
  expect(working.outcome).toBe("arrived");
});

test.each<readonly [string, Partial<Case>, number]>([
  ["the retry after a lost answer is awaited up to the bound", { trouble: "lose-answer" }, 10],
  ["the retry of a held call that was given up is awaited", { trouble: "hold", isAbandoned: true }, 10],
  ["a held call that got its answer needs no retry", { trouble: "hold" }, 2],
  ["the wait ends with the retry", { trouble: "lose-answer", repeatsAt: (nowMs) => (nowMs > 6_000 ? [0] : []) }, 6],
  ["no retry is awaited if duplicates are allowed", { trouble: "lose-answer", delivery: "at-least-once" }, 2],
  ["no retry is awaited once the client has no work left", { trouble: "lose-answer", settledFromMs: 0 }, 2],
  ["a quiet application is awaited while it says that work is left", { settledFromMs: 7_000 }, 7],
])("%s", async (_, fields, seconds) => {
  const { outcome, waitedMs } = await waitFor({ arrivalsMs: [0], ...fields });

  expect({ outcome, seconds: Math.floor(waitedMs / 1000) }).toEqual({ outcome: "arrived", seconds });
});

test("a missing effect is not awaited once the client has no work left", async () => {
  expect(await waitFor({ arrivalsMs: [Infinity], settledFromMs: 0 })).toMatchObject({ outcome: "no-work-left" });
});

test("work that never ends is a stall, even if no effect is missing", async () => {
  expect(await waitFor({ arrivalsMs: [0], settledFromMs: Infinity })).toMatchObject({ stall: "work" });
});
