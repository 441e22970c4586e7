// Explains a violation on a register, in three steps:
//
// 1. prefix.ts finds the first answer after which the history has no linearization. That operation is the "witness".
// 2. minimise.ts finds the "core": a few operations that contradict each other.
// 3. classify.ts names the anomaly, and log-evidence.ts refines that if the system has shown its replicated log.
//
// The steps run on the writes and comparisons alone first, and then on all operations if that gives no clear class.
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
  /** When leaders changed, as far as that is known; only for the class. */
  readonly leaderChangesNs: readonly number[];
  /** When the system had settled, so that reads show its state. Null if unknown. */
  readonly settledNs: number | null;
  /** The key's commands in the decided log. Null if unknown. Used only for the class. */
  readonly log: readonly LoggedCommand[] | null;
  /** The time limit for the explanation. */
  readonly timeMs: number;
}

const configurationsPerSearch = 300_000;

/** Explains a register's violation. `found` is the engine's answer. */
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
  // A comparison that saw an old value looks like a stale read, but the reads may show that it is a dirty read.
  if (ofWrites !== null && ofWrites.class !== "stale read" && ofWrites.class !== "wrong answer") return ofWrites;

  const ofAll = explainPart(input, facts, { focus: normal, known: inconsistencyOf(normal, found) }, time);
  if (ofAll?.class === "dirty read") return ofAll;
  return ofWrites ?? ofAll ?? unexplained(input);
}

function budgetForOneSearch({ leftMs }: Budget): Budget {
  return new Budget({ timeMs: Math.max(50, leftMs / 4), configurations: configurationsPerSearch });
}

/** An inconsistent subset of the operations, and what is known about the conflict. */
interface Part {
  readonly focus: NormalisedRegister;
  readonly known: Inconsistency;
}

/** Explains one part of the operations. Returns null if the time is too short to find the contradiction again. */
function explainPart(input: ExplainInput, allFacts: RegisterFacts, { focus, known }: Part, time: Budget) {
  const { operations, log } = input;
  const first = firstContradiction(focus, known, () => budgetForOneSearch(time));
  // A search of a long history may not end again. The operations around the place where it got stuck may be enough.
  const last =
    first?.operation ?? focus.operations.find(({ position, required }) => required && position === known.stuck);
  if (last === undefined) return null;

  // The searches may have used up the time, but only a small core can be read and verified.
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

/**
 * Looks for a violation among writes and comparisons only. Null if there is none.
 * Reads may bypass the log, so errors in the log itself are clearer without them.
 */
function withoutReads(normal: NormalisedRegister, originals: readonly Operation[], budget: Budget): Part | null {
  const operations = normal.operations.filter(({ position }) => originals[position]?.function !== "get");
  // Blind writes are consistent in any order.
  if (operations.every(({ kind }) => kind === "write")) return null;
  const focus = { ...normal, operations };
  const known = findInconsistency(focus, budget);
  return known === null ? null : { focus, known };
}

/** Breaks a tie between equal returns in favour of a core operation that read the value. */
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
 * Builds the fingerprint `class/checker/shape`, which is equal for repeats of one bug.
 * The shape omits accidents, such as which operation first noticed a lost write. It includes the
 * function of a stale read, because that distinguishes bugs.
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
  return operations.flatMap(({ outcome }, position) => (outcome === "fail" ? [] : [position]));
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
