// Flags and plan files can give the number of threads per node, within the same limits.
import { expect, test } from "vitest";
import { parseKnob } from "./run-flags.js";
import { resolveKnobs } from "./resolve-plan.js";

const resolved = (given: number | string | undefined, nodes = 5) =>
  resolveKnobs({ flags: { nodes, ...(given === undefined ? {} : { concurrency: given }) }, file: null });

test("3n means three per node and is the default; a plain number stays", () => {
  expect(resolved(parseKnob("concurrency", "2n", "--concurrency")).values.concurrency).toBe(10);
  expect(resolved(parseKnob("concurrency", "3n", "plan: concurrency"), 7).values.concurrency).toBe(21);
  expect(resolved(parseKnob("concurrency", "8", "--concurrency")).values.concurrency).toBe(8);
  expect(resolved(undefined).values.concurrency).toBe(15);
  expect(resolved("2n").provenance["concurrency"]).toEqual({ value: 10, from: "flag" });
});

test("other knobs refuse values per node, and limits still apply", () => {
  expect(() => parseKnob("keys", "3n", "--keys")).toThrow('--keys: "3n" is not a whole number');
  expect(() => parseKnob("concurrency", "0n", "--concurrency")).toThrow("not a whole number");
  expect(() => resolved("900n")).toThrow("--concurrency 900n: 4500 is outside 1 … 1000");
});
