// Builds a `Client` around a system's own client library, so that the user's code only has to open a connection and
// send requests. The wrapper connects when needed, keeps the time limit, calls the `ClientHooks` that record the times
// of the history, and turns errors into outcomes.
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
  /** The observation or source that justifies this outcome, in a sentence or two. */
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
  /**
   * Returns the session's token after each successful `perform` (see `ClientReply.sessionToken`). The next `perform`
   * gets it in its invocation, and so does `open`, possibly at another node. Default: a session ends with its connection.
   */
  sessionToken?(): JsonValue;
  /** False if the connection is known to be broken. The client then opens a new one first. */
  isOpen?(): boolean;
  /** Ends the connection at once. Must not throw. */
  close(): void;
}

export interface LibraryClientOptions {
  /**
   * Connects. If this rejects or takes too long, nothing was sent, so the operation fails. With a `sessionToken`, the
   * connection continues that session.
   */
  readonly open: (signal: AbortSignal, sessionToken?: JsonValue) => Promise<Connection>;
  /**
   * The errors whose outcome is known. The first that matches applies. A write with any other error is indeterminate.
   */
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
 *         const body = JSON.stringify(request);
 *         const response = await fetch(`http://${host}:${port}/`, { method: "POST", body, redirect: "manual", signal });
 *         if (!response.ok) throw new Error(`${response.status}`);
 *         const text = await response.text();
 *         try {
 *           return JSON.parse(text) as JsonValue;
 *         } catch {
 *           // An error would hide a damaged value from the checker.
 *           return `no JSON: ${text}`;
 *         }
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
/**
 * An abort signal is reused for at most this many operations. If a library derives another signal from it with
 * `AbortSignal.any`, the reused signal keeps a reference to the derived one. Unlike a listener, such a reference cannot
 * be detected, so unlimited reuse would leak memory.
 */
const maxUsesOfSignal = 1_000;

class LibraryClient implements Client {
  #isClosed = false;
  #connection: Connection | null = null;
  /**
   * The controller of the last successful operation. Creating an abort signal costs more than a whole operation, so the
   * next operation reuses this one, unless a listener has been left on it.
   */
  #reusableController: AbortController | null = null;
  #operations = 0;
  /** Aborts the operation that is under way. Null between operations. */
  #abort: ((reason: Error) => void) | null = null;

  constructor(private readonly options: LibraryClientOptions) {}

  async invoke(invocation: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer> {
    const controller = this.#takeController();
    const { signal } = controller;

    // `untilAborted` waits for a promise, and rejects early if `abort` is called. `rejectWait` is how `abort` ends the
    // current wait. The usual way, a listener on the signal, would be too slow for every operation.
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
      // A library may keep the signal that `open` gets, and close its connection when that aborts. Such a signal must
      // not be reused, because the time-out of a later operation would abort it.
      const mayLibraryKeepSignal = connection === null;
      try {
        connection ??= await untilAborted(this.#open(signal, invocation.sessionToken));
      } catch (error) {
        const text = errorText(error);
        return { outcome: "fail", error: `not connected: ${this.#findKnownError(text)?.name ?? text}`, attempts: 0 };
      }

      hooks.called(connection);
      try {
        const output = await untilAborted(connection.perform(invocation, signal));
        hooks.returned();
        if (!mayLibraryKeepSignal && !signal.aborted) this.#reusableController = controller;
        return { outcome: "ok", output, sessionToken: connection.sessionToken?.() };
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

  /** Returns the abort controller for the next operation: the previous one if it can be reused, or else a new one. */
  #takeController(): AbortController {
    this.#operations += 1;
    const reusable = this.#operations % maxUsesOfSignal === 0 ? null : this.#reusableController;
    this.#reusableController = null;
    return reusable !== null && getEventListeners(reusable.signal, "abort").length === 0
      ? reusable
      : new AbortController();
  }

  async #open(signal: AbortSignal, sessionToken: JsonValue | undefined): Promise<Connection> {
    signal.throwIfAborted();
    const connection = await this.options.open(signal, sessionToken);

    // A connection that opens after its operation has timed out is kept for the next operation. Otherwise a machine on
    // which connecting takes longer than the time-out would never get to send a request.
    if (this.#isClosed || this.#connection !== null) connection.close();
    else this.#connection = connection;
    return this.#connection ?? connection;
  }

  /**
   * Turns the error of an operation that was sent into its outcome. `wasAborted` says that the operation had timed out,
   * or its client had been closed, before the error came.
   */
  #answerTo(invocation: ClientInvocation, thrown: unknown, wasAborted: boolean): ClientAnswer {
    const { reads = ["get"] } = this.options;
    const text = wasAborted && !this.#isClosed ? timedOut : errorText(thrown);
    // An error after the abort may come from the abort itself, so it is never taken for a definite refusal.
    const known = wasAborted ? undefined : this.#findKnownError(text);
    const isRefused = known?.outcome === "fail";

    // Unless the node has refused the request, its answer may still come, and would then be taken for the answer to the
    // next operation. So the connection is closed.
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
