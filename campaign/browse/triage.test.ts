// Shows what triage calls a violation that was seen with this build, with earlier ones, or with
// both, and that it compares only what can be compared; and that it finds the runs in a results folder
// wherever they are, but not canary runs.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import type { Plan } from "../../run/index.js";
import { triage, triagedRun, type TriagedRun } from "./triage.js";
import { ResultsIndex } from "./results-index.js";

let moments = 0;
function run(build: string, fingerprints: readonly string[], more: Partial<TriagedRun> = {}): TriagedRun {
  moments += 1;
  const stamp = `2026-${String(moments).padStart(6, "0")}`;
  const violations = fingerprints.map((fingerprint) => ({ fingerprint, message: `${fingerprint} at ${stamp}` }));
  return { path: stamp, stamp, subject: "store", build, kind: "register", operations: 100, violations, ...more };
}
const times = (count: number, one: () => TriagedRun): readonly TriagedRun[] => Array.from({ length: count }, one);

const states = (runs: readonly TriagedRun[]) => triage(runs).map(({ fingerprint, state }) => `${fingerprint} ${state}`);

describe("a violation is", () => {
  test("new when only this build shows it", () => {
    expect(states([run("a", []), run("b", ["x"])])).toEqual(["x new"]);
  });

  test("ongoing when an earlier build showed it, too", () => {
    expect(states([run("a", ["x"]), run("b", []), run("b", ["x"])])).toEqual(["x ongoing"]);
  });

  test("resolved when this build had so many clean runs that one would have reproduced it, and rare before", () => {
    const half = [run("a", ["x"]), run("a", [])];
    expect(states([...half, ...times(4, () => run("b", []))])).toEqual(["x rare"]);
    expect(states([...half, ...times(5, () => run("b", []))])).toEqual(["x resolved"]);
  });

  test("not resolved by runs that could not have reproduced it", () => {
    const shown = run("a", ["x"]);
    const others = times(50, () => run("b", [], { kind: "set" }));
    expect(states([shown, ...others])).toEqual(["x rare"]);
    expect(states([shown, ...times(50, () => run("c", [], { subject: "other" }))])).toEqual(["x new"]);
  });
});

test("a valid run with another setting says nothing about a violation", () => {
  const subjectWith = (settings: string) => {
    const plan = { system: "compose", compose: "compose.yml", on: "compose", settings, workload: {}, nemesis: {} };
    return triagedRun("run", plan as Plan, { violations: [], counts: {} } as unknown as Verdict)?.subject;
  };
  expect(["READS=stale", "READS=fresh"].map(subjectWith)).toEqual([
    "compose.yml (READS=stale)",
    "compose.yml (READS=fresh)",
  ]);
});

test("a group has its count, first time and cheapest run; new groups come first", () => {
  const runs = [
    run("a", ["x"], { operations: 900 }),
    run("a", ["x", "x"], { operations: 30 }),
    run("b", ["x"]),
    run("b", ["y"]),
  ];
  const [first, second] = triage(runs.toReversed());
  expect(first).toMatchObject({ fingerprint: "y", state: "new", count: 1 });
  expect(second).toMatchObject({ fingerprint: "x", count: 3, first: runs[0]?.stamp, last: runs[2]?.stamp });
  expect(second?.cheapest).toEqual({ path: runs[1]?.path, operations: 30, message: `x at ${runs[1]?.stamp ?? ""}` });
  expect([second?.now, second?.before]).toEqual([
    { runs: 2, shown: 1 },
    { runs: 2, shown: 2 },
  ]);
});

const store = mkdtempSync(join(tmpdir(), "minos-triage-"));
afterAll(() => rmSync(store, { recursive: true }));

test("runs are found anywhere in a results folder, once each, without those of the canary", async () => {
  const keep = (path: string, canary: string | null, system = "store"): void => {
    mkdirSync(join(store, path), { recursive: true });
    const plan = {
      system,
      settings: "bug=M14",
      build: "b",
      on: "local",
      workload: { name: "set", options: {} },
      nemesis: { name: "none", options: {}, faults: [] },
      version: 2,
      name: "set",
      nodes: 3,
      seed: 1,
      time_limit_ms: 1,
      replication: 3,
      rate_per_s: 1,
      concurrency: 3,
      keys: 1,
      operation_timeout_ms: 500,
      recovery_bound_ms: 500,
      requirements: {},
      checker: { time_ms: 1, memory_mb: 1 },
    };
    writeFileSync(join(store, path, "plan.json"), JSON.stringify({ ...plan, canary: canary ?? undefined }));
    const violations = [{ fingerprint: "f", message: "s", class: "crash", operations: [] }];
    const lists = { violations, unknown: [], warnings: [], checkers: [], strength: [], limitations: [] };
    writeFileSync(
      join(store, path, "verdict.json"),
      JSON.stringify({
        version: 3,
        valid: false,
        summary: "",
        ...lists,
        counts: { operations: 7, ok: 7, fail: 0, info: 0 },
      }),
    );
  };
  keep("set/20261123T1", null);
  keep("campaigns/nightly/20261123T2/run-0001/20261123T3", null);
  keep("campaigns/nightly/20261123T2/canary-late-put/20261123T4", "late-put");
  mkdirSync(join(store, "set", "20261123T5"));
  symlinkSync("set/20261123T1", join(store, "latest"));
  keep("far/20261123T6", null, "/home/user/minos/examples/own-system/system.js");
  keep("near/20261123T7", null, "own-system/system.js");
  const { runs } = await new ResultsIndex(store).forTriage();
  expect(runs.map(({ stamp }) => stamp).toSorted()).toEqual([1, 3, 6, 7].map((at) => `20261123T${at}`));
  const own = runs.filter(({ stamp }) => stamp > "20261123T5").map(({ subject }) => subject);
  expect(own).toEqual(["own-system/system.js (bug=M14)", "own-system/system.js (bug=M14)"]);
  expect(runs.find(({ stamp }) => stamp === "20261123T1")).toMatchObject({
    subject: "store with M14",
    kind: "set none local",
    operations: 7,
    build: "b",
  });
});
