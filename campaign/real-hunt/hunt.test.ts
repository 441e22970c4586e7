// What a hunt on real nodes draws, and how it goes on. No node starts: the tests make up the results.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { SystemFailed } from "../../cluster/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { campaignRunner } from "../many-runs/campaign-runs.js";
import type { Cell } from "../record/header.js";
import { performSession, timeIsUp } from "../record/session.js";
import { confidenceLines } from "../record/summary-text.js";
import { summarise } from "../record/summary.js";
import { Tally } from "../record/tally.js";
import { resultsOfSummary } from "../results/of-runs.js";
import { huntWork, newRecord, newResultsFolder, reopened, resultOf, unknownFor } from "../testing/records.js";
import { workloadsSupportedBy, realHuntOf } from "./choices.js";
import { drawRun } from "./draw.js";
import { failureKeyOf, realHuntRunner } from "./runner.js";

const work = huntWork(null, { words: { on: "local" }, load_words: ["--on", "local"] });
const ofStore = await realHuntOf({ on: "local" });
const sizes = { operations: 9, completed: 9, faults: 9, skipped_faults: 0, simulated_ms: 0 };

function violation(name: string, logLine = ""): RunSummary {
  const violations = [{ class: name, checker: "c", fingerprint: `${name}/c`, message: "why", logLine }];
  return resultOf(1, { violations, directory: "/runs/one", find: failureKeyOf({ violations }) });
}

/** The draws of a hunt whose runs end as `resultFor` says. */
function drawsOf(runs: number, resultFor: (cell: Cell, run: number) => RunSummary): readonly Cell[] {
  const tally = new Tally(newRecord(newResultsFolder(), work).header, null);
  for (let run = 0; run < runs; run += 1) {
    tally.drawn.set(run, { ...drawRun(ofStore, tally, run), time_limit_ms: 20_000 });
    tally.ended(run, resultFor(tally.cellOf(run), run), true);
  }
  return [...tally.drawn.values()];
}

const shareOf = (cells: readonly Cell[], has: (cell: Cell) => boolean): number =>
  cells.filter(has).length / cells.length;
const hasChurn = ({ nemesis }: Cell): boolean => nemesis?.includes("churn") === true;

describe("the choices", () => {
  test("are the workloads that the system's functions allow, without those that bring faults", () => {
    const names = ofStore.choices.map(({ workload }) => workload);
    expect(names).toEqual(expect.arrayContaining(["register", "set", "list-append"]));
    expect(names.filter((name) => ["watch", "bank", "scenario-1"].includes(name ?? ""))).toEqual([]);
  });

  test("require no more than the system claims, by its isolation level or by a default workload of its own", () => {
    const { system, workload } = ofStore.prepared;
    const namesAt = (consistency: string) => {
      const database = { ...system, functions: ["transaction", "transfer", "balances"], defaults: { consistency } };
      return workloadsSupportedBy(database, workload, {}).map(({ name }) => name);
    };
    expect(namesAt("serializable")).toEqual(["list-append", "rw-register", "bank"]);
    expect(namesAt("read-committed")).toEqual(["list-append", "rw-register"]);
    const own = { ...workload, name: "eventual" };
    const module = { ...system, parts: { workloads: [own] } };
    expect(workloadsSupportedBy(module, own, {})).toEqual([own]);
  });

  test("leave out the sizes that would be refused, and keep what the user gives", async () => {
    const { choices, timeLimits } = await realHuntOf({
      on: "local",
      workload: "set",
      nemesis: "explore,churn",
      time_limit_ms: 5_000,
    });
    expect(choices.map(({ size, workload, families }) => [size.nodes, size.replication, workload, families])).toEqual([
      [4, 4, null, []],
      [5, 5, null, []],
      [6, undefined, null, []],
    ]);
    expect(timeLimits).toEqual({ minMs: 5_000, defaultMs: 5_000, maxMs: 5_000 });
  });
});

describe("the draw", () => {
  test("keeps to the weights, and tries each size and family in a short hunt", () => {
    const cells = drawsOf(100, () => resultOf(0));
    expect(shareOf(cells, ({ nodes }) => nodes === 5)).toBeCloseTo(0.4, 1);
    expect(new Set(cells.slice(0, 20).map(({ nodes }) => nodes))).toEqual(new Set([1, 4, 5, 6]));
    const families = new Set(ofStore.choices.flatMap((one) => one.families.map(({ name }) => name)));
    expect(new Set(cells.slice(0, 20).flatMap(({ nemesis }) => nemesis?.split(",").slice(1)))).toEqual(families);
  });

  test("soon avoids the family whose runs all end in one bug", () => {
    const before = shareOf(
      drawsOf(40, () => resultOf(0)),
      hasChurn,
    );
    const after = shareOf(
      drawsOf(40, (cell) => (hasChurn(cell) ? violation("crash") : resultOf(0))),
      hasChurn,
    );
    expect(after).toBeLessThan(before / 3);
  });

  test("prefers a family while its runs hit new crash points, but not for new kinds of log lines", () => {
    const hasPoints = ({ nemesis }: Cell): boolean => nemesis?.includes("crash-points") === true;
    // A run that is not valid is never repeated, so all are unknown here.
    const shareWith = (kind: string): number => {
      const statesOf = (run: number) => Array.from({ length: 9 }, (_, at) => `${kind}: write ${run}.${at}`);
      const resultFor = (cell: Cell, run: number) =>
        resultOf(2, { sizes, states: hasPoints(cell) ? statesOf(run) : [] });
      return shareOf(drawsOf(100, resultFor), hasPoints);
    };
    expect(shareWith("fault")).toBeGreaterThan(1.3 * shareWith("log"));
  });

  test("spends fewer runs on faults with restarts where a start is slow, but still some", () => {
    const tally = new Tally(newRecord(newResultsFolder(), work).header, null);
    const [quick = 0, slow = 0] = [5_000, 30_000].map((overheadMs) => {
      const cells = Array.from({ length: 200 }, (_, seed) => drawRun(ofStore, tally, seed, overheadMs));
      return shareOf(cells, ({ nemesis, nodes }) => nodes !== 1 && nemesis?.includes("recovery") === true);
    });
    expect(slow).toBeGreaterThan(0);
    expect(slow).toBeLessThan(quick / 2);
  });

  test("repeats a run that alone has reached a state, with a new seed", () => {
    const cells = drawsOf(60, (_, run) => resultOf(0, { sizes, states: run === 3 ? ["common", "rare"] : ["common"] }));
    const isRepeat = (cell: Cell) => JSON.stringify({ ...cell, seed: 3 }) === JSON.stringify(cells[3]);
    expect(shareOf(cells, isRepeat)).toBeGreaterThan(0.1);
  });
});

describe("the runner", () => {
  function started(ofWork = work) {
    const record = newRecord(newResultsFolder(), ofWork);
    const runner = realHuntRunner(ofStore, record, { requestOf: () => ({ args: [] }), isFinal: () => true });
    const lengthOf = (run: number, leftMs: number) =>
      runner.requestOf(run, leftMs) && record.tally.cellOf(run).time_limit_ms;
    return { record, runner, lengthOf };
  }

  test("shortens the last run, and starts none that is too short, unless it is the first", () => {
    const { runner, lengthOf } = started();
    expect(lengthOf(0, 1_000)).toBe(20_000);
    for (const run of [0, 0]) runner.collect?.(run, resultOf(0, { duration_ms: 60_000 }));
    const overheadMs = 40_000;
    expect([lengthOf(1, overheadMs + 25_000), lengthOf(2, overheadMs + 19_000)]).toEqual([25_000, null]);
  });

  test("makes longer runs after a slow boot, and after a run that was too small", () => {
    const { record, runner, lengthOf } = started();
    for (const run of [0, 1])
      runner.collect?.(run, resultOf(0, { duration_ms: (lengthOf(run, Infinity) ?? 0) + 20_000 }));
    expect(lengthOf(2, Infinity)).toBe(60_000);
    record.ended(2, unknownFor("vacuous"), true);
    expect(lengthOf(3, Infinity)).toBe(90_000);
  });

  test("lowers the rate while the machine is saturated, down to what the requirements need, and raises it again", () => {
    const record = newRecord(newResultsFolder(), work);
    const hunt = { ...ofStore, choices: ofStore.choices.filter(({ size }) => size.nodes === 6) };
    const rates = { minPerS: 100, defaultPerS: 200 } as const;
    const runner = realHuntRunner({ ...hunt, rates }, record, { requestOf: () => ({ args: [] }), isFinal: () => true });
    const drawn = [0.8, 0.99, 0.99, 0.8, 0.5, 0.5, 0.5].map((share, run) => {
      runner.requestOf(run, Infinity);
      runner.collect?.(run, resultOf(0, { machine: { name: "a", processors: 2, busy_share: share, load_average: 1 } }));
      return record.tally.cellOf(run).rate_per_s;
    });
    expect(drawn).toEqual([undefined, undefined, 120, 100, 100, 167, undefined]);
  });

  test("names an option once in the command of a find, if the user has given it too", () => {
    const { record, lengthOf } = started({ ...work, load_words: ["--time-limit", "20s"] });
    lengthOf(0, 1_000);
    record.ended(0, violation("stale read"), true);
    expect(summarise(record.tally, null).finds?.[0]?.again?.match(/--time-limit \S+/g)).toEqual(["--time-limit 20s"]);
  });

  test("leaves each draw in the record, and the summary groups the finds with their commands", () => {
    const { record, lengthOf } = started();
    const lines = ["gap at 0x1f", "cannot read the log", "gap at 0x2a"];
    [violation("lost write"), ...lines.map((line) => violation("crash", line)), violation("stale read")].forEach(
      (result, run) => {
        lengthOf(run, Infinity);
        record.ended(run, result, true);
      },
    );
    const { tally } = reopened(record);
    expect(tally.drawn).toEqual(record.tally.drawn);
    const summary = summarise(tally, null);
    expect(summary.finds?.map(({ classes, runs }) => [classes, runs])).toEqual([
      [
        ["lost write", "stale read"],
        [1, 5],
      ],
      [["crash"], [2, 4]],
      [["crash"], [3]],
    ]);
    expect(confidenceLines(summary).slice(0, 4)).toEqual([
      "found    lost write, stale read in 2 runs, first in run 1",
      "  why",
      expect.stringMatching(
        /^ {2}again {2}minos run --workload \S+ --nemesis explore,\S+ --nodes .* --seed 10 --on local$/,
      ),
      expect.stringMatching(/^ {2}shrink minos shrink .*runs\/one$/),
    ]);
  });
});

test("a known bug is a find of its own, and hides no other violation of its run", () => {
  const [crash = [], loss = []] = ["crash", "lost write"].map((name) => violation(name).violations);
  const known = loss.map((violation) => ({
    ...violation,
    known: { title: "a gap", link: "https://x", isAccepted: true },
  }));
  const finds = [known, loss, crash, [...known, ...crash]].map((violations) => failureKeyOf({ violations }));
  expect(finds.map((find) => finds.indexOf(find))).toEqual([0, 1, 2, 2]);
});

test("a violation that the system documents is a find of its own, and hides no other", () => {
  const { violations: loss = [] } = violation("lost write");
  const documented = loss.map((violation) => ({
    ...violation,
    documented: { message: "It syncs later.", source: "https://x" },
  }));
  const finds = [documented, loss, [...documented, ...loss]].map((violations) => failureKeyOf({ violations }));
  expect(finds).toEqual(["It syncs later.", "loss", "loss"]);
});

test("a hunt goes on after a node has failed to boot, but not after three in a row", async () => {
  const record = newRecord(newResultsFolder(), work);
  const requestOf = (): never => {
    throw new SystemFailed("n1 ended while it booted");
  };
  const session = { record, runner: { requestOf, isFinal: () => false }, workers: 2, untilMs: Infinity };
  const stopped = await performSession(session, { signal: new AbortController().signal });
  expect([stopped, summarise(record.tally, stopped).exit_code]).toEqual(["3 runs in a row came to no verdict", 2]);
});

test("a documented violation is not counted to the known bug beside it", () => {
  const { violations: loss = [] } = violation("lost write");
  const known = loss.map((violation) => ({
    ...violation,
    known: { title: "a gap", link: "https://x", isAccepted: true },
  }));
  const documented = loss.map((violation) => ({
    ...violation,
    documented: { message: "It syncs later.", source: "https://x" },
  }));
  expect(failureKeyOf({ violations: [...known, ...documented] })).toBe("It syncs later.");
});

function tallyOf(results: readonly RunSummary[]): Tally {
  const tally = new Tally(newRecord(newResultsFolder(), work).header, null);
  for (const [run, result] of results.entries()) tally.ended(run, result, true);
  return tally;
}

test.each([true, false])("a known bug gets a command to shrink it only if it is not accepted: %s", (isAccepted) => {
  const result = violation("crash");
  const known = { title: "a gap", link: "https://x", isAccepted };
  const violations = (result.violations ?? []).map((one) => ({ ...one, known }));
  const { finds } = summarise(tallyOf([{ ...result, violations }]), null);
  expect(finds?.map(({ shrink }) => shrink === undefined)).toEqual([isAccepted]);
});

test("a violation that a resume has recovered joins the runs with the same failure", async () => {
  const record = newRecord(newResultsFolder(), work);
  record.ended(0, violation("crash", "the log has a gap"), true);
  record.drew(1, record.tally.cellOf(1));
  const folder = join(record.folder.directory, "run-0002", "20260101T000000.000Z");
  mkdirSync(folder, { recursive: true });
  const { violations } = violation("crash", "the log has a gap");
  writeFileSync(join(folder, "verdict.json"), JSON.stringify({ valid: false, violations }));
  // A resume asks this program to clean the machine, so it must not be Minos.
  const executable = join(record.folder.directory, "nothing.cjs");
  writeFileSync(executable, "");
  await campaignRunner({ plans: [], words: {} }, { record, executable, note: () => undefined }).cleanUp?.();
  expect(summarise(record.tally, null).finds?.map(({ runs }) => runs)).toEqual([[1, 2]]);
});

test.each([
  ["system", timeIsUp, 0],
  ["system", "3 runs in a row came to no verdict", 2],
  ["killed", timeIsUp, 2],
  ["module", timeIsUp, 2],
] as const)("two valid runs and an error of the kind %s, until %s, end with %i", (code, stopped, exitCode) => {
  const failed = resultOf(2, { error: { code, message: "n1 ended while it booted" } });
  const summary = summarise(tallyOf([resultOf(0), failed, resultOf(0)]), stopped);
  const hasFailedCase = resultsOfSummary(summary, null).cases.some(({ state }) => state === "failed");
  expect([summary.exit_code, hasFailedCase]).toEqual([exitCode, exitCode !== 0]);
});
