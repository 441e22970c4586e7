// Collects what the answers of a history say about all logs (log.ts), and finds the answers that contradict each other:
// two values at one offset, a poll that skips a known message, a value that nobody sent, and so on.
//
// No later event can undo such a contradiction, so the same code judges a history that is still growing. Each call of
// `catchUp` takes only the answers that are new.
import { ByValue, arrayOrEmpty, show, type Violation } from "../../../checker/index.js";
import { guardLimits, itemAt, lazyList, transactFunction, type LogBatch } from "../../../history/index.js";
import { sessionOf, transactInputOf } from "../../../history/index.js";
import type { ConsumerIsolation, JsonValue, Operation, ReadonlyList } from "../../../history/index.js";
import type { Dependency } from "./cycles.js";
import { Log, type LogRecord, type Send, type Observation } from "./log.js";
import { Anomalies } from "./anomalies.js";
import { answerOf, batchesOf, consumedBy, fateOf, isLogTransaction, isolationIn } from "./operations.js";
import { readsOneLog, sendsOf, validateLogOperation, type SentMessage } from "./operations.js";
import { Outputs } from "./outputs.js";
import { committedOffsetFunction } from "./transact.js";

/** The kinds of operations that later stages of the check need again. All but the first two are transactions. */
type Kind =
  /** Maelstrom's `commit` and `list-committed`. */
  | "commit"
  /** A read of the committed offset of a consumer group. */
  | "committed-offset"
  /** A transaction of Minos' own workload. */
  | "transact"
  /** Sends at least one message. */
  | "sending"
  /** Sends at least one message, but did not end with `ok`, so the transaction may still be open. */
  | "undecided"
  /** Got messages from a poll. */
  | "polling"
  /**
   * Has a poll for which Jepsen's file records the offset at which the consumer stood before. The poll may have begun
   * at another offset, which transactions.ts calls a jump.
   */
  | "moving"
  /** Belongs to Jepsen's final polls. */
  | "final"
  /** Has a poll whose answer Jepsen's file lacks. */
  | "partial";

export class Logs {
  readonly anomalies: Anomalies;
  readonly outputs = new Outputs();
  /** The time of each call, by the index of its operation. */
  readonly callsNs: number[] = [];
  /** The time of each return. It stays Infinity for an operation that was still open when its call was read. */
  readonly returnsNs: number[] = [];
  hasTransactions = false;
  /** The number of steps in the longest transaction of a file of Jepsen. */
  maxSteps = 0;
  /** When the last transaction with a send returned. For an indeterminate one, the time of its call counts. */
  lastSendNs = -Infinity;
  /** Whether any transaction belongs to a consumer group. */
  hasConsumerGroup = false;
  /**
   * The write-read dependencies between overlapping transactions: from the sender of a message to each transaction that
   * polled it, and was called before the sender returned.
   */
  readonly overlapping: Dependency[] = [];
  /** Why the history cannot be judged, or null if it can. */
  problem: string | null = null;
  /** Whether any poll reads several logs at once, as those of Jepsen and Maelstrom do. */
  hasMultiLogPolls = false;

  readonly #indicesByKind = new Map<Kind, number[]>();
  readonly #logs = new ByValue<Log>();
  /** How many calls have been read. `#sendOf` may read calls ahead of the answers. */
  #callsRead = 0;
  /** How many operations have been looked at for their answer. */
  #answersRead = 0;
  /** The indices of the operations that had no answer yet when they were looked at. */
  #open: number[] = [];

  constructor(
    readonly operations: ReadonlyList<Operation>,
    readonly isolation: ConsumerIsolation,
  ) {
    this.anomalies = new Anomalies(operations);
  }

  /** Whether polls may show the messages of transactions that are open or aborted. */
  get allowsDirtyReads(): boolean {
    return this.hasTransactions && this.isolation === "read-uncommitted";
  }

  get all(): readonly Log[] {
    return this.#logs.values();
  }

  get violations(): readonly Violation[] {
    return this.problem === null ? this.anomalies.violations : [];
  }

  /** Returns the log of a key, and creates it on first use. */
  logOf(key: JsonValue): Log {
    return this.#logs.get(key) ?? this.#logs.set(key, new Log(key));
  }

  /** The operation with this index in the history. */
  at(index: number): Operation {
    return this.anomalies.at(index);
  }

  /** Whether the operation with the index `first` had not yet returned when that with the index `second` was called. */
  overlaps(first: number, second: number): boolean {
    return (this.returnsNs[first] ?? Infinity) >= (this.callsNs[second] ?? 0);
  }

  /** The operations of a kind that have been read so far, in the order of their calls. */
  ofKind(kind: Kind): ReadonlyList<Operation> {
    const indices = this.#indicesByKind.get(kind) ?? [];
    return lazyList(indices.length, (position) => this.at(itemAt(indices, position)));
  }

  /** Whether a record is known to be committed. At read-committed, any answer that shows it says so. */
  isCommitted({ isAcknowledged, send }: LogRecord): boolean {
    return this.allowsDirtyReads ? isAcknowledged : !send.isRefused;
  }

  /** The messages of a transaction. If it has no answer, its outputs are those that polls have shown so far. */
  messagesOf(operation: Operation): readonly SentMessage[] {
    const outputs = operation.outcome === "ok" ? [] : this.outputs.of(operation.index);
    return [...sendsOf(operation), ...outputs.map(({ key, value }) => ({ key, value, offset: null }))];
  }

  /** Reads the calls and answers that the history has gained since the previous `catchUp`. Throws OutOfMemory. */
  catchUp(): this {
    // The operations that were still open last time may have an answer now. Those without one join the list again.
    const previouslyOpen = this.#open.splice(0);
    for (const index of previouslyOpen) this.#readOperation(index);

    while (this.#answersRead < this.operations.length) {
      this.#readOperation(this.#answersRead);
      this.#answersRead += 1;
      guardLimits();
    }
    return this;
  }

  #readOperation(index: number): void {
    const operation = this.operations.at(index);
    if (operation === undefined || this.problem !== null) return;

    const { outcome, output } = operation;
    const problem = validateLogOperation(operation);
    if (index === this.#callsRead) this.#readCall(operation, problem);
    if (problem !== null) {
      this.problem = `${problem}; operation ${index} has the input ${show(operation.input)} and the output ${show(output)}`;
      return;
    }
    if (outcome === "info" && operation.returnEvent === null) {
      this.#open.push(index);
      return;
    }

    const fate = fateOf(operation);
    if (fate === "aborted") this.#readRefusal(operation);
    if (fate === "committed") this.#readCommit(operation);
    // In Kafka, a poll is not undone when its transaction aborts. So what it showed counts whatever the outcome.
    for (const batch of batchesOf(operation)) this.#readBatch(operation, batch);
  }

  /** Takes a send or a transaction that was acknowledged as committed. */
  #readCommit(operation: Operation): void {
    const { function: name, key, index } = operation;
    for (const { key: sentKey, value, offset } of sendsOf(operation)) {
      const log = this.logOf(sentKey);
      if (offset === null) this.#knownSendOf(log, value);
      else this.#readAcknowledgement(operation, log, { offset, value, operationIndex: index });
    }

    if (name !== transactFunction) return;
    for (const [offset, value] of consumedBy(operation))
      this.observeProcessing(this.logOf(key), { offset, value, operationIndex: index });
  }

  /** Records that a committed transaction has consumed a record. No other committed transaction may consume it too. */
  observeProcessing(log: Log, consumed: Observation): void {
    const earlierIndex = log.processedBy.get(consumed.offset) ?? consumed.operationIndex;
    if (earlierIndex === consumed.operationIndex) log.processedBy.set(consumed.offset, earlierIndex);
    else this.anomalies.reportProcessedTwice(log, earlierIndex, consumed);
  }

  /** Notes the times, the kinds and the sends of the next operation. `problem` is what is wrong with its form. */
  #readCall(operation: Operation, problem: string | null): void {
    const { function: name, index, callNs, returnNs } = operation;
    const position = this.#callsRead;
    this.#callsRead += 1;
    this.callsNs[position] = callNs;
    this.returnsNs[position] = returnNs ?? Infinity;
    // The steps of a malformed transaction cannot be taken apart.
    if (isLogTransaction(operation) && problem !== null) return;

    const sent = sendsOf(operation);
    if (name === "poll") this.hasMultiLogPolls ||= !readsOneLog(operation);
    else if (isLogTransaction(operation)) this.#classifyTransaction(operation, position, sent.length > 0);
    else if (name === committedOffsetFunction) this.#indicesByKind.getOrInsert("committed-offset", []).push(position);
    else if (name !== "send") this.#indicesByKind.getOrInsert("commit", []).push(position);

    const isWeakerThanJudged =
      this.isolation === "read-committed" && isolationIn(operation.input) === "read-uncommitted";
    if (name !== "send" && isWeakerThanJudged)
      this.problem = `operation ${index} reads at read-uncommitted, so pass --consistency read-uncommitted`;

    // The sends of outputs are created when an answer first names them (outputs.ts).
    const input = transactInputOf(operation);
    for (const { key, value } of input === null ? sent : sent.slice(0, input.sends.length)) {
      const { sends } = this.logOf(key);
      if (sends.get(value) === undefined) sends.set(value, { index, callNs, isRefused: false, seen: null });
      else this.problem = `each value of a log must be unique, but ${show(value)} is sent twice to key ${show(key)}`;
    }
  }

  #classifyTransaction(transaction: Operation, index: number, hasSends: boolean): void {
    const { batches, finalKeys, isPartial, isMember = false } = answerOf(transaction);
    this.hasTransactions = true;
    this.maxSteps = Math.max(this.maxSteps, arrayOrEmpty(transaction.input).length);
    this.hasConsumerGroup ||= isMember;

    if (transaction.function === transactFunction) {
      this.#indicesByKind.getOrInsert("transact", []).push(index);
      const isNew = this.outputs.expect(transaction);
      if (!isNew) this.problem = `each transact must have an id of its own, but operation ${index} repeats one`;
    }
    if (hasSends) {
      this.lastSendNs = Math.max(this.lastSendNs, transaction.returnNs ?? transaction.callNs);
      this.#indicesByKind.getOrInsert("sending", []).push(index);
      if (transaction.outcome !== "ok") this.#indicesByKind.getOrInsert("undecided", []).push(index);
    }
    if (batches.length > 0) this.#indicesByKind.getOrInsert("polling", []).push(index);
    if (batches.some(({ position }) => position !== undefined))
      this.#indicesByKind.getOrInsert("moving", []).push(index);
    if (finalKeys !== undefined) this.#indicesByKind.getOrInsert("final", []).push(index);
    if (isPartial === true) this.#indicesByKind.getOrInsert("partial", []).push(index);
  }

  /**
   * Finds the send of a value. Operations are read in the order of their calls, and a poll may show a send that was
   * called after it. So this reads further calls if it must, up to `untilNs`, the return of the poll.
   */
  #sendOf(log: Log, value: JsonValue, untilNs: number): Send | undefined {
    for (;;) {
      const send = this.#knownSendOf(log, value);
      const next = send === undefined ? this.operations.at(this.#callsRead) : undefined;
      if (next === undefined || next.callNs > untilNs) return send;
      this.#readCall(next, validateLogOperation(next));
    }
  }

  /** Finds the send of a value among the calls that have been read. */
  #knownSendOf(log: Log, value: JsonValue): Send | undefined {
    return log.sends.get(value) ?? this.outputs.createSend(log, value);
  }

  /** Notes that a send failed or a transaction was aborted, and reports any of its messages that an answer has shown. */
  #readRefusal(operation: Operation): void {
    if (isLogTransaction(operation) && this.allowsDirtyReads) return;
    this.outputs.refuse(operation.index);

    for (const { key, value } of this.messagesOf(operation)) {
      const log = this.logOf(key);
      const send = this.#knownSendOf(log, value);
      if (send === undefined) continue;

      send.isRefused = true;
      if (send.seen !== null) this.anomalies.reportFailedSendSeen(log, send.index, send.seen);
    }
  }

  #readAcknowledgement(send: Operation, log: Log, observation: Observation): void {
    const record = this.observeSend(log, observation);
    if (record?.send.index === send.index) record.isAcknowledged = true;
    else log.rivals.set(observation.offset, observation);

    // The order of a transaction's sends is checked at the end, because later polls may give further offsets.
    if (send.function === "send") this.checkSendOrder(log, send, observation);
  }

  /** Records the offset of a message that no poll gives, such as the one that a committed send was given. */
  observeSend(log: Log, observation: Observation): LogRecord | null {
    return this.#observe(log, log.positionOf(observation.offset), observation, Infinity);
  }

  /**
   * Takes the next message that a session has sent to a log. Its offset must not be below that of the session's last
   * acknowledged one. An indeterminate send precedes nothing, so it does not become that last one.
   */
  checkSendOrder(log: Log, send: Operation, observation: Observation): void {
    // The sends within one indeterminate transaction are in order too, so they are kept under a fractional number.
    const ownNumber = send.outcome === "ok" ? sessionOf(send) : send.index + 0.5;
    const previous = log.lastSent.get(ownNumber) ?? log.lastSent.get(sessionOf(send));
    log.lastSent.set(ownNumber, observation);
    if (previous !== undefined && previous.offset > observation.offset)
      this.anomalies.reportSendOrder(log, previous, observation);
  }

  /** Takes the messages that a poll got from one log. */
  #readBatch(poll: Operation, { key, from, pairs }: LogBatch): void {
    const { index: operationIndex, returnNs } = poll;
    const firstOffset = pairs[0]?.[0];
    if (firstOffset === undefined) return;

    const log = this.logOf(key);
    const unorderedIndex = pairs.findIndex(
      (pair, index) => index > 0 && pair[0] <= (pairs[index - 1]?.[0] ?? Infinity),
    );
    const isUnordered = unorderedIndex >= 0;
    // The poll claims that there is no record from this offset up to its next message.
    let gapFrom = from ?? firstOffset;
    if (isUnordered) this.anomalies.reportPollOrder(log, operationIndex, unorderedIndex);
    else if (firstOffset < gapFrom) this.anomalies.reportEarlyPollStart(log, operationIndex, firstOffset);

    let position = log.records.length - 1;
    for (const { 0: offset, 1: value } of pairs) {
      // If a poll is out of order, a record that seems to be missing here may come elsewhere in its answer. So such a
      // poll makes no claim about gaps.
      if (isUnordered) gapFrom = offset;
      position = log.positionOf(offset, position + 1);
      const record = this.#observe(log, position, { offset, value, operationIndex }, returnNs ?? Infinity);

      // Find the send of the polled value. The record normally has it. But if two values have one offset, the record
      // belongs to the other value, so the send is looked up by value.
      const send = record === null || record.value === value ? record?.send : log.sends.get(value);
      if (isLogTransaction(poll) && send !== undefined && this.overlaps(send.index, operationIndex))
        this.overlapping.push({ from: send.index, to: operationIndex, log, value });

      // If a known record lies in the gap before this message, the poll has skipped it.
      const previous = position > 0 ? log.records[position - 1] : undefined;
      if (previous !== undefined && previous.offset >= gapFrom)
        this.#reportSkip(log, log.recordFrom(gapFrom) ?? previous, operationIndex);

      if (record !== null && gapFrom < record.gapFrom) {
        record.gapFrom = gapFrom;
        record.gapPollIndex = operationIndex;
      }
      gapFrom = offset + 1;
    }
  }

  #reportSkip(log: Log, skipped: Observation, pollIndex: number): void {
    // If dirty reads are allowed, the message may be an aborted one, which a poll need not show. Only the whole history
    // tells, so `judgeSkipped` in transaction-coverage.ts decides then.
    if (!this.allowsDirtyReads) this.anomalies.reportSkip(log, skipped, pollIndex);
  }

  /**
   * Compares an observation with all earlier ones, and returns the record at its offset. `position` is where that
   * record is or belongs in `log.records`. Returns null if no client had sent the value by `untilNs`.
   */
  #observe(log: Log, position: number, observation: Observation, untilNs: number): LogRecord | null {
    const { offset, value, operationIndex } = observation;
    let record = log.records[position];
    const send = record?.value === value ? record.send : this.#sendOf(log, value, untilNs);
    if (send === undefined || send.callNs > untilNs) {
      this.anomalies.reportUnsentValue(log, observation);
      return null;
    }
    if (send.isRefused) this.anomalies.reportFailedSendSeen(log, send.index, observation);

    if (record?.offset !== offset) {
      // The offset is new, and `record` is the next known one after it. A poll that showed that record may have claimed
      // that this offset is empty. If so, that poll has skipped this message.
      if (record !== undefined && record.gapFrom <= offset) this.#reportSkip(log, observation, record.gapPollIndex);
      record = {
        offset,
        value,
        operationIndex,
        send,
        isAcknowledged: false,
        gapFrom: Infinity,
        gapPollIndex: operationIndex,
      };
      if (position === log.records.length) log.records.push(record);
      else log.records.splice(position, 0, record);
    }

    if (record.send !== send) this.anomalies.reportTwoValues(log, record, observation);
    const displaced = operationIndex === send.index ? undefined : displacedBy(send, record, log);
    if (displaced !== undefined) this.anomalies.reportReplaced(log, displaced, observation);

    send.seen ??= record.send === send ? record : observation;
    if (send.seen.offset !== offset) this.anomalies.reportTwoOffsets(log, send.seen, observation);
    return record;
  }
}

/** Finds a send other than `send` that was acknowledged with the offset of this record. */
function displacedBy(send: Send, record: LogRecord, { rivals }: Log): Observation | undefined {
  if (record.send !== send && record.isAcknowledged) return { ...record, operationIndex: record.send.index };
  const rival = rivals.size === 0 ? undefined : rivals.get(record.offset);
  return rival?.operationIndex === send.index ? undefined : rival;
}
