// The world of unit tests: the clock stands still, and there is no socket and no other thread. So a
// busy machine cannot change a result. A test moves the clock with `vi.advanceTimersByTime`.
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import type { TimerOptions } from "node:timers";
import timers from "node:timers/promises";
import { Script } from "node:vm";
import threads from "node:worker_threads";
import { beforeEach, vi } from "vitest";

// The length of this command decides where a text is wrapped, and would otherwise depend on the path of the checkout.
process.env["MINOS_COMMAND"] = "minos";

function refuse(what: string): () => never {
  return function () {
    throw new Error(`a unit test must not ${what}; name its file NAME.local.test.ts`);
  };
}

net.Server.prototype.listen = refuse("listen on a socket");
net.Socket.prototype.connect = refuse("connect a socket");
Object.assign(threads, { Worker: refuse("start a thread, whose clock would run") });

// Node.js gives the next two their own timers, which the fake ones of vitest do not replace.
timers.setTimeout = <Value>(afterMs?: number, value?: Value, { signal }: TimerOptions = {}) =>
  new Promise<Value>((resolve, reject) => {
    const abort = (): void => {
      clearTimeout(timer);
      const error = new Error("The operation was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value as Value);
    }, afterMs);
    if (signal?.aborted === true) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });

AbortSignal.timeout = (afterMs) => {
  const controller = new AbortController();
  const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
  setTimeout(() => controller.abort(reason), afterMs);
  return controller.signal;
};

syncBuiltinESMExports();

// The time-out of a script runs on the real clock, in a thread of Node.js. It would stop a sound check on a busy machine.
const withoutTimeout = Symbol.for("minos.withoutTimeout");
if (!(withoutTimeout in Script)) {
  const runInContext = Reflect.get(Script.prototype, "runInContext");
  Script.prototype.runInContext = function (context, options): unknown {
    return runInContext.call(this, context, { ...options, timeout: undefined });
  };
  // This file runs before each file of tests, and they share their process.
  Object.assign(Script, { [withoutTimeout]: true });
}

// Replacing globals makes V8 compile much code again, so a process does it as rarely as it can.
function stopClock(): void {
  if (vi.isFakeTimers()) vi.clearAllTimers();
  else
    vi.useFakeTimers({
      toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance", "hrtime"],
    });
}

stopClock();
// Each test begins at the time 0, without the timers of the test before.
beforeEach(stopClock);
