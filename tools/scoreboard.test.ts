// Tests the scoreboard's seeds, rows, pass criteria and --resume.
import { expect, test } from "vitest";
import { mutants } from "../system/store/mutants/index.js";
import {
  cellsOf,
  detectedBy,
  firstSeedOf,
  isAsExpected,
  keptRows,
  rowOf,
  tableHead,
  type Conditions,
  type Find,
  type Hunted,
} from "./scoreboard.js";

const bug = { id: "M99", kind: "must", title: "a bug" } as const;
const nothing = null;
const conditions: Conditions = {
  seed: 1,
  hunts: 3,
  must_limit_s: 60,
  should_limit_s: 300,
  control_seeds: 2000,
  run_s: 10,
  rate_per_s: 50,
  shrink_s: 30,
  threads: 2,
  build: "b",
};

function find(seed: number, more: Partial<Find> = {}): Find {
  return { seed, checkers: ["linearizability"], classes: ["stale read"], invariants: [], ...more };
}

function hunted(processorMs: number, ...violated: readonly Find[]): Hunted {
  return { runs: 10, unknown: 1, threw: 0, processorMs, violated };
}

test("no two hunts of the catalog share a seed, even at the end of the seeds", () => {
  for (const seed of [0, 2 ** 32 - 1]) {
    const firsts = [...mutants.keys()].flatMap((_, place) =>
      [0, 1, 2, 3, 4, 99].map((at) => firstSeedOf(seed, place, at)),
    );
    const sorted = firsts.toSorted((one, other) => one - other);
    const gaps = sorted.slice(1).map((first, at) => first - (sorted[at] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(100_000 - 1);
  }
  expect(() => firstSeedOf(0, 0, 400)).toThrow(RangeError);
  expect(() => firstSeedOf(0, 100, 0)).toThrow(RangeError);
});

test("core-seconds count successful hunts, runs count all, and each hunt has at most one find", () => {
  const row = rowOf(bug, [hunted(1000, find(1), find(2)), hunted(60_000), hunted(3000, find(3))], nothing);
  expect(row).toMatchObject({ hunts: 3, found: 2, runs: 30, unknown: 3, core_seconds: { median: 1, p90: 3 } });
  expect(row.classes).toEqual({ "stale read": 2 });
  expect(row.first_find).toEqual({ seed: 1, by: ["linearizability"], classes: ["stale read"] });
  expect(isAsExpected(row)).toBe(false);
  expect(isAsExpected(rowOf(bug, [hunted(1000, find(1))], nothing))).toBe(true);
  expect(isAsExpected(rowOf(bug, [], nothing))).toBe(false);
});

test("invariants are listed by name, the most frequent first", () => {
  const broken = { checkers: ["invariants"], invariants: ["claims are durable"] };
  expect(detectedBy(broken)).toEqual(["invariant: claims are durable"]);
  const row = rowOf(bug, [hunted(1, find(1)), hunted(1, find(2, broken)), hunted(1, find(3, broken))], nothing);
  expect(Object.entries(row.by)).toEqual([
    ["invariant: claims are durable", 2],
    ["linearizability", 1],
  ]);
});

test("a control counts every run with a violation, and passes only when there were runs and none crashed", () => {
  const control = { ...bug, kind: "control" } as const;
  expect(isAsExpected(rowOf(control, [hunted(1)], nothing))).toBe(true);
  expect(rowOf(control, [hunted(1, find(1), find(2))], nothing)).toMatchObject({ found: 2 });
  expect(isAsExpected(rowOf(control, [hunted(1, find(1))], nothing))).toBe(false);
  expect(isAsExpected({ ...rowOf(control, [hunted(1)], nothing), threw: 1 })).toBe(false);
  expect(isAsExpected({ ...rowOf(control, [hunted(1)], nothing), runs: 0 })).toBe(false);
});

test("a line of the table has a cell for each heading, and says what was shrunk", () => {
  const shrunk = {
    from: { operations: 600, faults: 25, nodes: 5 },
    to: { operations: 4, faults: 1, nodes: 3 },
    seconds: 9,
    core_seconds: 8.04,
  };
  const cells = cellsOf(rowOf(bug, [hunted(1500, find(1))], shrunk));
  expect(cells).toHaveLength(tableHead.length);
  expect(cells.slice(2)).toEqual([
    "1/1",
    "1.5",
    "1.5",
    "linearizability 1",
    "stale read 1",
    "600, 25, 5 → 4, 1, 3",
    "8.0",
  ]);
  expect(cellsOf(rowOf(bug, [hunted(1)], nothing))).toHaveLength(tableHead.length);
});

test("--resume takes each bug's latest complete row with the same conditions", () => {
  const row = rowOf(bug, [hunted(1, find(1))], nothing);
  const line = (kept: unknown): string => `${JSON.stringify(kept)}\n`;
  const text =
    line({ conditions, row: { ...row, found: 0 } }) +
    line({ conditions, row }) +
    line({ conditions: { ...conditions, seed: 2 }, row: { ...row, id: "M98" } }) +
    line({ conditions: { ...conditions, build: "c" }, row: { ...row, id: "M97" } }) +
    line({ conditions, row: { ...row, id: "M96" } }).slice(0, 60);
  expect([...keptRows(text, conditions)]).toEqual([["M99", row]]);
  expect(keptRows("", conditions).size).toBe(0);
});
