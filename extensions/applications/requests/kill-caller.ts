// The fault `kill-caller` kills a service at the moment when another one has answered its request.
//
//   worker     ── DELETE job ──►      ── COMMIT ──►     x killed        | starts again
//   database                    1 row               ok
//
// A worker that has taken a job, and has not done it yet, is in that state for a millisecond, so a kill at a random time
// seldom meets it. These are the crash points of a service that keeps its data elsewhere. Successive faults go through
// the kinds of its requests (extensions/applications/requests/chooser.ts).
import { partOf, type NodeName } from "../../../cluster/index.js";
import { allOrFirstError, type Random } from "../../../common/index.js";
import {
  confirmGathered,
  confirmRecovered,
  confirmStopped,
  defineKind,
  endsWithRestart,
  flag,
  listTargets,
  optional,
  planProcessFault,
  requestsField,
  type Action,
} from "../../../nemesis/index.js";
import { maxFirstHitMs, RelayedLinks } from "./relayed-links.js";

export const killCaller = defineKind("kill-caller", {
  fields: {
    ...requestsField,
    may_act: optional(
      flag,
      "Whether the target may still act on the answer, up to its next request. By default, it may in half of the kills after a kind that was hit before, unless `requests` is given.",
    ),
  },
  ...endsWithRestart,
  description:
    "Kills the target just after another service, such as its database, has answered one of its requests. No further request of the target gets through. When the fault ends, the node starts again. See [requests between services](applications.md#requests-between-services).",
  confirmedOn: "a request of each target was answered, and the old process has exited",
  title: () => "kill after an answer",
  begins: (_, targets) => `Killed just after the answer to a request: ${listTargets(targets)}`,
  countsAs: () => ["kill-caller", "kill"],
  needs: ["service-connections", "kill"],
  needsOfSystem: "a compose file in which one service calls another",
  onlyByName: true,
  problems({ target }, { callingLinks = [] }) {
    const named = target.by === "name" && callingLinks.length > 0 ? target.nodes : [];
    const idle = named.filter((node) => !callingLinks.some(({ from }) => from === node));
    return idle.map((node) => `${node} calls no other node, so it gets no answer after which it could be killed`);
  },
  phrase: (faults, { nodes, listed }) =>
    `killed ${nodes} just after the answer to ${listed(faults.flatMap(({ requests }) => requests ?? "a request"))}`,
  strikesLater: true,
  endsWithoutLoad: () => true,
  plan: (fault, nodes, view, random) => planProcessFault(nodes, view, killAfterAnswer(nodes, fault, random)),
});

function killAfterAnswer(
  nodes: readonly NodeName[],
  fault: { readonly requests?: readonly string[] | undefined; readonly may_act?: boolean | undefined },
  random: Random,
): Action {
  // A caller that dies before it has acted on the answer may lose work. One that dies after that may do the work twice.
  let mayAct = fault.may_act;
  const decide = (isFirst: boolean): boolean => {
    mayAct ??= !isFirst && fault.requests === undefined && random.chance(0.5);
    return mayAct;
  };

  const options = { breakages: ["caller-killed"], wanted: fault.requests, random, mayAct: decide } as const;
  let relayed: RelayedLinks | undefined;
  const kills = new Map<NodeName, Promise<void>>();
  const areAllKilled = (): boolean => kills.size === nodes.length;
  const message = "its target got no answer from another service in time";

  return {
    async begin(cluster, control) {
      const links = new RelayedLinks(partOf(cluster, "serviceConnections"), options);
      relayed = links;
      const kill = (caller: NodeName): void => {
        links.freeze(caller);
        const killing = control.stopAndWait(caller, "kill");
        // A failure is reported below, and must not count as an unhandled rejection until then.
        killing.catch(() => undefined);
        kills.set(caller, killing);
      };

      try {
        await links.divert(({ from }) => nodes.includes(from), kill);
        await control.pollUntil(areAllKilled, maxFirstHitMs);
        links.stopBreaking();
        await allOrFirstError([...kills.values()]);
      } finally {
        await links.restore();
      }
    },
    end: (_, control) => allOrFirstError([...kills.keys()].map((node) => control.startIfDown(node))),
    chosen() {
      if (relayed === undefined || kills.size === 0) return {};
      return { requests: relayed.brokenRequests().flatMap(({ kind }) => kind ?? []), may_act: mayAct };
    },
    startsNodes: true,
    hasSteps: true,
    confirmOn: ({ last }) =>
      areAllKilled()
        ? confirmStopped(nodes, last)
        : confirmGathered(() => ({
            confirmed: false,
            isFinal: true,
            evidence: { no_effect: { cause: "relay-bypassed", message } },
          })),
    confirmOff: ({ last }) => confirmRecovered([...kills.keys()], last),
  };
}
