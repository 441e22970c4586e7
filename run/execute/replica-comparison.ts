// Compares the replicas of each group, by the digest that each node gives of its data. This finds a replica that has
// diverged where no client happened to read it. A run compares at its end (collectors/replica-digests.ts), and a run of
// trials also between them (between-trials/digests.ts). No load runs meanwhile.
//
// Only a difference that stays is a violation. A brief one is harmless: an indeterminate write may still land, and a
// digest may not match the position in the log that it states, because few systems read both atomically. So the
// comparison is repeated until the replicas agree, or one difference has lasted: 5 s if the digests state the same
// position, and the plan's `recovery_bound_ms` if they state none.
import { canonical, show, systemViolation, type Violation } from "../../checker/index.js";
import { askDigest, type Digest, type GroupLayout, type NodeName, type Runtime } from "../../cluster/index.js";
import { messageOf, plural, withLimit } from "../../common/index.js";
import type { RunnerDetails, TimeNs } from "../../history/index.js";
import type { PreparedTest } from "../prepare/test.js";

/** The run whose replicas are compared. */
export interface ComparedRun extends Pick<PreparedTest, "plan" | "system"> {
  readonly cluster: Parameters<typeof askDigest>[0];
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
}

export interface ComparisonOptions {
  /** Ends the comparison without a result, unless a difference has been seen and has yet to be confirmed. */
  readonly timeUp?: AbortSignal;
  /** All members of these groups are asked. */
  readonly groups: readonly GroupLayout[];
  /** The nodes that run on damaged files. Their differences are only warnings. */
  readonly damaged?: readonly NodeName[] | undefined;
  /** How long to wait for replicas that lag or do not answer. */
  readonly patienceMs: number;
  /** How much longer the comparison may take once it has seen a difference. */
  readonly extensionMs: number;
  /** How long a difference at one position must stay. Default: `defaultConfirmMs`. */
  readonly confirmMs?: number;
  /** Whether digests without a position are ignored. */
  readonly needsPositions?: boolean;
  /** The digests from before a restart. A replica that is at the same position again must have the same data. */
  readonly beforeRestart?: readonly Replica[];
}

/** The digest of one node's copy of one group's data. */
export interface Replica extends Digest {
  readonly node: NodeName;
  readonly group: number;
  readonly isBeforeRestart?: true;
}

export interface Comparison {
  /** The intact replicas, as the last round has read them. */
  readonly replicas: readonly Replica[];
  /** The differences that have lasted. */
  readonly differences: readonly Difference[];
  readonly warnings: readonly string[];
  /** Which nodes were compared, and why not the others. Null if there was nothing to compare. */
  readonly coverage: RunnerDetails["replicas-compared"] | null;
  /** Whether some replica was compared with a digest from before a restart. */
  readonly spansRestart: boolean;
}

export interface Difference {
  /** Which nodes hold which value under the first key that differs. This also identifies the difference. */
  readonly summary: string;
  /** All keys that differ. */
  readonly keys: readonly string[];
  /** The position in the log that the differing digests state, or null if they state none. */
  readonly position: NonNullable<Digest["position"]> | null;
  /** How long the difference must stay to be a violation. */
  readonly mustLastMs: number;
  /** The message of that violation. */
  readonly message: string;
}

/** The digests that the nodes gave when all of them were asked once. */
interface Round {
  readonly intact: readonly Replica[];
  /** Each set has the replicas that must be equal: those of one group and shard, at one position. */
  readonly sets: readonly (readonly Replica[])[];
  /** One sentence for each replica that could not be compared, with the reason. */
  readonly leftOut: readonly string[];
  /** How many of those replicas gave no digest at all. */
  readonly silentCount: number;
  /** For each node with damaged files: its replica, together with the intact ones that it should equal. */
  readonly setsWithDamaged: readonly (readonly Replica[])[];
}

/** The name of the checker that reports a difference. */
export const digestCheckerName = "digests";
/** A difference between digests of the same position is a violation once it has stayed for this long. */
export const defaultConfirmMs = 5_000;
const digestTimeoutMs = 10_000;
/**
 * The last writes usually reach all replicas within moments, so the pauses between two rounds begin short, and double.
 */
const firstRetryMs = 50;
const maxRetryMs = 1_000;

/** Whether the system promises that its replicas become equal. */
export const mustConverge = ({ plan, system }: Pick<PreparedTest, "plan" | "system">): boolean =>
  system.guaranteesRecovery !== false && plan.convergence !== "off";

export const violationOfDifference = ({ message }: Difference, timeNs: TimeNs): Violation =>
  systemViolation("replica divergence", digestCheckerName, "data", timeNs, message);

/** Compares the replicas until they agree, a difference has lasted, or the time is up. Null if the signal aborts. */
export async function compareReplicas(
  run: ComparedRun,
  options: ComparisonOptions,
  signal: AbortSignal,
): Promise<Comparison | null> {
  const { plan, runtime } = run;
  const beganMs = runtime.nowMs();
  /** When each difference was first seen, by its summary. */
  const firstSeenMs = new Map<string, number>();
  /** While the comparison waits only for silent replicas, the others keep their digests, which are costly to read. */
  let kept: readonly Replica[] = [];

  for (let retryMs = firstRetryMs; ; retryMs = Math.min(maxRetryMs, 2 * retryMs)) {
    const askedMs = runtime.nowMs();
    const over = firstSeenMs.size === 0 ? AbortSignal.any([signal, options.timeUp ?? signal]) : signal;
    const round = await readRound(run, options, kept, over);
    if (over.aborted) return null;

    const differences = differencesIn(round.sets, options, plan.recovery_bound_ms);
    for (const { summary } of differences) if (!firstSeenMs.has(summary)) firstSeenMs.set(summary, runtime.nowMs());
    const lasting = differences.filter(
      ({ summary, mustLastMs }) => askedMs - (firstSeenMs.get(summary) ?? askedMs) >= mustLastMs,
    );

    const briefDifferences = differences.map(({ summary }) => `${summary}, but not for long`);
    // The reasons to ask again. A lasting difference settles the matter, so then there are none.
    const doubts = lasting.length > 0 ? [] : [...round.leftOut, ...briefDifferences];
    const limitMs = options.patienceMs + (firstSeenMs.size === 0 ? 0 : options.extensionMs);
    if (doubts.length === 0 || askedMs - beganMs >= limitMs) {
      return {
        replicas: round.intact,
        differences: lasting,
        // A node with damaged files may hold wrong data as long as it serves none, which the final reads have checked.
        warnings: differencesIn(round.setsWithDamaged, options, 0).map(
          ({ summary }) => `a node runs on damaged files, and its data differs: ${summary}`,
        ),
        coverage: coverageOf(round, doubts, lasting),
        spansRestart: round.sets.flat().some(({ isBeforeRestart }) => isBeforeRestart),
      };
    }

    kept = doubts.length === round.silentCount ? round.intact : [];
    await runtime.delay(Math.min(retryMs, Math.max(0, beganMs + limitMs - runtime.nowMs())), signal);
  }
}

function coverageOf(
  { sets }: Round,
  doubts: readonly string[],
  differences: readonly Difference[],
): Comparison["coverage"] {
  // Digests that are all empty would agree whatever the nodes hold, so their nodes do not count as compared.
  const compared = sets.filter((set) => keysOf(set).length > 0).flatMap((set) => set.map(({ node }) => node));
  const gaps = compared.length < sets.flat().length ? [...doubts, "the digests are empty"] : doubts;
  if (compared.length === 0 && gaps.length === 0) return null;

  const fields = fieldsIn(sets);
  const differingFields = fields.filter((field) => differences.some(({ keys }) => keys.includes(field)));
  return {
    nodes: [...new Set(compared)],
    incomplete: gaps.length > 0 ? gaps.join("; ") : undefined,
    ...(fields.length > 0 && { fields }),
    ...(differingFields.length > 0 && { differing_fields: differingFields }),
  };
}

const fieldName = /^\D{1,40}$/;
/** If more keys look like fields, most of them are data, and the history lists only the shortest. */
const maxFields = 32;

/** A key that only some replicas have is left out, because it may be the very damage, which a fix takes away. */
function fieldsIn(sets: Round["sets"]): readonly string[] {
  const fields = sets.flatMap((set) =>
    keysOf(set).filter((key) => fieldName.test(key) && set.every(({ data }) => key in data)),
  );
  return [...new Set(fields)].toSorted((left, right) => left.length - right.length).slice(0, maxFields);
}

/** Equal for two replicas that must hold the same data. */
export const setIdOf = ({ group, shard = null, position = null }: Replica): string =>
  canonical([group, shard, position]);

/** Asks all members of all groups for their digests at once, apart from those whose digests are `kept`. */
async function readRound(
  { cluster, system }: ComparedRun,
  options: ComparisonOptions,
  kept: readonly Replica[],
  stop: AbortSignal,
): Promise<Round> {
  const { groups, needsPositions = false, beforeRestart = [] } = options;
  const intact = [...kept];
  const damaged: Replica[] = [];
  const leftOut: string[] = [];

  const readReplica = async (node: NodeName, group: number): Promise<void> => {
    if (kept.some((replica) => replica.node === node && replica.group === group)) return;

    const isDamaged = options.damaged?.includes(node) === true;
    try {
      const ask = (signal: AbortSignal) => askDigest(cluster, system, { node, group, signal });
      const digest = await withLimit(stop, digestTimeoutMs, ask);
      if (digest === null || (needsPositions && digest.position == null)) return;
      (isDamaged ? damaged : intact).push({ ...digest, node, group });
    } catch (error) {
      if (!isDamaged) leftOut.push(`${node} gave no digest${ofGroup(group, options)}: ${messageOf(error)}`);
    }
  };
  await Promise.all(groups.flatMap(({ group, members }) => members.map((node) => readReplica(node, group))));
  intact.sort((a, b) => a.node.localeCompare(b.node));
  const silentCount = leftOut.length;

  const sets: (readonly Replica[])[] = [];
  for (const ofShard of Map.groupBy(intact, ({ group, shard }) => canonical([group, shard ?? null])).values()) {
    // Only the replicas at the most common position are compared. Two replicas that lag by the same amount are not
    // compared with each other, because they may be in the middle of a catch-up.
    const byPosition = [...Map.groupBy(ofShard, setIdOf).values()];
    const [commonest = [], ...others] = byPosition.toSorted((a, b) => b.length - a.length);
    const [first] = commonest;
    if (first === undefined) continue;

    for (const { node, group, position } of others.flat()) {
      leftOut.push(
        `${node} was at position ${position}${ofGroup(group, options)}, and ${first.node} at ${first.position}`,
      );
    }
    const earlier = beforeRestart.filter((replica) => setIdOf(replica) === setIdOf(first));
    sets.push([...commonest, ...earlier.map((replica) => ({ ...replica, isBeforeRestart: true as const }))]);
  }

  const peersOf = (replica: Replica) => sets.flat().filter((peer) => setIdOf(peer) === setIdOf(replica));
  const setsWithDamaged = damaged.map((replica) => [...peersOf(replica), replica]);
  return { intact, sets: sets.filter((set) => set.length > 1), leftOut, silentCount, setsWithDamaged };
}

/** The words by which a message names a group. A system with one group needs none. */
const ofGroup = (group: number, { groups }: ComparisonOptions): string =>
  groups.length > 1 ? ` of group ${group}` : "";

const keysOf = (set: readonly Replica[]): string[] => [...new Set(set.flatMap(({ data }) => Object.keys(data)))];

function differencesIn(
  sets: Round["sets"],
  options: ComparisonOptions,
  recoveryBoundMs: number,
): readonly Difference[] {
  return sets.map((set) => differenceIn(set, options, recoveryBoundMs)).filter((difference) => difference !== null);
}

/** Returns null if the replicas are equal. */
function differenceIn(set: readonly Replica[], options: ComparisonOptions, recoveryBoundMs: number): Difference | null {
  const [first] = set;
  // Nearly all sets are equal, and comparing whole digests shows that far sooner than comparing each key.
  if (first === undefined || Map.groupBy(set, ({ data }) => canonical(data)).size === 1) return null;

  const replicasByValue = (key: string) => Map.groupBy(set, ({ data }) => canonical([key in data, data[key] ?? null]));
  const differingKeys = keysOf(set).filter((key) => replicasByValue(key).size > 1);
  const [firstKey] = differingKeys.toSorted(new Intl.Collator("en", { numeric: true }).compare);
  if (firstKey === undefined) return null;

  const holdings = [...replicasByValue(firstKey).values()].map((replicas) => {
    const value = replicas[0]?.data[firstKey];
    return `${value === undefined ? "absent" : show(value)} ${describeHolders(replicas)}`;
  });
  const summary = `\`${firstKey}\`${ofGroup(first.group, options)} is ${holdings.join(", but ")}`;

  const position = first.position ?? null;
  const mustLastMs = position === null ? recoveryBoundMs : (options.confirmMs ?? defaultConfirmMs);
  const atPosition = position === null ? "" : ` at position ${position}`;
  const message = `Replicas differ in ${plural(differingKeys.length, "key")}${atPosition}, and still did after ${mustLastMs / 1000} s without faults and load: ${summary}.`;
  return { summary, keys: differingKeys, position, mustLastMs, message };
}

/** For example "on n1 and n3", or "on n1 and before the restart on n1 and n2". */
function describeHolders(replicas: readonly Replica[]): string {
  const byTime = Map.groupBy(replicas, ({ isBeforeRestart }) => (isBeforeRestart ? "before the restart on" : "on"));
  return [...byTime].map(([when, holders]) => `${when} ${holders.map(({ node }) => node).join(" and ")}`).join(" and ");
}
