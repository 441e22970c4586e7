// Unit tests cannot race a clock.
import { connect, createServer } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { expect, test, vi } from "vitest";
import { inVirtualTime } from "./clock.js";

test("no clock moves and no timer fires while real time passes", async () => {
  const readClocks = () => [Date.now(), performance.now(), process.hrtime.bigint()];
  const before = readClocks();
  const fired = vi.fn<() => void>();
  const signal = AbortSignal.timeout(1);
  setTimeout(fired, 1);
  void delay(1).then(fired);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  for (let turn = 0; turn < 2; turn++) await new Promise(setImmediate);
  expect([readClocks(), fired.mock.calls.length, signal.aborted]).toEqual([before, 0, false]);
  await vi.advanceTimersByTimeAsync(1);
  expect([fired.mock.calls.length, signal.aborted]).toEqual([2, true]);
});

test("a day of virtual time passes at once", async () => {
  await inVirtualTime(delay(86_400_000));
  expect(performance.now()).toBe(86_400_000);
});

test("sockets and threads are refused, with the kind of test that may use them", () => {
  for (const use of [() => createServer().listen(0), () => connect(1), () => new Worker("", { eval: true })])
    expect(use).toThrow("name its file NAME.local.test.ts");
});
