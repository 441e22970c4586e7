// The faults of connections (connections.ts) with `of: services`. They break the connections that other nodes open to
// the targets, as an application does to its database.
//
// While the fault lasts, each such link leads through a relay (cluster/relay/service-relay.ts). The connections that
// exist at its start are reset, so that a pool opens them again through the relay. At its end, the relay closes them
// in a pause. So no relay stands between two nodes while any other fault is on.
import { linkName, partOf, ServiceRelay } from "../../cluster/index.js";
import type { Breakage, DirectedLink, NodeName } from "../../cluster/index.js";
import { allOrFirstError, type Random } from "../../common/index.js";
import type { BrokenRequests } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { ConnectionFault } from "./client-control.js";
import { confirmGathered, notYet, type Observation } from "./confirmation.js";

const breakagesOf: Readonly<Record<ConnectionFault, readonly Breakage[]>> = {
  "lost-answers": ["answer-lost"],
  "closed-connections": ["closed-after-answer", "request-lost"],
  "late-requests": ["request-held"],
  "silent-connections": ["request-withheld", "answer-withheld"],
};

/** A request of Redis is a list of strings, and the first of them names the command. */
const redisCommand = /^\*\d+\r\n\$\d+\r\n([a-z]+)\r\n/i;
/** A statement of SQL follows a short header, which depends on the database. */
const sqlCommand = /^.{0,24}?(BEGIN|COMMIT|ROLLBACK|SELECT|INSERT|UPDATE|DELETE)\b/is;

/**
 * Returns the command with which a request of Redis or SQL begins. Only this word enters the history, because the other
 * bytes may be secrets.
 */
export function commandIn(request: Buffer): string | undefined {
  const start = request.toString("latin1", 0, 64);
  const match = redisCommand.exec(start) ?? sqlCommand.exec(start);
  return match?.[1]?.toUpperCase();
}

interface RelayedLink {
  readonly link: DirectedLink;
  readonly relay: ServiceRelay;
}

/** The action that breaks the connections from other nodes to these nodes. */
export function breakServiceConnections(fault: ConnectionFault, nodes: readonly NodeName[], random: Random): Action {
  let relayed: readonly RelayedLink[] = [];
  let hasEnded = false;

  return {
    async begin(cluster) {
      const connections = partOf(cluster, "serviceConnections");
      relayed = connections.links
        .filter(({ to }) => nodes.includes(to))
        .map((link) => ({ link, relay: new ServiceRelay(breakagesOf[fault], random.fork(linkName(link))) }));
      await allOrFirstError(relayed.map(({ link, relay }) => connections.divert(link, relay)));
    },
    async end(cluster) {
      for (const { relay } of relayed) relay.stopBreaking();
      await allOrFirstError(relayed.map(({ link }) => partOf(cluster, "serviceConnections").restore(link)));
      hasEnded = true;
    },
    probesBefore: {},
    confirmOn: () => confirmGathered(() => observeBreaks(relayed)),
    confirmOff: () =>
      confirmGathered(() => ({
        confirmed: hasEnded,
        isFinal: true,
        evidence: { broken_requests: brokenRequestsOf(relayed) },
      })),
  };
}

/** Confirms the fault once a relay has broken a connection. One link is enough, because the others may be idle. */
function observeBreaks(relayed: readonly RelayedLink[]): Observation {
  const brokenRequests = brokenRequestsOf(relayed);
  const exchanges = Object.fromEntries(relayed.map(({ link, relay }) => [linkName(link), relay.exchanges]));
  if (brokenRequests.length > 0)
    return { confirmed: true, evidence: { broken_requests: brokenRequests, extra: { exchanges } } };

  const message = "the other services sent its targets too few requests through the relays";
  return notYet({ no_effect: { cause: "relay-bypassed", message }, extra: { exchanges } });
}

/** Counts the breaks that are alike in their link, their way, their place in the exchange and their command. */
function brokenRequestsOf(relayed: readonly RelayedLink[]): readonly BrokenRequests[] {
  const byKey = new Map<string, BrokenRequests>();
  for (const { link, relay } of relayed) {
    for (const broken of relay.breaks) {
      const command = commandIn(broken.bytes);
      const alike = { link: linkName(link), how: broken.how, request: broken.request, ...(command && { command }) };
      const key = JSON.stringify(alike);
      byKey.set(key, { ...alike, count: (byKey.get(key)?.count ?? 0) + 1 });
    }
  }
  return [...byKey.values()];
}
