// Shows how much of a life is left when the time of the faults is taken off.
import { expect, test } from "vitest";
import { FaultTimes } from "./fault-times.js";

/** Each fault is given by its start and its end. */
function timesOf(...faults: readonly (readonly [number, number])[]): FaultTimes {
  const changes = faults.flatMap(([fromMs, toMs], fault) => [
    { fault, isOn: true, atMs: fromMs },
    { fault, isOn: false, atMs: toMs },
  ]);

  const times = new FaultTimes();
  for (const { fault, isOn, atMs } of changes.toSorted((first, second) => first.atMs - second.atMs))
    if (atMs < Infinity) times.see(fault, isOn, atMs);
  return times;
}

test("faults before and after a life take nothing of it", () => {
  expect(timesOf([0, 1_000], [5_000, 6_000]).heldUpMs(1_000, 5_000)).toBe(0);
});

test("a fault that is still on counts until the end of the process", () => {
  expect(timesOf([1_000, Infinity]).heldUpMs(800, 4_000)).toBe(3_000);
});

test("faults that overlap count once", () => {
  expect(timesOf([1_000, 3_000], [2_000, 4_000]).heldUpMs(0, 4_000)).toBe(3_000);
});

test("a command may wait for its retry after the last fault, for as long as that fault has blocked it", () => {
  const times = timesOf([1_000, 3_000]);

  expect(times.heldUpMs(900, 4_500)).toBe(3_500);
  expect(times.heldUpMs(900, 9_000)).toBe(4_000);
});

test("a worker keeps the time between the faults", () => {
  expect(timesOf([0, 2_000], [2_600, 5_000], [5_600, 8_000]).heldUpMs(0, 8_000)).toBe(8_000 - 1_200);
});
