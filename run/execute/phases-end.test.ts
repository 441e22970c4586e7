// How the phases end: after a violation, and with nodes whose files were damaged.
import { expect, test } from "vitest";
import { History } from "../../history/index.js";
import { eventually } from "../../test/testing/clock.js";
import { performPhases, type PhasesOptions } from "./phases.js";
import { Recording } from "./recording.js";

/** Starts the phases of a run without faults. Its load ends only when it is told to. */
function start(recording: Recording, more: object = {}) {
  const load: { signal?: AbortSignal; keepGoing?: () => boolean } = {};
  const drive: PhasesOptions["loop"]["drive"] = (_, signal, keepGoing) => {
    // Only the load has `keepGoing`; the final reads end at once.
    if (keepGoing === undefined) return Promise.resolve();
    Object.assign(load, { signal, keepGoing });
    return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
  };
  const never = new AbortController().signal;
  const done = performPhases({
    plan: { recovery_bound_ms: 1_000 },
    system: { timing: {}, groupOfKey: () => 0 },
    nodes: ["n1"],
    groups: () => [],
    statusOf: () => null,
    recorder: { subscribe: () => () => undefined, history: new History() },
    recording,
    loop: { drive, reconnect: () => undefined },
    run: { load: { droppedArrivals: () => 0 }, finalReads: () => ({}) },
    nemesis: { run: () => Promise.resolve(), finalHeal: () => Promise.resolve({ healed: true }) },
    nowNs: () => 0,
    runtime: { delay: () => Promise.resolve() },
    interrupted: never,
    healed: () => new Set(),
    ...more,
  } as unknown as PhasesOptions);
  return { load, done };
}

test.each(["before", "after"])("a violation %s the system has settled ends the load", async (when) => {
  const recording = new Recording(() => undefined);
  const violate = (): void => recording.cut({ reason: "a violation was seen", cause: "violation" });
  if (when === "before") violate();
  const { load, done } = start(recording);
  await eventually(() => load.keepGoing?.() === false);
  expect(load.signal?.aborted).toBe(when === "before");
  violate();
  expect(load.signal?.aborted).toBe(true);
  expect(await done).toEqual({ groups: [], caughtUp: true });
});

test("only a damaged node may leave a final read unanswered", async () => {
  let listen: (event: object) => void = () => undefined;
  const ends = { n1: "fail", n2: "fail", n3: "ok" };
  const drive = async (_: unknown, __: unknown, keepGoing: unknown): Promise<void> => {
    for (const [node, end] of keepGoing === undefined ? Object.entries(ends) : [])
      for (const type of ["invoke", "fail", "invoke", end]) listen({ type, process: 0, node });
  };
  const subscribe = (listener: typeof listen) => {
    listen = listener;
    return () => undefined;
  };
  const { done } = start(new Recording(() => undefined), {
    plan: { recovery_bound_ms: 0 },
    groups: () => [{ group: 0, members: Object.keys(ends) }],
    recorder: { subscribe, history: new History() },
    loop: { drive, reconnect: () => undefined },
    nemesis: { run: async () => undefined, finalHeal: async () => ({ healed: true, corrupt: ["n2", "n3"] }) },
  });
  expect((await done)?.groups).toEqual([{ group: 0, members: ["n1", "n3"] }]);
});
