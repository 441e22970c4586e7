// Faults of the clients that are connected to a node. The load's own counters confirm them.
import type { NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { ClientCounts, ClientTrouble } from "./client-control.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { whole } from "./fields.js";

/** More copies of one request only fill buffers. */
const maxCopies = 20;
/** Limit of retries for one request. */
const maxRetries = 200;

const repeating = {
  confirmedOn: "the clients of each target sent copies, and the system answered a request again",
  confirmedOff: "for a while operations were called, and no copy was sent",
  layer: "clients",
  needs: ["repeat-requests"],
  needsOfSystem: "`repeatsRequests`",
} as const;

export const clientFaults = [
  defineKind("client-death", {
    description:
      "Each client that is connected to the target dies once, soon after it sent a request. A new client takes its place, and the outcome of the request is unknown. If the clients route, or the target gets none, all clients count as connected to it.",
    confirmedOn: "at least one client of each target died during an operation",
    confirmedOff: "each new client has got an answer",
    layer: "clients",
    needs: ["client-death"],
    plan: planOnNodes((nodes) => troubleClients(nodes, { how: "die" })),
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
  defineKind("duplicate-requests", {
    fields: { copies: whole(1, maxCopies), every_ms: whole(1) },
    ...repeating,
    description:
      "The clients that are connected to the target send several identical copies of each request, some of them after its answer.",
    plan: planOnNodes((nodes, { copies, every_ms }) =>
      troubleClients(nodes, { how: "repeat", repeat: { copies, everyMs: every_ms, untilAnswered: false } }),
    ),
    // The last copy comes long after most requests were answered, and after the client's next
    // one.
    draw: ({ target, between }) => ({ target: target(singleNodeRoles), copies: between(1, 4), every_ms: between(40, 5) }),
  }),
  defineKind("retry-storm", {
    fields: { every_ms: whole(1) },
    ...repeating,
    description:
      "The clients that are connected to the target repeat each request until it is answered, without backing off.",
    plan: planOnNodes((nodes, { every_ms }) =>
      troubleClients(nodes, {
        how: "repeat",
        repeat: { copies: maxRetries, everyMs: every_ms, untilAnswered: true },
      }),
    ),
    // Operations take about 2 ms, so a longer interval would cause no retries.
    draw: ({ target, between }) => ({ target: target(singleNodeRoles), every_ms: between(2, 1) }),
  }),
] as const;

type Trouble = Exclude<ClientTrouble, { readonly how: "break" }>;

const troubleClients = (nodes: readonly NodeName[], trouble: Trouble): Action => ({
  begin: async (_, control) => control.clients().trouble(nodes, trouble),
  end: async (_, control) => control.clients().trouble(nodes, null),
  endsWithLoad: true,
  probesBefore: { clients: nodes },
  confirmOn: ({ last }) => confirmClientTrouble(trouble, nodes, last),
  confirmOff: ({ observationMs }, beforeHeal) =>
    trouble.how === "die" ? confirmAnswered(nodes) : confirmQuiet("copies", nodes, beforeHeal, observationMs),
});

/** How much a counter of a node's clients has grown. */
export const counterIncrease = (
  node: NodeName,
  name: Exclude<keyof ClientCounts, "relayProblem">,
  before: Sample,
  sample: Sample,
): number => (sample.clients?.get(node)?.[name] ?? 0) - (before.clients?.get(node)?.[name] ?? 0);

/** A client of each node died during a request; or copies were sent, and one was answered again. */
const confirmClientTrouble = (trouble: Trouble, nodes: readonly NodeName[], before: Sample): Confirmation =>
  confirmNodes(nodes, { clients: nodes }, (node, sample) => {
    const lost = counterIncrease(node, "lost", before, sample);
    if (trouble.how === "die") return seenAtNode(lost > 0, { extra: { operations_lost: lost } });
    const copies = counterIncrease(node, "copies", before, sample);
    const again = counterIncrease(node, "answeredAgain", before, sample);
    return seenAtNode(copies > 0 && again > 0, { extra: { copies_sent: copies, answered_again: again } });
  });

/** Each new client got an answer. */
const confirmAnswered = (nodes: readonly NodeName[]): Confirmation => ({
  probes: () => ({ clients: nodes }),
  evaluate: (sample) => {
    const unanswered = nodes.map((node) => [node, sample.clients?.get(node)?.unanswered ?? null] as const);
    const evidence = { extra: { clients_not_answered_since: Object.fromEntries(unanswered) } };
    return { confirmed: unanswered.every(([, clients]) => clients === 0), evidence };
  },
});

/** For a while operations were called, and the counter stayed as it was. */
export function confirmQuiet(
  counter: "copies" | "broken",
  nodes: readonly NodeName[],
  beforeHeal: Sample,
  observationMs: number,
): Confirmation {
  const without = counter === "broken" ? "without_a_break_for_ms" : "without_a_copy_for_ms";
  let since = beforeHeal;
  return {
    probes: () => ({ clients: nodes }),
    evaluate: (sample) => {
      // A copy or a break may have been under way when the fault was healed.
      if (nodes.some((node) => counterIncrease(node, counter, since, sample) > 0)) since = sample;
      const called = nodes.map((node) => [node, counterIncrease(node, "called", since, sample)] as const);
      const forMs = sample.startedMs - since.endedMs;
      // A fault of connections targets whole groups, in which only the leader may take clients.
      const hasLoad = called[counter === "broken" ? "some" : "every"](([, operations]) => operations > 0);
      return {
        confirmed: forMs >= observationMs && hasLoad,
        evidence: { extra: { [without]: Math.max(0, Math.round(forMs)), called: Object.fromEntries(called) } },
      };
    },
  };
}
