import { expect, test } from "vitest";
import { nodeNames, type Cluster, type InterceptorEvent, type Interceptors } from "../../../cluster/index.js";
import { n1 } from "../../testing/fake-executor.js";
import { PointCoverage, type Occasion } from "./coverage.js";
import { PointMemory } from "./memory.js";
import type { PointSpec } from "./wait-at-point.js";
import { failureModeName, failureModes } from "./failure-modes.js";

function coverageOf(
  seen: Partial<Record<Occasion, readonly string[]>>,
  tiers: Record<string, string> = {},
  earlier: readonly string[] = [],
  { isFirstLife = false, nodeCount = 3 } = {},
) {
  let tell: (event: InterceptorEvent) => void = () => undefined;
  const listen: Interceptors["listen"] = (listener) => {
    tell = listener;
    return () => undefined;
  };
  const onEvent: Cluster["onEvent"] = (listener) => {
    if (!isFirstLife) listener({ type: "started", node: n1, pid: 2, incarnation: "2" });
  };
  const coverage = new PointCoverage(
    { interceptors: { listen } as Interceptors, nodes: nodeNames(nodeCount), onEvent },
    new PointMemory(new Map(earlier.map((entry) => [entry, 1]))),
    tiers,
  );
  for (const [occasion, points = []] of Object.entries(seen)) {
    coverage.enter(n1, occasion as Occasion);
    for (const point of [...points, ...points, ...points]) tell({ type: "seen", node: n1, point });
  }
  const choose = (occasion: Occasion, count: number, pattern?: string) =>
    Array.from({ length: count }, () => {
      const during = occasion === "start" ? { starting: true } : { operation: occasion.split(" ")[1] };
      const spec = { how: "hang", ...during, ...(pattern !== undefined && { point: pattern }) } as const;
      const point = coverage.choose(spec);
      coverage.injected(spec, point);
      return point;
    });
  return { coverage, choose };
}

test("a point is awaited only on an occasion on which it came", () => {
  const { choose } = coverageOf({
    start: ["create lock"],
    serving: ["write wal"],
    "operation compact": ["write wal", "rename db"],
  });
  expect(choose("serving", 2)).toEqual(["write wal", "write wal"]);
  expect(choose("operation compact", 2)).toEqual(["rename db", "rename db"]);
  expect(choose("start", 2)).toEqual(["create lock", "create lock"]);
});

test("in a start, the first call on the file that holds the data comes first", () => {
  const { choose } = coverageOf({ serving: ["write wal"], start: ["create pid", "create wal", "write wal"] });
  expect(choose("start", 3)).toEqual(["create wal", "create pid", "write wal"]);
});

test("a point that twice did not come loses its next turns", () => {
  const { coverage, choose } = coverageOf({ serving: ["write rare", "write wal"] });
  coverage.missed("write rare", "serving");
  coverage.missed("write rare", "serving");
  expect(choose("serving", 4)).toEqual(["write wal", "write wal", "write wal", "write rare"]);
});

test("only * is special in a pattern, and only a pattern chooses a log line", () => {
  const { choose } = coverageOf({ serving: ["log saved", "write a-wal", "write a.wal"] });
  expect(choose("serving", 1, "* a.wal")).toEqual(["write a.wal"]);
  expect(choose("serving", 1, "log *")).toEqual(["log saved"]);
  expect(choose("serving", 1, "sync *")).toEqual([null]);
  expect(choose("serving", 6)).not.toContain("log saved");
});

test("a node waits only at the points of its own tier, and a tier without any gets no plain fault", () => {
  const { coverage } = coverageOf({ serving: ["write names"] }, { n1: "filer", n2: "gateway" });
  const choose = (tier: string) => coverage.choose({ how: "hang" }, tier);
  expect([choose("filer"), choose("gateway")]).toEqual(["write names", null]);
  expect(coverage.choose({ how: "hang", starting: true }, "filer")).toBeNull();
  const untried = (tier: string) => coverage.memory.awaited({ how: "hang" }, tier).untried;
  expect([untried("filer"), untried("gateway")]).toEqual([["write names"], []]);
  const fault = { kind: "crash-point", how: "hang" } as const;
  const hasNoCrashPoint = (node: string, more = {}) =>
    coverage.hasNoCrashPoint({ ...fault, target: { by: "name", nodes: [node] }, ...more });
  expect([hasNoCrashPoint("n2"), hasNoCrashPoint("n1")]).toEqual([true, false]);
  for (const more of [{ starting: true }, { power_cut: true }]) expect(hasNoCrashPoint("n2", more)).toBe(false);
});

const serving = ["rename db", "write db", "sync db", "write wal", "write wal", "sync wal", "sync wal"];
/** Each way with each point of a kind that it takes. */
const pairCount = failureModes.reduce((sum, { point }) => sum + (point === undefined ? 5 : 2), 0);

/** Injects so many faults of any way, and returns each way with its point. */
function injectAny(coverage: PointCoverage, count: number, given: Omit<PointSpec, "how"> = { power_cut: true }) {
  return Array.from({ length: count }, () => {
    const spec = coverage.chooseFailureMode(given);
    const point = coverage.choose(spec);
    coverage.injected(spec, point);
    return `${failureModeName(spec)}: ${point}`;
  });
}

test("each point gets each way before any is repeated, and errors and cuts begin at the busiest calls", () => {
  const { coverage } = coverageOf({ serving });
  const pairs = injectAny(coverage, pairCount);
  expect(new Set(pairs).size).toBe(pairCount);
  expect(pairs.slice(0, 2)).toEqual(["hold drop: sync wal", "hang zero: sync wal"]);
  expect(pairs.find((pair) => pair.startsWith("EIO 20:"))).toBe("EIO 20: write wal");
  expect(new Set(injectAny(coverage, pairCount).map((pair) => pair.split(":")[0])).size).toBe(failureModes.length);
});

test("the runs of a hunt go on where the earlier ones have stopped", () => {
  const earlier: string[] = [];
  const pairs: string[] = [];
  while (pairs.length < pairCount) {
    const { coverage } = coverageOf({ serving }, {}, earlier);
    pairs.push(...injectAny(coverage, Math.min(4, pairCount - pairs.length)));
    earlier.push(...coverage.memory.states);
  }
  expect(new Set(pairs).size).toBe(pairCount);
});

test("any way keeps to the fault's point, and cuts no power unless the fault allows it", () => {
  const pairs = injectAny(coverageOf({ serving }).coverage, 30, { point: "sync *" });
  expect(pairs.join()).not.toMatch(/drop|zero|tear|short|write|rename/);
});

test("a node that never syncs, or that shows no point at all, still loses its power", () => {
  expect(injectAny(coverageOf({ serving: ["write wal"] }).coverage, 1)).toEqual(["hang drop: write wal"]);
  expect(injectAny(coverageOf({}).coverage, 1)).toEqual(["hang drop: null"]);
});

test("a crash waits for an untried rename before the calls that lead up to it", () => {
  expect(coverageOf({ serving }).coverage.memory.awaited({ how: "hang" }).untried).toEqual(["rename db"]);
});

test("a node that has never been restarted meets a disk that fills up", () => {
  expect(injectAny(coverageOf({ serving }, {}, [], { isFirstLife: true }).coverage, 1)).toEqual([
    "short-ENOSPC 20: write wal",
  ]);
});

test("after a find at a higher speed, the next run waits for the same point again", () => {
  const { coverage } = coverageOf({ serving: ["rename db"] });
  coverage.injected({ how: "hang" }, "rename db");

  const awaitedAfter = (hasFindAtSpeed: boolean) => {
    const next = coverageOf({}, {}, coverage.memory.forLaterRuns({ hasFindAtSpeed }));
    return next.coverage.memory.awaited({ how: "hang" }).untried;
  };

  expect([false, true].map(awaitedAfter)).toEqual([[], ["rename db"]]);
});

test("a single node is killed at its untried renames before it loses power", () => {
  const modeOn = (nodeCount: number) =>
    failureModeName(coverageOf({ serving }, {}, [], { nodeCount }).coverage.chooseFailureMode({ power_cut: true }));

  expect([1, 3].map(modeOn)).toEqual(["hang", "hold drop"]);
});
