// The workload `log`, for Kafka-like systems. Each key is a log. Clients send unique values to it, and poll them by
// offset. polls.ts has the polls of the load, final-polls.ts the final reads, and checker.ts the checker.
import { anyAnswer } from "../../../checker/index.js";
import type { Random } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import {
  declareFunctions,
  generatedWorkload,
  pickerOf,
  shapeOptions,
  share,
  sizedValue,
  TaskLoad,
  withoutStaleReads,
  type GeneratorContext,
  type LoadContext,
  type Task,
  type TaskSource,
  type Workload,
} from "../../../workloads/index.js";
import { offsetLog } from "./checker.js";
import { FinalPolls, type FinalRequests } from "./final-polls.js";
import { isOffset, pollOf } from "./operations.js";
import { noteOffset, pollSignature, pollTask, unknownLog, type KnownLog } from "./polls.js";

function sourceOf(logs: readonly KnownLog[], { options }: LoadContext, random: Random): TaskSource {
  const pick = pickerOf(options);
  /** How many sends have been created so far. This also makes their values unique. */
  let sent = 0;

  const write = (context?: GeneratorContext): Task => {
    // The first sends go to each log once.
    const known = logs[sent] ?? pick(random, logs);
    sent += 1;
    return {
      first: { function: "send", key: known.key, input: sizedValue(`m${sent}`, context) },
      after({ outcome, output }) {
        if (outcome === "ok" && isOffset(output)) noteOffset(known, output);
        return null;
      },
    };
  };

  /** Creates a poll. `written` is the key of a log that was just used and is to be polled, or null for any log. */
  const read = (written: JsonValue, thread: number): Task => {
    const known = logs.find(({ key }) => key === written) ?? pick(random, logs);
    return pollTask(known, thread % options.nodes.length, random);
  };

  return { read, write };
}

const { functions, reads, signatures } = declareFunctions({
  send: { effect: anyAnswer, stores: (input) => [input] },
  poll: pollSignature,
});
const readsOf = (keys: readonly JsonValue[]) => keys.map((key) => pollOf(key, 0));

function finalRequests(): FinalRequests {
  let sentCount = 0;
  return {
    poll: pollOf,
    lastMessage(key) {
      sentCount += 1;
      return { function: "send", key, input: `last${sentCount}` };
    },
    offsetIn: (output) => output,
  };
}

export const log: Workload = generatedWorkload(
  {
    name: "log",
    listing: { place: 130, placeAsDefault: 5 },
    description:
      "Each key is a log, like a partition of Kafka. Clients send unique values, and poll for the messages from " +
      "some offset on. At the end they send a last message to each log, and read the whole log through every " +
      "node. [The model](models.md#logs-with-offsets) says what a client must answer.",
    checker: offsetLog,
    functions,
    reads,
    signatures,
    readsOf,
    hasOwnFinalReads: true,
    notTested: { "stale-reads": "A poll may end before the newest message, so a stale one is no violation." },
    prefers: { keys: 4 },
    requirementsBeyond: {
      mean_concurrency: "a lost message shows without concurrent operations",
      ...withoutStaleReads("a poll may be stale, and the final polls expose every lost message"),
    },
  },
  [share("poll_share", 0.5, "share of polls among the operations"), ...shapeOptions],
  (loadContext) => {
    const { keys, options, numberOption } = loadContext;
    const logs = keys.map(unknownLog);
    const requests = finalRequests();
    return {
      load: new TaskLoad(
        (random) => sourceOf(logs, loadContext, random),
        loadContext,
        "log",
        numberOption("poll_share"),
      ),
      finalReads: (boundMs, without) =>
        new FinalPolls(
          logs.map(({ key, highest }) => ({ key, from: 0, highest })),
          requests,
          options.nodes,
          boundMs,
          without,
        ),
      declared: { functions, reads, finalReads: readsOf(keys) },
    };
  },
);
