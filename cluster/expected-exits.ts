// Sorts the ends of nodes, that is, their exits and the panics in their logs, into crashes and expected ends. A fault
// that gives a node a reason to end, such as an injected disk error or its removal from the group, registers an
// `ExitRule` here. Each event of the cluster passes through `judge`, which gathers the rules and other evidence, and
// lets `judgeEnd` (crashes.ts) decide.
import type { ClusterEvent } from "./cluster.js";
import { judgeEnd, type Evidence, type NodeEnd, type UnknownEnd } from "./crashes.js";
import { FaultTimes } from "./fault-times.js";
import type { NodeName } from "./names.js";

/**
 * The reasons for which a node may end: the interceptor (real/interceptor/contract.ts) has made one of its system calls
 * fail, the node leaves or joins its group, its disk is damaged, it is cut off from Kubernetes, or it is a job, a
 * service that does one task and exits. If several rules allow an end, the rule whose cause comes first in this list
 * reports it.
 */
const causes = ["interceptor", "membership", "damaged-disk", "cut-off", "finished-job"] as const;

export interface ExitRule {
  /** A node has one rule for each cause, so a new one replaces the old one. */
  readonly cause: (typeof causes)[number];
  /** The rule has expired once this is true. Default: it lasts for the whole run. */
  readonly until?: () => boolean;
  /** Whether the rule covers this end. Default: it covers all. */
  readonly allows?: (end: NodeEnd) => boolean;
  /**
   * Called once for each end that this rule covers. For an exit, the returned events are reported after it. For a
   * panic, they are reported in its place.
   */
  readonly report?: (end: NodeEnd) => readonly ClusterEvent[];
}

/**
 * Creates an `ExitRule.report` that turns a panic into the notice "NODE CIRCUMSTANCE: LINE", such as
 * "n2 on its damaged disk: panic: bad checksum". It reports nothing for an exit.
 */
export const panicAsNotice =
  (circumstance: string) =>
  (end: NodeEnd): readonly ClusterEvent[] =>
    end.type === "panic" ? [{ type: "notice", detail: `${end.node} ${circumstance}: ${end.line}` }] : [];

/** The register of expected exits of one cluster. */
export class ExpectedExits {
  /** The run reports its faults here, so that their time does not count as a part of any process's life. */
  readonly faultTimes = new FaultTimes();
  readonly #rules = new Map<NodeName, Partial<Record<ExitRule["cause"], ExitRule>>>();
  /** The functions that `addEvidence` has registered. */
  readonly #evidenceSources: ((node: NodeName) => Evidence)[] = [];
  /** How often each node has been started. */
  readonly #startCounts = new Map<NodeName, number>();
  /**
   * The evidence that holds for all nodes. `failure` is the first failure of the test or the machine. It is kept for
   * the rest of the run, because any later end of a node may be its consequence.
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

  /** Whether the node is a job that has done its task and exited, and so is not expected to run. */
  readonly isFinishedJob = (node: NodeName): boolean => this.#rules.get(node)?.["finished-job"] !== undefined;

  /**
   * Registers a source of evidence, which is asked about each end that Minos did not request. If two sources give the
   * same field, the one that was registered later wins.
   */
  addEvidence(source: (node: NodeName) => Evidence): void {
    this.#evidenceSources.push(source);
  }

  /** What is known about the circumstances of a node that has just ended. */
  evidenceOf(node: NodeName): Evidence {
    const evidence: Evidence = { ...this.#evidenceOfRun };
    for (const source of this.#evidenceSources) Object.assign(evidence, source(node));
    return evidence;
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

    // A log that was cut may lack the line that excuses a later exit.
    const hasTestFailed = event.type === "error" && event.endsRun === true && event.cause !== "client";
    if (event.type === "proxy-died" || hasTestFailed) {
      const [firstLine] = event.detail.split("\n");
      this.#evidenceOfRun.failure ??= { cause: "test-failed", why: `the test itself had failed: ${firstLine}` };
    }

    // `server-replaced` means that a supervisor inside the node has restarted a server process, which normally shows a
    // crash. But if the whole node may end now, that process may end too, so the event is dropped.
    const isEndOfProcess = event.type === "server-replaced" || event.type === "process-failed";
    if (isEndOfProcess && this.#rulesInForce(event.node).length > 0) return [];

    // A node that may end now may also panic and stop serving, so a caught panic is then only noted.
    if (event.type === "caught-panic" && this.#rulesInForce(event.node).length > 0)
      return [{ type: "notice", detail: `${event.node} had a reason to log: ${event.line}` }];

    if (event.type === "assertion" && event.state === "failed") {
      // Many assertions forbid the very errors that Minos injects. So a failed assertion counts only if a panic at this
      // moment would count as a crash, in which case `judge` returns that panic unchanged.
      const panic = { type: "panic", node: event.node, line: `failed assertion ${event.line}` } as const;
      const reported = this.judge(panic);
      return reported.includes(panic) ? [event] : [{ ...event, state: "excused" }, ...reported];
    }

    const isUnrequestedEnd = event.type === "panic" || (event.type === "exited" && !event.expected);
    return isUnrequestedEnd ? this.#judgeUnrequestedEnd(event) : [event];
  }

  #judgeUnrequestedEnd(event: NodeEnd): readonly ClusterEvent[] {
    const { node } = event;
    const rule = this.#rulesInForce(node).find((candidate) => candidate.allows?.(event) !== false);
    const evidence: Evidence = { hasReason: rule !== undefined, ...this.evidenceOf(node) };

    const judged = judgeEnd(event, evidence);
    if (judged.is === "violation") return [event];

    const restarts = judged.restarts && { restarts: judged.restarts };
    if (judged.is === "unknown") {
      const { cause, why } = judged.unknown;
      if (spoilsRun(judged.unknown)) this.#evidenceOfRun.failure ??= { cause, why: `${node} had ended before: ${why}` };
      return [{ ...event, ...restarts, unknown: judged.unknown }];
    }

    if (event.type === "panic") {
      // Nobody has declared that this process may give up, so the user should hear of it.
      if (rule === undefined && evidence.mayExit !== true && event.process !== undefined)
        return [{ type: "process-failed", node, process: event.process }];

      const report = rule === undefined ? panicAsNotice("by design") : rule.report;
      return report?.(event) ?? [];
    }

    // Healing a fault may start a finished job again, and the job may rightly fail when it runs a second time. So all
    // its later ends are expected.
    if (judged.as === "job" && !restarts) this.expectExit(node, { cause: "finished-job" });

    const reports: Record<typeof judged.as, readonly ClusterEvent[]> = {
      reason: rule?.report?.(event) ?? [],
      design: [{ type: "notice", detail: `${node} ended with code ${event.code}, as its declared design allows` }],
      job: [{ type: "output", line: `${node} is a job and has finished, so list it in x-minos.exclude` }],
    };
    return [{ ...event, ...restarts, expected: true }, ...reports[judged.as]];
  }
}

/** Whether the machine or the test may have failed, so that the rest of the run would prove nothing against the system. */
export const spoilsRun = ({ cause }: UnknownEnd): boolean =>
  cause !== "may-exit-by-design" && cause !== "may-be-a-job" && cause !== "may-be-caught";
