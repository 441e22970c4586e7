// The checker of logs with offsets. The anomalies are those of "Jepsen: Redpanda 21.10.1" (2022).
import {
  endOf,
  getOrCreate,
  nodeOf,
  resultOf,
  sequencesOf,
  unknownReason,
  withModel,
  type CheckerResult,
  type Recorded,
} from "../../checker/index.js";
import { countWhile, plural } from "../../common/index.js";
import { itemAt, filter } from "../../history/index.js";
import { judgeCoverage } from "./coverage.js";
import { isPolled } from "./log.js";
import { Logs } from "./logs.js";
import { offsetLogName as name } from "./mistakes.js";
import { judgeFinalPolls, judgeUnplaced } from "./transaction-coverage.js";
import { judgeTransactions } from "./transactions.js";
import { entriesOf } from "./operations.js";

export function checkOffsetLog(run: Recorded): CheckerResult {
  const logs = new Logs(sequencesOf(run).operations).catchUp();
  if (logs.problem !== null) return resultOf(name, [], undefined, [unknownReason("answers-malformed", logs.problem)]);
  judgeCommits(logs);
  const whole = judgeTransactions(logs);
  judgeUnplaced(logs);
  const isConsistent = logs.violations.length === 0;
  const end = logs.maxSteps >= 0 ? judgeFinalPolls(logs, run) : null;
  const unknownReasons = [...(end?.unknown ?? []), ...judgeCoverage(logs, run), ...whole.unknown];
  const warnings = [...whole.warnings, ...(end?.warnings ?? [])];
  const shown = logs.all.map(({ records }) => records.filter((one) => one.isAcknowledged && isPolled(one)).length);
  const total = shown.reduce((sum, count) => sum + count, 0);
  const read = shown.filter((count) => count > 0).length;
  if (total === 0 && unknownReasons.length === 0)
    unknownReasons.push(unknownReason("no-observation", "no send was acknowledged"));
  return {
    ...resultOf(name, logs.violations, undefined, isConsistent ? unknownReasons : []),
    message: `Polls showed ${plural(total, "acknowledged message")} in ${plural(read, "log")}.`,
    ...(warnings.length === 0 ? {} : { warnings }),
    // Without a contradiction, the violation rests on a time limit.
    ...(isConsistent && logs.violations.length > 0 ? { isBoundByTime: true } : {}),
  };
}

const growing = new WeakMap<object, Logs>();

/**
 * Checks logs with `send` and `poll`. Offsets may have holes, and a poll may be stale or short. But each
 * offset has one message, each message has one offset, and a poll leaves none out.
 */
export const offsetLog = withModel(name, {
  name,
  question: "whether each message keeps one offset of its own, and polls show all messages in order",
  functions: ["send", "poll", "commit", "list-committed"],
  check: checkOffsetLog,
  checkPrefix(run) {
    const { operations } = sequencesOf(run);
    const logs = getOrCreate(growing, operations, () => new Logs(operations));
    return resultOf(name, logs.catchUp().violations);
  },
});

/** Maelstrom's committed offsets. One may be old, but it must not let a new consumer skip a message. */
function judgeCommits(logs: Logs): void {
  const commits = new Map<string, { readonly callNs: number; readonly highest: number }[]>();
  for (const { function: name, outcome, input, callNs } of logs.ofKind("commit")) {
    if (name !== "commit" || outcome === "fail") continue;
    for (const [key, offset] of entriesOf(input)) {
      const own = getOrCreate(commits, key, () => []);
      own.push({ callNs, highest: Math.max(Number(offset), own.at(-1)?.highest ?? -Infinity) });
    }
  }
  for (const list of filter(logs.ofKind("commit"), (one) => one.function === "list-committed" && one.outcome === "ok"))
    for (const [key, listed] of entriesOf(list.output)) {
      const own = commits.get(key) ?? [];
      const begun = countWhile(own.length, (at) => itemAt(own, at).callNs <= (list.returnNs ?? Infinity));
      const highest = own[begun - 1]?.highest ?? -1;
      const next = logs.logOf(key).from(highest + 1);
      // Some programs list the first offset that is not committed, so the listed one is not skipped.
      if (next === undefined || typeof listed !== "number" || listed <= next.offset) continue;
      const committed = highest < 0 ? "no client had committed any" : `clients had committed at most ${highest}`;
      const message = `${nodeOf(list)} lists offset ${listed} as committed (${endOf(list)}), but ${committed}. A new consumer would skip offset ${next.offset}.`;
      logs.mistakes.commit(logs.logOf(key), list, message);
    }
}
