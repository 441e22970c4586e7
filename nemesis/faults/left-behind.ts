// The fault `left-behind` makes a running node catch up from a snapshot, while its clients stay connected.
//
//   links of the target   |------------------------------ cut ------------------------------|
//   the other members       write   | killed, started | elect a leader |-- for_ms --|
//
// The fault finds nodes that install a snapshot but keep something of their old state, such as a cache or a client's
// watch. A long partition alone is seldom enough: many systems keep a long log in memory, whatever their thresholds
// say, and forget it only when they restart. The fault is confirmed if the target has missed a write, and has got no
// byte since.
import * as v from "valibot";
import { allOrFirstError } from "../../common/index.js";
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { linksAround, planLinkFault } from "./planning.js";
import { problemsUnlessThreeMembers } from "./view.js";
import { confirmFlowing, confirmGathered, evidenceOfCut, mergeEvidence } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { oneOf, optional, whole } from "./fields.js";
import { bytesOn } from "./observe.js";

/** The longest wait for the writes that the target is to miss. */
const maxWaitMs = 5_000;

export const leftBehind = defineKind("left-behind", {
  fields: {
    writes: v.pipe(
      whole(1, 100_000),
      v.description(`The target misses so many writes, or those of ${maxWaitMs / 1000} s.`),
    ),
    stop: optional(
      oneOf(["kill", "terminate"]),
      "How the other members stop. Many systems take a snapshot during an orderly stop. Default: `kill`.",
    ),
  },
  description:
    "Cuts the target off while the rest of its group goes on writing. Minos then restarts the other members, so that they may have to send the target a snapshot. The target keeps running, and keeps its clients. The field `writes` says how many writes it misses.",
  confirmedOn:
    "the other members have acknowledged a write while no byte could reach the target, and have then been restarted",
  confirmedOff: "each link delivers bytes again",
  begins: (_, [link = ""]) => `${link.split(">")[0]} is cut off, and the others write and restart`,
  ends: () => "The node that was left behind is reachable again",
  countsAs: ({ stop = "kill" }) => ["left-behind", "partition", stop],
  layer: "links",
  needs: ["cut-reset", "kill", "lose-majority"],
  needsOf: ({ stop = "kill" }) => ["cut-reset", stop, "lose-majority"],
  onlyByName: true,
  problems: (_, limits) =>
    problemsUnlessThreeMembers(limits, "the other nodes must be able to write without the target"),
  phrase: (_, { nodes, lasting }) => `cut ${nodes} off ${lasting} while the others went on writing and were restarted`,
  // The draws for each tier cover its single nodes.
  concernsWholeGroup: ({ target }) => target.by === "leader",
  takesAway: "link",
  plan({ writes, stop = "kill" }, [node, ...more], view) {
    const group = view.groups.find(({ members }) => node !== undefined && members.includes(node));
    const members = group?.members ?? [];
    if (node === undefined || more.length > 0 || members.length < 3)
      return { type: "void", reason: "the target must be a single node in a group of three or more", transient: false };
    return planLinkFault(linksAround(node, members), view, leaveBehind(node, members, writes, stop));
  },
  draw: ({ target }) => ({ target: target(["follower"]), writes: 300 }),
});

/** The action that cuts the node off until it has missed `writes` writes, and then restarts the other members. */
function leaveBehind(
  node: NodeName,
  members: readonly NodeName[],
  writes: number,
  stopMode: "kill" | "terminate",
): Action {
  const links = linksAround(node, members);
  const others = members.filter((member) => member !== node);
  /** What `begin` has seen. The history keeps it as evidence. */
  const findings = { missed_writes: 0, delivered_bytes: null as number | null };
  const isBehind = (): boolean => findings.missed_writes > 0 && findings.delivered_bytes === 0;

  return {
    hasSteps: true,
    startsNodes: true,
    callMustSucceed: true,
    async begin(cluster, control) {
      const inbound = links.filter(({ to }) => to === node);
      const deliveredBytes = async (): Promise<number> => (await bytesOn(cluster, inbound)).delivered;
      const writeCount = (): number => control.clients().writesThrough(others);

      await partOf(cluster, "links").cut(links, "reset");
      const before = { bytes: await deliveredBytes(), writes: writeCount() };
      const countMissedWrites = (): number => {
        findings.missed_writes = writeCount() - before.writes;
        return findings.missed_writes;
      };
      const hasMissedEnough = (): boolean => {
        control.requestBurst("workload");
        return countMissedWrites() >= writes;
      };
      await control.pollUntil(hasMissedEnough, maxWaitMs);
      // The target may have been a leader without Minos knowing it, for example of an internal group that the system
      // does not report. The others must then hold an election before they can write, so the first write gets longer.
      await control.pollUntil(() => countMissedWrites() > 0, control.recoveryMs);

      await allOrFirstError(others.map((other) => control.restart(other, stopMode)));
      await control.waitForLeaderAmong(others);
      findings.delivered_bytes = (await deliveredBytes()) - before.bytes;
    },
    end: (cluster) => partOf(cluster, "links").heal(links),
    // The start is confirmed by `findings`, which need no traffic on each link. The end needs bytes that flow.
    isSeenOnUnusedLinks: (healed) => !healed,
    confirmOn: () =>
      confirmGathered(() => {
        const evidence = mergeEvidence(evidenceOfCut(links, findings.delivered_bytes), { extra: { ...findings } });
        return { confirmed: isBehind(), isFinal: true, evidence };
      }),
    confirmOff: (_, beforeHeal) => confirmFlowing(links, beforeHeal),
  };
}
