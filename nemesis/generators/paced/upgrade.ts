// The preset `upgrade`: a rolling upgrade, with paced faults while the versions are mixed (docs/upgrades.md).
import { UnsupportedFault, type NodeName } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { Fault, Target } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { canDo, requirementsBeyondPace, pacedFor } from "./common.js";
import type { Nemesis } from "../nemesis.js";
import { cutInGroup } from "../../faults/partitions.js";

export const upgrade = {
  name: "upgrade",
  description:
    "Replaces the nodes one by one with each version of `--upgrade-to`. Kills, pauses and partitions happen while the versions are mixed. See [upgrades](upgrades.md).",
  // Snapshots then pass between the versions.
  drawsThresholds: true,
  draw: (seed, limits) => ({ timing: "paced", faults: drawUpgrade(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: requirementsBeyondPace,
} as const satisfies Nemesis;

/** Each mix of versions serves for a moment. The time limit drops none of these faults. */
const paced = { ...pacedFor(500), quiet_before_ms: 500 } as const;

const named = (...nodes: readonly NodeName[]): Target => ({ by: "name", nodes });

function drawUpgrade(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const { upgradeTo: steps = [], nodes, groups, capabilities, timeLimitMs, system } = limits;
  if (steps.length === 0) throw new Error("--nemesis upgrade needs a version: add --upgrade-to VERSION");
  if (!capabilities.upgrade.able)
    throw new UnsupportedFault(`--upgrade-to: the cluster cannot do it: ${capabilities.upgrade.reason}`);
  if (system.needsSurvivor === true && groups.some(({ members }) => members.length < 3))
    throw new Error("an upgrade stops nodes, and this system needs survivors: give each group three or more");
  const mixes = steps.length * (nodes.length - 1);
  // A fault and its recovery take about twice its length and a second. So does the upgrade of a node.
  const perMix = Math.max(1, Math.floor(timeLimitMs / mixes / (2 * absenceMs(limits) + 1_000)) - 1);
  const rolled = steps.flatMap((to) =>
    random.shuffle(nodes).flatMap((node, at, order): readonly Fault[] => {
      const old: readonly NodeName[] = order.slice(at + 1);
      const between: Fault[] = [];
      while (old.length > 0 && between.length < perMix) between.push(...disturbances(node, old, limits, random));
      return [{ kind: "upgrade-node", ...paced, target: named(node), to }, ...between.slice(0, perMix)];
    }),
  );
  // The new version must also read what it has made of the old files.
  return [...rolled, { kind: "kill", ...paced, target: named(random.pick(nodes)) }];
}

/** A leader that is away for this long is replaced. */
const absenceMs = ({ system, electionTimeoutMs, timeLimitMs }: ScheduleLimits): number =>
  Math.min(timeLimitMs, 2 * Math.max(system.timing.leaseMs ?? 0, electionTimeoutMs));

/** Makes the versions elect each other, and catch up from each other. The first fault targets a leader. */
function disturbances(
  fresh: NodeName,
  old: readonly NodeName[],
  limits: ScheduleLimits,
  random: Random,
): readonly Fault[] {
  const kills = random
    .shuffle([fresh, random.pick(old)])
    .map((node): Fault => ({ kind: "kill", ...paced, target: named(node) }));
  const layout = limits.groups.find(({ members }) => members.includes(fresh));
  if (layout === undefined || layout.members.length < 3) return kills;
  const { group } = layout;
  const long = { ...paced, for_ms: absenceMs(limits) };
  const ofLeader: readonly Fault[] = [
    { kind: "kill", ...long, target: { by: "leader", group } },
    { kind: "pause", ...long, target: { by: "leader", group } },
    { kind: "partition", ...long, ...cutInGroup("isolate-leader", random.pick(["stall", "drop"]), group) },
  ];
  const able = ofLeader.filter((one) => canDo(one, limits));
  const inTurn = [...random.shuffle(able).flatMap((one) => [one, ...kills.splice(0, 1)]), ...kills];
  return limits.system.electsLeaders === false ? withoutLeader(inTurn, layout, random) : inTurn;
}
