// The workload `log-transactions`, for systems with transactions as Kafka has them. transact.ts has the form of
// its requests, transaction-load.ts its load, and transaction-final-reads.ts its final reads. The checker is that of
// all logs (checker.ts).
import { anyAnswer, arrayOrEmpty, type Effect } from "../../../checker/index.js";
import type { ClientRequest } from "../../../cluster/index.js";
import { fieldOf, transactFunction, type ConsumerIsolation } from "../../../history/index.js";
import {
  declareFunctions,
  generatedWorkload,
  shapeOptions,
  share,
  wholeNumber,
  withoutStaleReads,
  type MissedBugs,
  type Workload,
} from "../../../workloads/index.js";
import { offsetLog } from "./checker.js";
import { isCommittedOffset, isolationOf, isTransactOutput, pollOf, transactAnswerForm } from "./operations.js";
import { pollSignature, problemOfMessages } from "./polls.js";
import { TransactionFinalReads } from "./transaction-final-reads.js";
import { committedOffsetOf, logsOf, pipelinesOf, TransactionLoad, type Pipeline } from "./transaction-load.js";
import { committedOffsetFunction } from "./transact.js";

const isCommit: Effect["isIn"] = ({ input }) => fieldOf(input, "end") === "commit";

const { functions, reads, signatures } = declareFunctions({
  [transactFunction]: {
    effect: { did: "committed", isIn: isCommit, wasDue: isCommit },
    stores: (input) => arrayOrEmpty(fieldOf(input, "sends") ?? null).map((send) => arrayOrEmpty(send)[1] ?? null),
    answer: (output, written) =>
      isTransactOutput(output)
        ? problemOfMessages(output.consumed, written)
        : `but transact answers "ok":${transactAnswerForm}`,
  },
  poll: pollSignature,
  [committedOffsetFunction]: {
    effect: anyAnswer,
    reads: true,
    answer: (output) => (isCommittedOffset(output) ? null : "but committed-offset answers an offset from 0, or null"),
  },
});

/** The requests with which the final reads begin. Each node must answer them. */
const firstReadsOf = (pipelines: readonly Pipeline[], isolation: ConsumerIsolation): readonly ClientRequest[] => [
  ...logsOf(pipelines).map(({ key }) => pollOf(key, 0, isolation)),
  ...pipelines.map(committedOffsetOf),
];

function notTested(consistency: string | undefined): MissedBugs {
  const stale = { "stale-reads": "A poll or a read of a committed offset may be stale, which is no violation." };
  if (isolationOf(consistency) === "read-committed") return stale;
  return { ...stale, "aborted-reads": "At read-uncommitted, polls cannot tell whether a transaction was committed." };
}

export const logTransactions: Workload = generatedWorkload(
  {
    name: "log-transactions",
    listing: { place: 140 },
    description:
      "This workload tests exactly-once processing with transactions as Kafka has them. Each key is an input log " +
      "with a consumer group and a transactional id. A transaction consumes records, sends an output for each, " +
      "sends further records to several logs, and adds the consumer's offset. It then commits or aborts. At " +
      "times, two clients compete for one transactional id.\n\n" +
      "`--consistency` names the isolation level of the consumers: `read-committed` (the default) or " +
      "`read-uncommitted`. [The model](models.md#transactions-on-logs) says what a client must do.",
    checker: offsetLog,
    functions,
    reads,
    signatures,
    readsOf: (keys, options) =>
      firstReadsOf(pipelinesOf({ keys: keys.map(String), options }), isolationOf(options.consistency)),
    hasOwnFinalReads: true,
    // The names of its output logs and of its transactional ids are its own, and its checker needs a level of its own.
    keepsToKeys: false,
    notTested,
    prefers: { keys: 4 },
    requirementsBeyond: {
      mean_concurrency: "one client at a time has a key, so the run must meet takeovers instead",
      ...withoutStaleReads("a poll may be stale, and the final polls expose every lost message"),
    },
  },
  [
    share("read_share", 0.4, "share of polls and reads of committed offsets; it rises if transactions are slow"),
    share("abort_share", 0.25, "share of transactions that abort on purpose"),
    share("takeover_share", 0.03, "share of transactions after which a second client competes for the key"),
    wholeNumber("max_sends", 4, [1, 64], "largest number of records that a transaction sends besides its outputs"),
    ...shapeOptions,
  ],
  (loadContext) => {
    const { options } = loadContext;
    const isolation = isolationOf(options.consistency);
    const pipelines = pipelinesOf(loadContext);
    return {
      load: new TransactionLoad(pipelines, isolation, loadContext),
      finalReads: (boundMs, without) =>
        new TransactionFinalReads(pipelines, isolation, options.nodes, boundMs, without),
      declared: { functions, reads, finalReads: firstReadsOf(pipelines, isolation) },
    };
  },
);
