// All that the models of Redis let pass, because Redis does not promise it (../README.md#models-of-keys).
//
// Redis may lose its latest writes, but only whole ones, and only when another primary takes over or the same one starts
// again. Each answer has a marker (marker.ts), which shows whether that has happened:
//
//   the marker is                      the answer comes from                       the answer is
//   that of a possible state           any primary                                 judged, whatever the faults were
//   another one                        the primary that has acknowledged the write judged, and so it is wrong
//   another one                        a later primary, or a deposed one           not relied on
import type { ObjectView } from "../../../extensions/model-based/index.js";
import { damagesDisks } from "../../../nemesis/index.js";
import type { RedisSettings } from "../index.js";
import { isSameMarker } from "./marker.js";
import type { Answer, Keyspace, Primary } from "./state.js";

/** The draws stay away from this bug in a run with the switch `log-of-commands`, and only such a run can have it. */
export const pendingEntryBug =
  "without aof-use-rdb-preamble, Redis 7.0.15 and 8.8.0 forget at a restart that a deleted entry of a stream is pending";

/** The reasons for which the models give an object up. */
export const limitations = {
  damagedFile: "the append-only file of Redis has no checksum against damage",
  unsynced: "without appendfsync always, a power cut may lose writes from the middle of the append-only file",
} as const;

type Durability = Pick<RedisSettings, "appendfsync">;

const orderlyStops = ["terminate"];
/** An admin action counts as a part of `kill-after`. */
const processStops = [
  ...orderlyStops,
  "kill",
  "restart",
  "kill-again",
  "kill-after",
  "operation snapshot",
  "operation rewrite-log",
];

/** With `everysec`, a server may answer before it writes to its file, while a sync is under way. */
const harmlessStops: Readonly<Record<Durability["appendfsync"], readonly string[]>> = {
  everysec: orderlyStops,
  no: processStops,
  always: [...processStops, "power-cut"],
};

/**
 * Whether a server that is the primary again must still have all that it has acknowledged. Any fault but its own stops
 * may have let it be a replica meanwhile.
 */
const hasKeptItsFile = ({ faults, restarted }: ObjectView, { appendfsync }: Durability): boolean =>
  restarted.size === 1 && [...faults].every((kind) => harmlessStops[appendfsync].includes(kind));

/** Whether Redis stands by an answer of a primary. */
export function isReliable({ marker, server }: Answer, object: ObjectView<Keyspace>, durability: Durability): boolean {
  if (object.states.some((state) => isSameMarker(state.marker, marker))) return true;

  const owesWritesOf = (writer: Primary | null): boolean => {
    if (writer === null || writer.address !== server?.address) return false;
    return writer.replicationId === server.replicationId || hasKeptItsFile(object, durability);
  };
  return object.states.some(({ writtenAt }) => owesWritesOf(writtenAt));
}

export function excuseOf({ faults, faultsOfRun }: ObjectView, { appendfsync }: Durability): string | null {
  if ([...faultsOfRun].some(damagesDisks)) return limitations.damagedFile;

  // A rewrite begins a new file before the old one is synced.
  if (faults.has("power-cut") && appendfsync !== "always") return limitations.unsynced;
  return null;
}
