// Draws the load of a hunt's trials: the faults of `../faults/load.ts`, and clients that hang up.
//
// Each of them accompanies some trials of every family. Two families exist for what a usual trial is too short for: a
// reader that falls far behind, and several elections without a write.
//
// Sizes, speeds and lengths are drawn on a logarithmic scale over a wide range, because nobody knows at which value the
// queues and timers of a system change its behaviour.
import { needsLeader } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { hasWatchers, partsOf } from "../../workloads/index.js";
import { isConnectionFault } from "../faults/client-control.js";
import { largestValueBytes, minBytesPerS } from "../faults/load.js";
import { needsLoad } from "../faults/traits.js";
import { stepsOf, type FaultsOfTrial, type Sequence, type Step } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { hasMinority, newSequence, single, type Background, type TrialContext } from "./common/family.js";
import { canInject } from "./common/fit.js";
import { currentLeader } from "./common/sequence-builder.js";
import { leaderOutage } from "./crashes.js";
import { nodesRestartedBy } from "./restarts.js";
import { bulkLoadOf } from "./common/bulk-load.js";

const allNodes = { by: "all" } as const;

/** The fields of a change of the load that has this long to take effect before the trial's other faults begin. */
const leadingBy = (forMs: number) => ({ for_ms: forMs, target: allNodes }) as const;
/** In this time, clients have connected anew, and the first large values are written. */
const usualLeadMs = 200;

const drawWhole = (random: Random, low: number, high: number): number => Math.round(logUniform(random, low, high));

/** Large values of a size in this range, or nothing if the system takes none that large. */
function largeValuesOf({ limits, random }: TrialContext, minBytes: number, maxBytes = Infinity) {
  const largestBytes = Math.min(maxBytes, largestValueBytes(limits));
  if (largestBytes < minBytes) return [];
  return [
    { kind: "large-values", ...leadingBy(usualLeadMs), bytes: drawWhole(random, minBytes, largestBytes) } as const,
  ];
}

/** Most systems take a bulk load within this time. A slower one gets less data. */
const bulkLoadMs = 2_500;

const slowClientsOf = (bytesPerS: number): Step => ({
  kind: "slow-clients",
  ...leadingBy(usualLeadMs),
  bytes_per_s: Math.max(minBytesPerS, Math.round(bytesPerS)),
});

/** A longer trial repeats its faults in order to win a race with the clients, which a pause of the load would spoil. */
const maxSequencesInPause = 2;

const has = (trial: FaultsOfTrial, ...kinds: readonly string[]): boolean =>
  stepsOf(trial).some(({ kind }) => kinds.includes(kind));

const breaksConnections = (trial: FaultsOfTrial): boolean => stepsOf(trial).some(({ kind }) => isConnectionFault(kind));

export const loadBackgrounds: readonly Background[] = [
  {
    name: "much data",
    chance: 0.15,
    isForFirstTrial: true,
    draw(trial, { limits, group, random }) {
      if (has(trial, "load-pause", "bulk-load")) return [];

      const spread = random.chance(0.6) ? "many-keys" : "one-key";
      const bulkLoad = bulkLoadOf(limits, { by: "leader", group: group.group }, spread);
      return bulkLoad === null ? [] : [{ ...bulkLoad, for_ms: bulkLoadMs }];
    },
  },
  {
    name: "pause of the load",
    chance: 0.07,
    draw(trial, { random }) {
      if (stepsOf(trial).some(({ kind, until }) => needsLoad(kind) || until === "writes")) return [];
      if (trial.sequences.length > maxSequencesInPause) return [];
      // The load rests across such a restart anyway, and for longer than a background lasts (restarts.ts).
      if (trial.sequences.some((sequence) => sequence.idle_ms !== undefined && nodesRestartedBy(sequence).length > 0))
        return [];

      // A long lead lets the timers of an idle system fire, such as those that flush its data or end its sessions.
      const leadMs = drawWhole(random, usualLeadMs, 3_000);
      return [{ kind: "load-pause", ...leadingBy(leadMs), of: random.pick(["writes", "all"] as const) }];
    },
  },
  {
    name: "large values",
    chance: 0.12,
    draw: (trial, context) => (has(trial, "load-pause", "large-values") ? [] : largeValuesOf(context, 256)),
  },
  {
    name: "slow clients",
    chance: 0.07,
    draw(trial, { random }) {
      if (has(trial, "load-pause", "slow-clients") || breaksConnections(trial)) return [];
      // At the low end, a transaction of a few short answers lasts for seconds. At the high end, only streams lag.
      return [slowClientsOf(logUniform(random, minBytesPerS, 50_000))];
    },
  },
  {
    name: "clients that hang up",
    chance: 0.05,
    draw(trial, { random, group }) {
      // The clients of a node can have only one fault that kills them, breaks their connections or repeats requests.
      const isTaken = has(trial, "client-death", "duplicate-requests") || breaksConnections(trial);
      if (isTaken || has(trial, "load-pause")) return [];

      // Each death leaves an indeterminate write, so only the clients of one node die.
      const target = { by: "leader", group: group.group } as const;
      return [{ kind: "client-death", ...leadingBy(1), target, within_ms: drawWhole(random, 2, 1_000) }];
    },
  },
];

/** The slow readers of a single workload fall behind for about this long before the first fault of their trial. */
const fallBehindMs = { min: 2_500, max: 4_000 };
/** The slow readers then read on for about this long before each further fault. */
const betweenFaultsMs = { min: 500, max: 1_000 };
const actionsPerTrial = 1;

/**
 * A reader falls behind by writes, and not by seconds. The workloads of a run share its rate, so each of four gets only
 * about a quarter of the writes. Its readers must then be slower by this factor, and need that much more time.
 */
const workloadCountOf = ({ limits: { workload } }: TrialContext): number =>
  workload === undefined ? 1 : partsOf(workload).length;

/** The large values and the slow clients of `slowReaders`. */
export function backgroundOfSlowReaders(context: TrialContext): readonly Step[] {
  // The values must first fill the buffers of the connection, even if a busy machine allows few writes.
  const largeValues = largeValuesOf(context, 2_048, 8_192);
  // A reader is furthest from the main path if it still makes progress, but only by a few values a second.
  const valueBytes = largeValues[0]?.bytes ?? 100;
  const valuesPerS = logUniform(context.random, 2, 16) / workloadCountOf(context);
  return [...largeValues, slowClientsOf(valueBytes * valuesPerS)];
}

/**
 * Lets readers fall far behind, and then takes from under them what they have yet to read: by admin actions, and by an
 * outage of the leader.
 *
 *   large values, slow clients   |--------------------------------------------------------|
 *   other faults                                   action    compact    outage
 */
export function slowReaders(context: TrialContext): readonly Sequence[] {
  const { limits, group, random } = context;
  if (!canInject(slowClientsOf(minBytesPerS), limits)) return [];

  // Of all admin actions, a compaction matters most to a watcher, so a workload with watchers always gets that.
  const { adminActions = [], workload } = limits;
  const compactions = adminActions.filter(
    ({ name }) => name === "compact" && workload !== undefined && hasWatchers(workload),
  );
  const others = adminActions.filter((action) => !compactions.includes(action));
  const actions = [...random.shuffle(others).slice(0, actionsPerTrial), ...compactions];
  const requests = actions.map(({ name, on }): Step => {
    const by = needsLeader[on] || !hasMinority(context) || random.chance(0.5) ? "leader" : "follower";
    return { kind: "operation", for_ms: 1, target: { by, group: group.group }, name };
  });

  const restart: Step = { kind: "kill", for_ms: 1, target: { by: "leader", group: group.group } };
  const outage = hasMinority(context) ? leaderOutage(context) : [single(restart)];
  return [...requests.map(single), ...outage].map((sequence, index) => {
    const quietMs =
      index === 0
        ? random.integer(fallBehindMs.min, fallBehindMs.max) * workloadCountOf(context)
        : random.integer(betweenFaultsMs.min, betweenFaultsMs.max);
    return { ...sequence, quiet_before_ms: Math.max(sequence.quiet_before_ms ?? 0, quietMs) };
  });
}

/**
 * Forces several elections while nothing is written. The writes stop soon after the first leader has gone,
 * so its last entries may be on only some nodes. Each later leader then inherits a log that ends with entries of an
 * earlier term. A further write would commit or replace those, and so hide a mistake in how they are treated.
 *
 *   leaders     |- first is out -|      |- second is out -|      |- third is out -|
 *   the load       |------------------- only reads, or nothing ------------------------|
 */
export function quietElections(context: TrialContext): readonly Sequence[] {
  const { limits, random } = context;
  // A node that is back has yet to catch up, and so is no survivor.
  if (!hasMinority(context) || limits.system.needsSurvivor === true || limits.system.electsLeaders === false) return [];

  const sequence = newSequence(context);
  const electionCount = random.integer(2, 3);
  const spacing = sequence.between(1, 1.6);
  for (let election = 0; election < electionCount; election += 1) {
    const kind = sequence.drawOutageKind([
      ["reset", 3],
      ["stall", 2],
      ["pause", 2],
      ["kill", 1],
    ]);
    sequence.add(election * spacing, 2, { ...sequence.outageStep(kind, currentLeader), until: "new-leader" });
  }

  const of = random.chance(0.7) ? "writes" : "all";
  sequence.add(sequence.between(0, 0.4), electionCount * spacing + 0.5, { kind: "load-pause", target: allNodes, of });
  return sequence.finish();
}
