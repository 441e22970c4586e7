// An option is one setting of a run: a field of a plan, and a flag of `minos run`. The parsers, the
// defaults, `--help`, docs/plans.md and the JSON Schema come from this table.
import * as v from "valibot";
import { defaultIsolation, isolationLevelNamed, isolationLevels, whyNoLevel } from "../../checker/index.js";
import { thresholdsPattern, versionsPattern } from "../../cluster/index.js";
import { UsageError } from "../exit-code.js";
import { ranges } from "../test.js";
import { lieNames } from "../canary/index.js";
import { choice, duration, number, orMax, orPerNode, text, whole, type OptionType, type Range } from "./types.js";

/** An option without a default is optional, or follows from other options. */
const option = <T, Usual extends T | null>(type: OptionType<T>, usual: Usual, help: string) => ({ type, usual, help });
const ranged = (type: (range: Range) => OptionType<number>, range: Range, help: string) =>
  option(type(range), range.default, help);

const name = /^[a-z][a-z0-9-]{0,63}$/;
const path = /^[^\0]{1,4096}$/;
const services = text(/^[\w.-]{1,63}(?:,[\w.-]{1,63}){0,63}$/, "names with commas between them");

const table = {
  name: option(
    text(name, "lower-case letters, digits and -"),
    null,
    "name of the run's folder in the store (default: the workload's name)",
  ),
  on: option(
    text(name, "auto, or the name of a backend"),
    "auto",
    "where nodes run; auto means local, unless the system or the program brings its own backend",
  ),
  system: option(
    text(path, "a registered system's name or a module's path"),
    "store",
    "the system under test: store, a name from `minos systems`, or the path of a module that describes yours (docs/system-module.md); a system may bring its own defaults for the other options",
  ),
  program: option(
    text(path, 'a program\'s path, or words such as "python3 node.py"'),
    null,
    "test this program instead of a system; it speaks Maelstrom's protocol on standard input and output, and has Maelstrom's workloads (docs/maelstrom.md)",
  ),
  client: option(
    text(path, 'a shell command, such as "python client.py"'),
    null,
    "the command of your client, in any language; it reads and writes JSON lines (docs/clients.md)",
  ),
  compose: option(
    text(path, "the path of a compose file"),
    null,
    "start the system from this compose file, unchanged; it needs --client (docs/own-system.md)",
  ),
  targets: option(
    services,
    null,
    "the services of the compose file that get faults (default: all but the excluded ones)",
  ),
  serve: option(services, null, "the services of the compose file that get clients (default: those that get faults)"),
  exclude: option(services, null, "the services of the compose file that are left alone"),
  allow: option(
    services,
    null,
    "let the compose file reach beyond the run: external-volumes, writable-binds, external-networks or host-network",
  ),
  system_version: option(
    text(/^\d{1,4}(?:\.\d{1,4}){0,2}$/, "a version or its beginning, such as 3.5.9 or 3.5"),
    null,
    "the version of a system from `minos systems` (default: the first one that it lists)",
  ),
  upgrade_to: option(
    text(versionsPattern, "a version or an image, or several with commas between them"),
    null,
    "replace the nodes one by one with this version, or with this image of a compose file; several make several steps; the default faults are then `upgrade` (docs/upgrades.md)",
  ),
  settings: option(
    text(
      /^(?:(?:[\w-]+=[\w.+:/@-]+|bug=[^\0,=]{1,4096}\.json)(?:,(?!$)|$)){1,64}$/,
      "NAME=VALUE, or several with commas between them",
    ),
    null,
    "a setting of the system, a variable of the compose file, or a setting of a program's network, as NAME=VALUE; repeat the option or use commas for several",
  ),
  thresholds: option(
    text(thresholdsPattern, "NAME=NUMBER, or several with commas between them"),
    null,
    "small limits that make rare code of the system run, as NAME=NUMBER with commas between them (docs/deep.md); the preset `deep` draws the others from the seed",
  ),
  workload: option(text(name, "a workload's name"), "register", "what the clients do"),
  isolation: option(
    {
      ...choice(isolationLevels),
      schema: v.picklist(isolationLevels, ({ input }) => whyNoLevel(String(input))),
      read: (given) => (typeof given === "string" ? (isolationLevelNamed(given) ?? given) : given),
    },
    defaultIsolation,
    "the level that transactions must satisfy; if the system claims a level, that is the default",
  ),
  nemesis: option(
    text(/^[a-z][a-z0-9,-]{0,127}$/, "a preset or kinds of faults, separated by commas"),
    "standard",
    'the faults: a preset ("standard", "none") or kinds separated by commas ("kill,partition"); a leader without peers gets "kill" by default',
  ),
  nodes: ranged(whole, ranges.nodes, "number of nodes"),
  replication: ranged(whole, ranges.replication, "nodes in one replication group"),
  time_limit_ms: ranged(
    duration,
    ranges.time_limit_ms,
    "how long clients load the system; the final heal and the final reads come after it",
  ),
  rate_per_s: option(
    orMax(number(ranges.rate_per_s)),
    ranges.rate_per_s.default,
    "mean number of operations per second, all clients together (open loop); `max` sends as many as the system takes, with one open for each client thread",
  ),
  concurrency: option(
    orPerNode(whole(ranges.concurrency)),
    null,
    "number of client threads, each pinned to a node; at least one per node that gets clients; `2n` means two for each (default: `3n`)",
  ),
  keys: ranged(whole, ranges.keys, "number of keys"),
  operation_timeout_ms: ranged(
    duration,
    ranges.operation_timeout_ms,
    "how long a client waits for an answer; after that the outcome of its operation is unknown",
  ),
  recovery_bound_ms: ranged(
    duration,
    ranges.recovery_bound_ms,
    "every group must serve again within this time after the final heal",
  ),
  seed: ranged(whole, ranges.seed, "decides the workload and the schedule of faults (default: random, and printed)"),
  mutant: option(
    text(
      /^(?:M\d\d(?:\+M\d\d)?|C\d|[^\0]{1,4096}\.json)$/,
      "as in docs/mutants.md, e.g. M14, M30+M31 or C1, or a file with a patch",
    ),
    null,
    "plant this bug in the store (docs/mutants.md), or the patch at this path; short for --set bug=…",
  ),
  canary: option(
    choice(lieNames),
    null,
    "let the clients tell this lie, which the checker must find (docs/test-strength.md)",
  ),
  synced_copies: option(
    { ...choice(["on", "off"]), bare: "on" },
    null,
    "count on how many disks each write is synced at its answer, in a short local run without faults; it needs strace (docs/durability.md); the flag alone means on",
  ),
  on_violation: option(
    choice(["end", "continue", "freeze"]),
    "end",
    "what to do at a violation: end the run, continue until its planned end, or freeze: pause all nodes, copy their data and say how to inspect them",
  ),
  checker_time_ms: ranged(
    duration,
    ranges.checker_time_ms,
    "time limit of the checker; beyond it the verdict is unknown",
  ),
  checker_memory_mb: ranged(
    whole,
    ranges.checker_memory_mb,
    "memory limit of the checker, in MB; beyond it the verdict is unknown",
  ),
};

export type OptionName = keyof typeof table;
export type OptionValue = number | string | null;
type ValueOf<Name extends OptionName> = v.InferOutput<(typeof table)[Name]["type"]["schema"]>;
/** Explicit values. Missing options take their defaults. */
export type OptionValues = { [Name in OptionName]?: ValueOf<Name> };

export interface RunOption {
  /** The field of a plan. */
  readonly name: OptionName;
  /** On the command line, without dashes. A flag's value carries its own unit. */
  readonly flag: string;
  readonly type: OptionType<number | string>;
  readonly usual: OptionValue;
  readonly help: string;
}

export function optionNamed(wanted: OptionName): RunOption {
  const flag = wanted === "settings" ? "set" : wanted.replace(/_(?:ms|mb|per_s)$/, "").replaceAll("_", "-");
  return { name: wanted, flag, ...table[wanted] };
}

export const runOptions: readonly RunOption[] = (Object.keys(table) as OptionName[]).map(optionNamed);

/** Reads and checks what a flag or a file gives for an option. */
export const schemaOf = ({ type }: RunOption) => v.pipe(v.unknown(), v.transform(type.read), type.schema);

/** Throws UsageError that begins with `what`. */
export function parseOption<Name extends OptionName>(wanted: Name, given: unknown, what: string): ValueOf<Name> {
  const read = v.safeParse(schemaOf(optionNamed(wanted)), given);
  if (read.success) return read.output;
  throw new UsageError(`${what}: ${read.issues[0].message}`);
}
