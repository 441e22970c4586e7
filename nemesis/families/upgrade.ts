// The family of the preset `upgrade`: a rolling upgrade (docs/systems.md#test-a-rolling-upgrade), with one fault in each trial.
//
// The nodes get the new version one by one, in a random order. Bugs of an upgrade show while the versions are mixed,
// when a node must follow a leader of the other version, or catch up from one. So after each node but the last, kills,
// pauses and partitions force elections and catch-ups. With three nodes:
//
//   upgrade n2, faults, upgrade n3, faults, upgrade n1, one last restart
import { UnsupportedFault, type NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { Target } from "../faults/index.js";
import { withoutLeader } from "../faults/leaderless.js";
import { cutInGroup } from "../faults/partitions.js";
import type { Step } from "../trial.js";
import { single, type DrawSequences } from "./common/family.js";
import { canInject } from "./common/fit.js";

const timing = { for_ms: 500 } as const;
/** Each mix of versions serves for this long before the next fault. */
const quietMs = 500;

const targetNode = (node: NodeName): Target => ({ by: "name", nodes: [node] });

/** Throws an Error if the cluster cannot take an upgrade. */
export function assertCanUpgrade(limits: ScheduleLimits): void {
  const { upgradeTo: versions = [], groups, capabilities, system } = limits;
  if (versions.length === 0) throw new Error("--nemesis upgrade needs a version: add --upgrade-to VERSION");
  if (!capabilities.upgrade.able)
    throw new UnsupportedFault(
      `--upgrade-to: Minos cannot upgrade the nodes of this cluster: ${capabilities.upgrade.reason}`,
    );
  if (system.needsSurvivor === true && groups.some(({ members }) => members.length < 3))
    throw new Error(
      "an upgrade stops nodes, but this system needs some nodes to keep running at all times: give each group three or more nodes",
    );
}

/** Draws a whole upgrade, and returns the function that gives one of its faults in each turn until none is left. */
export function rollingUpgrade(limits: ScheduleLimits, random: Random): DrawSequences {
  const sequences = drawUpgrade(limits, random).map((step) => ({ ...single(step), quiet_before_ms: quietMs }));
  return ({ turn }) => sequences.slice(turn, turn + 1);
}

function drawUpgrade(limits: ScheduleLimits, random: Random): readonly Step[] {
  const { upgradeTo: versions = [], nodes, timeLimitMs } = limits;

  // A fault and its recovery take about twice the length of a leader's outage, plus a second. The upgrade of a node
  // takes about as long, so it counts as one fault of its phase. A phase is the time from one upgrade to the next.
  const msPerFault = 2 * leaderOutageMs(limits) + 1_000;
  const mixedPhaseCount = versions.length * (nodes.length - 1);
  const faultsPerPhase = Math.max(1, Math.floor(timeLimitMs / mixedPhaseCount / msPerFault) - 1);

  const faults: Step[] = [];
  for (const version of versions) {
    const order = random.shuffle(nodes);
    for (const [index, node] of order.entries()) {
      faults.push({ kind: "upgrade-node", ...timing, target: targetNode(node), to: version });

      const oldNodes = order.slice(index + 1);
      const whileMixed: Step[] = [];
      while (oldNodes.length > 0 && whileMixed.length < faultsPerPhase)
        whileMixed.push(...drawFaultsWhileMixed(node, oldNodes, limits, random));
      faults.push(...whileMixed.slice(0, faultsPerPhase));
    }
  }

  // The last restart tests whether the new version can read the files that it has converted from the old ones.
  faults.push({ kind: "kill", ...timing, target: targetNode(random.pick(nodes)) });
  return faults;
}

/** A leader that is out for this long is replaced. */
const leaderOutageMs = ({ system, electionTimeoutMs, timeLimitMs }: ScheduleLimits): number =>
  Math.min(timeLimitMs, 2 * Math.max(system.timing.leaseMs ?? 0, electionTimeoutMs));

/**
 * Makes the versions elect each other, and catch up from each other. Outages of the leader alternate with kills of
 * the node that was just upgraded and of an old one. A group of one or two gets only those kills.
 */
function drawFaultsWhileMixed(
  upgradedNode: NodeName,
  oldNodes: readonly NodeName[],
  limits: ScheduleLimits,
  random: Random,
): readonly Step[] {
  const kills = random
    .shuffle([upgradedNode, random.pick(oldNodes)])
    .map((node): Step => ({ kind: "kill", ...timing, target: targetNode(node) }));
  const layout = limits.groups.find(({ members }) => members.includes(upgradedNode));
  if (layout === undefined || layout.members.length < 3) return kills;

  const { group } = layout;
  const outageTiming = { ...timing, for_ms: leaderOutageMs(limits) };
  const leaderOutages: readonly Step[] = [
    { kind: "kill", ...outageTiming, target: { by: "leader", group } },
    { kind: "pause", ...outageTiming, target: { by: "leader", group } },
    { kind: "partition", ...outageTiming, ...cutInGroup("isolate-leader", random.pick(["stall", "drop"]), group) },
  ];
  const supportedOutages = random.shuffle(leaderOutages.filter((fault) => canInject(fault, limits)));

  const faults: Step[] = [];
  for (const outage of supportedOutages) faults.push(outage, ...kills.splice(0, 1));
  faults.push(...kills);
  return limits.system.electsLeaders === false ? faults.map(withoutLeader(layout, random)) : faults;
}
