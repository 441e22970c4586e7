// The only writer of a run's history. It stamps events from one monotonic clock and appends them
// synchronously.
//
// Times strictly increase, and recorded intervals are never too narrow. A call is written before
// its request is sent, and a return after its reply arrives. So a stalled runner or a coarse or
// frozen clock can only make operations look longer and more concurrent.
import type {
  CompleteEvent,
  FaultEvent,
  HeaderEvent,
  HistoryEvent,
  InvokeEvent,
  NodeEvent,
  PhaseEvent,
  RunnerEvent,
} from "./event.js";
import type { TimeNs } from "./operation.js";
import { formatEvent } from "./jsonl.js";
import { notJsonIn, onlyJson } from "./meaning/json.js";
import type { AppendSink } from "./sink.js";

/** Returns nanoseconds since the run began. It may repeat a value, but must never go back. */
export type MonotonicClock = () => TimeNs;

declare const ticketBrand: unique symbol;
/** The time a reply arrived. Take it with `Recorder.ticket` before parsing the reply. */
export type Ticket = { readonly timeNs: TimeNs; readonly [ticketBrand]: true };

type Unstamped<T> = T extends { readonly time: TimeNs } ? Omit<T, "time"> : never;

export type CallRecord = Omit<InvokeEvent, "type" | "time">;
export type CompletionRecord = Unstamped<CompleteEvent>;
/** Everything that is neither a call nor a completion. */
export type OtherRecord = Unstamped<PhaseEvent> | Unstamped<FaultEvent> | Unstamped<NodeEvent> | Unstamped<RunnerEvent>;
export type HeaderRecord = Omit<HeaderEvent, "type" | "format" | "version" | "clock">;

export interface RecorderOptions {
  readonly clock: MonotonicClock;
  /** Where lines are written. With null, events stay only in memory. */
  readonly sink: AppendSink | null;
  readonly header: HeaderRecord;
  /** No more than this many events are taken; the next throws. Default 20 million. */
  readonly maxEvents?: number;
}

/** A clock of nanoseconds since this call, for real runs. */
export function systemClock(): MonotonicClock {
  const origin = process.hrtime.bigint();
  return () => Number(process.hrtime.bigint() - origin);
}

/** Thrown when a caller breaks the recorder's rules. This is not a bug in the system under test. */
export class RecorderMisuse extends Error {
  override readonly name = "RecorderMisuse";
}

/** A line would hold `{}` for every Map and null for NaN, and different values would look equal. */
function requireJson(name: string, key: unknown, value: unknown): void {
  const found = notJsonIn(key) ?? notJsonIn(value);
  if (found !== null) throw new RecorderMisuse(onlyJson(`the operation ${name}`, found));
}

export class Recorder {
  readonly #clock: MonotonicClock;
  #sink: AppendSink | null;
  readonly #events: HistoryEvent[] = [];
  readonly #maxEvents: number;
  readonly #listeners = new Set<(event: HistoryEvent) => void>();
  readonly #open = new Map<number, { readonly function: string; readonly clockNs: TimeNs }>();
  readonly #silenced = new Set<number>();
  #lastNs: TimeNs = -1;
  #lastClockNs: TimeNs = -1;

  constructor(options: RecorderOptions) {
    this.#clock = options.clock;
    this.#sink = options.sink;
    this.#maxEvents = options.maxEvents ?? 20_000_000;
    const clock = { unit: "ns", origin: "run-start" } as const;
    this.#append({ type: "header", format: "minos-history", version: 1, ...options.header, clock });
  }

  /** Events so far, header first. Do not change it. */
  get events(): readonly HistoryEvent[] {
    return this.#events;
  }

  /**
   * Records a call. Send the request directly afterwards, and only if this does not throw.
   * Throws RecorderMisuse if the process is busy or ended with an `info`, and SinkError if writing
   * fails.
   */
  call(record: CallRecord): InvokeEvent {
    if (this.#open.has(record.process)) throw new RecorderMisuse(`process ${record.process} is busy`);
    if (this.#silenced.has(record.process))
      throw new RecorderMisuse(
        `process ${record.process} ended with an operation of unknown outcome and must not call again`,
      );
    requireJson(record.function, record.key, record.input);
    const clockNs = this.#now();
    const event: InvokeEvent = { type: "invoke", time: this.#stamp(clockNs), ...record };
    this.#append(event);
    this.#open.set(record.process, { function: record.function, clockNs });
    return event;
  }

  /** The moment of a reply; call it first thing in the data handler. */
  ticket(): Ticket {
    return { timeNs: this.#now() } as Ticket;
  }

  /**
   * Records a completion at the ticket's time, or just after the last event if that is later.
   * Without a ticket (time-outs, refusals before sending) it uses the current time.
   */
  complete(record: CompletionRecord, ticket: Ticket | null = null): CompleteEvent {
    const open = this.#open.get(record.process);
    if (open === undefined)
      throw new RecorderMisuse(`process ${record.process} completes an operation that it never called`);
    if (open.function !== record.function)
      throw new RecorderMisuse(`process ${record.process} called ${open.function} and completes ${record.function}`);
    requireJson(record.function, record.key, record.output);
    const now = this.#now();
    const returned = ticket === null ? now : ticket.timeNs;
    if (returned > now) throw new RecorderMisuse("a ticket from the future");
    if (returned < open.clockNs) throw new RecorderMisuse(`process ${record.process} was answered before it called`);
    const { type, ...rest } = record;
    const event: CompleteEvent = { type, time: this.#stamp(returned), ...rest };
    this.#append(event);
    this.#open.delete(record.process);
    if (record.type === "info") this.#silenced.add(record.process);
    return event;
  }

  /** Writes a phase, fault, node or runner event at the present time. */
  record(record: OtherRecord): HistoryEvent {
    const { type, ...rest } = record;
    const event = { type, time: this.#stamp(this.#now()), ...rest } as HistoryEvent;
    this.#append(event);
    return event;
  }

  /** Calls the listener synchronously after each event. Returns a function that unsubscribes. */
  subscribe(listener: (event: HistoryEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  close(): void {
    this.#sink?.close();
  }

  /** Closes the sink. Later events stay in memory. */
  detach(): void {
    this.close();
    this.#sink = null;
  }

  #now(): TimeNs {
    const now = this.#clock();
    if (!Number.isSafeInteger(now) || now < 0) throw new RecorderMisuse(`the clock says ${now}, no time`);
    if (now < this.#lastClockNs) throw new RecorderMisuse(`the clock went back from ${this.#lastClockNs} to ${now}`);
    this.#lastClockNs = now;
    return now;
  }

  /** The earliest time that is not before `timeNs` and strictly after the last event written. */
  #stamp(timeNs: TimeNs): TimeNs {
    return Math.max(timeNs, this.#lastNs + 1);
  }

  #append(event: HistoryEvent): void {
    if (this.#events.length >= this.#maxEvents)
      throw new RecorderMisuse(`more than ${this.#maxEvents} events in one run`);
    this.#sink?.append(formatEvent(event));
    if ("time" in event) this.#lastNs = event.time;
    this.#events.push(event);
    for (const listener of this.#listeners) listener(event);
  }
}
