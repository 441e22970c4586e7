// The option --freeze-for of `minos run` and `minos campaign`, for `on_violation: freeze`.
import type { Command } from "commander";
import { UsageError, type Plan } from "../run/index.js";
import { parseDuration } from "../cluster/index.js";

export interface FreezeFlags {
  readonly freezeFor?: string;
}

/** Long enough to look, short enough that a machine is not held for a night. */
const defaultFreezeMs = 300_000;

export function addFreezeOptions(command: Command): Command {
  return command.option(
    "--freeze-for <duration>",
    "with --on-violation freeze: how long the nodes stay frozen (default: 5m on a terminal, else only while their data is copied)",
  );
}

/** How long to freeze after a violation, or null. Throws UsageError if the plan cannot freeze. */
export function freezeForMs(
  { freezeFor }: FreezeFlags,
  { on, on_violation: wanted }: Pick<Plan, "on" | "on_violation">,
): number | null {
  if (wanted !== "freeze") {
    if (freezeFor !== undefined) throw new UsageError("--freeze-for goes with --on-violation freeze");
    return null;
  }
  if (on === "simulation")
    throw new UsageError(
      "--on-violation freeze: a simulated run has no processes to freeze, and its violation can be replayed",
      "run the same seed again, look inside with minos trace, or minos hunt and minos replay",
    );
  if (freezeFor !== undefined) return parseDuration(freezeFor, "--freeze-for");
  const watched = process.stderr.isTTY && process.env["CI"] === undefined;
  return watched ? defaultFreezeMs : 0;
}
