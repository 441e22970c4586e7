// The failure modes of a crash point. A mode says what happens to the call (`how`), whether a kill or a power cut
// follows, and how long the node lives on after an error. `../crash-point.ts` describes these fields.
//
// A fault with `how: any` takes a mode that its points have not had yet (`coverage.ts`).
import type { PointSpec } from "./wait-at-point.js";

// The next four constants are parts from which the modes below are built.
const atWrite = { point: "write *" } as const;
const cutAtSync = { point: "sync *", power_cut: true } as const;
/** The node dies as soon as it has acknowledged a few writes, before a snapshot can repair the loss. */
const dieSoon = { live_ms: 20 } as const;
/** The node dies long after the error, when it has written more that relies on the lost data, such as a snapshot. */
const dieLate = { live_ms: 1_000 } as const;

/** Half a record stays in the file, and the node gets an error too. No other mode asks as much of its error handling. */
export const diskFillsUp = { how: "short-ENOSPC", ...atWrite, ...dieSoon } as const;

/**
 * All failure modes. Modes that are equally promising are tried in this order. A short run gets only to the first few,
 * so those are chosen to differ most from each other.
 */
export const failureModes: readonly [PointSpec, ...PointSpec[]] = [
  { how: "hang" },
  // Writes and reads go on while the sync is held, so a client may see data that the power cut then destroys.
  { how: "hold", ...cutAtSync },
  { how: "EIO", ...dieSoon },
  { how: "hang", ...cutAtSync, unsynced: "zero" },
  { how: "release" },
  { how: "EIO", ...cutAtSync, ...dieSoon },
  { how: "hold" },
  { how: "hang", power_cut: true },
  { how: "short", ...atWrite, ...dieSoon },
  { how: "hold", ...cutAtSync, unsynced: "tear" },
  { how: "ENOSPC", ...dieSoon },
  { how: "EIO", ...cutAtSync },
  diskFillsUp,
  { how: "EIO", ...cutAtSync, ...dieLate },
  { how: "EIO", ...dieLate },
];

/**
 * The name under which runs count the tries of a mode: `how`, `live_ms` and, for a power cut, `unsynced`, as in
 * "EIO 20 drop". These names are stored and passed on to later runs (`memory.ts`).
 */
export function failureModeName({ how, live_ms: liveMs, power_cut: cutsPower, unsynced = "drop" }: PointSpec): string {
  const parts: (string | number)[] = [how];
  if (liveMs !== undefined) parts.push(liveMs);
  if (cutsPower === true) parts.push(unsynced);
  return parts.join(" ");
}
