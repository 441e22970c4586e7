// Byte counts of the built-in server, which counts them itself.
import { withLimit } from "../../common/index.js";
import { getJson } from "../index.js";
import { linksIn, proxiesOf, type CounterSource, type MeshView } from "./counter-source.js";
import { noCounts, type CountersReport, type ProxyCounters } from "./server/counters.js";
import type { Link, LinkCounters } from "./types.js";

const readTimeoutMs = 3000;

/** Reads `GET /minos/counters` of the built-in server at `api`. Exact. */
export function builtinCounters(api: string): CounterSource {
  const { hostname: host, port } = new URL(api);
  const { signal: never } = new AbortController();
  let names: { readonly view: MeshView; readonly links: readonly LinkNames[] } | null = null;
  return {
    sampleEveryMs: null,
    async sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]> {
      const ask = (signal: AbortSignal) => getJson({ host, port: Number(port) }, "/minos/counters", signal);
      const report = (await withLimit(never, readTimeoutMs, ask)) as CountersReport;
      // The proxies of a mesh never change their names.
      if (names?.view !== view) names = { view, links: linksIn(view).map((link) => namesOf(view, link)) };
      return names.links.map((own) => countersOf(own as LinkNames<Node>, report));
    },
  };
}

interface LinkNames<Node extends string = string> {
  readonly link: Link<Node>;
  /** The proxies that its sender dials, and those that its receiver dials. */
  readonly own: readonly string[];
  readonly back: readonly string[];
}

const namesOf = (view: MeshView, link: Link): LinkNames => ({
  link,
  own: proxiesOf(view, link),
  back: proxiesOf(view, { from: link.to, to: link.from }),
});

/** A link's bytes: upstream on its own proxies, and the answers on those of the other way. */
function countersOf<Node extends string>(
  { link, own, back }: LinkNames<Node>,
  report: CountersReport,
): LinkCounters<Node> {
  const total = (names: readonly string[], count: (counters: ProxyCounters) => number): number =>
    names.reduce((sum, name) => sum + count(report.proxies[name] ?? noCounts()), 0);
  const bytes = (which: keyof ProxyCounters["upstream"]): number =>
    total(own, ({ upstream }) => upstream[which]) + total(back, ({ downstream }) => downstream[which]);
  const openConnections = total(own, (counters) => counters.openConnections);
  return {
    link,
    offeredBytes: bytes("offeredBytes"),
    deliveredBytes: bytes("deliveredBytes"),
    lostBytes: bytes("lostBytes"),
    openConnections,
    acceptedConnections: total(own, (counters) => counters.acceptedConnections),
    // It counts a connection until both sides are gone.
    heldConnections: openConnections,
    refusedConnections: null,
    certainty: "exact",
    read: { startedMs: report.atMs, endedMs: report.atMs },
  };
}
