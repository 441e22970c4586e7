// The polls of the load, for the workloads `log` and `log-transactions`. Each node has one consumer of each log: most
// polls go on where the last one through that node ended. A few begin at the newest offset or at an old one.
import { firstProblem, type WrittenKey } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { ConsumerIsolation, JsonValue } from "../../../history/index.js";
import { returns, rowsIn, type DeclaredFunctions, type Task } from "../../../workloads/index.js";
import { firstOffsetIn, offsetAfter, pollOf } from "./operations.js";
import { originOfOutput } from "./transact.js";

/** The chance that a poll begins at a random old offset. */
const atOldShare = 0.02;
/** Of the remaining polls, this share begins at the newest offset. */
const atNewestShare = 0.2;

/** What the clients know of a log. */
export interface KnownLog {
  readonly key: string;
  /** The first offset that the clients learnt from an answer, or -1 before that. */
  first: number;
  /** The highest offset that the clients have learnt, or -1. */
  highest: number;
  /** By the index of a node: the offset at which its consumer goes on. */
  readonly next: number[];
}

/** A log of which no answer has told anything yet. */
export const unknownLog = (key: string): KnownLog => ({ key, first: -1, highest: -1, next: [] });

export function noteOffset(known: KnownLog, offset: number): void {
  if (known.first < 0) known.first = offset;
  known.highest = Math.max(known.highest, offset);
}

/** Draws an old or the newest offset for a poll. Returns null if the poll is to go on where the consumer stands. */
function drawOtherOffset({ first, highest }: KnownLog, random: Random): number | null {
  if (highest < 0) return null;
  if (random.chance(atOldShare)) return first + Math.floor(random.unit() * (highest - first));
  return random.chance(atNewestShare) ? highest : null;
}

/** Creates a poll through the node with the index `node`. */
export function pollTask(known: KnownLog, node: number, random: Random, isolation?: ConsumerIsolation): Task {
  const next = known.next[node] ?? 0;
  const from = drawOtherOffset(known, random) ?? next;
  return {
    first: pollOf(known.key, from, isolation),
    after({ outcome, output }) {
      const nextOffset = outcome === "ok" ? offsetAfter(from, output) : from;
      if (nextOffset > from) noteOffset(known, nextOffset - 1);
      // A poll that began further ahead must not move the consumer, which would then skip messages.
      if (from <= next) known.next[node] = Math.max(nextOffset, known.next[node] ?? 0);
      return null;
    },
  };
}

/** Says which of the messages, each `[offset, value]`, a client has garbled. Null if none. */
export function problemOfMessages(messages: JsonValue, written: WrittenKey): string | null {
  return firstProblem(rowsIn(messages), ([, value = null]) => {
    const isBuiltFromUndecodedInput = /^b?["']/.test(originOfOutput(value)?.value ?? "");
    if (isBuiltFromUndecodedInput) return 'but an output has its input without quotes, as in "t7:8:m3"';
    return written.problemOfValue(value);
  });
}

export const pollSignature: DeclaredFunctions[string] = {
  effect: returns("a message"),
  buffered: true,
  // A user's workload may also have a function `poll`, which takes no offset and removes a message. So only a poll
  // with an offset counts as a read.
  reads: (input) => firstOffsetIn(input) !== undefined,
  answer: problemOfMessages,
};
