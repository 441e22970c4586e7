import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import type { FaultAction } from "../faults/actions.js";
import { builtInKinds } from "../faults/index.js";
import { LastingChanges } from "./lasting-changes.js";
import { trialsOfList, type ListedFault } from "../written-list.js";
import { loopOptions } from "../testing/fake-executor.js";
import { createVirtualTime } from "../testing/virtual-time.js";
import { numbered } from "./numbering.js";
import { runTrials } from "./trials.js";

const n3 = nodeName("n3");
const timing = { at_ms: 0, for_ms: 1, paced: true, target: { by: "name", nodes: [n3] } } as const;
const removal: ListedFault = { kind: "member-remove", ...timing, trial: 1, for_trials: 2 };
const inTrial = (trial: number, kind = "pause"): ListedFault => ({ kind, ...timing, trial });

/** Ends one trial after the other. Returns what happened, and the nodes that were outside at each check. */
async function endTrials(laterFaults: readonly ListedFault[], isTimeUp = false): Promise<readonly string[]> {
  const happened: string[] = [];
  const trials = trialsOfList([removal, ...laterFaults]);
  const changes = new LastingChanges(trials, builtInKinds());
  const action = { nodes: [n3], changes: { how: "remove", group: 0 } } as unknown as FaultAction;
  changes.keep(removal, action, async () => happened.push("undo"));

  const time = createVirtualTime();
  const ran = runTrials(numbered(trials).slice(0, 3), {
    ...loopOptions(time),
    hooks: {
      untilServed: async () => happened.push("serve") > 0,
      endTrial: async () => happened.push(`check without [${changes.removedNodes.join()}]`) > 0,
    },
    undoLastingChanges: ({ trial }) => changes.undoAfter(trial, isTimeUp),
  });
  await time.drive(ran);

  // The first wait for service comes before any trial.
  return happened.slice(1);
}

test("a change lasts for its trials, and the system serves after its undoing and before the check", async () => {
  const happened = await endTrials([inTrial(2), inTrial(3), inTrial(4)]);

  expect(happened.join(", ")).toBe(
    "serve, check without [n3], serve, check without [n3], serve, undo, serve, check without []",
  );
});

test("a change is undone before a trial that changes members itself", async () => {
  const happened = await endTrials([inTrial(2), inTrial(3, "member-replace"), inTrial(4)]);

  expect(happened.slice(0, 4)).toEqual(["serve", "check without [n3]", "serve", "undo"]);
});

test("a change is undone as soon as the time is up", async () => {
  expect((await endTrials([inTrial(2), inTrial(3), inTrial(4)], true)).slice(0, 2)).toEqual(["serve", "undo"]);
});
