// Chooses the commands that a run offers after a violation. The terminal and the report show the same ones.
import { failuresOf } from "../checker/index.js";
import { fromHere } from "../common/index.js";
import type { OfferedCommand } from "../reports/index.js";
import { quoted, type EndedRun, type Plan } from "../run/index.js";
import { commandOnFile } from "./foreign-plan.js";
import { sourceOf } from "./sources/index.js";

/**
 * The faults of a real run are only suspects, so its next step is to shrink it. Any other run can only be inspected.
 * `control` repeats the run with the system's own client (`controlLine`).
 */
export function nextCommandsOf(plan: Plan, ended: EndedRun, control?: string): readonly OfferedCommand[] {
  const { verdict, hadFaults, isVirtual } = ended;
  if (failuresOf(verdict).length === 0) return [];

  const folder = fromHere(ended.directory.path);
  const ofControl = control === undefined ? [] : [{ label: "control", command: control } as const];
  const inspect = inspectCommand(plan, ended, quoted(folder));
  if (isVirtual || !hadFaults) return [...ofControl, { label: "next", command: inspect }];

  const shrink = shrinkCommandOf(plan, ended);
  return [...ofControl, { label: "inspect", command: inspect }, { label: "next", command: shrink }];
}

/** A violation that the run has confirmed by an experiment needs no shrinking, and can be kept as it is. */
export function shrinkCommandOf(plan: Plan, { verdict, directory }: Pick<EndedRun, "verdict" | "directory">): string {
  const isConfirmed = failuresOf(verdict).some(({ experiment }) => experiment !== undefined);
  return commandOnFile(isConfirmed ? "minos ci add" : "minos shrink", fromHere(directory.path), plan);
}

/** The command that best shows what led to the violation. */
function inspectCommand(plan: Plan, { verdict, isVirtual }: EndedRun, folder: string): string {
  const { tracesMessages, hasLogs } = sourceOf(plan);
  // The messages between nodes explain a wrong answer, but a crash is explained by the log.
  const isCrash = verdict.violations[0]?.class === "crash";
  if (isVirtual || (tracesMessages && !isCrash)) return `minos trace ${folder}`;
  return hasLogs === false ? `minos check ${folder}` : `minos logs ${folder} --around violation`;
}
