// What the repeats of its finds change in a hunt on real nodes. The results are made up.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { Conditions } from "../../checker/index.js";
import { kindOfCrash } from "../../common/index.js";
import { countTransitions } from "../../nemesis/index.js";
import { signatureOf, withCause } from "../../run/index.js";
import type { RunSummary, SeenViolation } from "../batch/run-summary.js";
import { doubtsAbout, findLines } from "../views/find-text.js";
import { shortSummary, type SummaryContext } from "../views/short-summary.js";
import { plainLine } from "../views/summary-line.js";
import type { BatchRecord } from "../record/record.js";
import type { OtherFailure, Repeats } from "../record/repeats.js";
import { openRuns } from "../summary/resume.js";
import { timeIsUp } from "../record/state.js";
import { summarise } from "../summary/summary.js";
import { huntWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { failureKeyOf } from "../summary/failure-key.js";
import { endOfRepeats, openFindsIn, searchShouldRest, shareOfRepeats } from "./finisher.js";
import { withTurn } from "./other-failures.js";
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
  rate: "5 of 5 trials",
  steps: ["Killed: n1, for 2 s."],
  latest: { promise: "No write is lost.", message: "The write of 7 was lost.", report: "shrink/report.html" },
  signature: signatureNeeding(faults),
  cause: { within: faults, before: [] },
});

const terminalLinesOf = ({ tally }: BatchRecord, context: SummaryContext = {}): readonly string[] =>
  shortSummary(summarise(tally, null), context).flat().map(plainLine);

const findsIn = ({ tally }: BatchRecord) => summarise(tally, null).finds;
const runsOfFinds = (record: BatchRecord) => findsIn(record).map(({ runs }) => runs);

describe("the finds of a hunt", () => {
  test("a confirmed find takes the runs that fit its cause, and leaves those that only look like it", () => {
    const record = huntWith(violationAfter(["pause", "kill"]), violationAfter(["pause"]), violationAfter(["kill"]));
    expect(runsOfFinds(record)).toEqual([[1, 2, 3]]);

    record.repeated(0, confirmedWith(["kill"]));

    expect(runsOfFinds(record)).toEqual([[1, 3], [2]]);
  });

  test("losses are grouped by their sites, whatever their faults were, before and after one is confirmed", () => {
    const lostAt = (site: string, fault: string): SeenViolation => {
      const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions: conditionsOf([fault]), site };
      return { ...violationAfter([fault], "lost effect"), window };
    };
    const first = lostAt("INSERT", "kill");
    const record = huntWith(first, lostAt("SELECT", "kill"), lostAt("INSERT", "lost-answers"));
    expect(runsOfFinds(record)).toEqual([[1, 3], [2]]);

    const signature = withCause(signatureOf([first]), conditionsOf(["kill"]));
    record.repeated(0, { ...confirmedWith(["kill"]), signature, side_effects: [first.fingerprint] });

    expect(findsIn(record)).toMatchObject([
      { runs: [1, 3], site: "INSERT" },
      { runs: [2], site: "SELECT" },
    ]);
  });

  test("the page names a further site that the run of a find has had", () => {
    const lostAt = (site: string): SeenViolation => ({
      ...violationAfter([], "lost effect"),
      window: { fromNs: 0, likelyNs: 0, toNs: 1, site },
    });

    const record = huntOfRuns({ violations: [lostAt("at INSERT"), lostAt("at SELECT")] });

    expect(findsIn(record).flatMap(doubtsAbout)).toContain("Its runs also had: violations at SELECT.");
  });

  test("two symptoms of one loss become one find once its cause is known", () => {
    const record = huntWith(violationAfter(["kill", "pause"]), violationAfter(["kill"], "stale read"));
    expect(runsOfFinds(record)).toEqual([[1], [2]]);

    record.repeated(0, confirmedWith(["kill"]));

    expect(findsIn(record)).toMatchObject([{ classes: ["lost write", "stale read"], runs: [1, 2] }]);
  });

  test("before that, they are one find only if the rarer symptom has had what all runs of the other have in common", () => {
    const losses = [violationAfter(["power-cut", "pause"]), violationAfter(["power-cut", "latency"])];
    const staleRead = violationAfter(["power-cut"], "stale read");

    const record = huntWith(staleRead, ...losses, violationAfter(["pause"], "replica divergence"));

    expect(runsOfFinds(record)).toEqual([[1, 2, 3], [4]]);
  });

  test("a loss after a plain kill joins a find at a crash point only once it has not come again, and is listed as doubtful", () => {
    const atPoint = ["crash-point", "kill", "fault at rename snapshot"];
    const record = huntWith(violationAfter(atPoint), violationAfter(["kill"]));
    record.repeated(0, confirmedWith(atPoint));
    expect(runsOfFinds(record)).toEqual([[1], [2]]);

    record.repeated(1, inVain);

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);
  });

  test.each([
    ["joins a find at a crash point if it has come again only once in many trials", 0, 80, [[1, 2]]],
    ["joins that find too if its measured rate is just below one in twenty", 2, 45, [[1, 2]]],
    ["stays apart while too few trials have measured it", 0, 10, [[1], [2]]],
    ["stays apart if it comes in every tenth trial", 2, 20, [[1], [2]]],
  ])("a loss after a plain kill %s", (_, failures, trials, runs) => {
    const atPoint = ["crash-point", "kill", "fault at rename snapshot"];
    const record = huntWith(violationAfter(atPoint), violationAfter(["kill"]));
    record.repeated(0, confirmedWith(atPoint));

    record.repeated(1, { ...inVain, is_reproduced: true, measured: { failures, trials, clusters: trials } });

    expect(runsOfFinds(record)).toEqual(runs);
  });

  test("a rare loss after a plain kill does not replace the find at its crash point, even if it is confirmed", () => {
    const atPoint = ["crash-point", "kill", "fault at rename snapshot"];
    const record = huntWith(violationAfter(atPoint), violationAfter(["kill"]));
    record.repeated(0, confirmedWith(atPoint));

    record.repeated(1, { ...confirmedWith(["kill"]), measured: { failures: 3, trials: 300, clusters: 300 } });

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2], cause: { within: atPoint } }]);
  });

  test("a confirmed lucky kill takes no loss along that has had no kill", () => {
    const atPoint = ["crash-point", "kill", "fault at rename snapshot"];
    const record = huntWith(violationAfter(atPoint), violationAfter(["kill"]), violationAfter(["partition"]));
    record.repeated(0, confirmedWith(atPoint));

    record.repeated(1, { ...confirmedWith(["kill"]), measured: { failures: 3, trials: 300, clusters: 300 } });

    expect(runsOfFinds(record)).toEqual([[1, 2], [3]]);
  });

  test("luck explains no loss by a find that needs a failed call", () => {
    const atError = ["crash-point", "kill", "fault at write log", "error at write log"];
    const record = huntWith(violationAfter(atError), violationAfter(["kill"]));

    record.repeated(0, confirmedWith(atError));
    record.repeated(1, inVain);

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  describe("a loss after a partition, in a run that has had a power cut before,", () => {
    /** `conditionsOfTrials` are those of all trials in the window of the loss, if it has several. */
    function huntWithLoss(conditionsOfTrials?: readonly string[]): BatchRecord {
      const conditions = { within: ["partition"], before: ["power-cut", "partition"] };
      const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions, ...(conditionsOfTrials && { conditionsOfTrials }) };
      const late = { ...violationAfter([]), window };

      const record = huntWith(violationAfter(["power-cut"]), late);
      record.repeated(0, confirmedWith(["power-cut"]));
      return record;
    }

    test("joins the find of power cuts as a doubtful run, and gets one turn to show that it is another bug", () => {
      const record = huntWithLoss(["power-cut", "partition"]);
      expect(openFindsIn(record.tally)).toMatchObject([{ run: 1 }]);

      record.repeated(1, inVain);

      expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);
      expect(openFindsIn(record.tally)).toEqual([]);
    });

    test("stays apart if its data was lost within one trial", () => {
      const record = huntWithLoss();

      record.repeated(1, inVain);

      expect(runsOfFinds(record)).toEqual([[1], [2]]);
    });

    test("stays apart if its data was still there after the power cut", () => {
      const record = huntWithLoss(["pause", "partition"]);

      record.repeated(1, inVain);

      expect(runsOfFinds(record)).toEqual([[1], [2]]);
    });

    test("becomes a find of its own once it has come again without a power cut", () => {
      const record = huntWithLoss(["power-cut", "partition"]);

      record.repeated(1, { ...inVain, is_reproduced: true, cause: conditionsOf(["partition"]) });

      expect(runsOfFinds(record)).toEqual([[1], [2]]);
    });

    test("joins the find of power cuts as a doubtful run if its own repeats have needed one too", () => {
      const record = huntWithLoss(["power-cut", "partition"]);
      const cause = { within: ["partition"], before: ["power-cut"] };

      record.repeated(1, { ...confirmedWith(["partition"]), cause });

      expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2], cause: { within: ["power-cut"] } }]);
    });
  });

  test("a rare loss may be a lucky kill even if it has shown only some trials after that kill", () => {
    const atRename = ["crash-point", "fault at rename snapshot", "kill"];
    const conditions = { within: ["pause"], before: ["kill", "pause"] };
    const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions, conditionsOfTrials: ["kill", "pause"] };
    const record = huntWith(violationAfter(atRename), { ...violationAfter([]), window });

    record.repeated(0, confirmedWith(atRename));
    record.repeated(1, inVain);

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);
  });

  test("a rare loss joins the find whose cause is among its suspects, and not one that it may have hit by luck", () => {
    const atRename = ["crash-point", "fault at rename snapshot", "kill"];
    const atSync = ["crash-point", "fault at sync log", "error at sync log", "kill"];
    const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions: conditionsOf(["pause"]), conditionsOfTrials: atSync };
    const record = huntWith(violationAfter(atRename), violationAfter(atSync), { ...violationAfter([]), window });

    record.repeated(0, confirmedWith(atRename));
    record.repeated(1, confirmedWith(atSync));
    record.repeated(2, inVain);

    expect(runsOfFinds(record)).toEqual([[1], [2, 3]]);
  });

  test("a loss after an orderly stop is a doubtful run of one that needs only a kill, until it is confirmed itself", () => {
    const record = huntWith(violationAfter(["kill"]), violationAfter(["terminate", "pause"]));

    record.repeated(0, confirmedWith(["kill"]));
    expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);

    record.repeated(1, confirmedWith(["terminate"]));
    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  test("a loss after a power cut stays apart from one that needs an orderly stop", () => {
    const record = huntWith(violationAfter(["terminate"]), violationAfter(["power-cut", "kill"]));

    record.repeated(0, confirmedWith(["terminate"]));

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  test("a confirmed run is doubtful if it belongs to a find only through another doubtful run", () => {
    const causes = [["link-latency"], ["partition"], ["partition", "pause"]];
    const record = huntWith(...causes.map((faults) => violationAfter(faults)));

    record.repeated(0, { ...confirmedWith(["link-latency"]), has_minority_answer: true });
    record.repeated(1, { ...confirmedWith(["partition"]), has_minority_answer: true });
    record.repeated(2, confirmedWith(["partition", "pause"]));

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2, 3], doubtful_runs: [2, 3] }]);
  });

  test("the terminal names the doubtful runs of a confirmed find", () => {
    const record = huntWith(violationAfter(["kill"]), violationAfter(["terminate"]));

    record.repeated(0, confirmedWith(["kill"]));

    expect(terminalLinesOf(record)).toContain(
      "also     It also came in run 2, perhaps with the same cause, although no experiment has shown that.",
    );
  });

  test("an unconfirmed split brain keeps its command beside a confirmed plain loss", () => {
    const leaders = [
      { node: "n1", writes: 9 },
      { node: "n2", writes: 9 },
    ] as const;
    const splitBrain = { leaders, fromNs: 0, toNs: 1 };
    const record = huntWith(violationAfter(["kill"]), { ...violationAfter(["partition"]), splitBrain });

    record.repeated(0, confirmedWith(["kill"]));

    const output = terminalLinesOf(record).join("\n");
    expect(output).toContain("minos shrink");
    expect(output).not.toContain("may be the same bug");
  });

  test("an unconfirmed loss keeps its command beside a confirmed one that the system documents", () => {
    const documented = { message: "A failover may lose writes.", source: "the manual" };
    const record = huntWith({ ...violationAfter(["kill"]), documented }, violationAfter(["partition"]));

    record.repeated(0, confirmedWith(["kill"]));

    const output = terminalLinesOf(record).join("\n");
    expect(output).toContain("minos shrink");
    expect(output).not.toContain("may be the same bug");
  });

  test("a loss after an orderly stop stays apart from one that needs a power cut", () => {
    const record = huntWith(violationAfter(["power-cut", "kill"]), violationAfter(["terminate"]));

    record.repeated(0, confirmedWith(["power-cut", "kill"]));

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  describe("in a confirmed stale read under delays, a node has answered without a majority, so", () => {
    function huntWithReadAfterPartition(hasMinorityAnswer: boolean): BatchRecord {
      const readAfter = (fault: string, isMarked: boolean): SeenViolation => {
        const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions: conditionsOf([fault]) };
        return {
          ...violationAfter([], "stale read"),
          window: isMarked ? { ...window, hasMinorityAnswer: true } : window,
        };
      };

      const record = huntWith(readAfter("link-latency", true), readAfter("partition", hasMinorityAnswer));
      record.repeated(0, { ...confirmedWith(["link-latency"]), has_minority_answer: true });
      return record;
    }

    test("another one with such an answer joins it as a doubtful run, even if it is confirmed with a partition", () => {
      const record = huntWithReadAfterPartition(true);
      expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);

      record.repeated(1, { ...confirmedWith(["partition"]), has_minority_answer: true });

      expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);
    });

    test("one whose repeats have done without such an answer becomes a find of its own", () => {
      const record = huntWithReadAfterPartition(true);

      record.repeated(1, confirmedWith(["power-cut"]));

      expect(runsOfFinds(record)).toEqual([[1], [2]]);
    });

    test("one that a majority has answered stays apart, and the user is told to fix the confirmed one first", () => {
      const record = huntWithReadAfterPartition(false);

      expect(runsOfFinds(record)).toEqual([[1], [2]]);
      expect(terminalLinesOf(record).join("\n")).toMatch(/may be the same bug.*\nnext +minos ci add \S+$/);
    });
  });

  test("a failure that has shown a trial after its cause joins as a doubtful run only if it looks like the find", () => {
    const lateViolation = (name: string): SeenViolation => {
      const conditions = { within: ["pause"], before: ["kill", "pause"] };
      const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions, conditionsOfTrials: ["kill", "pause"] };
      return { ...violationAfter([], name), window };
    };
    const missedEvent = violationAfter(["kill"], "missed event");
    const record = huntWith(missedEvent, lateViolation("missed event"), lateViolation("lost write"));

    const signature = withCause(signatureOf([missedEvent]), { within: ["kill"], before: [] });
    record.repeated(0, { ...confirmedWith(["kill"]), signature });

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }, { runs: [3] }]);
  });

  test("a loss joins a crash at a crash point, and is doubtful if it has had a further suspect", () => {
    const atError = ["crash-point", "power-cut", "fault at sync log", "error at sync log"];
    const crash = violationAfter(atError, "crash");
    const others = [violationAfter([...atError, "partition"]), violationAfter(atError, "duplicate id")];
    const record = huntWith(crash, violationAfter(atError), ...others);

    record.repeated(0, { ...confirmedWith(atError), signature: signatureOf([crash]) });

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2, 3], doubtful_runs: [3] }, { runs: [4] }]);
  });

  test("a loss without the crash point stays apart, although another with its symptom has had that point", () => {
    const atError = ["crash-point", "power-cut", "fault at sync log", "error at sync log"];
    const crash = violationAfter(atError, "crash");
    const record = huntWith(crash, violationAfter([...atError, "partition"]), violationAfter(["partition"]));

    record.repeated(0, { ...confirmedWith(atError), signature: signatureOf([crash]) });

    expect(runsOfFinds(record)).toEqual([[1, 2], [3]]);
  });

  test("a split brain does not join a crash at a crash point, even if its trial had only that point", () => {
    const atError = ["crash-point", "power-cut", "fault at sync log", "error at sync log"];
    const crash = violationAfter(atError, "crash");
    const splitBrain = { ...violationAfter(atError), splitBrain: {} } as SeenViolation;
    const record = huntWith(crash, splitBrain);

    record.repeated(0, { ...confirmedWith(atError), signature: signatureOf([crash]) });

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  test("a split brain does not join a plain loss that needs the same faults", () => {
    const splitBrain = { ...violationAfter(["partition"]), splitBrain: {} } as SeenViolation;
    const record = huntWith(violationAfter(["partition"]), splitBrain, violationAfter(["partition"]));
    const signature = { ...signatureNeeding(["partition"]), isSplitBrain: false };

    record.repeated(0, { ...confirmedWith(["partition"]), signature });

    expect(runsOfFinds(record)).toEqual([[1, 3], [2]]);
  });

  test("a find whose cause was too narrow joins one that needs less", () => {
    const atPoint = ["kill", "fault at sync wal"];
    const record = huntWith(violationAfter(atPoint), violationAfter(["kill"]), violationAfter(atPoint));

    record.repeated(0, confirmedWith(atPoint));
    record.repeated(1, confirmedWith(["kill"]));

    expect(findsIn(record)).toMatchObject([{ runs: [1, 2, 3], cause: { within: ["kill"] } }]);
  });

  test("a run with the cause joins under a symptom that has come with the find's repeats, and under no other", () => {
    const withDuplicateId = (faults: readonly string[]) => violationAfter(faults, "duplicate id");
    const outage = violationAfter(["kill"], "unavailable");
    const record = huntWith(violationAfter(["kill"]), withDuplicateId(["kill"]), withDuplicateId(["pause"]), outage);

    record.repeated(0, { ...confirmedWith(["kill"]), side_effects: ["duplicate id/c"] });

    expect(runsOfFinds(record)).toEqual([[1, 2], [3], [4]]);
  });

  test.each([
    ["are one find if both need the same crash point", ["kill", "fault at sync wal"], [[1, 2]]],
    ["stay apart if both need only a kill", ["kill"], [[1], [2]]],
  ])("a confirmed loss and a confirmed crash %s", (_, faults, runs) => {
    const crash = { ...violationAfter(faults, "crash"), logLine: "bad checksum" };
    const record = huntWith(violationAfter(faults), crash);

    record.repeated(0, confirmedWith(faults));
    record.repeated(1, { ...confirmedWith(faults), signature: { classes: ["crash"], crash: "bad checksum" } });

    expect(runsOfFinds(record)).toEqual(runs);
  });

  test("wrong answers and diverged replicas are one find only if their objects have the same model", () => {
    const ofModel = (name: "wrong answer" | "replica divergence", model: string): SeenViolation => ({
      ...violationAfter([], name),
      window: { fromNs: 0, likelyNs: 0, toNs: 1, object: { model, writes: [] } },
    });

    const record = huntWith(
      ofModel("wrong answer", "stream"),
      ofModel("wrong answer", "consumer"),
      ofModel("wrong answer", "stream"),
      ofModel("replica divergence", "stream"),
    );

    expect(runsOfFinds(record)).toEqual([[1, 3, 4], [2]]);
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

  test("two panics stay apart although the same handler has reported both", () => {
    const reportsOf = (panic: string): readonly SeenViolation[] =>
      ["a job has failed", panic].map((logLine) => ({ ...violationAfter([], "crash"), logLine, timeNs: 1e9 }));
    const record = huntOfRuns(
      { violations: reportsOf("panic: the index differs") },
      { violations: reportsOf("panic: the event is too old") },
    );

    const signature = { classes: ["crash"], crash: kindOfCrash("a job has failed") };
    record.repeated(0, { ...confirmedWith([]), signature });

    expect(runsOfFinds(record)).toEqual([[1], [2]]);
  });

  test("a confirmed find tells the failure of its small plan, and offers the regression, also after a resume", () => {
    const record = huntWith(violationAfter(["pause", "kill", "broken request COMMIT"]));
    record.repeated(0, confirmedWith(["kill", "broken request COMMIT"]));
    const directory = join(record.folder.directory, "run-1", "stamp");

    expect(terminalLinesOf(reopened(record))).toEqual([
      "found    lost write in run 1",
      "         No write is lost.",
      "step 1   Killed: n1, for 2 s.",
      "story    The write of 7 was lost.",
      "cause    Each failure had: broken request COMMIT.",
      "status   Confirmed: these steps failed in 5 of 5 trials.",
      `report   ${directory}/shrink/report.html`,
      "system   the included store",
      expect.stringMatching(/^tried {4}1 run, /),
      `next     minos ci add ${directory}`,
    ]);
  });

  test("the only find of the latest hunt is kept without its folder", () => {
    const record = huntWith(violationAfter(["kill"]));
    record.repeated(0, confirmedWith(["kill"]));

    expect(terminalLinesOf(record, { isLatest: true }).at(-1)).toBe("next     minos ci add");
  });

  test("a confirmed find comes before an earlier one that is not, and each gets its command", () => {
    const record = huntWith(violationAfter(["pause"], "stale read"), violationAfter(["kill"]));
    record.repeated(1, confirmedWith(["kill"]));

    const lines = terminalLinesOf(record, { isLatest: true });

    expect(lines.filter((line) => line.startsWith("found"))).toEqual([
      "found    lost write in run 2",
      "found    stale read in run 1",
    ]);
    expect(lines.slice(-2)).toEqual([
      "next     minos ci add",
      `         minos shrink ${join(record.folder.directory, "run-1", "stamp")}`,
    ]);
  });

  test("if no find is confirmed, the most frequent one comes first, and only that one is to be shrunk", () => {
    const lostWrite = violationAfter(["kill"]);
    const record = huntWith(violationAfter(["pause"], "stale read"), lostWrite, lostWrite);

    const lines = terminalLinesOf(record, { isLatest: true });

    expect(lines[0]).toBe("found    lost write in 2 runs, first in run 2");
    expect(lines.slice(-2)).toEqual([
      "advice   No find is confirmed, and they may all be one bug. Shrink the most frequent one first.",
      `next     minos shrink ${join(record.folder.directory, "run-2", "stamp")}`,
    ]);
  });

  test("a find that did not come again says that its faults may be innocent", () => {
    const record = huntWith(violationAfter(["pause"]));

    record.repeated(0, inVain);

    expect(findsIn(record)).toMatchObject([
      {
        confirmed: false,
        summary: "Minos paused n1. A write was lost.",
        status:
          "Not confirmed, so the faults in its story may be innocent. It did not come again in 24 trials with some or all of its faults.",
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

    const [, second] = findsIn(reopened(record));

    expect(second && findLines(second).map(plainLine)).toContain("found    lost write in a repeat of run 1");
    expect(second?.shrink).toBe(`minos shrink ${directory}`);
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
    const withCrash = huntWhoseRepeatHad({ ...violationAfter(["kill"], "crash"), logLine: "bad checksum" });

    expect(findsIn(withOutage)).toMatchObject([{ other_failures: [{ summary: "why" }] }]);
    expect(findsIn(withCrash)).toMatchObject([{ other_failures: [] }, { classes: ["crash"], only_in_repeat: true }]);
  });

  test("is a symptom of the find even as a crash if the find needs a crash point, and so are later runs with it", () => {
    const atPoint = ["kill", "fault at sync wal"];
    const crash = { ...violationAfter(atPoint, "crash"), logLine: "bad checksum" };
    const record = huntWith(violationAfter(atPoint), crash);

    record.repeated(0, { ...confirmedWith(atPoint), other_failures: [otherFailure(crash)] });

    expect(findsIn(record)).toMatchObject([{ classes: ["lost write", "crash"], runs: [1, 2] }]);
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

  test("a find that has come again gets its second turn before another gets its first, but not its third", () => {
    const record = huntWith(violationAfter([], "unavailable"), violationAfter(["kill"]));
    const cameAgain = { ...inVain, is_reproduced: true, steps: ["Minos killed n1."] };

    const orders = [1, 2].map((turns) => {
      record.repeated(1, { ...cameAgain, turns });
      return openRunsOf(record);
    });

    expect(orders).toEqual([
      [2, 1],
      [1, 2],
    ]);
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

  test("a find that the search has often met goes before a slightly smaller one that it has met once", () => {
    const frequent = violationAfter(["partition", "latency", "pause"]);

    const record = huntWith(violationAfter(["kill", "pause"], "crash"), frequent, frequent, frequent);

    expect(openRunsOf(record)).toEqual([2, 1]);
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

test("the repeats get half of the machine only once each family has had a trial", () => {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" } }));
  const families = ["churn", "restarts"];
  record.canTry(families.map((family) => ({ workload: "set", family })));

  const shares = families.map((family, run) => {
    const trials = [{ trial: 1, family, begin_ns: 0, confirmed: true }];
    record.drew(run, { workload: "set", nemesis: family, settings: null, seed: run });
    record.ended(run, resultOf(0, { reached: { trials, workloads: [], transitions: countTransitions([]) } }), true);
    return shareOfRepeats(record.tally);
  });

  expect(shares).toEqual([0.25, 0.5]);
});

test("the repeats of a find get half of the machine until most of them have missed its failure", () => {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" } }));
  record.canTry([{ workload: "set", family: "churn" }]);
  const shareAfter = (...ends: readonly ("failed" | "clean")[]): number =>
    shareOfRepeats(
      record.tally,
      ends.map((end) => ({ end })),
    );

  expect(shareAfter()).toBe(0.5);
  expect(shareAfter("failed", "clean")).toBe(0.5);
  expect(shareAfter("failed", "clean", "clean")).toBe(0.25);
});

const huntThatEndsEarly = (): BatchRecord =>
  newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" }, keep_going: false }));

describe("the end of the repeats", () => {
  const fiveMinutes = { untilMs: 300_000, extraMs: 0 };

  test("they get the rest of the budget if it is too short for a further run of the search", () => {
    expect(endOfRepeats(huntWith().header, fiveMinutes, timeIsUp, 250_000)).toBe(300_000);
  });

  test("they end with a search that has made all its runs, unless the user has given them more time", () => {
    const { header } = huntWith();

    expect(endOfRepeats(header, fiveMinutes, null, 50_000)).toBe(50_000);
    expect(endOfRepeats(header, { ...fiveMinutes, extraMs: 20_000 }, null, 50_000)).toBe(70_000);
  });

  test("they outlast such a search in a hunt that ends with its first confirmed find", () => {
    expect(endOfRepeats(huntThatEndsEarly().header, fiveMinutes, null, 50_000)).toBe(300_000);
  });
});

test("unconfirmed finds only suspect their sites, and the advice that they share is printed once", () => {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" } }));
  for (const [run, site] of ["at INSERT", "at SELECT"].entries()) {
    const window = { fromNs: 0, likelyNs: 0, toNs: 1, site };
    const failure = { violations: [{ ...violationAfter([], "lost effect"), window }], notes: ["Raise the bound."] };
    record.ended(run, resultOf(1, { ...failure, find: failureKeyOf(failure) }), true);
  }

  const lines = terminalLinesOf(record).filter((line) => /^(?:cause|note)/.test(line));

  expect(lines.map((line) => line.replaceAll(/ +/g, " "))).toEqual([
    "cause The bug seems to lie at INSERT.",
    "note Raise the bound.",
    "cause The bug seems to lie at SELECT.",
  ]);
});

describe("a hunt that should not keep going", () => {
  const failed = { end: "failed" } as const;
  const clean = { end: "clean" } as const;

  test("makes further runs after a violation, but none once a find is confirmed", () => {
    const record = huntThatEndsEarly();
    const hasMoreRuns = (): boolean => openRuns(record).next().done !== true;
    record.ended(0, resultOf(1, { violations: [violationAfter(["kill"])] }), true);

    record.repeated(0, inVain);
    expect(hasMoreRuns()).toBe(true);

    record.repeated(0, confirmedWith(["kill"]));
    expect(hasMoreRuns()).toBe(false);
  });

  test("lets its search rest for a find, unless the repeats mostly miss the failure", () => {
    const { tally } = huntThatEndsEarly();

    expect(searchShouldRest(tally, null)).toBe(true);
    expect(searchShouldRest(tally, [failed, clean, clean, clean])).toBe(true);
    expect(searchShouldRest(tally, [clean, clean, clean])).toBe(false);
  });

  test("differs in that from a plain hunt, whose search never rests", () => {
    expect(searchShouldRest(huntWith().tally, [failed])).toBe(false);
  });
});
