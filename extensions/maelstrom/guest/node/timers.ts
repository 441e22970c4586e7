// The simulated modules `timers` and `timers/promises`, which also supply the globals such as `setTimeout`. A timer is
// a task on the event loop of the simulated process that is running. The objects behave as those of Node.js do, with
// `ref`, `unref` and `refresh`.
import { promisify } from "node:util";
import type { Task } from "../incarnation/event-loop.js";
import { checkCallback, running, type Callback } from "../incarnation/turn.js";

/** The longest delay of a timer. As in Node.js, a longer delay counts as 1 ms. */
const maxDelayMs = 2 ** 31 - 1;

/**
 * The base of timers and immediates. A handle keeps the process alive while its task waits, unless the program calls
 * `unref`.
 */
abstract class Handle {
  readonly #loop = running().loop;
  #task: Task | null = null;
  #hasRef = true;
  /** Programs read this private field of Node.js. */
  _destroyed = false;

  hasRef(): boolean {
    return this.#hasRef;
  }

  ref(): this {
    return this.#update(this.#task, true);
  }

  unref(): this {
    return this.#update(this.#task, false);
  }

  close(): this {
    this._destroyed = true;
    return this.waitFor(null);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  protected get isWaiting(): boolean {
    return this.#task !== null;
  }

  /** Cancels the task that waits, if any, and waits for this one instead. */
  protected waitFor(task: Task | null): this {
    if (this.#task !== null) this.#loop.cancel(this.#task);
    return this.#update(task, this.#hasRef);
  }

  #update(task: Task | null, hasRef: boolean): this {
    const wasReferenced = this.#task !== null && this.#hasRef;
    const isReferenced = task !== null && hasRef;
    this.#loop.references += Number(isReferenced) - Number(wasReferenced);
    this.#task = task;
    this.#hasRef = hasRef;
    return this;
  }
}

export class Timeout extends Handle {
  readonly #id = running().loop.nextTimerId();
  readonly #call: () => void;
  readonly #repeats: boolean;
  #isCleared = false;
  /** The delay in milliseconds, under the private name that it has in Node.js. */
  readonly _idleTimeout: number;

  constructor(callback: unknown, delay: unknown, values: readonly unknown[], repeats: boolean) {
    super();
    checkCallback(callback);
    const delayMs = Number(delay);
    this._idleTimeout = delayMs >= 1 && delayMs <= maxDelayMs ? delayMs : 1;
    this.#call = callback.bind(this, ...values);
    this.#repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    return this.#startAt(running().loop.nowNs);
  }

  override close(): this {
    this.#isCleared = true;
    running().numberedTimers.delete(this.#id);
    return super.close();
  }

  /** Converts the timer to its id, and remembers it under that id, because `clearTimeout` may then get the number. */
  [Symbol.toPrimitive](): number {
    if (!this._destroyed) running().numberedTimers.set(this.#id, this);
    return this.#id;
  }

  #startAt(startNs: number): this {
    if (this.#isCleared) return this;
    const { loop } = running();
    this._destroyed = false;
    return this.waitFor(loop.at(startNs + Math.trunc(this._idleTimeout) * 1e6 + loop.lateNs, this.#fire));
  }

  readonly #fire = (): void => {
    const { loop, numberedTimers } = running();
    const startNs = loop.nowNs;
    this.waitFor(null);
    try {
      this.#call();
    } finally {
      if (this.#repeats) this.#startAt(startNs);
      this._destroyed = !this.isWaiting;
      if (this._destroyed) numberedTimers.delete(this.#id);
    }
  };
}

class Immediate extends Handle {
  constructor(callback: unknown, values: readonly unknown[]) {
    super();
    checkCallback(callback);
    this.waitFor(running().loop.immediately(() => callback.call(this.close(), ...values)));
  }
}

function clearTimeout(timer: unknown): void {
  if (timer instanceof Timeout) timer.close();
  else if (typeof timer === "number" || typeof timer === "string") running().numberedTimers.get(Number(timer))?.close();
}

interface WaitOptions {
  readonly signal?: AbortSignal;
  readonly ref?: boolean;
}

export const abortError = (signal: AbortSignal | undefined): Error =>
  Object.assign(new Error("The operation was aborted", { cause: signal?.reason }), {
    name: "AbortError",
    code: "ABORT_ERR",
  });

/** Returns a promise for `value` that resolves when the handle from `start` fires, and rejects if the signal aborts. */
function wait(start: (done: Callback) => Handle, value: unknown, { signal, ref }: WaitOptions = {}): Promise<unknown> {
  return new (running().realm.global.Promise)((resolve, reject) => {
    if (signal?.aborted === true) return reject(abortError(signal));

    const abort = (): void => {
      handle.close();
      reject(abortError(signal));
    };
    const handle = start(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
    if (ref === false) handle.unref();
    signal?.addEventListener("abort", abort, { once: true });
  });
}

const sleep = (delay: unknown, value?: unknown, options?: WaitOptions) =>
  wait((done) => new Timeout(done, delay, [], false), value, options);
const immediatePromise = (value?: unknown, options?: WaitOptions) =>
  wait((done) => new Immediate(done, []), value, options);

async function* intervalIterator(delay: unknown, value?: unknown, options?: WaitOptions): AsyncGenerator {
  /** How often the interval has fired without the iterator having yielded for it. */
  let pendingTicks = 0;
  /** Ends the iterator's current wait. */
  let wake: Callback | undefined;
  const onTick = (): void => {
    pendingTicks += 1;
    wake?.();
  };
  const interval = new Timeout(onTick, delay, [], true);
  const listen = (done: Callback): Handle => {
    wake = done;
    return interval;
  };
  try {
    for (;;) {
      await wait(listen, undefined, options);
      for (; pendingTicks > 0; pendingTicks -= 1) yield value;
    }
  } finally {
    interval.close();
  }
}

export const timerPromises = {
  setTimeout: sleep,
  setImmediate: immediatePromise,
  setInterval: intervalIterator,
  scheduler: {
    wait: (delay: unknown, options?: WaitOptions) => sleep(delay, undefined, options),
    yield: immediatePromise,
  },
};

export const timers = {
  setTimeout: (callback: unknown, delay: unknown, ...values: unknown[]) => new Timeout(callback, delay, values, false),
  setInterval: (callback: unknown, delay: unknown, ...values: unknown[]) => new Timeout(callback, delay, values, true),
  setImmediate: (callback: unknown, ...values: unknown[]): object => new Immediate(callback, values),
  clearTimeout,
  clearInterval: clearTimeout,
  clearImmediate: (immediate: unknown): void => {
    if (immediate instanceof Immediate) immediate.close();
  },
};
Object.assign(timers.setTimeout, { [promisify.custom]: sleep });
Object.assign(timers.setImmediate, { [promisify.custom]: immediatePromise });
