// The preset `connections`. The cluster stays healthy, and only the connections between the clients and the servers
// break. That exposes a client library that retries a write which has already happened, or that takes a late answer
// for the answer to its next request. The four kinds of such faults come in rounds, each round in a random order. They
// are *paced*: each begins as soon as the system serves again (`common.ts`).
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { connectionFaults, type ConnectionFault } from "../../faults/client-control.js";
import type { Fault } from "../../faults/index.js";
import type { Nemesis } from "../nemesis.js";
import { assertDrawable } from "../timetable/nemesis.js";
import { droppableAfter, faultCountToFillRun, pacedFor, waivedForPacedFaults } from "./common.js";

/**
 * How long each kind lasts. The first two last longest, because a mistake after a lost answer or a reconnect shows
 * only if another client uses the same key just then, and so needs many tries.
 */
const lengthsMs: Readonly<Record<ConnectionFault, number>> = {
  "lost-answers": 3_000,
  "closed-connections": 3_000,
  "late-requests": 1_500,
  "silent-connections": 500,
};

/** The mean of `lengthsMs`. */
const meanLengthMs = 2_000;

/**
 * A paced fault for the clients of all these nodes. It targets all of them and not just one, because perhaps only the
 * leader has clients.
 */
export const connectionFault = (kind: ConnectionFault, nodes: GroupLayout["members"], forMs: number): Fault => ({
  kind,
  ...pacedFor(forMs),
  target: { by: "name", nodes },
});

/**
 * A paced fault for the connections from other nodes to these. A silence must outlast a time-out that Minos does not
 * know, so with `isLong` it has room for the usual ones of up to ten seconds.
 */
export function serviceConnectionFault(kind: ConnectionFault, nodes: GroupLayout["members"], isLong = false): Fault {
  const silenceMs = isLong ? 12_000 : 3_000;
  const forMs = kind === "silent-connections" ? silenceMs : meanLengthMs;
  return { kind, of: "services", ...pacedFor(forMs), target: { by: "name", nodes } };
}

/** The nodes among these that other nodes call, if the cluster can break those connections. */
export const calledAmong = (nodes: GroupLayout["members"], { capabilities, calledNodes = [] }: ScheduleLimits) =>
  capabilities["service-connections"].able ? nodes.filter((node) => calledNodes.includes(node)) : [];

export const connections = {
  name: "connections",
  description:
    "Breaks only the connections of the clients and, in a compose file, those between the services. Use it to test a [client library](client-libraries.md), or to see how a system treats requests that arrive twice or late.",
  maxKeys: 8,
  requirementsBeyond: { ...waivedForPacedFaults, cut_links_proved: "no link is cut" },
  draw(seed, limits: ScheduleLimits) {
    assertDrawable(connectionFaults, limits);
    const random = createRandom(seed, "nemesis");
    const members = limits.groups.flatMap((group) => group.members);

    // Even the shortest run gets one whole round.
    const requiredCount = connectionFaults.length;
    const count = faultCountToFillRun("connections", limits, meanLengthMs);
    const rounds = Array.from({ length: count }, () => random.shuffle(connectionFaults));
    const kinds = rounds.flat().slice(0, Math.max(count, requiredCount));

    const called = calledAmong(members, limits);
    const faults = kinds.flatMap((kind) => [
      connectionFault(kind, members, Math.min(lengthsMs[kind], limits.timeLimitMs)),
      ...(called.length > 0 ? [serviceConnectionFault(kind, called)] : []),
    ]);
    return { timing: "paced", faults: droppableAfter(requiredCount * (called.length > 0 ? 2 : 1), faults) };
  },
} as const satisfies Nemesis;
