// The models that linearizability does not judge. Each has its own checker, which needs the whole
// history, so a run has no live verdict for them.
import { transactionModels } from "../history/index.js";
import { atLeastOnceQueue, checkDelivery } from "./checkers/delivery.js";
import { checkDurability } from "./checkers/durability.js";
import { checkIsolation } from "./checkers/isolation.js";
import type { JudgedRun } from "./common/judge-input.js";
import type { CheckerResult } from "./common/verdict.js";
import { checkEventualCounter, checkEventualSet } from "./programs/convergence.js";
import { checkOffsetLog } from "./programs/offset-log.js";
import { checkEcho, checkUniqueIds } from "./programs/single-answers.js";

interface NamedChecker {
  readonly checker: string;
  readonly check: (run: JudgedRun) => CheckerResult;
}

interface WholeHistoryChecker extends NamedChecker {
  /** Further checks of a settled run that `check` finds valid. */
  readonly ofFinalReads?: readonly NamedChecker[];
}

const byModel = new Map<JudgedRun["model"], WholeHistoryChecker>([
  [
    atLeastOnceQueue,
    {
      checker: "delivery",
      check: (run) => checkDelivery(run.operations, run.initial, run.onlyLeaderServes ? [] : run.nodes),
    },
  ],
  [
    "list-append",
    {
      checker: "isolation",
      check: (run) => checkIsolation(run, "list-append"),
      ofFinalReads: [{ checker: "durability", check: checkDurability }],
    },
  ],
  ["rw-register", { checker: "isolation", check: (run) => checkIsolation(run, "rw-register") }],
  ["echo", { checker: "echo", check: checkEcho }],
  ["unique-ids", { checker: "unique-ids", check: checkUniqueIds }],
  ["eventual-set", { checker: "convergence", check: checkEventualSet }],
  ["eventual-counter", { checker: "convergence", check: checkEventualCounter }],
  ["offset-log", { checker: "offset-log", check: checkOffsetLog }],
]);

export const wholeHistoryChecker = (model: JudgedRun["model"]): WholeHistoryChecker | undefined => byModel.get(model);

export const isJudgedAsWhole = (model: string): boolean => byModel.has(model);

export const isTransactionModel = (model: string): boolean => transactionModels.some((one) => one === model);
