// The families in which the cluster stays healthy, and only the connections between the clients and the servers
// break. That exposes a client library that retries a write which has already happened, or that takes a late answer
// for the answer to its next request.
import type { GroupLayout } from "../../cluster/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { connectionFaults, type ConnectionFault } from "../faults/client-control.js";
import type { Sequence, Step } from "../trial.js";
import { inTurn, single, type DrawSequences, type TrialContext } from "./common/family.js";
import { testsClientLibrary } from "./common/favourites.js";

/**
 * How long each kind lasts. The first two last longest, because a mistake after a lost answer or a reconnect shows
 * only if another client uses the same key just then, and so needs many tries.
 */
export const lengthsMs: Readonly<Record<ConnectionFault, number>> = {
  "lost-answers": 3_000,
  "closed-connections": 3_000,
  "late-requests": 1_500,
  "silent-connections": 500,
};

/** The mean of `lengthsMs`. */
const meanLengthMs = 2_000;

/**
 * A fault for the clients of all these nodes. It targets all of them and not just one, because perhaps only the
 * leader has clients.
 */
const connectionFault = (kind: ConnectionFault, nodes: GroupLayout["members"], forMs: number): Step => ({
  kind,
  for_ms: forMs,
  target: { by: "name", nodes },
});

/**
 * A fault for the connections from other nodes to these. A silence must outlast a time-out that Minos does not
 * know, so with `isLong` it has room for the usual ones of up to ten seconds.
 */
export function serviceConnectionFault(kind: ConnectionFault, nodes: GroupLayout["members"], isLong = false): Step {
  const silenceMs = isLong ? 12_000 : 3_000;
  const forMs = kind === "silent-connections" ? silenceMs : meanLengthMs;
  return { kind, of: "services", for_ms: forMs, target: { by: "name", nodes } };
}

/** The nodes among these that other nodes call, if the cluster can break those connections. */
export const calledAmong = (nodes: GroupLayout["members"], { capabilities, callingLinks = [] }: ScheduleLimits) =>
  capabilities["service-connections"].able ? nodes.filter((node) => callingLinks.some(({ to }) => to === node)) : [];

/** The four faults take turns, and each is brief. A library that is itself under test gets all four at full length. */
export function brokenConnections(context: TrialContext): readonly Sequence[] {
  if (testsClientLibrary(context.limits))
    return connectionFaults.flatMap((kind) => allConnectionsBrokenBy(kind)(context));

  const kind = inTurn(connectionFaults, context);
  return kind === undefined ? [] : [single(connectionFault(kind, context.group.members, 500))];
}

/** Draws a long fault of this kind for the clients of all groups, and then one for the connections between services. */
export const allConnectionsBrokenBy =
  (kind: ConnectionFault): DrawSequences =>
  ({ limits }) => {
    const members = limits.groups.flatMap((group) => group.members);
    const ofClients = connectionFault(kind, members, Math.min(lengthsMs[kind], limits.timeLimitMs));

    const called = calledAmong(members, limits);
    const ofServices = called.length > 0 ? [serviceConnectionFault(kind, called)] : [];
    return [ofClients, ...ofServices].map(single);
  };
