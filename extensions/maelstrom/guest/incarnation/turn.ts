// Switches between Minos (the "host") and the simulated programs (its "guests"), which all share one thread. A "turn"
// is one callback of a guest, together with all ticks and promises that follow from it. Turns never overlap.
//
// Guests use the real queues of Node.js for ticks and promises, so the order is exactly that of Node.js. They also use
// its real streams, which call members of the real `process`, such as `nextTick`. So those members are swapped for the
// guest's during a turn, and swapped back afterwards.
import { turns } from "../../watchdog/turns.js";
import type { Random } from "../../../../common/index.js";
import type { Modules } from "../code/modules.js";
import type { OpenFiles } from "../files/open-files.js";
import type { GuestProcess } from "../node/process.js";
import type { Timeout } from "../node/timers.js";
import { guestStack } from "./stack.js";
import type { EventLoop } from "./event-loop.js";
import type { Realm } from "./realm.js";

/** One life of a guest, from its start to its exit or kill, and all that the guest owns during that life. */
export interface Incarnation {
  readonly loop: EventLoop;
  readonly realm: Realm;
  readonly process: GuestProcess;
  readonly files: OpenFiles;
  readonly modules: Modules;
  /** The random numbers of the program itself, as for `Math.random`. */
  readonly random: Random;
  /** The waiting timers that the program has converted to their ids, so that `clearTimeout` can take a number. */
  readonly numberedTimers: Map<number, Timeout>;
  /** This incarnation's copy of a module of Node.js, by its name without `node:`. */
  builtin(name: string): object;
}

export type Callback = (...values: unknown[]) => unknown;

/** The real `process`, with the members that a turn replaces. */
const host = process as unknown as { nextTick: unknown; emit: unknown; cwd: unknown; _tickCallback(): void };
const hostNextTick = process.nextTick;

/** Runs all waiting ticks and promises of this thread. Inside of a promise's callback, it cannot run promises. */
export const drain: () => void = host._tickCallback;

let current: Incarnation | null = null;

/**
 * The incarnation whose turn it is. All guests share the simulated functions of Node.js, which find their guest this
 * way.
 */
export function running(): Incarnation {
  if (current === null)
    throw new Error("the code of a simulated node ran although the simulation had not scheduled it");
  return current;
}

/** Throws what Node.js throws for a callback that is no function, by handing that value to the real `nextTick`. */
export function checkCallback(callback: unknown): asserts callback is Callback {
  if (typeof callback !== "function") hostNextTick(callback as Callback);
}

/**
 * Calls a guest's function, unless its incarnation is over. An error from that function does not reach the caller, and
 * is handled as an uncaught exception of the guest's process.
 */
export function callGuestCode(callback: Callback, values: readonly unknown[] = []): void {
  const incarnation = running();
  if (incarnation.loop.isOver) return;
  try {
    callback(...values);
  } catch (error) {
    incarnation.process.uncaught(error, "uncaughtException");
  }
}

export function nextTick(callback: unknown, ...values: unknown[]): void {
  checkCallback(callback);
  hostNextTick(callGuestCode, callback, values);
}

/** Replaces `process.emit` during a turn, so that events such as "unhandledRejection" go to the guest's `process`. */
function emit(event: string, ...values: unknown[]): boolean {
  callGuestCode(() => running().process.receiveHostEvent(event, values));
  return true;
}

export const cwd = (): string => running().files.workingFolder;

/** The members that are swapped out: those for guests between turns, and the host's during a turn. */
let inactive = { nextTick: nextTick as unknown, emit: emit as unknown, cwd: cwd as unknown, stack: guestStack };

/** Begins a turn of this incarnation, or ends the current turn with null. */
function switchTo(incarnation: Incarnation | null): void {
  const next = inactive;
  inactive = { nextTick: host.nextTick, emit: host.emit, cwd: host.cwd, stack: Error.prepareStackTrace };
  host.nextTick = next.nextTick;
  host.emit = next.emit;
  host.cwd = next.cwd;
  Error.prepareStackTrace = next.stack;

  current = incarnation;
  // `turns` tells the watchdog of this thread when a guest runs, so that it can notice one that never returns.
  if (incarnation === null) turns.end();
  else turns.begin();
}

/** Runs one turn. No tick or promise of Minos may be waiting, or it would run as the guest's. */
export function takeTurn(incarnation: Incarnation, callback: Callback): void {
  if (current !== null)
    throw new Error("the simulation scheduled the code of a node while other simulated code was still running");
  switchTo(incarnation);
  try {
    callGuestCode(callback);
    drain();
  } finally {
    switchTo(null);
  }
}

/** Interrupts a turn for work of Minos, such as compiling. */
export function asHost<Result>(work: () => Result): Result {
  const incarnation = running();
  switchTo(null);
  try {
    return work();
  } finally {
    switchTo(incarnation);
  }
}
