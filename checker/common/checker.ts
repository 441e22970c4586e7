// The `Checker` interface, and the functions that combine checkers and run them safely.
//
// Workloads, systems and clusters each bring a checker, and users write their own. So `resultsOf` expects the worst of
// one: that it throws, changes its input, or returns nonsense. None of that may make a verdict valid.
import { messageOf } from "../../common/index.js";
import { OutOfMemory } from "../../history/index.js";
import { CertificateMismatch } from "./certificate.js";
import { completeResult } from "./complete-result.js";
import type { Deadline } from "./deadline.js";
import type { IsolationLevel } from "./isolation.js";
import type { Recorded } from "./judge-input.js";
import type { ModelTraits } from "./model-traits.js";
import { copyOfRun, listsOf } from "./packed-run.js";
import { composeValidity, resultOf, type CheckerResult, type Result } from "./verdict.js";

/** Judges whether a run kept one guarantee, such as linearizability. */
export interface Checker {
  /** The name under which the verdict lists the checker's result. */
  readonly name: string;
  /** What the checker asks, for the documentation and for the story of a violation: "whether each total fits the additions so far". */
  readonly question?: string;
  /**
   * Judges a whole run. The method must be pure and synchronous.
   * If it throws, or returns anything but a result, the verdict is unknown.
   */
  check(run: Recorded): Result;
  /**
   * Judges a run that is still going on, in which the open operations have the outcome `info`.
   * A violation ends the run, so report only those that no later event can undo.
   * The method is called between the clients' operations, and Minos stops calling it once each call takes over 100 ms.
   * One run always passes the same list of operations, which grows. Do not change that list.
   */
  checkPrefix?(run: Recorded): Result;
  /** The only functions that the checker can judge. Default: any. */
  readonly functions?: readonly string[] | undefined;
  /** Only on checkers of Minos: the model by which `minos check` judges the stored history again. */
  readonly model?: string | undefined;
  /** Only together with `model`: the options that the model takes, and what counts as a write. */
  readonly traits?: ModelTraits;
  /** The level of an `isolation` checker, also when `all` has wrapped it. Absent if the plan chooses the level. */
  readonly level?: IsolationLevel;
}

/**
 * Combines several checkers into one. The result is a violation if any of them finds one, and otherwise unknown if any
 * of them is unknown. The verdict lists the result of each.
 *
 * Throws an Error if there is no argument, or if an argument is not a checker.
 *
 * @example
 * ```ts
 * import { all, linearizable, type Checker } from "minos-suite";
 *
 * const hasAnswers: Checker = {
 *   name: "has-answers",
 *   check: ({ operations }) =>
 *     operations.filter(({ outcome }) => outcome === "ok").length >= 100
 *       ? { valid: true }
 *       : { valid: "unknown", unknown: [{ code: "weak", message: "fewer than 100 answers" }] },
 * };
 * const checker = all(linearizable("counter"), hasAnswers);
 * ```
 */
export function all(...checkers: readonly Checker[]): Checker {
  if (checkers.length === 0) throw new Error("all() needs at least one checker");
  for (const checker of checkers) assertChecker(checker, "an argument of all()");

  // The combination can judge only the functions that all its parts can. A part without `functions` takes any.
  const [first, ...rest] = checkers.filter(({ functions }) => functions !== undefined);
  const commonFunctions = first?.functions?.filter((name) => rest.every(({ functions }) => functions?.includes(name)));
  // The combination has an isolation level only if all the parts that declare `functions` have the same level.
  const level = rest.every((checker) => checker.level === first?.level) ? first?.level : undefined;

  // These checkers can also judge a run that is still going on.
  const liveCheckers = checkers.filter((checker) => checker.checkPrefix !== undefined);
  const checkPrefix = (run: Recorded): Result =>
    composeResults(liveCheckers.flatMap((checker) => resultsOf(checker, run, "checkPrefix")));

  const questions = checkers.map(({ question }) => question).filter((question) => question != null);
  const combined: Checker = {
    name: checkers.map(({ name }) => name).join(", "),
    question: questions.join(", and "),
    functions: commonFunctions,
    ...(level === undefined ? {} : { level }),
    check: (run) => composeResults(checkers.flatMap((checker) => resultsOf(checker, run))),
    ...(liveCheckers.length === 0 ? {} : { checkPrefix }),
  };
  partsOfCombined.set(combined, checkers);
  return combined;
}

/** For each checker that `all` has returned, the checkers that it combines. */
const partsOfCombined = new WeakMap<Checker, readonly Checker[]>();

/**
 * Wraps a checker so that it is stopped, with an unknown result, if it does not end by the deadline.
 * The parts of a combined checker are stopped one by one, so the results of the other parts stand.
 */
export function withDeadline(deadline: Deadline, checker: Checker): Checker {
  const parts = partsOfCombined.get(checker);
  if (parts !== undefined) return all(...parts.map((part) => withDeadline(deadline, part)));

  const { name } = checker;
  const check = (run: Recorded): Result => {
    const results = deadline.enforced(() => resultsOf(checker, run));
    return composeResults(results ?? [resultOf(name, [], undefined, [deadline.missedBy(`the ${name} checker`)])]);
  };
  return { name, check };
}

/**
 * Whether a checker judges registers. This looks at the checker's functions and not at its model, because a checker
 * from `all` has no model. `String` joins the names of the functions with commas.
 */
export const judgesRegisters = ({ functions }: Checker) => ["get,put", "get,put,cas"].includes(String(functions));

/** Throws an Error that begins with `subject`, unless the value is a checker. */
export function assertChecker(value: unknown, subject: string): void {
  const { name, check } = (value ?? {}) as Partial<Checker>;
  if (typeof name === "string" && name !== "" && typeof check === "function") return;
  throw new Error(
    `${subject} is not a checker: pass an object { name, check(run) }, or a built-in checker such as linearizable("counter")`,
  );
}

/** Combines several results into one, which keeps them as its `parts`. */
export function composeResults(parts: readonly CheckerResult[]): Result {
  return {
    valid: composeValidity(parts.map(({ valid }) => valid)),
    violations: parts.flatMap(({ violations }) => violations),
    unknown: parts.flatMap(({ unknown }) => unknown),
    parts,
  };
}

/**
 * Runs a checker, and returns its validated result, or one result for each part of a combined checker.
 * An error becomes an unknown result.
 * Only CertificateMismatch propagates, because then no verdict is reliable.
 */
export function resultsOf(
  checker: Checker,
  run: Recorded,
  method: "check" | "checkPrefix" = "check",
): readonly CheckerResult[] {
  try {
    // `checkPrefix` recognises its run by the identity of the list of operations, so only `check` gets a copy.
    const result = method === "check" ? checkWhole(checker, run) : checker.checkPrefix?.(run);
    if (isComposed(result)) return result.parts;

    const { name, question } = checker;
    const complete = completeResult(name, result, listsOf(run).operations);
    const isBroken = complete.valid === false && typeof question === "string" && question !== "";
    return [isBroken ? { ...complete, question } : complete];
  } catch (error) {
    if (error instanceof CertificateMismatch) throw error;
    const isOutOfMemory = error instanceof OutOfMemory;
    const verb = isOutOfMemory ? "stopped" : "threw";
    const code = isOutOfMemory ? "budget" : "checker-threw";
    const message = `the ${checker.name} checker ${verb}: ${messageOf(error)}`;
    return [resultOf(checker.name, [], undefined, [{ code, message }])];
  }
}

/**
 * Calls `check` on a shallow copy of the run. A user's checker may try to change the operations or events. In the mode
 * `run` these objects are frozen, so the attempt throws a TypeError, and the checker is then called again with a deep
 * copy. Making a deep copy for every checker would be too slow.
 */
function checkWhole(checker: Checker, run: Recorded): Result {
  try {
    return checker.check(copyOfRun(run));
  } catch (error) {
    if (!(error instanceof TypeError && Object.isFrozen(run.events))) throw error;
    const { operations, events, faults } = run;
    return checker.check({ ...run, ...structuredClone({ operations, events, faults }) });
  }
}

/**
 * Whether a result has `parts`, and still says what `composeResults` makes of them. A user's checker may copy a
 * composed result and overrule it, as in `{ ...result, valid: true }`. The parts no longer count then.
 */
function isComposed(result: Result | undefined): result is Result & Required<Pick<Result, "parts">> {
  if (!Array.isArray(result?.parts)) return false;
  const recomposed = composeResults(result.parts);
  const hasSameCount = (list: "violations" | "unknown"): boolean => result[list]?.length === recomposed[list]?.length;
  return result.valid === recomposed.valid && hasSameCount("violations") && hasSameCount("unknown");
}
