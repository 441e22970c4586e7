// The event loop of one incarnation: its time, what it waits for, its pauses and its end.
import type { Random } from "../../../common/index.js";
import { drain } from "./turn.js";

/** Events of equal time must happen in the order in which they were planned, and never inside of a promise. */
export interface GuestClock<Planned = unknown> {
  readonly nowNs: number;
  at(timeNs: number, run: () => void): Planned;
  cancel(planned: Planned): void;
}

export type GuestEnd =
  | { readonly type: "exit"; readonly code: number }
  | { readonly type: "signal"; readonly signal: NodeJS.Signals }
  /** `reason` is a clause, such as "it uses net.connect". */
  | { readonly type: "not-simulated"; readonly reason: string };

/** A callback that waits for its turn. `run` is null if it was cancelled. */
export interface Task {
  readonly dueNs: number;
  run: (() => void) | null;
  planned: unknown;
}

interface Owner {
  turn(run: () => void): void;
  /** No timer or request keeps the process alive. */
  onIdle(): void;
  /** No code of the guest will run again. */
  onOver(): void;
  onEnd(end: GuestEnd): void;
}

/** A reading of the clock and the code around it take this long. So a loop that waits for a time ends. */
const readClockNs = { min: 1_000, max: 2_000 };
/** Node.js needs at least this long until it runs a program's first line. */
const startNs = { min: 20_000_000, max: 40_000_000 };
/** A system call, with the way to it through Node.js. */
const systemCallNs = 10_000;
/** A guest whose time is further ahead than this is busy: the world must catch up before it hears of the guest. */
const maxAheadNs = 20_000;
/** Each round of an unbroken chain of immediates takes longer, or a program that polls would nearly stop the clock. */
const roundNs = { first: 2_000, growth: 50, max: 1_000_000 };

export class EventLoop {
  readonly bornNs: number;
  /** Timers fire this much too late. It is the same for all timers of an incarnation, so they keep their order. */
  readonly lateNs: number;
  /** How many timers and requests keep the process alive. */
  references = 0;
  timersMade = 0;
  isOver = false;
  #isKilled = false;
  #isPaused = false;
  #isInTurn = false;
  #ownNs = 0;
  /** When a real process would have done the same work. Only a program that reads a clock has to wait for that. */
  #workedUntilNs = 0;
  readonly #startedNs: number;
  readonly #jitter: Random;
  #busyUntilNs = 0;
  #lastDueNs = -1;
  #requestsEndNs = 0;
  #rounds = 0;
  #held: Task[] = [];
  #immediates: Task[] = [];
  #round: Task | null = null;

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

  get nowNs(): number {
    return Math.max(this.#ownNs, this.clock.nowNs);
  }

  /** The time for a program that asks. It grows with each call. */
  readClockNs(): number {
    const tookNs = this.#jitter.integer(readClockNs.min, readClockNs.max);
    return (this.#ownNs = Math.max(this.nowNs, this.#workedUntilNs) + tookNs);
  }

  /** The same for a clock that outlives the process, and so shows how long a restart takes. */
  readMachineClockNs(): number {
    this.#workedUntilNs = Math.max(this.#workedUntilNs, this.#startedNs);
    return this.readClockNs();
  }

  /** Counts the time of a system call. */
  enterKernel(): void {
    this.#workedUntilNs = Math.max(this.nowNs, this.#workedUntilNs) + systemCallNs;
  }

  /** Gives `run` a turn at once, or as soon as the guest is neither paused nor busy. */
  now(run: () => void): void {
    this.#offer({ dueNs: this.clock.nowNs, run, planned: undefined });
  }

  at(dueNs: number, run: () => void): Task {
    const task: Task = { dueNs, run, planned: undefined };
    task.planned = this.clock.at(dueNs, () => this.#offer(task));
    return task;
  }

  immediately(run: () => void): Task {
    const task = { dueNs: this.nowNs, run, planned: undefined };
    this.#immediates.push(task);
    const afterNs = Math.min(roundNs.first + roundNs.growth * this.#rounds, roundNs.max);
    // Each task begins with the waiting immediates, so an empty one is enough.
    this.#round ??= this.at(this.nowNs + afterNs, () => undefined);
    return task;
  }

  /** Work of the thread pool, which takes about `meanNs`. Requests end in the order of their calls. */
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

  /** Passes something to the world, when that has reached the guest's own time. */
  tell<Value>(listener: (value: Value) => void, value: Value): void {
    if (this.isOver) return;
    if (this.#ownNs - this.clock.nowNs <= maxAheadNs) listener(value);
    else this.clock.at(this.#ownNs, () => void (this.#isKilled || listener(value)));
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    // Processes that are resumed together do not wake up in the same nanosecond.
    this.#workedUntilNs = Math.max(this.#workedUntilNs, this.clock.nowNs + this.lateNs);
    this.clock.at(this.clock.nowNs, () => this.#release());
  }

  kill(): void {
    this.#isKilled = true;
    this.#stop();
  }

  end(end: GuestEnd): void {
    if (this.isOver) return;
    const isDue = (): boolean => !this.#isKilled || end.type === "not-simulated";
    this.clock.at(this.nowNs, () => void (isDue() && this.owner.onEnd(end)));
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

  #offer(task: Task): void {
    drain();
    if (this.isOver) return;
    if (this.#mustWait || this.#held.length > 0) this.#held.push(task);
    else this.#perform(task);
  }

  #release(): void {
    drain();
    const held = this.#held;
    let done = 0;
    for (const task of held) {
      if (this.#mustWait) break;
      this.#perform(task);
      done += 1;
    }
    held.splice(0, done);
  }

  #perform(task: Task): void {
    // Tasks of equal time share a phase of Node.js's loop. Immediates run between two phases.
    if (this.#round !== null && (task.dueNs !== this.#lastDueNs || task === this.#round)) this.#runRound(this.#round);
    this.#lastDueNs = task.dueNs;
    this.turn(task.run);
    if (this.references === 0 && !this.isOver) this.owner.onIdle();
    if (this.#ownNs - this.clock.nowNs <= maxAheadNs) return;
    this.#busyUntilNs = this.#ownNs + 1;
    this.clock.at(this.#busyUntilNs, () => this.#release());
  }

  #runRound(round: Task): void {
    const immediates = this.#immediates;
    this.cancel(round);
    this.#round = null;
    this.#immediates = [];
    for (const { run } of immediates) this.turn(run);
    this.#rounds = this.#immediates.length > 0 ? this.#rounds + 1 : 0;
  }

  /** One more turn of the present task. */
  turn(run: (() => void) | null): void {
    if (run === null || this.isOver) return;
    this.#isInTurn = true;
    this.owner.turn(run);
    this.#isInTurn = false;
    if (this.isOver) this.owner.onOver();
  }
}
