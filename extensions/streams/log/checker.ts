// The checker of Kafka-like logs, in which `send` appends a message and returns its offset, and `poll` reads from an
// offset. The anomalies are those of "Jepsen: Redpanda 21.10.1" (2022). The check has four stages:
//
// 1. logs.ts collects all answers, and finds those that contradict each other.
// 2. transactions.ts judges what only the whole history shows about transactions.
// 3. exactly-once.ts compares what transactions have consumed with their outputs and their committed offsets.
// 4. coverage.ts and transaction-coverage.ts ask whether the polls have shown every message that they must show.
//
// Each stage reports to anomalies.ts, which writes the violations.
import {
  endOf,
  nodeOf,
  resultOf,
  listsOf,
  unknownReason,
  whySessionsAreUnknown,
  withModel,
  type CheckerResult,
  type Recorded,
} from "../../../checker/index.js";
import { countWhile, plural } from "../../../common/index.js";
import { consumerIsolations, itemAt, filter, type Operation } from "../../../history/index.js";
import { judgeCoverage } from "./coverage.js";
import { judgeCommittedOffsets, judgeProcessing, observeOutputs } from "./exactly-once.js";
import { isPolled } from "./log.js";
import { Logs } from "./logs.js";
import { offsetLogName as name } from "./anomalies.js";
import { judgeFinalPolls, judgeLastMessages, judgeSkipped, judgeUnplaced } from "./transaction-coverage.js";
import { judgeTransactions } from "./transactions.js";
import { entriesOf, isolationOf, logFunctions } from "./operations.js";

export function checkOffsetLog(run: Recorded): CheckerResult {
  const logs = new Logs(listsOf(run).operations, isolationOf(run.consistency)).catchUp();
  if (logs.problem !== null) return resultOf(name, [], undefined, [unknownReason("model-does-not-fit", logs.problem)]);

  judgeCommits(logs);
  observeOutputs(logs);
  // Warnings, and reasons for an unknown result. The violations of all stages are collected in `logs`.
  const ofTransactions = judgeTransactions(logs);
  judgeSkipped(logs);
  judgeUnplaced(logs);
  const ofProcessing = judgeProcessing(logs);
  // The remaining stages only look for missing messages. All violations until here come from answers that contradict
  // each other.
  const isConsistent = logs.violations.length === 0;

  const ofFinalPolls = logs.hasTransactions ? judgeFinalPolls(logs, run) : null;
  const unknownReasons = [
    ...(ofFinalPolls?.unknown ?? []),
    ...judgeCoverage(logs, run),
    ...judgeLastMessages(logs, run),
    ...judgeCommittedOffsets(logs, run),
    ...ofProcessing,
    ...ofTransactions.unknown,
  ];
  const warnings = [...ofTransactions.warnings, ...(ofFinalPolls?.warnings ?? [])];

  const sessionDoubt = hasOvertakenSend(logs) ? whySessionsAreUnknown(logs.operations) : null;
  if (sessionDoubt !== null) unknownReasons.push(sessionDoubt);

  // For each log: how many of its acknowledged messages a poll has shown.
  const polledByLog = logs.all.map(
    ({ records }) => records.filter((record) => record.isAcknowledged && isPolled(record)).length,
  );
  const polledMessages = polledByLog.reduce((sum, count) => sum + count, 0);
  const polledLogs = polledByLog.filter((count) => count > 0).length;
  if (polledMessages === 0 && unknownReasons.length === 0)
    unknownReasons.push(unknownReason("no-observation", "no send was acknowledged"));

  const processedRecords = logs.all.reduce((sum, { processedBy }) => sum + processedBy.size, 0);
  const processed = processedRecords === 0 ? "" : `, and transactions processed ${plural(processedRecords, "record")}`;

  return {
    ...resultOf(name, logs.violations, undefined, isConsistent ? unknownReasons : []),
    message: `Polls showed ${plural(polledMessages, "acknowledged message")} in ${plural(polledLogs, "log")}${processed}.`,
    ...(warnings.length === 0 ? {} : { warnings }),
    // If no answers contradict each other, a violation only says that a message did not appear in time. `isBoundByTime`
    // makes such a violation an unknown result if the machine was too busy.
    ...(isConsistent && logs.violations.length > 0 ? { isBoundByTime: true, restsOnRecoveryBound: true } : {}),
  };
}

/**
 * Whether some send has a lower offset than one that had returned before its call. Only then does the verdict depend on
 * sessions, because only such a pair can be a reordered send of one client.
 */
function hasOvertakenSend(logs: Logs): boolean {
  return logs.all.some(({ records }) => {
    let latestCallNs = -Infinity;
    return records.some(({ send }) => {
      const isOvertaken = (logs.returnsNs[send.index] ?? Infinity) <= latestCallNs;
      latestCallNs = Math.max(latestCallNs, send.callNs);
      return isOvertaken;
    });
  });
}

/** The state of the check for each history that is still growing, so that each answer is read only once. */
const growing = new WeakMap<object, Logs>();

/**
 * Checks logs with `send` and `poll`. Offsets may have holes, and a poll may be stale or short. But each
 * offset has one message, each message has one offset, and a poll leaves none out. A transaction takes effect as a
 * whole or not at all, and each record that transactions consume is processed exactly once.
 */
export const offsetLog = withModel(name, {
  name,
  question: "whether each message keeps one offset of its own, and polls show all messages in order",
  functions: logFunctions,
  traits: { options: ["consistency"], levels: consumerIsolations },
  check: checkOffsetLog,
  checkPrefix(run) {
    const { operations } = listsOf(run);
    const logs = growing.getOrInsertComputed(operations, () => new Logs(operations, isolationOf(run.consistency)));
    return resultOf(name, logs.catchUp().violations);
  },
});

/** The call of a commit, and the highest offset of one log that this commit or an earlier one has named. */
interface Commit {
  readonly callNs: number;
  readonly highest: number;
}

/** For each log, the commits that may have taken effect, in the order of their calls. */
function commitsByKey(logs: Logs): ReadonlyMap<string, readonly Commit[]> {
  const byKey = new Map<string, Commit[]>();
  for (const { function: functionName, outcome, input, callNs } of logs.ofKind("commit")) {
    if (functionName !== "commit" || outcome === "fail") continue;

    for (const [key, offset] of entriesOf(input)) {
      const commits = byKey.getOrInsert(key, []);
      commits.push({ callNs, highest: Math.max(Number(offset), commits.at(-1)?.highest ?? -Infinity) });
    }
  }
  return byKey;
}

/**
 * Judges the committed offsets of Maelstrom's workload. An offset that `list-committed` returns may be old, but it must
 * not be so high that a new consumer would skip a message.
 */
function judgeCommits(logs: Logs): void {
  const byKey = commitsByKey(logs);
  const isListing = ({ function: functionName, outcome }: Operation): boolean =>
    functionName === "list-committed" && outcome === "ok";

  for (const listing of filter(logs.ofKind("commit"), isListing)) {
    const returnNs = listing.returnNs ?? Infinity;
    for (const [key, listed] of entriesOf(listing.output)) {
      const commits = byKey.get(key) ?? [];
      // Only the commits that were called before the listing returned can have had an effect on its answer.
      const begun = countWhile(commits.length, (index) => itemAt(commits, index).callNs <= returnNs);
      const highest = commits[begun - 1]?.highest ?? -1;
      const uncommitted = logs.logOf(key).recordFrom(highest + 1);
      // Some programs list the first offset that is not committed, in place of the last that is. A consumer that starts
      // there skips nothing, so only a higher offset is wrong.
      if (uncommitted === undefined || typeof listed !== "number" || listed <= uncommitted.offset) continue;

      const committed = highest < 0 ? "no client had committed any" : `clients had committed at most ${highest}`;
      const message = `${nodeOf(listing)} lists offset ${listed} as committed (${endOf(listing)}), but ${committed}. A new consumer would skip offset ${uncommitted.offset}.`;
      logs.anomalies.reportWrongCommit(logs.logOf(key), listing, message);
    }
  }
}
