// The commands that the result and the report of a run offer.
import { controlLine, nextCommandsOf, rerunLine, type PreparedRun } from "../plan/index.js";
import type { RunOptions } from "../run/index.js";

/**
 * `provenance` says where each option of the plan came from, so that the command for a rerun repeats only the options
 * that the user has given. `rerun` replaces that command.
 */
export function offeredCommands(
  { plan, provenance }: Pick<PreparedRun, "plan" | "provenance">,
  rerun?: string,
): Required<Pick<RunOptions, "rerun" | "next">> {
  return {
    rerun: (planFile) => rerun ?? rerunLine(plan, provenance, planFile),
    next: async (ended) =>
      nextCommandsOf(plan, ended, ended.verdict.valid === false ? await controlLine(plan, provenance) : undefined),
  };
}
