// Faults of the connections between clients and servers: an answer is lost, a connection is closed, a request arrives
// late, or a connection goes silent.
//
// Such faults test the client library as much as the server. They find libraries that repeat a write that has already
// taken effect, that report a failure when the outcome is unknown, or that hand an answer to the wrong request.
//
// Each client of a target node connects anew, through a *relay*: a small TCP proxy that breaks the client's connections
// (`client-control.ts`). The fault is confirmed when a relay has broken a connection, and most operations went through
// the relays and not around them.
//
// With `of: services`, the same faults hit the connections of other nodes instead (`service-connections.ts`).
import type { NodeName } from "../../cluster/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { Action } from "./actions.js";
import { cannotUseRelays, minBypassing, type CandidateRole, type ConnectionFault } from "./client-control.js";
import { candidateField, confirmQuiet, counterIncrease, describeCandidate } from "./clients.js";
import { notYet, type Confirmation } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { oneOf, optional, type Target } from "./fields.js";
import type { Sample } from "./observe.js";
import { planProcessFault } from "./planning.js";
import { breakagesOf, breakServiceConnections, requestsField, describeBrokenRequests } from "./service-connections.js";
import type { PhraseParts } from "./phrase.js";

const bypassedMessage =
  "the client's operations succeed without the addresses that Minos gave it, so its library dials others that it has learned";
const nothingRelayedMessage =
  "no operation succeeded through a relay, whose address a certificate or a list of hosts may lack";

/**
 * Confirms that a relay has broken a connection. One target is enough, because some systems take clients only at the
 * leader.
 */
export const confirmBroken = (nodes: readonly NodeName[], before: Sample): Confirmation => ({
  probes: () => ({ clients: nodes }),
  evaluate(sample) {
    const sum = (counter: "broken" | "relayed" | "bypassed"): number =>
      nodes.reduce((total, node) => total + counterIncrease(node, counter, before, sample), 0);
    const broken = sum("broken");
    const relayed = sum("relayed");
    const bypassed = sum("bypassed");
    const byNode = Object.fromEntries(nodes.map((node) => [node, counterIncrease(node, "broken", before, sample)]));
    const extra = { connections_broken: byNode, operations_relayed: relayed, operations_not_relayed: bypassed };

    const counts = nodes.map((node) => sample.clients?.get(node)).filter((ofNode) => ofNode !== undefined);
    const areRelaysUnusable = relayed === 0 && counts.some(cannotUseRelays);
    // A library may use the address of its relay only to learn the servers' real addresses. It then still sends a
    // little through the relay, so the relays count as bypassed once two thirds of the operations went around them.
    const areRelaysBypassed = bypassed >= minBypassing && bypassed > 2 * relayed;
    if (areRelaysUnusable || areRelaysBypassed) {
      const message = counts.find(({ relayProblem }) => relayProblem !== null)?.relayProblem ?? bypassedMessage;
      return { ...notYet({ no_effect: { cause: "relay-bypassed", message }, extra }), isFinal: true };
    }

    if (relayed === 0) return notYet({ no_effect: { cause: "relay-bypassed", message: nothingRelayedMessage }, extra });
    return { confirmed: broken > 0 && relayed > bypassed, evidence: { extra } };
  },
});

/** The action that gives each client of these nodes a relay with this fault. */
const breakConnections = (fault: ConnectionFault, nodes: readonly NodeName[], candidate?: CandidateRole): Action => ({
  begin: async (_, control) => control.clients().trouble(nodes, { how: "break", fault, candidate }),
  end: async (_, control) => control.clients().trouble(nodes, null),
  endsWithLoad: true,
  probesBefore: { clients: nodes },
  confirmOn: ({ last }) => confirmBroken(nodes, last),
  confirmOff: ({ observationMs }, beforeHeal) => confirmQuiet("broken", nodes, beforeHeal, observationMs),
});

/** Refuses a fault of the connections between services that names a node which no other node calls. */
export function uncalledTargets(target: Target, { callingLinks = [] }: ScheduleLimits): readonly string[] {
  const calledNodes = [...new Set(callingLinks.map(({ to }) => to))];
  if (target.by !== "name" || calledNodes.length === 0) return [];

  const uncalled = target.nodes.filter((node) => !calledNodes.some((called) => called === node));
  return uncalled.map((node) => `no other node calls ${node}; with "of: services", target ${calledNodes.join(", ")}`);
}

/** The texts in which the faults of connections differ. The last three are phrases for the story. */
interface ConnectionTexts {
  readonly description: string;
  readonly confirmedOn: string;
  readonly ofClients?: (parts: PhraseParts) => string;
  readonly ofCandidate: (candidate: string, parts: PhraseParts) => string;
  /** What the fault has done a number of times between services. The phrase ends in the word "connections". */
  readonly ofServices: (count: number, parts: PhraseParts) => string;
}

const defineConnectionFault = <const K extends ConnectionFault>(
  kind: K,
  { description, confirmedOn, ...phrases }: ConnectionTexts,
) =>
  defineKind(kind, {
    fields: {
      of: optional(
        oneOf(["clients", "services"]),
        "Whose connections to the target break: those of Minos' clients, which is the default, or [those of the other services](applications.md#requests-between-services).",
      ),
      ...requestsField,
      ...candidateField,
    },
    description,
    confirmedOn: `${confirmedOn}. With \`of: services\`, a relay between two services must have broken a connection in this way`,
    confirmedOff:
      "the clients have made operations for a while without a broken connection. With `of: services`, the relays must be gone",
    title: ({ of }) => (of === "services" ? `${kind} between services` : kind),
    tests: ["broken-connections"],
    layer: "clients",
    needs: ["break-connections"],
    needsOf: ({ of }) => [of === "services" ? "service-connections" : "break-connections"],
    problems({ of, target, candidate, requests }, limits) {
      if (requests !== undefined && of !== "services") return ['only a fault with "of: services" takes "requests"'];

      const hitsCandidate = of !== "services" && limits.leaseMs !== undefined;
      if (candidate !== undefined && !hitsCandidate) return ['only the clients of an election take "candidate"'];
      return of === "services" ? uncalledTargets(target, limits) : [];
    },
    needsOfSystem: "a client that connects over TCP to the addresses that Minos gives it",
    onlyByName: true,
    phrase(faults, parts) {
      if (faults.every(({ of }) => of === "services")) return describeBrokenRequests(parts, phrases.ofServices);

      const candidate = describeCandidate(faults);
      return candidate === undefined ? phrases.ofClients?.(parts) : phrases.ofCandidate(candidate, parts);
    },
    endsWithoutLoad: ({ of }) => of === "services",
    plan({ of, candidate, requests }, nodes, view, random) {
      const action =
        of === "services"
          ? breakServiceConnections(nodes, { breakages: breakagesOf[kind], wanted: requests, random })
          : breakConnections(kind, nodes, candidate);
      return planProcessFault(nodes, view, action);
    },
    draw: ({ members }) => ({ target: { by: "name" as const, nodes: members } }),
  });

export const faultsOfConnections = [
  defineConnectionFault("lost-answers", {
    description:
      "Lets a request reach the server, but drops the answer and closes the connection. A client that retries gets through, so the server may see the request twice. See [faults of the client's connection](clients.md#faults-of-connections).",
    confirmedOn: "a target has answered a request, and the client's connection has ended without that answer",
    ofClients: ({ nodes, lasting }) => `dropped some answers of ${nodes} to its clients ${lasting}`,
    ofCandidate: (candidate) => `dropped answers to ${candidate}`,
    ofServices: (count, { plural }) => `dropped ${plural(count, "answer")} on the connections`,
  }),
  defineConnectionFault("closed-connections", {
    description:
      "Closes the connections of the target's clients. That happens between two requests of one operation, at the moment of a request, or while a connection is idle.",
    confirmedOn: "Minos has closed a connection that a client was using",
    ofClients: ({ nodes, lasting }) => `closed some connections of the clients of ${nodes} ${lasting}`,
    ofCandidate: (candidate) => `closed the connections of ${candidate}`,
    ofServices: (count) => `closed ${count} of the connections`,
  }),
  defineConnectionFault("late-requests", {
    description:
      "Holds a request back, and closes the client's side of the connection. The client goes on over a new connection. The server gets the old request after that client's next write, or between two requests of that write.",
    confirmedOn: "a target has answered a late request, or had closed that connection before",
    ofClients: ({ nodes, lasting }) => `let some requests to ${nodes} arrive late ${lasting}`,
    ofCandidate: (candidate) => `let requests of ${candidate} arrive late`,
    ofServices: (count, { plural }) => `let ${plural(count, "request")} arrive late on the connections`,
  }),
  defineConnectionFault("silent-connections", {
    description:
      "Makes all connections of a client go silent during an operation, without closing them. After the client has given the operation up, everything that was held back arrives.",
    confirmedOn: "a request or an answer has been held back until its operation had ended",
    ofCandidate: (candidate, { lasting }) => `stalled the connections of ${candidate} ${lasting}`,
    ofServices: (count, { plural }) => `let ${plural(count, "request")} meet a silence on the connections`,
  }),
] as const;
