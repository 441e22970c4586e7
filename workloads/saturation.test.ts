// The arrivals of `--rate max`.
import { expect, test } from "vitest";
import { Saturation } from "./arrivals.js";

test("each free thread is due at once, except in a phase of rate 0", () => {
  const arrivals = new Saturation((atMs) => ({
    factor: atMs < 10 || atMs >= 20 ? 0.5 : 0,
    untilMs: atMs < 10 ? 10 : 20,
  }));
  const at = (nowMs: number, free = [1, 2]) => (arrivals.advance(nowMs), [arrivals.take(free), arrivals.nextMs]);
  expect(at(3)).toEqual([{ intendedMs: 3, threads: [1, 2] }, null]);
  expect(at(4, [])).toEqual([null, null]);
  expect(at(12)).toEqual([null, 20]);
  expect(at(20)).toEqual([{ intendedMs: 20, threads: [1, 2] }, null]);
});

test("a burst shares its time, also if its threads become free one by one", () => {
  const arrivals = new Saturation(null, 2);
  const dueAt = (nowMs: number) => (arrivals.advance(nowMs), arrivals.take([0])?.intendedMs);
  expect([dueAt(1), dueAt(2), dueAt(3)]).toEqual([1, 1, 3]);
  arrivals.completed();
  expect([dueAt(4), dueAt(5)]).toEqual([3, 5]);
});
