// From a read that meets the middle of a write to its small program, on a node in memory.
import { expect, test } from "vitest";
import type { Find } from "../../../campaign/index.js";
import { objectProblem, programShrunk } from "../events.js";
import type { ModelOperation, ObjectModel } from "../model.js";
import { logModel, restart, runOnLogs, type Flaws, type Log } from "../testing/logs.js";
import { violationOf } from "../violations.js";
import type { Step } from "./steps.js";
import { suspectsOf } from "./suspects.js";

const atomic = (name: string) => ({ ...logModel.operations[name], isAtomic: true }) as ModelOperation<Log>;
const model: ObjectModel<Log> = {
  ...logModel,
  operations: { ...logModel.operations, list: atomic("list"), append: atomic("append") },
};

/** Every third read during an append shows a wrong number, as if that append were half done. */
function halfDoneAppends(): Flaws {
  let count = 0;
  const appending = new Set<unknown>();
  return {
    onCall({ function: name, key }, log) {
      if (name === "append") appending.add(key);
      if (name !== "list" || !appending.has(key)) return undefined;

      count += 1;
      return count % 3 === 0 ? { outcome: "ok", output: [...log.numbers, 0] } : undefined;
    },
    afterAnswer: ({ function: name, key }) => name === "append" && appending.delete(key),
  };
}

const trials = Array.from({ length: 10 }, () => restart);

test("reads that overlap the writes of a correct system are right, and a model without isAtomic gets none", async () => {
  const withOverlaps = await runOnLogs({ model, trials });
  const without = await runOnLogs({ flaws: halfDoneAppends(), trials });

  expect([withOverlaps.result?.valid, without.result?.valid]).toEqual([true, true]);
});

test("a race shrinks to one write with its read, and that program fails each time with the bug, and never without it", async () => {
  const { events } = await runOnLogs({ model, flaws: halfDoneAppends(), trials });
  const [first] = objectProblem.in(events);
  const violation = first && violationOf(first.detail, first.time);
  expect(violation?.message).toMatch(/answered list wrongly through n1, while append \d+ was under way/);

  const problems = events.filter((event) => event.type === "runner");
  const { suspects = [] } = suspectsOf({ violation, injected: [] } as unknown as Find, problems) ?? {};
  const shrinking = await runOnLogs({ model, flaws: halfDoneAppends(), task: { shrink: suspects } });
  const steps = programShrunk.in(shrinking.events)[0]?.detail.steps as readonly Step[];
  expect(steps).toEqual([
    { function: "append", input: 1, node: "n1", overlapping_read: { function: "list", input: null } },
  ]);

  const task = { repeat: [{ model: "log", steps, trials: [] }] };
  const withBug = await runOnLogs({ model, flaws: halfDoneAppends(), task });
  const fixed = await runOnLogs({ model, task });
  const experiment = {
    title: "A wrong answer in the sequence list during append of the model log",
    measured: { failures: 6, trials: 6 },
  };
  expect(withBug.result).toMatchObject({ violations: [{ experiment }] });
  expect(fixed.result?.valid).toBe(true);
});
