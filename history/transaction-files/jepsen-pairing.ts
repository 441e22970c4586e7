// Builds transactions from Jepsen's calls and completions as they arrive.
import { AscendingClock, linesOrTimes } from "../jepsen/clock.js";
import { noProcess, Pairing, type Client } from "../jepsen/pairing.js";
import { MalformedHistory } from "../malformed.js";
import type { Outcome } from "../operation.js";
import type { TransactionHistoryBuilder } from "../transactions/builder.js";
import type { Version } from "../transactions/micro-operation.js";
import { grown } from "../transactions/column.js";
import { requireWriters } from "../transactions/ambiguities.js";
import type { TransactionHistory } from "../transactions/transaction-history.js";
import { Steps, type JepsenEvent } from "./jepsen-event.js";
import { Places } from "./places.js";

/** Later times and negative ones count from the first event, to be exact and at least 0. */
const maxSeconds = 4_000_000;

/** Methods throw MalformedHistory, without a place. */
export class JepsenPairing {
  readonly #pairing = new Pairing();
  /** By client: the steps of its latest call. */
  readonly #called: Steps[] = [];
  /** By transaction: the positions of its call and of its completion among the events. */
  #positions = new Int32Array(16);
  /** The :index and the line of each completion, or else of its call. */
  readonly #places = new Places();
  #latestLine = 0;
  #hasSharedLines = false;
  #areNamed: boolean | null = null;
  #hasIndex = false;
  #hasCalls = false;
  #hasLoneCompletions = false;
  #latestCall = -1;
  /** A call without a completion does not count, because grouped lines have such calls too. */
  #hasOverlap = false;
  /** The position of an event that may have committed and whose writes the file lacks, or -1. */
  #unrecorded = -1;
  /** The same for an event that has only the writes of its call. It counts if calls lack writes. */
  #onlyCalled = -1;
  /** A client that chooses its writes from its reads names them only in the completion. */
  #callsLackWrites = false;

  readonly clock = new AscendingClock(true);
  #originSeconds: number | null = null;
  #firstNs = NaN;
  #lacksTime = false;
  /** By client: the recorded time of its latest event. */
  readonly #latestNs: number[] = [];
  /** Whether the times contradict even the order of some client's own events. */
  #hasLateClient = false;

  /** `warn` is told about the current event. `ranks` has versions by the index of a completion. */
  constructor(
    private readonly builder: TransactionHistoryBuilder,
    private readonly warn: (message: string) => void,
    private readonly ranks: ReadonlyMap<number, Version> | null,
    private readonly order?: "lines",
  ) {}

  isWaiting(process: number): boolean {
    return (this.#pairing.clients.get(process)?.open ?? -1) >= 0;
  }

  /** The event at this position is cut short. Without calls, no other event has its writes. */
  lose(position: number): void {
    if (!this.#hasCalls) this.#unrecorded = position;
  }

  add(event: JepsenEvent, position: number): void {
    const { process, type, steps } = event;
    const client = this.#pairing.clientOf(process);
    const called = (this.#called[client.id] ??= new Steps());
    if (type === "info" && client.open < 0 && steps.count === 0) {
      this.warn("an :info without a call and without steps is left out");
      if (!steps.areRecorded && !this.#hasCalls) this.#unrecorded = position;
      return;
    }
    this.#advanceClock(event, client);
    if (type === "invoke" || client.open < 0) this.#call(client, event, position);
    this.#places.set(client.open, event.index, event.line);
    if (event.line === this.#latestLine) this.#hasSharedLines = true;
    this.#latestLine = event.line;
    if (event.index >= 0) this.#hasIndex = true;
    if (type === "invoke") {
      event.steps = called;
      this.#called[client.id] = steps;
    } else this.#complete(client, called, type, event, position);
  }

  #call(client: Client, { type, steps }: JepsenEvent, position: number): void {
    const isNamed = client.process !== noProcess;
    if (client.open >= 0)
      throw new MalformedHistory(
        isNamed
          ? `process ${client.process} calls while its last call is still open; give each concurrent client its own process`
          : ":process is missing, and two calls are open",
      );
    // Where transactions have calls, an :info before the first call is only a note.
    if (type === "invoke" && !this.#hasCalls) this.#unrecorded = -1;
    if (type === "invoke") this.#hasCalls = true;
    else this.#hasLoneCompletions = true;
    if (this.#hasCalls && this.#hasLoneCompletions)
      throw new MalformedHistory(
        type === "invoke" ? "this call follows a completion that has no call" : "this completion has no call",
      );
    if ((this.#areNamed ??= isNamed) !== isNamed)
      throw new MalformedHistory(
        `this transaction ${isNamed ? "has a" : "has no"} :process, unlike the earlier ones: give one to each`,
      );
    if (!isNamed) this.warn("a transaction without :process counts as a client of its own");
    steps.tellModel(this.builder);
    this.#pairing.call(client, ++this.#latestCall);
    this.builder.call(client.session, this.clock.nowNs);
    if (2 * client.open === this.#positions.length) this.#positions = grown(this.#positions);
    this.#positions[2 * client.open] = position;
  }

  #complete(client: Client, called: Steps, outcome: Outcome, { steps, index }: JepsenEvent, position: number): void {
    const { open } = client;
    if (outcome === "ok" && steps.count < called.count)
      throw new MalformedHistory(`the call has ${called.count} steps, and its answer has ${steps.count}`);
    const known = steps.count < called.count ? called : steps;
    if (!known.include(known === steps ? called : steps))
      throw new MalformedHistory("this completion has other steps than its call");
    if (this.ranks !== null && this.#hasIndex && index < 0 && outcome === "ok" && known.countWrites() > 0)
      throw new MalformedHistory("this completion has no :index, which the order of transactions needs");
    if (steps.count + called.count === 0) this.warn("an operation without steps counts as an empty transaction");
    this.builder.complete(open, outcome, this.clock.nowNs);
    known.addTo(this.builder, this.ranks?.get(index));
    this.#positions[2 * open + 1] = position;
    if (open !== this.#latestCall) this.#hasOverlap = true;
    if (outcome !== "fail" && !steps.areRecorded && !called.areRecorded) this.#unrecorded = position;
    if (outcome === "info" && known.hasOpenValue()) this.#unrecorded = position;
    if (known.countWrites() > called.countWrites()) this.#callsLackWrites ||= called.areRecorded;
    else if (outcome === "info" && called.areRecorded) this.#onlyCalled = position;
    this.#pairing.complete(client, false);
  }

  #advanceClock({ hasTime, seconds, nanoseconds }: JepsenEvent, { id }: Client): void {
    if (!hasTime) {
      this.#lacksTime = true;
      return;
    }
    this.#originSeconds ??= seconds + nanoseconds < 0 ? seconds - 1 : seconds > maxSeconds ? seconds : 0;
    if (seconds - this.#originSeconds > 2 * maxSeconds) this.#lacksTime = true;
    const recordedNs = (seconds - this.#originSeconds) * 1e9 + nanoseconds;
    if (recordedNs < (this.#latestNs[id] ?? -Infinity)) this.#hasLateClient = true;
    this.#latestNs[id] = recordedNs;
    if (this.clock.advance(recordedNs)) this.warn(":time runs backwards");
    if (Number.isNaN(this.#firstNs)) this.#firstNs = this.clock.nowNs;
  }

  finish(): { readonly history: TransactionHistory; readonly warnings: readonly string[] } {
    for (const { id, open } of this.#pairing.clients.values()) {
      const called = this.#called[id];
      if (open < 0 || called === undefined) continue;
      this.#onlyCalled = this.#positions[2 * open] ?? 0;
      if (!called.areRecorded || called.hasOpenValue()) this.#unrecorded = this.#onlyCalled;
      this.builder.complete(open, "info", Infinity);
      called.addTo(this.builder);
    }
    const [time, ...warnings] = this.#kindOfTime();
    const history = this.builder.finish(time, placeNames(this.#places, this.#hasSharedLines ? this.#positions : null));
    if (this.ranks !== null && history.version === null)
      throw new MalformedHistory("the order of transactions names no :index of a completion that writes a register");
    const unrecorded = Math.max(this.#unrecorded, this.#callsLackWrites ? this.#onlyCalled : -1);
    if (unrecorded >= 0) requireWriters(history, `event ${unrecorded} of the file`);
    const { process, callNs, returnNs } = history;
    const { processes } = this.#pairing.finish();
    for (let at = 0; at < history.count; at++) {
      process[at] = processes[process[at] ?? 0] ?? 0;
      if (time === "nanoseconds") continue;
      callNs[at] = this.#positions[2 * at] ?? 0;
      if (returnNs[at] !== Infinity) returnNs[at] = this.#positions[2 * at + 1] ?? 0;
    }
    return { history, warnings };
  }

  #kindOfTime(): [TransactionHistory["time"], ...warnings: string[]] {
    if (!this.#hasCalls && this.#hasLateClient && this.order === undefined)
      throw new MalformedHistory(
        "the times of a process run backwards: say --order lines if the lines are in the order of events, or sort them by time",
      );
    if (!this.#hasCalls) return ["none", "there are no calls (:type :invoke), so real time is unknown"];
    const hasTimes = !this.#lacksTime && this.clock.hasUnit && this.clock.nowNs > this.#firstNs;
    if (this.clock.lateCount === 0) return [hasTimes ? "nanoseconds" : "order"];
    if (this.order === undefined && !this.clock.isRace(this.#hasOverlap)) {
      if (this.#hasLateClient) throw new MalformedHistory(`the times of a process run backwards: ${linesOrTimes}`);
      return ["none", `real time is unknown, because lines and times disagree: ${linesOrTimes}`];
    }
    return [hasTimes && this.clock.isReliable ? "nanoseconds" : "order", "the order of lines holds"];
  }
}

/** Where events share lines, `positions` tells them apart. */
function placeNames(places: Places, positions: Int32Array | null): (transaction: number) => string {
  return (transaction) => {
    const [index, line] = places.at(transaction);
    if (index >= 0) return `:index ${index}`;
    if (positions === null) return `line ${line}`;
    return `line ${line}, event ${positions[2 * transaction + 1] || positions[2 * transaction]} of the file`;
  };
}
