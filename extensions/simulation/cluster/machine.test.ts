import { expect, test, vi } from "vitest";
import { createRandom } from "../../../common/index.js";
import { Machine } from "./machine.js";

const ask = () => [Date.now(), new Date().getTime(), performance.now(), process.hrtime.bigint(), Math.random()];

test("simulated code gets virtual time and the seed's random numbers", () => {
  const answers = (seed: number) => new Machine({ nowNs: 5e9 }, createRandom(seed, "machine")).run(ask);
  const date = Date.parse("2020-01-01T00:00:05Z");
  expect(answers(1).slice(0, 4)).toEqual([date, date, 5000, 5_000_000_000n]);
  expect(answers(1)).toEqual(answers(1));
  expect(answers(1)).not.toEqual(answers(2));
});

test("other code gets its own clocks, also after an error", () => {
  const date = Date;
  const random = Math.random;
  const machine = new Machine({ nowNs: 0 }, createRandom(1, "machine"));
  expect(() => machine.run(() => JSON.parse("{"))).toThrow(SyntaxError);
  expect([Date, Math.random]).toEqual([date, random]);
  vi.advanceTimersByTime(7);
  expect(performance.now()).toBe(7);
});

test.each([
  [{ how: "jump", offsetMs: -300 }, [-300, -300, -300]],
  [{ how: "drift", msPerS: 100 }, [0, 15, 25]],
  [{ how: "strobe", offsetMs: 300, periodMs: 100 }, [300, 0, 300]],
] as const)("a clock fault moves the date and not the monotonic clock: %j", (trouble, expected) => {
  const queue = { nowNs: 0 };
  const machine = new Machine(queue, createRandom(1, "machine"));
  const aheadMs = () => machine.run(() => Date.now() - performance.now());
  const rightMs = aheadMs();
  machine.setClock(trouble);
  const moved = [0, 150, 250].map((ms) => {
    queue.nowNs = ms * 1e6;
    return aheadMs() - rightMs;
  });
  expect(moved).toEqual(expected);
  machine.setClock(null);
  expect(aheadMs()).toBe(rightMs);
});
