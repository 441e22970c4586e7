// Small histories of programs, as tables.
import type { CheckerResult, Recorded } from "../../../checker/index.js";
import type { HistoryEvent, JsonValue, Operation, Outcome } from "../../../history/index.js";

/** Node, function, input, output and outcome. `last` is a final read, and `last poll` a final poll. */
export type Row = readonly [node: number, name: string, input: JsonValue, output?: JsonValue, outcome?: Outcome];

const finals: Readonly<Record<string, string>> = { last: "get", "last poll": "poll" };

interface Shape {
  /** The key of all operations. */
  readonly key?: JsonValue;
  /** How long each operation takes. */
  readonly lastsNs?: number;
  /** The time between the load and the first final read. */
  readonly pauseNs?: number;
}

/** Operations that begin a second after each other, each by the client of its node. */
export function runOf(rows: readonly Row[], { key = null, lastsNs = 1e6, pauseNs = 10e9 }: Shape = {}): Recorded {
  const operations = rows.map(([node, name, input, output = null, outcome = "ok"], index): Operation => ({
    index,
    process: node,
    node: `n${node}`,
    function: finals[name] ?? name,
    key: name === "send" ? "k" : key,
    input,
    output,
    outcome,
    error: outcome === "info" ? "no reply" : null,
    callNs: index * 1e9,
    returnNs: outcome === "info" ? null : index * 1e9 + lastsNs,
    callEvent: index,
    returnEvent: null,
  }));
  const calls = rows.map(([node, name]) => ({
    type: "invoke",
    thread: node,
    phase: name in finals ? "final-read" : "load",
  }));
  const first = rows.findIndex(([, name]) => name in finals);
  const phases = first === -1 ? [] : [{ type: "phase", phase: "final-read", time: first * 1e9 - pauseNs }];
  const events = [...calls, ...phases] as HistoryEvent[];
  return { mode: "history", initial: null, operations, events, faults: [], nodes: ["n0", "n1"] };
}

/** The shape of the first violation, or else the validity. */
export const shapeOf = ({ valid, violations }: CheckerResult) => violations[0]?.fingerprint.split("/")[2] ?? valid;

/** The final reads of n0 and n1. */
export const last = (first: JsonValue, second: JsonValue): readonly Row[] => [
  [0, "last", null, first],
  [1, "last", null, second],
];
