// The models of NATS' streams and consumers (../README.md#models-of-streams).
import { isOlder, type Thresholds } from "../../../cluster/index.js";
import type { ObjectModel } from "../../../extensions/model-based/index.js";
import { objectsThreshold } from "../../common/objects.js";
import type { NatsSettings } from "../settings.js";
import { avoidedBugs, excuseOf, limitations } from "./allowances.js";
import { objectClient } from "./client.js";
import { consumerOperations } from "./consumers.js";
import { expiryOperations, type ExpiringState } from "./expiry.js";
import { lifecycleOperations } from "./lifecycle.js";
import { messageOperations } from "./messages.js";
import { replicaOperations } from "./replicas.js";
import type { StreamState } from "./state.js";

/** With 1, the models also draw what NATS is known to get wrong. */
export const knownBugsThreshold = "known-bugs";

export function natsModels(
  thresholds: Thresholds,
  serverCount: number,
  settings: NatsSettings,
  version: string,
): readonly ObjectModel[] {
  const objects = thresholds[objectsThreshold] ?? 0;
  if (objects === 0) return [];

  const provokesKnownBugs = thresholds[knownBugsThreshold] === 1;
  const options = { serverCount, provokesKnownBugs, hasBatches: !isOlder(version, "2.12") };

  const stream: ObjectModel<StreamState> = {
    name: "stream",
    objects,
    initial: null,
    operations: {
      ...lifecycleOperations(options),
      ...messageOperations(options),
      ...consumerOperations,
      ...replicaOperations(options),
    },
    connect: objectClient,
    excuse: (problem, object) => excuseOf(problem, object, settings),
    limitations: Object.values(limitations),
    avoids: provokesKnownBugs ? [] : [avoidedBugs.limitUndone, avoidedBugs.staleFirst],
  };
  const expiring: ObjectModel<ExpiringState> = {
    name: "expiring",
    objects: 1,
    initial: null,
    operations: expiryOperations(options),
    connect: objectClient,
    excuse: (problem, object) => excuseOf(problem, object, settings),
    limitations: Object.values(limitations),
    avoids: provokesKnownBugs ? [] : [avoidedBugs.neverExpires],
  };
  return [stream, expiring];
}
