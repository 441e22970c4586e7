// Keeps the load from calling some functions until the first fault has taken effect (`before_first` of a step).
//
// A system may store something only at the first success of a function, such as the position of a consumer at its first
// acknowledgement. A restart before that moment can lose data, but a load leaves that state within milliseconds:
//
//   planned   enqueue  dequeue  enqueue  dequeue  enqueue │ restart │ dequeue  …
//   sent      enqueue           enqueue           enqueue │         │ dequeue  …
//
// To the workload, a call that was never sent is one that has failed. The history does not have it.
import type { Runtime } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { faultsOf } from "../../../nemesis/index.js";
import { hasWrites, keysChanged, type Generator } from "../../../workloads/index.js";
import type { PreparedTest } from "../../prepare/test.js";
import { firstWriteWithinMs } from "../first-write.js";
import type { Observer } from "../observer.js";

const pollMs = 10;
/** A workload may choose the same call again at once. After so many in a row, it is asked again only a moment later. */
const maxWithheldInRow = 8;
/** A load that has sent nothing for this long has only withheld calls. */
const silentLoadMs = 1_000;
/** The longest wait for an answer to the other calls, which may need a withheld one before them. */
const firstAnswerWithinMs = 5_000;

const notSent = { outcome: "fail", output: null, error: "withheld", attempts: 0, systemIndex: null } as const;

export const withholdCalls = (): Observer => ({ wrapLoad: (load, { withheld }) => withheld.appliedTo(load) });

export class WithheldCalls {
  #functions: readonly string[];
  /** Whether the run has come to its first fault without a wait for the first write, and still owes that wait. */
  #owesWaitForWrite = false;
  readonly #seen = { call: false, answer: false, write: false };

  constructor(
    private readonly test: Pick<PreparedTest, "plan" | "workload">,
    private readonly runtime: Pick<Runtime, "nowMs" | "delay">,
  ) {
    this.#functions = faultsOf(test.plan.nemesis).flatMap((fault) => fault.before_first ?? []);
  }

  get isOn(): boolean {
    return this.#functions.length > 0;
  }

  /** Takes each event of the history. A fault that has missed lets the calls go too. */
  see(event: HistoryEvent): void {
    const hasHit = event.type === "fault" && "before_first" in event.spec && event.stage !== "requested";
    if (hasHit || (event.type === "phase" && event.phase === "heal")) this.#functions = [];

    if (event.type === "invoke") this.#seen.call = true;
    if (event.type !== "ok" || this.#seen.write) return;
    this.#seen.answer = true;
    this.#seen.write = keysChanged({ ...event, input: event.output }, this.test.workload).length > 0;
  }

  /** Returns the load without the withheld calls. */
  appliedTo(load: Generator): Generator {
    if (!this.isOn) return load;

    return {
      next: (context) => {
        for (let count = 0; count < maxWithheldInRow; count += 1) {
          const step = load.next(context);
          if (step.type !== "operation" || !this.#functions.includes(step.operation.function)) return step;
          load.update({ nowMs: context.nowMs, operation: step.operation, reply: notSent });
        }
        return { type: "wait", untilMs: context.nowMs + pollMs };
      },
      update: (update) => load.update(update),
      droppedArrivals: () => load.droppedArrivals?.() ?? 0,
    };
  }

  /**
   * Takes the place of the wait for the first write (../first-write.ts), and waits for any answer. If the system only
   * fails, all calls are let go, and the result is false. The fault then comes as any other.
   */
  async untilSystemAnswers(signal: AbortSignal): Promise<boolean> {
    await this.#waitUntil(() => this.#seen.call, silentLoadMs, signal);
    await this.#waitUntil(() => this.#seen.answer || !this.#seen.call, firstAnswerWithinMs, signal);

    this.#owesWaitForWrite = this.#seen.answer || !this.#seen.call;
    if (!this.#owesWaitForWrite) this.#functions = [];
    return this.#owesWaitForWrite;
  }

  /** A new cluster may take longer for its first write than for a recovery. It gets that time after the early fault. */
  async untilFirstWrite(signal: AbortSignal): Promise<void> {
    if (!this.#owesWaitForWrite || !hasWrites(this.test.workload)) return;

    this.#owesWaitForWrite = false;
    await this.#waitUntil(() => this.#seen.write, firstWriteWithinMs(this.test.plan), signal);
  }

  async #waitUntil(holds: () => boolean, limitMs: number, signal: AbortSignal): Promise<void> {
    const giveUpMs = this.runtime.nowMs() + limitMs;
    while (!holds() && this.runtime.nowMs() < giveUpMs && !signal.aborted) await this.runtime.delay(pollMs, signal);
  }
}
