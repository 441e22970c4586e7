// Turns the anomalies of logs into violations, each with a message and a picture (pictures.ts). The other files of this
// folder find the anomalies, and call one `report…` method for each. One bug usually repeats all through a run, so only
// the first example of each kind is kept.
import { endOf, nodeOf, show, violationAt, type SideBySide, type Violation } from "../../../checker/index.js";
import { itemAt, transactInputOf, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import type { Dependency } from "./cycles.js";
import type { Log, LogRecord, Observation, Unplaced } from "./log.js";
import { fateOf } from "./operations.js";
import { batchIn, drawAsReceived, drawByOffset, drawTransaction } from "./pictures.js";

/** The name of the checker and of its model. */
export const offsetLogName = "offset-log";

/**
 * The class of the violation for each kind of anomaly. The `report…` method that adds a kind says what it means. The
 * kinds are a part of stored fingerprints, so they must keep their names.
 */
const classByKind = {
  stranger: "value from nowhere",
  refused: "read of a failed write",
  "two messages": "duplicate offset",
  "two offsets": "duplicate record",
  "send order": "reordered send",
  "poll order": "wrong answer",
  "poll start": "wrong answer",
  commit: "wrong answer",
  skip: "lost write",
  replaced: "lost write",
  unseen: "lost write",
  passed: "lost write",
  unplaced: "lost write",
  "own send": "precommitted read",
  cycle: "G1c",
  torn: "torn transaction",
  "processed twice": "processed twice",
  unprocessed: "never processed",
  "processed late": "offset went back",
  "offset behind": "lost offset",
} as const;

type Kind = keyof typeof classByKind;

/** Either the offsets to mark in the picture of `drawByOffset`, or a function that draws a different picture. */
type Marks = readonly number[] | (() => SideBySide);

/** A message describes at most this many dependencies of a cycle. */
const maxDependenciesInMessage = 6;
/** A message lists about this many offsets of a poll on each side of the wrong one. */
const offsetsAround = 3;

/** Names who performed an operation: its node, and the id of its transaction if it has one. */
function actorOf(operation: Operation): string {
  const id = transactInputOf(operation)?.id;
  return id === undefined ? nodeOf(operation) : `transaction ${id} on ${nodeOf(operation)}`;
}

const actorWithTime = (operation: Operation): string => `${actorOf(operation)} (${endOf(operation)})`;

/** An operation which shows that a consumer group has committed `offset` or a higher one. */
export interface Progress {
  readonly offset: number;
  /** A read of the committed offset, or a committed transaction that consumed the record just before `offset`. */
  readonly operation: Operation;
  /** The offset was committed by this time. */
  readonly doneNs: number;
}

function describeProgress({ offset, operation }: Progress): string {
  const verb = transactInputOf(operation) === null ? "read the committed" : "committed the";
  return `${actorOf(operation)} ${verb} offset ${offset} (${endOf(operation)})`;
}

export class Anomalies {
  readonly #found = new Map<Kind, Violation>();
  /**
   * Whether the "skip" in `#found` is of the sort that is easiest to understand: a poll left out a message that an
   * earlier operation had shown.
   */
  #hasPlainSkip = false;

  constructor(private readonly operations: ReadonlyList<Operation>) {}

  get violations(): readonly Violation[] {
    // "replaced" and "skip" both say that a message is lost. A verdict ranks classes by their number of violations, so
    // the loss must not count twice. If there is a "skip", "replaced" is left out.
    const hasSkip = this.#found.has("skip");
    return [...this.#found].filter(([kind]) => kind !== "replaced" || !hasSkip).map(([, violation]) => violation);
  }

  /** An answer shows a value that no client had sent. */
  reportUnsentValue(log: Log, seen: Observation): void {
    const message = (): string => `${this.#describe(log, seen)}, but no client had sent that to this key.`;
    this.#add("stranger", log, [seen.operationIndex], [seen.offset], message);
  }

  /** An answer shows the value of a send that certainly failed. */
  reportFailedSendSeen(log: Log, sendIndex: number, seen: Observation): void {
    this.#add("refused", log, [sendIndex, seen.operationIndex], [seen.offset], () => {
      const send = this.at(sendIndex);
      const shown = this.#describe(log, seen);
      const input = transactInputOf(send);
      if (input !== null) {
        const end = input.end === "abort" ? "was asked to abort" : `failed with ${send.error ?? "an error"}`;
        return `${shown}, although ${actorOf(send)}, which sent it, ${end} (${endOf(send)}). This is an aborted read (G1a).`;
      }
      if (send.function !== "send")
        return `${shown}, although the transaction of ${nodeOf(send)} that sent it failed (${endOf(send)}). This is an aborted read (G1a).`;
      return `${shown}, although ${nodeOf(send)} refused it with ${send.error ?? "an error"}. That promises that nothing happened.`;
    });
  }

  /** Two answers put different values at one offset. */
  reportTwoValues(log: Log, earlier: Observation, later: Observation): void {
    this.#addPair("two messages", log, [earlier, later], (first, second) => {
      const isOneNode = this.at(earlier.operationIndex).node === this.at(later.operationIndex).node;
      const rule = isOneNode ? "Each offset holds one message." : "The nodes must agree on who gets each offset.";
      return `Two messages have one offset: ${first}, and ${second}. ${rule}`;
    });
  }

  /** Two answers put one value at different offsets. */
  reportTwoOffsets(log: Log, earlier: Observation, later: Observation): void {
    const message = (first: string, second: string) =>
      `A message that was sent once has two offsets: ${first}, and ${second}.`;
    this.#addPair("two offsets", log, [earlier, later], message);
  }

  /** The later of two sends by one client got the lower offset. */
  reportSendOrder(log: Log, earlier: Observation, later: Observation): void {
    const message = (first: string, second: string) =>
      `${first}. Then, for the same client, ${second}. Offsets must grow.`;
    this.#addPair("send order", log, [earlier, later], message);
  }

  /**
   * A poll shows another value at the offset of an acknowledged send. Counts only if the poll began after that send.
   */
  reportReplaced(log: Log, sent: Observation, polled: Observation): void {
    if (this.#found.has("replaced")) return;
    const isConcurrent = (this.at(sent.operationIndex).returnNs ?? Infinity) >= this.at(polled.operationIndex).callNs;
    if (isConcurrent) return;

    this.#addPair("replaced", log, [sent, polled], (first, second) => `${first}, but later ${second} in its place.`);
  }

  /** In the answer to a poll, the pair with the index `pairIndex` has no higher offset than the one before it. */
  reportPollOrder(log: Log, pollIndex: number, pairIndex: number): void {
    const picture = (): SideBySide => drawAsReceived(log, this.at(pollIndex), pairIndex);
    const message = (): string => `${this.#describePoll(log, pollIndex, pairIndex)}. They must ascend.`;
    this.#add("poll order", log, [pollIndex], picture, message);
  }

  /** The answer to a poll begins below the offset that the poll asked for. */
  reportEarlyPollStart(log: Log, pollIndex: number, offset: number): void {
    const message = (): string =>
      `${this.#describePoll(log, pollIndex, 0)}. A poll must not go back before its offset.`;
    this.#add("poll start", log, [pollIndex], [offset], message);
  }

  /** A poll leaves out a message that another answer shows. */
  reportSkip(log: Log, skipped: Observation, pollIndex: number): void {
    // The clearest example is the skip of a message that was known before the poll. So the first such skip replaces a
    // skip of another sort, if one is in `#found`.
    if (skipped.operationIndex < pollIndex && !this.#hasPlainSkip) {
      this.#hasPlainSkip = true;
      this.#found.delete("skip");
    }

    this.#add("skip", log, [skipped.operationIndex, pollIndex], [skipped.offset], () => {
      return `${this.#describeOmission(log, pollIndex, skipped)}. A client that goes on from there never gets that message.`;
    });
  }

  /** The final polls end before a message. `poll` is the empty poll that shows this. */
  reportNeverPolled(log: Log, seen: Observation, poll: Operation): void {
    const end = `the final polls of ${nodeOf(poll)} end before it (${endOf(poll)}), and no other final poll shows it`;
    this.#add(
      "unseen",
      log,
      [seen.operationIndex, poll.index],
      [seen.offset],
      () => `${this.#describe(log, seen)}, but ${end}.`,
    );
  }

  /** A member of a consumer group began to poll after a message that the group had yet to read. */
  reportSkippedByGroup(log: Log, seen: Observation, pollIndex: number): void {
    this.#add("passed", log, [seen.operationIndex, pollIndex], [seen.offset], () => {
      return `${this.#describeOmission(log, pollIndex, seen)}. Its group had read earlier messages, and no poll shows this one.`;
    });
  }

  /** A committed message whose offset is not known is lost. `reason` says why `poll` proves that. */
  reportLostUnplaced(log: Log, { send, value }: Unplaced, poll: Operation, reason: string): void {
    const id = transactInputOf(send)?.id;
    const transaction = id === undefined ? "a transaction that" : `transaction ${id}, which`;
    const message = `${nodeOf(send)} sent ${show(value)} in ${transaction} was committed (${endOf(send)}), but no poll shows it: ${reason}.`;
    this.#add("unplaced", log, [send.index, poll.index], [], () => message);
  }

  /** Polls show one message of a transaction, and prove that another one is missing. */
  reportTorn(
    transaction: Operation,
    shown: { readonly log: Log; readonly record: LogRecord },
    lost: { readonly log: Log; readonly value: JsonValue; readonly pollIndex: number },
  ): void {
    const { record } = shown;
    const picture = (): SideBySide => drawTransaction(actorOf(transaction), shown, lost);
    this.#add("torn", lost.log, [transaction.index, record.gapPollIndex, lost.pollIndex], picture, () => {
      const end = fateOf(transaction) === "committed" ? "committed" : "had no answer";
      const sent = `${show(record.value)} to key ${show(shown.log.key)} and ${show(lost.value)} to key ${show(lost.log.key)}`;
      const first = `${actorWithTime(this.at(record.gapPollIndex))} showed the first at offset ${record.offset}`;
      const second = `${actorWithTime(this.at(lost.pollIndex))} read past the place of the second, and no poll shows it`;
      return `${actorOf(transaction)} sent ${sent}, and ${end} (${endOf(transaction)}). ${first}, but ${second}. All messages of a transaction must take effect, or none.`;
    });
  }

  /** Two committed transactions have consumed one record. `later` is what the second one consumed. */
  reportProcessedTwice(log: Log, earlierIndex: number, later: Observation): void {
    const indices = [
      Math.min(earlierIndex, later.operationIndex),
      Math.max(earlierIndex, later.operationIndex),
    ] as const;
    this.#add("processed twice", log, indices, [later.offset], () => {
      const first = this.at(indices[0]);
      const second = this.at(indices[1]);
      const order =
        (first.returnNs ?? Infinity) < second.callNs
          ? "The second began after the first had committed, so the committed offset went back, or a replaced producer was not fenced."
          : "So a replaced producer was not fenced, or the first committed its outputs without its offset.";
      return `${actorWithTime(first)} and ${actorWithTime(second)} both consumed ${show(later.value)} at offset ${later.offset}, and both committed an output for it. ${order}`;
    });
  }

  /** The committed offset has passed a record that has no committed output. `poll` has read the output log. */
  reportUnprocessed(log: Log, record: LogRecord, progress: Progress, poll: Operation): void {
    this.#add(
      "unprocessed",
      log,
      [record.operationIndex, progress.operation.index, poll.index],
      [record.offset],
      () => {
        const passed = `${describeProgress(progress)}, but no committed transaction has an output for ${show(record.value)} at offset ${record.offset}`;
        return `${passed}: ${actorWithTime(poll)} read the outputs up to a later message. An offset must be committed together with its outputs.`;
      },
    );
  }

  /** A transaction processed a record that the committed offset had already passed before the transaction began. */
  reportProcessedLate(log: Log, record: LogRecord, progress: Progress, transaction: Operation): void {
    this.#add("processed late", log, [progress.operation.index, transaction.index], [record.offset], () => {
      const late = `${show(record.value)} at offset ${record.offset} was processed only by ${actorWithTime(transaction)}, which began later`;
      return `${describeProgress(progress)}, but ${late}. So that offset was committed without its outputs, and then went back.`;
    });
  }

  /** The last `read` of a committed offset is still below what a committed transaction has consumed. */
  reportOffsetBehind(log: Log, progress: Progress, read: Operation): void {
    this.#add("offset behind", log, [progress.operation.index, read.index], [progress.offset - 1], () => {
      const answer = `${nodeOf(read)} still read the committed offset ${show(read.output)} (${endOf(read)})`;
      return `${describeProgress(progress)}, but in the end ${answer}. A new consumer would process the same records again.`;
    });
  }

  /**
   * Each transaction of the chain polled a message of the one before it, and so must have committed after it. But the
   * chain is a cycle, or contradicts real time (cycles.ts). So some poll saw a message before its commit.
   */
  reportUncommittedRead(chain: readonly Dependency[]): void {
    const first = chain[0];
    const last = chain.at(-1);
    if (first === undefined || last === undefined) return;

    const nameOf = (index: number): string => actorWithTime(this.at(index));
    const polls = chain.slice(0, maxDependenciesInMessage).map(({ from, to, log, value }) => {
      const sender = from === to ? "its own transaction" : nameOf(from);
      return `${nameOf(to)} polled ${show(value)} of key ${show(log.key)} from ${sender}`;
    });
    if (chain.length > maxDependenciesInMessage) polls.push("so on");

    const isClosed = first.from === last.to;
    const realTime = isClosed ? "" : `, but ${nameOf(last.to)} had ended before ${nameOf(first.from)} began`;
    const message = `${polls.join(", and ")}${realTime}. So a poll showed a message before its commit.`;
    const indices = [first.from, ...chain.map(({ to }) => to)];
    this.#add(first.from === first.to ? "own send" : "cycle", first.log, indices, [], () => message);
  }

  /** The answer to a `list-committed` has too high an offset. */
  reportWrongCommit(log: Log, listing: Operation, message: string): void {
    this.#add("commit", log, [listing.index], [], () => message);
  }

  /** Adds an anomaly that consists of two observations. `message` gets the description of each. */
  #addPair(
    kind: Kind,
    log: Log,
    [first, second]: readonly [Observation, Observation],
    message: (first: string, second: string) => string,
  ): void {
    this.#add(kind, log, [first.operationIndex, second.operationIndex], [first.offset, second.offset], () =>
      message(this.#describe(log, first), this.#describe(log, second)),
    );
  }

  /**
   * Keeps the first anomaly of each kind. `indices` names the operations involved. `message` is a function, so that no
   * text is built for the many repeats.
   */
  #add(kind: Kind, log: Log, indices: readonly number[], marks: Marks, message: () => string): void {
    if (this.#found.has(kind)) return;

    const involved = [...new Set(indices)].map((index) => this.at(index));
    const sideBySide = typeof marks === "function" ? marks() : drawByOffset(log, involved, marks);
    this.#found.set(kind, {
      ...violationAt(classByKind[kind], [offsetLogName, kind], involved, message()),
      key: log.key,
      timeNs: Math.max(...involved.map(({ returnNs, callNs }) => returnNs ?? callNs)),
      ...(sideBySide.rows.length === 0 ? {} : { sideBySide }),
    });
  }

  /** The operation with this index in the history. */
  at(index: number): Operation {
    return itemAt(this.operations, index);
  }

  /** Says which node stored or showed which value at which offset, and when. */
  #describe(log: Log, { offset, value, operationIndex }: Observation): string {
    const operation = this.at(operationIndex);
    const verb = log.sends.get(value)?.index === operationIndex ? "stored" : "showed";
    return `${actorOf(operation)} ${verb} ${show(value)} at offset ${offset} (${endOf(operation)})`;
  }

  /** Contrasts a poll with the observation of a message that the poll left out. */
  #describeOmission(log: Log, pollIndex: number, omitted: Observation): string {
    const pairIndex = batchIn(log, this.at(pollIndex)).pairs.findIndex(([offset]) => offset > omitted.offset);
    return `${this.#describePoll(log, pollIndex, pairIndex)}, but ${this.#describe(log, omitted)}`;
  }

  /** Describes the answer to a poll by the offsets around one of its pairs. */
  #describePoll(log: Log, pollIndex: number, pairIndex: number): string {
    const poll = this.at(pollIndex);
    const { from, pairs } = batchIn(log, poll);

    const start = Math.max(0, pairIndex - offsetsAround);
    const end = pairIndex + offsetsAround;
    const offsets = pairs.slice(start, end).map(([offset]) => String(offset));
    if (start > 0) offsets.unshift("…");
    if (end < pairs.length) offsets.push("…");

    const asked = from === null ? "a poll" : `a poll from offset ${from}`;
    const noun = pairs.length === 1 ? "offset" : "offsets";
    const verb = transactInputOf(poll) === null ? `answered ${asked} with` : "consumed";
    return `${actorOf(poll)} ${verb} the ${noun} ${offsets.join(", ")} (${endOf(poll)})`;
  }
}
