// Shows that marks identify a run and a node, survive an empty environment, and cover descendants.
import { type ProcessFacts } from "../index.js";
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import {
  limitOf,
  markedCommand,
  markedEnvironment,
  markOf,
  markOfEnvironment,
  markOfLimit,
  withDescendants,
} from "./marks.js";

const tokens = ["0".repeat(24), "f".repeat(24), "0123456789abcdef01234567"];

test("the limit and the environment identify the run and the node", () => {
  for (const token of tokens)
    for (const node of [0, 1, 255, 4095]) {
      const mark = markOf(token, node);
      expect(markOfLimit(limitOf(mark) * 1024n)).toEqual(mark);
      const environment = Object.entries(markedEnvironment(token, node)).map(([name, value]) => `${name}=${value}`);
      expect(markOfEnvironment(["A=1", ...environment])).toEqual(mark);
    }
});

test("usual limits and environments are not marks", () => {
  for (const limit of [null, 0n, 8_388_608n, 2n ** 40n, 2n ** 62n - 1n, 2n ** 63n, 2n ** 64n - 1n])
    expect(markOfLimit(limit)).toBeNull();
  expect(markOfEnvironment(["PATH=/bin", "MINOS_NODE=1"])).toBeNull();
});

test("a program that is started with an empty environment by a marked one still bears the limit", () => {
  const mark = markOf(tokens[2] ?? "", 3);
  const [file, args] = markedCommand(mark, ["env", "-i", "/bin/cat", "/proc/self/limits"]);
  const limits = execFileSync(file, args, { encoding: "utf8" });
  expect(limits).toMatch(new RegExp(`^Max resident set +${limitOf(mark) * 1024n} `, "m"));
});

test("exactly the descendants of a process are found", () => {
  const facts = (pid: number, parent: number): ProcessFacts => ({
    pid,
    parent,
    state: "running",
    startTime: "1",
    cpuTimeMs: 0,
    residentBytes: 0,
  });
  const all = [facts(9, 7), facts(7, 5), facts(5, 1), facts(6, 1), facts(8, 6)];
  expect(withDescendants(all, ({ pid }) => pid === 5).map(({ pid }) => pid)).toEqual([9, 7, 5]);
});
