// Agreement: replicas of a group that decided the same number of entries decided the same entries.
import { getOrCreate } from "../common/values.js";
import { seconds } from "../explain/moments.js";
import type { NodeDecisions, StatusSample } from "../common/judge-input.js";
import { resultOf, systemViolation, type CheckerResult } from "../common/verdict.js";

interface Observation {
  readonly node: string;
  readonly hash: string;
  readonly timeNs: number | null;
}

/** Checks that equal indices have equal hashes in logs and statuses. One violation per group. */
export function checkAgreement(decisions: readonly NodeDecisions[], statuses: readonly StatusSample[]): CheckerResult {
  const agreement = new Agreement();
  for (const status of statuses) agreement.addStatus(status);
  for (const log of decisions) agreement.addLog(log);
  return agreement.result();
}

/** The same check, one status at a time, so that a run can end when replicas diverge. */
export class Agreement {
  readonly #groups = new Map<number, Map<number, Observation>>();
  /** By group: the lowest index with two hashes. */
  readonly #first = new Map<number, Readonly<{ index: number; one: Observation; other: Observation }>>();
  #compared = 0;

  addStatus({ timeNs, node, groups }: StatusSample): void {
    for (const { group, decidedIndex, logHash: hash = "" } of groups)
      if (decidedIndex !== undefined && hash !== "") this.#compare(group, decidedIndex, { node, hash, timeNs });
  }

  addLog({ node, group, decisions }: NodeDecisions): void {
    for (const { index, hash } of decisions) this.#compare(group, index, { node, hash, timeNs: null });
  }

  result(): CheckerResult {
    const violations = [...this.#first].map(([group, { index, one, other }]) => {
      const when = [one.timeNs, other.timeNs].filter((time) => time !== null);
      const timeNs = when.length === 0 ? null : Math.max(...when);
      const at = timeNs === null ? "" : ` (seen at ${seconds(timeNs)})`;
      const who =
        one.node === other.node
          ? `node ${one.node} itself gave two`
          : `nodes ${one.node} and ${other.node} have different`;
      const message = `In group ${group}, ${who} logs of the first ${index} decisions: ${one.hash} and ${other.hash}${at}.`;
      return systemViolation("replica divergence", "agreement", "log", timeNs, message);
    });
    return resultOf("agreement", violations, { compared: this.#compared });
  }

  #compare(group: number, index: number, seen: Observation): void {
    const known = getOrCreate(this.#groups, group, () => new Map<number, Observation>());
    const other = getOrCreate(known, index, () => seen);
    if (other.node !== seen.node) this.#compared += 1;
    const worst = this.#first.get(group);
    if (other.hash !== seen.hash && (worst === undefined || index < worst.index))
      this.#first.set(group, { index, one: other, other: seen });
  }
}
