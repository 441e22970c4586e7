// Controls the clock of one node, for faults of clocks and for the speed of a run (cluster/speed.ts).
//
// Each node runs under an interceptor, a helper process of Minos (contract.ts), which changes what the node's programs
// read from the clocks (program/clock/clock.h). It knows two settings: an offset of the time of day, and a rate of the
// monotonic clock. This file builds the faults from them; a drift, for example, is an offset that grows in small steps.
// An interceptor ends with its node, so this file also keeps the settings and hands them to the next one. Otherwise a
// restart would set the monotonic clock back.
//
// At a higher speed, both clocks of all nodes run faster from the start, and a fault comes on top of that. At speed 4,
// a `clock-rate` of 0.5 lets the monotonic clock run twice as fast as the machine's. Readings leave the speed out, so
// they show how a node differs from a healthy one.
import { ClusterError } from "../../cluster.js";
import type { ClockReading, ClockTrouble } from "../../parts.js";

/** Sends a request to the node's interceptor. Resolves to its answer, or to false if there is no interceptor now. */
type AskInterceptor = (request: string) => Promise<string | false>;

/** The clock that all healthy nodes share. */
export interface SharedClock {
  /** How many times as fast as the machine's clock it runs. */
  readonly speed: number;
  /** The Unix time at which its time of day agreed with the machine's. */
  readonly originMs: number;
}

const machineClock: SharedClock = { speed: 1, originMs: 0 };

/** The interval between the steps of a drifting time of day. */
const driftStepMs = 50;

/** The advice for an obstacle that the user cannot remove. */
const leaveOut = "run it at speed 1, and leave the faults of clocks out";
/**
 * An obstacle is a reason why the interceptor cannot give a node a clock of its own. This table explains each one that
 * it can report. In `why`, `%` stands for the program's name. To "translate" a timed wait is to convert its time-out
 * from the node's clock to the machine's.
 */
const obstacles: Readonly<Record<string, ClockObstacle>> = {
  hidden: {
    why: "Linux hides the memory of %, so its timed waits cannot be translated",
    advice:
      "Linux does that when a program switches to another user, so start the program as that user, or give Minos CAP_SYS_PTRACE",
  },
  traced: {
    why: "% starts a tracer, as debuggers, strace and LeakSanitizer do",
    advice: "run the node without that tracer",
  },
  untraceable: {
    why: "the node has a tracer already, or this machine forbids ptrace",
    advice: "run Minos without a tracer",
  },
  "not-64-bit": { why: "% is a 32-bit program", advice: leaveOut },
  "not-mapped": {
    why: "% could not be given the clock, perhaps because it is in a sandbox of its own",
    advice: leaveOut,
  },
  "too-many": { why: "the node has more than 16,384 threads or timers", advice: leaveOut },
  io_uring: {
    why: "% has ended without io_uring, whose time-outs cannot be translated",
    advice: "configure the program to use epoll instead of io_uring",
  },
  killed: { why: "the tracer was killed", advice: "check whether the machine ran out of memory" },
};

/** Why a node cannot have a clock of its own. */
export interface ClockObstacle {
  readonly why: string;
  readonly advice: string;
}

/** Explains what the interceptor has reported, such as `hidden nginx`. */
export function obstacleOf(node: string, report: string): ClockObstacle {
  const [name = "", ...words] = report.split(" ");
  const program = words.join(" ") || "a program";
  const { why, advice } = obstacles[name] ?? { why: report, advice: leaveOut };
  return { why: `on ${node}, ${why.replace("%", () => program)}`, advice };
}

const machineNowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

export class NodeClock {
  /** Changes the offset again and again during a drift or a strobe. */
  #timer: NodeJS.Timeout | undefined;
  #offsetMs = 0;
  /** The rate of the monotonic clock, compared with the machine's. */
  #rate: number;
  /**
   * How far the node's monotonic clock is ahead of the machine's: it led by `ms` when the machine's clock showed
   * `atMs`, and has run at `rate` since then.
   */
  #lead: { readonly ms: number; readonly atMs: number; readonly rate: number };
  /** Whether the node has had a power cut since its last start. */
  #hasRebooted = false;

  /** `hasRate` says whether the rate may differ from 1. The interceptor then has to follow every timed wait. */
  constructor(
    private readonly hasRate: boolean,
    private readonly ask: AskInterceptor,
    private readonly shared = machineClock,
  ) {
    this.#rate = shared.speed;
    this.#lead = { ms: 0, atMs: machineNowMs(), rate: shared.speed };
  }

  /**
   * Sends the settings to the interceptor of a node that has just started. The monotonic clock keeps its lead, the time
   * by which it was ahead of the machine's clock before the restart.
   */
  handOver(): void {
    if (this.#hasRebooted) this.#lead = { ms: 0, atMs: machineNowMs(), rate: this.#rate };
    this.#hasRebooted = false;

    const leadUs = Math.ceil(this.#leadAt(machineNowMs()) * 1e3);
    const { speed, originMs } = this.shared;
    void this.ask(`make-clock ${Number(this.hasRate)} ${leadUs} ${speed} ${originMs * 1e3}`);
    void this.#send(this.#offsetMs);
  }

  /** Makes the next start begin without a lead, because the monotonic clock of a new boot starts at zero. */
  reboot(): void {
    this.#hasRebooted = true;
  }

  /** Starts a fault. Null ends it: the offset and the rate become normal, but the monotonic clock keeps its lead. */
  set(trouble: ClockTrouble | null): Promise<string | false> {
    if (trouble?.how === "rate" && !this.hasRate)
      throw new ClusterError(
        "the speed of this node's clock cannot change, because the cluster was started without the fault clock-rate",
      );

    this.stop();
    this.#rate = this.shared.speed * (trouble?.how === "rate" ? trouble.rate : 1);

    const beganMs = performance.now();
    if (trouble?.how === "drift")
      this.#updateOffsetEvery(driftStepMs, () => (trouble.msPerS * (performance.now() - beganMs)) / 1e3);
    // A strobe jumps back and forth: subtracting the current offset turns `trouble.offsetMs` into 0, and 0 back again.
    if (trouble?.how === "strobe") this.#updateOffsetEvery(trouble.periodMs, () => trouble.offsetMs - this.#offsetMs);

    return this.#send(trouble !== null && "offsetMs" in trouble ? trouble.offsetMs : 0);
  }

  /** Reads the node's clocks. Rejects with ClusterError unless the node runs. */
  async observe(): Promise<ClockReading> {
    const answer = await this.ask("show-clock");
    if (answer === false) throw new ClusterError("the node's clock cannot be used, because the node is not running");

    const reading = parseReading(answer);
    const { speed } = this.shared;
    const gainedBySpeedMs = (speed - 1) * reading.machineMs;
    return { ...reading, monotonicAheadMs: (reading.monotonicAheadMs - gainedBySpeedMs) / speed };
  }

  /** Stops the steps of a drift or a strobe. The offset stays as it is. */
  stop(): void {
    clearInterval(this.#timer);
  }

  #updateOffsetEvery(periodMs: number, offsetMs: () => number): void {
    this.#timer = setInterval(() => void this.#send(offsetMs()), periodMs).unref();
  }

  /** Sends the offset and the current rate to the interceptor, and updates the lead. */
  async #send(offsetMs: number): Promise<string | false> {
    const rate = this.#rate;
    this.#offsetMs = offsetMs;
    const offsetUs = Math.round(offsetMs * 1e3);
    const rateInMillionths = Math.round(rate * 1e6);
    const askedAtMs = machineNowMs();
    const answer = await this.ask(`set-clock ${offsetUs} ${rateInMillionths}`);

    // The interceptor may apply the new rate much later than it was sent, for example if it is paused. So the lead is
    // taken from its answer, and is computed here only if there is no interceptor.
    const reading = answer === false ? undefined : parseReading(answer);
    // After a power cut, the interceptor counts from the node's boot, so the time in its answer is of no use here. Of
    // the two ends of the request, this takes the one with which the lead can only come out too large. A restart then
    // never sets the clock back.
    const machineMs = reading !== undefined && rate > 1 ? askedAtMs : machineNowMs();
    this.#lead = { ms: reading?.monotonicAheadMs ?? this.#leadAt(machineMs), atMs: machineMs, rate };
    return answer;
  }

  #leadAt(machineMs: number): number {
    return this.#lead.ms + (this.#lead.rate - 1) * Math.max(0, machineMs - this.#lead.atMs);
  }
}

/** Parses "MACHINE LEAD OFFSET READER": three times in microseconds, and who read them (`node` or `interceptor`). */
function parseReading(answer: string): ClockReading {
  const [machineMs = 0, monotonicAheadMs = 0, wallAheadMs = 0] = answer.split(" ").map((us) => Number(us) / 1e3);
  return { machineMs, monotonicAheadMs, wallAheadMs, isOwn: answer.endsWith("node") };
}
