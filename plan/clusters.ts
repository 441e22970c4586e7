// The backends by name.
import type { Backend } from "../cluster/index.js";
import { docker } from "../docker/backend.js";
import { local } from "../local/backend.js";
import { stdio } from "../maelstrom/backend.js";
import { unknownWord } from "../run/exit-code.js";
import { simulation } from "../simulation/index.js";

/** The options of the command line for all backends. Each takes those that it knows. */
export interface ClusterSettings {
  readonly toxiproxy?: string | null;
  readonly baseImage?: string | null;
}

const backends: Readonly<Record<string, (settings: ClusterSettings) => Backend>> = { local, docker, simulation, stdio };

export const backendNames = Object.keys(backends);

/** Throws UsageError for an unknown name. */
export function backendNamed(name: string, settings: ClusterSettings = {}): Backend {
  const make = Object.hasOwn(backends, name) ? backends[name] : undefined;
  if (make === undefined) throw unknownWord("backend", name, backendNames);
  return make(settings);
}

/** One note for each killed run that left nodes behind. */
export async function leftoverNotes(on: Backend): Promise<readonly string[]> {
  // If the search fails, so does the boot, which gives the better error.
  const runs = (await on.abandonedRuns?.().catch(() => [])) ?? [];
  return runs.map((run) => `the killed run ${run} left nodes behind; \`minos clean\` removes them`);
}
