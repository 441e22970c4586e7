// What a recorded stall means, for a subject that the judge knows only from its row.
import { expect, test } from "vitest";
import type { Stall } from "../../history/index.js";
import { damageOf, fullDiskOf, needsOperator, wrongClock } from "../testing/excuses.js";
import { judgeRecoveringRun, type RecoveringRunOptions } from "../testing/recovering-run.js";
import { runnerEvent } from "../testing/small-run.js";
import type { ProgressSubject, StallDescription } from "./progress.js";

const compaction = (change: Partial<StallDescription> = {}): ProgressSubject => ({
  name: "compaction",
  describe: () => ({ class: "stuck compaction", seen: "the log did not shrink", ...change }),
});

function judgeStallWith(options: Partial<RecoveringRunOptions>, change: Partial<Stall> = {}) {
  const stall = runnerEvent(10e9, "stalled", { of: "compaction", began_ns: 5e9, bound_ms: 5_000, ...change });
  return judgeRecoveringRun({ errorOf: () => null, awaits: [compaction()], furtherEvents: [stall], ...options });
}

const resultOf = (...given: Parameters<typeof judgeStallWith>) =>
  judgeStallWith(...given).checkers.find(({ checker }) => checker === "progress");

test("a stall under a stated bound is a violation, in the words of its subject", () => {
  expect(judgeStallWith({}).violations).toMatchObject([
    {
      fingerprint: "stuck compaction/progress/compaction",
      message:
        "The log did not shrink, from 5.000 s to 10.000 s. All faults were healed, and the system must recover within 5 s.",
    },
  ]);
});

test("a stall is only suspected if nobody has stated the bound", () => {
  expect(resultOf({}, { is_bound_assumed: true })).toMatchObject({
    valid: "unknown",
    unknown: [{ cause: "overdue", suspected: { class: "stuck compaction" } }],
  });
});

test("a stall that breaks no promise is only suspected, and gets the advice of its subject", () => {
  expect(resultOf({ awaits: [compaction({ advice: "write more" })] })).toMatchObject({
    valid: "unknown",
    unknown: [{ cause: "overdue", advice: "write more" }],
  });
});

test.for<[string, Partial<RecoveringRunOptions>, string]>([
  ["the system may need an operator", { excuses: [needsOperator] }, "recovery-not-promised"],
  ["a disk was full", { excuses: [fullDiskOf("n2")] }, "recovery-not-promised"],
  ["a node is damaged", { excuses: [damageOf("n3")] }, "stopped-working"],
  ["a clock was wrong", { excuses: [wrongClock] }, "stopped-working"],
  ["its subject doubts the evidence", { awaits: [compaction({ doubt: "so" })] }, "stopped-working"],
  ["the judge lacks its subject", { awaits: [] }, "overdue"],
])("a stall is unknown if %s", ([, options, cause]) => {
  expect(resultOf(options)).toMatchObject({ valid: "unknown", unknown: [{ cause }] });
});
