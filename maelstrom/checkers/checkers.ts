// The checkers of Maelstrom's workloads and of its protocol, as values.
import { all, composed, resultsOf, type Checker } from "../../checker/index.js";
import { withTypicalCauses } from "./advice.js";
import { checkEventualCounter, checkEventualSet } from "./convergence.js";
import { checkOffsetLog } from "./offset-log.js";
import { checkProtocol, checkReplies, measureMessages } from "./replies.js";
import { checkEcho, checkUniqueIds } from "./single-answers.js";

const boundByTime =
  (check: Checker["check"]): Checker["check"] =>
  (run) => ({ ...check(run), isBoundByTime: true });

export const programCheckers = {
  echo: { name: "echo", model: "echo", check: checkEcho },
  uniqueIds: { name: "unique-ids", model: "unique-ids", check: checkUniqueIds },
  eventualSet: { name: "convergence", model: "eventual-set", check: boundByTime(checkEventualSet) },
  eventualCounter: { name: "convergence", model: "eventual-counter", check: boundByTime(checkEventualCounter) },
  offsetLog: { name: "offset-log", model: "offset-log", check: checkOffsetLog },
} satisfies Record<string, Checker>;

/** Ends the sentence of each violation with its typical cause. */
export const withCauses = (checker: Checker): Checker => ({
  ...checker,
  model: checker.model,
  check: (run) => composed(resultsOf(checker, run).map(withTypicalCauses)),
});

const protocol: Checker = { name: "protocol", check: checkProtocol };

/** What a cluster of programs checks. `share` of all requests must succeed. */
export const programChecker = (model: string, share: number): Checker =>
  all(
    protocol,
    { name: "replies", check: boundByTime((run) => checkReplies({ ...run, model }, share)) },
    { name: "messages", check: (run) => measureMessages({ ...run, model }) },
  );

/** For a stored history. A program's mistake ended its run, so the operations before it must not pass as valid. */
export const recordedMistakes: Checker = {
  name: protocol.name,
  check: (run) => composed(resultsOf(protocol, run).filter(({ valid }) => valid !== true)),
};
