// The only writer of a run's history. The recorder stamps each event from one monotonic clock, and appends it to the
// file.
//
// A verdict is only sound if each recorded interval contains the real one. So a call is stamped before its request is
// sent, and a completion after its reply has arrived. If the runner stalls, or its clock is coarse or frozen,
// operations can then only look longer and more concurrent. Times strictly increase, so that the order of events is
// never in doubt.
//
// Writes are synchronous, so the file of a killed runner is still a true beginning of the history. A completion is
// written together with the next event, which halves the system calls. If the runner is killed in between, that
// operation is merely indeterminate.
import { historyVersion } from "./event.js";
import { maskedEvent } from "./masked-event.js";
import type { CompleteEvent, HeaderEvent, HistoryEvent, InvokeEvent } from "./event.js";
import type { JsonValue, TimeNs } from "./operation.js";
import { canonical } from "./canonical.js";
import { normaliseEmptyDequeue, formatEvent } from "./jsonl.js";
import { notJsonIn, notJsonMessage } from "./meaning/json.js";
import type { AppendSink } from "./sink.js";
import { History, type Mutable } from "./table/history.js";
import { maskedValue } from "./secrets.js";

/** Returns nanoseconds since the run began. It may repeat a value, but must never go back. */
export type MonotonicClock = () => TimeNs;

/** Exists only in types. It makes sure that a `ReceiveTime` comes from the recorder, and not from another clock. */
declare const receiveTimeBrand: unique symbol;
/** The time a reply arrived. Take it with `Recorder.receiveTime` before parsing the reply. */
export type ReceiveTime = { readonly timeNs: TimeNs; readonly [receiveTimeBrand]: true };

/** An event without its time. The conditional type applies `Omit` to each member of a union separately. */
type Unstamped<T> = T extends { readonly time: TimeNs } ? Omit<T, "time"> : never;

/** Callers hand the recorder events without the fields that it adds, such as the time. */
export type CallRecord = Omit<InvokeEvent, "type" | "time">;
/** A completion without its time. Unlike in `CompleteEvent`, the optional fields may be given as undefined. */
export type CompletionRecord = {
  readonly [Name in Exclude<keyof CompleteEvent, "time" | OptionalField>]: CompleteEvent[Name];
} & {
  readonly [Name in OptionalField]?: CompleteEvent[Name] | undefined;
};
type OptionalField = "attempts" | "error" | "systemIndex";
/** Everything that is neither a call nor a completion. */
export type OtherRecord = Unstamped<Exclude<HistoryEvent, InvokeEvent | CompleteEvent>>;
export type HeaderRecord = Omit<HeaderEvent, "type" | "format" | "version" | "clock">;

export interface RecorderOptions {
  readonly clock: MonotonicClock;
  /** Where lines are written. With null, events stay only in memory. */
  readonly sink: AppendSink | null;
  readonly header: HeaderRecord;
  /** Recording more events than this throws RecorderMisuse. Default `maxEvents`. */
  readonly maxEvents?: number;
  /**
   * Normally each call is written at once. With this option, a call within 10 ms of the last write is kept back, and is
   * written together with a later event. That saves a system call for each operation. The file of a killed runner then
   * lacks its last calls, but is still a true beginning of the history.
   */
  readonly isBatched?: boolean;
}

/** The most events of one run. That is 25 million operations, which take 2 GB of memory and 7 GB of disk. */
export const maxEvents = 50_000_000;

/** A clock of nanoseconds since this call, for real runs. */
export function systemClock(): MonotonicClock {
  const [seconds, nanoseconds] = process.hrtime();
  return () => {
    const now = process.hrtime();
    return (now[0] - seconds) * 1e9 + (now[1] - nanoseconds);
  };
}

/** With `isBatched`, a call is written at once if the last write is this long ago. */
const batchNs = 10e6;

/** Thrown when a caller breaks the recorder's rules. This is not a bug in the system under test. */
export class RecorderMisuse extends Error {
  override readonly name = "RecorderMisuse";
}

/**
 * Throws RecorderMisuse unless the key and the value of the operation `name` are JSON. Otherwise JSON.stringify would
 * write `{}` for every Map and null for NaN, and different values would look equal.
 */
function requireJson(name: string, key: unknown, value: unknown): void {
  const found = notJsonIn(key) ?? notJsonIn(value);
  if (found !== null) throw new RecorderMisuse(notJsonMessage(`the operation ${name}`, found));
}

export class Recorder {
  /** All that was recorded so far, without the masks that the file has. Do not append to it. */
  readonly history = new History();
  readonly #clock: MonotonicClock;
  readonly #model: string;
  #sink: AppendSink | null;
  /** Lines that wait for the next write. */
  #unwritten = "";
  readonly #maxEvents: number;
  readonly #isBatched: boolean;
  /** About when the last write to the file happened: the clock's latest reading at that moment. */
  #writtenAtNs: TimeNs = 0;
  readonly #listeners = new Set<(event: HistoryEvent) => void>();
  /**
   * The open call of each process. `clockNs` is the clock's reading at the call. The event's time may be slightly
   * later, because `#stamp` makes all times differ.
   */
  readonly #openCalls = new Map<
    number,
    { readonly function: string; readonly key: JsonValue; readonly clockNs: TimeNs }
  >();
  /** The processes that have had an `info`, and must not call again. */
  readonly #endedProcesses = new Set<number>();
  /** The time of the last event. */
  #lastNs: TimeNs = -1;
  /** The last reading of the clock. */
  #lastClockNs: TimeNs = -1;

  constructor(options: RecorderOptions) {
    this.#clock = options.clock;
    this.#model = options.header.model;
    this.#sink = options.sink;
    this.#maxEvents = options.maxEvents ?? maxEvents;
    this.#isBatched = options.isBatched ?? false;
    const clock = { unit: "ns", origin: "run-start" } as const;
    this.#append({ type: "header", format: "minos-history", version: historyVersion, ...options.header, clock });
  }

  /**
   * Records a call. Send the request directly afterwards, and only if this does not throw.
   * Throws RecorderMisuse if the process is busy or ended with an `info`, and SinkError if writing
   * fails. Give the record a `session` only if that differs from its process.
   */
  call(record: CallRecord): InvokeEvent {
    if (this.#openCalls.has(record.process)) throw new RecorderMisuse(`process ${record.process} is busy`);
    if (this.#endedProcesses.has(record.process))
      throw new RecorderMisuse(
        `process ${record.process} ended with an indeterminate operation and must not call again`,
      );
    requireJson(record.function, record.key, record.input);

    const clockNs = this.#now();
    const event: InvokeEvent = { type: "invoke", time: this.#stamp(clockNs), ...record };
    const mayWait = this.#isBatched && clockNs - this.#writtenAtNs < batchNs;
    this.#append(event, mayWait);
    this.#openCalls.set(record.process, { function: record.function, key: record.key, clockNs });
    return event;
  }

  /** Takes the time of a reply. Call this first thing in the data handler, and pass the result to `complete`. */
  receiveTime(): ReceiveTime {
    return { timeNs: this.#now() } as ReceiveTime;
  }

  /**
   * Records a completion at its receive time, or just after the last event if that is later.
   * Without a receive time (time-outs, refusals before sending) it uses the current time.
   */
  complete(record: CompletionRecord, receiveTime: ReceiveTime | null = null): CompleteEvent {
    const open = this.#openCalls.get(record.process);
    if (open === undefined)
      throw new RecorderMisuse(`process ${record.process} completes an operation that it never called`);
    if (open.function !== record.function)
      throw new RecorderMisuse(`process ${record.process} called ${open.function} and completes ${record.function}`);
    requireJson(record.function, record.key, record.output);
    if (open.key !== record.key && canonical(open.key) !== canonical(record.key))
      throw new RecorderMisuse(`process ${record.process} completes an operation on another key than it called`);

    const nowNs = this.#now();
    const receivedNs = receiveTime === null ? nowNs : receiveTime.timeNs;
    if (receivedNs > nowNs) throw new RecorderMisuse("the time at which an answer was received lies in the future");
    if (receivedNs < open.clockNs) throw new RecorderMisuse(`process ${record.process} was answered before it called`);

    const { type, process, function: name, key, output, attempts, error, systemIndex } = record;
    const time = this.#stamp(receivedNs);
    const event: Mutable<CompleteEvent> = { type, time, process, function: name, key, output };
    if (attempts !== undefined) event.attempts = attempts;
    if (error !== undefined) event.error = error;
    if (systemIndex !== undefined) event.systemIndex = systemIndex;

    this.#append(event, true);
    this.#openCalls.delete(record.process);
    if (record.type === "info") this.#endedProcesses.add(record.process);
    return event;
  }

  /** Writes a phase, fault, node or runner event at the present time. */
  record(record: OtherRecord): HistoryEvent {
    // The caller may go on changing its objects, so the history gets a copy.
    const { type, ...rest } = maskedValue(record, [], (text) => text);
    const event = { type, time: this.#stamp(this.#now()), ...rest } as HistoryEvent;
    this.#append(event);
    return event;
  }

  /** Calls the listener synchronously after each event. Returns a function that unsubscribes. */
  subscribe(listener: (event: HistoryEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Writes what is left, and closes the sink even if that throws SinkError. Later events stay in memory. */
  close(): void {
    const sink = this.#sink;
    try {
      if (this.#unwritten !== "") this.#write("");
    } finally {
      this.#sink = null;
      sink?.close();
    }
  }

  #now(): TimeNs {
    const now = this.#clock();
    if (!Number.isSafeInteger(now) || now < 0)
      throw new RecorderMisuse(`the clock returned ${now}, which is not a valid time in nanoseconds`);
    if (now < this.#lastClockNs) throw new RecorderMisuse(`the clock went back from ${this.#lastClockNs} to ${now}`);
    this.#lastClockNs = now;
    return now;
  }

  /** The earliest time that is not before `timeNs` and strictly after the last event written. */
  #stamp(timeNs: TimeNs): TimeNs {
    return Math.max(timeNs, this.#lastNs + 1);
  }

  #write(line: string): void {
    const text = this.#unwritten + line;
    this.#unwritten = "";
    this.#writtenAtNs = this.#lastClockNs;
    this.#sink?.append(text);
  }

  /** With `mayWait`, the line is not written until the next event that cannot wait. */
  #append(event: HistoryEvent, mayWait = false): void {
    if (this.history.events.length >= this.#maxEvents)
      throw new RecorderMisuse(`more than ${this.#maxEvents} events in one run`);

    if (this.#sink !== null && mayWait) this.#unwritten += formatEvent(maskedEvent(event));
    else if (this.#sink !== null) this.#write(formatEvent(maskedEvent(event)));

    if (event.type !== "header") this.#lastNs = event.time;
    this.history.append(normaliseEmptyDequeue(event, this.#model));
    for (const listener of this.#listeners) listener(event);
  }
}
