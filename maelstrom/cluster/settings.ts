// The settings of a program's run, as `--set NAME=VALUE,…` gives them.
import * as v from "valibot";
import { topologies } from "./topologies.js";

const number = (max: number, defaultValue: string) => {
  const expected = `expected a number from 0 to ${max}`;
  return v.optional(
    v.pipe(v.string(), v.regex(/^\d*\.?\d+$/, expected), v.transform(Number), v.maxValue(max, expected)),
    defaultValue,
  );
};
const choice = <Choice extends string>(choices: readonly Choice[], defaultValue: NoInfer<Choice>) =>
  v.optional(v.picklist(choices, `expected one of ${choices.join(", ")}`), defaultValue);
const flag = v.pipe(
  choice(["true", "false"], "false"),
  v.transform((text) => text === "true"),
);

export const latencyDistributions = ["constant", "uniform", "exponential"] as const;

const entries = {
  /** The mean delay of a message between nodes, or to a service. */
  "latency-ms": number(10_000, "0"),
  "latency-dist": choice(latencyDistributions, "constant"),
  /** The share of the messages between nodes that is lost. */
  loss: number(1, "0"),
  topology: choice(topologies, "grid"),
  /** The share of the requests that must succeed. */
  availability: number(1, "0"),
  /** The mean length of a fault, and of the time between two; 0 lets the time limit decide. */
  "fault-interval-ms": number(3_600_000, "0"),
  /** What all services may store together, in MiB. */
  "service-memory-mb": number(1_000_000, "256"),
  /** The command asked for faults of links, but has only one node. The verdict warns of that. */
  "link-faults-left-out": flag,
  "log-stderr": flag,
  "log-net-send": flag,
  "log-net-recv": flag,
};
const schema = v.strictObject(entries, `no such setting; there are ${Object.keys(entries).join(", ")}`);

export type ProgramSettings = Readonly<v.InferOutput<typeof schema>>;

/** Throws an Error that names the wrong setting. */
export function parseProgramSettings(text = ""): ProgramSettings {
  const pairs = text.split(",").flatMap((pair) => (pair === "" ? [] : [pair.split("=")]));
  const read = v.safeParse(schema, Object.fromEntries(pairs));
  if (read.success) return read.output;
  throw new Error(`${v.getDotPath(read.issues[0]) ?? text}: ${read.issues[0].message}`);
}

/** On a slow network, the default limits grow to the time of this many messages in a row. */
const maxHops = 10;

/** How long clients wait, and how long the nodes get to converge. `timeoutMs` is the workload's. */
export function limitsOf(settings: ProgramSettings, timeoutMs: number) {
  const slowestMs = maxHops * settings["latency-ms"];
  return {
    operation_timeout_ms: Math.min(Math.max(timeoutMs, slowestMs), 60_000),
    recovery_bound_ms: Math.max(10_000, slowestMs),
  };
}
