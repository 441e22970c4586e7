// Shows that /proc is parsed correctly, for any program name and for a real process.
import { expect, test } from "vitest";
import { parseStat, readProcess } from "./proc.js";

const rest = (state: string) =>
  `${state} 1 7 7 0 -1 4194304 100 0 0 0 150 50 0 0 20 0 11 0 987654 1000000 2000 18446744073709551615 1 1 0`;

test("a name with spaces and parentheses does not shift the fields", () => {
  for (const name of ["node", "a b", ") R 1 (", "((x))"])
    expect(parseStat(`42 (${name}) ${rest("S")}`)).toEqual({
      pid: 42,
      parent: 1,
      threads: 11,
      state: "running",
      startTime: "987654",
      cpuTimeMs: 2000,
      residentBytes: 2000 * 4096,
    });
});

test("stopped and traced are paused, zombie and dead are exited, everything else runs", () => {
  const states = ["T", "t", "Z", "X", "R", "S", "D", "I"].map((state) => parseStat(`1 (x) ${rest(state)}`).state);
  expect(states).toEqual(["paused", "paused", "exited", "exited", "running", "running", "running", "running"]);
});

test("a line that ends too early is an error, never a zero", () => {
  expect(() => parseStat("42 (node) S 1 7")).toThrow(/no field/);
});

test("this process runs and uses memory; an impossible pid gives null", () => {
  const facts = readProcess(process.pid);
  expect(facts).toMatchObject({ pid: process.pid, state: "running" });
  expect(facts?.residentBytes).toBeGreaterThan(1_000_000);
  expect(readProcess(2 ** 30)).toBeNull();
});
