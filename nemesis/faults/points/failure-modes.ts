// The ways in which a crash point can fail. A fault with `how: any` takes the one that its points have had least.
import type { PointSpec } from "./wait-at-point.js";

const write = { point: "write *" } as const;
const sync = { point: "sync *", power_cut: true } as const;
/** Soon after an error, no later write has repaired the loss. Much later, the node has built a snapshot on it. */
const soon = { live_ms: 20 } as const;
const late = { live_ms: 1_000 } as const;

/** A slow system gets only through the first ones, so those differ most. */
export const failureModes: readonly [PointSpec, ...PointSpec[]] = [
  { how: "hang" },
  // Writes and reads go on while the sync waits, so a client may see what the cut then takes.
  { how: "hold", ...sync },
  { how: "EIO", ...soon },
  { how: "hang", ...sync, unsynced: "zero" },
  { how: "release" },
  { how: "EIO", ...sync, ...soon },
  { how: "hold" },
  { how: "hang", power_cut: true },
  { how: "short", ...write, ...soon },
  { how: "hold", ...sync, unsynced: "tear" },
  { how: "ENOSPC", ...soon },
  { how: "EIO", ...sync },
  { how: "short-ENOSPC", ...write, ...soon },
  { how: "EIO", ...sync, ...late },
  { how: "EIO", ...late },
];

/** The name under which a run and its memory count the tries of a way. */
export const failureModeName = ({ how, live_ms: liveMs, power_cut: cutsPower, unsynced = "drop" }: PointSpec): string =>
  [how, liveMs ?? [], cutsPower === true ? unsynced : []].flat().join(" ");
