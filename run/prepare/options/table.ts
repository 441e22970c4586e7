// One row declares an option of a run. Its flag, its field in `Plan` and in plan files, both JSON Schemas,
// `--help` and docs/plans.md follow from that row.
import * as v from "valibot";
import { consistencyModels, consistencyNamed, whyNoLevel } from "../../../checker/index.js";
import { thresholdsPattern, versionsPattern } from "../../../cluster/index.js";
import { canaryNames } from "../../canary/index.js";
import {
  choice,
  duration,
  number,
  onOrOff,
  orMax,
  orPerNode,
  text,
  whole,
  wholeUpTo,
  type OptionType,
} from "./types.js";

/** The headings in `--help-all`, in order. */
export const optionGroups = [
  "System",
  "Compose file",
  "Workload and faults",
  "Checks and results",
  "Self-test",
] as const;

export interface OptionRow {
  readonly type: OptionType<number | string>;
  /** An option without a default is optional, or its value follows from other options. */
  readonly default?: number | string;
  readonly group: (typeof optionGroups)[number];
  /** The help text. `--help` prints it up to the first semicolon, and `--help-all` prints all of it. */
  readonly help: string;
  /** The flag of the command line. Default: the field's name without its unit, with dashes. */
  readonly flag?: string;
  /**
   * How the value gets into the plan. Absent: it is copied as the user gave it, unless it is the default.
   * - `always`: `prepare` fills it in.
   * - `sometimes`: `prepare` decides whether the plan has it.
   * - `elsewhere`: the plan holds it inside another field, or must not keep it.
   */
  readonly inPlan?: "always" | "sometimes" | "elsewhere";
  /**
   * Whether the option's value makes Minos run code: always, or only if it is a path. A stored plan with such a value
   * needs `--allow-code`. For the options that choose the system, plan/sources/ decides this instead.
   */
  readonly namesCode?: "always" | "if-path";
}

const hourMs = 3_600_000;
const namePattern = /^[a-z][a-z0-9-]{0,63}$/;
const pathPattern = /^[^\0]{1,4096}$/;
const nameList = text("names", /^[\w.-]{1,63}(?:,[\w.-]{1,63}){0,63}$/, "names with commas between them");

/**
 * The key of each row is the option's field in a plan, which includes its unit. The commands that Minos prints list
 * their flags in the order of the rows.
 */
// prettier-ignore
export const optionTable = {
  name: {
    type: text("name", namePattern, "lower-case letters, digits and -"), group: "Checks and results", inPlan: "always",
    help: "the name of the run's folder in the results folder (default: the workload's name)",
  },
  on: {
    type: text("backend", namePattern, "auto, or the name of a backend"), default: "auto", group: "System", inPlan: "always",
    help: "where the nodes run; auto means local, unless the system, the compose file or the program has its own backend",
  },
  system: {
    type: text("name", pathPattern, "a registered system's name or a module's path"), default: "store",
    group: "System", inPlan: "always",
    help: "a name from `minos systems`, or a module; store is the included key-value store, and docs/system-module.md shows how a module describes your system; a system may change the defaults of other options",
  },
  program: {
    type: text("command", pathPattern, 'a program\'s path, or a command such as "python3 node.py"'), group: "System",
    help: "test a program that speaks Maelstrom's protocol; it replaces --system, and has Maelstrom's workloads (docs/maelstrom.md)",
  },
  client: {
    type: text("command", pathPattern, 'a shell command, such as "python client.py"'), group: "System",
    help: "the command of your client, in any language; it reads and writes JSON lines (docs/clients.md)",
  },
  compose: {
    type: text("file", pathPattern, "the path of a compose file, or several with commas between them"), group: "Compose file",
    help: "start the system from this compose file; its override files count too, or repeat the option to name them; you also need --client (docs/compose.md)",
  },
  profile: {
    type: nameList, group: "Compose file",
    help: "also start the compose services of these profiles (default: COMPOSE_PROFILES)",
  },
  targets: {
    type: nameList, group: "Compose file",
    help: "the compose services to inject faults into (default: guessed)",
  },
  serve: {
    type: nameList, group: "Compose file",
    help: "the compose services that clients connect to (default: guessed)",
  },
  exclude: {
    type: nameList, group: "Compose file",
    help: "the compose services that get no faults; they may exit with code 0",
  },
  allow: {
    type: nameList, group: "Compose file",
    help: "let the compose file use resources of this machine that faults could damage: external-volumes, sockets-and-devices, external-networks, host-network or published-ports",
  },
  system_version: {
    type: text("version", /^\d{1,4}(?:\.\d{1,4}){0,2}$/, "a version or its beginning, such as 3.5.9 or 3.5"),
    group: "System", inPlan: "sometimes",
    help: "the version of a system from `minos systems` (default: the first one that it lists)",
  },
  upgrade_to: {
    type: text("versions", versionsPattern, "a version or an image, or several with commas between them"),
    group: "System", inPlan: "sometimes", namesCode: "if-path",
    help: "do a rolling upgrade to this version, or to this image of a compose file; several versions are installed in turn, and --nemesis defaults to `upgrade` (docs/upgrades.md)",
  },
  settings: {
    type: text("name=value", /^(?:(?:[\w-]+=[\w.+:/@-]+|bug=[^\0,=]{1,4096}\.json)(?:,(?!$)|$)){1,64}$/, "NAME=VALUE, or several with commas between them; a value has only letters, digits and _.+:/@-, so pass any other in the environment",
      // The message about a refused value must not show it, because it may be a secret. It may also hold commas, so all
      // that follows the first "=" is hidden.
      (quoted) => quoted.replace(/=.+(?=")/, "=…")),
    group: "System", flag: "set",
    help: "a setting of the system, or a compose variable; for a program, a setting of its network; repeat the option or use commas for several",
  },
  thresholds: {
    type: text("name=n", thresholdsPattern, "NAME=NUMBER, or several with commas between them"), group: "System", inPlan: "sometimes",
    help: "small values for limits of the system, such as its snapshot interval, so that rarely used code runs; the preset `deep` draws the others from the seed (docs/deep.md)",
  },
  speed: {
    type: whole(1, 10), default: 1, group: "System", inPlan: "sometimes",
    help: "let the system live so many times as fast, by shorter time-outs or a faster clock; a find that depends on time is then unknown (docs/speed.md)",
  },
  workload: {
    type: text("names", /^(?:[a-z][a-z0-9,-]{0,511}|[^\n]{1,500}\.m?[jt]s(?:,[a-z][a-z0-9-]*)*)$/, "the names of workloads or the paths of their modules, separated by commas"), default: "register", group: "Workload and faults", inPlan: "elsewhere",
    help: 'what the clients do: a name, or a module of yours; several workloads, such as "register,set", run at the same time (docs/workloads.md)',
  },
  consistency: {
    type: {
      ...choice(consistencyModels),
      schema: v.picklist(consistencyModels, ({ input }) => whyNoLevel(String(input), consistencyModels)),
      read: (input: unknown): unknown => (typeof input === "string" ? (consistencyNamed(input) ?? input) : input),
    },
    group: "Checks and results", inPlan: "sometimes",
    help: "what the system promises, such as regular; for transactions, an isolation level (docs/models.md#consistency-models; default: the system's claim, else linearizable or strict-serializable)",
  },
  convergence: {
    type: choice(["on", "off"]), default: "on", group: "Checks and results", inPlan: "sometimes",
    help: "with off, the replicas need not agree after recovery, and a model that allows stale reads may also lose writes",
  },
  nemesis: {
    type: text("faults", /^[a-z][a-z0-9,-]{0,511}$/, "a preset or kinds of faults, separated by commas"), default: "standard",
    group: "Workload and faults", inPlan: "elsewhere",
    help: 'a preset, or kinds of faults; for example "none" or "kill,partition" (docs/faults.md); for a single node that elects itself leader, the default is "kill"',
  },
  nodes: {
    // A stored plan has an upper limit too, because the code that reads it loops over its nodes.
    type: wholeUpTo(1, 30, 1000), default: 6, group: "System", inPlan: "always",
    help: "the number of nodes",
  },
  replication: {
    type: whole(1, 30), default: 3, group: "System", inPlan: "always",
    help: "the number of nodes in one replication group",
  },
  time_limit_ms: {
    type: duration(1000, 24 * hourMs), default: 30_000, group: "Workload and faults", inPlan: "always",
    help: "how long the clients send requests; afterwards Minos heals all faults and makes the final reads",
  },
  rate_per_s: {
    type: orMax(number(0.1, 100_000)), default: 200, group: "Workload and faults", inPlan: "always",
    help: "the mean number of operations per second, of all clients together (open loop); with `max`, each client thread sends its next request as soon as it has an answer",
  },
  concurrency: {
    type: orPerNode(whole(1, 1000)), group: "Workload and faults", inPlan: "always",
    help: "the number of client threads; each is pinned to a node, and each node that serves clients needs one; `2n` means two per node (default: `3n`, and at least 9 for a compose file)",
  },
  keys: {
    type: whole(1, 10_000), default: 8, group: "Workload and faults", inPlan: "always",
    help: "the number of keys",
  },
  operation_timeout_ms: {
    type: duration(50, 60_000), default: 500, group: "Workload and faults", inPlan: "always",
    help: "how long a client waits for an answer; after that, the outcome of its operation is indeterminate (`info`)",
  },
  recovery_bound_ms: {
    type: duration(500, 600_000), default: 10_000, group: "Checks and results", inPlan: "always",
    help: "the system must serve requests again within this time after the last fault is healed",
  },
  seed: {
    type: wholeUpTo(0, 2 ** 32 - 1, Number.MAX_SAFE_INTEGER), group: "Workload and faults", inPlan: "always",
    help: "the seed of the operations and the faults (default: random, and printed)",
  },
  mutant: {
    type: text("id", /^(?:M\d\d(?:\+M\d\d)?|C\d|[^\0]{1,4096}\.json)$/, "as in docs/mutants.md, e.g. M14, M30+M31 or C1, or a file with a patch"),
    group: "Self-test", inPlan: "elsewhere", namesCode: "if-path",
    help: "test a mutant of the included store: one with a known bug (docs/mutants.md), or with the patch at this path; short for --set bug=…",
  },
  canary: {
    type: choice(canaryNames), group: "Self-test",
    help: "falsify some answers in this way, to confirm that the checker detects it (docs/test-strength.md)",
  },
  synced_copies: {
    type: onOrOff, default: "off", group: "Checks and results",
    help: "count how many nodes have synced each write to disk when it is acknowledged; this is a short local run without faults, and needs strace (docs/durability.md)",
  },
  on_violation: {
    type: choice(["end", "continue", "freeze"]), default: "end", group: "Checks and results", inPlan: "sometimes",
    help: "what to do at the first violation; freeze pauses all nodes, copies their data and says how to inspect them",
  },
  known_bugs: {
    type: text("file", pathPattern, "the path of a file, or shipped"), group: "Checks and results", inPlan: "elsewhere",
    help: "a list of known bugs, which then fail no campaign or hunt; `shipped` is the list that comes with Minos, and commas join several (docs/campaigns.md#known-bugs)",
  },
  checker_time_ms: {
    type: duration(100, hourMs), default: 60_000, group: "Checks and results", inPlan: "elsewhere",
    help: "the time limit of the checker; beyond it, the verdict is unknown",
  },
  checker_memory_mb: {
    type: whole(16, 1_000_000), default: 2048, group: "Checks and results", inPlan: "elsewhere",
    help: "the memory limit of the checker, in MB; beyond it, the verdict is unknown",
  },
} as const satisfies Readonly<Record<string, OptionRow>>;
