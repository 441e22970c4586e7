// The faults of the requests that one node sends to another, as an application does to its database. These are the faults
// of connections (connections.ts) with `of: services`, and `kill-caller` (kill-caller.ts).
//
// While the fault lasts, each such link leads through a relay (extensions/applications/requests/service-relay.ts). The connections that
// exist at its start are reset, so that a pool opens them again through the relay. At its end, the relay closes them
// in a pause. So no relay stands between two nodes while a fault of their link is on.
import { linkName, partOf } from "../../cluster/index.js";
import { ServiceRelay, type RelayOptions } from "../../extensions/applications/requests/service-relay.js";
import type { Cluster, DirectedLink, NodeName } from "../../cluster/index.js";
import { allOrFirstError, type Random } from "../../common/index.js";
import type { BrokenRequests, RequestBreakage } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { ConnectionFault } from "./client-control.js";
import { confirmGathered, notYet, type Observation } from "./confirmation.js";
import { listOf, name, optional } from "./fields.js";
import type { NodeControl } from "./node-control.js";
import type { PhraseParts } from "./phrase.js";

const breakagesOf: Readonly<Record<ConnectionFault, readonly RequestBreakage[]>> = {
  "lost-answers": ["answer-lost"],
  "closed-connections": ["closed-after-answer", "request-lost"],
  "late-requests": ["request-held"],
  "silent-connections": ["request-withheld", "answer-withheld"],
};

/** A caller may pause for some seconds before it connects again, and its first hit waits until it works. */
export const maxFirstHitMs = 7_000;
/** A fault goes on for up to `maxMs` more, while it hits a new kind at least every `patienceMs`. */
const firstRound = { maxMs: 8_000, patienceMs: 2_000 };
export const maxNamedRequests = 20;

export const requestsField = {
  requests: optional(
    listOf(name, maxNamedRequests),
    "The [kinds of requests](requests.md) between services that are hit before all others, such as `[COMMIT]`. The beginning of a kind is enough.",
  ),
};

/** The relays of one fault. */
export class RelayedLinks {
  #relayed: readonly { readonly link: DirectedLink; readonly relay: ServiceRelay }[] = [];

  constructor(private readonly options: Omit<RelayOptions, "trace" | "link">) {}

  /** Leads the links that `isTarget` accepts through relays. `onBreak` learns the caller of each broken request. */
  async divert(
    cluster: Cluster,
    isTarget: (link: DirectedLink) => boolean,
    onBreak?: (caller: NodeName) => void,
  ): Promise<void> {
    const { options } = this;
    const connections = partOf(cluster, "serviceConnections");
    const { trace } = connections;
    trace.kinds.share();

    this.#relayed = connections.links.filter(isTarget).map((link) => {
      const relay = new ServiceRelay({ ...options, trace, link, random: options.random.fork(linkName(link)) });
      relay.onBreak = () => onBreak?.(link.from);
      return { link, relay };
    });
    await allOrFirstError(this.#relayed.map(({ link, relay }) => connections.divert(link, relay)));
  }

  /**
   * Waits for the first hit, and for one in each tier of callers whose requests carry ids. Otherwise a short fault would hit only
   * the callers that connect again at once, and never a worker that pauses first.
   */
  async waitForHits(cluster: Cluster, control: NodeControl): Promise<void> {
    const { kinds } = partOf(cluster, "serviceConnections").trace;
    const isHit = (link: DirectedLink): boolean =>
      this.#relayed.some((other) => kinds.of(other.link) === kinds.of(link) && other.relay.breaks.length > 0);
    const busy = this.#relayed.filter(({ link }) => kinds.of(link).expectsIds);

    const hasTraffic = this.#relayed.some(({ link }) => kinds.of(link).recent("request").length > 0);
    const isDone = (): boolean => busy.every(({ link }) => isHit(link)) && (!hasTraffic || this.observe().confirmed);
    await control.pollUntil(isDone, maxFirstHitMs);
  }

  /** In a hunt, waits for as long as the relays find kinds that were never hit. A new fault would first reset them all again. */
  async waitForFirstRound(cluster: Cluster, control: NodeControl): Promise<void> {
    const { kinds } = partOf(cluster, "serviceConnections").trace;
    if (kinds.shared === null) return;

    const neverHitCount = (): number =>
      this.#relayed
        .flatMap(({ link }) => this.options.breakages.map((how) => kinds.of(link).neverHitCount(how)))
        .reduce((sum, count) => sum + count, 0);
    const giveUpMs = kinds.nowMs() + firstRound.maxMs;

    let hasProgressed = true;
    while (hasProgressed && kinds.nowMs() < giveUpMs) {
      const before = neverHitCount();
      hasProgressed = before > 0 && (await control.pollUntil(() => neverHitCount() !== before, firstRound.patienceMs));
    }
  }

  /** Lets nothing of this caller pass any more. */
  freeze(caller: NodeName): void {
    for (const { link, relay } of this.#relayed) if (link.from === caller) relay.freeze();
  }

  stopBreaking(): void {
    for (const { relay } of this.#relayed) relay.stopBreaking();
  }

  async restore(cluster: Cluster): Promise<void> {
    const connections = partOf(cluster, "serviceConnections");
    this.stopBreaking();
    connections.trace.kinds.share();
    await allOrFirstError(this.#relayed.map(({ link }) => connections.restore(link)));
  }

  /** Confirms the fault once a relay has broken a request. One link is enough, because the others may be idle. */
  observe(): Observation {
    const brokenRequests = this.brokenRequests();
    const sightings = Object.fromEntries(this.#relayed.map(({ link, relay }) => [linkName(link), relay.sightings]));
    const extra = { requests_and_answers: sightings };
    if (brokenRequests.length > 0) return { confirmed: true, evidence: { broken_requests: brokenRequests, extra } };

    const message = "the services sent too few requests through the relays";
    return notYet({ no_effect: { cause: "relay-bypassed", message }, extra });
  }

  /** Counts the breaks that are alike in their link, their way and their kind. */
  brokenRequests(): readonly BrokenRequests[] {
    const byKey = new Map<string, BrokenRequests>();
    for (const { link, relay } of this.#relayed) {
      for (const { how, kind } of relay.breaks) {
        const alike = { link: linkName(link), how, kind };
        const key = JSON.stringify(alike);
        byKey.set(key, { ...alike, count: (byKey.get(key)?.count ?? 0) + 1 });
      }
    }
    return [...byKey.values()];
  }
}

/** The action that breaks the connections from other nodes to these nodes. */
export function breakServiceConnections(
  fault: { readonly kind: ConnectionFault; readonly requests?: readonly string[] | undefined },
  nodes: readonly NodeName[],
  random: Random,
): Action {
  const links = new RelayedLinks({ breakages: breakagesOf[fault.kind], wanted: fault.requests, random });
  let hasEnded = false;

  return {
    async begin(cluster, control) {
      await links.divert(cluster, ({ to }) => nodes.includes(to));
      await links.waitForHits(cluster, control);
      if (fault.requests === undefined) await links.waitForFirstRound(cluster, control);
    },
    async end(cluster) {
      await links.restore(cluster);
      hasEnded = true;
    },
    hasSteps: true,
    probesBefore: {},
    confirmOn: () => confirmGathered(() => links.observe()),
    confirmOff: () =>
      confirmGathered(() => ({
        confirmed: hasEnded,
        isFinal: true,
        evidence: { broken_requests: links.brokenRequests() },
      })),
  };
}

/** The verb of a statement or a command. A login has none, and neither has a request that Minos cannot read. */
const commandOf = (kind: string): string | undefined => /^(?:[A-Z]+|\w+\.\w+)\b/.exec(kind)?.[0];

/**
 * The story's phrase for a fault with `of: services`, as in "dropped 9 answers on the connections from api and worker to
 * db for 2.00 s (at INSERT and COMMIT, among others)". `describeBreaks` words its beginning.
 */
export function describeBrokenRequests(
  parts: PhraseParts,
  describeBreaks: (count: number, parts: PhraseParts) => string,
): string {
  const { nodes, lasting, records, listedByName } = parts;
  const listsOfBreaks = records[0]?.evidence.map(({ evidence }) => evidence.broken_requests);
  const breaks = listsOfBreaks?.findLast((list) => list !== undefined) ?? [];
  const count = breaks.reduce((sum, alike) => sum + alike.count, 0);
  if (count === 0) return `reset the connections of the other services to ${nodes}`;

  const ends = breaks.map(({ link }) => link.split(">"));
  const callers = listedByName(ends.map(([from = ""]) => from));
  const callees = listedByName(ends.map(([, to = ""]) => to));
  const phrase = `${describeBreaks(count, parts)} from ${callers} to ${callees} ${lasting}`;

  const commands = breaks.flatMap(({ kind = "" }) => commandOf(kind) ?? []);
  if (commands.length === 0) return phrase;
  const hasOthers = commands.length < breaks.length;
  return `${phrase} (at ${listedByName(commands)}${hasOthers ? ", among others" : ""})`;
}
