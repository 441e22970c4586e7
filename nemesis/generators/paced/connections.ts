// The preset `connections`: the faults between clients and servers, one after the other, on a healthy cluster.
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { connectionFaults, type ConnectionFault } from "../../faults/client-control.js";
import type { Fault } from "../../faults/index.js";
import type { Nemesis } from "../nemesis.js";
import { assertDrawable } from "../timetable/nemesis.js";
import { countToOutlast, droppableAfter, requirementsBeyondPace, pacedFor } from "./common.js";

/** A mistake after a lost answer or a reconnect shows only if another client uses the key just then, so these last longer. */
const lengthsMs: Readonly<Record<ConnectionFault, number>> = {
  "lost-answers": 3_000,
  "closed-connections": 3_000,
  "late-requests": 1_500,
  "silent-connections": 500,
};

/** One fault for the clients of a whole group. In some systems only the leader has any. */
export const ofConnections = (kind: ConnectionFault, nodes: GroupLayout["members"], forMs: number): Fault => ({
  kind,
  ...pacedFor(forMs),
  target: { by: "name", nodes },
});

export const connections = {
  name: "connections",
  description:
    "Breaks the connections of the clients in each way, and nothing else. It tests a [client library](client-libraries.md), and how a system treats requests that come twice or late.",
  maxKeys: 8,
  requirementsBeyond: { ...requirementsBeyondPace, cut_links_proved: "no link is cut" },
  draw(seed, limits: ScheduleLimits) {
    assertDrawable(connectionFaults, limits);
    const random = createRandom(seed, "nemesis");
    const members = limits.groups.flatMap((group) => group.members);
    const rounds = Array.from({ length: countToOutlast("connections", limits, 2_000) }, () =>
      random.shuffle(connectionFaults),
    );
    const faults = rounds.flat().slice(0, Math.max(rounds.length, connectionFaults.length));
    const drawn = faults.map((kind) => ofConnections(kind, members, Math.min(lengthsMs[kind], limits.timeLimitMs)));
    return { timing: "paced", faults: droppableAfter(connectionFaults.length, drawn) };
  },
} as const satisfies Nemesis;
