// A run with too few file descriptors is refused before it starts.
import { expect, test } from "vitest";
import { openFilesAllowed, refuseTooFewFiles } from "./open-files.js";

const plan = { on: "local", nodes: 6, concurrency: 18 } as const;

test("a limit below what nodes and clients need is refused, with both numbers", () => {
  expect(() => refuseTooFewFiles(plan, 130)).toThrow(/^130 files .* a run of 6 nodes and 18 clients needs 208$/);
  expect(() => refuseTooFewFiles({ ...plan, nodes: 3, concurrency: 9 }, 130)).not.toThrow();
  expect(() => refuseTooFewFiles({ ...plan, on: "simulation" }, 130)).not.toThrow();
  expect(() => refuseTooFewFiles(plan, null)).not.toThrow();
});

test("the limit is the kernel's own figure; without one nothing is refused", () => {
  const limits =
    "Limit                     Soft Limit           Hard Limit\nMax open files            1024                 4096   files\n";
  expect(openFilesAllowed(() => limits)).toBe(1024);
  expect(openFilesAllowed(() => limits.replace("1024", "unlimited"))).toBeNull();
  const missing = (): never => {
    throw new Error("no such file");
  };
  expect(openFilesAllowed(missing)).toBeNull();
});
