// Finds the answers that contradict each other. No later event can undo such a contradiction, so the
// same code judges a growing history. It takes each answer once.
import { addTo, ByValue, listOf, show, type Violation } from "../../checker/index.js";
import { guardLimits, itemAt, logTransaction, lazySequence } from "../../history/index.js";
import type { JsonValue, LogBatch, Operation, Sequence } from "../../history/index.js";
import type { Dependency } from "./cycles.js";
import { Log, type LogRecord, type Send, type Observation } from "./log.js";
import { Mistakes } from "./mistakes.js";
import { answerOf, batchesOf, readsOneLog, sendsOf, validateLogOperation } from "./operations.js";

/**
 * What the checks of a whole history need again: Maelstrom's operations on committed offsets, and the
 * transactions that send, do so without success, get messages, move their consumer, are final polls, or lack an answer.
 */
type Kind = "commit" | "sending" | "undecided" | "polling" | "moving" | "final" | "partial";

export class Logs {
  readonly mistakes: Mistakes;
  /** By index. The return of an operation that was open at its first reading stays Infinity. */
  readonly callsNs: number[] = [];
  readonly returnsNs: number[] = [];
  /** The most steps of a transaction. -1 without a transaction. */
  maxSteps = -1;
  /** When the last transaction that sends ended, or began if it is indeterminate. */
  lastSendNs = -Infinity;
  /** Some transaction belongs to a consumer group. */
  hasMembers = false;
  /** From each send to the transactions that polled it, and began before it returned. */
  readonly overlapping: Dependency[] = [];
  readonly #places = new Map<Kind, number[]>();
  /** Why the history cannot be judged. */
  problem: string | null = null;
  /** Some poll has the form of Jepsen and Maelstrom. */
  hasPollsOfSeveral = false;
  readonly #logs = new ByValue<Log>();
  /** How many calls, and how many answers, have been read. */
  #called = 0;
  #taken = 0;
  #open: number[] = [];

  constructor(readonly operations: Sequence<Operation>) {
    this.mistakes = new Mistakes(operations);
  }

  get all(): readonly Log[] {
    return this.#logs.values();
  }

  get violations(): readonly Violation[] {
    return this.problem === null ? this.mistakes.violations : [];
  }

  logOf(key: JsonValue): Log {
    return this.#logs.get(key) ?? this.#logs.set(key, new Log(key));
  }

  at(index: number): Operation {
    return this.mistakes.at(index);
  }

  overlaps(first: number, second: number): boolean {
    return (this.returnsNs[first] ?? Infinity) >= (this.callsNs[second] ?? 0);
  }

  ofKind(kind: Kind): Sequence<Operation> {
    const places = this.#places.get(kind) ?? [];
    return lazySequence(places.length, (at) => this.at(itemAt(places, at)));
  }

  /** Takes what has happened since the last call. Throws OutOfMemory. */
  catchUp(): this {
    for (const index of this.#open.splice(0)) this.#take(index);
    for (; this.#taken < this.operations.length; guardLimits()) this.#take(this.#taken++);
    return this;
  }

  #take(index: number): void {
    const operation = this.operations.at(index);
    if (operation === undefined || this.problem !== null) return;
    const { outcome, output } = operation;
    const refusal = validateLogOperation(operation);
    if (index === this.#called) this.#noteCall(operation, refusal);
    if (refusal !== null)
      this.problem = `${refusal}; operation ${index} has the input ${show(operation.input)} and the output ${show(output)}`;
    else if (outcome === "info" && operation.returnEvent === null) this.#open.push(index);
    else {
      for (const { key, value, offset } of sendsOf(operation))
        if (outcome === "fail") this.#refused(this.logOf(key), value);
        else if (outcome === "ok" && offset !== null)
          this.#acknowledged(operation, this.logOf(key), { offset, value, by: index });
      // A consumer takes no part in a transaction, so its answers count whatever the outcome.
      for (const batch of batchesOf(operation)) this.#polled(operation, batch);
    }
  }

  #noteCall(operation: Operation, refusal: string | null): void {
    const { function: name, index, callNs, returnNs } = operation;
    const place = this.#called++;
    this.callsNs[place] = callNs;
    this.returnsNs[place] = returnNs ?? Infinity;
    if (name === logTransaction && refusal !== null) return;
    const sent = sendsOf(operation);
    if (name === "poll") this.hasPollsOfSeveral ||= !readsOneLog(operation);
    else if (name === logTransaction) {
      const { batches, finalKeys, isPartial, isMember = false } = answerOf(operation);
      this.maxSteps = Math.max(this.maxSteps, listOf(operation.input).length);
      this.hasMembers ||= isMember;
      if (sent.length > 0) this.lastSendNs = Math.max(this.lastSendNs, returnNs ?? callNs);
      if (sent.length > 0) addTo(this.#places, "sending", place);
      if (sent.length > 0 && operation.outcome !== "ok") addTo(this.#places, "undecided", place);
      if (batches.length > 0) addTo(this.#places, "polling", place);
      if (batches.some(({ position }) => position !== undefined)) addTo(this.#places, "moving", place);
      if (finalKeys !== undefined) addTo(this.#places, "final", place);
      if (isPartial === true) addTo(this.#places, "partial", place);
    } else if (name !== "send") addTo(this.#places, "commit", place);
    for (const { key, value: input } of sent) {
      const { sends } = this.logOf(key);
      if (sends.get(input) === undefined) sends.set(input, { index, callNs, isRefused: false, seen: null });
      else this.problem = `each value of a log must be unique, but ${show(input)} is sent twice to key ${show(key)}`;
    }
  }

  /** A poll may show a send that was called after it, so this looks ahead. */
  #sendOf(log: Log, value: JsonValue, untilNs: number): Send | undefined {
    for (;;) {
      const send = log.sends.get(value);
      const next = send === undefined ? this.operations.at(this.#called) : undefined;
      if (next === undefined || next.callNs > untilNs) return send;
      this.#noteCall(next, validateLogOperation(next));
    }
  }

  #refused(log: Log, value: JsonValue): void {
    const send = log.sends.get(value);
    if (send === undefined) return;
    send.isRefused = true;
    if (send.seen !== null) this.mistakes.refused(log, send.index, send.seen);
  }

  #acknowledged(send: Operation, log: Log, observation: Observation): void {
    const record = this.place(log, observation);
    if (record?.send.index === send.index) record.isAcknowledged = true;
    else log.rivals.set(observation.offset, observation);
    // Later polls may give the offsets of a transaction.
    if (send.function === "send") this.follow(log, send.process, observation);
  }

  /** Takes the offset that a committed send was given. */
  place(log: Log, observation: Observation): LogRecord | null {
    return this.#see(log, log.placeOf(observation.offset), observation, Infinity);
  }

  /** Takes the next message of a process. */
  follow(log: Log, process: number, observation: Observation): void {
    const before = log.lastSent.get(process);
    log.lastSent.set(process, observation);
    if (before !== undefined && before.offset > observation.offset) this.mistakes.sendOrder(log, before, observation);
  }

  #polled({ function: name, index: by, returnNs }: Operation, { key, from, pairs }: LogBatch): void {
    const first = pairs[0]?.[0];
    if (first === undefined) return;
    const log = this.logOf(key);
    const falls = pairs.findIndex((pair, at) => at > 0 && pair[0] <= (pairs[at - 1]?.[0] ?? Infinity));
    let gapFrom = from ?? first;
    if (falls >= 0) this.mistakes.pollOrder(log, by, falls);
    else if (first < gapFrom) this.mistakes.pollStart(log, by, first);
    let place = log.records.length - 1;
    for (const { 0: offset, 1: value } of pairs) {
      // A poll out of order may show the records of a gap elsewhere.
      if (falls >= 0) gapFrom = offset;
      place = log.placeOf(offset, place + 1);
      const record = this.#see(log, place, { offset, value, by }, returnNs ?? Infinity);
      const send = record === null || record.value === value ? record?.send : log.sends.get(value);
      if (name === logTransaction && send !== undefined && this.overlaps(send.index, by))
        this.overlapping.push({ from: send.index, to: by, log, value });
      const before = place > 0 ? log.records[place - 1] : undefined;
      if (before !== undefined && before.offset >= gapFrom) this.mistakes.skip(log, log.from(gapFrom) ?? before, by);
      if (record !== null && gapFrom < record.gapFrom) {
        record.gapFrom = gapFrom;
        record.gapBy = by;
      }
      gapFrom = offset + 1;
    }
  }

  /** Returns the record at the sighting's offset, which has this place. Null if no client sent the value. */
  #see(log: Log, place: number, observation: Observation, untilNs: number): LogRecord | null {
    const { offset, value, by } = observation;
    let record = log.records[place];
    const send = record?.value === value ? record.send : this.#sendOf(log, value, untilNs);
    if (send === undefined || send.callNs > untilNs) {
      this.mistakes.stranger(log, observation);
      return null;
    }
    if (send.isRefused) this.mistakes.refused(log, send.index, observation);
    if (record?.offset !== offset) {
      if (record !== undefined && record.gapFrom <= offset) this.mistakes.skip(log, observation, record.gapBy);
      record = { offset, value, by, send, isAcknowledged: false, gapFrom: Infinity, gapBy: by };
      if (place === log.records.length) log.records.push(record);
      else log.records.splice(place, 0, record);
    }
    if (record.send !== send) this.mistakes.twoValues(log, record, observation);
    const displaced = by === send.index ? undefined : displacedBy(send, record, log);
    if (displaced !== undefined) this.mistakes.replaced(log, displaced, observation);
    send.seen ??= record.send === send ? record : observation;
    if (send.seen.offset !== offset) this.mistakes.twoOffsets(log, send.seen, observation);
    return record;
  }
}

/** Another send that was acknowledged with the offset of this record. */
function displacedBy(send: Send, record: LogRecord, { rivals }: Log): Observation | undefined {
  if (record.send !== send && record.isAcknowledged) return { ...record, by: record.send.index };
  const rival = rivals.size === 0 ? undefined : rivals.get(record.offset);
  return rival?.by === send.index ? undefined : rival;
}
