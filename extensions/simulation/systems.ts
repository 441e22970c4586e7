// Gets the nodes of a system in the form that the simulation can run.
import type { DeterministicSystem, System } from "../../cluster/index.js";
import { notSimulated } from "../../plan/index.js";
import { quoted } from "../../run/index.js";

/** The system's simulated nodes. Throws UsageError if it has none. */
export async function deterministicOf(system: System): Promise<DeterministicSystem> {
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined) throw notSimulated(system.name, `--system ${quoted(system.name)}`);
  return deterministic;
}
