// A violation ends the load, also if the faults are over and the system has settled before it.
import { expect, test } from "vitest";
import { eventually } from "../test/testing/clock.js";
import { performPhases, type PhasesOptions } from "./phases.js";

/** Starts the phases of a run without faults. Its load ends only when it is told to. */
function start(noMoreFaults: AbortSignal) {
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
    recorder: { subscribe: () => () => undefined },
    record: () => undefined,
    loop: { drive },
    run: { load: { droppedArrivals: () => 0 }, finalReads: () => ({}) },
    nemesis: { run: () => Promise.resolve(), finalHeal: () => Promise.resolve({ healed: true }) },
    nowNs: () => 0,
    pause: () => Promise.resolve(),
    noMoreFaults,
    noMoreLoad: never,
    isBrokenOff: () => false,
    interrupted: never,
    failed: () => undefined,
    healed: () => new Set(),
    loadOver: () => undefined,
  } as unknown as PhasesOptions);
  return { load, done };
}

test.each(["before", "after"])("a violation %s the system has settled ends the load", async (when) => {
  const violation = new AbortController();
  if (when === "before") violation.abort();
  const { load, done } = start(violation.signal);
  await eventually(() => load.keepGoing?.() === false);
  expect(load.signal?.aborted).toBe(when === "before");
  violation.abort();
  expect(load.signal?.aborted).toBe(true);
  expect(await done).toEqual({ groups: [], caughtUp: true });
});
