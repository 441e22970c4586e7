// The thresholds of NATS: how often the clients keep house, and the options that choose other code of the server without
// changing what it promises. Each lists the values from which a run draws one. For a switch, 1 means on.
import { isOlder, type System, type Thresholds } from "../../cluster/index.js";
import { housekeepingThreshold } from "../common/housekeeping.js";
import { password } from "../common/password.js";
import { snapshotThreshold } from "./housekeeping/index.js";
import type { NatsSettings } from "./settings.js";

export function thresholdChoicesOf(version: string, settings: NatsSettings): NonNullable<System["thresholds"]> {
  const isAtLeast = (earlier: string): boolean => !isOlder(version, earlier);
  return {
    groups: [8],
    [snapshotThreshold]: [10, 25, 60],
    [housekeepingThreshold]: [8, 15, 40],
    "catch-up-window-kb": [128, 32_768],
    encryption: [0, 0, 1],
    ...(isAtLeast("2.10") && { compression: [0, 0, 1] }),
    // The timer that syncs the files also compacts them.
    ...(isAtLeast("2.10") && settings.sync_interval !== "always" && { "sync-every-s": [5, 120] }),
  };
}

/** The options for the block `jetstream` of a server's configuration. */
export function jetStreamOptionsOf(thresholds: Thresholds) {
  const { encryption, "catch-up-window-kb": windowKb, "sync-every-s": syncEveryS } = thresholds;
  return {
    ...(encryption === 1 && { key: password }),
    ...(windowKb !== undefined && { max_outstanding_catchup: 1_024 * windowKb }),
    ...(syncEveryS !== undefined && { sync_interval: `${syncEveryS}s` }),
  };
}
