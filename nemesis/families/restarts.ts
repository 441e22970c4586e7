// The family that makes a system show what is on its disks (docs/verdict.md#checks-between-trials).
//
// A node answers from its memory, which may be right although its disk is not. And if one node restarts with a wrong
// disk, the others repair it or outvote it. So a write that a disk has lost stays hidden until all nodes have
// restarted, or until that node leads. This family restarts them all, and the run then reads what matters
// (run/execute/between-trials/).
import type { System } from "../../cluster/index.js";
import type { Sequence } from "../trial.js";
import { inTurn, single, type TrialContext } from "./common/family.js";

/** The kinds of fault that stop their targets, and start them again on the same disks. */
const restartKinds = ["kill", "terminate", "power-cut"] as const;

/** The nodes that the sequence names, if it only stops them and starts them again. Otherwise the list is empty. */
export function nodesRestartedBy({ exact, steps }: Sequence): readonly string[] {
  const [step] = steps;
  if (step === undefined || steps.length > 1 || exact === true) return [];

  const isRestart = restartKinds.some((kind) => kind === step.kind);
  return isRestart && "target" in step && step.target.by === "name" ? step.target.nodes : [];
}

/** The clients rest for this long before every second restart, so that the replicas can be compared across it. */
const idleMs = 200;

/** The violations that a restart of all nodes can cause. */
const classesOfLostState = ["lost write", "replica divergence", "unavailable"];

/**
 * Whether the system promises to come back with all its data after such a stop of all nodes. Power is ruled on later.
 */
export function survivesRestart(system: System, kind: string): boolean {
  if (system.needsSurvivor === true || system.guaranteesRecovery === false) return false;

  const { documentedWeaknesses = [] } = system;
  return !documentedWeaknesses.some(
    ({ classes, afterFaults = [kind] }) =>
      afterFaults.includes(kind) && classes.some((name) => classesOfLostState.includes(name)),
  );
}

/**
 * Stops all members at once, and starts them again. The list is empty if the system does not promise to survive that.
 */
export function restartOfAllBy(
  kind: (typeof restartKinds)[number],
  { limits, group }: TrialContext,
): readonly Sequence[] {
  if (!survivesRestart(limits.system, kind)) return [];
  return [single({ kind, for_ms: 1, target: { by: "name", nodes: group.members } })];
}

/** A restart of all members. The kinds of stops take turns, and so do a resting and a running load. */
export function restartOfAll(context: TrialContext): readonly Sequence[] {
  const kind = inTurn(restartKinds, context);
  if (kind === undefined) return [];

  const rest = context.turn % 2 === 0 ? { idle_ms: idleMs } : {};
  return restartOfAllBy(kind, context).map((sequence) => ({ ...sequence, ...rest }));
}
