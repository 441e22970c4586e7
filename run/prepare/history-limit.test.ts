import { expect, test } from "vitest";
import type { Generator } from "../../workloads/index.js";
import { withinHistoryLimit } from "./history-limit.js";

test("a load that would fill the history slows down, says so once, and lasts until its time limit", () => {
  const operation = { function: "get", key: "k", input: null, thread: 0, intendedMs: 0, phase: "load" } as const;
  const endless: Generator = {
    next: ({ nowMs }) => (nowMs > 1_000 ? { type: "done" } : { type: "operation", operation }),
    update: () => undefined,
  };
  const notes: string[] = [];
  const load = withinHistoryLimit(endless, {
    timeLimitMs: 1_000,
    operations: 100,
    onSlowed: (note) => notes.push(note),
  });
  const startsMs: number[] = [];
  for (let nowMs = 0; ;) {
    const step = load.next({ nowMs, freeThreads: [0] });
    if (step.type === "done") break;
    if (step.type === "wait") nowMs = step.untilMs ?? Infinity;
    else startsMs.push(nowMs);
  }
  expect(startsMs).toHaveLength(100);
  expect(startsMs.slice(89)).toEqual([0, 100, 200, 300, 400, 500, 600, 700, 800, 900, 1_000]);
  expect(notes).toEqual(["the history is nearly full after 90 operations, so the load goes on with 10 a second"]);
});
