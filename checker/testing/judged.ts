// Small histories and views of a verdict, for the tests of `judge`.
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import { linearizable } from "../built-in.js";
import { judge, type JudgeInput } from "../judge.js";
import { smallGet as get, smallPut as put, smallRun, type SmallOperation } from "./small-run.js";
import type { Verdict } from "../common/verdict.js";

export const second = 1e9;

export function judged(events: readonly HistoryEvent[], more: Partial<JudgeInput> = {}): Verdict {
  const checker = linearizable("cas-register");
  return judge({ mode: "history", events, checker, initial: null, corruptions: { count: 0 }, ...more });
}

export const names = (verdict: Verdict) => verdict.checkers.map(({ checker }) => checker);
export const reported = ({ violations }: Verdict) => violations.map((one) => `${one.class} of ${String(one.key)}`);
export const reasons = ({ unknown }: Verdict) => unknown.map(({ code, message }) => `${code}: ${message}`);
export const end = { type: "phase", time: 100 * second, phase: "end" } satisfies HistoryEvent;
export const valid = [put("k", 1, 0), get("k", 1, 2)];
export const simple = smallRun(valid);
export const add = (element: JsonValue, from: number): SmallOperation => ({
  ...put("k", element, from),
  function: "add",
});
