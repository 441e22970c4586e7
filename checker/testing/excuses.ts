// The excuses that faults give a system, as run/excuses.ts words them.
import type { Excuse } from "../../history/index.js";

export const needsOperator: Excuse = {
  cause: "recovery-not-promised",
  why: "all its members were down",
  covers: "recovery",
};

export const wrongClock: Excuse = { cause: "stopped-working", why: "a clock was off", covers: "recovery" };

export const fullDiskOf = (node: string): Excuse => ({
  cause: "recovery-not-promised",
  why: `the disk of ${node} was full`,
  covers: "recovery",
  nodes: [node],
});

export const damageOf = (node: string): Excuse => ({
  cause: "stopped-working",
  why: `a fault has damaged ${node}`,
  covers: "everything",
  nodes: [node],
});
