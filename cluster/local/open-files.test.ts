// A run with too few file descriptors is refused before it starts.
import { expect, test } from "vitest";
import { openFilesAllowed, assertEnoughOpenFiles } from "./open-files.js";

const plan = { nodes: 6, concurrency: 18 } as const;

test("a limit below what nodes and clients need is refused, with both numbers", () => {
  expect(() => assertEnoughOpenFiles(plan, 130)).toThrow(
    /only 130 files .* a run of 6 nodes and 18 clients needs 208$/,
  );
  expect(() => assertEnoughOpenFiles({ ...plan, nodes: 3, concurrency: 9 }, 130)).not.toThrow();
  expect(() => assertEnoughOpenFiles(plan, null)).not.toThrow();
});

test("the limit is the kernel's own figure", () => {
  const { userLimits } = process.report.getReport() as { userLimits: { open_files: { soft: number | "unlimited" } } };
  expect(openFilesAllowed() ?? "unlimited").toBe(userLimits.open_files.soft);
});
