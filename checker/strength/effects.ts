// Requires that each function of a workload had an effect at least once.
//
// A system whose delete always answers "not found", or whose cas always fails, may break no model, but that function
// was not tested. A workload can say what counts as an effect of each function. By default, any success does.
import { plural } from "../../common/index.js";
import { clockRateOf, some, speedIn, type History, type Operation } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { anyAnswer, type Effect } from "../common/effect.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import type { UnknownReason } from "../common/verdict.js";

/** What the verdict needs of a function's *signature*, which is what a workload declares about that function. */
export interface JudgedSignature {
  /** Default: each success counts as an effect. */
  readonly effect?: Effect;
  /** A client may answer the function from what it has received earlier, and so also while its node is down. */
  readonly buffered?: boolean;
}

const defaultEnoughCalls = 20;

const clockRateIn = ({ others }: History): number => clockRateOf(speedIn(others));

type Input = Pick<PackedRun, "history" | "setup" | "functions" | "signatures">;

/**
 * Finds the functions that had no effect. Such a function makes the verdict unknown if it had enough chances, or if a
 * user's workload has declared it and it never succeeded. Any other function without an effect only gets a warning.
 */
export function functionsWithoutEffect({ history, setup, functions = [], signatures = {} }: Input) {
  const declared = setup?.declared?.functions ?? [];
  const names = new Set([...declared, ...functions]);
  for (let index = 0; index < history.length; index++) names.add(history.function(index));

  const unknown: UnknownReason[] = [];
  const warnings: string[] = [];
  for (const name of names) {
    const isCall = (index: number): boolean => history.function(index) === name;
    const successes = () => history.where((index) => isCall(index) && history.outcome(index) === "ok");
    const hasSucceeded = some(successes(), () => true);
    // If no call succeeded, the message says that, and does not name the function's special effect.
    const effect = hasSucceeded ? (signatures[name]?.effect ?? anyAnswer) : anyAnswer;
    if (some(successes(), (operation) => effect.isIn(operation, history, clockRateIn(history)))) continue;

    const calls = history.count(isCall);
    const inCalls = hasSucceeded ? ` in ${plural(calls, "call")}` : "";
    const problem = `no ${name} ${effect.did}${inCalls}${withCommonestError(history.where(isCall))}`;
    const lacksRequiredAnswer = !hasSucceeded && declared.includes(name);
    if (lacksRequiredAnswer || hadEnoughChances(history.where(isCall), effect, history))
      unknown.push(unknownReason(calls === 0 ? "too-short" : "function-fails", problem, "vacuous"));
    else if (calls === 0) warnings.push(`${name} was not tested: it was never sent`);
    else warnings.push(`${name} was not tested: ${problem}, but it had too few chances to tell whether it works`);
  }
  return { unknown, warnings };
}

function hadEnoughChances(calls: Iterable<Operation>, effect: Effect, history: History): boolean {
  const enough = effect.enoughCalls ?? defaultEnoughCalls;
  let chances = 0;
  for (const call of calls) {
    if (effect.wasDue?.(call, history, clockRateIn(history)) === false) continue;
    chances += 1;
    if (chances === enough) return true;
  }
  return false;
}
