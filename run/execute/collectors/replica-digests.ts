// Compares the replicas after the final reads, by the digest that each node gives of its data. ../replica-comparison.ts
// says when a difference is a violation.
import { endsUnsettled, resultOf, unknownReason, type Checker } from "../../../checker/index.js";
import type { Runtime } from "../../../cluster/index.js";
import type { Recording } from "../recording.js";
import {
  compareReplicas,
  digestCheckerName,
  mustConverge,
  violationOfDifference,
  type ComparedRun,
  type Comparison,
} from "../replica-comparison.js";
import type { Observer, RunContext, EndOfLoad } from "../observer.js";
import { standingOf, unevenShardsOf } from "../between-trials/stuck-replicas.js";

export function collectReplicaDigests({ test, cluster, runtime, recording }: RunContext): Observer {
  const { plan, system } = test;
  let checker: Checker | undefined;
  return {
    async afterFinalReads(end) {
      checker = await compareAtEnd({ plan, system, cluster, runtime, recording, ...end });
    },
    get checker() {
      return checker;
    },
  };
}

export interface ComparisonInput extends ComparedRun, EndOfLoad {
  readonly runtime: Pick<Runtime, "nowMs" | "delay" | "inside">;
  readonly recording: Pick<Recording, "record" | "stop">;
}

/** How long the run waits for replicas that lag or do not answer. */
const patienceMs = 10_000;
/** Replicas at different positions are watched for at least this much longer, because heartbeats may keep all moving. */
const minFurtherMs = 2_000;

/** Records in the history which nodes were compared, and why not the others. Returns a checker if replicas differ. */
export async function compareAtEnd(input: ComparisonInput): Promise<Checker | undefined> {
  const { plan, runtime, recording, history, heal } = input;
  const { signal } = recording.stop;
  // Replicas are compared only if the system has recovered. Otherwise a node may still be cut off or outside of its
  // group, or hold a write that waits for its majority.
  const hasRecovered = heal?.healed === true && heal.stillOn === undefined && !endsUnsettled(history);
  if (!hasRecovered || !mustConverge(input) || runtime.inside !== undefined || signal.aborted) return undefined;

  const groups = input.groups.filter(({ members }) => members.length > 1);
  const options = { groups, damaged: heal.corrupt, patienceMs, extensionMs: 2 * plan.recovery_bound_ms };
  const unevenIn = (found: Comparison | null): readonly string[] =>
    found === null || found.differences.length > 0 ? [] : unevenShardsOf(found.replicas).flat().map(standingOf);

  let comparison = await compareReplicas(input, options, signal);
  const earlierStandings = unevenIn(comparison);
  const furtherMs = Math.max(minFurtherMs, plan.recovery_bound_ms - patienceMs);
  if (earlierStandings.length > 0)
    comparison = await compareReplicas(input, { ...options, patienceMs: furtherMs }, signal);
  if (comparison === null) return undefined;

  const { differences, warnings, coverage } = comparison;
  if (coverage !== null) recording.record({ type: "runner", what: "replicas-compared", detail: coverage });

  // Without a load, nothing shows that a replica would stay behind for ever, so this is only a suspicion.
  const message = `the replicas did not come to one position after the load had ended: ${coverage?.incomplete}`;
  const standsStill = unevenIn(comparison).some((standing) => earlierStandings.includes(standing));
  const unknown = standsStill ? [unknownReason("not-settled", message)] : [];
  if (differences.length + warnings.length + unknown.length === 0) return undefined;

  const violations = differences.map((difference) => violationOfDifference(difference, history.endNs));
  // Without a position, a replica that a busy machine has slowed down looks like one that differs. So such a result is
  // marked as depending on time.
  const timing = differences.every(({ position }) => position === null)
    ? ({ isBoundByTime: true, restsOnRecoveryBound: true } as const)
    : {};
  const name = digestCheckerName;
  return { name, check: () => ({ ...resultOf(name, violations, undefined, unknown), ...timing, warnings }) };
}
