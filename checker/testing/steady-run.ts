// A run of 20 s with a steady load, whose faults and outcomes a test chooses. Every 50 ms, each node gets a put or a get.
import type { FaultEvent, HistoryEvent } from "../../history/index.js";
import type { JudgeInput } from "../judge.js";

export interface SteadyFault {
  /** A `kill` and a `pause` are confirmed by the state of their targets. */
  readonly kind: string;
  readonly targets: readonly string[];
  readonly fromS: number;
  readonly untilS: number;
}

export interface SteadyCall {
  readonly node: string;
  readonly function: "put" | "get";
  readonly atS: number;
}

export type SteadyOutcome = "ok" | readonly [outcome: "fail" | "info", error: string];

export const timedOut: SteadyOutcome = ["info", "timed out"];

export interface SteadyRunOptions {
  /** The nodes that get clients. Default: n1, n2 and n3. */
  readonly nodes?: readonly string[];
  /** All nodes. Default: `nodes`. */
  readonly members?: readonly string[];
  readonly faults?: readonly SteadyFault[];
  readonly outcomeOf: (call: SteadyCall) => SteadyOutcome;
  /** Further events, such as exits of nodes. */
  readonly events?: readonly Exclude<HistoryEvent, { readonly type: "header" }>[];
}

const callsPerNode = 400;
const callsPerS = 20;
const nsOf = (seconds: number): number => Math.round(seconds * 1e9);

/** The input of `judge` for such a run. Its checker accepts every history. */
export function steadyRun(options: SteadyRunOptions): JudgeInput & { readonly events: readonly HistoryEvent[] } {
  const { nodes = ["n1", "n2", "n3"], members = nodes, faults = [], outcomeOf } = options;
  const healedNs = nsOf(Math.max(0, ...faults.map(({ untilS }) => untilS))) + 2;

  const events = [...(options.events ?? []), ...faults.flatMap((fault, index) => eventsOfFault(fault, index))];
  events.push(
    { type: "phase", time: 0, phase: "load" },
    { type: "phase", time: healedNs, phase: "heal" },
    { type: "phase", time: healedNs, phase: "quiet" },
    { type: "phase", time: nsOf(20.1), phase: "end" },
  );

  for (const [thread, node] of nodes.entries()) {
    for (let count = 0; count < callsPerNode; count++) {
      const name = count % 2 === 0 ? "put" : "get";
      const atS = count / callsPerS + 0.01;
      const outcome = outcomeOf({ node, function: name, atS });
      const call = { process: thread * callsPerNode + count, function: name, key: "k" };
      const result = outcome === "ok" ? { type: outcome } : { type: outcome[0], error: outcome[1] };
      events.push(
        { ...call, type: "invoke", time: nsOf(atS), thread, node, input: name === "put" ? call.process : null },
        { ...call, ...result, time: nsOf(atS + 0.01), output: null },
      );
    }
  }

  return {
    mode: "run",
    events: events.toSorted((left, right) => left.time - right.time),
    checker: { name: "own", check: () => ({ valid: true }) },
    initial: null,
    expectedFaults: faults.length,
    nodes,
    keys: ["k"],
    finalReads: false,
    groups: [{ group: 0, members }],
    // The input has no `groupOfKey`, so availability is not judged, and a stuck system gets no violation.
    recoveryBoundMs: 3_000,
    requirements: { completed_operations: 100 * nodes.length, max_info_share: 0.1 },
  };
}

function eventsOfFault({ kind, targets, fromS, untilS }: SteadyFault, fault: number): readonly FaultEvent[] {
  const states = { kill: "exited", pause: "paused" } as const;
  const isDown = kind === "kill" || kind === "pause";
  const seen = isDown ? { nodes: Object.fromEntries(targets.map((node) => [node, { state: states[kind] }])) } : {};

  const common = { type: "fault", fault, kind, spec: { kind }, targets, evidence: {} } as const;
  return [
    { ...common, stage: "requested", time: nsOf(fromS) },
    { ...common, stage: "confirmed-on", time: nsOf(fromS) + 1, evidence: seen },
    { ...common, stage: "heal-requested", time: nsOf(untilS) },
    { ...common, stage: "confirmed-off", time: nsOf(untilS) + 1 },
  ];
}
