// The event loop of one "incarnation", which is one life of a simulated program (a "guest"). The loop plans the guest's
// timers, immediates and requests to the thread pool as events on the simulation's clock. When such a task is due, it
// gets a "turn": its callback runs, with all ticks and promises that follow from it (turn.ts). While the guest is
// paused or busy, due tasks are held back.
//
// Computing takes no virtual time. But a program that waits in a loop for `Date.now()` to change would then never end.
// So each reading of a clock moves the guest's own time a little ahead of the simulation's. A guest that is far ahead
// counts as busy: it gets no further task, and its output is not passed on, until the simulation has caught up.
import type { Random } from "../../../../common/index.js";
import { drain } from "./turn.js";

/**
 * The simulation's clock. Events of equal time must happen in the order in which they were planned, and never inside of
 * a promise's callback.
 */
export interface GuestClock<Planned = unknown> {
  readonly nowNs: number;
  at(timeNs: number, run: () => void): Planned;
  cancel(planned: Planned): void;
}

/** How an incarnation has ended. */
export type GuestEnd =
  | { readonly type: "exit"; readonly code: number }
  | { readonly type: "signal"; readonly signal: NodeJS.Signals }
  /** `reason` is a clause, such as "it uses net.connect". */
  | { readonly type: "not-simulated"; readonly reason: string };

/** A callback that waits for its turn. */
export interface Task {
  readonly dueNs: number;
  /** Null after the task was cancelled. */
  run: (() => void) | null;
  /** The task's event on the clock, if it has one. */
  planned: unknown;
}

/** What the loop needs of its incarnation. */
interface Owner {
  /** Runs a callback as a turn of the guest. */
  turn(run: () => void): void;
  /** Is called when no timer or request keeps the process alive. */
  onIdle(): void;
  /** Is called when no code of the guest will run again. */
  onOver(): void;
  onEnd(end: GuestEnd): void;
}

/** A reading of the clock and the code around it take this long. */
const readClockNs = { min: 1_000, max: 2_000 };
/** Node.js needs at least this long until it runs a program's first line. */
const startNs = { min: 20_000_000, max: 40_000_000 };
/** A system call takes this long, including the way to it through Node.js. */
const systemCallNs = 10_000;
/** A guest whose own time is further ahead of the clock than this is busy. */
const maxAheadNs = 20_000;
/**
 * The time until the next "round", in which all waiting immediates run. It begins at `first`, and grows by `growth`
 * with each round whose immediates plan further ones. Otherwise a program that polls with `setImmediate` would need so
 * many rounds that virtual time would hardly advance.
 */
const roundNs = { first: 2_000, growth: 50, max: 1_000_000 };

export class EventLoop {
  /** When the incarnation was started. */
  readonly bornNs: number;
  /**
   * Timers fire this much too late. The delay is the same for all timers of an incarnation, so they keep their order.
   */
  readonly lateNs: number;
  /** How many timers and requests keep the process alive. */
  references = 0;
  isOver = false;
  #timerCount = 0;
  #isKilled = false;
  #isPaused = false;
  #isInTurn = false;

  /** The guest's own time as of its last reading of a clock. */
  #ownNs = 0;
  /**
   * When a real process would have finished the guest's start and system calls so far. The guest is not held up for
   * this work. But its next reading of a clock returns at least this time, so that the work seems to have taken time.
   */
  #workedUntilNs = 0;
  /** When a real process would have reached its first line. */
  readonly #startedNs: number;
  /** The random numbers for the length of the start, and of each reading of a clock. */
  readonly #jitter: Random;
  /** The guest gets no task before this time, because its own time is ahead of the simulation's. */
  #busyUntilNs = 0;
  /** The due time of the last task that ran. */
  #lastDueNs = -1;
  /** When the last request to the thread pool ends. */
  #requestsEndNs = 0;

  /** The tasks that became due while the guest was paused or busy. */
  #held: Task[] = [];
  #immediates: Task[] = [];
  /** The task that runs the waiting immediates, unless another task comes first. */
  #round: Task | null = null;
  /** How many rounds in a row have planned further immediates. */
  #rounds = 0;

  constructor(
    private readonly clock: GuestClock,
    private readonly random: Random,
    private readonly owner: Owner,
  ) {
    this.bornNs = clock.nowNs;
    this.lateNs = random.integer(50_000, 900_000);
    this.#jitter = random.fork("clock");
    this.#startedNs = this.bornNs + this.#jitter.integer(startNs.min, startNs.max);
    this.#workedUntilNs = this.bornNs + this.lateNs;
  }

  /** Returns an id that no other timer of this incarnation has. */
  nextTimerId(): number {
    this.#timerCount += 1;
    return this.#timerCount;
  }

  /** The guest's own time. Unlike a reading of the clock, asking for it takes no time. */
  get nowNs(): number {
    return Math.max(this.#ownNs, this.clock.nowNs);
  }

  /** Reads the clock for the program. Each call returns a later time. */
  readClockNs(): number {
    const tookNs = this.#jitter.integer(readClockNs.min, readClockNs.max);
    this.#ownNs = Math.max(this.nowNs, this.#workedUntilNs) + tookNs;
    return this.#ownNs;
  }

  /**
   * Like `readClockNs`, but for a clock of the machine, such as `Date.now()`. A program can compare such a clock with
   * readings from before its start, so the result also includes the time that Node.js needs to start.
   */
  readMachineClockNs(): number {
    this.#workedUntilNs = Math.max(this.#workedUntilNs, this.#startedNs);
    return this.readClockNs();
  }

  /** Counts the time of a system call. */
  enterKernel(): void {
    this.#workedUntilNs = Math.max(this.nowNs, this.#workedUntilNs) + systemCallNs;
  }

  /** Gives `run` a turn at once, or as soon as the guest is neither paused nor busy. */
  runNow(run: () => void): void {
    this.#runOrHold({ dueNs: this.clock.nowNs, run, planned: undefined });
  }

  /** Plans a task for a time. */
  at(dueNs: number, run: () => void): Task {
    const task: Task = { dueNs, run, planned: undefined };
    task.planned = this.clock.at(dueNs, () => this.#runOrHold(task));
    return task;
  }

  /** Plans a task as `setImmediate` does. */
  immediately(run: () => void): Task {
    const task = { dueNs: this.nowNs, run, planned: undefined };
    this.#immediates.push(task);
    const afterNs = Math.min(roundNs.first + roundNs.growth * this.#rounds, roundNs.max);
    // The waiting immediates run before a task does, so a task that does nothing is enough to trigger them.
    this.#round ??= this.at(this.nowNs + afterNs, () => undefined);
    return task;
  }

  /**
   * Plans the callback of work in the thread pool, which takes about `meanNs`. Requests end in the order of their
   * calls.
   */
  request(meanNs: number, run: () => void): void {
    this.references += 1;
    const endNs = this.nowNs + Math.ceil(meanNs * (0.5 + this.random.unit()));
    this.#requestsEndNs = Math.max(this.#requestsEndNs, endNs);
    this.at(this.#requestsEndNs, () => {
      this.references -= 1;
      run();
    });
  }

  cancel(task: Task): void {
    task.run = null;
    if (task.planned !== undefined) this.clock.cancel(task.planned);
  }

  /** Passes output to a listener outside of the guest. If the guest is busy, waits until the clock has caught up. */
  emitOutput<Value>(listener: (value: Value) => void, value: Value): void {
    if (this.isOver) return;
    if (this.#ownNs - this.clock.nowNs <= maxAheadNs) return listener(value);

    this.clock.at(this.#ownNs, () => {
      if (!this.#isKilled) listener(value);
    });
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    // Real processes that are resumed together do not wake up in the same nanosecond. So each guest's clocks go on
    // after its own small delay.
    this.#workedUntilNs = Math.max(this.#workedUntilNs, this.clock.nowNs + this.lateNs);
    this.clock.at(this.clock.nowNs, () => this.#runHeld());
  }

  kill(): void {
    this.#isKilled = true;
    this.#stop();
  }

  /** Ends the incarnation, and tells the owner in an event of its own. */
  end(end: GuestEnd): void {
    if (this.isOver) return;

    this.clock.at(this.nowNs, () => {
      // A kill before this event hides an exit, but a gap in the simulation must be reported in any case.
      if (!this.#isKilled || end.type === "not-simulated") this.owner.onEnd(end);
    });
    this.#stop();
  }

  /** Ends the incarnation, and unwinds the guest's stack. Code that catches this has no effect any more. */
  abort(end: GuestEnd): never {
    this.end(end);
    throw new Error("the process has ended");
  }

  #stop(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#held = [];
    if (!this.#isInTurn) this.owner.onOver();
  }

  get #mustWait(): boolean {
    return this.#isPaused || this.clock.nowNs < this.#busyUntilNs;
  }

  #runOrHold(task: Task): void {
    // Run the waiting ticks and promises of Minos first. Otherwise they would run within the guest's turn.
    drain();
    if (this.isOver) return;
    if (this.#mustWait || this.#held.length > 0) this.#held.push(task);
    else this.#runTask(task);
  }

  #runHeld(): void {
    drain();
    const held = this.#held;
    /** How many of the held tasks have run. */
    let done = 0;
    for (const task of held) {
      if (this.#mustWait) break;
      this.#runTask(task);
      done += 1;
    }
    held.splice(0, done);
  }

  #runTask(task: Task): void {
    // Tasks with the same due time stand for one phase of Node.js's event loop, and immediates run between two phases.
    // So the waiting immediates run first if this task begins a new phase, or if it is the one that was planned for
    // them.
    const beginsPhase = task.dueNs !== this.#lastDueNs;
    if (this.#round !== null && (beginsPhase || task === this.#round)) this.#runRound(this.#round);

    this.#lastDueNs = task.dueNs;
    this.turn(task.run);
    if (this.references === 0 && !this.isOver) this.owner.onIdle();

    // If the guest's own time has run too far ahead, it is busy until the simulation has caught up.
    if (this.#ownNs - this.clock.nowNs <= maxAheadNs) return;
    this.#busyUntilNs = this.#ownNs + 1;
    this.clock.at(this.#busyUntilNs, () => this.#runHeld());
  }

  #runRound(round: Task): void {
    const immediates = this.#immediates;
    this.cancel(round);
    this.#round = null;
    this.#immediates = [];
    for (const { run } of immediates) this.turn(run);
    this.#rounds = this.#immediates.length > 0 ? this.#rounds + 1 : 0;
  }

  /** Runs a callback of the guest as one turn, within the present task. */
  turn(run: (() => void) | null): void {
    if (run === null || this.isOver) return;
    this.#isInTurn = true;
    this.owner.turn(run);
    this.#isInTurn = false;
    if (this.isOver) this.owner.onOver();
  }
}
