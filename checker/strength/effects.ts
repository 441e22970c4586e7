// Each function of a workload must have had an effect. A system whose delete never deletes breaks no model.
import { plural } from "../../common/index.js";
import { some, type History, type Operation, type Sequence } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import type { UnknownReason } from "../common/verdict.js";

/** What shows that a function works. `all` are the operations of the run, and `index` is an operation's place in them. */
export interface Effect {
  /** Completes "no delete-entry …", such as "deleted an entry". */
  readonly did: string;
  /** Whether this `ok` had the effect. */
  readonly isIn: (operation: Operation, all: Sequence<Operation>) => boolean;
  /** Whether a correct system could have given the effect to this call. Default: to each. */
  readonly wasDue?: (operation: Operation, all: Sequence<Operation>) => boolean;
  /** This many such calls without an effect cannot be a coincidence. Default: 20, because fewer may all meet a fault. */
  readonly enoughCalls?: number;
}

/** The part of a function's signature that the verdict depends on. */
export interface JudgedSignature {
  /** Default: each `ok` is one. */
  readonly effect?: Effect;
  /** A client may answer it from what it has received earlier, and so also while its node is down. */
  readonly buffered?: boolean;
}

const enoughCalls = 20;

/** For a function whose `ok` says that it has done its work. */
export const anyAnswer: Effect = { did: "succeeded", isIn: () => true };

type Input = Pick<PackedRun, "history" | "setup" | "signatures">;

/**
 * Finds the functions that had no effect. One that had its chances makes the verdict unknown. One that was hardly called
 * only gets a warning, unless the workload has declared that it needs an answer from each.
 */
export function functionsWithoutEffect({ history, setup, signatures = {} }: Input) {
  const required = setup?.declared?.functions ?? [];
  const names = new Set(required);
  for (let index = 0; index < history.length; index++) names.add(history.function(index));
  const unknown: UnknownReason[] = [];
  const warnings: string[] = [];
  for (const name of names) {
    const isOwn = (index: number): boolean => history.function(index) === name;
    const answers = () => history.where((index) => isOwn(index) && history.outcome(index) === "ok");
    const isAnswered = some(answers(), () => true);
    const effect = (isAnswered ? signatures[name]?.effect : undefined) ?? anyAnswer;
    if (some(answers(), (one) => effect.isIn(one, history))) continue;
    const calls = history.count(isOwn);
    const own = () => history.where(isOwn);
    const lack = `no ${name} ${effect.did}${isAnswered ? ` in ${plural(calls, "call")}` : ""}${withCommonestError(own())}`;
    if ((!isAnswered && required.includes(name)) || hadChances(own(), effect, history))
      unknown.push(unknownReason(calls === 0 ? "too-short" : "function-fails", lack, "vacuous"));
    else warnings.push(`${name} was not tested: ${lack}, but it had too few chances to tell whether it works`);
  }
  return { unknown, warnings };
}

function hadChances(calls: Iterable<Operation>, effect: Effect, history: History): boolean {
  let left = effect.enoughCalls ?? enoughCalls;
  return some(calls, (one) => effect.wasDue?.(one, history) !== false && --left === 0);
}
