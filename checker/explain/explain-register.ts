// Explains a violation on a register, in three steps:
//
// 1. prefix.ts finds the first answer after which the history has no linearization. That operation is the "witness".
// 2. minimise.ts finds the "core": a few operations that contradict each other.
// 3. classify.ts names the anomaly, and log-evidence.ts refines that if the system has shown its replicated log.
//
// The steps first run without the gets. A system may serve gets from a stale replica, and such gets can hide or blur a
// mistake in its order of writes. If that run gives no clear class, the steps run again on all operations.
import { itemAt, type JsonValue, type Operation } from "../../history/index.js";
import { Budget } from "../common/budget.js";
import type { EngineAnswer } from "../engines/engine.js";
import type { Contradiction } from "../engines/register/columns.js";
import { observedValue, type NormalisedRegister, type RegisterOperation } from "../engines/register/normalise.js";
import type { LoggedCommand } from "../common/judge-input.js";
import type { ViolationClass } from "../common/verdict.js";
import type { Claim } from "./claims.js";
import { classify, type Evidence } from "./classify.js";
import { isInconsistentCore, WriteIndex } from "./core-search.js";
import type { UndescribedViolation } from "./describe-violation.js";
import { coreOfRegister, type Core } from "./minimise.js";
import { firstContradiction, inconsistencyOf, findInconsistency, type Inconsistency } from "./prefix.js";
import { RegisterFacts } from "./register-facts.js";
import { classifyWithLog, logEvidenceOf, type LogEvidence } from "./log-evidence.js";

export interface ExplainInput {
  readonly key: JsonValue;
  readonly initial: JsonValue;
  /** All operations of the key. */
  readonly operations: readonly Operation[];
  /** How often the client sent an operation, or null if that is unknown. */
  readonly attemptsOf: (operation: Operation) => number | null;
  /** The times at which the leader changed, as far as they are known. Used only to choose the class. */
  readonly leaderChangesNs: readonly number[];
  /** The time from which the system had recovered from all faults, so that reads show its state. Null if unknown. */
  readonly settledNs: number | null;
  /**
   * The key's commands in the system's replicated log (see log-evidence.ts), or null. Used only to choose the class.
   */
  readonly log: readonly LoggedCommand[] | null;
  /** The time limit for the explanation. */
  readonly timeMs: number;
}

const configurationsPerSearch = 300_000;

/**
 * Explains a register's violation. `normal` is the result of `normaliseRegister` for the key, and `found` is the
 * engine's answer.
 */
export function explainRegister(
  input: ExplainInput,
  normal: NormalisedRegister | Contradiction,
  found: EngineAnswer & { readonly valid: false },
): UndescribedViolation {
  if (!("values" in normal)) return selfContradiction(input, normal.operations);

  const time = new Budget({ timeMs: input.timeMs });
  const facts = new RegisterFacts(normal.operations, input.operations);
  const wrongWrites = withoutReads(normal, input.operations, budgetForOneSearch(time));
  const ofWrites = wrongWrites === null ? null : explainPart(input, facts, wrongWrites, time);
  // Without the gets, a cas that saw an old value looks like a stale read. The gets may reveal a dirty read instead, so
  // such a vague class is checked against all operations.
  if (ofWrites !== null && ofWrites.class !== "stale read" && ofWrites.class !== "wrong answer") return ofWrites;

  const ofAll = explainPart(input, facts, { focus: normal, known: inconsistencyOf(normal, found) }, time);
  if (ofAll?.class === "dirty read") return ofAll;
  return ofWrites ?? ofAll ?? unexplained(input);
}

function budgetForOneSearch({ leftMs }: Budget): Budget {
  return new Budget({ timeMs: Math.max(50, leftMs / 4), configurations: configurationsPerSearch });
}

/** A subset of the key's operations that has no linearization. */
interface Part {
  /** The operations of the subset. */
  readonly focus: NormalisedRegister;
  /** What the engine has found out about the conflict in `focus`. */
  readonly known: Inconsistency;
}

/** Explains one part of the operations. Returns null if the time is too short to find the contradiction again. */
function explainPart(input: ExplainInput, allFacts: RegisterFacts, { focus, known }: Part, time: Budget) {
  const { operations, log } = input;
  const first = firstContradiction(focus, known, () => budgetForOneSearch(time));
  // On a long history, the searches of `firstContradiction` may run out of budget. Then the operation at which the
  // engine got stuck is tried instead, and is accepted below only if it is part of a core.
  const last =
    first?.operation ?? focus.operations.find(({ position, required }) => required && position === known.stuck);
  if (last === undefined) return null;

  // Finding the core gets some time even if the searches have used it all, because only a small core is readable.
  const coreMs = Math.max(200, time.leftMs, input.timeMs / 4);
  const smallCore = coreOfRegister(focus, last.return, coreMs, (first?.inconsistency ?? known).conflict);
  if (first === null && smallCore?.positions.includes(last.position) !== true) return null;
  // If there was no time to find a small core, all operations together serve as the core.
  const core = smallCore ?? { positions: unfailedPositions(operations), context: "own-window", minimal: false };
  const witness = witnessOf(last, core, focus.operations);

  const evidence: Evidence = {
    ...input,
    facts: focus.operations === allFacts.normal ? allFacts : new RegisterFacts(focus.operations, operations),
    allFacts,
    witness,
    core: core.positions,
    values: focus.values,
    wasRightEarlier: () => smallCore !== null && wasRightEarlier(witness, smallCore, focus.operations),
  };

  const logEvidence: LogEvidence = log === null ? { kind: "silent" } : logEvidenceOf(log, operations, input.initial);
  const witnessed = itemAt(operations, witness.position);
  const { classified, logClaims } = classifyWithLog(classify(evidence), logEvidence, witnessed);
  const { class: name, culprit, claims } = classified;

  return {
    ...violationOf(input, name, itemAt(operations, culprit.position), [...claims, ...logClaims], core),
    ...(logClaims.length === 0 ? {} : { evidence: "decided-log" as const }),
    // The culprit may have returned before the violation became certain.
    timeNs: Math.max(last.return, culprit.return),
  };
}

/** Whether the core is consistent if the witness is called before everything else. */
function wasRightEarlier(witness: RegisterOperation, core: Core, operations: readonly RegisterOperation[]): boolean {
  const earlier = operations.map((operation) =>
    operation === witness ? { ...operation, call: -Infinity } : operation,
  );
  const members = earlier.filter(({ position }) => core.positions.includes(position));
  const context = core.context === "any-time" ? "any-time" : "own-window";
  return !isInconsistentCore(members, new WriteIndex(earlier), context, configurationsPerSearch);
}

/** Looks for a violation among the puts and cas alone. Returns null if it finds none. */
function withoutReads(normal: NormalisedRegister, originals: readonly Operation[], budget: Budget): Part | null {
  const operations = normal.operations.filter(({ position }) => originals[position]?.function !== "get");
  // Puts that report nothing are consistent in any order.
  if (operations.every(({ kind }) => kind === "write")) return null;
  const focus = { ...normal, operations };
  const known = findInconsistency(focus, budget);
  return known === null ? null : { focus, known };
}

/**
 * Chooses the witness among the operations that returned at the same time as `first`. It prefers a read of the core,
 * and then a cas of the core.
 */
function witnessOf(first: RegisterOperation, core: Core, operations: readonly RegisterOperation[]): RegisterOperation {
  const together = operations.filter(
    (operation) =>
      operation.return === first.return &&
      core.positions.includes(operation.position) &&
      observedValue(operation) !== null,
  );
  return together.find(({ kind }) => kind === "read") ?? together[0] ?? first;
}

function violationOf(
  { key, operations }: ExplainInput,
  name: ViolationClass,
  culprit: Operation,
  claims: readonly Claim[],
  core: Core,
): UndescribedViolation {
  return {
    class: name,
    checker: "linearizability",
    claims,
    key,
    operations: core.positions.map((position) => itemAt(operations, position).index),
    certificate: { kind: "core", context: core.context, minimal: core.minimal, verified: false },
    culprit: culprit.index,
    timeNs: culprit.returnNs,
    fingerprint: fingerprintOf(name, culprit.function),
  };
}

/**
 * Builds the fingerprint `class/checker/shape`, which is equal for repeats of one bug. `culprit` is the function of the
 * blamed operation. The fingerprint mostly leaves that function out, because it is chance which operation first notices
 * a lost write. That of a stale read includes it, because a stale get and a stale cas point to different bugs.
 */
function fingerprintOf(name: ViolationClass, culprit: string): string {
  if (name === "stale read") return `${name}/linearizability/${culprit}`;
  const shape = classesAboutValues.has(name) ? "value" : "write";
  return `${name}/linearizability/${shape}`;
}

/** Classes that are about what was answered, rather than about what became of a write. */
const classesAboutValues: ReadonlySet<ViolationClass> = new Set([
  "value from nowhere",
  "read of a failed write",
  "wrong answer",
]);

/** The positions of all operations that did not fail. */
function unfailedPositions(operations: readonly Operation[]): readonly number[] {
  return [...operations.keys()].filter((position) => operations[position]?.outcome !== "fail");
}

/** Explains an answer that no state can give, such as a cas that reports a mismatch with the value that it expected. */
function selfContradiction(input: ExplainInput, positions: readonly number[]): UndescribedViolation {
  const culprit = itemAt(input.operations, positions[0] ?? -1);
  const claims: readonly Claim[] = [
    { says: "answer", operation: culprit.index },
    { says: "contradicts itself", operation: culprit.index },
  ];
  return violationOf(input, "wrong answer", culprit, claims, { positions, context: "own-window", minimal: true });
}

/** The violation to report if the budget for explaining ran out. */
function unexplained({ key, operations }: ExplainInput): UndescribedViolation {
  const kept = unfailedPositions(operations).map((position) => itemAt(operations, position).index);
  return {
    class: "wrong answer",
    checker: "linearizability",
    claims: [{ says: "no linearization", operations: kept }],
    key,
    operations: kept,
    certificate: { kind: "core", context: "own-window", minimal: false, verified: false },
    timeNs: null,
    fingerprint: "unexplained/linearizability/large",
  };
}
