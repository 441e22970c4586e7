// Checks agreement, the safety property of consensus: replicas of a group that have decided the same number of entries
// have decided the same entries. Nodes report a hash of their log up to an index, in their status and in their final
// logs. Two different hashes for one index prove that replicas have diverged, even if no client has noticed yet.
import { plural } from "../../common/index.js";
import { seconds } from "../explain/moments.js";
import type { NodeDecisions, StatusSample } from "../common/judge-input.js";
import { resultOf, systemViolation, type CheckerResult, type Violation } from "../common/verdict.js";

/** One report of a log's hash. */
interface Observation {
  readonly node: string;
  readonly hash: string;
  /** When the status was sampled. Null for a hash from a node's log. */
  readonly timeNs: number | null;
}

/** Two different hashes for the same index. */
interface Divergence {
  readonly index: number;
  readonly first: Observation;
  readonly second: Observation;
}

/** Checks that equal indices have equal hashes in logs and statuses. One violation per group. */
export function checkAgreement(decisions: readonly NodeDecisions[], statuses: readonly StatusSample[]): CheckerResult {
  const agreement = new Agreement();
  for (const status of statuses) agreement.addStatus(status);
  for (const log of decisions) agreement.addLog(log);
  return agreement.result();
}

/**
 * The incremental form of `checkAgreement`. A run passes each status to it at once, so that the run can end as soon as
 * replicas diverge.
 */
export class Agreement {
  /** By group and then by index, the first hash that was reported. */
  readonly #observations = new Map<number, Map<number, Observation>>();
  /** By group, the divergence with the lowest index. */
  readonly #divergences = new Map<number, Divergence>();
  /** How many hashes were compared with that of another node. */
  #compared = 0;

  addStatus({ timeNs, node, groups }: StatusSample): void {
    for (const { group, decidedIndex, logHash: hash = "" } of groups)
      if (decidedIndex !== undefined && hash !== "") this.#compare(group, decidedIndex, { node, hash, timeNs });
  }

  addLog({ node, group, decisions }: NodeDecisions): void {
    for (const { index, hash } of decisions) this.#compare(group, index, { node, hash, timeNs: null });
  }

  result(): CheckerResult {
    const violations = [...this.#divergences].map(([group, divergence]) => divergenceViolation(group, divergence));
    return resultOf("agreement", violations, { compared: this.#compared });
  }

  #compare(group: number, index: number, observation: Observation): void {
    const byIndex = this.#observations.getOrInsertComputed(group, () => new Map<number, Observation>());
    const first = byIndex.getOrInsert(index, observation);
    if (first.node !== observation.node) this.#compared += 1;
    if (first.hash === observation.hash) return;

    const known = this.#divergences.get(group);
    if (known === undefined || index < known.index) this.#divergences.set(group, { index, first, second: observation });
  }
}

function divergenceViolation(group: number, { index, first, second }: Divergence): Violation {
  const timesNs = [first.timeNs, second.timeNs].filter((timeNs) => timeNs !== null);
  const timeNs = timesNs.length === 0 ? null : Math.max(...timesNs);
  const seenAt = timeNs === null ? "" : ` (seen at ${seconds(timeNs)})`;
  const subject =
    first.node === second.node
      ? `node ${first.node} itself gave two`
      : `nodes ${first.node} and ${second.node} have different`;

  const message = `In group ${group}, ${subject} logs of the first ${plural(index, "decision")}: ${first.hash} and ${second.hash}${seenAt}.`;
  return systemViolation("replica divergence", "agreement", "log", timeNs, message);
}
