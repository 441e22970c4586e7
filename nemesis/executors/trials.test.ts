// Tests how the executor carries out trials and their backgrounds, in virtual time.
import { describe, expect, test } from "vitest";
import { loopOptions, never, setUp, setUpTrials } from "../testing/fake-executor.js";
import { runTrials, warmUpMs, type TrialHooks, type TrialLoopOptions } from "./trials.js";
import type { Trial } from "../trial.js";
import { numbered } from "./numbering.js";
import { trialsOfList, type ListedFault } from "../written-list.js";

const inTrial = (trial: number, forMs = 500) => ({ at_ms: 0, for_ms: forMs, paced: true, trial, family: "a" });
const pause = (node: string, trial: number): ListedFault => ({
  kind: "pause",
  target: { by: "name", nodes: [node] },
  ...inTrial(trial),
});
const slowLink: ListedFault = {
  kind: "link-latency",
  links: ["n2>n3"],
  latency_ms: 50,
  background: true,
  ...inTrial(1),
};

/** Returns what happened, in its order. With `servesUnderBackground: false`, a background fault stalls the system. */
async function storyOf(
  faults: readonly ListedFault[],
  { timeLimitMs = 60_000, servesUnderBackground = true, isWorkDone = true, choices = [] as boolean[] } = {},
) {
  const story: string[] = [];
  let toldRecords = 0;
  const tell = (line: string): boolean => {
    for (const { fault, stage } of made.records.slice(toldRecords)) {
      if (["requested", "heal-requested", "void", "unconfirmed"].includes(stage)) story.push(`${fault} ${stage}`);
    }
    toldRecords = made.records.length;
    story.push(line);
    return true;
  };

  const hooks: TrialHooks = {
    async untilServed(signal) {
      if (servesUnderBackground || made.nemesis.active().length === 0) return tell("served");
      await made.time.delay(60_000, signal);
      return false;
    },
    takesTrial: async () => choices.shift() ?? true,
    untilWorkIsDone: async () => tell("work") && isWorkDone,
    beginTrial: ({ trial }) => void tell(`begin ${trial}`),
    endTrial: async ({ trial }) => tell(`end ${trial}`),
  };
  const made = setUp(faults, { hooks, timeLimitMs });
  await made.time.drive(made.nemesis.run(never));
  expect(made.cluster.whole()).toBe(true);
  return story.slice(1).join(", ");
}

test("a trial ends after the system has served, and before the next one begins", async () => {
  expect(await storyOf([pause("n4", 1), pause("n5", 2)])).toBe(
    "begin 1, 0 requested, 0 heal-requested, served, end 1, begin 2, 1 requested, 1 heal-requested, served, end 2",
  );
});

test("a trial that the run does not take is left out", async () => {
  expect(await storyOf([pause("n4", 1), pause("n5", 2), pause("n4", 3)], { choices: [false, true, false] })).toBe(
    "begin 2, 1 requested, 1 heal-requested, served, end 2",
  );
});

describe("a run whose verdict is due at some time", () => {
  const trialOf = (forMs: number, more: Partial<Trial> = {}): Trial => ({
    family: "a",
    may_miss: true,
    sequences: [{ steps: [{ kind: "pause", target: { by: "leader", group: 0 }, for_ms: forMs }] }],
    ...more,
  });

  /** The trials that begin, if each fault takes 2 s longer than planned, and the checks take 5 s. The first begins at 3 s. */
  async function begunAmong(trials: readonly Trial[], dueMs: number): Promise<readonly number[]> {
    const { time } = setUp([]);
    const base = loopOptions(time);
    const begun: number[] = [];
    const hooks: TrialHooks = {
      untilServed: async () => true,
      leftMs: () => dueMs - base.nowMs(),
      beginTrial: ({ trial }) => void begun.push(trial),
      endTrial: () => time.delay(5_000, never).then(() => true),
    };
    const carryOut: TrialLoopOptions["carryOut"] = ({ spec }) => time.delay(spec.for_ms + 2_000, never);

    await time.drive(runTrials(numbered(trials), { ...base, hooks, carryOut, timeLimitMs: 600_000 }));
    return begun;
  }

  test("begins no trial that it could not end, by the times of its earlier ones", async () => {
    const trials = [1, 2, 3].map(() => trialOf(3_000));

    expect([await begunAmong(trials, 38_000), await begunAmong(trials, 37_000)]).toEqual([
      [1, 2, 3],
      [1, 2],
    ]);
  });

  test("takes a shorter trial in place of one that does not fit", async () => {
    expect(await begunAmong([trialOf(3_000), trialOf(60_000), trialOf(3_000)], 40_000)).toEqual([1, 3]);
  });

  test("leaves time for its closing trial, and drops one that would not fit", async () => {
    const endingWith = (forMs: number) => [trialOf(3_000), trialOf(3_000), trialOf(forMs, { required: true })];

    expect([await begunAmong(endingWith(3_000), 30_000), await begunAmong(endingWith(60_000), 30_000)]).toEqual([
      [1, 3],
      [1, 2],
    ]);
  });

  test("still carries out the trials without which it could have no verdict", async () => {
    expect(await begunAmong([trialOf(3_000, { required: true }), trialOf(3_000)], 0)).toEqual([1]);
  });
});

test("a background fault lasts through all faults of its trial, and ends before the last wait for service", async () => {
  expect(await storyOf([slowLink, pause("n4", 1), pause("n5", 1)])).toBe(
    "begin 1, 0 requested, 1 requested, 1 heal-requested, served, 2 requested, 2 heal-requested, 0 heal-requested, served, end 1",
  );
});

test("a background fault gives way to a fault that needs its link", async () => {
  const cut: ListedFault = { kind: "partition", shape: "custom", mode: "stall", links: ["n2>n3"], ...inTrial(1) };

  expect(await storyOf([slowLink, cut])).toBe(
    "begin 1, 0 requested, 0 heal-requested, 1 requested, 1 heal-requested, served, end 1",
  );
});

test("a fault waits for the last look at the background fault of a node that has given way to it", async () => {
  const target = { by: "name", nodes: ["n4"] } as const;
  const quota: ListedFault = { kind: "cpu-quota", target, cores: 0.1, background: true, ...inTrial(1, 2_000) };
  const kill: ListedFault = { kind: "kill", target, ...inTrial(1) };
  const { time, nemesis, records } = setUp([quota, kill]);

  await time.drive(nemesis.run(never));

  expect(records.map(({ fault }) => fault)).toEqual([0, 0, 0, 0, 1, 1, 1, 1]);
});

test("a system that does not serve under a background fault is relieved of it, and the trial goes on", async () => {
  expect(await storyOf([slowLink, pause("n4", 1), pause("n5", 1)], { servesUnderBackground: false })).toBe(
    "begin 1, 0 requested, 1 requested, 1 heal-requested, 0 heal-requested, served, 2 requested, 2 heal-requested, served, end 1",
  );
});

test("a fault that a background fault drags out is relieved of it", async () => {
  const { time } = setUp([]);
  const isOn = { background: true };
  let faultEndedMs = Infinity;
  const options: TrialLoopOptions = {
    ...loopOptions(time),
    backgrounds: {
      isAnyOn: true,
      async endAll() {
        isOn.background = false;
      },
    },
    async carryOut() {
      while (isOn.background && time.nowMs() < 60_000) await time.delay(100, never);
      faultEndedMs = time.nowMs();
    },
    patienceMs: 2_000,
    sleepUntil: async () => undefined,
  };

  await time.drive(runTrials(numbered(trialsOfList([slowLink, pause("n4", 1)])), options));

  expect(faultEndedMs).toBeGreaterThanOrEqual(2_500);
  expect(faultEndedMs).toBeLessThan(3_000);
});

test("a trial that has begun may go on for a while after the time limit", async () => {
  const late = (atMs: number): ListedFault => ({ ...pause("n5", 1), at_ms: atMs, droppable: true });

  expect(await storyOf([late(0), late(41_000), late(51_000)], { timeLimitMs: 40_000 })).toBe(
    "begin 1, 0 requested, 0 heal-requested, served, 1 requested, 1 heal-requested, served, served, end 1",
  );
});

test("the time limit drops a droppable trial without a trace, and a required one still follows", async () => {
  const faults = [{ ...pause("n4", 1), droppable: true }, pause("n5", 2)];

  expect(await storyOf(faults, { timeLimitMs: 1_000 })).toBe("begin 2, 1 requested, 1 heal-requested, served, end 2");
});

test("the steps of one sequence have their roles in their own groups", async () => {
  const steps = ["role-1-of-0", "role-1-of-1"].map(
    (role) => ({ kind: "pause", target: { by: "name", nodes: [role] }, for_ms: 500 }) as const,
  );
  const { time, nemesis, records } = setUpTrials([{ family: "a", sequences: [{ steps }] }]);

  await time.drive(nemesis.run(never));

  expect(records.filter(({ stage }) => stage === "confirmed-on").map(({ targets }) => targets)).toEqual([
    ["n1"],
    ["n4"],
  ]);
});

describe("the start of a trial", () => {
  const faultMs = 1_000;
  const trialWith = (fields: Partial<Trial>): Trial => ({
    family: "a",
    required: true,
    sequences: [{ steps: [{ kind: "kill", target: { by: "all" }, for_ms: faultMs }] }],
    ...fields,
  });

  /** Returns when each trial began, and the numbers of the trials whose checks were cut short. */
  async function timesOf(
    fields: readonly Partial<Trial>[],
    { checksMs = 0, recoveryMs = 0, lateMs = 0, passes = true } = {},
  ) {
    const { time } = setUp([]);
    const begunMs: number[] = [];
    const cutShort: number[] = [];
    const hooks: TrialHooks = {
      untilServed: (signal) => time.delay(recoveryMs, signal).then(() => !signal.aborted),
      beginTrial: () => void begunMs.push(time.nowMs()),
      async endTrial({ trial }, { signal }) {
        await time.delay(checksMs, signal);
        if (signal.aborted) cutShort.push(trial);
        return passes;
      },
    };
    const carryOut = () => time.delay(faultMs + lateMs, never);

    await time.drive(runTrials(numbered(fields.map(trialWith)), { ...loopOptions(time), hooks, carryOut }));
    return { begunMs, cutShort };
  }

  test("follows the warm-up, or the checks of the previous trial", async () => {
    expect(await timesOf([{}, {}], { checksMs: 7_000 })).toEqual({
      begunMs: [warmUpMs, warmUpMs + 8_000],
      cutShort: [],
    });
  });

  test("follows a late warm-up, if the first trial has come before the first success", async () => {
    const step = { kind: "kill", target: { by: "all" }, for_ms: faultMs, before_first: ["get"] } as const;

    const { begunMs } = await timesOf([{ sequences: [{ steps: [step] }] }, {}, {}], { checksMs: 7_000 });

    expect(begunMs).toEqual([0, 8_000 + warmUpMs, 16_000 + warmUpMs]);
  });

  test.for([{ checksMs: 7_000 }, { recoveryMs: 7_000 }])(
    "keeps a fixed time with %j, and cuts the checks short",
    async (slow) => {
      expect(await timesOf([{ at_ms: 100 }, { at_ms: 5_000 }], slow)).toEqual({ begunMs: [100, 5_000], cutShort: [1] });
    },
  );

  test("cuts no checks short that are done before its fixed time", async () => {
    expect(await timesOf([{ at_ms: 100 }, { at_ms: 5_000 }], { checksMs: 3_000 })).toEqual({
      begunMs: [100, 5_000],
      cutShort: [],
    });
  });

  test("keeps a gap after a trial that ended late, but no longer one than was planned", async () => {
    const { begunMs } = await timesOf([{ at_ms: 0 }, { at_ms: 5_000 }, { at_ms: 6_500 }], { lateMs: 3_000 });

    expect(begunMs).toEqual([0, 6_000, 10_500]);
  });

  test("counts gap_ms from the end of the previous faults, so that the checks take place within the gap", async () => {
    const { begunMs } = await timesOf([{ gap_ms: 800 }, { gap_ms: 2_000 }], { checksMs: 1_500 });

    expect(begunMs).toEqual([800, 3_800]);
  });

  test("waits for checks that take longer than gap_ms", async () => {
    expect(await timesOf([{ gap_ms: 800 }, { gap_ms: 2_000 }], { checksMs: 7_000 })).toEqual({
      begunMs: [800, 8_800],
      cutShort: [],
    });
  });

  test("never comes after a check that has failed, even at a fixed time", async () => {
    expect((await timesOf([{ at_ms: 100 }, { at_ms: 5_000 }], { passes: false })).begunMs).toEqual([100]);
  });
});

describe("a fault that stops the load", () => {
  const stopping = { ...pause("n4", 1), stops_load: true };

  test("ends the background, and the work is awaited before the system gets any load", async () => {
    expect(await storyOf([slowLink, stopping, pause("n5", 1)])).toBe(
      "begin 1, 0 requested, 1 requested, 1 heal-requested, 0 heal-requested, work, served, 2 requested, 2 heal-requested, served, end 1",
    );
  });

  test("is the last of its trial if the work is not done, because the next one could free it", async () => {
    expect(await storyOf([stopping, pause("n5", 1)], { isWorkDone: false })).toBe(
      "begin 1, 0 requested, 0 heal-requested, work, served, end 1",
    );
  });
});
