// What may accompany a trial of a hunt, whatever its family. Each row is tried for each trial, in this order, and gets
// the trial's faults with what the rows before it have added. `common/family.ts` says what a row may return, and
// `nemesis/executors/background.ts` how long a background fault lasts.
import type { Background } from "./common/family.js";
import { heldThreads } from "./held-threads.js";
import { loadBackgrounds } from "./load.js";
import { slowNode } from "./slow-node.js";

export const backgrounds: readonly Background[] = [
  ...loadBackgrounds,
  { name: "slow-node", chance: 0.2, draw: slowNode },
  // This row has a chance of its own for each sort of trial.
  { name: "held threads", chance: 1, draw: heldThreads },
];
