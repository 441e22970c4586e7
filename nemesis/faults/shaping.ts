// Shared by faults that shape traffic: their action, and the link readings that confirm them.
import { linkName, partOf, type DirectedLink, type LinkShape } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";

type Shaping = Pick<Action, "begin" | "end" | "probesBeforeTimes">;

export const shaping = (links: readonly DirectedLink[], shape: LinkShape): Shaping => ({
  begin: (cluster) => partOf(cluster, "links").shape(links, shape),
  end: (cluster) => partOf(cluster, "links").heal(links),
  // Several samples distinguish late bytes from lost ones.
  probesBeforeTimes: 3,
});

export type LinkReading = Readonly<NonNullable<ReturnType<typeof readLink>>>;

/** The counts of one link as they were between two moments. */
export function readLink(sample: Sample, link: DirectedLink) {
  const seen = sample.links.get(linkName(link));
  if (seen === undefined) return null;
  const back = sample.links.get(linkName({ from: link.to, to: link.from }));
  return {
    startedMs: seen.read?.startedMs ?? sample.startedMs,
    endedMs: seen.read?.endedMs ?? sample.endedMs,
    offered: seen.offeredBytes,
    delivered: seen.deliveredBytes,
    /** Offered bytes that can still arrive. The other missing ones ended with their connection. */
    waiting: seen.waitingBytes ?? seen.offeredBytes - seen.deliveredBytes - (seen.lostBytes ?? 0),
    /** Bytes of both directions that ended with their connection. Null if nothing counts them. */
    lostBothWays: seen.lostBytes === undefined ? null : seen.lostBytes + (back?.lostBytes ?? 0),
    /** False if some bytes may belong to another link. */
    isExact: seen.certainty !== "conservation-bound",
    /** Connections opened by either node. All of them carry the link's bytes. */
    open: seen.openConnections + (back?.openConnections ?? 0),
    accepted: seen.acceptedConnections + (back?.acceptedConnections ?? 0),
  };
}

/** Whether some byte both entered and left the link between two readings. */
export const hasCarried = (early: LinkReading, late: LinkReading): boolean =>
  late.offered > early.offered && late.delivered - early.delivered > Math.max(0, early.waiting);

/** The bytes that waited all the time before the fault, and so not because of it. */
export function waitingBefore(before: readonly Sample[], link: DirectedLink): number {
  const readings = before.flatMap((sample) => readLink(sample, link)?.waiting ?? []);
  return readings.length === 0 ? 0 : Math.min(...readings);
}

/** At one reading per 25 ms, the recent ones span 3 s. The older ones prove a latency of several elections. */
const maxReadings = { recent: 120, older: 30 } as const;

/** The latest readings of each link, and some that are spread evenly over the time before. */
export class LinkReadings {
  readonly #byLink = new Map<string, LinkReading[]>();

  /** Adds a reading, and returns all readings of the link. */
  add(link: DirectedLink, sample: Sample): readonly LinkReading[] {
    const readings = this.#byLink.get(linkName(link)) ?? [];
    this.#byLink.set(linkName(link), readings);
    const reading = readLink(sample, link);
    if (reading !== null) readings.push(reading);
    if (readings.length <= maxReadings.recent + maxReadings.older) return readings;
    const gapsMs = readings
      .slice(0, maxReadings.older)
      .map(({ endedMs }, at) => (readings[at + 2]?.endedMs ?? Infinity) - endedMs);
    readings.splice(1 + gapsMs.indexOf(Math.min(...gapsMs)), 1);
    return readings;
  }
}

/** The fewest recent readings that span `windowMs`; null if there are too few. */
export function latestWindow(windowMs: number, readings: readonly LinkReading[]) {
  const last = readings.at(-1);
  const first = readings.findLast(({ endedMs }) => last !== undefined && last.startedMs - endedMs >= windowMs);
  return first === undefined || last === undefined
    ? null
    : { first, last, all: readings.slice(readings.indexOf(first)) };
}
