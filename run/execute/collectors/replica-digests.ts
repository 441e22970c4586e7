// Compares the replicas after the final reads, by the digest that each node gives of its data. This finds a replica
// that has diverged where no client happened to read it.
//
// Only a difference that stays is a violation. A brief one is harmless: an indeterminate write may still land, and a
// digest may not match the position in the log that it states, because few systems read both atomically. So the
// comparison is repeated until the replicas agree, or one difference has lasted: 5 s if the digests state the same
// position, and the plan's `recovery_bound_ms` if they state none.
import {
  canonical,
  endsUnsettled,
  groupBy,
  resultOf,
  show,
  systemViolation,
  type Checker,
} from "../../../checker/index.js";
import { withLimit, messageOf, plural } from "../../../common/index.js";
import { askDigest, type Digest, type GroupLayout, type NodeName, type Runtime } from "../../../cluster/index.js";
import { masked, type History } from "../../../history/index.js";
import type { HealReport } from "../../../nemesis/index.js";
import type { PreparedTest } from "../../prepare/test.js";
import type { Collector, CollectorContext } from "./collector.js";
import type { Recording } from "../recording.js";

export function collectReplicaDigests({ test, cluster, runtime, recording }: CollectorContext): Collector {
  const { plan, system } = test;
  return {
    afterFinalReads: async (end) => ({
      checker: await compareReplicas({ plan, system, cluster, runtime, recording, ...end }),
    }),
  };
}

export interface ComparisonInput extends Pick<PreparedTest, "plan" | "system"> {
  readonly cluster: Parameters<typeof askDigest>[0];
  readonly runtime: Pick<Runtime, "nowMs" | "delay" | "inside">;
  readonly recording: Pick<Recording, "record" | "stop">;
  readonly history: History;
  /** The groups without the nodes that refuse to serve because a fault has damaged their disks. */
  readonly groups: readonly GroupLayout[];
  readonly heal: HealReport | null;
}

/** The digest of one node's copy of one group's data. */
type Replica = Digest & { readonly node: NodeName; readonly group: number };

/** The digests that the nodes gave when all of them were asked once. */
interface Round {
  /** Each set has the replicas that must be equal: those of one group and shard, at one position. */
  readonly sets: readonly (readonly Replica[])[];
  /** One sentence for each replica that could not be compared, with the reason. */
  readonly leftOut: readonly string[];
  /** For each node with damaged files: its replica, together with the intact ones that it should equal. */
  readonly setsWithDamaged: readonly (readonly Replica[])[];
}

interface Difference {
  /** Which nodes hold which value under the first key that differs. This also identifies the difference. */
  readonly summary: string;
  /** The position in the log that the differing digests state, or null if they state none. */
  readonly position: NonNullable<Digest["position"]> | null;
  /** How long the difference must stay to be a violation. */
  readonly mustLastMs: number;
  /** The message of that violation. */
  readonly message: string;
}

/** The time limit of one digest, and of the wait for replicas that lag or do not answer. */
const patienceMs = 10_000;
/** A difference between digests of the same position is a violation once it has stayed for this long. */
const confirmMs = 5_000;
const retryMs = 250;

/** Records in the history which nodes were compared, and why not the others. Returns a checker if replicas differ. */
export async function compareReplicas(input: ComparisonInput): Promise<Checker | undefined> {
  const { plan, system, runtime, recording, history, heal } = input;
  const { signal } = recording.stop;
  // Replicas are compared only if the system has recovered. Otherwise a node may still be cut off or outside of its
  // group, or hold a write that waits for its majority.
  const hasRecovered = heal?.healed === true && heal.stillOn === undefined && !endsUnsettled(history);
  const mustConverge = system.guaranteesRecovery !== false && plan.convergence !== "off";
  if (!hasRecovered || !mustConverge || runtime.inside !== undefined || signal.aborted) return undefined;

  const beganMs = runtime.nowMs();
  /** When each difference was first seen, by its summary. */
  const firstSeenMs = new Map<string, number>();
  for (;;) {
    const askedMs = runtime.nowMs();
    const round = await readReplicas(input, signal);
    if (signal.aborted) return undefined;

    const differences = differencesIn(round.sets, plan.recovery_bound_ms);
    for (const { summary } of differences) if (!firstSeenMs.has(summary)) firstSeenMs.set(summary, runtime.nowMs());
    const lasting = differences.filter(
      ({ summary, mustLastMs }) => askedMs - (firstSeenMs.get(summary) ?? askedMs) >= mustLastMs,
    );

    const briefDifferences = differences.map(({ summary }) => `${summary}, but not for long`);
    // The reasons to ask again. A lasting difference settles the matter, so then there are none.
    const doubts = lasting.length > 0 ? [] : [...round.leftOut, ...briefDifferences];
    const limitMs = patienceMs + (firstSeenMs.size === 0 ? 0 : 2 * plan.recovery_bound_ms);
    if (doubts.length === 0 || askedMs - beganMs >= limitMs) {
      recordComparison(recording, round, doubts);
      return checkerOf(lasting, round, history);
    }
    await runtime.delay(retryMs, signal);
  }
}

function recordComparison(recording: ComparisonInput["recording"], { sets }: Round, doubts: readonly string[]): void {
  // Digests that are all empty would agree whatever the nodes hold, so their nodes do not count as compared.
  const compared = sets.filter((set) => keysOf(set).length > 0).flatMap((set) => set.map(({ node }) => node));
  const gaps = compared.length < sets.flat().length ? [...doubts, "the digests are empty"] : doubts;
  if (compared.length === 0 && gaps.length === 0) return;

  const incomplete = gaps.length > 0 ? gaps.join("; ") : undefined;
  recording.record({ type: "runner", what: "replicas-compared", detail: { nodes: compared, incomplete } });
}

/** The checker that reports the lasting differences. Returns undefined if there is nothing to report. */
function checkerOf(lasting: readonly Difference[], round: Round, history: History): Checker | undefined {
  const violations = lasting.map(({ message }) =>
    systemViolation("replica divergence", "digests", "data", history.endNs, message),
  );
  // A node with damaged files may hold wrong data as long as it serves none, which the final reads have checked. So its
  // differences are only warnings.
  const warnings = differencesIn(round.setsWithDamaged, 0).map(
    ({ summary }) => `a node runs on damaged files, and its data differs: ${summary}`,
  );
  if (violations.length === 0 && warnings.length === 0) return undefined;

  // Without a position, a replica that a busy machine has slowed down looks like one that differs. So such a result is
  // marked as depending on time.
  const timing = lasting.every(({ position }) => position === null) ? ({ isBoundByTime: true } as const) : {};
  return { name: "digests", check: () => ({ ...resultOf("digests", violations), ...timing, warnings }) };
}

/** Asks all members of all groups for their digests at once. */
async function readReplicas({ cluster, system, groups, heal }: ComparisonInput, stop: AbortSignal): Promise<Round> {
  const intact: Replica[] = [];
  const damaged: Replica[] = [];
  const leftOut: string[] = [];

  const readReplica = async (node: NodeName, group: number): Promise<void> => {
    const isDamaged = heal?.corrupt?.includes(node) === true;
    try {
      const digest = await withLimit(stop, patienceMs, (signal) => askDigest(cluster, system, { node, group, signal }));
      if (digest !== null) (isDamaged ? damaged : intact).push({ ...digest, node, group });
    } catch (error) {
      if (!isDamaged) leftOut.push(`${node} gave no digest: ${masked(messageOf(error))}`);
    }
  };
  const replicated = groups.filter(({ members }) => members.length > 1);
  await Promise.all(replicated.flatMap(({ group, members }) => members.map((node) => readReplica(node, group))));
  intact.sort((a, b) => a.node.localeCompare(b.node));

  const sets: (readonly Replica[])[] = [];
  for (const ofShard of groupBy(intact, ({ group, shard }) => canonical([group, shard ?? null])).values()) {
    // Only the replicas at the most common position are compared. Two replicas that lag by the same amount are not
    // compared with each other, because they may be in the middle of a catch-up.
    const byPosition = [...groupBy(ofShard, ({ position }) => position ?? null).values()];
    const [commonest = [], ...others] = byPosition.toSorted((a, b) => b.length - a.length);
    for (const { node, position } of others.flat()) {
      leftOut.push(`${node} was at position ${position}, and ${commonest[0]?.node} at ${commonest[0]?.position}`);
    }
    sets.push(commonest);
  }

  const setIdOf = ({ group, shard = null, position = null }: Replica): string => canonical([group, shard, position]);
  const peersOf = (replica: Replica) => sets.flat().filter((peer) => setIdOf(peer) === setIdOf(replica));
  const setsWithDamaged = damaged.map((replica) => [...peersOf(replica), replica]);
  return { sets: sets.filter((set) => set.length > 1), leftOut, setsWithDamaged };
}

const keysOf = (set: readonly Replica[]): string[] => [...new Set(set.flatMap(({ data }) => Object.keys(data)))];

function differencesIn(sets: Round["sets"], recoveryBoundMs: number): readonly Difference[] {
  return sets.map((set) => differenceIn(set, recoveryBoundMs)).filter((difference) => difference !== null);
}

/** Returns null if the replicas are equal. */
function differenceIn(set: readonly Replica[], recoveryBoundMs: number): Difference | null {
  const replicasByValue = (key: string) => groupBy(set, ({ data }) => canonical([key in data, data[key] ?? null]));
  const differingKeys = keysOf(set).filter((key) => replicasByValue(key).size > 1);
  const [firstKey] = differingKeys.toSorted(new Intl.Collator("en", { numeric: true }).compare);
  if (firstKey === undefined) return null;

  const holdings = [...replicasByValue(firstKey).values()].map((replicas) => {
    const value = replicas[0]?.data[firstKey];
    const nodes = replicas.map(({ node }) => node).join(" and ");
    return `${value === undefined ? "absent" : show(value)} on ${nodes}`;
  });
  const summary = `\`${firstKey}\` is ${holdings.join(", but ")}`;

  const position = set[0]?.position ?? null;
  const mustLastMs = position === null ? recoveryBoundMs : confirmMs;
  const atPosition = position === null ? "" : ` at position ${position}`;
  const message = `Replicas differ in ${plural(differingKeys.length, "key")}${atPosition}, and still did after ${mustLastMs / 1000} s without faults and load: ${summary}.`;
  return { summary, position, mustLastMs, message };
}
