// The workload `log`, for Kafka-like systems. Each key is a log. Clients send unique values to it, and poll them by
// offset. Each node has one consumer of each log: most polls go on where the last one through that node ended. A few
// begin at the newest offset or at an old one. final-polls.ts has the final reads, and checker.ts the checker.
import { anyAnswer } from "../../checker/index.js";
import type { Random } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import { returns } from "../effects.js";
import { generatedWorkload, withoutStaleReads, type LoadContext } from "../generated-workload.js";
import { pickerOf, shapeOptions } from "../load-shape.js";
import { share } from "../options.js";
import { TaskLoad, type Task, type TaskSource } from "../task-load.js";
import type { Workload } from "../workload.js";
import { offsetLog } from "./checker.js";
import { FinalPolls } from "./final-polls.js";
import { isOffset, offsetAfter, pollOf, validateLogOperation } from "./operations.js";
import { declareFunctions, rowsIn } from "../signatures.js";
import { firstProblem } from "../../cluster/index.js";

/** The chance that a poll begins at a random old offset. */
const atOldShare = 0.02;
/** Of the remaining polls, this share begins at the newest offset. */
const atNewestShare = 0.2;

/** What the clients know of a log. */
interface KnownLog {
  readonly key: string;
  /** The first offset that the clients learnt from an answer, or -1 before that. */
  first: number;
  /** The highest offset that the clients have learnt, or -1. */
  highest: number;
  /** By the index of a node: the offset at which its consumer goes on. */
  readonly next: number[];
}

function noteOffset(known: KnownLog, offset: number): void {
  if (known.first < 0) known.first = offset;
  known.highest = Math.max(known.highest, offset);
}

function sourceOf(logs: readonly KnownLog[], { options }: LoadContext, random: Random): TaskSource {
  const pick = pickerOf(options);
  /** How many sends have been created so far. This also makes their values unique. */
  let sent = 0;

  const write = (): Task => {
    // The first sends go to each log once.
    const known = logs[sent] ?? pick(random, logs);
    sent += 1;
    return {
      first: { function: "send", key: known.key, input: `m${sent}` },
      after({ outcome, output }) {
        if (outcome === "ok" && isOffset(output)) noteOffset(known, output);
        return null;
      },
    };
  };

  /** Draws an old or the newest offset for a poll. Returns null if the poll is to go on where the consumer stands. */
  const drawOtherOffset = ({ first, highest }: KnownLog): number | null => {
    if (highest < 0) return null;
    if (random.chance(atOldShare)) return first + Math.floor(random.unit() * (highest - first));
    return random.chance(atNewestShare) ? highest : null;
  };

  /** Creates a poll. `written` is the key of a log that was just used and is to be polled, or null for any log. */
  const read = (written: JsonValue, thread: number): Task => {
    const known = logs.find(({ key }) => key === written) ?? pick(random, logs);
    const node = thread % options.nodes.length;
    const next = known.next[node] ?? 0;
    const from = drawOtherOffset(known) ?? next;
    return {
      first: pollOf(known.key, from),
      after({ outcome, output }) {
        const nextOffset = outcome === "ok" ? offsetAfter(from, output) : from;
        if (nextOffset > from) noteOffset(known, nextOffset - 1);
        // A poll that began further ahead must not move the consumer, which would then skip messages.
        if (from <= next) known.next[node] = Math.max(nextOffset, known.next[node] ?? 0);
        return null;
      },
    };
  };

  return { read, write };
}

const { functions, reads, signatures } = declareFunctions({
  send: { effect: anyAnswer, stores: (input) => [input] },
  poll: {
    effect: returns("a message"),
    buffered: true,
    // A user's workload may also have a function `poll`, which takes no offset and removes a message. So only a poll
    // with an offset counts as a read.
    reads: (input) => typeof input === "number",
    answer: (output, written) => firstProblem(rowsIn(output), ([, value = null]) => written.problemOfValue(value)),
  },
});
const readsOf = (keys: readonly JsonValue[]) => keys.map((key) => pollOf(key, 0));

export const log: Workload = generatedWorkload(
  {
    name: "log",
    description:
      "Each key is a log. Clients send unique values, and poll from offsets. In the end they send a last message to each log, and read all of it through every node. [The model](models.md#logs-with-offsets) says what a client must answer.",
    checker: offsetLog,
    functions,
    reads,
    signatures,
    problemOfOperation: validateLogOperation,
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
    const logs = keys.map((key): KnownLog => ({ key, first: -1, highest: -1, next: [] }));
    return {
      load: new TaskLoad(
        (random) => sourceOf(logs, loadContext, random),
        loadContext,
        "log",
        numberOption("poll_share"),
      ),
      finalReads: (boundMs, without) =>
        new FinalPolls(new Map(logs.map(({ key, highest }) => [key, highest])), options.nodes, boundMs, without),
      declared: { functions, reads, finalReads: readsOf(keys) },
    };
  },
);
