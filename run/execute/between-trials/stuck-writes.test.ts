// Lets a load write four keys in turn, on a clock that moves only during a wait. The system serves at 1 s.
import { expect, test } from "vitest";
import { History } from "../../../history/index.js";
import type { CheckContext } from "./check.js";
import { stuckWritesCheck } from "./stuck-writes.js";

const boundMs = 4_000;
const dueMs = 2_000;

/**
 * Returns the check's outcome, and how long it has postponed the next trial. With `shortTrials`, so many trials follow each
 * other from 1 s on, and leave the load time for one write of each key. A restart follows the last of them.
 */
async function beforeLaterTrial(fails: (key: string, nowMs: number, isRestarted: boolean) => boolean, shortTrials = 0) {
  const { signal } = new AbortController();
  const history = new History();
  let nowMs = 0;
  let isRestarted = false;

  async function delay(ms: number): Promise<void> {
    for (const untilMs = nowMs + ms; nowMs < untilMs; nowMs += 10) {
      const key = `k${(nowMs / 10) % 4}`;
      const common = { process: 0, function: "put", key, time: nowMs * 1e6 };
      history.append({ ...common, type: "invoke", thread: 0, node: "n1", input: nowMs, phase: "load" });
      if (fails(key, nowMs, isRestarted)) history.append({ ...common, type: "fail", output: null, error: "locked" });
      else history.append({ ...common, type: "ok", output: null });
    }
  }

  const hooks = stuckWritesCheck({
    plan: { recovery_bound_ms: boundMs, operation_timeout_ms: 1_000 },
    system: { groupOfKey: () => 0 },
    history,
    runtime: { nowMs: () => nowMs, delay },
    recording: { nowNs: () => nowMs * 1e6 },
    watch: { groups: () => [] },
    writes: {},
    resumeSweep: () => undefined,
    requestBurst: () => undefined,
  } as unknown as CheckContext);

  await delay(1_000);
  for (let trial = 0; trial < shortTrials; trial++) {
    await hooks?.whenServed?.(signal);
    await delay(40);
    const outage = await hooks?.beforeLaterTrial?.(signal);
    if (outage !== undefined) return { outage, waitedMs: nowMs - dueMs };
  }

  isRestarted = shortTrials > 0;
  await hooks?.whenServed?.(signal);
  await delay(dueMs - nowMs);
  const outage = await hooks?.beforeLaterTrial?.(signal);
  return { outage, waitedMs: nowMs - dueMs };
}

test("a key that accepts no write for the bound is an outage", async () => {
  const { outage } = await beforeLaterTrial((key, nowMs) => key === "k3" && nowMs > 500);

  expect(outage).toEqual({ notWriting: [{ group: 0, key: "k3" }] });
});

test("the failures of a key add up over short trials, although a later one would free it", async () => {
  const { outage } = await beforeLaterTrial(
    (key, nowMs, isRestarted) => key === "k3" && nowMs > 1_000 && !isRestarted,
    10,
  );

  expect(outage).toEqual({ notWriting: [{ group: 0, key: "k3" }] });
});

test("a key that is freed within the bound only postpones the next trial", async () => {
  const outcome = await beforeLaterTrial((key, nowMs) => key === "k3" && nowMs > 500 && nowMs < 4_000);

  expect(outcome).toEqual({ outage: undefined, waitedMs: 2_050 });
});

test.for<[string, (key: string, nowMs: number) => boolean]>([
  ["a healthy system", () => false],
  ["a few failures", (_, nowMs) => nowMs >= dueMs - 40],
  ["a system in which most writes conflict", (_, nowMs) => nowMs % 30 !== 0],
  ["a key that has never accepted a write", (key) => key === "k3"],
])("the next trial does not wait for %s", async ([, fails]) => {
  expect(await beforeLaterTrial(fails)).toEqual({ outage: undefined, waitedMs: 0 });
});
