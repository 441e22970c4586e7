// The preset `damage`: rounds of paced faults. Each damages the same minority, and then gives it chances to lead.
import type { GroupLayout, NodeName } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { damageModes } from "../../faults/damage-file.js";
import type { BuiltInFault, Fault } from "../../faults/index.js";
import { countToOutlast, droppableAfter, requirementsBeyondPace, pacedFor } from "./common.js";
import { majoritySize, tiersOf } from "../../faults/view.js";
import type { Nemesis } from "../nemesis.js";

/** The system serves for this long before each fault, so that the files have new data. */
const quietMs = 1_000;
const paced = { ...pacedFor(1), quiet_before_ms: quietMs } as const;
/** One bit seldom hits a value that a client can see, so a node without checksums needs many. */
const ways = [...damageModes.map((how) => ({ how })), { how: "flip", bits: 256 } as const];
type Way = (typeof ways)[number];

export const damage = {
  name: "damage",
  description:
    "Flips, zeroes, truncates and swaps pieces of the files of one minority, and removes files. Restarts of the others then let a damaged node lead. See [damaged files](durability.md#damaged-files).",
  timeLimitMs: 120_000,
  drawsThresholds: true,
  draw: (seed, limits) => ({ timing: "paced", faults: drawRounds(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: { ...requirementsBeyondPace, node_share: "a damaged node may refuse to serve" },
} as const satisfies Nemesis;

/** Draws more faults than the time limit has room for. Throws an Error if the cluster cannot take them. */
function drawRounds(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const ability = limits.capabilities["damage-file"];
  if (!ability.able) throw new Error(`--nemesis damage: ${ability.reason}`);
  const groups = limits.groups
    .flatMap((layout) => tiersOf(layout, limits.system.services))
    .filter(({ members }) => members.length >= 3)
    .map((layout) => ({ ...layout, minority: minorityOf(layout, limits, random) }));
  if (groups.length === 0) throw new Error("--nemesis damage targets only a minority: use groups of three or more");
  const count = countToOutlast("damage", limits, quietMs);
  const faults: Fault[] = [];
  const order = random.shuffle(ways);
  let turn = 0;
  const next = (node: NodeName) => damageOf(node, itemAt(order, turn++ % order.length), limits, random);
  for (let round = 0; faults.length < count; round += 1)
    for (const group of groups)
      faults.push(...[...group.minority, ...group.minority].map(next), ...restartsOf(group, round, limits));
  // A run without any damage must not pass.
  return droppableAfter(1, faults.slice(0, count));
}

/** One node that gets clients stays healthy. */
function minorityOf(
  { members }: GroupLayout,
  { system: { servers = members } }: ScheduleLimits,
  random: Random,
): readonly NodeName[] {
  const order = random.shuffle(members);
  const undamaged = order.find((node) => servers.includes(node));
  return order.filter((node) => node !== undamaged).slice(majoritySize(members.length) - members.length);
}

function damageOf(node: NodeName, way: Way, { system, capabilities }: ScheduleLimits, random: Random): BuiltInFault {
  return {
    kind: "damage-file",
    ...paced,
    target: { by: "name", nodes: [node] },
    ...way,
    bytes: random.pick([16, 512, 4096]),
    // Many systems write a snapshot when they stop, and trust their files more afterwards.
    stop: random.pick(["kill", "terminate"] as const),
    undo: true,
    ...(system.dataFiles === undefined && capabilities["crash-points"].able ? { point: "* *" } : {}),
  };
}

/** Gives a damaged node a chance to lead. Each fault ends after a fixed time, so the group recovers even if that node refuses. */
function restartsOf(
  { group, members, minority }: GroupLayout & { readonly minority: readonly NodeName[] },
  round: number,
  { system, electionTimeoutMs, timeLimitMs }: ScheduleLimits,
): readonly BuiltInFault[] {
  if (system.needsSurvivor === true) return [];
  // Some systems tidy up a while after a start, so every third round first leaves the damaged nodes alone.
  const restMs = round % 3 === 1 ? Math.min(8 * electionTimeoutMs, timeLimitMs / 3) : 0;
  const away = { ...paced, for_ms: Math.min(2 * electionTimeoutMs, 2_000, timeLimitMs) };
  const leader = { kind: "terminate", ...away, target: { by: "leader", group } } as const;
  const healthy = { by: "name", nodes: members.filter((node) => !minority.includes(node)) } as const;
  const rested = { quiet_before_ms: Math.max(quietMs, restMs) };
  return round % 2 === 0 && system.electsLeaders !== false
    ? [{ ...leader, ...rested }, leader]
    : [{ kind: "kill", ...away, ...rested, target: healthy }];
}
