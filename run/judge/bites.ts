// Says whether the faults have *bitten*: whether they have met the work that they aim at, and made the system react.
//
// A call that Minos holds for 3 s makes a caller with a time-out of 1 s try again. If somebody raises that time-out to
// 5 s, the same fault is still confirmed, and tests nothing any more. The bug of the retry is still there. So a
// regression requires of each trial what its faults did while they showed the bug (campaign/repro/trials/measurement.ts).
// A fault that aims at a call or at a request may also hit another one than before, so its bite names what it has hit.
import { posix } from "node:path";
import { isReadPoint } from "../../cluster/index.js";
import { runnerEvents, type History, type TimeNs } from "../../history/index.js";
import { isCallError } from "../../nemesis/index.js";
import { reachedByExtensions } from "./extension.js";

/** Regressions store these names, so they must not be reworded. */
export const biteNames = ["abandoned call", "call taken over", "abandoned request", "retry awaited"] as const;

const pointPrefix = "fault at ";
const errorPrefix = "error at ";
const requestPrefix = "broken request ";

/** The name of the bite of a fault that has struck at this crash point. */
export const biteAtPoint = (point: string): string => `${pointPrefix}${point}`;

/** The name under which the conditions of a violation say that a fault has made the call at this point fail. */
export const errorAtPoint = (point: string): string => `${errorPrefix}${point}`;

/** The name of the bite of a fault that has broken this kind of request between two services. */
export const biteAtRequest = ({ link, kind }: { readonly link: string; readonly kind: string }): string =>
  `${requestPrefix}${link} ${kind}`;

/** The same name without a link, for the conditions of a violation, which know only the kind. */
export const biteAtKindOfRequest = (kind: string): string => `${requestPrefix}${kind}`;

export const isBiteAtPoint = (name: string): boolean => name.startsWith(pointPrefix);

/** The crash point in the name of a bite, such as "sync wal/#.wal" for `fault at sync wal/#.wal`. */
export const pointOfBite = (name: string): string => name.slice(pointPrefix.length);

/** Matches the ending of a file that will be renamed when it is complete. */
const temporaryEnding = /[._-](?:tmp|temp|new|part|partial)$/;

/** The file of a bite at a crash point, such as "snapshot" for `fault at sync snapshot.tmp`. Null for any other name. */
export function fileOfBite(name: string): string | null {
  if (!isBiteAtPoint(name)) return null;

  // A point of the kind `log` has the words of a log line in place of a path.
  const [call, ...path] = pointOfBite(name).split(" ");
  return call === "log" ? null : path.join(" ").replace(temporaryEnding, "");
}

/** Whether `sync` names the bite at the sync of a folder, and `other` one at a file that is being renamed into that folder. */
export function isSyncAfterRename(sync: string, other: string): boolean {
  const file = fileOfBite(other);
  const isBeingRenamed = other.startsWith(biteAtPoint("rename ")) || temporaryEnding.test(other);
  return file !== null && isBeingRenamed && sync === biteAtPoint(`sync ${posix.dirname(file)}`);
}

/** The file that a program could not open, read or list, such as "log.#" for `error at open log.#`. Null for any other name. */
export function fileOfFailedRead(name: string): string | null {
  const point = name.slice(errorPrefix.length);
  return name.startsWith(errorPrefix) && isReadPoint(point) ? point.slice(point.indexOf(" ") + 1) : null;
}

export const isBiteAtRequest = (name: string): boolean => name.startsWith(requestPrefix);

/** Whether a name is that of a crash point or of a request that a fault has hit. */
export const isHit = (name: string): boolean => isBiteAtPoint(name) || isBiteAtRequest(name);

/** The name of the bite of a fault that has disturbed a call to this route of the outside service. */
export const biteAtRoute = (route: string): string => `disturbed call ${route}`;

export interface Bite {
  readonly name: string;
  readonly timeNs: TimeNs;
}

/** A client has stopped waiting on a connection that Minos had made silent. */
function abandonedRequestsIn(history: History): readonly Bite[] {
  return runnerEvents(history.others, "broken-connection").flatMap(
    ({ detail: { how, operation, new_connections } }) => {
      const isSilence = how === "request-withheld" || how === "answer-withheld";
      const hasGivenUp = new_connections > 0 || history.outcome(operation) !== "ok";
      return isSilence && hasGivenUp ? { name: "abandoned request", timeNs: history.callNs(operation) } : [];
    },
  );
}

export interface HitPoint {
  readonly point: string;
  /** The index of the fault that has struck there. */
  readonly fault: number;
  /** Whether the fault has made the call fail. Otherwise it has only stopped the node there. */
  readonly isError: boolean;
  readonly timeNs: TimeNs;
}

/** The crash points that the faults have hit. */
export function hitPointsIn({ others }: History): readonly HitPoint[] {
  return others.flatMap((event) => {
    if (event.type !== "fault" || event.stage !== "confirmed-on") return [];
    const points = Object.values(event.evidence.nodes ?? {}).flatMap(({ crash_point: point }) => point ?? []);
    const isError = "how" in event.spec && isCallError(String(event.spec.how));
    return points.map((point) => ({ point, fault: event.fault, isError, timeNs: event.time }));
  });
}

export const bitesIn = (history: History): readonly Bite[] => [
  ...abandonedRequestsIn(history),
  ...hitPointsIn(history).map(({ point, timeNs }) => ({ name: biteAtPoint(point), timeNs })),
  ...reachedByExtensions(history).flatMap(({ bites = [] }) => bites),
];
