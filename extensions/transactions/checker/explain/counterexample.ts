// Turns a finding, which is a flaw or a cycle that breaks a level (see findings.ts), into the anomaly that the user
// sees.
//
// The counterexample has only the transactions and steps that the proof needs. Together they are a small history, and
// the independent verifier judges that history alone. So a bug in an engine cannot cause a false alarm unnoticed.
import { outcomes } from "../../../../history/index.js";
import { stepsOf } from "../../history/operations.js";
import type { TransactionHistory } from "../../history/transaction-history.js";
import { CertificateMismatch, timeLeftMs } from "../../../../checker/index.js";
import { verifyCounterexample } from "../../verifier/verify-counterexample.js";
import { lastValueOf, stepsIn, valuesOf, type Facts } from "../common/facts.js";
import { isolationChecker, type Anomaly } from "../result.js";
import type { Finding } from "./findings.js";
import { Describer } from "./describer.js";
import type { Dependency, ShownTransaction } from "../../counterexample.js";

/** Throws CertificateMismatch if the verifier finds that the small history satisfies the level. */
export function anomalyOf(facts: Facts, finding: Finding): Anomaly {
  const { history, transactionOf } = facts;
  const describer = new Describer(facts, finding.named);
  const { name, message, edges } = finding.describe(describer);

  // The transactions of the counterexample, in the order of the cycle, each with the steps that the proof needs.
  const steps = Map.groupBy(
    [...neededSteps(facts, finding)].sort((one, other) => one - other),
    (step) => transactionOf[step] ?? 0,
  );
  const operations = [...new Set([...edges.map(({ from }) => from), ...finding.named, ...steps.keys()])];
  const kept = new Map(operations.map((transaction) => [transaction, steps.get(transaction) ?? []]));

  // The verifier cannot be interrupted, but its work is bounded, so it can overrun the deadline only by a little. It
  // is therefore skipped only if the deadline has already passed.
  const verdict = timeLeftMs() > 0 ? verifyCounterexample(history, finding.level, kept) : "not checked";
  if (verdict === "refuted")
    throw new CertificateMismatch(`transactions ${operations.join(", ")} do not break ${finding.level}: ${message}`);

  const positions = new Map(operations.map((transaction, position) => [transaction, position]));
  const keyOf = (step = -1) => (step < 0 ? null : history.keyAt(history.key[step] ?? 0));
  const positionOf = (step: number) => kept.get(transactionOf[step] ?? -1)?.indexOf(step) ?? null;
  const dependencies = edges.map((edge): Dependency => ({
    from: positions.get(edge.from) ?? 0,
    to: positions.get(edge.to) ?? 0,
    kind: edge.kind,
    key: keyOf(edge.fromStep),
    fromStep: positionOf(edge.fromStep),
    toStep: positionOf(edge.toStep),
    reason: describer.reason(edge),
  }));

  const transactions = [...kept].map(([transaction, keptSteps]) => toShownTransaction(history, transaction, keptSteps));
  const lastNs = transactions.reduce(
    (last, { callNs, returnNs }) => Math.max(last, returnNs ?? callNs ?? last),
    -Infinity,
  );

  return {
    class: finding.class,
    checker: isolationChecker,
    message,
    key: dependencies[0]?.key ?? keyOf(finding.steps[0]),
    operations,
    timeNs: Number.isFinite(lastNs) ? lastNs : null,
    fingerprint: `${finding.class}/${isolationChecker}/${name}`,
    counterexample: {
      class: finding.class,
      name,
      message,
      transactions,
      edges: dependencies,
      verified: verdict === "confirmed",
    },
  };
}

/**
 * The steps of a finding, and two kinds of steps without which it would not stand alone: the write of each register
 * value that is read, and for each indeterminate transaction a read that proves that it committed.
 */
function neededSteps({ history, transactionOf, writeOf, firstReadOf }: Facts, finding: Finding): ReadonlySet<number> {
  const steps = new Set(finding.steps);
  const reads = finding.steps.filter((step) => history.isWrite[step] === 0);
  const writes = reads.flatMap((read) => Array.from(valuesOf(history, read), (value) => writeOf[value] ?? -1));
  if (history.model === "rw-register") for (const write of writes) if (write >= 0) steps.add(write);
  // A transaction needs no further proof of its commit if one of these reads shows one of its kept writes.
  const proved = new Set(writes.filter((write) => steps.has(write)).map((write) => transactionOf[write]));

  const firstRead = (write: number): number => firstReadOf[lastValueOf(history, write)] ?? -1;

  for (const transaction of new Set([...finding.named, ...[...steps].map((step) => transactionOf[step] ?? 0)])) {
    if (outcomes[history.outcome[transaction] ?? 0] !== "info" || proved.has(transaction)) continue;
    const seen = stepsIn(history, transaction).filter((write) => firstRead(write) >= 0);
    const write = seen.findLast((step) => steps.has(step)) ?? seen.at(-1);
    if (write !== undefined) steps.add(write).add(firstRead(write));
  }
  return steps;
}

function toShownTransaction(history: TransactionHistory, index: number, kept: readonly number[]): ShownTransaction {
  const allSteps = stepsOf(history, index);
  const outcome = outcomes[history.outcome[index] ?? 0] ?? "ok";
  const hasClock = history.time === "nanoseconds";
  return {
    index,
    process: history.process[index] ?? 0,
    ...(history.placeOf === null ? {} : { place: history.placeOf(index) }),
    outcome,
    callNs: hasClock ? (history.callNs[index] ?? 0) : null,
    returnNs: hasClock && outcome !== "info" ? (history.returnNs[index] ?? 0) : null,
    steps: allSteps.filter((_, position) => kept.includes((history.firstStep[index] ?? 0) + position)),
    omittedSteps: allSteps.length - kept.length,
  };
}
