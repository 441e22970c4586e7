// Names a system so that another thread can load it.
import type { System } from "../../cluster/index.js";
import { systemNamed } from "../../plan/index.js";
import type { Plan } from "../../run/index.js";
import { storeBuiltIn } from "../../system/index.js";

export interface Build {
  /** As `--system` names it. */
  readonly system: string;
  /** As `--set` gives them. A planted bug is one of them. */
  readonly settings?: string | undefined;
  /** Takes the included store from this folder, where other sources were built. */
  readonly directory?: string;
}

/** Throws UsageError. */
export function loadBuild({ system, settings, directory }: Build, on: Plan["on"]): Promise<System> {
  return directory === undefined ? systemNamed(system, { on, settings }) : storeBuiltIn(directory, { settings });
}
