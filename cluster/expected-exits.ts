// Decides which ends of nodes are crashes. Whatever gives a node a reason to end enters a rule here.
import type { ClusterEvent } from "./cluster.js";
import type { NodeName } from "./names.js";

/** An exit, or a line in a node's log that means a panic. */
export type NodeEnd = Extract<ClusterEvent, { readonly type: "exited" | "panic" }>;

/** Why a node may end. If several rules allow an end, the first cause in this list reports it. */
const causes = ["interceptor", "design", "membership", "damaged-disk", "full-results-disk"] as const;

export interface ExitRule {
  /** A node has one rule for each cause, so a new one replaces the old one. */
  readonly cause: (typeof causes)[number];
  /** The rule has expired once this is true. Default: it lasts for the whole run. */
  readonly until?: () => boolean;
  /** Which ends it covers. Default: all. */
  readonly allows?: (end: NodeEnd) => boolean;
  /** Is called once for each end that this rule decides. Its events follow an exit, and replace a panic. */
  readonly report?: (end: NodeEnd) => readonly ClusterEvent[];
}

/** A `report` that keeps the line of a panic as a notice. `circumstance` follows the node's name. */
export const panicAsNotice =
  (circumstance: string) =>
  (end: NodeEnd): readonly ClusterEvent[] =>
    end.type === "panic" ? [{ type: "notice", detail: `${end.node} ${circumstance}: ${end.line}` }] : [];

/** The register of expected exits of one cluster. */
export class ExpectedExits {
  readonly #rules = new Map<NodeName, Partial<Record<ExitRule["cause"], ExitRule>>>();

  expectExit(node: NodeName, rule: ExitRule): void {
    this.#rules.set(node, { ...this.#rules.get(node), [rule.cause]: rule });
  }

  /**
   * Returns the events to report for one that was observed. An end is a crash unless Minos asked for it or a
   * rule allows it. So each panic that is left is a crash, and so is each exit that is not `expected`.
   */
  judge(event: ClusterEvent): readonly ClusterEvent[] {
    if (event.type !== "panic" && (event.type !== "exited" || event.expected)) return [event];
    for (const cause of causes) {
      const rule: ExitRule | undefined = this.#rules.get(event.node)?.[cause];
      if (rule === undefined || rule.until?.() === true || rule.allows?.(event) === false) continue;
      const reported = rule.report?.(event) ?? [];
      return event.type === "exited" ? [{ ...event, expected: true }, ...reported] : reported;
    }
    return [event];
  }
}
