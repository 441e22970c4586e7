// The `process` object of a simulated program (a "guest"), and the ways in which one life of that program (an
// "incarnation") ends by itself: by `process.exit`, by an uncaught error, by a signal, or because it has nothing left
// to wait for. Each follows the events and the exit codes of Node.js.
import { EventEmitter } from "node:events";
import { isBuiltin } from "node:module";
import { inspect, types } from "node:util";
import type { GuestOptions } from "../guest.js";
import type { EventLoop } from "../incarnation/event-loop.js";
import { refuse, refusing, refusingObject } from "../incarnation/not-simulated.js";
import { cwd, nextTick, running } from "../incarnation/turn.js";
import { hrtime, uptimeMs } from "./clocks.js";
import { Input, Output } from "./stdio.js";

/** The exit codes that Node.js uses for these cases. */
const exitCodes = { uncaught: 1, handlerFailed: 7, unsettledAwait: 13 };

/** The members of the real `process` that a guest gets as they are. */
const realMembers =
  /^(arch|platform|versions?|release|config|features|execPath|emitWarning|allowedNodeEnvironmentFlags|gete?[ug]id)$/;
/** What `process.memoryUsage` reports. The numbers are made up, and fixed so that runs repeat. */
const memory = { rss: 50e6, heapTotal: 10e6, heapUsed: 5e6, external: 1e6, arrayBuffers: 1e4 };

/** What the processes of all guests have in common. */
class Process extends EventEmitter {
  exitCode: number | string | undefined;
}

// Copy the `realMembers`, and give each other function of the real `process` a stand-in that ends the guest as "not
// simulated". The next statement replaces some of these stand-ins with simulated functions. `send` and `disconnect` get
// no stand-in, because programs test for them to learn whether they have a parent.
for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(process))) {
  const isIpcMember = name === "send" || name === "disconnect";
  if (realMembers.test(name)) Reflect.set(Process.prototype, name, Reflect.get(process, name));
  else if (typeof value === "function" && !isIpcMember && !(name in EventEmitter.prototype))
    Reflect.set(Process.prototype, name, refusing(`process.${name}`));
}

Object.assign(Process.prototype, {
  [Symbol.toStringTag]: "process",
  title: "node",
  argv0: "node",
  ppid: 1,
  report: refusingObject("process.report"),
  nextTick,
  hrtime,
  cwd,
  chdir: (path: string) => running().files.changeFolder(path),
  umask: () => 0o22,
  uptime: () => uptimeMs() / 1e3,
  memoryUsage: Object.assign(() => ({ ...memory }), { rss: () => memory.rss }),
  cpuUsage: () => ({ user: 0, system: 0 }),
  setSourceMapsEnabled: () => undefined,
  getBuiltinModule: (name: string) => (isBuiltin(name) ? running().builtin(name.replace("node:", "")) : undefined),
  exit: (code?: number | string) => running().process.exit(code),
  abort: () => running().loop.abort({ type: "signal", signal: "SIGABRT" }),
});

export class GuestProcess {
  readonly stdin = new Input();
  readonly stdout: Output;
  readonly stderr: Output;
  /** The object that the program sees as `process`. */
  readonly object: EventEmitter & { exitCode: number | string | undefined; argv: string[] };
  /** True while the main module is an ES module that has not finished, as at a top-level `await`. */
  isLoading = false;
  #isExiting = false;

  constructor(
    private readonly loop: EventLoop,
    private readonly options: GuestOptions,
  ) {
    const { program, disk, onOutput, onError } = options;
    this.stdout = new Output(1, (text) => {
      loop.enterKernel();
      loop.emitOutput(onOutput, text);
    });
    // Unlike a write to standard output, one to standard error takes no virtual time. So a run still replays exactly
    // after a user has added a log line.
    this.stderr = new Output(2, (text) => loop.emitOutput(onError, text));

    this.object = Object.assign(new Process(), {
      stdin: this.stdin,
      stdout: this.stdout,
      stderr: this.stderr,
      openStdin: () => this.stdin.resume(),
      pid: disk.nextPid(),
      argv: [process.execPath, program.file, ...program.args],
      execArgv: [],
      env: { ...program.environment },
    });
  }

  exit(code: number | string | undefined): never {
    const { object } = this;
    if (code !== undefined) object.exitCode = code;
    if (!this.#isExiting) {
      this.#isExiting = true;
      object.emit("exit", object.exitCode ?? 0);
    }
    return this.loop.abort({ type: "exit", code: Number(object.exitCode ?? 0) & 0xff });
  }

  /** Exits as Node.js does when it has nothing left to wait for. A listener of `beforeExit` may start new work. */
  exitIfIdle(): void {
    const { loop, object, stdin } = this;
    if (stdin.isAwaited) return;
    loop.turn(() => object.emit("beforeExit", object.exitCode ?? 0));
    if (loop.references > 0 || stdin.isAwaited) return;
    loop.turn(() => this.exit(object.exitCode ?? (this.isLoading ? exitCodes.unsettledAwait : 0)));
  }

  signal(signal: NodeJS.Signals): void {
    const { loop, object } = this;
    loop.at(loop.nowNs, () => {
      const isHandled = object.emit(signal, signal);
      if (!isHandled) loop.end({ type: "signal", signal });
    });
  }

  /** Takes an event that Node.js sends to the real process during this guest's turn. */
  receiveHostEvent(event: string, values: readonly unknown[]): void {
    const [first] = values;
    // Node.js sends these events only once in a thread, so a run that saw them could not be repeated. They are dropped.
    if (event === "worker" || (event === "warning" && /^(Deprecation|Experimental)/.test(String(first)))) return;

    if (event === "warning") this.#report(`(node) ${String(first)}`);
    const isHandled = this.object.emit(event, ...values);
    if (!isHandled && event === "unhandledRejection") this.uncaught(asError(first), event);
  }

  /** Handles an error that the program did not catch: by its listeners, or else by an exit. Never throws. */
  uncaught(error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
    const { loop, object } = this;
    if (loop.isOver) return;
    try {
      if (types.isNativeError(error)) assertNoMissingFeature(error);
      object.emit("uncaughtExceptionMonitor", error, origin);
      if (!this.#isExiting && object.emit("uncaughtException", error, origin)) return;
      this.#report(inspect(error));
      this.exit(exitCodes.uncaught);
    } catch (handlerError) {
      if (!loop.isOver) this.#report(inspect(handlerError, { customInspect: false }));
      loop.end({ type: "exit", code: exitCodes.handlerFailed });
    }
  }

  #report(text: string): void {
    this.loop.emitOutput(this.options.onError, `${text}\n`);
  }
}

/**
 * Ends the incarnation as "not simulated" if the error comes from a gap in the simulation, and not from the program.
 */
function assertNoMissingFeature({ message, code, operator }: Error & { code?: unknown; operator?: unknown }): void {
  const name = /^(\w+) is not defined$/.exec(message)?.[1] ?? "";
  if (name === "Deno" || name === "Bun" || Object.hasOwn(globalThis, name)) refuse(`it needs ${name}`);
  if (code === "ERR_VM_DYNAMIC_IMPORT_CALLBACK_MISSING") refuse("it uses import() in code that it has generated");
  if (operator === "deepStrictEqual" && /same structure but/.test(message))
    refuse("it compares the prototype of an object that Node.js has made");
}

/** The error that Node.js throws for an unhandled rejection with this reason. */
function asError(reason: unknown): unknown {
  if (typeof reason === "object" && reason !== null && Object.hasOwn(reason, "stack")) return reason;
  const error = new Error(`a promise was rejected with ${inspect(reason)}, and has no handler`);
  return Object.assign(error, { name: "UnhandledPromiseRejection", code: "ERR_UNHANDLED_REJECTION" });
}
