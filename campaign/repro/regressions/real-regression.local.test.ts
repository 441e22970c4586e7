// Adds and performs regressions of the kind `repeats`. A script stands in for `minos run`, and makes up its trials.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { prepareRun } from "../../../plan/index.js";
import { classesOfSignature } from "../../../run/index.js";
import type { StoredRepro } from "../repro.js";
import { trialsOfList, type ListedFault } from "../../../nemesis/index.js";
import { createRepeatsRegression } from "./add-repeats.js";
import { measureReal } from "./cluster-runs.js";
import { performRepeats, type RepeatsToPerform } from "./real-regression.js";
import { regressionCheck } from "./regression-run.js";
import { formatFields, type RepeatsRegression } from "./regressions.js";
import { repeatsKind } from "./repeats-kind.js";

interface Behaviour {
  /** The trial in which each cluster fails, or null. */
  readonly failsIn?: number | null;
  /** The same for the known-bad build. */
  readonly knownBadFailsIn?: number | null;
  readonly effects?: readonly string[];
  /** The class of each violation. */
  readonly name?: string;
  readonly fingerprint?: string;
  /** The kinds of the faults before each violation. */
  readonly faults?: readonly string[];
  /** The code of the reason for which each run is unknown. */
  readonly unknown?: string;
  /** Whether a parked bug explains each violation, if the run is told of that bug. */
  readonly isParked?: boolean;
  /** Whether each violation is only suspected, because nobody has stated its bound. */
  readonly isOverdue?: boolean;
}

const script = `
  if (process.argv[2] !== "run") process.exit(0);
  const { readFileSync, writeFileSync } = require("node:fs");
  const behaviour = JSON.parse(readFileSync(__dirname + "/behaviour.json"));
  const { effects = ["kill", "election"], fingerprint = "one leader", faults = ["kill"], unknown } = behaviour;
  const plan = JSON.parse(readFileSync(process.argv[process.argv.indexOf("--plan") + 1]));
  const passes = (plan.faults ?? plan.nemesis.trials).at(-1)?.times ?? 0;
  const failsIn = (process.argv.includes("M14") ? behaviour.knownBadFailsIn : behaviour.failsIn) ?? Infinity;
  const fails = failsIn <= passes;
  writeFileSync(__dirname + "/results.txt", process.argv[process.argv.indexOf("--results") + 1]);

  const trials = Array.from({ length: Math.min(passes, failsIn) }, (_, index) => ({ trial: index + 1, begin_ns: index, effects }));
  const window = { fromNs: 0, likelyNs: 0, toNs: failsIn, conditions: { within: faults, before: faults } };
  const violation = { class: behaviour.name ?? "assertion", checker: "assertions", fingerprint, message: "Two leaders.", timeNs: failsIn, window };
  if (behaviour.isParked && process.argv.includes("--known-bugs")) violation.known = { link: "regressions/open", isAccepted: true };
  if (fails && behaviour.isOverdue) {
    const overdue = { code: "not-settled", cause: "overdue", message: "", suspected: violation };
    console.log(JSON.stringify({ valid: "unknown", summary: "", violations: [], unknown: [overdue], reached: { trials } }));
    process.exit(2);
  }
  console.log(JSON.stringify({
    valid: unknown ? "unknown" : !fails,
    summary: "",
    violations: fails ? [violation] : [],
    unknown: unknown ? [{ code: unknown, message: "" }] : [],
    reached: { trials },
  }));
  process.exitCode = unknown ? 2 : Number(fails);`;

function projectWith(behaviour: Behaviour) {
  const plan = {
    nemesis: { trials: [{ composition: "loop", times: 4, every_ms: 9_000, faults: trialsOfList([kill]) }] },
  };
  const files = { "plan.json": JSON.stringify(plan), "minos.cjs": script, "behaviour.json": JSON.stringify(behaviour) };
  const folder = folderWith(files).cwd;
  const context = {
    executable: join(folder, "minos.cjs"),
    resultsFolder: folder,
    signal: new AbortController().signal,
  };
  return { folder, context };
}

const kill: ListedFault = { kind: "kill", target: { by: "leader", group: 0 }, at_ms: 2_000, for_ms: 3_000 };

const leaders = {
  name: "leaders",
  classes: ["assertion"],
  fingerprints: ["one leader"],
  measured: { failures: 20, trials: 40, clusters: 20 },
  effects: ["kill", "election"],
  longer_fault_ms: 0,
  clean: { trials: 6, clusters: 3 },
};

function perform(behaviour: Behaviour, fields: Partial<RepeatsToPerform> = {}) {
  const { folder, context } = projectWith(behaviour);
  return performRepeats({ ...leaders, folder, ...fields }, { ...context, parkedIn: "regressions" });
}

test("a regression passes only when both its trials and its clusters are complete", async () => {
  expect(await perform({})).toEqual({
    kind: "passed",
    why: "fixed with 95 % confidence: 12 clean trials in 3 clusters; with the bug, 20 of 40 failed",
    runs: 3,
  });
});

test("a regression that names no length for longer faults gets them too", async () => {
  const { folder, context } = projectWith({});
  const { longer_fault_ms: _length, ...withoutLength } = leaders;

  const outcome = await performRepeats({ ...withoutLength, folder }, context);

  expect(outcome).toHaveProperty("why", expect.stringMatching(/; also clean with faults of up to 30 s$/));
});

test("a regression whose clean trials were lowered by hand claims only the confidence that they give", async () => {
  const outcome = await perform({}, { clean: { trials: 1, clusters: 1 } });

  expect(outcome).toHaveProperty("why", expect.stringMatching(/^fixed with 7\d % confidence/));
});

test("a violation ends the regression, and names its trial", async () => {
  expect(await perform({ failsIn: 3 })).toMatchObject({
    kind: "violated",
    remarks: ["in trial 3; 6 clean trials would make it fixed"],
  });
});

/** The first run is valid, and the run with longer faults fails. All others wait for that one, and then have no verdict. */
const scriptWithLongerFailure = `
  if (process.argv[2] !== "run") process.exit(0);
  const { existsSync, readFileSync, writeFileSync } = require("node:fs");
  const plan = JSON.parse(readFileSync(process.argv[process.argv.indexOf("--plan") + 1]));
  const has = (name) => existsSync(__dirname + "/" + name);
  const end = (exitCode, result) => {
    const reached = { trials: [{ trial: 1, begin_ns: 0, effects: ["kill"] }] };
    console.log(JSON.stringify({ summary: "", violations: [], unknown: [], reached, ...result }));
    process.exitCode = exitCode;
  };

  if (plan.faults !== undefined) {
    process.on("SIGINT", () => undefined).on("SIGTERM", () => undefined);
    end(1, { valid: false, violations: [{ class: "lost write", checker: "c", fingerprint: "f", message: "Lost." }] });
    writeFileSync(__dirname + "/longer", "");
  } else if (!has("first")) {
    writeFileSync(__dirname + "/first", "");
    end(0, { valid: true });
  } else {
    const timer = setInterval(() => {
      if (!has("longer")) return;
      clearInterval(timer);
      end(2, { valid: "unknown", unknown: [{ code: "starved", message: "" }] });
    }, 20);
  }`;

test("a violation under longer faults counts although the clean trials beside it have starved", async () => {
  const trials = [
    { family: "kills", load: "bursts", sequences: [{ steps: [{ kind: "kill", target: kill.target, for_ms: 3_000 }] }] },
  ];
  const plan = { nemesis: { trials: [{ composition: "loop", times: 1, faults: trials }] } };
  const folder = folderWith({ "plan.json": JSON.stringify(plan), "minos.cjs": scriptWithLongerFailure }).cwd;
  const context = {
    executable: join(folder, "minos.cjs"),
    resultsFolder: folder,
    signal: new AbortController().signal,
  };
  const regression = {
    name: "writes",
    folder,
    classes: ["lost write"],
    measured: { failures: 5, trials: 5, clusters: 5 },
    effects: ["kill"],
    longer_fault_ms: 30_000,
    clean: { trials: 2, clusters: 2 },
  };

  expect(await performRepeats(regression, context)).toMatchObject({
    kind: "violated",
    remarks: ["with faults of up to 30 s"],
  });
});

const cause = { within: ["kill"], before: [] };

test("a violation without the regression's cause fails it as another bug", async () => {
  expect(await perform({ failsIn: 1, faults: ["pause"] }, { cause })).toMatchObject({
    kind: "violated",
    isOtherBug: true,
    remarks: expect.arrayContaining([
      "it looks like the regression's own bug, but came without what that bug needs: kill",
    ]),
  });
});

test("runs that meet only a parked bug count neither as a violation nor as clean", async () => {
  expect(await perform({ failsIn: 1, faults: ["pause"], isParked: true }, { cause })).toEqual({
    kind: "ineffective",
    why: "only 0 of 6 clean trials; 3 runs had no verdict: it has met the known bug regressions/open",
  });
});

test("a regression learns of the bugs that are parked in the folder beside it", async () => {
  const { folder, context } = projectWith({ failsIn: 1, faults: ["pause"], isParked: true });
  const root = folderWith({
    "open/regression.json": JSON.stringify({ parked: true }),
    "fixed/plan.json": readFileSync(join(folder, "plan.json"), "utf8"),
  }).cwd;
  const common = { ...formatFields, kind: "repeats", title: "Two nodes lead.", took_ms: 1 } as const;
  const regression = { ...common, ...leaders, folder: join(root, "fixed"), cause };

  expect(await regressionCheck(regression, context).perform(60_000)).toMatchObject({ kind: "ineffective" });
});

test("a parked bug keeps a performance regression from measuring, and is not its violation", async () => {
  const { folder, context } = projectWith({ failsIn: 1, isParked: true });
  const run = { planFile: join(folder, "plan.json"), knownBad: null };

  expect(await measureReal(run, context)).toMatchObject({ kind: "violated" });
  expect(await measureReal(run, { ...context, parkedIn: "regressions" })).toMatchObject({
    kind: "ineffective",
    why: expect.stringMatching(/^a known bug has ended 3 runs in a row/),
  });
});

test("a parked bug does not excuse a violation that fits the cause of a fixed one", async () => {
  expect(await perform({ failsIn: 1, isParked: true }, { cause })).toMatchObject({ kind: "violated" });
});

test("a parked bug that still fails is only listed", async () => {
  expect(await perform({ failsIn: 2 }, { cause, parked: true })).toEqual({
    kind: "parked",
    why: "it still fails as expected, in trial 2",
    runs: 1,
  });
});

test("a bug that is only overdue stays parked, and never passes once it is not", async () => {
  const overdue = { failsIn: 2, isOverdue: true };

  expect(await perform(overdue, { cause, parked: true })).toMatchObject({ kind: "parked" });
  expect(await perform({ ...overdue, faults: ["pause"] }, { cause, parked: true })).toMatchObject({ kind: "suspect" });
  expect(await perform(overdue, { cause })).toMatchObject({ kind: "suspect" });
});

test("a parked bug does not excuse the same violation with another cause", async () => {
  const outcome = await perform({ failsIn: 1, faults: ["pause"] }, { cause, parked: true });

  expect(outcome).toMatchObject({ kind: "violated", isOtherBug: true });
});

test("a parked bug that stays away for three times the clean trials must be closed", async () => {
  const outcome = await perform({}, { cause, parked: true, clean: { trials: 4, clusters: 1 } });

  expect(outcome).toMatchObject({
    kind: "fixed",
    why: expect.stringMatching(/^the parked bug has not shown in 12 clean trials in 3 clusters; remove "parked" from /),
  });
});

test("a parked bug is not called fixed by runs without a verdict", async () => {
  expect(await perform({ unknown: "starved" }, { cause, parked: true })).toMatchObject({ kind: "starved" });
});

test("a regression whose trials have no election any more is ineffective", async () => {
  const outcome = await perform({ effects: ["kill"] });

  expect(outcome).toMatchObject({ kind: "ineffective" });
  expect(outcome).toHaveProperty("why", expect.stringContaining('only 0 of 8 trials had "election"'));
});

test("trials without a verdict do not count, and three such runs end the regression", async () => {
  expect(await perform({ unknown: "starved" })).toMatchObject({ kind: "starved", runs: 3 });
});

test("runs that test nothing make a regression ineffective, which --allow-unknown does not tolerate", async () => {
  expect(await perform({ unknown: "vacuous" })).toMatchObject({ kind: "ineffective" });
});

test("a known-bad build must fail the assertion that it failed at first", async () => {
  const fields = { known_bad: "M14", clean: { trials: 1, clusters: 1 } };

  expect(await perform({ knownBadFailsIn: 2 }, fields)).toMatchObject({ kind: "passed" });
  expect(await perform({ knownBadFailsIn: 2, fingerprint: "another" }, fields)).toMatchObject({ kind: "ineffective" });
});

async function add(behaviour: Behaviour, { knownBad = null as string | null, budgetMs = 60_000 } = {}) {
  const { folder, context } = projectWith(behaviour);
  const file = { options: {}, faults: [kill], requirements: {}, workloadOptions: {} };
  const { plan } = await prepareRun({ flags: { on: "local", nodes: 3, seed: 1 }, file });
  const violations = [
    { class: behaviour.name ?? "assertion", checker: "assertions", fingerprint: "one leader", timeNs: 6e9 },
  ];
  const repro = { path: folder, plan, valid: false, summary: "", violations } as unknown as StoredRepro;

  return { folder, addAgain: () => createRepeatsRegression(repro, { ...context, knownBad, budgetMs }) };
}

test("a new regression has its measured rate, what its trials did, and a loop that spreads them over clusters", async () => {
  const { file, run } = await (await add({ failsIn: 1 })).addAgain();

  expect(file).toMatchObject({
    kind: "repeats",
    fingerprints: ["one leader"],
    measured: { failures: 5, trials: 5, clusters: 5 },
    effects: ["kill", "election"],
    longer_fault_ms: 30_000,
    clean: { trials: 6, clusters: 6 },
  });
  expect(run).toMatchObject({ nemesis: { trials: [{ composition: "loop", times: 1 }] } });
});

test("a new regression whose repeats had no split brain says so", async () => {
  const { file } = await (await add({ failsIn: 1, name: "lost write" })).addAgain();

  expect(file).toMatchObject({ cause: { within: ["kill"] }, split_brain: false });
});

test("when the time is over, no regression is added, and the same command goes on from its runs", async () => {
  const { addAgain } = await add({ failsIn: 1 }, { budgetMs: 1 });

  await expect(addAgain()).rejects.toThrow("that takes 3 failures, and Minos has counted 0 so far");
  await expect(addAgain()).rejects.toThrow("has counted 1 so far");
});

test("the repeats of a new regression get a results folder of their own, so that `latest` stays on the failed run", async () => {
  const { folder, addAgain } = await add({ failsIn: 1 });

  await addAgain();

  expect(readFileSync(join(folder, "results.txt"), "utf8")).toBe(join(folder, "repeats"));
});

test("a regression with a known-bad build is refused while the current build has the bug too", async () => {
  const { addAgain } = await add({ failsIn: 1, knownBadFailsIn: 1 }, { knownBad: "M14" });

  await expect(addAgain()).rejects.toThrow(/the system does not pass .*: Two leaders/);
});

test("a parked regression says what it excuses, with each further violation that it lets pass", async () => {
  const { file } = await (await add({ failsIn: 1 })).addAgain();
  const bug = { classes: ["lost effect"], site: "at INSERT", side_effects: ["lost effect at SELECT"] };
  const { fingerprints: _fingerprints, cause: _cause, ...counts } = file as RepeatsRegression;

  const lines = repeatsKind.requirementsOf?.({ ...counts, ...bug, parked: true });

  expect(lines?.slice(1, 3)).toEqual([
    { label: "excuses", text: "each lost effect at INSERT, under any faults" },
    { label: "", text: "and in the same run lost effect at SELECT, which may be a second bug" },
  ]);
});

test.each([
  [
    "says that it excuses a split brain too if its repeats have had one",
    undefined,
    /after kill, even with a split brain$/,
  ],
  ["does not say so if they have had none", false, /after kill$/],
])("a parked loss of data %s", async (_, isSplitBrain, ending) => {
  const { file } = await (await add({ failsIn: 1 })).addAgain();
  const { fingerprints: _fingerprints, split_brain: _isSplitBrain, ...counts } = file as RepeatsRegression;
  const bug = {
    classes: [...classesOfSignature({ classes: [], isLoss: true })],
    cause: { within: ["kill"], before: [] },
    ...(isSplitBrain !== undefined && { split_brain: isSplitBrain }),
  };

  const lines = repeatsKind.requirementsOf?.({ ...counts, ...bug, parked: true });

  expect(lines?.[1]?.text).toMatch(ending);
});
