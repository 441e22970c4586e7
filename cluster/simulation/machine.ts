// What simulated code may ask of its machine: the time and random numbers. While the code runs,
// `Date`, `performance.now`, `process.hrtime.bigint` and `Math.random` are virtual. So a system that
// uses them sees clock faults, and its runs can be repeated.
import type { ClockReading, ClockTrouble } from "../index.js";
import type { Random } from "../../common/index.js";
import type { EventQueue } from "./queue.js";

/** The true time of day at which each world begins: 2020-01-01. */
const beginningMs = 1_577_836_800_000;

let running: Machine | null = null;

const realDate = Date;
const wallMs = (): number => Math.floor(running?.wallMs ?? realDate.now());
const virtual = {
  Date: new Proxy(Date, {
    get: (target, name) => (name === "now" ? wallMs : Reflect.get(target, name)),
    apply: (target) => new target(wallMs()).toString(),
    construct: (target, given, made) => Reflect.construct(target, given.length === 0 ? [wallMs()] : given, made),
  }),
  now: (): number => running?.monotonicMs ?? 0,
  bigint: (): bigint => BigInt(Math.round((running?.monotonicMs ?? 0) * 1e6)),
  random: (): number => running?.random.unit() ?? 0,
};

export class Machine {
  #trouble: ClockTrouble | null = null;
  #troubleSinceMs = 0;

  constructor(
    private readonly queue: Pick<EventQueue, "nowNs">,
    readonly random: Random,
  ) {}

  get monotonicMs(): number {
    return this.queue.nowNs / 1e6;
  }

  /** The time of day, in Unix milliseconds. */
  get wallMs(): number {
    return beginningMs + this.monotonicMs + this.#aheadMs();
  }

  get reading(): ClockReading {
    return { machineMs: this.monotonicMs, wallAheadMs: this.#aheadMs(), monotonicAheadMs: 0, isOwn: true };
  }

  get trouble(): ClockTrouble | null {
    return this.#trouble;
  }

  /** Null sets the clock right. A restart of the node does not. */
  setClock(trouble: ClockTrouble | null): void {
    this.#trouble = trouble;
    this.#troubleSinceMs = this.monotonicMs;
  }

  /** Runs the system's code on this machine. */
  run<T>(code: () => T): T {
    const { Date: date, performance: timer } = globalThis;
    const { hrtime } = process;
    // oxlint-disable-next-line typescript/unbound-method -- they are only put back
    const outer = running;
    const now = timer.now;
    const bigint = hrtime.bigint;
    const random = Math.random;
    // oxlint-disable-next-line typescript/no-this-alias -- the virtual functions are made only once
    running = this;
    globalThis.Date = virtual.Date;
    timer.now = virtual.now;
    hrtime.bigint = virtual.bigint;
    Math.random = virtual.random;
    try {
      return code();
    } finally {
      running = outer;
      globalThis.Date = date;
      timer.now = now;
      hrtime.bigint = bigint;
      Math.random = random;
    }
  }

  #aheadMs(): number {
    const trouble = this.#trouble;
    if (trouble === null || trouble.how === "rate") return 0;
    const sinceMs = this.monotonicMs - this.#troubleSinceMs;
    if (trouble.how === "drift") return (trouble.msPerS * sinceMs) / 1000;
    return trouble.how === "jump" || Math.floor(sinceMs / trouble.periodMs) % 2 === 0 ? trouble.offsetMs : 0;
  }
}
