// The faults of the requests that one node sends to another, as an application does to its database. These are the faults
// of connections (connections.ts) with `of: services`. While such a fault lasts, each link to its targets
// leads through a relay, which the cluster provides (cluster/service-connections.ts).
import { type BreakOptions, type ServiceRelays, partOf } from "../../cluster/index.js";
import type { NodeName } from "../../cluster/index.js";
import type { RequestBreakage } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { ConnectionFault } from "./client-control.js";
import { confirmGathered, notYet, type Observation } from "./confirmation.js";
import { listOf, name, optional } from "./fields.js";
import type { PhraseParts } from "./phrase.js";

export const breakagesOf: Readonly<Record<ConnectionFault, readonly RequestBreakage[]>> = {
  "lost-answers": ["answer-lost"],
  "closed-connections": ["closed-after-answer", "request-lost"],
  "late-requests": ["request-held"],
  "silent-connections": ["request-withheld", "answer-withheld"],
};

export const maxNamedRequests = 20;

export const requestsField = {
  requests: optional(
    listOf(name, maxNamedRequests),
    "The [kinds of requests](applications.md#requests-between-services) between services that are hit before all others, such as `[COMMIT]`. The beginning of a kind is enough.",
  ),
};

/** The action that breaks the connections from other nodes to these nodes. */
export function breakServiceConnections(nodes: readonly NodeName[], options: BreakOptions): Action {
  let relays: ServiceRelays | undefined;
  let hasEnded = false;

  return {
    async begin(cluster, control) {
      relays = partOf(cluster, "serviceConnections").relaysTo(nodes, options);
      await relays.begin(control);
    },
    async end() {
      await relays?.end();
      hasEnded = true;
    },
    hasSteps: true,
    probesBefore: {},
    confirmOn: () => confirmGathered(() => observeBreaks(relays, options)),
    confirmOff: () =>
      confirmGathered(() => ({
        confirmed: hasEnded,
        isFinal: true,
        evidence: { broken_requests: relays?.brokenRequests() ?? [] },
      })),
  };
}

/** Confirms the fault once a relay has broken a request. One link is enough, because the others may be idle. */
function observeBreaks(relays: ServiceRelays | undefined, { breakages }: BreakOptions): Observation {
  const brokenRequests = relays?.brokenRequests() ?? [];
  const extra = { requests_and_answers: relays?.sightings() ?? {} };
  if (brokenRequests.length > 0) return { confirmed: true, evidence: { broken_requests: brokenRequests, extra } };

  // Only some requests of some protocols can get an error, and `begin` has waited for those.
  if (breakages.includes("error-answer")) {
    const message = "the services sent no request to which their server could have answered with such an error";
    return { ...notYet({ no_effect: { cause: "no-request", message }, extra }), isFinal: true };
  }

  const message = "the services sent too few requests through the relays";
  return notYet({ no_effect: { cause: "relay-bypassed", message }, extra });
}

/** The verb of a statement or a command. A login has none, and neither has a request that Minos cannot read. */
const commandOf = (kind: string): string | undefined => /^(?:[A-Z]+|\w+\.\w+)\b/.exec(kind)?.[0];

/**
 * The story's phrase for a fault with `of: services`, as in "dropped 9 answers on the connections from api and worker to
 * db for 2.00 s (at INSERT and COMMIT, among others)". `describeBreaks` words its beginning.
 */
export function describeBrokenRequests(
  parts: PhraseParts,
  describeBreaks: (count: number, parts: PhraseParts) => string,
): string {
  const { nodes, lasting, records, listedByName } = parts;
  const listsOfBreaks = records[0]?.evidence.map(({ evidence }) => evidence.broken_requests);
  const breaks = listsOfBreaks?.findLast((list) => list !== undefined) ?? [];
  const count = breaks.reduce((sum, alike) => sum + alike.count, 0);
  if (count === 0) return `reset the connections of the other services to ${nodes}`;

  const ends = breaks.map(({ link }) => link.split(">"));
  const callers = listedByName(ends.map(([from = ""]) => from));
  const callees = listedByName(ends.map(([, to = ""]) => to));
  const phrase = `${describeBreaks(count, parts)} from ${callers} to ${callees} ${lasting}`;

  const commands = breaks.flatMap(({ kind = "" }) => commandOf(kind) ?? []);
  if (commands.length === 0) return phrase;
  const hasOthers = commands.length < breaks.length;
  return `${phrase} (at ${listedByName(commands)}${hasOthers ? ", among others" : ""})`;
}
