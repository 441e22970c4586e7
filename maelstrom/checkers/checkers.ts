// The checkers of Maelstrom's workloads and of its protocol, as values.
import {
  addsOrShowsElement,
  all,
  composed,
  objectModels,
  resultsOf,
  sequencesOf,
  withModel,
  withSequences,
  type Checker,
  type Recorded,
  type Violation,
} from "../../checker/index.js";
import { typicalCause } from "./advice.js";
import { eachKey } from "./common.js";
import { checkEventualCounter, checkEventualSet } from "./convergence.js";
import { checkProtocol, checkReplies, measureMessages, messageCountsIn, checkEcho } from "./replies.js";
import { whyStricter, type Judged } from "./stricter.js";
import { checkWriteCycles } from "./write-cycles.js";

export const programCheckers = {
  echo: withModel("echo", { name: "echo", check: (run) => checkEcho(withSequences(run)) }),
  uniqueIds: objectModels.uniqueIds.checker,
  eventualSet: withModel("eventual-set", {
    name: "convergence",
    check: eachKey(checkEventualSet),
    traits: { options: ["writeAnswer"], provesWrite: addsOrShowsElement },
  }),
  eventualCounter: withModel("eventual-counter", {
    name: "convergence",
    check: eachKey(checkEventualCounter),
    traits: { options: ["writeAnswer"], provesWrite: ({ function: name, input }) => name === "add" && input !== 0 },
  }),
} satisfies Record<string, Checker>;

/** Ends the sentence of a violation with its typical cause, and says if Maelstrom would be more lenient. */
export const explained = (checker: Checker): Checker => ({
  ...checker,
  model: checker.model,
  check: (run) =>
    composed(
      resultsOf(checker, run).map((result) => ({
        ...result,
        violations: result.violations.map((violation, at) =>
          at < maxExplained ? withTypicalCause(violation, judged(checker, run, violation, result.level)) : violation,
        ),
      })),
    ),
});

/** Each may need another check of its key. */
const maxExplained = 10;

function withTypicalCause(violation: Violation, run: Judged): Violation {
  const cause = typicalCause(violation, run);
  const parts = [violation.message, cause && `Typical cause: ${cause}.`, whyStricter(violation, run)];
  return { ...violation, message: parts.filter(Boolean).join(" ") };
}

const judged = (checker: Checker, run: Recorded, { key }: Violation, level: string | undefined): Judged => ({
  ...withSequences(run),
  level,
  remainsWith(outcomeOf) {
    const operations = Array.from(sequencesOf(run).operations, (one) => {
      const outcome = one.key === key ? outcomeOf(one) : "fail";
      return outcome === one.outcome
        ? one
        : { ...one, outcome, output: null, returnNs: outcome === "info" ? null : (one.returnNs ?? one.callNs) };
    });
    return resultsOf(checker, { ...run, operations, corruptions: { count: 0 } }).some(({ valid }) => valid === false);
  },
});

const protocol: Checker = explained({ name: "protocol", check: (run) => checkProtocol(withSequences(run)) });
const writeCycles: Checker = { name: "write-cycles", check: checkWriteCycles };

/** What a cluster of programs checks. The share `availability` of all requests must succeed. */
export const programChecker = (
  model: string,
  settings: { readonly availability: number; readonly "link-faults-left-out": boolean },
): Checker => {
  const of = (run: Recorded) => ({ ...withSequences(run), model });
  return all(
    protocol,
    ...(model === "rw-register" ? [writeCycles] : []),
    { name: "replies", check: (run) => ({ ...checkReplies(of(run), settings.availability), isBoundByTime: true }) },
    { name: "messages", check: (run) => measureMessages(of(run), settings["link-faults-left-out"]) },
  );
};

/** For a stored history. A program's mistake ended its run, so the operations before it must not pass as valid. */
export const recordedMistakes: Checker = {
  name: protocol.name,
  check(run) {
    const isOfProgram = messageCountsIn(sequencesOf(run).others) !== null;
    const results = resultsOf(isOfProgram ? all(protocol, writeCycles) : protocol, run);
    return composed(results.filter(({ valid }) => valid !== true));
  },
};
