// Asks the client's own rule after a trial what it would say if the run ended now. A restart often rebuilds an index or
// a cache, so the damage that a rule sees only in its final reads could be gone by the end of the run.
import type { RuleJudgement } from "../../../history/index.js";
import type { CheckContext } from "../../../run/index.js";

/** A rule gets the whole history each time. Its judgements take at most this share of a run, so some trials get none. */
const maxShareOfTime = 0.2;

export class CheckpointRule {
  #spentNs = 0;
  /** When the rule was last seen to hold. */
  #heldNs = 0;
  #isBroken = false;

  constructor(private readonly context: Pick<CheckContext, "cluster" | "history" | "plan" | "recording">) {}

  /** The rule's judgement if it has violations, and otherwise null. The operations from `firstRead` on count as final. */
  async violatedWithFinalReadsFrom(firstRead: number): Promise<RuleJudgement | null> {
    const { cluster, history, plan, recording } = this.context;
    const rule = cluster.clients?.rule;
    const askedNs = recording.nowNs();
    const isDue = this.#isBroken || this.#spentNs <= maxShareOfTime * askedNs;
    if (rule == null || !isDue || plan.on_violation === "continue") return null;

    const phaseOf = (index: number) => (index >= firstRead ? "final-read" : history.phase(index));
    const operations = Array.from(history, (operation) => ({ ...operation, phase: phaseOf(operation.index) }));
    const judgement = await rule.judge(operations, plan.checker.time_ms);
    this.#spentNs += recording.nowNs() - askedNs;

    this.#isBroken = judgement.violations.length > 0;
    if (!this.#isBroken) {
      if (judgement.error === undefined) this.#heldNs = askedNs;
      return null;
    }

    const times = { held_ns: this.#heldNs, broken_ns: askedNs };
    return { ...judgement, violations: judgement.violations.map((violation) => ({ ...violation, ...times })) };
  }
}
