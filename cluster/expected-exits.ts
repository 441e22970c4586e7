// Sorts the ends of nodes into crashes and expected exits. A fault that gives a node a reason to end, such as an
// injected disk error or its removal from the group, registers an `ExitRule` here. Each event of the cluster passes
// through `judge`, which gathers the rules and other evidence, and lets `judgeEnd` (crashes.ts) decide.
import type { ClusterEvent } from "./cluster.js";
import { judgeEnd, type Evidence, type NodeEnd, type UnknownEnd } from "./crashes.js";
import type { NodeName } from "./names.js";

/** Why a node may end. If several rules allow an end, the first cause in this list reports it. */
const causes = ["interceptor", "membership", "damaged-disk", "finished-job"] as const;

export interface ExitRule {
  /** A node has one rule for each cause, so a new one replaces the old one. */
  readonly cause: (typeof causes)[number];
  /** The rule has expired once this is true. Default: it lasts for the whole run. */
  readonly until?: () => boolean;
  /** Whether the rule covers this end. Default: it covers all. */
  readonly allows?: (end: NodeEnd) => boolean;
  /** Called once for each end that this rule covers. The returned events follow an exit, or replace a panic. */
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
  readonly #sources: ((node: NodeName) => Evidence)[] = [];
  readonly #startCounts = new Map<NodeName, number>();
  /**
   * The evidence that holds for all nodes. Any later end may follow from the first failure of the test or the machine.
   */
  readonly #evidenceOfRun: { failure?: UnknownEnd; wereErrorsInjected?: boolean } = {};

  expectExit(node: NodeName, rule: ExitRule): void {
    this.#evidenceOfRun.wereErrorsInjected ||= rule.cause === "interceptor" || rule.cause === "damaged-disk";
    this.#rules.set(node, { ...this.#rules.get(node), [rule.cause]: rule });
  }

  /** Returns an `until` that makes a rule expire when the node starts again. */
  untilRestart(node: NodeName): () => boolean {
    const starts = this.#startCounts.get(node);
    return () => this.#startCounts.get(node) !== starts;
  }

  readonly isFinishedJob = (node: NodeName): boolean => this.#rules.get(node)?.["finished-job"] !== undefined;

  /**
   * `source` is asked at each end that Minos did not ask for. A field of a later source replaces that of an earlier
   * one.
   */
  addEvidence(source: (node: NodeName) => Evidence): void {
    this.#sources.push(source);
  }

  #rulesInForce(node: NodeName): readonly ExitRule[] {
    return causes.flatMap((cause) => this.#rules.get(node)?.[cause] ?? []).filter((rule) => rule.until?.() !== true);
  }

  /**
   * Takes an observed event, and returns the events to report in its place. An exit or a panic among them is a crash,
   * unless it is marked as `expected` or `unknown`.
   */
  judge(event: ClusterEvent): readonly ClusterEvent[] {
    if (event.type === "started") this.#startCounts.set(event.node, (this.#startCounts.get(event.node) ?? 0) + 1);
    if (
      event.type === "proxy-died" ||
      (event.type === "error" && event.endsRun === true && event.cause === undefined)
    ) {
      const [firstLine] = event.detail.split("\n");
      this.#evidenceOfRun.failure ??= { cause: "test-failed", why: `the test itself had failed: ${firstLine}` };
    }

    if (event.type === "server-replaced" && this.#rulesInForce(event.node).length > 0) return [];
    if (event.type === "assertion" && event.state === "failed") {
      // Many assertions forbid the very errors that Minos injects, so a failure is judged as a panic is.
      const panic = { type: "panic", node: event.node, line: `failed assertion ${event.line}` } as const;
      const reasons = this.judge(panic);
      return reasons.includes(panic) ? [event] : [{ ...event, state: "excused" }, ...reasons];
    }

    const isUnrequestedEnd = event.type === "panic" || (event.type === "exited" && !event.expected);
    return isUnrequestedEnd ? this.#judgeUnrequestedEnd(event) : [event];
  }

  #judgeUnrequestedEnd(event: NodeEnd): readonly ClusterEvent[] {
    const { node } = event;
    const rule = this.#rulesInForce(node).find((candidate) => candidate.allows?.(event) !== false);
    const evidence: Evidence = { ...this.#evidenceOfRun, hasReason: rule !== undefined };
    for (const source of this.#sources) Object.assign(evidence, source(node));

    const judged = judgeEnd(event, evidence);
    if (judged.is === "violation") return [event];
    const restarts = judged.restarts && { restarts: judged.restarts };
    if (judged.is === "unknown") {
      const { cause, why } = judged.unknown;
      if (isMachineFailure(judged.unknown))
        this.#evidenceOfRun.failure ??= { cause, why: `${node} had ended before: ${why}` };
      return [{ ...event, ...restarts, unknown: judged.unknown }];
    }

    if (event.type === "panic") {
      const report = rule === undefined ? panicAsNotice("by design") : rule.report;
      return report?.(event) ?? [];
    }

    // Healing a fault may start a finished job again, and the job may rightly fail when it runs a second time.
    if (judged.as === "job" && !restarts) this.expectExit(node, { cause: "finished-job" });
    const reports: Record<typeof judged.as, readonly ClusterEvent[]> = {
      reason: rule?.report?.(event) ?? [],
      design: [{ type: "notice", detail: `${node} ended with code ${event.code}, as its declared design allows` }],
      job: [{ type: "output", line: `${node} is a job and has finished, so list it in x-minos.exclude` }],
    };
    return [{ ...event, ...restarts, expected: true }, ...reports[judged.as]];
  }
}

/** Whether the machine or the test has failed, so that the rest of the run would say nothing about the system. */
export const isMachineFailure = ({ cause }: UnknownEnd): boolean =>
  cause !== "may-exit-by-design" && cause !== "may-be-a-job";
