// Clients send unique values to logs, and poll them by offset.
import { anyAnswer } from "../../checker/index.js";
import type { Random } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import { returns } from "../effects.js";
import { generatedWorkload, withoutStaleReads, type Beginning } from "../generated-workload.js";
import { pickerOf, shapeOptions } from "../load-shape.js";
import { share } from "../options.js";
import { TaskLoad, type Task, type TaskSource } from "../task-load.js";
import type { Workload } from "../workload.js";
import { offsetLog } from "./checker.js";
import { FinalPolls } from "./final-polls.js";
import { isOffset, offsetAfter, pollOf, validateLogOperation } from "./operations.js";
import { declareFunctions, rowsIn } from "../signatures.js";
import { firstProblem } from "../../cluster/index.js";

/** Most polls go on where the last one through their node ended. These shares begin elsewhere. */
const atNewestShare = 0.2;
const atOldShare = 0.02;

/** What the clients know of a log. */
interface Known {
  readonly key: string;
  /** Offsets of acknowledged or polled messages. -1 before the first. */
  first: number;
  highest: number;
  /** By node: where its consumer goes on. */
  readonly next: number[];
}

function note(known: Known, offset: number): void {
  if (known.first < 0) known.first = offset;
  known.highest = Math.max(known.highest, offset);
}

function sourceOf(logs: readonly Known[], { options }: Beginning, random: Random): TaskSource {
  const pick = pickerOf(options);
  let sent = 0;
  const write = (): Task => {
    const known = logs[sent] ?? pick(random, logs);
    return {
      first: { function: "send", key: known.key, input: `m${(sent += 1)}` },
      after({ outcome, output }) {
        if (outcome === "ok" && isOffset(output)) note(known, output);
        return null;
      },
    };
  };
  const elsewhere = ({ first, highest }: Known): number | null => {
    if (highest < 0) return null;
    if (random.chance(atOldShare)) return first + Math.floor(random.unit() * (highest - first));
    return random.chance(atNewestShare) ? highest : null;
  };
  const read = (written: JsonValue, thread: number): Task => {
    const known = logs.find(({ key }) => key === written) ?? pick(random, logs);
    const node = thread % options.nodes.length;
    const next = known.next[node] ?? 0;
    const from = elsewhere(known) ?? next;
    return {
      first: pollOf(known.key, from),
      after({ outcome, output }) {
        const after = outcome === "ok" ? offsetAfter(from, output) : from;
        if (after > from) note(known, after - 1);
        if (from <= next) known.next[node] = Math.max(after, known.next[node] ?? 0);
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
    // A user's own poll, without an offset, may take a message out. It may also have another answer.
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
  (beginning) => {
    const { keys, options, own } = beginning;
    const logs = keys.map((key): Known => ({ key, first: -1, highest: -1, next: [] }));
    return {
      load: new TaskLoad((random) => sourceOf(logs, beginning, random), beginning, "log", own("poll_share")),
      finalReads: (boundMs, without) =>
        new FinalPolls(new Map(logs.map(({ key, highest }) => [key, highest])), options.nodes, boundMs, without),
      declared: { functions, reads, finalReads: readsOf(keys) },
    };
  },
);
