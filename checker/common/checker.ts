// A checker is a value with one method. Workloads, systems and clusters bring their own, and `all` combines them.
import { messageOf } from "../../common/index.js";
import { OutOfMemory } from "../../history/index.js";
import { CertificateMismatch } from "./certificate.js";
import { completed } from "./complete-result.js";
import type { Deadline } from "./deadline.js";
import type { IsolationLevel } from "./isolation.js";
import type { Recorded } from "./judge-input.js";
import type { ModelTraits } from "./model-traits.js";
import { copyOf, sequencesOf } from "./packed-run.js";
import { composeValidity, resultOf, type CheckerResult, type Result } from "./verdict.js";

/** Judges one promise. */
export interface Checker {
  /** The verdict lists its result under this name. */
  readonly name: string;
  /** What it asks, for the documentation: "whether each total fits the additions so far". */
  readonly question?: string;
  /**
   * Judges a whole run. It must be pure and synchronous.
   * If it throws, or returns anything but a result, the verdict is unknown.
   */
  check(run: Recorded): Result;
  /**
   * Judges a run that is still going on. Its open operations have the outcome `info`.
   * A violation ends the run, so report only those that no later event can undo.
   * It runs between the clients' operations, and no longer once it takes over 100 ms each time.
   * One run always passes the same list of operations, which grows. Do not change it.
   */
  checkPrefix?(run: Recorded): Result;
  /** The only functions that it can judge. Default: any. */
  readonly functions?: readonly string[] | undefined;
  /** Only on checkers of Minos: the model by which `minos check` judges the stored history again. */
  readonly model?: string | undefined;
  /** Only beside `model`: the options that the model takes, and what counts as a write. */
  readonly traits?: ModelTraits;
  /** Only on `isolation`, and on `all` of it: the level, unless the plan chooses it. */
  readonly level?: IsolationLevel;
}

/**
 * Combines checkers. A violation outranks unknown, and unknown outranks valid. The verdict lists
 * the result of each. Throws an Error without a checker, or if an argument is none.
 */
export function all(...checkers: readonly Checker[]): Checker {
  if (checkers.length === 0) throw new Error("all() needs at least one checker");
  for (const checker of checkers) assertChecker(checker, "an argument of all()");
  const early = checkers.filter((one) => one.checkPrefix !== undefined);
  const [first, ...others] = checkers.filter(({ functions }) => functions !== undefined);
  const level = others.every((one) => one.level === first?.level) ? first?.level : undefined;
  const checkPrefix = (run: Recorded): Result => composed(early.flatMap((one) => resultsOf(one, run, "checkPrefix")));
  const whole: Checker = {
    name: checkers.map(({ name }) => name).join(", "),
    question: checkers.flatMap(({ question }) => question ?? []).join(", and "),
    functions: first?.functions?.filter((name) => others.every(({ functions }) => functions?.includes(name))),
    ...(level === undefined ? {} : { level }),
    check: (run) => composed(checkers.flatMap((one) => resultsOf(one, run))),
    ...(early.length === 0 ? {} : { checkPrefix }),
  };
  partsOf.set(whole, checkers);
  return whole;
}

const partsOf = new WeakMap<Checker, readonly Checker[]>();

/** Stops each part of a checker that does not end by the deadline. The results of the other parts stand. */
export function endingBy(deadline: Deadline, checker: Checker): Checker {
  const { name } = checker;
  const parts = partsOf.get(checker);
  if (parts !== undefined) return all(...parts.map((part) => endingBy(deadline, part)));
  const stopped = () => [resultOf(name, [], undefined, [deadline.missedBy(`the ${name} checker`)])];
  return { name, check: (run) => composed(deadline.enforced(() => resultsOf(checker, run)) ?? stopped()) };
}

/** The functions tell a register also inside `all`, which has no model. */
export const judgesRegisters = ({ functions }: Checker) => ["get,put", "get,put,cas"].includes(String(functions));

/** Throws an Error that begins with `what`, unless the value is a checker. */
export function assertChecker(value: unknown, what: string): void {
  const { name, check } = (value ?? {}) as Partial<Checker>;
  if (typeof name === "string" && name !== "" && typeof check === "function") return;
  throw new Error(`${what} is not a checker: give { name, check(run) }, or one such as linearizable("counter")`);
}

/** One result that consists of several. */
export function composed(parts: readonly CheckerResult[]): Result {
  return {
    valid: composeValidity(parts.map(({ valid }) => valid)),
    violations: parts.flatMap(({ violations }) => violations),
    unknown: parts.flatMap(({ unknown }) => unknown),
    parts,
  };
}

/**
 * Runs a checker, and returns its complete result or the parts of that.
 * Only CertificateMismatch propagates, because then no verdict is reliable.
 */
export function resultsOf(
  checker: Checker,
  run: Recorded,
  method: "check" | "checkPrefix" = "check",
): readonly CheckerResult[] {
  try {
    // A prefix is known by the identity of its list, so it gets no copy.
    const result = method === "check" ? checkWhole(checker, run) : checker.checkPrefix?.(run);
    return isComposed(result) ? result.parts : [completed(checker.name, result, sequencesOf(run).operations)];
  } catch (error) {
    if (error instanceof CertificateMismatch) throw error;
    const isFull = error instanceof OutOfMemory;
    const message = `the ${checker.name} checker ${isFull ? "stopped" : "threw"}: ${messageOf(error)}`;
    return [resultOf(checker.name, [], undefined, [{ code: isFull ? "budget" : "checker-threw", message }])];
  }
}

/** A user's checker may sort or change what it gets. If that is frozen, the checker starts again on a copy. */
function checkWhole(checker: Checker, run: Recorded): Result {
  try {
    return checker.check(copyOf(run));
  } catch (error) {
    if (!(error instanceof TypeError && Object.isFrozen(run.events))) throw error;
    const { operations, events, faults } = run;
    return checker.check({ ...run, ...structuredClone({ operations, events, faults }) });
  }
}

/** A user's checker may copy a composed result and overrule it. Its parts no longer count then. */
function isComposed(result: Result | undefined): result is Result & Required<Pick<Result, "parts">> {
  if (!Array.isArray(result?.parts)) return false;
  const whole = composed(result.parts);
  const keeps = (list: "violations" | "unknown"): boolean => result[list]?.length === whole[list]?.length;
  return result.valid === whole.valid && keeps("violations") && keeps("unknown");
}
