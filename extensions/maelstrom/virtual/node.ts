// One node of a program in virtual time. The program runs inside of this process, as a "guest" (extensions/maelstrom/guest/), with
// a simulated pipe for its input and another for its output. Each start creates a new "incarnation", that is, one life
// of the guest. The node's disk and log outlive a kill.
import { ClusterError, type ProcessObservation } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { OutputLines, type NodeHooks, type ProgramNode } from "../cluster/node.js";
import { shortened } from "../cluster/protocol.js";
import { startGuest, type Guest, type GuestDisk, type GuestEnd, type GuestProgram } from "../guest/index.js";
import type { EventQueue } from "../../simulation/index.js";
import type { VirtualClock } from "./clock.js";
import type { NodeLog } from "./node-log.js";
import type { StateProbe } from "./state-probe.js";

/** A pipe delays its text by `min` plus a random part of `spread`. Without a delay, no two requests would overlap. */
const delayNs = { min: 50_000, spread: 200_000 };

/** As with a real pipe, the reader gets in one piece all that was written before it woke up. */
class Pipe {
  #waiting = "";

  constructor(
    private readonly queue: EventQueue,
    private readonly noise: () => number,
    private readonly read: (text: string) => void,
  ) {}

  get waitingBytes(): number {
    return this.#waiting.length;
  }

  write(text: string): void {
    if (this.#waiting === "") this.queue.after(delayNs.min + delayNs.spread * this.noise(), this.flush);
    this.#waiting += text;
  }

  /** Hands the waiting text to the reader at once. */
  readonly flush = (): void => {
    const text = this.#waiting;
    this.#waiting = "";
    if (text !== "") this.read(text);
  };
}

export interface VirtualNodeOptions extends NodeHooks {
  readonly program: GuestProgram;
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly disk: GuestDisk;
  readonly log: NodeLog;
  /** Finds out whether the program keeps its state in a file. Null if no fault depends on that. */
  readonly probe: StateProbe | null;
  /** Is called if the program needs something that is not simulated. */
  onNotSimulated(reason: string): void;
}

interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
}

interface Incarnation {
  readonly guest: Guest;
  readonly input: Pipe;
  readonly output: Pipe;
  readonly lines: OutputLines;
  isPaused: boolean;
  /** Whether Minos has sent a signal to end the incarnation, so that its exit is no crash. */
  isEndRequested: boolean;
  /** Null while the incarnation lives. */
  exit: Exit | null;
}

export class VirtualNode implements ProgramNode {
  #current: Incarnation | null = null;
  /** How often the node has been started. */
  starts = 0;
  #startedNs = 0;
  #isHalted = false;
  /** Whether any incarnation has written to standard output. */
  #hasWrittenOutput = false;

  constructor(readonly options: VirtualNodeOptions) {}

  get isRunning(): boolean {
    return this.#current?.exit === null && !this.#current.isEndRequested;
  }

  get unfinishedLine(): string {
    return this.#current?.lines.unfinished ?? "";
  }

  get unreadBytes(): number {
    return this.#current === null ? 0 : this.#current.input.waitingBytes + this.#current.guest.unreadBytes();
  }

  stateFile(): string | undefined {
    return this.options.probe?.file;
  }

  async start(): Promise<void> {
    const { node, clock, emit } = this.options;
    if (this.isRunning) throw new ClusterError(`${node} is already running`);

    // The last incarnation may have ignored SIGTERM, so make sure that it has ended, and read its remaining output.
    this.end("SIGKILL");
    this.#current?.output.flush();

    this.#startedNs = clock.nowNs();
    this.starts += 1;
    this.#current = this.#newIncarnation(this.options.random.fork(`life ${this.starts}`));
    if (this.#isHalted) this.halt();
    emit({ type: "started", node, pid: null, incarnation: String(this.starts) });
  }

  write(line: string): void {
    this.#current?.input.write(`${line}\n`);
  }

  end(signal: "SIGKILL" | "SIGTERM"): void {
    const current = this.#current;
    if (current?.exit !== null) return;

    current.isEndRequested = true;
    if (signal === "SIGTERM") return void this.options.clock.after(0, () => current.guest.signal(signal));
    current.guest.kill();
    this.#reportExit(current, { code: null, signal });
  }

  /**
   * Lets the node run until it is killed just before a system call on its disk, after `skips` such calls, or until
   * `withinMs` have passed. Resolves to whether it was killed. In both cases, call `end` at once afterwards.
   */
  async runToStep(skips: number, withinMs: number): Promise<boolean> {
    const current = this.#current;
    const { clock, disk } = this.options;
    if (current?.exit !== null || current.isPaused || disk.writes === 0) return false;

    return new Promise((resolve) => {
      clock.after(withinMs, () => resolve(false));
      current.guest.killAtStep(skips, () => clock.after(0, () => resolve(true)));
    });
  }

  async pause(): Promise<void> {
    if (this.#current?.exit !== null) throw new ClusterError(`${this.options.node} is not running`);
    this.#current.isPaused = true;
    this.#current.guest.pause();
  }

  resume(): void {
    if (this.#current?.isPaused !== true) return;
    this.#current.isPaused = false;
    this.#current.guest.resume();
  }

  async observe(): Promise<ProcessObservation> {
    const last = this.#current;
    let state: ProcessObservation["state"] = "running";
    if (last === null) state = "never-started";
    else if (last.exit !== null) state = "exited";
    else if (last.isPaused) state = "paused";

    return {
      node: this.options.node,
      state,
      pid: null,
      incarnation: last === null ? null : String(this.starts),
      cpuTimeMs: 0,
      exitCode: last?.exit?.code ?? null,
      exitSignal: last?.exit?.signal ?? null,
    };
  }

  /** Stops the node at the end of the run. None of the program's code runs from now on, and no exit is reported. */
  halt(): void {
    this.#isHalted = true;
    this.#current?.guest.kill();
  }

  #newIncarnation(random: Random): Incarnation {
    const { program, disk, clock, log, probe, onError } = this.options;
    const lines = new OutputLines(this.options);
    const output = new Pipe(clock.queue, clock.noise(random.fork("output")), (text) => lines.read(text));
    const input = new Pipe(clock.queue, clock.noise(random.fork("input")), (text) => {
      probe?.beforeInput(text);
      guest.input(text);
    });

    const guest = startGuest({
      program,
      disk,
      random,
      clock: clock.queue,
      onOutput: (text) => {
        this.#hasWrittenOutput = true;
        output.write(text);
      },
      onError(text) {
        log.append(clock.nowNs(), text);
        onError(text);
      },
      onEnd: (end) => this.#onGuestEnd(current, end),
    });
    const current: Incarnation = { guest, input, output, lines, isPaused: false, isEndRequested: false, exit: null };
    return current;
  }

  #onGuestEnd(current: Incarnation, end: GuestEnd): void {
    if (end.type === "not-simulated") return this.options.onNotSimulated(end.reason);
    // If the program has ended by itself before its first message, the cause may be a gap in the simulation, because
    // packages use rare features of Node.js while they load. Only a run in real time can tell, so this does not count
    // as a crash.
    if (!this.#hasWrittenOutput && !current.isEndRequested)
      return this.options.onNotSimulated(this.#describeEarlyEnd());

    // The output is read before the exit is reported, because the program's last lines may show its mistake.
    current.output.flush();
    this.#reportExit(
      current,
      end.type === "exit" ? { code: end.code, signal: null } : { code: null, signal: end.signal },
    );
  }

  #describeEarlyEnd(): string {
    const lines = this.options.log.lines().map(({ text }) => text);
    const errorLine = lines.findLast((line) => /^\w*Error\b/.test(line)) ?? lines.at(-1);
    const detail = errorLine === undefined ? "" : ` (${shortened(errorLine)})`;
    return `it ends before its first message, either because of a bug in it or because it needs something that the simulation lacks${detail}`;
  }

  #reportExit(current: Incarnation, exit: Exit): void {
    if (current.exit !== null) return;
    current.exit = exit;

    const { node, log, emit } = this.options;
    const expected = current.isEndRequested;
    const logTail = expected ? [] : log.lines(this.#startedNs).map(({ text }) => text);
    emit({ type: "exited", node, ...exit, expected, logTail });
  }
}
