// Which faults are tried after the recorded ones have passed. The system exists only as a rule about the fault it gets.
import { expect, test } from "vitest";
import type { JsonValue } from "../../../history/index.js";
import { parseTrials, stepsOf } from "../../../nemesis/index.js";
import type { Outcome } from "./outcome.js";
import { effectsToRequire, longerFaultMsOf, tryVariedFaults, type PlanFields } from "./varied-faults.js";
import "../../../extensions/applications/extension.js";

type Fault = Readonly<Record<string, JsonValue>>;

const all = { by: "all" };
const failedRead = { kind: "crash-point", point: "read log", how: "EIO", starting: true, target: all, for_ms: 500 };
const refusal = { kind: "outside-service", how: "refuse", target: all, for_ms: 500 };
const killOfN2 = { kind: "kill", target: { by: "name", nodes: ["n2"] }, for_ms: 3_000 };

const planWith = (...faults: readonly Fault[]): PlanFields => ({
  time_limit_ms: 20_000,
  nemesis: {
    name: "listed",
    trials: [
      {
        composition: "loop",
        times: 2,
        every_ms: 9_000,
        faults: faults.map((fault, index) => ({
          family: "listed",
          at_ms: 1_000 + 4_000 * index,
          sequences: [{ steps: [fault] }],
        })),
      },
    ],
  },
});

const runOf = (end: Outcome["end"], effects: readonly string[], fields: Partial<Outcome> = {}): Outcome => ({
  end,
  trials: [effects],
  seenAfterTrials: null,
  symptom: null,
  tookMs: 1,
  summary: "",
  report: null,
  ...fields,
});
const miss = runOf("unknown", [], { isTestAtFault: true });

interface Options {
  readonly effects?: readonly string[];
  readonly cleanRuns?: readonly Outcome[];
  readonly trialsPerFailure?: number;
  readonly maxOtherReads?: number;
  readonly mayBeHiddenBy?: readonly string[];
}

async function vary(plan: PlanFields, system: (fault: Fault) => Outcome, options: Options = {}) {
  const { effects = [], cleanRuns = [], trialsPerFailure = 1, maxOtherReads, mayBeHiddenBy } = options;
  const tried: Fault[] = [];
  const plans: PlanFields[] = [];

  const result = await tryVariedFaults({
    plan,
    withBug: { failures: 5, trials: 5 * trialsPerFailure, clusters: 5, effects },
    cleanRuns,
    maxOtherReads,
    mayBeHiddenBy,
    async run(varied) {
      const [fault] = parseTrials(varied.trials, null).flatMap(stepsOf) as readonly Fault[];
      tried.push(fault ?? {});
      plans.push(varied.plan);
      return system(fault ?? {});
    },
  });
  return { result, plans, skips: tried.map(({ skip }) => skip) };
}

/** A start that reads its log `count` times, and loses its data if the read with the index `guilty` fails. */
const startWithReads =
  (count: number, guilty = -1) =>
  ({ skip = 0 }: Fault): Outcome =>
    Number(skip) >= count ? miss : runOf(skip === guilty ? "failed" : "clean", ["fault at read log"]);

test.each([
  ["behind twenty new reads", 0, 20, 'call 21 at "read log"'],
  ["to an earlier read", 3, 1, 'call 2 at "read log"'],
])("a bug that has moved %s is found", async (_, skip, guilty, name) => {
  const { result } = await vary(planWith({ ...failedRead, skip }), startWithReads(25, guilty));

  expect(result).toMatchObject({ end: "stopped", name, last: { end: "failed" } });
});

test("a fixed start passes after each of its other reads, and one try beyond the last", async () => {
  const { result, skips } = await vary(planWith({ ...failedRead, skip: 1 }), startWithReads(3));

  expect(result).toEqual({
    end: "clean",
    remarks: ['also clean at 2 other calls of "read log"', 'also clean with a lasting error at "read log"'],
  });
  expect(skips).toEqual([2, 3, 0, 1]);
});

/** A start with three reads, at the second of which a known bug lies. */
const startWithKnownBug = (guilty?: number) => (fault: Fault) =>
  fault["skip"] === 1 ? { ...runOf("unknown", []), knownBug: "regressions/open" } : startWithReads(3, guilty)(fault);

test("a call that a known bug hides keeps a fix from passing, even if another known bug may hide calls", async () => {
  const { result } = await vary(planWith(failedRead), startWithKnownBug(), { mayBeHiddenBy: ["regressions/other"] });

  expect(result).toMatchObject({ end: "ineffective", why: expect.stringContaining('["regressions/open"]') });
});

test("a bug that has moved behind the call of a known bug is found", async () => {
  const { result } = await vary(planWith(failedRead), startWithKnownBug(2));

  expect(result).toMatchObject({ end: "stopped", last: { end: "failed" } });
});

test("a varied fault does not pass if the violation of every other run is downgraded", async () => {
  const downgraded = runOf("unknown", [], { downgraded: "the machine was too busy" });
  let runCount = 0;

  const { result } = await vary(planWith(refusal), () => {
    runCount += 1;
    return runCount % 2 === 1 ? downgraded : runOf("clean", []);
  });

  expect(result).toMatchObject({ end: "stopped", last: downgraded });
});

test("a call that the user lets a known bug hide is named as untested, and the calls behind it are still tried", async () => {
  const options = { mayBeHiddenBy: ["regressions/open"] };

  const { result, skips } = await vary(planWith(failedRead), startWithKnownBug(), options);

  expect(skips.slice(0, 4)).toEqual([1, 1, 1, 2]);
  expect(result).toEqual({
    end: "clean",
    remarks: [
      'not tested with call 2 at "read log", because of the known bug regressions/open',
      'also clean at 1 other call of "read log"',
      'also clean with a lasting error at "read log"',
    ],
  });
});

test("a rare bug gets more trials at each call", async () => {
  const { skips } = await vary(planWith(failedRead), startWithReads(2), { trialsPerFailure: 2 });

  expect(skips.slice(0, 6)).toEqual([1, 1, 1, 1, 1, 2]);
});

test("a call that comes for ever is tried in four further places", async () => {
  const write = { kind: "crash-point", point: "write log", how: "hang", target: all, for_ms: 500 };

  const { skips } = await vary(planWith(write), () => runOf("clean", ["fault at write log"]));

  expect(skips).toEqual([1, 2, 3, 4]);
});

test("a miss on a busy machine does not show that the calls are over", async () => {
  const { result } = await vary(planWith(failedRead), () => runOf("unknown", []));

  expect(result).toMatchObject({ end: "stopped", last: { end: "unknown" } });
});

test("more retries do not outlast the longer outage", async () => {
  const givesUp = (fault: Fault) => runOf(Number(fault["for_ms"]) > 10_000 ? "failed" : "clean", ["outside-service"]);

  const { result } = await vary(planWith(refusal), givesUp);

  expect(result).toMatchObject({ end: "stopped", name: "faults of up to 12 s", last: { end: "failed" } });
});

test("retries do not outlast the error of a disk", async () => {
  const triesThrice = ({ retries = 0 }: Fault) =>
    runOf(Number(retries) >= 2 ? "failed" : "clean", ["fault at read log"]);

  const { result } = await vary(planWith(failedRead), triesThrice);

  expect(result).toMatchObject({ end: "stopped", name: 'a lasting error at "read log"', last: { end: "failed" } });
});

test("longer faults come once, and postpone the later trials and the end of the load", async () => {
  const { result, plans } = await vary(planWith(killOfN2, refusal), () => runOf("clean", []));

  expect(result).toEqual({ end: "clean", remarks: ["also clean with faults of up to 30 s"] });
  expect(plans).toMatchObject([
    { time_limit_ms: 51_500, faults: [{ times: 1, faults: [{ at_ms: 1_000 }, { at_ms: 32_000 }] }] },
  ]);
});

test("a run in which the longer fault has no effect is not clean", async () => {
  const { result } = await vary(planWith(refusal), () => runOf("clean", []), { effects: ["outside-service"] });

  expect(result.end).toBe("stopped");
});

test.each<[string, Fault, number]>([
  ["an outage of a minute gets two", { ...refusal, for_ms: 60_000 }, 120_000],
  ["a kill of all nodes stays, because nobody is left to retry", { ...killOfN2, target: all }, 0],
  ["a wrong clock stays", { kind: "clock-jump", offset_ms: 100, target: all, for_ms: 500 }, 0],
])("of longer faults, %s", (_, fault, expectedMs) => {
  expect(longerFaultMsOf(planWith(fault))).toBe(expectedMs);
});

const killAfterPop = { kind: "kill-caller", requests: ["BRPOP jobs"], target: all, for_ms: 500 };
const brokenPop = ["kill-caller", "broken request worker>db BRPOP jobs"];
const seeing = (...kinds: readonly string[]): readonly Outcome[] => [
  runOf("clean", [], {
    requests: [{ link: "api>db", kind: "LPUSH" }, ...kinds.map((kind) => ({ link: "worker>db", kind }))],
  }),
];

test("a request that still exists must be broken again, and a reworded one need not", () => {
  expect(effectsToRequire(brokenPop, seeing("BRPOP jobs"))).toEqual(brokenPop);
  expect(effectsToRequire(brokenPop, seeing("BLMOVE jobs"))).toEqual(["kill-caller"]);
});

test.each([
  ["finds the bug at another kind", "failed", { end: "stopped", name: 'a broken "LPOP jobs"' }],
  ["passes if the other kinds of its link are clean", "clean", { end: "clean" }],
  ["is ineffective if no other kind can be broken", null, { end: "ineffective" }],
] as const)("a regression whose request is gone %s", async (_, end, expected) => {
  const system = ({ requests }: Fault): Outcome =>
    end !== null && String(requests) === "LPOP jobs" ? runOf(end, ["broken request worker>db LPOP jobs"]) : miss;

  const options = { effects: brokenPop, cleanRuns: seeing("PING", "LPOP jobs") };
  const { result, plans } = await vary(planWith(killAfterPop), system, options);

  expect(result).toMatchObject(expected);
  expect(plans).toHaveLength(2);
});

test("a trial that cannot loop gets longer faults too", async () => {
  const trial = { family: "listed", at_ms: 1_000, sequences: [{ steps: [refusal] }] };
  const plan = { time_limit_ms: 20_000, nemesis: { name: "listed", trials: [trial] } };

  const { result } = await vary(plan, (fault) => runOf(Number(fault["for_ms"]) > 10_000 ? "failed" : "clean", []));

  expect(result).toMatchObject({ end: "stopped", name: "faults of up to 12 s" });
});

test("a bug at any read of a long start is found, and one at the last read within a few runs", async () => {
  for (let guilty = 1; guilty < 70; guilty += 1) {
    const { result } = await vary(planWith(failedRead), startWithReads(70, guilty));
    expect(result).toMatchObject({ end: "stopped", name: `call ${guilty + 1} at "read log"` });
  }

  const { skips } = await vary(planWith(failedRead), startWithReads(150, 149));
  expect(skips.length).toBeLessThan(20);
});

test("a fixed start passes only after each of its reads was tried", async () => {
  const { result, skips } = await vary(planWith({ ...failedRead, skip: 40 }), startWithReads(90));

  expect(result.end).toBe("clean");
  expect(skips).toEqual(expect.arrayContaining(Array.from({ length: 90 }, (_, skip) => skip)));
});

test.each([1_000, Infinity])("a start with %d reads does not pass, and is given up soon", async (count) => {
  const { result, skips } = await vary(planWith(failedRead), startWithReads(count));

  expect(result).toMatchObject({ end: "ineffective", why: expect.stringContaining("max_other_reads") });
  expect(skips.length).toBeLessThan(25);
});

test("a start passes with the number of reads that its regression accepts, and says that more are left", async () => {
  const { result } = await vary(planWith(failedRead), startWithReads(1_000), { maxOtherReads: 30 });

  expect(result).toMatchObject({
    end: "clean",
    remarks: ['also clean at 30 other calls of "read log"', expect.stringContaining("untried"), expect.anything()],
  });
});

const heldCharge = ["call to POST /mails", "call to POST /charges", "disturbed call POST /charges"];

test.each([
  ["is required behind a new, earlier call", ["POST /holds", "POST /charges"], heldCharge],
  ["is required if it is no longer made", [], heldCharge],
  ["is not required if another has replaced it", ["PUT /charges/*"], ["call to POST /mails"]],
])("a disturbed call to the outside service %s", (_, routes, required) => {
  const looks = ["POST /mails", ...routes].map((route) => `call to ${route}`);

  expect(effectsToRequire(heldCharge, [runOf("clean", looks)])).toEqual(required);
});
