// Excuses what follows a power cut after which a node may have believed that its machine had not booted again.
//
// A correct program may trust its unsynced files if the boot id, the boot time or its shared memory are still the old
// ones, because only a reboot loses such files. Minos resets all three (cluster/real/boot/machine.ts). Where that has
// failed, the node was shown a state that no real machine has, so a later loss or crash proves nothing.
import { runnerEvents, type HistoryEvent, type NotReset } from "../history/index.js";

const stateNames: Readonly<Record<NotReset["state"], string>> = {
  "boot-id": "the boot id",
  "boot-time": "the boot time",
  "shared-memory": "the shared memory",
};

/**
 * Describes the old state that a node may have read before this time, or returns null if there is none. A violation
 * without a time may have come about at any moment.
 */
export function oldStateBefore(timeNs: number | null, events: readonly HistoryEvent[]): string | null {
  const earlier = runnerEvents(events, "not-reset")
    .filter(({ time, detail }) => time - detail.cut_ms_ago * 1e6 <= (timeNs ?? Infinity))
    .map(({ detail }) => detail);

  // What a node was seen to read is the better explanation.
  const notReset = earlier.find(({ access }) => access === "read") ?? earlier[0];
  return notReset === undefined ? null : describe(notReset);
}

function describe({ node, state, path, access, why }: NotReset): string {
  const name = path === undefined ? stateNames[state] : `${stateNames[state]} ${path}`;
  const failure = `which Minos could not reset (${why})`;
  return access === "read"
    ? `after a power cut, ${node} read ${name}, ${failure}`
    : `after a power cut, ${node} may have read ${name}, ${failure} and cannot watch`;
}
