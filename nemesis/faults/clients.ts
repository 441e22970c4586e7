// Faults of the clients that are connected to a node.
//
// - `client-death` stands for an application that crashes while its request is under way. It finds servers that
//   mishandle a request whose sender is gone.
// - `duplicate-requests` stands for clients that resend, either a few times or in a retry storm. It finds systems that
//   apply one request twice, although they promise to recognise a repeat.
//
// The run's clients carry these faults out themselves (`client-control.ts`), and their counters confirm them.
import type { NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import {
  candidateRoles,
  type CandidateTrouble,
  type ClientCounts,
  type ClientTrouble,
  type CandidateRole,
} from "./client-control.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { oneOf, optional, whole } from "./fields.js";

/** The most copies of one request that a plan may ask for. Further copies would only fill buffers. */
const maxCopies = 20;
/** In a retry storm, one request is repeated at most this often. */
const maxRetries = 200;

/** The field of the faults that hit one candidate of an election. */
export const candidateField = {
  candidate: optional(
    oneOf(candidateRoles),
    "In an [election](applications.md#faults-of-candidates), the one candidate that the fault hits. Default: the leader.",
  ),
};

/** What the story calls the candidate that the faults have hit. Undefined if they name none. */
export function describeCandidate(faults: readonly { readonly candidate?: CandidateRole }[]): string | undefined {
  const roles = faults.flatMap(({ candidate }) => candidate ?? []);
  if (roles.length === 0) return undefined;
  return roles.every((role) => role === "leader") ? "the leading candidate" : "a candidate that did not lead";
}

export const clientFaults = [
  defineKind("client-death", {
    fields: {
      within_ms: optional(
        whole(1),
        "The clients die one after another, each at a drawn moment of a write, at most this long after it was sent.",
      ),
    },
    description:
      "Lets each client of the target die once, soon after it has sent a request. That request stays indeterminate, and a new client takes the dead one's place. With `within_ms`, the clients die one after another, each at a random moment of a write. If the clients choose their nodes themselves, or if the target has no clients, the fault hits all clients.",
    confirmedOn: "at least one client of each target has died during an operation",
    confirmedOff:
      "a new client has got an answer, and so has each other one that has made a call. With `within_ms`, Minos does not wait for that",
    layer: "clients",
    needs: ["client-death"],
    phrase: (_, { nodes }) => `let clients of ${nodes} die in the middle of their requests`,
    plan: planOnNodes((nodes, { within_ms }) => troubleClients(nodes, { how: "die", withinMs: within_ms })),
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
  defineKind("duplicate-requests", {
    fields: {
      copies: optional(whole(1, maxCopies), "Default: as many as leave before the request is answered."),
      every_ms: whole(1),
    },
    description:
      "Makes the clients of the target send identical copies of each request. With `copies`, they send that many, even after the request has been answered. Without `copies`, they make a retry storm: they repeat each request until it is answered, and never back off.",
    confirmedOn: "the clients of each target have sent copies, and the system has answered a request a second time",
    confirmedOff: "the clients have made operations for a while without sending a copy",
    layer: "clients",
    needs: ["repeat-requests"],
    needsOfSystem: "`repeatsRequests`",
    plan: planOnNodes((nodes, { copies, every_ms }) => {
      const repeat = { copies: copies ?? maxRetries, everyMs: every_ms, untilAnswered: copies === undefined };
      return troubleClients(nodes, { how: "repeat", repeat });
    }),
    draw({ target, between, random }) {
      // The interval of a storm is 1 or 2 ms. Operations take about 2 ms, so a longer one would cause no retries.
      const isStorm = random.chance(0.5);
      if (isStorm) return { target: target(singleNodeRoles), every_ms: between(2, 1) };

      // These values are large enough that the last copy often arrives after the answer to its request, when the
      // client has moved on. `between` takes the mildest value first, and the roughest second.
      return { target: target(singleNodeRoles), copies: between(1, 4), every_ms: between(40, 5) };
    },
  }),
] as const;

/** What the faults of this file do to clients. `connections.ts` and `client-pause.ts` have the others. */
type Trouble = Exclude<ClientTrouble, CandidateTrouble>;

/** The action that lets the clients of these nodes die, or repeat their requests. */
const troubleClients = (nodes: readonly NodeName[], trouble: Trouble): Action => ({
  begin: async (_, control) => control.clients().trouble(nodes, trouble),
  end: async (_, control) => control.clients().trouble(nodes, null),
  endsWithLoad: true,
  probesBefore: { clients: nodes },
  confirmOn: ({ last }) => confirmClientTrouble(trouble, nodes, last),
  confirmOff({ observationMs }, beforeHeal) {
    if (trouble.how === "repeat") return confirmQuiet("copies", nodes, beforeHeal, observationMs);
    // Deaths at drawn moments accompany other faults, after which the target may rightly answer nobody.
    if (trouble.withinMs !== undefined) return confirmNodes(nodes, {}, () => seenAtNode(true, {}));
    return confirmAnswered(nodes);
  },
});

/** How much a counter of a node's clients has grown from the sample `before` to `sample`. */
export const counterIncrease = (
  node: NodeName,
  name: Exclude<keyof ClientCounts, "relayProblem">,
  before: Sample,
  sample: Sample,
): number => (sample.clients?.get(node)?.[name] ?? 0) - (before.clients?.get(node)?.[name] ?? 0);

/** Confirms that a client of each node died during a request, or that copies were sent and one was answered again. */
const confirmClientTrouble = (trouble: Trouble, nodes: readonly NodeName[], before: Sample): Confirmation =>
  confirmNodes(nodes, { clients: nodes }, (node, sample) => {
    const lost = counterIncrease(node, "lost", before, sample);
    if (trouble.how === "die") return seenAtNode(lost > 0, { extra: { operations_lost: lost } });

    const copies = counterIncrease(node, "copies", before, sample);
    const answeredAgain = counterIncrease(node, "answeredAgain", before, sample);
    return seenAtNode(copies > 0 && answeredAgain > 0, {
      extra: { copies_sent: copies, answered_again: answeredAgain },
    });
  });

/** Confirms that the clients that have replaced dead ones get answers. */
const confirmAnswered = (nodes: readonly NodeName[]): Confirmation => ({
  probes: () => ({ clients: nodes }),
  evaluate: (sample) => {
    const unanswered = nodes.map((node) => [node, sample.clients?.get(node)?.unanswered ?? null] as const);
    const evidence = { extra: { clients_not_answered_since: Object.fromEntries(unanswered) } };
    return { confirmed: unanswered.every(([, clients]) => clients === 0), evidence };
  },
});

/**
 * Confirms the end of a fault of clients: operations were called for `observationMs`, and `counter` did not grow in
 * that time. So no copy of a request was sent, or no connection was broken.
 */
export function confirmQuiet(
  counter: "copies" | "broken",
  nodes: readonly NodeName[],
  beforeHeal: Sample,
  observationMs: number,
): Confirmation {
  const evidenceKey = counter === "broken" ? "without_a_break_for_ms" : "without_a_copy_for_ms";
  /** The sample since which the counter has not grown. */
  let quietSince = beforeHeal;

  return {
    probes: () => ({ clients: nodes }),
    evaluate: (sample) => {
      // A copy or a break may have been under way when the fault was healed. The quiet time then begins anew.
      if (nodes.some((node) => counterIncrease(node, counter, quietSince, sample) > 0)) quietSince = sample;
      const quietMs = sample.startedMs - quietSince.endedMs;

      const called = nodes.map((node) => [node, counterIncrease(node, "called", quietSince, sample)] as const);
      const nodesWithLoad = called.filter(([, operations]) => operations > 0).length;
      // A fault of connections targets all members of a group, but some systems take clients only at the leader. So
      // for such a fault it is enough that one target has had operations.
      const hasLoad = counter === "broken" ? nodesWithLoad > 0 : nodesWithLoad === nodes.length;

      return {
        confirmed: quietMs >= observationMs && hasLoad,
        evidence: { extra: { [evidenceKey]: Math.max(0, Math.round(quietMs)), called: Object.fromEntries(called) } },
      };
    },
  };
}
