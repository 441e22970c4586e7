import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import type { FaultAction } from "../faults/actions.js";
import { builtInKinds, type Fault } from "../faults/index.js";
import { LastingChanges } from "./lasting-changes.js";

const n3 = nodeName("n3");
const timing = { at_ms: 0, for_ms: 1, paced: true, target: { by: "name", nodes: [n3] } } as const;
const removal: Fault = { kind: "member-remove", ...timing, trial: 1, for_trials: 2 };
const inTrial = (trial: number, kind = "pause"): Fault => ({ kind, ...timing, trial });

/** Ends one trial after the other. Returns what happened, and the nodes that were outside at each look. */
async function endTrials(laterFaults: readonly Fault[], nowMs = 0): Promise<readonly string[]> {
  const happened: string[] = [];
  const changes = new LastingChanges([removal, ...laterFaults], builtInKinds);
  const action = { nodes: [n3], changes: { how: "remove", group: 0 } } as unknown as FaultAction;
  changes.keep(removal, action, async () => happened.push("undo"));

  const pace = changes.endingWithTrials(
    {
      timeLimitMs: 1_000,
      untilServed: async () => happened.push("serve") > 0,
      endTrial: async () => happened.push(`look without [${changes.removedNodes.join()}]`) > 0,
    },
    () => nowMs,
  );
  for (const trial of [1, 2, 3]) await pace.endTrial?.({ trial, family: "any" }, new AbortController().signal);
  return happened;
}

test("a change lasts for its trials, and the system serves after its undoing and before the look", async () => {
  const happened = await endTrials([inTrial(2), inTrial(3), inTrial(4)]);

  expect(happened).toEqual(["look without [n3]", "look without [n3]", "undo", "serve", "look without []"]);
});

test("a change is undone before a trial that changes members itself", async () => {
  const happened = await endTrials([inTrial(2), inTrial(3, "member-replace"), inTrial(4)]);

  expect(happened.slice(0, 2)).toEqual(["look without [n3]", "undo"]);
});

test("a change is undone as soon as the time is up", async () => {
  expect((await endTrials([inTrial(2), inTrial(3), inTrial(4)], 1_000))[0]).toBe("undo");
});
