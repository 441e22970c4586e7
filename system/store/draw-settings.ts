// The store's settings for one seed of a hunt. A run has only some hundred operations, so it reaches
// a limit only if the limit is small.
import type { LeaseTerms, SettingsDraw } from "../../cluster/index.js";
import { grantMsOf } from "./core/lease.js";
import { parseSettings, settingsHelp } from "./runtime/settings.js";

/** Names every setting that it draws, so that a replay file does not depend on the defaults. */
export function drawSettings({ pick, loadFactor }: SettingsDraw): Readonly<Record<string, string | number>> {
  const defaultOf = (name: string): string => settingsHelp.find((one) => one.name === name)?.usual ?? "";
  // The heaviest runs are there for their long logs, so they log their reads and trim little.
  const reads = loadFactor > 10 ? "log" : pick(["log", "index", "lease"]);
  const isDefault = loadFactor > 10 || pick([true, false, false, loadFactor > 1]);
  const limit = (name: string, small: readonly number[]) => ({
    [name]: isDefault ? defaultOf(name) : pick([...small, defaultOf(name)]),
  });
  return {
    reads,
    ...(reads === "lease" ? { "clock-bound-ms": pick([25, 100, 250, 400, 400]) } : {}),
    ...limit("snapshot-every", [1, 4, 8, 16, 50]),
    ...limit("piece-entries", [1, 2, 8]),
    ...limit("sessions", [4, 8, 16]),
    ...limit("pending", [4]),
  };
}

export function leaseOf(settings: string): LeaseTerms | null {
  const { mode, clockBoundMs } = parseSettings(settings).reads;
  return mode === "lease" ? { clockBoundMs, waitMs: grantMsOf(clockBoundMs) } : null;
}
