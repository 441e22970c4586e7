// Tests how the executor carries out trials and their backgrounds, in virtual time.
import { expect, test } from "vitest";
import type { Fault } from "../faults/index.js";
import { never, setUp } from "../testing/fake-executor.js";
import { runPaced, type Pace, type PacedOptions } from "./pace.js";

const inTrial = (trial: number, forMs = 500) => ({ at_ms: 0, for_ms: forMs, paced: true, trial, family: "a" });
const pause = (node: string, trial: number): Fault => ({
  kind: "pause",
  target: { by: "name", nodes: [node] },
  ...inTrial(trial),
});
const slowLink: Fault = { kind: "link-latency", links: ["n2>n3"], latency_ms: 50, background: true, ...inTrial(1) };

/** Returns what happened, in its order. With `servesUnderBackground: false`, a background fault stalls the system. */
async function storyOf(faults: readonly Fault[], { timeLimitMs = 60_000, servesUnderBackground = true } = {}) {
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

  const pace: Pace = {
    timeLimitMs,
    async untilServed(signal) {
      if (servesUnderBackground || made.nemesis.active().length === 0) return tell("served");
      await made.time.delay(60_000, signal);
      return false;
    },
    beginTrial: ({ trial }) => void tell(`begin ${trial}`),
    endTrial: async ({ trial }) => tell(`end ${trial}`),
  };
  const made = setUp(faults, { pace });
  await made.time.drive(made.nemesis.run(never));
  expect(made.cluster.whole()).toBe(true);
  return story.slice(1).join(", ");
}

test("a trial ends after the system has served, and before the next one begins", async () => {
  expect(await storyOf([pause("n4", 1), pause("n5", 2)])).toBe(
    "begin 1, 0 requested, 0 heal-requested, served, end 1, begin 2, 1 requested, 1 heal-requested, served, end 2",
  );
});

test("a background fault lasts through all faults of its trial, and ends before the last wait for service", async () => {
  expect(await storyOf([slowLink, pause("n4", 1), pause("n5", 1)])).toBe(
    "begin 1, 0 requested, 1 requested, 1 heal-requested, served, 2 requested, 2 heal-requested, 0 heal-requested, served, end 1",
  );
});

test("a background fault gives way to a fault that needs its link", async () => {
  const cut: Fault = { kind: "partition", shape: "custom", mode: "stall", links: ["n2>n3"], ...inTrial(1) };

  expect(await storyOf([slowLink, cut])).toBe(
    "begin 1, 0 requested, 0 heal-requested, 1 requested, 1 heal-requested, served, end 1",
  );
});

test("a fault waits for the last look at the background fault of a node that has given way to it", async () => {
  const target = { by: "name", nodes: ["n4"] } as const;
  const quota: Fault = { kind: "cpu-quota", target, cores: 0.1, background: true, ...inTrial(1, 2_000) };
  const kill: Fault = { kind: "kill", target, ...inTrial(1) };
  const pace: Pace = { timeLimitMs: 60_000, untilServed: async () => true };
  const { time, nemesis, records } = setUp([quota, kill], { pace });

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
  const options: PacedOptions = {
    pace: { timeLimitMs: 60_000, untilServed: async () => true },
    sequences: { carryOut: async () => undefined },
    backgrounds: {
      isAnyOn: true,
      async endAll() {
        isOn.background = false;
      },
    },
    beginBackground: async () => undefined,
    async carryOut() {
      while (isOn.background && time.nowMs() < 60_000) await time.delay(100, never);
      faultEndedMs = time.nowMs();
    },
    patienceMs: 2_000,
    nowMs: time.nowMs,
    delay: time.delay,
    sleepUntil: async () => undefined,
    stopped: never,
  };

  await time.drive(runPaced([slowLink, pause("n4", 1)], options));

  expect(faultEndedMs).toBeGreaterThanOrEqual(2_500);
  expect(faultEndedMs).toBeLessThan(3_000);
});

test("a trial that has begun may go on for a while after the time limit", async () => {
  const late = (atMs: number): Fault => ({ ...pause("n5", 1), at_ms: atMs, droppable: true });

  expect(await storyOf([pause("n4", 1), late(41_000), late(51_000)], { timeLimitMs: 40_000 })).toBe(
    "begin 1, 0 requested, 0 heal-requested, served, 1 requested, 1 heal-requested, served, end 1",
  );
});

test("the time limit drops a droppable trial without a trace, and a required one still follows", async () => {
  const faults = [{ ...pause("n4", 1), droppable: true }, pause("n5", 2)];

  expect(await storyOf(faults, { timeLimitMs: 1_000 })).toBe("begin 2, 1 requested, 1 heal-requested, served, end 2");
});
