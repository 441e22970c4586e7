// Workloads in which each answer stands alone: an echo repeats its request, and an id is new.
import type { Operation } from "../../history/index.js";
import { canonical, resultOf, show, type CheckerResult, type Violation } from "../../checker/index.js";
import { answered, endOf, mistake, nodeOf, shownAtMost, type ProgramRun } from "./common.js";

export function checkEcho({ operations }: ProgramRun): CheckerResult {
  const wrong = answered(operations, "echo").filter(({ input, output }) => canonical(input) !== canonical(output));
  const violations = wrong.slice(0, shownAtMost).map((one) => {
    const earlier = operations.slice(0, one.index).some(({ input }) => canonical(input) === canonical(one.output));
    const why = earlier ? "That is the text of an earlier request." : 'The field "echo" must come back unchanged.';
    const sentence = `${nodeOf(one)} was asked to echo ${show(one.input)}, and answered ${show(one.output)} at ${endOf(one)}. ${why}`;
    return mistake(["echo", "changed"], "wrong answer", [one], sentence);
  });
  return resultOf("echo", violations, { wrong: wrong.length });
}

/** An id is the text of any JSON value. */
export function checkUniqueIds({ operations }: ProgramRun): CheckerResult {
  const owners = new Map<string, Operation>();
  const violations: Violation[] = [];
  let repeats = 0;
  for (const one of answered(operations, "generate")) {
    const id = typeof one.output === "string" ? one.output : canonical(one.output);
    const first = owners.get(id);
    if (first === undefined) owners.set(id, one);
    if (first === undefined || (repeats += 1) > shownAtMost) continue;
    const isOneNode = nodeOf(first) === nodeOf(one);
    const why = isOneNode
      ? "A node must never repeat an id."
      : "Ids must differ between nodes, too: the node's name can be a part of them.";
    const sentence = `The id ${id} was given twice: by ${nodeOf(first)} at ${endOf(first)}, and by ${nodeOf(one)} at ${endOf(one)}. ${why}`;
    violations.push(
      mistake(["unique-ids", isOneNode ? "one node" : "two nodes"], "duplicate id", [first, one], sentence),
    );
  }
  const lack = { code: "nothing-to-judge", sentence: "fewer than two ids were given, so none could repeat" } as const;
  const unknown = owners.size + repeats < 2 ? [lack] : [];
  return { ...resultOf("unique-ids", violations, { repeats }, unknown), sentence: `${owners.size} ids differ.` };
}
