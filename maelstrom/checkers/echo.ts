// An echo repeats its request.
import { canonical, resultOf, show, type CheckerResult } from "../../checker/index.js";
import { answered, endOf, mistake, nodeOf, maxShown, type ProgramRun } from "./common.js";

export function checkEcho({ operations }: ProgramRun): CheckerResult {
  const wrong = answered(operations, "echo").filter(({ input, output }) => canonical(input) !== canonical(output));
  const violations = wrong.slice(0, maxShown).map((one) => {
    const earlier = operations.slice(0, one.index).some(({ input }) => canonical(input) === canonical(one.output));
    const why = earlier ? "That is the text of an earlier request." : 'The field "echo" must come back unchanged.';
    const sentence = `${nodeOf(one)} was asked to echo ${show(one.input)}, and answered ${show(one.output)} at ${endOf(one)}. ${why}`;
    return mistake(["echo", "changed"], "wrong answer", [one], sentence);
  });
  return resultOf("echo", violations, { wrong: wrong.length });
}
