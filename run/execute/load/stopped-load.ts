// Stops the load at a fault that has `stops_load`, so that the job which the fault has hit is the last one.
//
// Many queues look for the jobs of a dead worker only when a new job comes, or lose a wake-up that the next job makes up
// for. A steady load repairs such a mistake within milliseconds. In production, the last job of the day is never done.
//
//   load      ────────────┤                                    ├──────────
//   fault            |····x── the worker is down ──|
//   progress.ts                                    |── waits ──|
//
// The load cannot stop earlier, because a fault needs work to hit. And it must not stop much later, because the job's
// lease may soon run out. So a fault that ends processes stops the load at their exit, which comes before its confirmation.
import type { HistoryEvent, TimeNs } from "../../../history/index.js";
import type { Recording } from "../recording.js";

export class StoppedLoad {
  /** The targets of the fault that is about to stop the load, as far as they have not exited. */
  #runningTargets = new Set<string>();
  #stop: { readonly sinceNs: TimeNs; readonly resume: () => void } | null = null;

  constructor(
    /** Pauses the load, and returns the function that lets it go on. */
    private readonly pause: () => () => void,
    private readonly clock: Pick<Recording, "nowNs">,
  ) {}

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "fault" && event.spec.stops_load === true) {
      this.#runningTargets = new Set(event.stage === "requested" ? event.targets : []);
      if (event.stage === "confirmed-on") this.#stopNow();
    } else if (event.type === "node" && event.what === "exited") {
      if (this.#runningTargets.delete(event.node) && this.#runningTargets.size === 0) this.#stopNow();
    } else if (event.type === "phase" && event.phase === "heal") {
      // The faults may have ended in the middle of a sequence, and the end of a run needs the load.
      this.#resume();
    }
  }

  /** Calls `wait` with the time at which the load has stopped, and then lets it go on. A fault that missed has stopped nothing. */
  async resumeAfter(wait: (stoppedNs: TimeNs) => Promise<void>): Promise<void> {
    if (this.#stop !== null) await wait(this.#stop.sinceNs).finally(() => this.#resume());
  }

  #stopNow(): void {
    this.#stop ??= { sinceNs: this.clock.nowNs(), resume: this.pause() };
  }

  #resume(): void {
    this.#stop?.resume();
    this.#stop = null;
  }
}
