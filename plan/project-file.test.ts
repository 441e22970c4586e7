// Which stored plans may run their code without --allow-code, in a project with a minos.yaml.
import { mkdirSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { temporaryFolder } from "../test/testing/minos.js";
import { assertNoCode, commandOnFile } from "./foreign-plan.js";

const own = { system: "./system.mjs", client: "python3 client.py" };

beforeEach(() => {
  const before = process.cwd();
  process.chdir(temporaryFolder());
  writeFileSync("minos.yaml", JSON.stringify(own));
  for (const folder of ["results/run", "download"]) mkdirSync(folder, { recursive: true });
  return () => process.chdir(before);
});

test("the code that minos.yaml names needs no --allow-code, also under its absolute path", () => {
  const stored = { ...own, system: resolve(own.system) };

  expect(() => assertNoCode(stored, "download")).not.toThrow();
  expect(commandOnFile("minos shrink", "download", stored)).toBe("minos shrink download");
});

test.each([
  ["another client", { client: "python3 other.py" }],
  ["another module", { system: "./other.mjs" }],
  ["a further module", { workload: "./workload.mjs" }],
  ["a further consent", { allow: "privileged" }],
])("a run with %s needs --allow-code, even in the results folder", (_, changed) => {
  expect(() => assertNoCode({ ...own, ...changed }, "results/run")).toThrow("would run code with your rights");
});

test("other settings need --allow-code only outside of the results folder", () => {
  const variant = { ...own, settings: "CACHE=on" };

  expect(commandOnFile("minos shrink", "results/run", variant)).toBe("minos shrink results/run");
  expect(commandOnFile("minos shrink", "download", variant)).toBe("minos shrink download --allow-code");
});

test("a minos.yaml that cannot be read allows nothing", () => {
  writeFileSync("minos.yaml", "{");

  expect(() => assertNoCode(own, "results/run")).toThrow("would run code with your rights");
});
