// Flags and plan files can give the number of threads per node, within the same limits.
import { expect, test } from "vitest";
import { parseOption } from "../run/index.js";
import { prepareRun } from "./prepare.js";
import "../system/extension.js";

const prepared = (given: string | undefined, nodes = 6) => {
  const threads = given === undefined ? {} : { concurrency: parseOption("concurrency", given, "--concurrency") };
  return prepareRun({ flags: { on: "local", nemesis: "none", nodes, ...threads }, file: null });
};

test("3n means three per node and is the default; a plain number stays", async () => {
  expect((await prepared("2n")).provenance["concurrency"]).toEqual({ value: 12, from: "flag" });
  expect((await prepared("3n", 9)).plan.concurrency).toBe(27);
  expect((await prepared("8")).plan.concurrency).toBe(8);
  expect((await prepared(undefined)).provenance["concurrency"]).toEqual({ value: 18, from: "derived" });
});

test("other options refuse values per node, and limits still apply", async () => {
  expect(() => parseOption("keys", "3n", "--keys")).toThrow('--keys: "3n" is not a whole number');
  expect(() => parseOption("concurrency", "0n", "--concurrency")).toThrow("not a whole number");
  await expect(prepared("900n")).rejects.toThrow("--concurrency 900n: 5400 is outside 1 … 1000");
});
