// Builds transactions from Jepsen's calls and completions as they arrive, without keeping the events.
//
// A file either has a call for each transaction, or only completions, as in Elle's examples. The class also works out
// how far the file's times can be trusted, and notices transactions that may have committed without saying what they
// write. With such a transaction, a read of a value that nobody wrote proves no bug, so the file is refused instead.
import { AscendingClock, linesOrTimesAdvice } from "../jepsen/clock.js";
import { plural } from "../../../common/index.js";
import { noProcess, Pairing, type Client } from "../jepsen/pairing.js";
import { MalformedHistory, withMoreCapacity, type Outcome, type Version } from "../../../history/index.js";
import type { TransactionHistoryBuilder } from "../../transactions/history/builder.js";
import { requireWriters } from "../../transactions/history/ambiguities.js";
import type { TransactionHistory } from "../../transactions/history/transaction-history.js";
import { Steps, type JepsenEvent } from "./jepsen-event.js";
import { Places } from "./places.js";

/**
 * The latest first time, in seconds, that is kept as it is. If the first time is later, or negative, all times count
 * from the first event. That keeps them positive, and small enough to be exact as doubles of nanoseconds.
 */
const maxSeconds = 4_000_000;

/**
 * Takes the events of a file in turn. Each `position` is the number of an event in the file, from 1. The methods throw
 * MalformedHistory without a line and a column, which the caller adds.
 */
export class JepsenPairing {
  readonly #pairing = new Pairing();
  /** By the `id` of a client: the steps of its latest call. */
  readonly #called: Steps[] = [];
  /** By transaction t: the position of its call at `2 * t`, and that of its completion at `2 * t + 1`. */
  #positions = new Int32Array(16);
  /** The :index and the line of each completion, or else of its call. */
  readonly #places = new Places();
  /** Becomes `TransactionHistory.finalReads`. */
  readonly #finalReads = new Map<number, { readonly node: string | null }>();
  /** The line of the previous event. */
  #latestLine = 0;
  /** Whether two events stand on one line, so that a line number does not name an event. */
  #hasSharedLines = false;
  /** Whether the transactions have a :process. Null before the first one. */
  #haveProcesses: boolean | null = null;
  #hasIndex = false;
  #hasCalls = false;
  /** Whether some completion has no call. */
  #hasLoneCompletions = false;
  /** The number of the transaction that began last. */
  #latestCall = -1;
  /**
   * Whether a transaction ended after a later one began. If none did, the tool may have written each call together with
   * its completion, so that the lines are not in the order of events.
   */
  #hasOverlap = false;
  /** The position of an event that may have committed and whose writes the file lacks, or -1. */
  #unknownWritesPosition = -1;
  /**
   * The position of a transaction that may have committed, and of which only the writes in its call are known, or -1.
   */
  #onlyCalledWritesPosition = -1;
  /** Whether some completion has more writes than its call, as when a client chooses its writes from its reads. */
  #callsLackWrites = false;

  readonly clock = new AscendingClock(true);
  /** The whole seconds that are subtracted from each time; see `maxSeconds`. Null before the first time. */
  #originSeconds: number | null = null;
  /** The time that the clock gave to the first event. */
  #firstNs = NaN;
  /** Whether some event has no time, or one that is too large to be exact. */
  #lacksTime = false;
  /** By client: the recorded time of its latest event. */
  readonly #latestNs: number[] = [];
  /** Whether the times contradict even the order of some client's own events. */
  #hasLateClient = false;

  /**
   * `warn` adds a warning about the current event. `ranks` gives the writes of a transaction a version, by the :index
   * of its completion. `order` is "lines" if the user says that the lines are in the order of events.
   */
  constructor(
    private readonly builder: TransactionHistoryBuilder,
    private readonly warn: (message: string) => void,
    private readonly ranks: ReadonlyMap<number, Version> | null,
    private readonly order?: "lines",
  ) {}

  /** Whether the process has an open call. */
  isWaiting(process: number): boolean {
    return (this.#pairing.clients.get(process)?.open ?? -1) >= 0;
  }

  /**
   * Notes that the file was cut short at the event with this position. Unless the events are known to be in the order
   * of time, a lost transaction may have committed before a read in the file, and nothing tells what it wrote.
   */
  noteCutEvent(position: number): void {
    const [time] = this.#kindOfTime();
    if (time === "none") this.#unknownWritesPosition = position;
  }

  /** The number of transactions that have been called so far. */
  get callCount(): number {
    return this.#latestCall + 1;
  }

  add(event: JepsenEvent, position: number): void {
    const { process, type, steps } = event;
    const client = this.#pairing.clientOf(process);
    const called = this.#called[client.id] ?? new Steps();
    this.#called[client.id] = called;
    if (type === "info" && client.open < 0 && steps.count === 0) {
      this.warn("an :info event has neither a call nor steps, so Minos leaves it out");
      if (!steps.areRecorded && !this.#hasCalls) this.#unknownWritesPosition = position;
      return;
    }

    this.#advanceClock(event, client);
    if (type === "invoke" || client.open < 0) this.#call(client, event, position);
    this.#places.set(client.open, event.index, event.line);
    if (event.finalRead !== null && !this.#finalReads.has(client.open))
      this.#finalReads.set(client.open, event.finalRead);
    if (event.line === this.#latestLine) this.#hasSharedLines = true;
    this.#latestLine = event.line;
    if (event.index >= 0) this.#hasIndex = true;

    if (type === "invoke") {
      // Keep the steps of the call. To avoid a copy, the event gets the client's previous `Steps` object to fill next.
      event.steps = called;
      this.#called[client.id] = steps;
    } else this.#complete(client, called, type, event, position);
  }

  #call(client: Client, { type, steps }: JepsenEvent, position: number): void {
    const hasProcess = client.process !== noProcess;
    if (client.open >= 0)
      throw new MalformedHistory(
        hasProcess
          ? `process ${client.process} calls while its last call is still open; give each concurrent client its own process`
          : ":process is missing, and two calls are open",
      );

    // Before the first call, an :info without steps was taken for a transaction with unknown writes. In a file with
    // calls it was only a note, so forget it.
    if (type === "invoke" && !this.#hasCalls) this.#unknownWritesPosition = -1;
    if (type === "invoke") this.#hasCalls = true;
    else this.#hasLoneCompletions = true;
    if (this.#hasCalls && this.#hasLoneCompletions)
      throw new MalformedHistory(
        type === "invoke" ? "this call follows a completion that has no call" : "this completion has no call",
      );
    this.#haveProcesses ??= hasProcess;
    if (this.#haveProcesses !== hasProcess)
      throw new MalformedHistory(
        `this transaction ${hasProcess ? "has a" : "has no"} :process, unlike the earlier ones: give one to each`,
      );
    if (!hasProcess) this.warn("a transaction without :process counts as a client of its own");

    steps.tellModel(this.builder);
    this.#pairing.call(client, ++this.#latestCall);
    this.builder.call(client.stretch, this.clock.nowNs);
    if (2 * client.open === this.#positions.length) this.#positions = withMoreCapacity(this.#positions);
    this.#positions[2 * client.open] = position;
  }

  #complete(client: Client, called: Steps, outcome: Outcome, { steps, index }: JepsenEvent, position: number): void {
    const { open } = client;
    if (outcome === "ok" && steps.count < called.count)
      throw new MalformedHistory(`the call has ${plural(called.count, "step")}, and its answer has ${steps.count}`);
    // A :fail or an :info may list fewer steps than its call, and a call may list fewer than its completion.
    const fullerSteps = steps.count < called.count ? called : steps;
    if (!fullerSteps.include(fullerSteps === steps ? called : steps))
      throw new MalformedHistory("this completion has other steps than its call");
    if (this.ranks !== null && this.#hasIndex && index < 0 && outcome === "ok" && fullerSteps.countWrites() > 0)
      throw new MalformedHistory("this completion has no :index, which the order of transactions needs");

    if (steps.count + called.count === 0) this.warn("an operation without steps counts as an empty transaction");
    this.builder.complete(open, outcome, this.clock.nowNs);
    fullerSteps.addTo(this.builder, this.ranks?.get(index));
    this.#positions[2 * open + 1] = position;
    if (open !== this.#latestCall) this.#hasOverlap = true;

    // Remember a transaction that may have committed with writes that the file lacks. `finish` checks for them.
    if (outcome !== "fail" && !steps.areRecorded && !called.areRecorded) this.#unknownWritesPosition = position;
    if (outcome === "info" && fullerSteps.hasOpenValue()) this.#unknownWritesPosition = position;
    if (fullerSteps.countWrites() > called.countWrites()) this.#callsLackWrites ||= called.areRecorded;
    else if (outcome === "info" && called.areRecorded) this.#onlyCalledWritesPosition = position;
    this.#pairing.complete(client, false);
  }

  #advanceClock({ hasTime, seconds, nanoseconds }: JepsenEvent, { id }: Client): void {
    if (!hasTime) {
      this.#lacksTime = true;
      return;
    }
    if (this.#originSeconds === null) {
      if (seconds + nanoseconds < 0) this.#originSeconds = seconds - 1;
      else this.#originSeconds = seconds > maxSeconds ? seconds : 0;
    }
    if (seconds - this.#originSeconds > 2 * maxSeconds) this.#lacksTime = true;
    const recordedNs = (seconds - this.#originSeconds) * 1e9 + nanoseconds;
    if (recordedNs < (this.#latestNs[id] ?? -Infinity)) this.#hasLateClient = true;
    this.#latestNs[id] = recordedNs;
    if (this.clock.advance(recordedNs)) this.warn(":time runs backwards");
    if (Number.isNaN(this.#firstNs)) this.#firstNs = this.clock.nowNs;
  }

  finish(): { readonly history: TransactionHistory; readonly warnings: readonly string[] } {
    // A call that is still open is indeterminate.
    for (const { id, open } of this.#pairing.clients.values()) {
      const called = this.#called[id];
      if (open < 0 || called === undefined) continue;
      this.#onlyCalledWritesPosition = this.#positions[2 * open] ?? 0;
      if (!called.areRecorded || called.hasOpenValue()) this.#unknownWritesPosition = this.#onlyCalledWritesPosition;
      this.builder.complete(open, "info", Infinity);
      called.addTo(this.builder);
    }

    const [time, ...warnings] = this.#kindOfTime();
    const history = this.builder.finish(time, placeNames(this.#places, this.#hasSharedLines ? this.#positions : null));
    if (this.ranks !== null && history.version === null)
      throw new MalformedHistory("the order of transactions names no :index of a completion that writes a register");
    // The position of a transaction whose writes may be missing from the file, or -1. The writes in a call are
    // suspected of being incomplete only if some completion has shown more writes than its call.
    const unrecorded = Math.max(
      this.#unknownWritesPosition,
      this.#callsLackWrites ? this.#onlyCalledWritesPosition : -1,
    );
    if (unrecorded >= 0) requireWriters(history, `event ${unrecorded} of the file`);

    // The builder got the numbers of stretches (jepsen/pairing.ts) as processes. Replace them by process numbers, and
    // replace times that cannot be trusted by positions.
    const { process, callNs, returnNs } = history;
    const { processes } = this.#pairing.finish();
    for (let index = 0; index < history.count; index++) {
      process[index] = processes[process[index] ?? 0] ?? 0;
      if (time === "nanoseconds") continue;
      callNs[index] = this.#positions[2 * index] ?? 0;
      if (returnNs[index] !== Infinity) returnNs[index] = this.#positions[2 * index + 1] ?? 0;
    }
    return { history: { ...history, finalReads: this.#finalReads }, warnings };
  }

  /** The `TransactionHistory.time` of the history, followed by the warnings that explain it. */
  #kindOfTime(): [TransactionHistory["time"], ...warnings: string[]] {
    if (!this.#hasCalls && this.#hasLateClient && this.order === undefined)
      throw new MalformedHistory(
        "the times of a process run backwards: pass --order lines if the lines are in the order of events, or sort them by time",
      );
    if (!this.#hasCalls) return ["none", "there are no calls (:type :invoke), so real time is not known"];
    const hasTimes = !this.#lacksTime && this.clock.hasUnit && this.clock.nowNs > this.#firstNs;
    if (this.clock.lateCount === 0) return [hasTimes ? "nanoseconds" : "order"];
    if (this.order === undefined && !this.clock.isRace(this.#hasOverlap)) {
      if (this.#hasLateClient)
        throw new MalformedHistory(`the times of a process run backwards: ${linesOrTimesAdvice}`);
      return ["none", `real time is not known, because lines and times disagree: ${linesOrTimesAdvice}`];
    }
    return [hasTimes && this.clock.isReliable ? "nanoseconds" : "order", "Minos uses the order of the lines"];
  }
}

/**
 * Returns the function that says where a transaction stands in the file. Where events share lines, `positions` tells
 * them apart.
 */
function placeNames(places: Places, positions: Int32Array | null): (transaction: number) => string {
  return (transaction) => {
    const [index, line] = places.at(transaction);
    if (index >= 0) return `:index ${index}`;
    if (positions === null) return `line ${line}`;
    return `line ${line}, event ${positions[2 * transaction + 1] || positions[2 * transaction]} of the file`;
  };
}
