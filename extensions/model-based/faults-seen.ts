// Follows the faults of a run, because what a model may draw, trust and excuse depends on them.
import type { HistoryEvent } from "../../history/index.js";
import { builtInKinds, faultOf } from "../../nemesis/index.js";

/** What has disturbed the system since some moment. */
export interface Disturbance {
  readonly faults: Set<string>;
  readonly restarted: Set<string>;
}

export class FaultsSeen {
  /** The kinds of all faults so far, except those that have turned out to have no effect. */
  kindsOfRun: ReadonlySet<string> = new Set();
  /** The nodes whose processes have ended, and have not started again. */
  readonly down = new Set<string>();
  /** The kinds that each fault counts as. */
  readonly #kindsByFault = new Map<number, readonly string[]>();
  readonly #openFaults = new Set<number>();

  /** What disturbs the system now. */
  current(): Disturbance {
    const kinds = [...this.#openFaults].flatMap((fault) => this.#kindsByFault.get(fault) ?? []);
    return { faults: new Set(kinds), restarted: new Set(this.down) };
  }

  /** Takes each event of the history, and returns whether it begins a disturbance. */
  see(event: HistoryEvent): boolean {
    if (event.type === "node") {
      if (event.what === "started") this.down.delete(event.node);
      if (event.what === "exited") this.down.add(event.node);
      return event.what === "exited";
    }
    if (event.type !== "fault") return false;

    const { fault, kind, stage } = event;
    if (stage === "requested") {
      this.#kindsByFault.set(fault, builtInKinds().get(kind)?.countsAs?.(faultOf(event)) ?? [kind]);
      this.#openFaults.add(fault);
    }
    if (stage === "confirmed-off" || stage === "void") this.#openFaults.delete(fault);
    if (stage === "void") this.#kindsByFault.delete(fault);
    this.kindsOfRun = new Set([...this.#kindsByFault.values()].flat());

    // A change of members may last over several trials, and its end is a change too.
    return stage === "requested" || stage === "heal-requested";
  }
}
