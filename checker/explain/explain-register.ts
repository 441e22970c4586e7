// From an inconsistent key to a violation: core, class and sentence.
import type { JsonValue, Operation } from "../../history/index.js";
import { Budget } from "../common/budget.js";
import type { EngineAnswer } from "../engines/engine.js";
import type { Contradiction } from "../engines/register/columns.js";
import { lookedAt, type NormalisedRegister, type RegisterOperation } from "../engines/register/normalise.js";
import type { LoggedCommand } from "../common/judge-input.js";
import { canonical, fieldOf } from "../common/values.js";
import type { ViolationClass } from "../common/verdict.js";
import type { Claim } from "./claims.js";
import { classify, type Evidence } from "./classify.js";
import { isInconsistentCore, Surroundings } from "./core-search.js";
import type { UntoldViolation } from "./in-words.js";
import { coreOfRegister, type Core } from "./minimise.js";
import { firstContradiction, troubleFound, troubleWith, type Trouble } from "./prefix.js";
import { RegisterFacts } from "./register-facts.js";
import { classifyWithLog, logEvidenceOf, type LogEvidence } from "./log-evidence.js";

export interface ExplainInput {
  readonly key: JsonValue;
  readonly initial: JsonValue;
  /** All operations of the key. */
  readonly operations: readonly Operation[];
  readonly attemptsOf: (operation: Operation) => number | null;
  /** When leaders changed, as far as that is known; only for the class. */
  readonly leaderChangesNs: readonly number[];
  /** From when on reads show the state, for the system had settled; null: it is not known to have. Only for the class. */
  readonly settledNs: number | null;
  /** What its group's decided log holds for this key, null where that is not known; only for the class. */
  readonly log: readonly LoggedCommand[] | null;
  readonly timeMs: number;
}

const configurationsPerSearch = 300_000;

/** `found`: what the engine that judged the key said. */
export function explainRegister(
  input: ExplainInput,
  normal: NormalisedRegister | Contradiction,
  found: EngineAnswer & { readonly valid: false },
): UntoldViolation {
  if (!("values" in normal)) return selfContradiction(input, normal.operations);
  const time = new ExplainingTime(input.timeMs);
  const facts = new RegisterFacts(normal.operations, input.operations);
  const wrongWrites = withoutReads(normal, input.operations, time.oneSearch());
  const ofWrites = wrongWrites === null ? null : explainPart(input, facts, wrongWrites, time);
  // A comparison that saw an old value may do so because what was read before was undone.
  if (ofWrites !== null && ofWrites.class !== "stale read" && ofWrites.class !== "wrong answer") return ofWrites;
  const ofAll = explainPart(input, facts, { focus: normal, known: troubleFound(normal, found) }, time);
  return (ofAll?.class === "dirty read" ? ofAll : (ofWrites ?? ofAll)) ?? unexplained(input);
}

class ExplainingTime {
  readonly #deadlineMs: number;

  constructor(timeMs: number) {
    this.#deadlineMs = performance.now() + timeMs;
  }

  get leftMs(): number {
    return this.#deadlineMs - performance.now();
  }

  oneSearch(): Budget {
    return new Budget({ timeMs: Math.max(50, this.leftMs / 4), configurations: configurationsPerSearch });
  }
}

/** Some of the operations that are inconsistent by themselves, and what is known to be wrong. */
interface Part {
  readonly focus: NormalisedRegister;
  readonly known: Trouble;
}

/** Null where the time is too short to find the first contradiction again. */
function explainPart(
  input: ExplainInput,
  allFacts: RegisterFacts,
  { focus, known }: Part,
  time: ExplainingTime,
): UntoldViolation | null {
  const { operations, log } = input;
  const first = firstContradiction(focus, known, () => time.oneSearch());
  if (first === null) return null;
  const { operation: last, trouble } = first;
  const few = coreOfRegister(focus, last.return, Math.max(200, time.leftMs), trouble.conflict);
  const core = few ?? allOf(operations);
  const witness = witnessOf(last, core, focus.operations);
  const evidence: Evidence = {
    ...input,
    facts: focus.operations === allFacts.normal ? allFacts : new RegisterFacts(focus.operations, operations),
    allFacts,
    witness,
    core: core.positions,
    values: focus.values,
    wouldWrite,
    wasRightEarlier: () => few !== null && wasRightEarlier(witness, few, focus.operations),
  };
  const logEvidence: LogEvidence = log === null ? { kind: "silent" } : logEvidenceOf(log, operations, input.initial);
  const { classified, told } = classifyWithLog(
    classify(evidence),
    logEvidence,
    operationAt(operations, witness.position),
  );
  const { class: name, culprit, claims } = classified;
  return {
    ...violationOf(input, name, operationAt(operations, culprit.position), [...claims, ...told], core),
    ...(told.length === 0 ? {} : { evidence: "decided-log" as const }),
    // Whoever is to blame may have returned before anything was wrong with that.
    timeNs: Math.max(last.return, culprit.return),
  };
}

/** A read that began before everything else, and so may have seen whatever was there by then, can be explained. */
function wasRightEarlier(
  witness: RegisterOperation,
  { positions, context }: Core,
  operations: readonly RegisterOperation[],
): boolean {
  const earlier = operations.map((one) => (one === witness ? { ...one, call: -Infinity } : one));
  const members = earlier.filter(({ position }) => positions.includes(position));
  const around = context === "any-time" ? "any-time" : "own-window";
  return !isInconsistentCore(members, new Surroundings(earlier), around, configurationsPerSearch);
}

/** What is left to say where the time was too short for less. */
function allOf(operations: readonly Operation[]): Core {
  return { positions: happened(operations), context: "own-window", minimal: false };
}

/**
 * Reads that go round the log are out of line with it; what the log itself got wrong shows without them, and better. Null where writes and
 * comparisons go together.
 */
function withoutReads(normal: NormalisedRegister, given: readonly Operation[], budget: Budget): Part | null {
  const operations = normal.operations.filter(({ position }) => given[position]?.function !== "get");
  // Writes that look at nothing can be put in any order.
  if (operations.every(({ kind }) => kind === "write")) return null;
  const focus = { ...normal, operations };
  const known = troubleWith(focus, budget);
  return known === null ? null : { focus, known };
}

/** Of operations that returned at the same moment, the one of the core that looked at the value. */
function witnessOf(first: RegisterOperation, core: Core, operations: readonly RegisterOperation[]): RegisterOperation {
  const together = operations.filter(
    (one) => one.return === first.return && core.positions.includes(one.position) && lookedAt(one) !== null,
  );
  return together.find(({ kind }) => kind === "read") ?? together[0] ?? first;
}

function wouldWrite({ function: name, input }: Operation): string | null {
  if (name === "put") return canonical(input);
  return name === "cas" ? canonical(fieldOf(input, "new") ?? null) : null;
}

function violationOf(
  { key, operations }: ExplainInput,
  name: ViolationClass,
  culprit: Operation,
  claims: readonly Claim[],
  core: Core,
): UntoldViolation {
  return {
    class: name,
    checker: "linearizability",
    claims,
    key,
    operations: core.positions.map((position) => operationAt(operations, position).index),
    certificate: { kind: "core", context: core.context, minimal: core.minimal, verified: false },
    culprit: culprit.index,
    timeNs: culprit.returnNs,
    fingerprint: fingerprintOf(name, culprit.function),
  };
}

/**
 * class, checker, shape. What chance decides is left out of the shape, so that repeats of one bug agree: who noticed first that a write
 * was lost, or by how many operations it shows. Which operations are served stale, on the other hand, tells bugs apart.
 */
function fingerprintOf(name: ViolationClass, culprit: string): string {
  const shape = name === "stale read" ? culprit : mentions.has(name) ? "value" : "write";
  return `${name}/linearizability/${shape}`;
}

/** Classes that are about what was answered, rather than about what became of a write. */
const mentions: ReadonlySet<ViolationClass> = new Set(["value from nowhere", "read of a failed write", "wrong answer"]);

function operationAt(operations: readonly Operation[], position: number): Operation {
  const operation = operations[position];
  if (operation === undefined) throw new Error(`invariant: no operation at ${position}`);
  return operation;
}

/** Positions of what did not certainly fail to happen. */
function happened(operations: readonly Operation[]): readonly number[] {
  return operations.flatMap(({ outcome }, position) => (outcome === "fail" ? [] : [position]));
}

/** One answer that no state at all can give: a mismatch that saw what it expected. */
function selfContradiction(input: ExplainInput, positions: readonly number[]): UntoldViolation {
  const culprit = operationAt(input.operations, positions[0] ?? -1);
  const claims: readonly Claim[] = [
    { says: "answer", operation: culprit.index },
    { says: "contradicts itself", operation: culprit.index },
  ];
  return violationOf(input, "wrong answer", culprit, claims, { positions, context: "own-window", minimal: true });
}

/** Inconsistent, but the budget for explaining ran out before the first contradiction was found again. */
function unexplained({ key, operations }: ExplainInput): UntoldViolation {
  const kept = happened(operations).map((position) => operationAt(operations, position).index);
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
