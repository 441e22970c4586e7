// Each function of a workload must have had an effect. A system whose delete never deletes breaks no model.
import { hasOne, plural, type History, type Operation, type Sequence } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import { getOrCreate } from "../common/values.js";
import type { UnknownReason } from "../common/verdict.js";

/** What shows that a function works. `all` are the operations of the run, and `index` is an operation's place in them. */
export interface Effect {
  /** Completes "no delete-entry …", such as "deleted an entry". */
  readonly did: string;
  /** Whether this `ok` had the effect. */
  readonly isIn: (operation: Operation, all: Sequence<Operation>) => boolean;
  /** Whether a correct system could have given the effect to this call. Default: to each. */
  readonly wasDue?: (operation: Operation, all: Sequence<Operation>) => boolean;
  /** So many such calls without one effect are no chance. Default: 20, because fewer may all meet a fault. */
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
  const effectOf = (name: string): Effect => signatures[name]?.effect ?? anyAnswer;
  const required = setup?.declared?.functions ?? [];
  const counts = new Map(required.map((name) => [name, { calls: 0, answers: 0, hasEffect: false }]));
  for (let index = 0; index < history.length; index++) {
    const name = history.function(index);
    const count = getOrCreate(counts, name, () => ({ calls: 0, answers: 0, hasEffect: false }));
    if (count.hasEffect) continue;
    count.calls += 1;
    const operation = history.outcome(index) === "ok" ? history.at(index) : undefined;
    if (operation === undefined) continue;
    count.answers += 1;
    count.hasEffect = effectOf(name).isIn(operation, history);
  }
  const [unknown, warnings]: [UnknownReason[], string[]] = [[], []];
  for (const [name, { calls, answers, hasEffect }] of counts) {
    if (hasEffect) continue;
    const own = () => history.where((index) => history.function(index) === name);
    const effect = answers === 0 ? anyAnswer : effectOf(name);
    const lack = `no ${name} ${effect.did}${answers === 0 ? "" : ` in ${plural(calls, "call")}`}${withCommonestError(own())}`;
    if ((answers === 0 && required.includes(name)) || hadChances(own(), effect, history))
      unknown.push(unknownReason(calls === 0 ? "too-short" : "function-fails", lack, "vacuous"));
    else warnings.push(`${name} was not tested: ${lack}, but it had too few chances to tell whether it works`);
  }
  return { unknown, warnings };
}

function hadChances(calls: Iterable<Operation>, effect: Effect, history: History): boolean {
  let left = effect.enoughCalls ?? enoughCalls;
  return hasOne(calls, (one) => effect.wasDue?.(one, history) !== false && --left === 0);
}
