// The clocks and the random numbers of one simulated machine. A system's code may call `Date`, `performance.now`,
// `process.hrtime.bigint` or `Math.random`, and the real ones would make a run impossible to repeat. So `Machine.run`
// replaces these globals by virtual ones while the code runs, and puts the real ones back afterwards. The virtual time
// of day also shows the clock faults that the nemesis injects.
import type { ClockReading, ClockTrouble } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { EventQueue } from "./queue.js";

/** The true time of day at which each simulation begins: 2020-01-01. */
const beginningMs = 1_577_836_800_000;

/** The machine whose code is running, or null outside of `Machine.run`. */
let currentMachine: Machine | null = null;

/** The real `Date`, which stays reachable here while the global one is replaced. */
const realDate = Date;

/** The virtual `Date.now`. */
const wallMs = (): number => Math.floor(currentMachine?.wallMs ?? realDate.now());

/** The replacements for `Date`, `performance.now`, `process.hrtime.bigint` and `Math.random`. */
const virtualGlobals = {
  // The three traps cover `Date.now()`, `Date()` and `new Date()`. With arguments, `new Date(…)` works as usual.
  Date: new Proxy(Date, {
    get: (target, name) => (name === "now" ? wallMs : Reflect.get(target, name)),
    apply: (target) => new target(wallMs()).toString(),
    construct: (target, args, newTarget) => Reflect.construct(target, args.length === 0 ? [wallMs()] : args, newTarget),
  }),
  now: (): number => currentMachine?.monotonicMs ?? 0,
  bigint: (): bigint => BigInt(Math.round((currentMachine?.monotonicMs ?? 0) * 1e6)),
  random: (): number => currentMachine?.random.unit() ?? 0,
};

export class Machine {
  /** The fault of this machine's clock, or null if the clock is right. */
  #trouble: ClockTrouble | null = null;
  /** The value of `monotonicMs` at which that fault began. */
  #troubleSinceMs = 0;

  constructor(
    private readonly queue: Pick<EventQueue, "nowNs">,
    readonly random: Random,
  ) {}

  /** The virtual time since the simulation began. No clock fault changes it. */
  get monotonicMs(): number {
    return this.queue.nowNs / 1e6;
  }

  /** The time of day, in Unix milliseconds. */
  get wallMs(): number {
    return beginningMs + this.monotonicMs + this.#aheadMs();
  }

  /** The clock's state, from which the nemesis confirms that a clock fault has taken effect. */
  get reading(): ClockReading {
    return { machineMs: this.monotonicMs, wallAheadMs: this.#aheadMs(), monotonicAheadMs: 0, isOwn: true };
  }

  get trouble(): ClockTrouble | null {
    return this.#trouble;
  }

  /** Injects a clock fault, or sets the clock right if `trouble` is null. A fault outlasts restarts of the node. */
  setClock(trouble: ClockTrouble | null): void {
    this.#trouble = trouble;
    this.#troubleSinceMs = this.monotonicMs;
  }

  /** Runs the system's code with this machine's clocks and random numbers in place of the real ones. */
  run<T>(code: () => T): T {
    const { Date: outerDate, performance: performanceObject } = globalThis;
    const { hrtime } = process;
    const outerMachine = currentMachine;
    // oxlint-disable-next-line typescript/unbound-method -- the real functions are only put back, and never called
    const outerNow = performanceObject.now;
    const outerBigint = hrtime.bigint;
    const outerRandom = Math.random;

    // oxlint-disable-next-line typescript/no-this-alias -- the virtual globals are shared, and find their machine here
    currentMachine = this;
    globalThis.Date = virtualGlobals.Date;
    performanceObject.now = virtualGlobals.now;
    hrtime.bigint = virtualGlobals.bigint;
    Math.random = virtualGlobals.random;

    try {
      return code();
    } finally {
      currentMachine = outerMachine;
      globalThis.Date = outerDate;
      performanceObject.now = outerNow;
      hrtime.bigint = outerBigint;
      Math.random = outerRandom;
    }
  }

  /** How far the fault puts the time of day ahead of the true time. The result is negative if the clock is behind. */
  #aheadMs(): number {
    const trouble = this.#trouble;
    // A fault of the kind "rate" changes the speed of timers, which a simulation does not support.
    if (trouble === null || trouble.how === "rate") return 0;

    const sinceMs = this.monotonicMs - this.#troubleSinceMs;
    if (trouble.how === "drift") return (trouble.msPerS * sinceMs) / 1000;
    if (trouble.how === "jump") return trouble.offsetMs;

    // A strobing clock is wrong for one period, right for the next, and so on.
    const isInWrongPeriod = Math.floor(sinceMs / trouble.periodMs) % 2 === 0;
    return isInWrongPeriod ? trouble.offsetMs : 0;
  }
}
