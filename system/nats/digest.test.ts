import { expect, test } from "vitest";
import { sampleUpTo } from "./digest.js";

test.each([0, 1, 30, 217, 250, 100_000])("the sample up to %i has each number once, and only existing ones", (last) => {
  const sample = sampleUpTo(last);

  expect(new Set(sample).size).toBe(sample.length);
  expect(sample.filter((sequence) => sequence < 1 || sequence > last)).toEqual([]);
});

test("the sample meets each range of eight recent messages, and each tenth of the whole stream", () => {
  const sample = sampleUpTo(10_000);
  const meets = (from: number, length: number) => sample.some((seq) => seq >= from && seq < from + length);

  for (let from = 9_800; from <= 10_000; from += 1) expect(meets(from, 8)).toBe(true);
  for (let from = 1; from <= 9_000; from += 100) expect(meets(from, 1_000)).toBe(true);
});
