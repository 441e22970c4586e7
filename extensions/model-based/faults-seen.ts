// Follows the faults of a run, because what a model may draw, trust and excuse depends on them.
import type { HistoryEvent } from "../../history/index.js";
import { builtInKinds, faultOf } from "../../nemesis/index.js";
import type { Crash } from "./model.js";
import type { Crashed } from "./possibilities.js";

/** What has disturbed the system since some moment. */
export interface Disturbance {
  readonly faults: Set<string>;
  readonly restarted: Set<string>;
}

/** The harshest end of a process that faults of these kinds cause. */
const crashKindOf = (kinds: readonly string[]): Crash["kind"] | undefined =>
  (["power-cut", "kill", "terminate"] as const).find((kind) => kinds.includes(kind));

/** The exit code by which a container's engine reports SIGKILL. */
const codeOfSigkill = 137;

export class FaultsSeen {
  /** The kinds of all faults so far, except those that have turned out to have no effect. */
  kindsOfRun: ReadonlySet<string> = new Set();
  /** The nodes whose processes have ended, and have not started again. */
  readonly down = new Set<string>();
  /** All crashes so far, in their order. */
  readonly crashes: Crashed[] = [];
  /** The nodes whose crash a fault has confirmed before their exit was reported. The exit may then come after the restart. */
  readonly #lateExits = new Set<string>();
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
      if (event.what === "exited") this.#seeExit(event);
      return event.what === "exited";
    }
    if (event.type !== "fault") return false;

    const { fault, kind, stage } = event;
    const kinds = builtInKinds().get(kind)?.countsAs?.(faultOf(event)) ?? [kind];
    if (stage === "requested") {
      this.#kindsByFault.set(fault, kinds);
      this.#openFaults.add(fault);
    }
    if (stage === "confirmed-on" || stage === "unconfirmed") this.#seeEffect(kinds, event.targets);
    if (stage === "confirmed-off" || stage === "void") this.#openFaults.delete(fault);
    if (stage === "void") this.#kindsByFault.delete(fault);
    this.kindsOfRun = new Set([...this.#kindsByFault.values()].flat());

    // A change of members may last over several trials, and its end is a change too.
    return stage === "requested" || stage === "heal-requested";
  }

  #seeExit({ node, expected, detail }: Extract<HistoryEvent, { what: "exited" }>): void {
    const ofFaults = crashKindOf([...this.current().faults]) ?? "kill";
    const isOrderly = expected && detail.signal !== "SIGKILL" && detail.code !== codeOfSigkill;

    this.down.add(node);
    this.#addCrash(ofFaults === "terminate" && !isOrderly ? "kill" : ofFaults, node, !this.#lateExits.delete(node));
  }

  /**
   * An exit does not tell all. That of a container may be reported late, a power cut also hits a node that is already down, and
   * a crash point may say only now that it has chosen to cut the power.
   */
  #seeEffect(kinds: readonly string[], targets: readonly string[]): void {
    const kind = crashKindOf(kinds);
    if (kind === undefined) return;

    for (const node of targets.filter((target) => !target.includes(">"))) {
      if (!this.down.has(node)) this.#lateExits.add(node);
      if (!this.down.has(node) || kind === "power-cut") this.#addCrash(kind, node, false);
    }
  }

  #addCrash(kind: Crash["kind"], node: string, isCertain: boolean): void {
    this.crashes.push({ type: "crashed", crash: { kind, node, down: new Set([...this.down, node]) }, isCertain });
  }
}
