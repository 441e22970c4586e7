// Gives the history to the client's own rule while that client still runs, and records its answer for the checker of the
// workload `rule` (extensions/applications/rule/checker.ts).
//
// A rule may name only the sale whose ticket is missing, or only a final read, and so not tell when the damage was done.
// But after each trial, the run has let the system settle and has read it (../progress/check.ts). So the rule is
// asked again what it would have said if the run had ended at such a checkpoint. A bisection finds the first of them at
// which it fails. These answers only date a violation, and never add or remove one.
import type { ClientRule } from "../../../cluster/index.js";
import { runnerEvents, type History, type RuleJudgement, type TimeNs } from "../../../history/index.js";
import type { Observer, RunContext } from "../../../run/index.js";
import { ruleJudged } from "./events.js";

type Operations = Parameters<ClientRule["judge"]>[0];
type Violations = RuleJudgement["violations"];
/** Resolves to the violations in a part of the history, or to null if the rule gives no judgement. */
type Judge = (operations: Operations) => Promise<Violations | null>;

/** Each class costs several judgements, so only this many are dated. */
const maxDatedClasses = 3;

export function collectRuleJudgement({ test, cluster, recording, runtime }: RunContext): Observer | null {
  if (test.workload.asksRule !== true) return null;
  const limitMs = test.plan.checker.time_ms;

  return {
    async afterFinalReads({ history }) {
      const rule = cluster.clients?.rule;
      if (rule == null) return;
      const judgement = await rule.judge(operationsOf(history), limitMs);
      // A violation that the rule has found between two trials stands, even if the load has overwritten the damage since.
      if (judgement.violations.length === 0 && ruleJudged.in(history.others).length > 0) return;

      const giveUpMs = runtime.nowMs() + limitMs;
      const violations = await withTimes(judgement.violations, history, async (operations) => {
        const leftMs = Math.floor(giveUpMs - runtime.nowMs());
        const answer = leftMs > 0 ? await rule.judge(operations, leftMs) : null;
        return answer === null || answer.error !== undefined ? null : answer.violations;
      });
      recording.record(ruleJudged.of({ ...judgement, violations }));
    },
  };
}

const operationsOf = (history: History): Operations =>
  Array.from(history, (operation) => ({ ...operation, phase: history.phase(operation.index) }));

/** Adds `held_ns` to the violations of each class, and `broken_ns` to the earliest one, which then comes first. */
export async function withTimes(violations: Violations, history: History, judge: Judge): Promise<Violations> {
  const classes = [...new Set(violations.map((violation) => violation.class))].slice(0, maxDatedClasses);
  const dated: Violations[number][] = [];

  for (const name of classes) {
    const isOfClass = (violation: Violations[number]): boolean => violation.class === name;
    const judgeClass: Judge = async (operations) => (await judge(operations))?.filter(isOfClass) ?? null;
    dated.push(...(await datedClass(violations.filter(isOfClass), history, judgeClass)));
  }
  return [...dated, ...violations.filter((violation) => !classes.includes(violation.class))];
}

async function datedClass(violations: Violations, history: History, judge: Judge): Promise<Violations> {
  const all = operationsOf(history);
  const { heldNs, brokenNs, found } = await bisectCheckpoints(all, history, judge);

  const byLastOperation = violations.toSorted(
    (left, right) => (left.operations.at(-1) ?? 0) - (right.operations.at(-1) ?? 0),
  );
  const isFound = ({ operations }: Violations[number]): boolean =>
    found.some((other) => other.operations[0] === operations[0]);
  const first = byLastOperation.find(isFound) ?? byLastOperation[0];
  if (first === undefined) return [];

  const namedNs = Math.max(...first.operations.map((index) => history.completedNs(index)));
  const isShownThen = namedNs > heldNs && namedNs < brokenNs && (await isShownBy(namedNs, all, violations, judge));
  const others = violations.filter((violation) => violation !== first);
  return [{ ...first, broken_ns: isShownThen ? namedNs : brokenNs }, ...others].map((violation) => ({
    ...violation,
    held_ns: heldNs,
  }));
}

/** The last checkpoint at which the rule holds, the first at which it fails, and what it finds there. */
async function bisectCheckpoints(all: Operations, history: History, judge: Judge) {
  let open = runnerEvents(history.others, "checkpoint").filter(({ detail }) => detail.first_read !== undefined);
  let known = { heldNs: 0, brokenNs: history.endNs, found: [] as Violations };

  for (;;) {
    const middle = open[Math.floor((open.length - 1) / 2)];
    if (middle === undefined) return known;

    const isFinal = (index: number): boolean => index >= (middle.detail.first_read ?? Infinity);
    const untilThen = all.filter(({ callNs }) => callNs < middle.time);
    const found = await judge(
      untilThen.map((operation) => (isFinal(operation.index) ? { ...operation, phase: "final-read" } : operation)),
    );
    if (found === null) return known;

    known = found.length > 0 ? { ...known, brokenNs: middle.time, found } : { ...known, heldNs: middle.time };
    open = open.filter(({ time }) => time > known.heldNs && time < known.brokenNs);
  }
}

/** Whether the operations up to this time show a violation by themselves, as two sales of one seat do. */
async function isShownBy(timeNs: TimeNs, all: Operations, violations: Violations, judge: Judge): Promise<boolean> {
  const early = await judge(all.filter(({ callNs }) => callNs <= timeNs));
  if (early === null || early.length === 0) return false;

  // A rule that takes everything for lost while it has no final reads would fail at any time.
  const countOf = (list: Violations): number => list[0]?.count ?? list.length;
  const withoutFinalReads = await judge(all.filter(({ phase }) => phase !== "final-read"));
  return withoutFinalReads !== null && countOf(withoutFinalReads) <= countOf(violations);
}
