// Gives lagging replicas time to catch up at the end of a run, before they are judged.
import type { GroupLayout, GroupStatus, NodeName } from "../cluster/index.js";

export interface CatchUpOptions {
  readonly groups: readonly GroupLayout[];
  /** The node's current status in the group; null if it does not answer. */
  readonly statusOf: (node: NodeName, group: number) => Pick<GroupStatus, "decidedIndex"> | null;
  /** Time limit, counted from the call. */
  readonly boundMs: number;
  readonly nowMs: () => number;
  readonly pause: () => Promise<void>;
  readonly signal?: AbortSignal;
}

/** Waits until all replicas have what their group has decided by now. False on time-out. */
export async function waitForCatchUp(options: CatchUpOptions): Promise<boolean> {
  const { groups, statusOf, boundMs, nowMs, pause, signal } = options;
  // Skip nodes that report no index, but wait for nodes that do not answer.
  const decided = (node: NodeName, group: number): number | null => {
    const status = statusOf(node, group);
    return status === null ? 0 : (status.decidedIndex ?? null);
  };
  const required = groups.flatMap(({ group, members }) => {
    const target = members.reduce((max, node) => Math.max(max, decided(node, group) ?? 0), 0);
    return members.map((node) => ({ node, group, target }));
  });
  const isBehind = ({ node, group, target }: (typeof required)[number]): boolean =>
    (decided(node, group) ?? target) < target;
  // The judge compares samples, so the last one has to come from after the bound.
  const deadline = nowMs() + boundMs + sampleAllowanceMs;
  while (required.some(isBehind)) {
    if (nowMs() >= deadline || signal?.aborted === true) return false;
    await pause();
  }
  return true;
}

const sampleAllowanceMs = 1_000;
