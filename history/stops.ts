// Finds when a fault has stopped its nodes. Minos confirms a power cut only after it has rewritten the nodes' files,
// which may be most of a second after their exit. A reader who compares times with a log needs the exit.
import type { TimeNs } from "./operation.js";

/** An event of a node, of which only the starts and the exits matter here. */
interface ProcessEvent {
  readonly time: TimeNs;
  readonly node: string | null;
  readonly what: string;
}

interface ConfirmedFault {
  readonly targets: readonly string[];
  readonly requestedNs: TimeNs;
  readonly confirmedNs: TimeNs;
}

/** The last exit of the fault's targets. If one of them was not seen to be down yet, it is the time of the confirmation. */
export function timeOfStop(
  { targets, requestedNs, confirmedNs }: ConfirmedFault,
  events: readonly ProcessEvent[],
): TimeNs {
  const changes = events.filter(
    ({ time, what }) => time >= requestedNs && time <= confirmedNs && (what === "started" || what === "exited"),
  );

  const stopsNs = targets.map((target) => {
    const last = changes.findLast(({ node }) => node === target);
    return last?.what === "exited" ? last.time : confirmedNs;
  });
  return stopsNs.length === 0 ? confirmedNs : Math.max(...stopsNs);
}
