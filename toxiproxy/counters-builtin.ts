// Byte counts of the built-in server, which counts them itself.
import { linksIn, proxiesOf, type CounterSource, type MeshView } from "./counter-source.js";
import { noCounts, type CountersReport, type ProxyCounters } from "./server/counters.js";
import type { Link, LinkCounters } from "./types.js";

const readTimeoutMs = 3000;

/** Reads `GET /minos/counters` of the built-in server at `api`. Exact. */
export function builtinCounters(api: string): CounterSource {
  const url = `${api}/minos/counters`;
  return {
    sampleEveryMs: null,
    async sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]> {
      const response = await fetch(url, { signal: AbortSignal.timeout(readTimeoutMs) });
      if (!response.ok) throw new Error(`${url} answered ${response.status}: the server has no counters`);
      return linkCounters(view, (await response.json()) as CountersReport);
    },
  };
}

/** A link's bytes: upstream on its own proxies, and the answers on those of the other way. */
function linkCounters<Node extends string>(
  view: MeshView<Node>,
  report: CountersReport,
): readonly LinkCounters<Node>[] {
  const total = (link: Link, count: (counters: ProxyCounters) => number): number =>
    proxiesOf(view, link).reduce((sum, name) => sum + count(report.proxies[name] ?? noCounts()), 0);
  return linksIn(view).map((link) => {
    const bytes = (which: keyof ProxyCounters["upstream"]): number =>
      total(link, (own) => own.upstream[which]) +
      total({ from: link.to, to: link.from }, (other) => other.downstream[which]);
    const openConnections = total(link, (own) => own.openConnections);
    return {
      link,
      offeredBytes: bytes("offeredBytes"),
      deliveredBytes: bytes("deliveredBytes"),
      lostBytes: bytes("lostBytes"),
      openConnections,
      acceptedConnections: total(link, (own) => own.acceptedConnections),
      // It counts a connection until both sides are gone.
      heldConnections: openConnections,
      refusedConnections: null,
      certainty: "exact",
      read: { startedMs: report.atMs, endedMs: report.atMs },
    };
  });
}
