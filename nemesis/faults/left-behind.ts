// Makes a running node catch up from a snapshot, while its clients stay connected.
// Many systems keep a long log in memory, whatever their thresholds say. They forget it when they restart.
import * as v from "valibot";
import { allOrFirstError } from "../../common/index.js";
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { linksAround, planLinkFault } from "./planning.js";
import { problemsUnlessThreeMembers } from "./view.js";
import { confirmFlowing, confirmGathered, evidenceOfCut, mergeEvidence } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { bytesOn } from "./observe.js";

const maxWaitMs = 5_000;

export const leftBehind = defineKind("left-behind", {
  fields: {
    writes: v.pipe(
      whole(1, 100_000),
      v.description(`The target misses so many writes, or those of ${maxWaitMs / 1000} s.`),
    ),
  },
  description:
    "Cuts the target off while the rest of its group writes. The others are then killed and start again, so that they may have to send it a snapshot. The target keeps running, and keeps its clients.",
  confirmedOn:
    "the others acknowledged a write and were restarted, and no byte has reached the target since before that write",
  confirmedOff: "each link delivers bytes again",
  begins: (_, [link = ""]) => `${link.split(">")[0]} is cut off, and the others write and restart`,
  ends: () => "The node that was left behind is reachable again",
  countsAs: () => ["left-behind", "partition", "kill"],
  layer: "links",
  needs: ["cut-reset", "kill", "lose-majority"],
  onlyByName: true,
  problems: (_, limits) => problemsUnlessThreeMembers(limits, "the others must write without the target"),
  plan({ writes }, [node, ...more], view) {
    const members = view.groups.find((one) => node !== undefined && one.members.includes(node))?.members ?? [];
    if (node === undefined || more.length > 0 || members.length < 3)
      return { type: "void", reason: "it needs one node of a group of three or more", transient: false };
    return planLinkFault(linksAround(node, members), view, leaveBehind(node, members, writes));
  },
  draw: ({ target }) => ({ target: target(["follower"]), writes: 300 }),
});

function leaveBehind(node: NodeName, members: readonly NodeName[], writes: number): Action {
  const links = linksAround(node, members);
  const others = members.filter((member) => member !== node);
  const seen = { missed_writes: 0, delivered_bytes: null as number | null };
  const isBehind = (): boolean => seen.missed_writes > 0 && seen.delivered_bytes === 0;
  return {
    hasSteps: true,
    startsNodes: true,
    callMustSucceed: true,
    async begin(cluster, control) {
      const inward = links.filter(({ to }) => to === node);
      const delivered = async (): Promise<number> => (await bytesOn(cluster, inward)).delivered;
      const written = (): number => control.clients().writesThrough(others);
      await partOf(cluster, "links").cut(links, "reset");
      const before = { bytes: await delivered(), writes: written() };
      const missed = (): number => (seen.missed_writes = written() - before.writes);
      await control.pollUntil(() => missed() >= writes, maxWaitMs);
      // The target may have led a group that no status shows, so the others may need an election first.
      await control.pollUntil(() => missed() > 0, control.recoveryMs);
      await allOrFirstError(others.map((other) => control.restart(other, "kill")));
      await control.waitForLeaderAmong(others);
      seen.delivered_bytes = (await delivered()) - before.bytes;
    },
    end: (cluster) => partOf(cluster, "links").heal(links),
    isSeenOnUnusedLinks: (healed) => !healed,
    confirmOn: () =>
      confirmGathered(() => {
        const evidence = mergeEvidence(evidenceOfCut(links, seen.delivered_bytes), { extra: { ...seen } });
        return { confirmed: isBehind(), isFinal: true, evidence };
      }),
    confirmOff: (_, beforeHeal) => confirmFlowing(links, beforeHeal),
  };
}
