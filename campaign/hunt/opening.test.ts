// A hunt that begins with a run of experiments: what its runs get, and which finds it makes of their made-up results.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { UnknownReason } from "../../checker/index.js";
import { countTransitions } from "../../nemesis/index.js";
import type { RunSummary, SeenViolation } from "../batch/run-summary.js";
import { hasFound } from "../summary/resume.js";
import type { HuntWork } from "../record/header.js";
import { summarise } from "../summary/summary.js";
import { findCardsOf } from "../views/find-cards.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { realHuntOf, type RealHunt } from "./choices.js";
import { openFindsIn } from "./finisher.js";
import { realHuntRunner } from "./runner.js";
import "../../system/extension.js";

const families = [
  { name: "experiments", weight: 1, precedesSearch: true, standsFor: ["rival"] },
  { name: "rival", weight: 1 },
  { name: "other", weight: 1 },
] as const;
const pairs = families.map(({ name }) => ({ workload: "register", family: name }));
const ofStore = await realHuntOf({ on: "local", nodes: 3 });
const hunt: RealHunt = { ...ofStore, families, choices: [{ size: { nodes: 3 }, nodes: 3, weight: 1, pairs }] };

function sessionOf(work: Partial<HuntWork> = {}, chosen = hunt) {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" }, ...work }));
  const campaignRunner = { requestOf: () => ({ args: [] }), isFinal: () => true };
  const runner = realHuntRunner(chosen, record, { runner: campaignRunner, workers: 2, untilMs: Infinity });

  /** Makes the next run, and returns its options together with its request. */
  const make = (result: RunSummary, leftMs = 300_000) => {
    const { runs: run } = record.tally;
    const request = runner.requestOf(run, leftMs);
    if (request === null) return null;

    const directory = join(record.folder.directory, `run-${run + 1}`);
    mkdirSync(directory);
    record.ended(run, runner.collect?.(run, { ...result, directory }) ?? result, result.valid !== undefined);
    return { ...record.tally.cellOf(run), request };
  };
  return { record, make, finds: () => summarise(record.tally, null).finds };
}

const lostWrite: SeenViolation = { class: "lost write", checker: "c", fingerprint: "lost write/c", message: "why" };

function confirmedAt(site: string, failures = 5): SeenViolation {
  const measured = { failures, trials: 5 };
  const experiment = { kind: "made-up", design: site, title: site, steps: [`Minos breaks it ${site}.`], measured };
  return {
    ...lostWrite,
    message: `It was lost ${site}.`,
    window: { fromNs: 0, likelyNs: 0, toNs: 0, site },
    experiment,
  };
}

const failedWith = (...violations: readonly SeenViolation[]): RunSummary => resultOf(1, { violations });

describe("the opening", () => {
  test("is the first run, has the machine to itself, and leaves time for the search", () => {
    const { make } = sessionOf();

    const first = make(resultOf(0));
    const second = make(resultOf(0));

    expect(first).toMatchObject({ nemesis: "experiments", speed: 1, request: { needsMachine: true } });
    expect(first?.time_limit_ms).toBeGreaterThan(150_000);
    expect(first?.time_limit_ms).toBeLessThanOrEqual(240_000);
    expect(second?.nemesis?.split(",").toSorted()).toEqual(["other", "rival"]);
    expect(second?.request).not.toHaveProperty("needsMachine");
  });

  test("is left out if the search would get no run", () => {
    expect(sessionOf().make(resultOf(0), 120_000)?.nemesis).not.toContain("experiments");
    expect(sessionOf({ runs: 1 }).make(resultOf(0))?.nemesis).not.toContain("experiments");
  });

  test("is followed by a run of the search even if it has taken longer than planned", () => {
    const { make } = sessionOf();
    make(resultOf(0));

    expect(make(resultOf(0), 15_000)?.nemesis).toContain("other");
    expect(make(resultOf(0), 15_000)).toBeNull();
  });

  test("gets a second try after a failed boot, and no third", () => {
    const { make } = sessionOf();
    const failedBoot = resultOf(2, { valid: undefined, error: { code: "system", message: "no boot" } } as object);

    const runs = [make(failedBoot), make(failedBoot), make(failedBoot)];

    expect(runs.map((run) => run?.is_opening === true)).toEqual([true, true, false]);
  });

  test("is the whole hunt if --nemesis names only its family", () => {
    const choices = hunt.choices.map((choice) => ({ ...choice, pairs: pairs.slice(0, 1) }));
    const { make } = sessionOf({}, { ...hunt, choices, pinned: { ...hunt.pinned, nemesis: true } });

    expect(make(resultOf(0))?.time_limit_ms).toBeGreaterThan(240_000);
    expect(make(resultOf(0))).toBeNull();
  });

  test("keeps out for some runs the families that would end at its finds", () => {
    const { make } = sessionOf();
    make(failedWith(confirmedAt("at COMMIT")));

    const later = Array.from({ length: 4 }, () => make(resultOf(0))?.nemesis?.includes("rival"));

    expect(later).toEqual([false, false, false, true]);
  });
});

describe("the violations that a run has confirmed by itself", () => {
  test("are confirmed finds, each with its own story and command, and get no repeats", () => {
    const { make, finds, record } = sessionOf();
    make(failedWith(confirmedAt("at COMMIT"), confirmedAt("at LPUSH")));

    expect(finds()).toMatchObject([
      { confirmed: true, summary: "It was lost at COMMIT.", keep: expect.stringMatching(/ci add \S+ --find 1$/) },
      { confirmed: true, steps: ["Minos breaks it at LPUSH."], again: expect.stringMatching(/replay \S+ --find 2$/) },
    ]);
    expect(openFindsIn(record.tally)).toEqual([]);
  });

  test("each lead from the page of the hunt to their own place in the run's report", () => {
    const { make, record } = sessionOf();
    make(failedWith(confirmedAt("at the commit"), confirmedAt("at the push")));

    const cards = findCardsOf(summarise(record.tally, null), () => "report.html");
    expect(cards.map(({ link }) => link)).toEqual(["report.html#find-1", "report.html#find-2"]);
  });

  test("get no command for a regression unless they have always failed", () => {
    const { make, finds } = sessionOf();
    make(failedWith(confirmedAt("at COMMIT", 3)));

    expect(finds()).toMatchObject([{ confirmed: true, keep: undefined, status: expect.stringContaining("3 of 5") }]);
  });

  test("hide no other violation of their run", () => {
    const { make, finds, record } = sessionOf();
    make(failedWith(confirmedAt("at COMMIT"), { ...lostWrite, class: "crash", message: "n1 has crashed." }));

    expect(finds()[1]).toMatchObject({ confirmed: false, summary: "n1 has crashed.", shrink: undefined });
    expect(openFindsIn(record.tally)).toEqual([]);
  });

  test("leave a failure of the search that they do not explain to the repeats", () => {
    const { make, finds, record } = sessionOf();
    make(failedWith(confirmedAt("at COMMIT")));
    make(failedWith(lostWrite));

    expect(finds().map(({ runs }) => runs)).toEqual([[1], [2]]);
    expect(openFindsIn(record.tally)).toMatchObject([{ run: 1 }]);
  });

  test("let a hunt pass if they are parked, unless the opening was cut short", () => {
    const parked = { ...confirmedAt("at COMMIT"), known: { title: "parked", link: "regressions/a", isAccepted: true } };
    const reached = {
      trials: [{ trial: 1, family: "experiments", begin_ns: 0, confirmed: true }],
      workloads: [{ name: "register", judged: true }],
      transitions: countTransitions([]),
    };
    const exitCodeWith = (unknown: readonly UnknownReason[]) => {
      const { make, record } = sessionOf();
      make({ ...failedWith(parked), reached, unknown });
      return summarise(record.tally, null).exit_code;
    };

    expect(exitCodeWith([])).toBe(0);
    expect(exitCodeWith([{ code: "interrupted", message: "why" }])).toBe(2);
  });

  test("end a hunt that is to stop at its first bug", () => {
    const { make, record } = sessionOf({ keep_going: false });
    make(failedWith(confirmedAt("at COMMIT")));

    expect(hasFound(record)).toBe(true);
  });
});
