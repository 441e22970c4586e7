// Assembles the checkers for a run of a Maelstrom program: those of the workloads that no general checker fits, and
// those that every such run gets, which judge the protocol and the replies. `explained` wraps any checker to add
// advice.
import {
  addsOrShowsElement,
  all,
  composeResults,
  resultsOf,
  listsOf,
  withModel,
  withSequences,
  type Checker,
  type Recorded,
  type Violation,
} from "../../../checker/index.js";
import { typicalCause } from "./advice.js";
import { eachKey } from "./common.js";
import { checkEventualCounter } from "./eventual-counter.js";
import { checkEventualSet } from "./eventual-set.js";
import { checkEcho } from "./echo.js";
import { measureMessages, messageCountsIn } from "./message-counts.js";
import { checkProtocol, checkReplies } from "./replies.js";
import { whyStricter, type JudgedRun } from "./stricter.js";
import { checkWriteCycles } from "./write-cycles.js";
import { objectModels } from "../../objects/index.js";

/** The checkers of the workloads `echo` and `unique-ids`, and of the eventually consistent sets and counters. */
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

/**
 * Only this many violations of a result are explained. To compare one with Maelstrom, the operations on its key may
 * have to be checked again, which takes time.
 */
const maxExplained = 10;

/** Wraps a checker so that each violation ends with its typical cause, and says if Maelstrom would be more lenient. */
export function explained(checker: Checker): Checker {
  return {
    ...checker,
    model: checker.model,
    check(run) {
      const results = resultsOf(checker, run).map((result) => {
        const violations = result.violations.map((violation, index) => {
          if (index >= maxExplained) return violation;
          return withAdvice(violation, judgedRunOf(checker, run, violation, result.level));
        });
        return { ...result, violations };
      });
      return composeResults(results);
    },
  };
}

function withAdvice(violation: Violation, run: JudgedRun): Violation {
  const cause = typicalCause(violation, run);
  const sentences = [violation.message, cause && `Typical cause: ${cause}.`, whyStricter(violation, run)];
  return { ...violation, message: sentences.filter(Boolean).join(" ") };
}

/**
 * Returns the run together with `remainsWith`. With that function, stricter.ts checks the violation's key again, as if
 * some operations had ended with other outcomes.
 */
function judgedRunOf(checker: Checker, run: Recorded, { key }: Violation, level: string | undefined): JudgedRun {
  return {
    ...withSequences(run),
    level,
    remainsWith(outcomeOf) {
      const operations = Array.from(listsOf(run).operations, (operation) => {
        // Operations on other keys count as failed, so that they cannot cause a violation.
        const outcome = operation.key === key ? outcomeOf(operation) : "fail";
        if (outcome === operation.outcome) return operation;

        const returnNs = outcome === "info" ? null : (operation.returnNs ?? operation.callNs);
        return { ...operation, outcome, output: null, returnNs };
      });
      return resultsOf(checker, { ...run, operations, corruptions: { count: 0 } }).some(({ valid }) => valid === false);
    },
  };
}

const protocol: Checker = explained({ name: "protocol", check: (run) => checkProtocol(withSequences(run)) });
const writeCycles: Checker = { name: "write-cycles", check: checkWriteCycles };

/**
 * The checks that every run of a program gets, besides that of its workload. `model` names the model of the workload's
 * checker, such as "cas-register". `settings.availability` is the share of requests that must succeed.
 */
export const programChecker = (
  model: string,
  settings: { readonly availability: number; readonly "link-faults-left-out": boolean },
): Checker => {
  const withModelName = (run: Recorded) => ({ ...withSequences(run), model });
  return all(
    protocol,
    ...(model === "rw-register" ? [writeCycles] : []),
    {
      name: "replies",
      check: (run) => ({ ...checkReplies(withModelName(run), settings.availability), isBoundByTime: true }),
    },
    { name: "messages", check: (run) => measureMessages(withModelName(run), settings["link-faults-left-out"]) },
  );
};

/**
 * Checks a stored history for the violations of the protocol that its run recorded. Such a violation ended the run, so
 * the operations before it must not pass as valid. A history of a program is also checked for cycles of writes. Valid
 * results are left out, so that this checker adds nothing to the verdict on other histories.
 */
export const recordedMistakes: Checker = {
  name: protocol.name,
  check(run) {
    const isOfProgram = messageCountsIn(listsOf(run).others) !== null;
    const results = resultsOf(isOfProgram ? all(protocol, writeCycles) : protocol, run);
    return composeResults(results.filter(({ valid }) => valid !== true));
  },
};
