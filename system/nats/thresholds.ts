// The thresholds of NATS: how many streams a run has, and the options that choose other code of the server without
// changing what it promises. Each lists the values from which a run draws one.
import { StoreCompression } from "@nats-io/jetstream";
import { isOlder, password, type System, type Thresholds } from "../../cluster/index.js";
import { goThresholds } from "../common/go-runtime.js";
import { objectsThreshold } from "../common/objects.js";
import { settingsOf, thresholdsOfSwitches, type Switches } from "../common/switches.js";
import { knownBugsThreshold } from "./objects/index.js";
import type { NatsSettings } from "./settings.js";
import { snapshotThreshold } from "./snapshots.js";

type Option = readonly [name: string, value: string | number];

const switchesOfServers: Switches<Option> = { encryption: [["key", password]] };
const switchesOfStreams: Switches<Option> = { compression: [["compression", StoreCompression.S2]] };
const oneRunInThree = [0, 0, 1] as const;

export function thresholdChoicesOf(version: string, settings: NatsSettings): NonNullable<System["thresholds"]> {
  const isAtLeast = (earlier: string): boolean => !isOlder(version, earlier);
  // The models know only the bugs of 2.14 and later, so earlier releases get them on request.
  const hasModels = isAtLeast("2.14");

  return {
    // Several groups make one fault cause several elections. The modelled streams do that too.
    groups: hasModels ? [1, 2] : [8],
    [snapshotThreshold]: hasModels ? [0] : [10, 25, 60],
    "catch-up-window-kb": [128, 32_768],
    ...thresholdsOfSwitches(switchesOfServers, oneRunInThree),
    ...(isAtLeast("2.10") && thresholdsOfSwitches(switchesOfStreams, oneRunInThree)),
    // The timer that syncs the files also compacts them.
    ...(isAtLeast("2.10") && settings.sync_interval !== "always" && { "sync-every-s": [5, 120] }),
    // The models need the direct gets of 2.11.
    ...(isAtLeast("2.11") && {
      [objectsThreshold]: [hasModels ? 6 : 0],
      [knownBugsThreshold]: [0, 0, 0, 0, 0, 1],
    }),
    ...goThresholds,
  };
}

function optionsOfNumber(name: string, value: number): readonly Option[] {
  if (name === "catch-up-window-kb") return [["max_outstanding_catchup", 1_024 * value]];
  return name === "sync-every-s" ? [["sync_interval", `${value}s`]] : [];
}

/** The options for the block `jetstream` of a server's configuration. */
export const jetStreamOptionsOf = (thresholds: Thresholds) =>
  Object.fromEntries(settingsOf(thresholds, switchesOfServers, optionsOfNumber));

/** The options for the stream of each group. */
export const streamOptionsOf = (thresholds: Thresholds) =>
  Object.fromEntries(settingsOf(thresholds, switchesOfStreams, () => []));
