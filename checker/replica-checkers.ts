// Chooses the checkers that judge a replicated system by more than the values that its clients saw.
//
// Each of these checkers needs data that only some systems give: a bound for recovery, samples of each node's status,
// or the nodes' *decided logs*, which are the committed entries of a replicated log. A run gets every checker for which
// it has the data. The checkers themselves are in checkers/.
import { runnerEvents } from "../history/index.js";
import { checkAcknowledged } from "./checkers/acknowledged.js";
import { checkAgreement } from "./checkers/agreement.js";
import { checkAvailability } from "./checkers/availability.js";
import { checkBallots } from "./checkers/ballots.js";
import { checkCatchUp } from "./checkers/catch-up.js";
import { decidedLogs, type DecidedLogs } from "./checkers/decided-logs.js";
import type { Checker } from "./common/checker.js";
import { startOfPhase } from "./common/events.js";
import type { PackedRun } from "./common/packed-run.js";
import type { CheckerResult } from "./common/verdict.js";
import { downgrade } from "./downgrade.js";
import { interruptionsOf, reachedEnd } from "./interruptions.js";
import { checkLaggingReplicas, judgeStuckReplicas } from "./recovery/lagging-replicas.js";

/** The log on which each replication group agrees. Null if the system does not show its logs. */
export function decidedLogsOf({ decisions, groups, groupOfKey }: PackedRun): DecidedLogs | null {
  if (decisions === undefined || groups === undefined || groupOfKey === undefined) return null;
  return decidedLogs(decisions, groups, groupOfKey);
}

export function replicaCheckers(run: PackedRun, logs: DecidedLogs | null): readonly Checker[] {
  const { decisions, statuses } = run;
  const checkers = recoveryCheckers(run);

  // A replica that lagged between two trials is judged even if the run was cut short afterwards.
  if (run.recoveryBoundMs !== undefined && runnerEvents(run.history.others, "lagging-replica").length > 0)
    checkers.push({ name: "catch-up", check: () => checkLaggingReplicas(run) });
  if (decisions !== undefined || statuses !== undefined)
    checkers.push({ name: "agreement", check: () => checkAgreement(decisions ?? [], statuses ?? []) });
  if (statuses !== undefined) checkers.push({ name: "ballots", check: () => checkBallots(statuses) });
  if (logs !== null) checkers.push({ name: "acknowledged", check: () => checkWritesAreLogged(run, logs) });
  return checkers;
}

/** The checkers of the quiet phase, in which all faults are healed and the system must recover within its bound. */
function recoveryCheckers(run: PackedRun): Checker[] {
  const { groups, groupOfKey, recoveryBoundMs: boundMs, statuses, history } = run;
  if (groups === undefined || boundMs === undefined) return [];
  // A run that was cut short has no complete quiet phase to judge. The interruption already makes its verdict unknown.
  if (!reachedEnd(run) || interruptionsOf(run).length > 0) return [];

  const checkers: Checker[] = [];
  if (groupOfKey !== undefined) {
    const input = { ...run, groups, groupOfKey, boundMs };
    // A busy machine excuses a missed time bound (see downgrade.ts).
    const timing = { isBoundByTime: true, restsOnRecoveryBound: true } as const;
    checkers.push({ name: "availability", check: () => ({ ...checkAvailability(input), ...timing }) });
  }
  if (statuses !== undefined) {
    const quietSinceNs = startOfPhase(history.others, "quiet");
    const check = () => judgeStuckReplicas(checkCatchUp({ statuses, groups, quietSinceNs, boundMs }), run);
    checkers.push({ name: "catch-up", check });
  }
  return checkers;
}

/**
 * Checks that the decided logs hold every acknowledged write. If the system had not recovered by the end of the run, a
 * missing write may still exist, for example on a node that is down. The result is then unknown, and no violation.
 */
function checkWritesAreLogged(run: PackedRun, logs: DecidedLogs): CheckerResult {
  const result = checkAcknowledged(run.history, logs);
  if (run.isUnsettled !== true) return result;
  const why = "not seen again, but the system had not settled";
  return downgrade(result, [{ cause: "not-settled", why, covers: "wrong-data" }]);
}
