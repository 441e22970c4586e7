// What a replay says before and after a fix. The system exists only as a rule (`../../testing/simulated-find.ts`).
import { appendFileSync } from "node:fs";
import { expect, test } from "vitest";
import { replayedLines } from "../../../cli/commands/replay-find.js";
import { folderWith } from "../../../cli/testing/perform.js";
import { runsWith, simulatedFind, type Bug, inSeries, type RunPlan } from "../../testing/simulated-find.js";
import type { Find } from "./find.js";
import { shrinkJournalOf } from "./journal.js";
import { Repeater } from "./repeater.js";
import { replayFind } from "./replay-find.js";
import { Search } from "./search.js";

const bug: Bug = { needs: [21, 23], rateIn: () => 0.3 };
const fixed: Bug = { ...bug, rateIn: () => 0 };
const tenMinutesMs = 600_000;

const newFind = (): Find => ({ ...simulatedFind, folder: folderWith({}).cwd });

const replay = (find: Find, run: RunPlan, signal = new AbortController().signal) =>
  replayFind(find, { run: inSeries(run), signal, budgetMs: tenMinutesMs, resultsFolder: find.folder });

async function shrunkFind(): Promise<Find> {
  const find = newFind();
  const journal = shrinkJournalOf(find);
  const options = { run: runsWith(bug, 1), signal: new AbortController().signal, budgetMs: 3 * tenMinutesMs };
  await new Repeater(new Search(find), {
    ...options,
    run: inSeries(options.run),
    onAttempt: (attempt) => journal.append(attempt),
  }).shrink();
  return find;
}

test("a replay ends at the first failure, and counts it together with those of earlier replays", async () => {
  const find = newFind();

  const first = await replay(find, runsWith(bug, 1));
  const second = await replay(find, runsWith(bug, 2));

  expect(first).toMatchObject({ violated: { end: "failed" }, confidence: null, withBug: { failures: 1 } });
  expect(second.withBug?.failures).toBe(2);
});

test("without a known rate, clean trials give no confidence", async () => {
  const replayed = await replay(newFind(), runsWith(fixed, 1));

  expect(replayed).toMatchObject({ end: "budget", violated: null, confidence: null, withBug: null });
});

test("after a fix, the replay of a shrunk find ends as soon as it is 95 % sure", async () => {
  const find = await shrunkFind();

  const replayed = await replay({ ...find, build: "with the fix" }, runsWith(fixed, 1));

  expect(replayed).toMatchObject({ end: "finished", violated: null });
  expect(replayed.confidence).toBeGreaterThanOrEqual(0.95);
  expect(replayed.counted.clusters).toBeGreaterThan(2);
  expect(replayedLines(replayed, find)[0]).toMatch(/^FIXED/);
  expect(replayedLines(replayed, find, ["a host was refused"])).toContainEqual(
    expect.stringMatching(/^warning +a host/),
  );
});

test("a replay does not call a bug fixed if every other run has needed an excuse", async () => {
  const runFixed = runsWith(fixed, 1);
  let runCount = 0;
  const excusing: RunPlan = async (plan) => {
    const run = await runFixed(plan);
    runCount += 1;
    if (run?.reached === undefined || runCount % 2 === 1) return run;

    const trials = run.reached.trials.map((trial) => ({ ...trial, excuse: "a kill may lose data" }));
    return { ...run, reached: { ...run.reached, trials } };
  };

  const replayed = await replay({ ...(await shrunkFind()), build: "with an excuse" }, excusing);

  expect(replayed.valid).toBe("unknown");
});

test("a replay does not call a bug fixed that longer faults still show", async () => {
  const isLonger = (plan: object): boolean => "faults" in plan;
  const failure = { valid: false, violations: [{ class: "stale read", checker: "", fingerprint: "", message: "" }] };
  const runFixed = runsWith(fixed, 1);
  const outlasts: RunPlan = async (plan) => {
    const run = await runFixed(plan);
    return run && isLonger(plan) ? { ...run, ...failure } : run;
  };

  const replayed = await replay({ ...(await shrunkFind()), build: "with more retries" }, outlasts);

  expect(replayed).toMatchObject({ valid: false, violated: { variation: expect.stringMatching(/^faults of up to/) } });
});

test("clean trials in which no election takes place give no confidence", async () => {
  const replayed = await replay(await shrunkFind(), runsWith({ ...fixed, effects: ["pause"] }, 1));

  expect(replayed).toMatchObject({ counted: { trials: 0 }, confidence: 0 });
});

test("a replay goes on from an interrupted one, but not from one that has ended, nor with another build", async () => {
  const find = await shrunkFind();
  const interruptAfterTwoRuns = async (): Promise<void> => {
    const interrupt = new AbortController();
    const run = runsWith(fixed, 1);
    const results = [run, run];
    const runOrInterrupt: RunPlan = (plan) => {
      if (results.length === 0) interrupt.abort();
      return results.pop()?.(plan) ?? Promise.resolve(null);
    };
    await replay(find, runOrInterrupt, interrupt.signal);
  };
  const newRunsOf = async (replayed: Find): Promise<number> => {
    const plans: unknown[] = [];
    const run = runsWith(fixed, 1);
    await replay(replayed, (plan) => (plans.push(plan), run(plan)));
    return plans.length;
  };
  const runsFromStart = await newRunsOf(find);

  await interruptAfterTwoRuns();
  expect(await newRunsOf(find)).toBe(runsFromStart - 2);
  expect(await newRunsOf(find)).toBe(runsFromStart);

  await interruptAfterTwoRuns();
  expect(await newRunsOf({ ...find, build: "with the fix" })).toBe(runsFromStart);
});

test("a line of the journal that a kill has cut short is left out, and any other damage is reported", async () => {
  const find = await shrunkFind();
  const journal = shrinkJournalOf(find);
  const entries = journal.read();

  appendFileSync(journal.file, '\n{"stage":"measu');
  expect(journal.read()).toEqual(entries);

  appendFileSync(journal.file, '\n{"stage":"resting"}');
  expect(() => journal.read()).toThrow("attempts.jsonl is damaged: stage");
});

test("a journal keeps the runs whose removed threshold was 0, and forgets those in which it had an effect", async () => {
  const journal = shrinkJournalOf(await shrunkFind());
  const entries = journal.read().slice(0, 1);
  journal.remove();

  for (const entry of entries)
    for (const thresholds of ["groups=2,housekeeping-every=0", "groups=4,housekeeping-every=10"])
      journal.append({ ...entry, candidate: { ...entry.candidate, thresholds } });

  expect(journal.read().map(({ candidate }) => candidate.thresholds)).toEqual(["groups=2"]);
});

test("a journal cannot bring a workload that the run does not have", async () => {
  const find = await shrunkFind();
  const journal = shrinkJournalOf(find);

  for (const entry of journal.read())
    journal.append({ ...entry, candidate: { ...entry.candidate, workloads: ["log"] } });

  expect(() => journal.read()).toThrow("it names the workload log, which the run does not have");
});
