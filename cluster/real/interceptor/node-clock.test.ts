// What a node's clock tells each new interceptor. The interceptor counts in microseconds.
import { expect, test, vi } from "vitest";
import { NodeClock } from "./node-clock.js";

test("after a restart, the monotonic clock keeps its lead, with what it has gained while the node was down", async () => {
  const requests: string[] = [];
  const clock = new NodeClock(true, async (request) => {
    requests.push(request);
    return `${process.hrtime.bigint() / 1000n} 250000 0 node`;
  });
  await clock.set({ how: "rate", rate: 2 });
  vi.advanceTimersByTime(1_000);
  clock.handOver();
  expect(requests).toEqual(["set-clock 0 2000000", "make-clock 1 1250000 1 0", "set-clock 0 2000000"]);
});

test("a wrong time of day outlasts a restart, and one that was set right does not", async () => {
  const requests: string[] = [];
  const clock = new NodeClock(false, async (request) => (requests.push(request), false));
  await clock.set({ how: "jump", offsetMs: -3_000 });
  clock.handOver();
  expect(requests.slice(1)).toEqual(["make-clock 0 0 1 0", "set-clock -3000000 1000000"]);
  await clock.set(null);
  clock.handOver();
  expect(requests.at(-1)).toBe("set-clock 0 1000000");
});

test("after a power cut, the monotonic clock has no lead, which could put it before the new boot", async () => {
  const requests: string[] = [];
  const clock = new NodeClock(true, async (request) => (requests.push(request), false));
  await clock.set({ how: "rate", rate: 0.5 });
  vi.advanceTimersByTime(10_000);

  clock.reboot();
  vi.advanceTimersByTime(1_000);
  clock.handOver();

  expect(requests.slice(1)).toEqual(["make-clock 1 0 1 0", "set-clock 0 500000"]);
});

test("at speed 4, a node starts with the shared clock, and a restart keeps what that has gained meanwhile", () => {
  const requests: string[] = [];
  const clock = new NodeClock(true, async (request) => (requests.push(request), false), { speed: 4, originMs: 7 });

  vi.advanceTimersByTime(1_000);
  clock.handOver();

  expect(requests).toEqual(["make-clock 1 3000000 4 7000", "set-clock 0 4000000"]);
});

test("a fault of the rate comes on top of the speed, and a reading shows only the fault", async () => {
  const requests: string[] = [];
  // After 10 s at the rate 2, the node's clock is 10 s ahead of the machine's, and has run half as fast as the others.
  const ask = async (request: string) => (requests.push(request), "10000000 10000000 0 node");
  const clock = new NodeClock(true, ask, { speed: 4, originMs: 0 });

  await clock.set({ how: "rate", rate: 0.5 });
  const { monotonicAheadMs } = await clock.observe();
  await clock.set(null);

  expect(monotonicAheadMs).toBe(-5_000);
  expect(requests).toEqual(["set-clock 0 2000000", "show-clock", "set-clock 0 4000000"]);
});
