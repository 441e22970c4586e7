// Leads the links between services through relays (service-relay.ts), for as long as one fault lasts.
//
// The connections that exist at the start of the fault are reset, so that a pool opens them again through the relay. At its
// end, the relay closes them in a pause. So no relay stands between two nodes while a fault of their link is on.
import { linkName, type BreakOptions, type DirectedLink, type NodeName } from "../../../cluster/index.js";
import type { Poller, ServiceConnections, ServiceRelays } from "../../../cluster/index.js";
import { allOrFirstError } from "../../../common/index.js";
import type { BrokenRequests } from "../../../history/index.js";
import type { LinkRelay } from "./link-relay.js";
import { ServiceRelay, type RelayOptions } from "./service-relay.js";
import type { RequestTrace } from "./trace.js";

declare module "../../../cluster/index.js" {
  interface ServiceConnections {
    /** Gathers the requests on the links. */
    readonly trace: RequestTrace;
    /** Leads the link's new connections through the relay, and resets those that exist. */
    divert(link: DirectedLink, relay: LinkRelay): Promise<void>;
    /** Lets new connections go directly again, and closes the relay with its connections. */
    restore(link: DirectedLink): Promise<void>;
  }
}

/** A caller may pause for some seconds before it connects again, and its first hit waits until it works. */
export const maxFirstHitMs = 7_000;
/** A fault goes on for up to `maxMs` more, while it hits a new kind at least every `patienceMs`. */
const firstRound = { maxMs: 8_000, patienceMs: 2_000 };

/** Implements `ServiceConnections.relaysTo` for a cluster that can divert single links. */
export function relaysOfLinksTo(
  connections: ServiceConnections,
  callees: readonly NodeName[],
  options: BreakOptions,
): ServiceRelays {
  const links = new RelayedLinks(connections, options);
  return {
    async begin(poller) {
      await links.divert(({ to }) => callees.includes(to));
      await links.waitForHits(poller);
      if (options.wanted === undefined) await links.waitForFirstRound(poller);
    },
    end: () => links.restore(),
    brokenRequests: () => links.brokenRequests(),
    sightings: () => links.sightings(),
  };
}

/** The relays of one fault. */
export class RelayedLinks {
  #relayed: readonly { readonly link: DirectedLink; readonly relay: ServiceRelay }[] = [];

  constructor(
    private readonly connections: ServiceConnections,
    private readonly options: Omit<RelayOptions, "trace" | "link">,
  ) {}

  /** Leads the links that `isTarget` accepts through relays. `onBreak` learns the caller of each broken request. */
  async divert(isTarget: (link: DirectedLink) => boolean, onBreak?: (caller: NodeName) => void): Promise<void> {
    const { connections, options } = this;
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
  async waitForHits(control: Poller): Promise<void> {
    const { kinds } = this.connections.trace;
    const isHit = (link: DirectedLink): boolean =>
      this.#relayed.some((other) => kinds.of(other.link) === kinds.of(link) && other.relay.breaks.length > 0);
    const breakable = this.#relayed.filter(({ link }) =>
      this.options.breakages.some((how) => kinds.of(link).breakable(how).length > 0),
    );
    const busy = breakable.filter(({ link }) => kinds.of(link).expectsIds);

    const hasTraffic = breakable.some(({ link }) => kinds.of(link).recent("request").length > 0);
    const isDone = (): boolean =>
      busy.every(({ link }) => isHit(link)) && (!hasTraffic || this.brokenRequests().length > 0);
    await control.pollUntil(isDone, maxFirstHitMs);
  }

  /** In a hunt, waits for as long as the relays find kinds that were never hit. A new fault would first reset them all again. */
  async waitForFirstRound(control: Poller): Promise<void> {
    const { kinds } = this.connections.trace;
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

  async restore(): Promise<void> {
    const { connections } = this;
    this.stopBreaking();
    connections.trace.kinds.share();
    await allOrFirstError(this.#relayed.map(({ link }) => connections.restore(link)));
  }

  sightings(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#relayed.map(({ link, relay }) => [linkName(link), relay.sightings]));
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
