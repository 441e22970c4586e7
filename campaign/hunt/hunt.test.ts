// What the runs of a hunt on real nodes get, and what its summary says. No node starts: the tests make up the results.
import { describe, expect, test } from "vitest";
import { adviceOf, unknownReason } from "../../checker/index.js";
import { countTransitions } from "../../nemesis/index.js";
import type { PartOfHunt, Reached } from "../../run/index.js";
import type { RunSummary, SeenViolation } from "../batch/run-summary.js";
import type { Cell } from "../record/header.js";
import type { BatchRecord } from "../record/record.js";
import { timeIsUp } from "../record/state.js";
import { adviceOnTime, reachSoFar } from "../views/reach-text.js";
import { shortSummary, type SummaryContext } from "../views/short-summary.js";
import { plainLine } from "../views/summary-line.js";
import { summaryPage } from "../views/summary-page.js";
import { confidenceLines, describeEffort } from "../views/summary-text.js";
import { summarise, summaryOfFolders, type Summary } from "../summary/summary.js";
import { huntWork, newRecord, newResultsFolder, reopened, resultOf, unknownFor } from "../testing/records.js";
import { realHuntOf, type HuntChoice, type RealHunt } from "./choices.js";
import { realHuntRunner } from "./runner.js";
import "../../system/extension.js";

const work = huntWork(null, { words: { on: "local" }, load_words: ["--on", "local"], keep_going: true });
const ofStore = await realHuntOf({ on: "local", nodes: 3 });

describe("the choices", () => {
  test("have the highest speed that the system allows", () => {
    expect(ofStore.speed).toBe(ofStore.prepared.system.maxSpeed);
  });

  test("keep the normal speed for faults that are no search", async () => {
    const hunt = await realHuntOf({ on: "local", nodes: 3, workload: "register", nemesis: "standard" });

    expect(hunt.speed).toBe(1);
  });
});

const workloads = ["register", "set"];
const families = ["stale-leaders", "churn", "recovery"];

function choiceOf(nodes: number): HuntChoice {
  const pairs = workloads.flatMap((workload) => families.map((family) => ({ workload, family })));
  return { size: { nodes }, nodes, weight: 1, pairs };
}

/** A hunt with two workloads and three families, on three nodes, at speed 4. */
const smallHunt: RealHunt = { ...ofStore, choices: [choiceOf(3)], families: [], speed: 4 };

const familiesOf = ({ nemesis }: Cell): string[] => nemesis?.split(",") ?? families;

/** What a run reaches that gets through this many trials. Trial 1 begins at 1 s, trial 2 at 2 s, and so on. */
function reachedBy(cell: Cell, trialCount: number, { judged = true, confirmed = true } = {}): Reached {
  const names = familiesOf(cell);
  const trials = Array.from({ length: trialCount }, (_, index) => ({
    trial: index + 1,
    family: names[index % names.length] ?? "",
    begin_ns: (index + 1) * 1e9,
    confirmed,
  }));
  const transitions = { ...countTransitions([]), election: { seen: 4, interrupted: 1 } };
  return { trials, workloads: (cell.workload?.split(",") ?? workloads).map((name) => ({ name, judged })), transitions };
}

const sizes = { operations: 900, completed: 800, faults: 9, skipped_faults: 0, simulated_ms: 0 };
const validAfter =
  (trialCount: number, more: Partial<RunSummary> = {}) =>
  (cell: Cell): RunSummary =>
    resultOf(0, { sizes, reached: reachedBy(cell, trialCount), ...more });

/** A stale read of the workload `set` in the second trial of three. */
function staleRead(cell: Cell): RunSummary {
  const violation = {
    class: "stale read",
    checker: "c",
    fingerprint: "f",
    message: "why",
    workload: "set",
    trial: { trial: 2, family: reachedBy(cell, 3).trials[1]?.family ?? "" },
  };
  return resultOf(1, { sizes, violations: [violation], reached: reachedBy(cell, 3), directory: "/runs/one" });
}

/** A find of the workload `set` in the second trial, which counts only at normal speed. */
const findAtSpeed =
  (name: string, dependsOnTime: boolean) =>
  (cell: Cell): RunSummary => {
    const withheld = { class: name, timeNs: 2.5e9, dependsOnTime, fingerprint: `${name}/first` };
    const reason = { ...unknownReason("needs-normal-speed", "too fast"), workload: "set", withheld };
    return resultOf(2, { sizes, unknown: [reason], reached: reachedBy(cell, 3, { judged: false }) });
  };

/** Opens a session. `begin` returns what a run has got, and `make` also ends the run. */
function sessionOf(
  hunt = smallHunt,
  record: BatchRecord = newRecord(newResultsFolder(), work),
  workers = 1,
  untilMs = Infinity,
) {
  const campaignRunner = { requestOf: () => ({ args: [] }), isFinal: () => true };
  const runner = realHuntRunner(hunt, record, { runner: campaignRunner, workers, untilMs });
  let nextRun = record.tally.runs;

  const begin = (leftMs = Infinity): Cell | null => {
    const run = nextRun;
    nextRun += 1;
    return runner.requestOf(run, leftMs) && record.tally.cellOf(run);
  };
  const make = (resultFor: (cell: Cell) => RunSummary): Cell => {
    const run = nextRun;
    begin();
    const cell = record.tally.cellOf(run);
    const result = resultFor(cell);
    record.ended(run, runner.collect?.(run, result) ?? result, true);
    return cell;
  };
  /** Begins a run, and returns what the hunt tells it. */
  const partOfNextRun = (): PartOfHunt => {
    const request = runner.requestOf(nextRun, untilMs - performance.now());
    nextRun += 1;
    return JSON.parse(request !== null && "args" in request ? (request.args.at(-1) ?? "") : "") as PartOfHunt;
  };
  return { record, begin, make, partOfNextRun, summary: () => summarise(record.tally, timeIsUp) };
}

const terminalLinesOf = (summary: Summary, context?: SummaryContext): readonly string[] =>
  shortSummary(summary, context).flat().map(plainLine);

describe("a run", () => {
  test("gets all workloads, all families and the highest speed", () => {
    const cell = sessionOf().make(validAfter(3));

    expect([cell.workload, familiesOf(cell).toSorted(), cell.speed]).toEqual(["register,set", families.toSorted(), 4]);
  });

  test("begins with the family that the run beside it has last", () => {
    const { begin } = sessionOf();

    const familiesOfNextRun = () => {
      const cell = begin();
      return cell && familiesOf(cell);
    };
    const first = familiesOfNextRun();
    const second = familiesOfNextRun();

    expect(second?.[0]).toBe(first?.at(-1));
  });

  test("begins after a resume with the family to which the earlier session has not come", () => {
    const { record, make } = sessionOf();
    const first = make(validAfter(2));

    const second = sessionOf(smallHunt, reopened(record)).make(validAfter(2));

    expect(familiesOf(second)[0]).toBe(familiesOf(first)[2]);
  });

  const failureIn =
    (family: string, className: string, more: Partial<SeenViolation> = {}) =>
    (cell: Cell): RunSummary => {
      const result = staleRead({ ...cell, nemesis: family });
      return {
        ...result,
        violations: (result.violations ?? []).map((violation) => ({
          ...violation,
          class: className,
          fingerprint: className,
          ...more,
        })),
      };
    };

  const atSite = { window: { fromNs: 0, likelyNs: 0, toNs: 1, site: "at COMMIT" } };

  test.each([
    ["goes on after a violation that the hunt has seen", failureIn("churn", "missed event"), ["missed event"]],
    ["never goes on after a loss of data, which would explain all that follows", failureIn("churn", "lost write"), []],
    ["never goes on after a crash", failureIn("churn", "crash"), []],
    ["ends at a flaw of an application, which may be another one", failureIn("churn", "duplicate effect", atSite), []],
  ])("%s", (_, failure, foundBefore) => {
    const { make, partOfNextRun } = sessionOf();

    make(failure);

    expect(partOfNextRun()).toEqual({ foundBefore });
  });

  test.each([
    ["lacks a family that keeps ending runs", {}, false],
    [
      "has a family whose failures the runs have gone on after, because a rare bug may lie behind them",
      { wasFoundBefore: true },
      true,
    ],
  ] as const)("%s", (_, more, hasFamily) => {
    const { make, begin } = sessionOf();
    const inEachFamily = (cell: Cell): RunSummary => ({
      ...failureIn("churn", "missed event", more)(cell),
      reached: reachedBy({ ...cell, nemesis: null }, 9),
      duration_ms: 10_000,
    });
    for (let run = 0; run < 30; run += 1) make(inEachFamily);

    expect(begin()?.nemesis?.includes("churn")).toBe(hasFamily);
  });

  test("avoids the thresholds that all runs with a frequent bug have had, every second time", () => {
    const thresholds = { eager: [0, ...Array<number>(999).fill(1)], fixed: [7] } as const;
    const system = { ...ofStore.prepared.system, thresholds };
    const { make } = sessionOf({ ...smallHunt, prepared: { ...ofStore.prepared, system } });

    const cells = Array.from({ length: 6 }, () => make(failureIn("churn", "early event")));

    expect(cells.map((cell) => cell.thresholds ?? "")).toEqual(["", "", "", "eager=0", "", "eager=0"]);
  });

  test("leaves the options that the user has pinned to the user", () => {
    const pinned = { workload: true, nemesis: true, speed: true, thresholds: true };
    const { make } = sessionOf({ ...smallHunt, pinned });
    make(validAfter(3, { speed: { factor: 4, by: "clock", isPromised: true, keptUp: false } }));

    expect(make(validAfter(3))).toMatchObject({ workload: null, nemesis: null, speed: 4 });
  });

  test("has the normal speed until one run was valid, if the system promises nothing about speed", () => {
    const { make } = sessionOf({ ...smallHunt, isSpeedPromised: false });

    const cells = [staleRead, validAfter(3), validAfter(3)].map((resultFor) => make(resultFor));

    expect(cells.map(({ speed }) => speed)).toEqual([1, 1, 4]);
  });

  test("is short on a single node", () => {
    expect(sessionOf({ ...smallHunt, choices: [choiceOf(1)] }).begin()?.time_limit_ms).toBe(45_000);
  });

  test("lives about three minutes, so that the runs divide the time of the hunt evenly", () => {
    const lengthsMs = [Infinity, 600_000, 250_000].map((leftMs) => sessionOf().begin(leftMs)?.time_limit_ms);

    expect(lengthsMs).toEqual([180_000, 189_000, 239_000]);
  });

  test.each([{ runs: 4 }, { keep_going: false }])("is shorter in a hunt with %o, which waits for its end", (ending) => {
    const record = newRecord(newResultsFolder(), { ...work, ...ending });

    expect(sessionOf(smallHunt, record).begin()?.time_limit_ms).toBe(100_000);
  });

  test("is told when its verdict is due", () => {
    const { partOfNextRun } = sessionOf(smallHunt, undefined, 1, performance.now() + 600_000);

    expect(partOfNextRun().endByUnixMs).toBe(Date.now() + 594_000);
  });

  test("is shortened to the time that is left, and does not start if that is too short, unless it is the first", () => {
    const { begin, make } = sessionOf();
    const overheadMs = 10_000;
    const first = sessionOf().begin(1_000);
    for (let run = 0; run < 2; run += 1) make(validAfter(3, { duration_ms: 180_000 + overheadMs }));

    const cells = [first, begin(overheadMs + 40_000), begin(overheadMs + 35_000)];

    expect(cells.map((cell) => cell?.time_limit_ms)).toEqual([20_000, 40_000, undefined]);
  });

  test("is longer after slow boots, and longer again after a run that was too small", () => {
    const { make } = sessionOf();
    const slowBoot = (cell: Cell) => validAfter(3, { duration_ms: (cell.time_limit_ms ?? 0) + 65_000 })(cell);

    const cells = [slowBoot, slowBoot, () => unknownFor("vacuous"), slowBoot].map((resultFor) => make(resultFor));

    expect(cells.map((cell) => cell.time_limit_ms)).toEqual([180_000, 180_000, 195_000, 270_000]);
  });
});

describe("on a slow machine", () => {
  const machineAt = (busyShare: number) => ({ name: "a", processors: 2, busy_share: busyShare, load_average: 1 });

  test.each([
    ["has the highest speed if only three clusters may run at a time", 3, 4],
    ["keeps the normal speed if further clusters can fill the machine", 4, 1],
  ])("a run %s", (_, clusters, speed) => {
    const { begin } = sessionOf(smallHunt, undefined, clusters);

    expect(begin()?.speed).toBe(speed);
  });

  test("a run of several workloads gets a low rate and few keys, unless the user has chosen them", () => {
    const free = sessionOf({ ...smallHunt, fullRatePerS: 480, fullKeys: 32 }).begin();
    const pinned = sessionOf({ ...smallHunt, fullRatePerS: null, fullKeys: null }).begin();

    expect([free?.rate_per_s, free?.keys, pinned?.rate_per_s, pinned?.keys]).toEqual([40, 4, undefined, undefined]);
  });

  test("the speed falls after each run that has not kept up, and rises when the processors have time to spare", () => {
    const { make } = sessionOf();
    const tooFast = validAfter(3, { speed: { factor: 4, by: "clock", isPromised: true, keptUp: false } });
    const relaxed = validAfter(3, { machine: machineAt(0.5) });

    const cells = [tooFast, tooFast, validAfter(3), relaxed, relaxed, relaxed, relaxed].map((resultFor) =>
      make(resultFor),
    );

    expect(cells.map(({ speed }) => speed)).toEqual([4, 3, 2, 2, 3, 4, 4]);
  });

  test("nodes that refuse a faster clock get the normal speed, and that does not fail the hunt", () => {
    const { make, summary } = sessionOf();
    const refused = () => resultOf(254, { error: { code: "usage", message: "the highest speed is 1" } });
    const relaxed = validAfter(3, { machine: machineAt(0.5) });

    const cells = [refused, relaxed, relaxed].map((resultFor) => make(resultFor));

    expect([cells.map(({ speed }) => speed), summary().exit_code]).toEqual([[4, 1, 1], 0]);
  });
});

describe("a find at speed", () => {
  const earlyLease = findAtSpeed("lease ended early", true);

  test("is followed up at normal speed, with only its family and its workload, until ten trials were quiet", () => {
    const { make, summary } = sessionOf();
    const family = familiesOf(make(earlyLease))[1];

    const later = [make(validAfter(6)), make(validAfter(6)), make(validAfter(6))];

    const followUp = { workload: "set", nemesis: family, speed: 1, follows_up: 1 };
    expect(later).toMatchObject([followUp, followUp, { speed: 3 }]);
    expect(summary().exit_code).toBe(0);
    expect(confidenceLines(summary())).toContain(
      "status   it did not show at normal speed, in 2 runs with 12 judged trials",
    );
  });

  test("keeps the hunt from passing until it has been followed up, which a resume does first", () => {
    const { record, make, summary } = sessionOf();
    for (const resultFor of [validAfter(3), validAfter(3), earlyLease]) make(resultFor);
    const before = summary();

    const resumed = sessionOf(smallHunt, reopened(record));
    const followUp = resumed.make(validAfter(12));

    expect([before.exit_code, before.violation_rate_below]).toEqual([2, null]);
    expect([followUp.follows_up, resumed.summary().exit_code]).toEqual([3, 0]);
  });

  test("stays open if its follow-ups come to no verdict, and gets three of them at most", () => {
    const { make, summary } = sessionOf();
    make(earlyLease);

    const later = [1, 2, 3].map(() => make(() => unknownFor("starved")));
    later.push(...[1, 2, 3, 4].map(() => make(validAfter(3))));

    expect(later.filter((cell) => cell.follows_up === 1)).toHaveLength(3);
    expect(summary().exit_code).toBe(2);
  });

  const shortHunt = {
    ...smallHunt,
    timeLimits: { minMs: 9_000, shortMs: 9_000, longMs: 9_000, maxMs: 9_000, singleNodeMs: 9_000 },
  };

  test("gets one follow-up in which the system grows as old as it was, even beyond the time limit of a run", () => {
    const { make } = sessionOf(shortHunt);

    const cells = [earlyLease, validAfter(6), validAfter(6)].map((resultFor) => make(resultFor));

    expect(cells.map((cell) => cell.time_limit_ms)).toEqual([9_000, 30_000, 9_000]);
  });

  test("stays unconfirmed if the hunt had time only for a shorter follow-up", () => {
    const { record, begin, make, summary } = sessionOf(shortHunt);
    make(earlyLease);

    begin(25_000);
    record.ended(1, validAfter(12)(record.tally.cellOf(1)), true);

    expect(summary()).toMatchObject({ exit_code: 2, finds_at_speed: [{ follow_ups: [2], has_lasted: false }] });
  });

  test("that is a crash stays open after quiet follow-ups, whatever its log says about time", () => {
    const { make, summary } = sessionOf();

    for (const resultFor of [findAtSpeed("crash", true), validAfter(12), validAfter(12)]) make(resultFor);

    expect(summary().exit_code).toBe(2);
  });

  const crashOf = (kind: string) => ({
    class: "crash",
    checker: "crash",
    fingerprint: `crash/${kind}`,
    message: "why",
  });

  test.each([
    ["is listed only as a find if the same crash comes at normal speed", "first", [2, 1], 0],
    ["stays in the list if another crash comes at normal speed", "second", [2], 1],
  ])("that is a crash %s", (_, kind, runs, countAtSpeed) => {
    const { make, summary } = sessionOf();

    make(findAtSpeed("crash", true));
    make(() => resultOf(1, { violations: [crashOf(kind)] }));

    expect(summary().finds).toMatchObject([{ runs }]);
    expect(summary().finds_at_speed).toHaveLength(countAtSpeed);
  });

  test("is not listed beside a crash of the same run, of which it is only the outage", () => {
    const { make, summary } = sessionOf();

    make((cell) =>
      resultOf(1, { violations: [crashOf("first")], unknown: findAtSpeed("unavailable", true)(cell).unknown ?? [] }),
    );

    expect(summary()).toMatchObject({ finds: [{ runs: [1] }], finds_at_speed: [] });
  });

  test("becomes a find of the hunt if the follow-up fails too", () => {
    const { make, summary } = sessionOf();

    const cells = [earlyLease, staleRead, validAfter(3)].map((resultFor) => make(resultFor));

    expect(cells.map((cell) => cell.follows_up)).toEqual([undefined, 1, undefined]);
    expect(summary()).toMatchObject({ exit_code: 1, finds: [{ runs: [2] }], finds_at_speed: [{ failed_in: 2 }] });
  });

  test("that does not depend on time stays open after quiet follow-ups, and all later runs have the normal speed", () => {
    const { make, summary } = sessionOf({ ...smallHunt, isSpeedPromised: false });
    make(validAfter(3));
    make(findAtSpeed("lost write", false));

    const later = [1, 2, 3].map(() => make(validAfter(12)));

    expect([later.map(({ speed }) => speed), summary().exit_code]).toEqual([[1, 1, 1], 2]);
  });
});

describe("the summary", () => {
  const adviceIn = ({ reached }: Summary): readonly string[] => (reached === null ? [] : adviceOnTime(reached));

  test("counts trials and elections, names the untried pairs, and says that more time would help", () => {
    const { record, make } = sessionOf();
    const untried = familiesOf(make(validAfter(2)))[2];

    // The summary is read from the folder, as `minos merge` does.
    const summary = summaryOfFolders([record.folder]);

    expect(confidenceLines(summary).filter((line) => !line.startsWith("bound"))).toEqual([
      "tried    1 run, 2 trials in 0 ms; 1 of 3 fault families untried",
      "in all   900 operations, 9 faults. The first run had the seed 10.",
      "reached  2 trials, faults at 0 crash points",
      "pairs    4 of 6 pairs of a workload and a family of faults were tried",
      `untried  ${untried} with register, set`,
      "not seen catch-ups, catch-ups by snapshot, starts, shutdowns",
    ]);
    expect(summaryPage(summary, ".")).toContain("<strong>4</strong> elections, 1 hit by a fault");
    expect(adviceIn(summary)).toEqual(["more time would help this hunt: it has 2 pairs left to try"]);
  });

  test("promises nothing of more time once every pair is tried and no new crash point comes", () => {
    const { record, make, summary } = sessionOf();
    make(validAfter(3, { states: ["fault: write wal", "serving: write wal"] }));
    record.tally.spend(60_000, 0);
    make(validAfter(3, { states: ["fault: write wal"] }));

    expect(summary().reached).toMatchObject({ crash_points: 1, untried_pairs: [] });
    expect(adviceIn(summary())).toEqual(["more time would only repeat these pairs, with other timings"]);
  });

  test("says that more time would help while faults still come at new crash points", () => {
    const { record, make, summary } = sessionOf();
    make(validAfter(3, { states: ["fault: write wal"] }));
    record.tally.spend(60_000, 0);
    make(validAfter(3, { states: ["fault: rename snap"] }));

    expect(adviceIn(summary()).join()).toMatch(/would help.* 1 new crash point$/);
  });

  test.each([
    ["its faults were not confirmed", { confirmed: false }],
    ["its workload was not judged", { judged: false }],
  ])("does not count a pair if %s, and a hunt without any pair does not pass", (_, flaw) => {
    const { make, summary } = sessionOf();

    for (let run = 0; run < 2; run += 1) make((cell) => resultOf(0, { sizes, reached: reachedBy(cell, 3, flaw) }));

    expect([summary().reached?.untried_pairs.length, summary().exit_code]).toEqual([6, 2]);
    expect(adviceIn(summary()).join()).not.toContain("would help");
  });

  test("does not give a pair up because the machine was too busy for its runs", () => {
    const { make, summary } = sessionOf();

    for (let run = 0; run < 2; run += 1)
      make((cell) => unknownFor("starved", { sizes, reached: reachedBy(cell, 3, { judged: false }) }));

    expect(adviceIn(summary())).toContain("more time would help this hunt: it has 6 pairs left to try");
  });

  test("begins with a find and ends with the command that shrinks it, and the page adds where it showed", () => {
    const { make, summary } = sessionOf();
    const cell = make(staleRead);

    expect(terminalLinesOf(summary())).toEqual([
      "found    stale read in run 1",
      "story    why",
      "status   Not confirmed, so the faults in its story may be innocent. Minos has not tried to repeat it yet.",
      "system   the included store",
      "tried    1 run, 3 trials in 0 ms; every fault family",
      expect.stringMatching(/^next {5}minos shrink .*runs\/one$/),
    ]);
    expect(summaryPage(summary(), ".")).toMatch(
      new RegExp(`trial 2, family ${familiesOf(cell)[1]}, workload set.*minos replay .*runs/one`),
    );
  });

  test("names the later runs of a find, because they may have another cause", () => {
    const { make, summary } = sessionOf();
    make(staleRead);
    make(staleRead);

    expect(summaryPage(summary(), ".")).toContain(
      "It also came in run 2, with the same symptom but perhaps another cause",
    );
  });

  test("gives each run the command that makes it again", () => {
    const { make, summary } = sessionOf();
    const cell = make(staleRead);

    expect(summary().results[0]?.again).toBe(
      `minos run --workload register,set --nemesis ${cell.nemesis} --nodes 3 --speed 4 --keys 4 --rate 40 --time-limit 180s --seed 10 --on local`,
    );
  });

  test("names an option once in the command of a run, if the user has given it too", () => {
    const record = newRecord(newResultsFolder(), { ...work, load_words: ["--time-limit", "20s"] });
    const { make, summary } = sessionOf(smallHunt, record);
    make(staleRead);

    expect(summary().results[0]?.again?.match(/--time-limit \S+/g)).toEqual(["--time-limit 20s"]);
  });

  const failedBoot = () => resultOf(2, { summary: "n1 ended", error: { code: "system", message: "n1 ended" } });

  test("shows a cluster that did not start, also if the hunt passes", () => {
    const { make, summary } = sessionOf();
    for (const resultFor of [failedBoot, validAfter(3), validAfter(3)]) make(resultFor);

    expect(summary().exit_code).toBe(0);
    expect(terminalLinesOf(summary())).toContain("no boot  a cluster of 3 nodes did not start in run 1");
  });

  test("does not pass a hunt in which no cluster has started", () => {
    const { make, summary } = sessionOf();
    make(failedBoot);

    expect(summary().exit_code).toBe(2);
  });
});

test("a hunt is unknown until it has tried each family that --nemesis names", () => {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local", nemesis: "churn" } }));
  const { make, summary } = sessionOf({ ...smallHunt, pinned: { ...smallHunt.pinned, nemesis: true } }, record);

  make(validAfter(1));
  expect(summary()).toMatchObject({ exit_code: 2, reached: { untried_named_families: ["churn"] } });

  make(validAfter(2));
  expect(summary().exit_code).toBe(0);
});

describe("the end of a summary", () => {
  const holds = (confirmed: number) => ({ kind: "hold-threads", faults: 15, confirmed, why: "node has no symbols" });
  const validWithHolds = (confirmed: number) => (cell: Cell) =>
    resultOf(0, { sizes, reached: { ...reachedBy(cell, 3), fault_kinds: [holds(confirmed)] } });

  test("says how many families a hunt that passes has never tried", () => {
    const { make, summary } = sessionOf();

    make(validAfter(1));

    expect(summary().exit_code).toBe(0);
    expect(
      terminalLinesOf({ ...summary(), resume: "minos hunt --resume latest" }, { page: "/hunt/summary.html" }),
    ).toEqual([
      "result   no violation in 1 run: 1 valid",
      "system   the included store",
      "tried    1 run, 1 trial in 0 ms; 2 of 3 fault families untried",
      "summary  /hunt/summary.html",
      "next     minos hunt --resume latest",
    ]);
  });

  test("says why a hunt is unknown, and ends with the advice", () => {
    const { make, summary } = sessionOf();

    make((cell) => unknownFor("starved", { sizes, reached: reachedBy(cell, 3, { judged: false }) }));

    const lines = terminalLinesOf(summary());
    expect(lines[0]).toBe("result   unknown after 1 run: 1 unknown (1 starved)");
    expect(lines).toContain("unknown  1 of 1 runs are unknown or inconclusive, so this hunt proves too little");
    expect(lines.slice(-1)).toEqual(unknownFor("starved").unknown?.map((reason) => `next     ${adviceOf(reason)}`));
  });

  test("does not claim every family of faults if --nemesis has chosen them", () => {
    const chosen = huntWork(null, { words: { on: "local", nemesis: families.join(",") } });
    const { make, summary } = sessionOf(smallHunt, newRecord(newResultsFolder(), chosen));

    make(validAfter(3));

    expect(describeEffort(summary())).toBe("1 run, 3 trials in 0 ms; only the faults of --nemesis");
  });

  test("counts the different operations that each model has judged in any run", () => {
    const { make, record } = sessionOf();
    const judging = (operations: readonly string[]) => (cell: Cell) =>
      resultOf(0, { sizes, reached: { ...reachedBy(cell, 3), modelled_operations: operations } });

    make(judging(["stream.publish", "lease.grant"]));
    make(judging(["stream.publish", "stream.purge"]));

    expect(confidenceLines(summaryOfFolders([record.folder]))).toContain(
      "models   judged the answers to 1 operation of lease, 2 operations of stream",
    );
  });

  test("names a kind of fault that never took effect, although its trials had other faults that did", () => {
    const { make, record } = sessionOf();

    for (const confirmed of [0, 0, 0]) make(validWithHolds(confirmed));

    const summary = summaryOfFolders([record.folder]);
    expect(confidenceLines(summary)).toContain(
      "missed   the fault hold-threads never took effect, in 45 tries: node has no symbols",
    );
    expect(describeEffort(summary)).toBe("3 runs, 9 trials in 0 ms; the fault hold-threads hit nothing");
  });

  test("does not name a kind of fault that took effect in one run", () => {
    const { make, summary } = sessionOf();

    for (const confirmed of [0, 1]) make(validWithHolds(confirmed));

    expect(describeEffort(summary())).toBe("2 runs, 6 trials in 0 ms; every fault family");
  });
});

describe("the words about leaders and replicas", () => {
  const aboutReplicas = /leader|election|snapshot|catch-up|churn/;
  const untested = [
    { id: "snapshots", topic: "snapshots", advice: "take some" },
    { id: "paused-leaders" },
    { id: "untried-families", advice: "--nemesis stale-leaders" },
  ];

  /** All texts about a hunt that has tried one family of three, as a later process reads it from its folder. */
  function textsAbout(traits: RealHunt["traits"]): readonly string[] {
    const { record, make } = sessionOf({ ...smallHunt, traits });
    make(validAfter(1, { not_tested: untested }));

    const summary = summaryOfFolders([record.folder]);
    const progress = summary.reached === null ? "" : reachSoFar(summary.reached);
    const [pageWithoutScript = ""] = summaryPage(summary, ".").split("<script>");
    return [pageWithoutScript, confidenceLines(summary).join(), JSON.stringify(summary.not_tested), progress];
  }

  test("are there for a replicated store", () => {
    expect(ofStore.traits).toEqual({ has_leader: true, has_replicas: true });
    for (const text of textsAbout(ofStore.traits)) expect(text).toMatch(aboutReplicas);
  });

  test("are left out for an application, whose nodes still get the faults of those families", () => {
    const texts = textsAbout({ has_leader: false, has_replicas: false });

    for (const text of texts) expect(text).not.toMatch(aboutReplicas);
    expect(texts[0]).toContain("other outages of nodes");
    expect(texts[0]).toContain("2 of 3 fault families untried");
  });
});
