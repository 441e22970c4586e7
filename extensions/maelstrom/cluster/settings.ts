// The settings of a program's run, such as the latency of its network. A plan stores them as the text that
// `--set NAME=VALUE,…` takes, and `minos maelstrom` builds that text from its own flags.
import * as v from "valibot";
import { topologies } from "./topologies.js";

const numberUpTo = (max: number, defaultValue: string) => {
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
  "latency-ms": numberUpTo(10_000, "0"),
  /** How the delays vary around their mean. */
  "latency-dist": choice(latencyDistributions, "constant"),
  /** The share of the messages between nodes that is lost. */
  loss: numberUpTo(1, "0"),
  /** The neighbours that the nodes of a broadcast are offered. */
  topology: choice(topologies, "grid"),
  /** The share of the requests that must succeed. */
  availability: numberUpTo(1, "0"),
  /**
   * The mean length of a fault, and of the time between two. With 0, Minos derives it from the time limit. For the
   * short, overlapping faults of `--nemesis rough`, the value has another meaning: the time that the program needs to
   * elect a leader. There 0 lets Minos guess.
   */
  "fault-interval-ms": numberUpTo(3_600_000, "0"),
  /** What all services may store together, in MiB. */
  "service-memory-mb": numberUpTo(1_000_000, "256"),
  /** Set if the command asked for faults of links, but has only one node. The verdict then warns of that. */
  "link-faults-left-out": flag,
  // These flags show the nodes' standard error, and each message that is sent or received, while the run goes on.
  "log-stderr": flag,
  "log-net-send": flag,
  "log-net-recv": flag,
};
const schema = v.strictObject(entries, `no such setting; there are ${Object.keys(entries).join(", ")}`);

export type ProgramSettings = Readonly<v.InferOutput<typeof schema>>;

/** Throws an Error that names the wrong setting. */
export function parseProgramSettings(text = ""): ProgramSettings {
  const pairs = text
    .split(",")
    .filter((pair) => pair !== "")
    .map((pair) => pair.split("="));
  const parsed = v.safeParse(schema, Object.fromEntries(pairs));
  if (parsed.success) return parsed.output;
  throw new Error(`${v.getDotPath(parsed.issues[0]) ?? text}: ${parsed.issues[0].message}`);
}

/** On a slow network, the limits of `limitsOf` grow to the time that this many messages need, one after another. */
const maxHops = 10;

/**
 * Returns the default limits of a plan: how long clients wait, and how long the nodes get to converge. `timeoutMs` is
 * the workload's time-out on a fast network.
 */
export function limitsOf(settings: ProgramSettings, timeoutMs: number) {
  const slowestMs = maxHops * settings["latency-ms"];
  return {
    operation_timeout_ms: Math.min(Math.max(timeoutMs, slowestMs), 60_000),
    recovery_bound_ms: Math.max(10_000, slowestMs),
  };
}
