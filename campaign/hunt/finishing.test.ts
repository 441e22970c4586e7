// What the repeats of its finds, and parked bugs, change in a hunt on real nodes. The results are made up.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { Conditions } from "../../checker/index.js";
import { kindOfCrash } from "../../common/index.js";
import { prepareRun } from "../../plan/index.js";
import { labelOf, type RunSummary, type SeenViolation } from "../batch/run-summary.js";
import { findLines } from "../record/finds.js";
import type { BatchRecord } from "../record/record.js";
import type { OtherFailure, Repeats } from "../record/repeats.js";
import { summarise } from "../record/summary.js";
import { readParkedBugs, type ParkedBug } from "../repro/regressions/parked.js";
import { signatureOf, withCause } from "../failure/signature.js";
import { huntWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { realHuntOf } from "./choices.js";
import { failureKeyOf } from "./failure-key.js";
import { openFindsIn } from "./finisher.js";
import { withTurn } from "./other-failures.js";
import { avoidingParkedBugs, withParkedBugs } from "./parked-bugs.js";
import "../../system/extension.js";

const conditionsOf = (faults: readonly string[]): Conditions => ({ within: faults, before: faults });

function violationAfter(faults: readonly string[], name = "lost write"): SeenViolation {
  const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions: conditionsOf(faults) };
  return { class: name, checker: "c", fingerprint: `${name}/c`, message: "why", window };
}

const signatureNeeding = (faults: readonly string[]) =>
  withCause(signatureOf([violationAfter(faults)]), { within: faults, before: [] });

/** A hunt each of whose runs has ended with one of these violations. */
const huntWith = (...violations: readonly SeenViolation[]): BatchRecord =>
  huntOfRuns(...violations.map((violation) => ({ violations: [violation] })));

function huntOfRuns(...results: readonly Pick<RunSummary, "violations" | "sizes">[]): BatchRecord {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" } }));

  for (const [run, result] of results.entries()) {
    const directory = join(record.folder.directory, `run-${run + 1}`, "stamp");
    mkdirSync(directory, { recursive: true });
    const failure = { ...result, directory, story: ["Minos paused n1.", "A write was lost."] };
    record.ended(run, resultOf(1, { ...failure, find: failureKeyOf(failure) }), true);
  }
  return record;
}

const inVain: Repeats = {
  turns: 1,
  is_confirmed: false,
  is_reproduced: false,
  clean_trials: 24,
  measured: { failures: 0, trials: 0, clusters: 0 },
  rate: "",
  steps: [],
  latest: null,
  other_failures: [],
};

const confirmedWith = (faults: readonly string[]): Repeats => ({
  ...inVain,
  is_confirmed: true,
  is_reproduced: true,
  measured: { failures: 5, trials: 5, clusters: 5 },
  rate: "5 of 5 trials (at least 47 %)",
  steps: ["Killed: n1, for 2 s."],
  latest: { message: "The write of 7 was lost.", report: "shrink/report.html" },
  signature: signatureNeeding(faults),
});

const findsIn = ({ tally }: BatchRecord) => summarise(tally, null).finds ?? [];
const runsOfFinds = (record: BatchRecord) => findsIn(record).map(({ runs }) => runs);

describe("the finds of a hunt", () => {
  test("a confirmed find takes the runs that fit its cause, and leaves those that only look like it", () => {
    const record = huntWith(violationAfter(["pause", "kill"]), violationAfter(["pause"]), violationAfter(["kill"]));
    expect(runsOfFinds(record)).toEqual([[1, 2, 3]]);

    record.repeated(0, confirmedWith(["kill"]));

    expect(runsOfFinds(record)).toEqual([[1, 3], [2]]);
  });

  test("two symptoms of one loss become one find once its cause is known", () => {
    const record = huntWith(violationAfter(["kill"]), violationAfter(["kill"], "stale read"));
    expect(runsOfFinds(record)).toEqual([[1], [2]]);

    record.repeated(0, confirmedWith(["kill"]));

    expect(findsIn(record)).toMatchObject([{ classes: ["lost write", "stale read"], runs: [1, 2] }]);
  });

  test("a find whose cause was too narrow joins one that needs less", () => {
    const atPoint = ["kill", "fault at sync wal"];
    const record = huntWith(violationAfter(atPoint), violationAfter(["kill"]), violationAfter(atPoint));

    record.repeated(0, confirmedWith(atPoint));
    record.repeated(1, confirmedWith(["kill"]));

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2, 3], cause: { within: ["kill"] } }]);
  });

  test("two confirmed causes stay apart, also if the run of one happened to have the faults of the other", () => {
    const record = huntWith(violationAfter(["partition", "pause", "kill"]), violationAfter(["kill"]));

    record.repeated(0, confirmedWith(["partition", "pause"]));
    record.repeated(1, confirmedWith(["kill"]));

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  test("one crash is one find, whichever of its reports has come first, and a later or remote crash is no part of it", () => {
    const crash = (logLine: string, timeNs = 1e9): SeenViolation => ({
      ...violationAfter([], "crash"),
      logLine,
      timeNs,
    });
    const panic = crash("a job has failed");
    const exit = crash("panic: the index differs");
    const record = huntOfRuns(
      { violations: [panic, exit] },
      { violations: [exit, panic] },
      { violations: [crash("out of range"), crash("a job has failed", 9e9), { ...panic, message: "Node n2 exited" }] },
    );
    expect(runsOfFinds(record)).toEqual([[1, 2], [3]]);

    const signature = { classes: ["crash"], crash: kindOfCrash("a job has failed") };
    record.repeated(0, { ...confirmedWith([]), signature });

    expect(runsOfFinds(record)).toEqual([[1, 2], [3]]);
  });

  test("a confirmed find tells the failure of its small plan, and offers the regression, also after a resume", () => {
    const record = huntWith(violationAfter(["pause", "kill", "broken request COMMIT"]));
    record.repeated(0, confirmedWith(["kill", "broken request COMMIT"]));
    const directory = join(record.folder.directory, "run-1", "stamp");

    expect(findsIn(reopened(record)).flatMap(findLines)).toEqual([
      "found    lost write in 1 run, first in run 1",
      "  The write of 7 was lost.",
      "  1. Killed: n1, for 2 s.",
      "  Each failure had: broken request COMMIT.",
      "  status Confirmed: these steps failed in 5 of 5 trials (at least 47 %).",
      `  report ${directory}/shrink/report.html`,
      `  again  minos replay ${directory}`,
      `  keep   minos ci add ${directory}`,
    ]);
  });

  test("a find that did not come again says that its story only suspects", () => {
    const record = huntWith(violationAfter(["pause"]));

    record.repeated(0, inVain);

    expect(findsIn(record)).toMatchObject([
      {
        confirmed: false,
        summary: "Minos paused n1. A write was lost.",
        status:
          "Seen once: it did not come again in 24 trials with some or all of its faults. The story only suspects the faults that came last.",
        keep: undefined,
      },
    ]);
  });
});

describe("another failure in the repeats of a find", () => {
  const otherFailure = (violation: SeenViolation): OtherFailure => ({
    folder: "shrink/runs/7",
    violations: [violation],
    find: failureKeyOf({ violations: [violation] }),
  });

  function huntWhoseRepeatHad(violation: SeenViolation, ...laterRuns: readonly SeenViolation[]): BatchRecord {
    const record = huntWith(violationAfter(["pause", "kill"]), ...laterRuns);
    mkdirSync(join(record.folder.directory, "run-1", "stamp", "shrink/runs/7"), { recursive: true });
    record.repeated(0, { ...confirmedWith(["kill"]), other_failures: [otherFailure(violation)] });
    return record;
  }

  test("is a new find if it has done without the cause, and gets its turn", () => {
    const record = huntWhoseRepeatHad(violationAfter(["pause"]));
    const directory = join(record.folder.directory, "run-1", "stamp", "shrink/runs/7");

    const [, second] = findsIn(reopened(record)).map(findLines);

    expect(second?.[0]).toBe("found    lost write in a repeat of run 1");
    expect(second).toContain(`  shrink minos shrink ${directory}`);
    expect(openFindsIn(record.tally)).toMatchObject([{ run: 0, directory, repeatFolders: ["shrink/runs/7"] }]);
  });

  test("is confirmed by its own turn, which leaves the first find as it was", () => {
    const record = huntWhoseRepeatHad(violationAfter(["pause"]));
    const turn = {
      repeatFolders: ["shrink/runs/7"],
      experiments: confirmedWith(["pause"]),
      others: [otherFailure(violationAfter(["pause"], "unavailable"))],
    };

    record.repeated(0, withTurn(record.tally.repeats.get(0), turn));

    expect(findsIn(reopened(record)).map(({ cause }) => cause?.within)).toEqual([["kill"], ["pause"]]);
    expect(findsIn(record).map((find) => find.other_failures.length)).toEqual([0, 1]);
    expect(openFindsIn(record.tally)).toEqual([]);
  });

  test("joins a run of the search that has its symptom", () => {
    const record = huntWhoseRepeatHad(violationAfter(["pause"]), violationAfter(["partition"]));

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  test("is only listed with the find if it has had the same faults, unless it is a crash", () => {
    const withOutage = huntWhoseRepeatHad(violationAfter(["kill"], "unavailable"));
    const withCrash = huntWhoseRepeatHad(violationAfter(["kill"], "crash"));

    expect(findsIn(withOutage)).toMatchObject([{ other_failures: [{ summary: "why" }] }]);
    expect(findsIn(withCrash)).toMatchObject([{ other_failures: [] }, { classes: ["crash"], only_in_repeat: true }]);
  });

  test("is no find if it is a known bug", () => {
    const known = { title: "a gap", link: "https://x", isAccepted: true };

    expect(findsIn(huntWhoseRepeatHad({ ...violationAfter(["pause"]), known }))).toHaveLength(1);
  });
});

describe("the turns of repeats", () => {
  const openRunsOf = ({ tally }: BatchRecord) => openFindsIn(tally).map(({ run }) => run + 1);

  test("a new symptom comes before another cause of a confirmed one, which itself gets no further turn", () => {
    const record = huntWith(violationAfter(["kill"]), violationAfter(["pause"]), violationAfter([], "unavailable"));

    record.repeated(0, confirmedWith(["kill"]));

    expect(openRunsOf(record)).toEqual([3, 2]);
  });

  test("a failure that did not come again gets a second turn only if the search has met it twice", () => {
    const once = huntWith(violationAfter(["kill"]));
    const twice = huntWith(violationAfter(["kill"]), violationAfter(["kill"]));

    for (const record of [once, twice]) record.repeated(0, inVain);

    expect([openRunsOf(once), openRunsOf(twice)]).toEqual([[], [2]]);
  });

  test("the run with the fewest faults is repeated, until shrinking has brought another one further", () => {
    const runWith = (faults: number) => ({
      violations: [violationAfter(["kill"])],
      sizes: { operations: 9, completed: 9, faults, skipped_faults: 0, simulated_ms: 1 },
    });
    const record = huntOfRuns(runWith(70), runWith(10));
    expect(openRunsOf(record)).toEqual([2]);

    record.repeated(0, { ...inVain, is_reproduced: true, steps: ["Killed: n1.", "Paused: n2."] });

    expect(openRunsOf(record)).toEqual([1]);
  });

  test("a run whose worst violation is a known bug is not repeated for a lesser one", () => {
    const record = huntWith(violationAfter(["kill"], "crash"));
    const { last } = record.tally.state(0);
    const known = { ...violationAfter(["kill"]), known: { title: "a gap", link: "https://x", isAccepted: true } };
    const mixed = huntWith();

    mixed.ended(0, resultOf(1, { ...last, violations: [known, ...(last?.violations ?? [])] }), true);

    expect([openRunsOf(record), openRunsOf(mixed)]).toEqual([[1], []]);
  });

  test("an accepted bug is not repeated", () => {
    const known = { title: "a gap", link: "https://x", isAccepted: true };

    expect(openRunsOf(huntWith({ ...violationAfter(["kill"]), known }))).toEqual([]);
  });
});

describe("a parked bug", () => {
  const bug: ParkedBug = {
    name: "lost",
    title: "A kill loses a write.",
    folder: "regressions/lost",
    classes: ["lost write"],
    cause: { within: ["kill"], before: [] },
    side_effects: ["unavailable/c"],
    families: ["restarts"],
  };
  const labelWith = (run: Partial<RunSummary>, parked = bug) => labelOf(withParkedBugs(resultOf(1, run), [parked]));

  test("excuses a violation that fits its cause", () => {
    expect(labelWith({ violations: [violationAfter(["pause", "kill"])] })).toBe("known bug");
  });

  test("does not excuse the same symptom under other faults", () => {
    expect(labelWith({ violations: [violationAfter(["pause"])] })).toBe("violation");
  });

  test("does not excuse a further violation of its run", () => {
    const violations = [violationAfter(["kill"]), violationAfter(["kill"], "crash")];

    expect(labelWith({ violations })).toBe("violation");
  });

  test("excuses its usual side effect only beside its own violation", () => {
    const outage = violationAfter(["kill"], "unavailable");

    expect(labelWith({ violations: [violationAfter(["kill"]), outage] })).toBe("known bug");
    expect(labelWith({ violations: [outage] })).toBe("violation");
  });

  test("excuses nothing if only its class is known", () => {
    const { cause: _cause, ...withoutCause } = bug;

    expect(labelWith({ violations: [violationAfter(["kill"])] }, withoutCause)).toBe("violation");
  });

  test("that the system documents does not excuse a violation that it does not", () => {
    expect(labelWith({ violations: [violationAfter(["kill"])] }, { ...bug, documented: true })).toBe("violation");
  });

  test("takes its family out of a hunt, unless the user has chosen the faults", async () => {
    const familiesOf = async (nemesis?: string) => {
      const options = { on: "local", nodes: 3, workload: "register", ...(nemesis !== undefined && { nemesis }) };
      const { hunt } = avoidingParkedBugs(await realHuntOf(options), [bug]);
      return hunt.choices.flatMap(({ pairs }) => pairs.map(({ family }) => family));
    };

    expect(await familiesOf()).not.toContain("restarts");
    expect(await familiesOf("restarts,churn")).toContain("restarts");
  });

  test("holds only for the settings under which it has shown, and only while it is parked", async () => {
    const { plan } = await prepareRun({ flags: { on: "local", nemesis: "restarts", seed: 1 }, file: null });
    const root = newResultsFolder();
    const counts = { trials: 5, clusters: 5 };
    const common = { format: "minos-regression", version: 1, kind: "repeats", title: "Lost.", took_ms: 1 };
    const regression = { ...common, classes: ["lost write"], effects: [], measured: { failures: 5, ...counts } };

    for (const [name, parked] of Object.entries({ open: true, closed: false })) {
      mkdirSync(join(root, name));
      writeFileSync(join(root, name, "plan.json"), JSON.stringify(plan));
      writeFileSync(join(root, name, "regression.json"), JSON.stringify({ ...regression, clean: counts, parked }));
    }

    expect(readParkedBugs(root, plan).bugs).toMatchObject([{ name: "open", families: ["restarts"] }]);
    expect(readParkedBugs(root, { ...plan, settings: "DB_PASSWORD=another" }).bugs).toHaveLength(1);
    expect(readParkedBugs(root, { ...plan, settings: "fsync=off" })).toEqual({ bugs: [], foreign: ["open"] });
  });
});
