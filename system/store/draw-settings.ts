// Draws the store's settings for one seed of a hunt (swarm testing). A hunt's run has only a few hundred operations, so
// with the default limits it would never take a snapshot, expire a session or overload a leader. Many seeds therefore
// get tiny limits, and the seeds also vary how reads are served.
import type { LeaseTerms, SettingsDraw } from "../../cluster/index.js";
import { grantMsOf } from "./core/lease.js";
import { parseSettings, settingsHelp } from "./runtime/settings.js";

/** A run with more than this many times the usual load is a heavy one. */
const heavyLoadFactor = 10;

const defaultOf = (name: string): string => settingsHelp.find((setting) => setting.name === name)?.usual ?? "";

/**
 * Draws the settings. The result also names those that keep their default, so that a replay file still means the same
 * if a default changes.
 */
export function drawSettings({ pick, loadFactor }: SettingsDraw): Readonly<Record<string, string | number>> {
  // Heavy runs are there for their long logs. So their reads go through the log, and their limits trim little of it.
  const isHeavy = loadFactor > heavyLoadFactor;
  const reads = isHeavy ? "log" : pick(["log", "index", "lease"]);
  // Of the other runs, a quarter keep the default limits, or half if the load is above the usual.
  const keepsDefaultLimits = isHeavy || pick([true, false, false, loadFactor > 1]);
  const drawLimit = (name: string, smallValues: readonly number[]): string | number =>
    keepsDefaultLimits ? defaultOf(name) : pick([...smallValues, defaultOf(name)]);

  const settings: Record<string, string | number> = { reads };
  if (reads === "lease") settings["clock-bound-ms"] = pick([25, 100, 250, 400, 400]);
  settings["snapshot-every"] = drawLimit("snapshot-every", [1, 4, 8, 16, 50]);
  settings["piece-entries"] = drawLimit("piece-entries", [1, 2, 8]);
  settings["sessions"] = drawLimit("sessions", [4, 8, 16]);
  settings["pending"] = drawLimit("pending", [4]);
  return settings;
}

/**
 * The terms of the leader's lease under these settings: how wrong a clock may be, and how long a new leader may have to
 * wait for an old lease to run out. Returns null if reads use no lease.
 */
export function leaseOf(settings: string): LeaseTerms | null {
  const { mode, clockBoundMs } = parseSettings(settings).reads;
  return mode === "lease" ? { clockBoundMs, waitMs: grantMsOf(clockBoundMs) } : null;
}
