// Reads the byte counts of links from the built-in proxy server, which counts every byte itself.
import { withLimit } from "../../common/index.js";
import { getJson } from "../index.js";
import { linksIn, proxiesOf, type CounterSource, type MeshView } from "./counter-source.js";
import { noCounts, type CountersReport, type ProxyCounters } from "./server/counters.js";
import type { Link, LinkCounters } from "./types.js";

const readTimeoutMs = 3000;

/** Returns a source that reads `GET /minos/counters` of the built-in server at `api`. Its counts are exact. */
export function builtinCounters(api: string): CounterSource {
  const { hostname: host, port } = new URL(api);
  const { signal: neverAborted } = new AbortController();
  let cached: { readonly view: MeshView; readonly links: readonly LinkNames[] } | null = null;
  return {
    sampleEveryMs: null,
    async sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]> {
      const getCounters = (signal: AbortSignal) => getJson({ host, port: Number(port) }, "/minos/counters", signal);
      const report = (await withLimit(neverAborted, readTimeoutMs, getCounters)) as CountersReport;

      // The proxies of a mesh never change their names, so the names for each link are computed only once.
      if (cached?.view !== view) cached = { view, links: linksIn(view).map((link) => namesOf(view, link)) };
      return cached.links.map((linkNames) => countersOf(linkNames as LinkNames<Node>, report));
    },
  };
}

/** A directed link, with the names of the proxies that carry its bytes. */
interface LinkNames<Node extends string = string> {
  readonly link: Link<Node>;
  /** The proxies that the link's sender dials. */
  readonly forward: readonly string[];
  /** The proxies that the link's receiver dials. */
  readonly backward: readonly string[];
}

const namesOf = (view: MeshView, link: Link): LinkNames => ({
  link,
  forward: proxiesOf(view, link),
  backward: proxiesOf(view, { from: link.to, to: link.from }),
});

/**
 * Adds up the counts of a link. Its bytes are the requests on connections that the sender has opened (upstream), and
 * the answers on connections that the receiver has opened (downstream).
 */
function countersOf<Node extends string>(
  { link, forward, backward }: LinkNames<Node>,
  report: CountersReport,
): LinkCounters<Node> {
  const total = (names: readonly string[], count: (counters: ProxyCounters) => number): number =>
    names.reduce((sum, name) => sum + count(report.proxies[name] ?? noCounts()), 0);
  const bytes = (field: keyof ProxyCounters["upstream"]): number =>
    total(forward, ({ upstream }) => upstream[field]) + total(backward, ({ downstream }) => downstream[field]);
  const openConnections = total(forward, (counters) => counters.openConnections);

  return {
    link,
    offeredBytes: bytes("offeredBytes"),
    deliveredBytes: bytes("deliveredBytes"),
    lostBytes: bytes("lostBytes"),
    late: { heldBytes: bytes("lateHeldBytes"), deliveredBytes: bytes("lateDeliveredBytes") },
    openConnections,
    acceptedConnections: total(forward, (counters) => counters.acceptedConnections),
    // `heldConnections` also counts connections that are closed on one side only. The server counts those as open
    // anyway, so the two numbers are the same.
    heldConnections: openConnections,
    refusedConnections: null,
    certainty: "exact",
    read: { startedMs: report.atMs, endedMs: report.atMs },
  };
}
