// The flags of `minos run`. A knob is one setting of a run: a flag and the same field of a plan.
// Defaults, limits, `--help` and docs come from this table.
import { defaultIsolation, isolationLevels } from "../checker/index.js";
import { parseDuration } from "../run/duration.js";
import { unknownWord, UsageError } from "../run/exit-code.js";
import { ranges } from "../run/test.js";
import { backendNames } from "./clusters.js";
import { lieNames } from "../lies/lies.js";

export type KnobValue = number | string | null;

interface KnobCommon {
  /** Field in a plan file and key of `KnobValues`. */
  readonly name: string;
  /** On the command line, without dashes. */
  readonly flag: string;
  readonly help: string;
}

export type Knob = KnobCommon &
  (
    | {
        readonly kind: "integer";
        readonly minimum: number;
        readonly maximum: number;
        readonly default: number | null;
        /** Also accepts a number per node: `3n`. */
        readonly perNode?: boolean;
      }
    | { readonly kind: "number"; readonly minimum: number; readonly maximum: number; readonly default: number | null }
    | { readonly kind: "duration"; readonly minimum: number; readonly maximum: number; readonly default: number }
    | { readonly kind: "choice"; readonly choices: readonly string[]; readonly default: string }
    | { readonly kind: "text"; readonly pattern: RegExp; readonly expects: string; readonly default: string | null }
  );

const name = /^[a-z][a-z0-9-]{0,63}$/;

/** `default: null` means: worked out from the other knobs, see resolveKnobs. */
export const knobs = [
  {
    name: "name",
    flag: "name",
    kind: "text",
    pattern: name,
    expects: "lower-case letters, digits and -",
    default: null,
    help: "name of the run's folder in the store (default: the workload's name)",
  },
  {
    name: "on",
    flag: "on",
    kind: "choice",
    choices: ["auto", ...backendNames],
    default: "auto",
    help: "where nodes run: as OS processes (local), in containers (docker), or in one process with virtual time (simulation); auto means local, or stdio for --program",
  },
  {
    name: "system",
    flag: "system",
    kind: "text",
    pattern: /^[^\0]{1,4096}$/,
    expects: "a registered system's name or a module's path",
    default: "store",
    help: "the system under test: store, a name from `minos systems`, or the path of a module that describes yours (docs/own-system.md); a system may bring its own defaults for the other options",
  },
  {
    name: "program",
    flag: "program",
    kind: "text",
    pattern: /^[^\0]{1,4096}$/,
    expects: 'a program\'s path, or words such as "python3 node.py"',
    default: null,
    help: "test this program instead of a system; it speaks Maelstrom's protocol on standard input and output, and has Maelstrom's workloads (docs/maelstrom.md)",
  },
  {
    name: "system_version",
    flag: "system-version",
    kind: "text",
    pattern: /^\d{1,4}(?:\.\d{1,4}){0,2}$/,
    expects: "a version or its beginning, such as 3.5.9 or 3.5",
    default: null,
    help: "the version of a system from `minos systems` (default: the first one that it lists)",
  },
  {
    name: "settings",
    flag: "set",
    kind: "text",
    pattern: /^[\w-]+=[\w.-]+(?:,[\w-]+=[\w.-]+){0,63}$/,
    expects: "NAME=VALUE, or several with commas between them",
    default: null,
    help: "a setting of the store, of a program's network, or of a system from `minos systems`, as NAME=VALUE; repeat the option or use commas for several",
  },
  {
    name: "workload",
    flag: "workload",
    kind: "text",
    pattern: name,
    expects: "a workload's name",
    default: "register",
    help: "what the clients do",
  },
  {
    name: "isolation",
    flag: "isolation",
    kind: "choice",
    choices: isolationLevels,
    default: defaultIsolation,
    help: "the level that transactions must satisfy; if the system claims a level, that is the default",
  },
  {
    name: "nemesis",
    flag: "nemesis",
    kind: "text",
    pattern: /^[a-z][a-z0-9,-]{0,127}$/,
    expects: "a preset or kinds of faults, separated by commas",
    default: "standard",
    help: 'the faults: a preset ("standard", "none") or kinds separated by commas ("kill,partition")',
  },
  { name: "nodes", flag: "nodes", kind: "integer", ...ranges.nodes, help: "number of nodes" },
  {
    name: "replication",
    flag: "replication",
    kind: "integer",
    ...ranges.replication,
    help: "nodes in one replication group",
  },
  {
    name: "time_limit_ms",
    flag: "time-limit",
    kind: "duration",
    ...ranges.time_limit_ms,
    help: "how long clients load the system; the final heal and the final reads come after it",
  },
  {
    name: "rate_per_s",
    flag: "rate",
    kind: "number",
    ...ranges.rate_per_s,
    help: "mean number of operations per second, all clients together (open loop)",
  },
  {
    name: "concurrency",
    flag: "concurrency",
    kind: "integer",
    ...ranges.concurrency,
    perNode: true,
    help: "number of client threads, each pinned to a node; at least one per node; `2n` means two per node (default: `3n`)",
  },
  {
    name: "keys",
    flag: "keys",
    kind: "integer",
    ...ranges.keys,
    help: "number of keys",
  },
  {
    name: "operation_timeout_ms",
    flag: "operation-timeout",
    kind: "duration",
    ...ranges.operation_timeout_ms,
    help: "how long a client waits for an answer; after that the outcome of its operation is unknown",
  },
  {
    name: "recovery_bound_ms",
    flag: "recovery-bound",
    kind: "duration",
    ...ranges.recovery_bound_ms,
    help: "every group must serve again within this time after the final heal",
  },
  {
    name: "seed",
    flag: "seed",
    kind: "integer",
    ...ranges.seed,
    help: "decides the workload and the schedule of faults (default: random, and printed)",
  },
  {
    name: "mutant",
    flag: "mutant",
    kind: "text",
    pattern: /^(?:M\d\d(?:\+M\d\d)?|C\d|[^\0]{1,4096}\.json)$/,
    expects: "as in docs/mutants.md, e.g. M14, M30+M31 or C1, or a file with a patch",
    default: null,
    help: "plant this bug in the store (docs/mutants.md), or the patch at this path",
  },
  {
    name: "canary",
    flag: "canary",
    kind: "text",
    pattern: new RegExp(`^(?:${lieNames.join("|")})$`),
    expects: lieNames.join(", "),
    default: null,
    help: "let the clients tell this lie, which the checker must find (docs/test-strength.md)",
  },
  {
    name: "on_violation",
    flag: "on-violation",
    kind: "choice",
    choices: ["end", "continue", "freeze"],
    default: "end",
    help: "what to do at a violation: end the run, continue until its planned end, or freeze: pause all nodes, copy their data and say how to inspect them",
  },
  {
    name: "checker_time_ms",
    flag: "checker-time",
    kind: "duration",
    ...ranges.checker_time_ms,
    help: "time limit of the checker; beyond it the verdict is unknown",
  },
  {
    name: "checker_memory_mb",
    flag: "checker-memory",
    kind: "integer",
    ...ranges.checker_memory_mb,
    help: "memory limit of the checker, in MB; beyond it the verdict is unknown",
  },
] as const satisfies readonly Knob[];

export type KnobName = (typeof knobs)[number]["name"];
/** Explicit values. Missing knobs take their defaults. */
export type KnobValues = Partial<Record<KnobName, KnobValue>>;

export function knobByName(wanted: string): Knob | undefined {
  return knobs.find((knob) => knob.name === wanted);
}

/** Resolves `3n` to a number. Throws UsageError if that is outside the knob's limits. */
export function ofNodes(wanted: KnobName, value: KnobValue, nodes: number): KnobValue {
  const knob = knobByName(wanted);
  if (typeof value !== "string" || knob?.kind !== "integer") return value;
  return within(Number.parseInt(value, 10) * nodes, knob.minimum, knob.maximum, `--${knob.flag} ${value}`);
}

function within(value: number, minimum: number, maximum: number, what: string, unit = ""): number {
  if (value < minimum || value > maximum) {
    throw new UsageError(`${what}: ${value}${unit} is outside ${minimum}${unit} … ${maximum}${unit}`);
  }
  return value;
}

function parseNumber(text: string, what: string, whole: boolean): number {
  const pattern = whole ? /^\d+$/ : /^\d+(\.\d+)?$/;
  if (!pattern.test(text)) throw new UsageError(`${what}: "${text}" is not a ${whole ? "whole number" : "number"}`);
  return Number(text);
}

/** Parses a knob from a flag or a plan field. Throws UsageError naming `what`. */
export function parseKnob(knob: Knob, given: unknown, what: string): KnobValue {
  const text = typeof given === "number" ? String(given) : given;
  const kind = knob.kind === "integer" ? "whole number" : knob.kind;
  if (typeof text !== "string") throw new UsageError(`${what}: expected a ${kind}, got ${JSON.stringify(given)}`);
  switch (knob.kind) {
    case "integer":
      if (knob.perNode === true && /^[1-9]\d{0,3}n$/.test(text)) return text;
      return within(parseNumber(text, what, true), knob.minimum, knob.maximum, what);
    case "number":
      return within(parseNumber(text, what, false), knob.minimum, knob.maximum, what);
    case "duration": {
      // A plan file's field carries its unit in its name, so a bare number is milliseconds there.
      const milliseconds = typeof given === "number" ? given : parseDuration(text, what);
      return within(milliseconds, knob.minimum, knob.maximum, what, " ms");
    }
    case "choice":
      if (!knob.choices.includes(text)) throw unknownWord("value", text, knob.choices, `${what}: `);
      return text;
    case "text":
      if (!knob.pattern.test(text)) throw new UsageError(`${what}: "${text}" is not valid; expected ${knob.expects}`);
      return text;
  }
}
