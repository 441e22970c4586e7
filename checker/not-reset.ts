// Excuses what follows a power cut after which a node may have believed that its machine had not booted again.
//
// A correct program may trust its unsynced files if the boot id, the boot time or its shared memory are still the old
// ones, because only a reboot loses such files. Minos resets all three (cluster/real/boot/machine.ts). Where that has
// failed, the node was shown a state that no real machine has, so a later loss or crash proves nothing.
import { runnerEvents, type Excuse, type HistoryEvent, type NotReset } from "../history/index.js";

const stateNames: Readonly<Record<NotReset["state"], string>> = {
  "boot-id": "the boot id",
  "boot-time": "the boot time",
  "shared-memory": "the shared memory",
};

/** The excuses for old state. What a node was seen to read is the better explanation, and so comes first. */
export function excusesOfOldState(events: readonly HistoryEvent[]): readonly Excuse[] {
  return runnerEvents(events, "not-reset")
    .toSorted((left, right) => Number(right.detail.access === "read") - Number(left.detail.access === "read"))
    .map(({ time, detail }) => ({
      cause: mayBeUnrelated(detail) ? "may-rely-on-old-file" : "state-not-reset",
      why: describe(detail),
      covers: "everything",
      from_ns: time - detail.cut_ms_ago * 1e6,
    }));
}

/** Many programs leave a file in a tmpfs and never look at it again, so the run stays a suspect. */
const mayBeUnrelated = ({ path, access }: NotReset): boolean => path !== undefined && access === "unobservable";

function describe({ node, state, path, access, why }: NotReset): string {
  const name = path === undefined ? stateNames[state] : `${stateNames[state]} ${path}`;
  const failure = `which Minos could not reset (${why})`;
  return access === "read"
    ? `after a power cut, ${node} read ${name}, ${failure}`
    : `after a power cut, ${node} may have read ${name}, ${failure} and cannot watch`;
}
