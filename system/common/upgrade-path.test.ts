import { expect, test } from "vitest";
import { warningOfStep } from "./upgrade-path.js";

const path = { lines: ["2.9", "2.10", "2.12"], minVersionBefore: { "2.12": "2.10.11" }, source: "its guide" };
const step = (from: string, to: string) => warningOfStep("it", path, from, to);

test("a patch and a step to the next line pass without a warning", () => {
  expect([step("2.9.9", "2.9.10"), step("2.9.1", "2.10.0"), step("2.10.11", "2.12.0")].join("")).toBe("");
});

test("a skipped line and a downgrade are refused", () => {
  expect(() => step("2.9.1", "2.12.0")).toThrow("from 2.9 straight to 2.12");
  expect(() => step("2.10.0", "2.9.1")).toThrow("downgrade");
});

test("too old a patch and an unknown line get a warning", () => {
  expect(step("2.10.9", "2.12.0")).toContain("advises 2.10.11 or later");
  expect(step("2.12.0", "2.13.0")).toContain("does not know");
});
