// Collects breaches for `breaches.ts`. A breach is a moment at which a node broke a rule of consensus. Breaches are
// found in a run's trace, the record of its messages, disk writes and changes of state.
import type { TracedCommand } from "../../../cluster/index.js";
import type { Breach, Rule, TraceStep } from "./steps.js";

/** Only this many breaches of each rule are kept, because one bug usually breaks its rule again and again. */
const maxBreachesPerRule = 3;

/** What a check passes to `BreachList.add` when it finds a breach. */
export interface BreachReport {
  readonly rule: Rule;
  /** When and on which node the rule was broken. Any trace event has this shape. */
  readonly event: { readonly time_ns: number; readonly node: string | null };
  /** The clients' commands that are involved in the breach. */
  readonly commands: readonly TracedCommand[];
  /** A sentence that says what was wrong. */
  readonly text: string;
  /** The sentences about what led to the breach, in any order. */
  readonly earlierSteps?: readonly TraceStep[];
  /** The ids of the messages that broke the rule. */
  readonly messages?: readonly number[];
  /** If the node broke the rule by deciding (committing) a log entry: the number of that entry, counted from 1. */
  readonly decides?: number;
}

/** Collects the breaches of one trace. */
export class BreachList {
  readonly found: Breach[] = [];

  /**
   * `requests` names the client requests that the checker's violation is about. A breach that involves one of them is
   * kept even beyond `maxBreachesPerRule`.
   */
  constructor(private readonly requests: ReadonlySet<string>) {}

  add({ rule, event, commands, text, earlierSteps = [], messages = [], decides }: BreachReport): void {
    const concernsViolation = commands.some(({ request }) => request !== null && this.requests.has(request));
    if (!concernsViolation && this.found.filter((breach) => breach.rule === rule).length >= maxBreachesPerRule) return;

    const { time_ns: timeNs, node } = event;
    const decision = decides === undefined ? {} : { decides };
    const wrongStep: TraceStep = { timeNs, node, kind: "wrong", text, messages, ...decision };
    const steps = [...earlierSteps.toSorted((a, b) => a.timeNs - b.timeNs), wrongStep];
    this.found.push({ rule, timeNs, node, commands, steps });
  }
}
