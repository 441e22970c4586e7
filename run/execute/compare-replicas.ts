// Compares the digests of the replicas after the final reads. Only a difference that stays is a violation, because
// an indeterminate write may still land, and few systems read their data and their position together.
import {
  canonical,
  endsUnsettled,
  groupBy,
  resultOf,
  show,
  systemViolation,
  type Checker,
} from "../../checker/index.js";
import { withLimit, messageOf, plural } from "../../common/index.js";
import { askDigest, type Digest, type GroupLayout, type NodeName, type Runtime } from "../../cluster/index.js";
import { masked, type History } from "../../history/index.js";
import type { HealReport } from "../../nemesis/index.js";
import type { Recording } from "./recording.js";
import type { PreparedTest } from "../prepare/test.js";

export interface ComparisonInput extends Pick<PreparedTest, "plan" | "system"> {
  readonly cluster: Parameters<typeof askDigest>[0];
  readonly runtime: Pick<Runtime, "nowMs" | "delay" | "inside">;
  readonly recording: Pick<Recording, "record" | "stop">;
  readonly history: History;
  /** Without the nodes that rightly refuse to serve. */
  readonly groups: readonly GroupLayout[];
  readonly heal: HealReport | null;
}

type Replica = Digest & { readonly node: NodeName; readonly group: number };

/** The limit of one digest, and of the wait for replicas that lag or do not answer. */
const patienceMs = 10_000;
/** A difference at one position must stay this long. */
const confirmMs = 5_000;
const retryMs = 250;

/** Notes in the history which nodes it has compared, and why not the others. Returns a checker if replicas differ. */
export async function compareReplicas(input: ComparisonInput): Promise<Checker | undefined> {
  const { plan, system, runtime, recording, history, heal } = input;
  const { signal } = recording.stop;
  // Otherwise a node may still be cut off or outside of its group, or hold a write that waits for its majority.
  const isWhole = heal?.healed === true && heal.stillOn === undefined && !endsUnsettled(history);
  const mustConverge = system.guaranteesRecovery !== false && plan.convergence !== "off";
  if (!isWhole || !mustConverge || runtime.inside !== undefined || signal.aborted) return undefined;
  const beganMs = runtime.nowMs();
  const firstSeenMs = new Map<string, number>();
  for (; ; await runtime.delay(retryMs, signal)) {
    const askedMs = runtime.nowMs();
    const { sets, missed, ofDamaged } = await readReplicas(input, signal);
    if (signal.aborted) return undefined;
    const differences = sets.flatMap((set) => differenceIn(set, plan.recovery_bound_ms) ?? []);
    for (const { what } of differences) if (!firstSeenMs.has(what)) firstSeenMs.set(what, runtime.nowMs());
    const lasting = differences.filter(({ what, forMs }) => askedMs - (firstSeenMs.get(what) ?? askedMs) >= forMs);
    const open = lasting.length > 0 ? [] : [...missed, ...differences.map(({ what }) => `${what}, but not for long`)];
    const limitMs = patienceMs + (firstSeenMs.size === 0 ? 0 : 2 * plan.recovery_bound_ms);
    if (open.length > 0 && askedMs - beganMs < limitMs) continue;
    // Digests that are all empty would agree whatever the nodes hold.
    const compared = sets.filter((set) => keysOf(set).length > 0).flatMap((set) => set.map(({ node }) => node));
    if (compared.length < sets.flat().length) open.push("the digests are empty");
    const incomplete = open.length > 0 ? open.join("; ") : undefined;
    if (compared.length + open.length > 0)
      recording.record({ type: "runner", what: "replicas-compared", detail: { nodes: compared, incomplete } });
    const violations = lasting.map(({ message }) =>
      systemViolation("replica divergence", "digests", "data", history.endNs, message),
    );
    // Without a position, a replica that a busy machine has slowed down looks like one that differs.
    const bound = lasting.every(({ position }) => position === null) && ({ isBoundByTime: true } as const);
    // A node may hold corrupt data as long as it serves none, and the final reads have asked for that.
    const warnings = ofDamaged
      .flatMap((set) => differenceIn(set, 0) ?? [])
      .map(({ what }) => `a node runs on damaged files, and its data differs: ${what}`);
    const check = () => ({ ...resultOf("digests", violations), ...bound, warnings });
    return lasting.length + warnings.length === 0 ? undefined : { name: "digests", check };
  }
}

/** The sets of replicas that must be equal now, why each other one is in none, and each damaged one beside its set. */
async function readReplicas({ cluster, system, groups, heal }: ComparisonInput, stop: AbortSignal) {
  const replicas: Replica[] = [];
  const damaged: Replica[] = [];
  const missed: string[] = [];
  const asked = groups.flatMap(({ group, members }) =>
    members.map(async (node) => {
      if (members.length < 2) return;
      const isDamaged = heal?.corrupt?.includes(node) === true;
      await withLimit(stop, patienceMs, (signal) => askDigest(cluster, system, { node, group, signal }))
        .then((digest) => digest !== null && (isDamaged ? damaged : replicas).push({ ...digest, node, group }))
        .catch((error: unknown) => isDamaged || missed.push(`${node} gave no digest: ${masked(messageOf(error))}`));
    }),
  );
  await Promise.all(asked);
  replicas.sort((one, other) => one.node.localeCompare(other.node));
  const sets = [...groupBy(replicas, ({ group, shard }) => canonical([group, shard ?? null])).values()].map((all) => {
    // Two that both lag may be in the middle of a catch-up, so only the commonest position counts.
    const byPosition = [...groupBy(all, ({ position }) => position ?? null).values()];
    const [most = [], ...others] = byPosition.toSorted((one, other) => other.length - one.length);
    for (const { node, position } of others.flat())
      missed.push(`${node} was at position ${position}, and ${most[0]?.node} at ${most[0]?.position}`);
    return most;
  });
  const placeOf = ({ group, shard = null, position = null }: Replica): string => canonical([group, shard, position]);
  const ofDamaged = damaged.map((one) => [...sets.flat().filter((other) => placeOf(other) === placeOf(one)), one]);
  return { sets: sets.filter((set) => set.length > 1), missed, ofDamaged };
}

const keysOf = (set: readonly Replica[]): string[] => [...new Set(set.flatMap(({ data }) => Object.keys(data)))];

/** Who holds what under the first key that differs, and how long that must stay. Null if the replicas are equal. */
function differenceIn(set: readonly Replica[], boundMs: number) {
  const holders = (key: string) => groupBy(set, ({ data }) => canonical([key in data, data[key] ?? null]));
  const keys = keysOf(set).filter((key) => holders(key).size > 1);
  const [key] = keys.toSorted(new Intl.Collator("en", { numeric: true }).compare);
  if (key === undefined) return null;
  const held = [...holders(key).values()].map((same) => {
    const value = same[0]?.data[key];
    return `${value === undefined ? "absent" : show(value)} on ${same.map(({ node }) => node).join(" and ")}`;
  });
  const what = `\`${key}\` is ${held.join(", but ")}`;
  const position = set[0]?.position ?? null;
  const [forMs, at] = position === null ? [boundMs, ""] : [confirmMs, ` at position ${position}`];
  const message = `Replicas differ in ${plural(keys.length, "key")}${at}, and still did after ${forMs / 1000} s without faults and load: ${what}.`;
  return { what, position, forMs, message };
}
