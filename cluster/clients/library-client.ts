// Builds a `Client` around a system's own client library, so that a description only has to open a connection and send
// requests. The wrapper connects when needed, keeps the time limit, calls the hooks, and turns errors into outcomes.
//
// The outcome errs on the safe side. An operation is `fail` only if it was never sent, if it is a read, or if its error
// is listed as a definite refusal. Any other error of a write is `info`.
import { getEventListeners } from "node:events";
import { notSent, type JsonValue, type Outcome } from "../../history/index.js";
import { errorText } from "./ask-status.js";
import type { Client, ClientAnswer, ClientHooks, ClientInvocation } from "../client.js";

/** An error that a write can get from a system or its client library. */
export interface KnownError {
  /** A short name, unique in its table. Histories record it in place of the error's text. */
  readonly name: string;
  /** Matches the error's message, followed by the messages of its causes. */
  readonly pattern: RegExp;
  /**
   * `fail`: the write certainly has no effect. `info`: it may take effect, even much later.
   * `ok`: the error is a result, such as a mismatch. `perform` must catch it and return the output.
   */
  readonly outcome: Outcome;
  /** How the outcome was established, in a sentence or two. */
  readonly evidence: string;
}

/** One connection to one node. It must not retry, queue or redirect requests. */
export interface Connection {
  /**
   * Sends one operation and resolves with its output (docs/workloads.md).
   * `signal` aborts at the time limit. Check it between the requests of one operation. Do not use it after the
   * operation has succeeded, because the next operation may get the same signal.
   */
  perform(invocation: ClientInvocation, signal: AbortSignal): Promise<JsonValue>;
  /** False if the connection is known to be broken. The client then opens a new one first. */
  isOpen?(): boolean;
  /** Ends the connection at once. Must not throw. */
  close(): void;
}

export interface LibraryClientOptions {
  /** Connects. If this rejects or takes too long, nothing was sent, so the operation fails. */
  readonly open: (signal: AbortSignal) => Promise<Connection>;
  /** The first match decides. A write with any other error is indeterminate. */
  readonly errors?: readonly KnownError[];
  /** Functions that change nothing, so that every error means `fail`. Default: `get`. */
  readonly reads?: readonly string[];
}

/** Throw this from `perform` if the operation ended before it sent any request that writes. */
export class NotSent extends Error {
  constructor(cause: unknown) {
    super(notSent, { cause });
  }
}

/** The error of an operation that reached its time limit. */
export const timedOut = "timeout";

/** The entry for a time-out in a system's list of known errors. */
export function knownTimeOut(evidence: string): KnownError {
  return { name: timedOut, pattern: /^timeout$/, outcome: "info", evidence };
}

/**
 * Makes a client from a system's own library. It keeps the time limit, records the times, and connects when it
 * needs to (docs/system-module.md#3-write-the-client).
 *
 * @example
 * ```ts
 * import { libraryClient, type Address, type JsonValue } from "minos-suite";
 *
 * const connect = async ({ host, port }: Address) =>
 *   libraryClient({
 *     errors: [{ name: "no leader", pattern: /^503/, outcome: "fail", evidence: "The node refuses before it writes." }],
 *     open: async () => ({
 *       async perform(request, signal) {
 *         const response = await fetch(`http://${host}:${port}/`, { method: "POST", body: JSON.stringify(request), signal });
 *         if (!response.ok) throw new Error(`${response.status}`);
 *         return (await response.json()) as JsonValue;
 *       },
 *       close() {},
 *     }),
 *   });
 * ```
 */
export function libraryClient(options: LibraryClientOptions): Client {
  return new LibraryClient(options);
}

const closed = "the client was closed";
/** A signal keeps every signal that `AbortSignal.any` has derived from it, without a listener. So reuse is limited. */
const maxUsesOfSignal = 1_000;

class LibraryClient implements Client {
  #isClosed = false;
  #connection: Connection | null = null;
  /** To create a signal costs more than a whole operation. So one is reused until it aborts or gets a listener. */
  #reusableController: AbortController | null = null;
  #operations = 0;
  /** Ends the open operation. */
  #abort: ((reason: Error) => void) | null = null;

  constructor(private readonly options: LibraryClientOptions) {}

  async invoke(invocation: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer> {
    const controller = this.#takeController();
    const { signal } = controller;
    let rejectWait: (reason: Error) => void = () => undefined;
    const untilAborted = <T>(promise: Promise<T>): Promise<T> =>
      new Promise((resolve, reject) => {
        rejectWait = reject;
        promise.then(resolve, reject);
        if (signal.aborted) reject(signal.reason as Error);
      });
    const abort = (reason: Error): void => {
      rejectWait(reason);
      controller.abort(reason);
    };
    this.#abort = abort;

    const { timeoutMs } = invocation;
    const timer = setTimeout(() => abort(new DOMException(`not within ${timeoutMs} ms`, "TimeoutError")), timeoutMs);
    if (this.#isClosed) abort(new Error(closed));

    try {
      if (this.#connection?.isOpen?.() === false) this.#disconnect();
      let connection = this.#connection;
      // A library may keep the signal of `open`, to end its connection with it.
      const mayLibraryKeepSignal = connection === null;
      try {
        connection ??= await untilAborted(this.#open(signal));
      } catch (error) {
        const text = errorText(error);
        return { outcome: "fail", error: `not connected: ${this.#findKnownError(text)?.name ?? text}`, attempts: 0 };
      }

      hooks.called();
      try {
        const output = await untilAborted(connection.perform(invocation, signal));
        hooks.returned();
        if (!mayLibraryKeepSignal && !signal.aborted) this.#reusableController = controller;
        return { outcome: "ok", output };
      } catch (error) {
        return this.#answerTo(invocation, error, signal.aborted);
      }
    } finally {
      clearTimeout(timer);
      if (this.#abort === abort) this.#abort = null;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#abort?.(new Error(closed));
    this.#disconnect();
  }

  #takeController(): AbortController {
    this.#operations += 1;
    const reusable = this.#operations % maxUsesOfSignal === 0 ? null : this.#reusableController;
    this.#reusableController = null;
    return reusable !== null && getEventListeners(reusable.signal, "abort").length === 0
      ? reusable
      : new AbortController();
  }

  async #open(signal: AbortSignal): Promise<Connection> {
    signal.throwIfAborted();
    const connection = await this.options.open(signal);
    // A connection that opens too late is kept for the next operation. Otherwise a busy machine would only ever
    // connect.
    if (this.#isClosed || this.#connection !== null) connection.close();
    else this.#connection = connection;
    return this.#connection ?? connection;
  }

  #answerTo(invocation: ClientInvocation, thrown: unknown, isLate: boolean): ClientAnswer {
    const { reads = ["get"] } = this.options;
    const text = isLate && !this.#isClosed ? timedOut : errorText(thrown);
    // An error after the time limit says nothing about the request.
    const known = isLate ? undefined : this.#findKnownError(text);
    const isRefused = known?.outcome === "fail";

    // A late answer on this connection could pass for the answer to the next operation.
    if (!isRefused) this.#disconnect();
    const hasNoEffect = isRefused || thrown instanceof NotSent || reads.includes(invocation.function);
    return { outcome: hasNoEffect ? "fail" : "info", error: known?.name ?? text };
  }

  #findKnownError(text: string): KnownError | undefined {
    return this.options.errors?.find(({ pattern }) => pattern.test(text));
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = null;
  }
}
