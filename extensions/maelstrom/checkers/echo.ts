// The checker of the workload `echo`, in which each reply must repeat the text of its request.
import { canonical, resultOf, show, type CheckerResult } from "../../../checker/index.js";
import { some, toArray } from "../../../history/index.js";
import { successfulOperations, endOf, keylessViolation, maxShown, nodeOf, type ProgramRun } from "./common.js";

export function checkEcho({ operations }: ProgramRun): CheckerResult {
  const echoes = toArray(successfulOperations(operations, "echo"));
  const wrong = echoes.filter(({ input, output }) => canonical(input) !== canonical(output));

  const violations = wrong.slice(0, maxShown).map((echo) => {
    const text = canonical(echo.output);
    const isEarlierText = some(operations, ({ index, input }) => index < echo.index && canonical(input) === text);
    const advice = isEarlierText
      ? "That is the text of an earlier request."
      : 'The field "echo" must come back unchanged.';
    const answer = `${nodeOf(echo)} was asked to echo ${show(echo.input)}, and answered ${show(echo.output)}`;
    const message = `${answer} at ${endOf(echo)}. ${advice}`;
    return keylessViolation(["echo", "changed"], "wrong answer", [echo], message);
  });
  return resultOf("echo", violations, { wrong: wrong.length });
}
