// Fetches what each node's log has decided, for the check that replicas agree.
import type { NodeDecisions } from "../../../checker/index.js";
import type { Address, Cluster, Decision, GroupLayout, SystemUnderTest } from "../../../cluster/index.js";

const pageTimeoutMs = 5000;
/** Limits an endless log. */
const maxPages = 10_000;

/** Fetches all decided logs. A node that does not answer is reported and skipped. */
export async function collectDecisions(
  system: SystemUnderTest,
  cluster: Cluster,
  groups: readonly GroupLayout[],
  note: (text: string) => void,
): Promise<readonly NodeDecisions[]> {
  const collected: NodeDecisions[] = [];
  if (system.decisions === undefined) return collected;
  for (const { group, members } of groups) {
    for (const node of members) {
      try {
        collected.push({ node, group, decisions: await allDecisions(system, cluster.adminAddress(node), group) });
      } catch (error) {
        note(`${node} did not give its decided log: ${String(error)}`);
      }
    }
  }
  return collected;
}

/** A node gives its decided log in pages; an empty one is the end. */
async function allDecisions(system: SystemUnderTest, admin: Address, group: number): Promise<readonly Decision[]> {
  const decisions: Decision[] = [];
  for (let page = 0; page < maxPages; page++) {
    const signal = AbortSignal.timeout(pageTimeoutMs);
    const more = (await system.decisions?.(admin, group, decisions.length, signal)) ?? [];
    if (more.length === 0) return decisions;
    decisions.push(...more);
  }
  // A truncated log would look like lost writes.
  throw new Error(`it has more than ${decisions.length} decisions`);
}
