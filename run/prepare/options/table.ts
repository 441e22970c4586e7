// One row declares an option of a run. Its flag, its field in `Plan` and in plan files, both JSON Schemas,
// `--help` and docs/plans.md follow from that row.
import * as v from "valibot";
import { consistencyModels, consistencyNamed, whyNoLevel } from "../../../checker/index.js";
import { thresholdsPattern, versionsPattern } from "../../../cluster/index.js";
import { installedSelfTest } from "../self-test.js";
import {
  choice,
  choiceFrom,
  duration,
  number,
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
  "Compose and Kubernetes",
  "Workload and faults",
  "Checks and results",
  "Self-test",
] as const;

export interface OptionRow {
  readonly type: OptionType<number | string>;
  /** An option without a default is optional, or its value follows from other options. */
  readonly default?: number | string;
  readonly group: (typeof optionGroups)[number];
  /** The help text, in full sentences. `--help` prints the first one, and `--help-all` prints all of it. */
  readonly help: string;
  /** The flag of the command line. Default: the field's name without its unit, with dashes. */
  readonly flag?: string;
  /** The path of the value in a plan file, if it is inside another field. Default: the key of the row. */
  readonly field?: string;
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
const consentsPattern = /^[\w.:/[\]-]{1,300}(?:,[\w.:/[\]-]{1,300}){0,63}$/;

/**
 * The key of each row is the option's field in a plan, which includes its unit. The commands that Minos prints list
 * their flags in the order of the rows.
 */
// prettier-ignore
export const optionTable = {
  name: {
    type: text("name", namePattern, "lower-case letters, digits and -"), group: "Checks and results", inPlan: "always",
    help: "The name of the run's folder in the results folder. (default: the name of the workload)",
  },
  on: {
    type: text("backend", namePattern, "auto, or the name of a backend"), default: "auto", group: "System", inPlan: "always",
    help: "Where the nodes run. With `auto`, they are local processes, unless the system, the compose file or the program brings its own backend.",
  },
  system: {
    type: text("name", pathPattern, "a registered system's name or a module's path"), default: "store",
    group: "System", inPlan: "always",
    help: "A name from `minos systems`, or a module's path. The system called `store` is the key-value store that comes with Minos. A system may change the defaults of other options. To describe your own system in a module, see docs/system-module.md.",
  },
  program: {
    type: text("command", pathPattern, 'a program\'s path, or a command such as "python3 node.py"'), group: "System",
    help: "Test a program that speaks Maelstrom's protocol, in place of a --system. The workloads are then those of Maelstrom. See docs/maelstrom.md.",
  },
  client: {
    type: text("command", pathPattern, 'a shell command, such as "python client.py"'), group: "System",
    help: "The command that starts your client. The client is a program in any language that gets requests from Minos as lines of JSON, and sends them to your system. See docs/clients.md.",
  },
  compose: {
    type: text("file", pathPattern, "the path of a compose file, or several with commas between them"), group: "Compose and Kubernetes",
    help: "The compose file that starts your system. You also need --client. Minos reads the file's override files too, or you can repeat the option to name each file. See docs/compose.md.",
  },
  kubernetes: {
    type: text("path", pathPattern, "the path of a manifest or of a folder, or several with commas between them"), group: "Compose and Kubernetes",
    help: "The manifests that start your system. Name files or a folder. You also need --context, and --client or --system. See docs/kubernetes.md.",
  },
  profile: {
    type: nameList, group: "Compose and Kubernetes",
    help: "Also start the compose services that have these profiles. (default: the variable COMPOSE_PROFILES)",
  },
  targets: {
    type: nameList, group: "Compose and Kubernetes",
    help: "The services or pods that get faults. (default: guessed from the file)",
  },
  serve: {
    type: nameList, group: "Compose and Kubernetes",
    help: "The services or pods that clients connect to. (default: guessed from the file)",
  },
  exclude: {
    type: nameList, group: "Compose and Kubernetes",
    help: "The services or pods that get no faults. They may also exit with code 0, as a job that sets up the system does.",
  },
  allow: {
    type: text("names", consentsPattern, "names with commas between them"), group: "Compose and Kubernetes",
    help: "Let the services or pods reach a host outside the run, with host:NAME[:PORT]. Let the compose file use resources of this machine that faults could damage: name any of external-volumes, sockets-and-devices, external-networks, host-network, host-access and published-ports. With --kubernetes, let a run reach beyond its namespace: name any of cluster-objects, host-access, operator, machines and open-network. kind:KIND and annotation:NAME keep what Minos would leave out of the manifests.",
  },
  system_version: {
    type: text("version", /^\d{1,4}(?:\.\d{1,4}){0,2}$/, "a version or its beginning, such as 3.5.9 or 3.5"),
    group: "System", inPlan: "sometimes",
    help: "The version of a built-in system, such as 3.5. (default: the first version that `minos systems` lists)",
  },
  upgrade_to: {
    type: text("versions", versionsPattern, "a version or an image, or several with commas between them"),
    group: "System", inPlan: "sometimes", namesCode: "if-path",
    help: "Upgrade the nodes one by one to this version while the clients work. For a compose file, name an image. Several versions are installed in turn. This option changes the default of --nemesis to upgrade. See docs/systems.md#test-a-rolling-upgrade.",
  },
  settings: {
    type: text("name=value", /^(?:(?:[\w-]+=[\w.+:/@-]+|bug=[^\0,=]{1,4096}\.json)(?:,(?!$)|$)){1,64}$/, "NAME=VALUE, or several with commas between them; a value has only letters, digits and _.+:/@-, so pass any other in the environment",
      // The message about a refused value must not show it, because it may be a secret. It may also hold commas, so all
      // that follows the first "=" is hidden.
      (quoted) => quoted.replace(/=.+(?=")/, "=…")),
    group: "System", flag: "set",
    help: "A setting of the system, or a compose variable. With --program, it is a setting of the network. For several settings, repeat the option or use commas.",
  },
  thresholds: {
    type: text("name=n", thresholdsPattern, "NAME=NUMBER, or several with commas between them"), group: "System", inPlan: "sometimes",
    help: "Lower a limit of the system, such as its snapshot interval, so that rarely used code runs more often. With --nemesis deep, Minos draws the other limits from the seed. See docs/faults.md#crash-points.",
  },
  speed: {
    type: whole(1, 10), default: 1, group: "System", inPlan: "sometimes",
    help: "Make the system run this many times as fast, with shorter time-outs or a faster clock. A failure that depends on time then gets the verdict unknown, because the speed may have caused it. See docs/faults.md#speed.",
  },
  workload: {
    type: text("names", /^(?:[a-z][a-z0-9,-]{0,511}|[^\n]{1,500}\.m?[jt]s(?:,[a-z][a-z0-9-]*)*)$/, "the names of workloads or the paths of their modules, separated by commas"), default: "register", group: "Workload and faults", inPlan: "elsewhere",
    help: "What the clients do, such as register. Give a name, or the path of your own module, such as ./seats.mjs. Several workloads, such as \"register,set\", run at the same time. See docs/workloads.md.",
  },
  model_writes: {
    type: text("names", /^[^,\n]{1,200}(?:,[^,\n]{1,200}){0,199}$/, "MODEL.FUNCTION, or several with commas between them"), group: "Workload and faults",
    help: "The only writes that a model of objects may draw, such as \"stream.create,stream.publish\". A model that is not named keeps all of its writes. Shrinking sets this option. See docs/object-models.md.",
  },
  consistency: {
    type: {
      ...choice(consistencyModels),
      schema: v.picklist(consistencyModels, ({ input }) => whyNoLevel(String(input), consistencyModels)),
      read: (input: unknown): unknown => (typeof input === "string" ? (consistencyNamed(input) ?? input) : input),
    },
    group: "Checks and results", inPlan: "sometimes",
    help: "The consistency model that the system promises. For transactions, name an isolation level. See docs/models.md#consistency-models. (default: what the system claims, or else linearizable, and strict-serializable for transactions)",
  },
  convergence: {
    type: choice(["on", "off"]), default: "on", group: "Checks and results", inPlan: "sometimes",
    help: "Whether all replicas must agree once the faults have ended. With `off`, a consistency model that allows stale reads also lets a lost write pass.",
  },
  nemesis: {
    type: text("faults", /^[a-z][a-z0-9,-]{0,511}$/, "presets, families or kinds of faults, separated by commas"), default: "standard",
    group: "Workload and faults", inPlan: "elsewhere",
    help: "The faults to inject, such as \"kill,partition\". Mix any kinds, families and presets, such as none or deep. A single node that elects itself leader gets only kill by default. See docs/faults.md.",
  },
  nodes: {
    // A stored plan has an upper limit too, because the code that reads it loops over its nodes.
    type: wholeUpTo(1, 30, 1000), default: 6, group: "System", inPlan: "always",
    help: "The number of nodes.",
  },
  replication: {
    type: whole(1, 30), default: 3, group: "System", inPlan: "always",
    help: "The number of nodes that hold copies of the same keys. Such nodes form a group.",
  },
  time_limit_ms: {
    type: duration(1000, 24 * hourMs), default: 30_000, group: "Workload and faults", inPlan: "always",
    help: "How long the clients send requests. Afterwards, Minos ends all faults and makes its final reads.",
  },
  rate_per_s: {
    type: orMax(number(0.1, 100_000)), default: 200, group: "Workload and faults", inPlan: "always",
    help: "The mean number of operations per second, of all clients together. Requests start at this rate even if answers are slow. With `max`, each client thread sends its next request as soon as it has an answer.",
  },
  concurrency: {
    type: orPerNode(whole(1, 1000)), group: "Workload and faults", inPlan: "always",
    help: "The number of client threads. Each thread talks to one node, and every node that serves clients needs at least one. 2n means two for each node. (default: 3n, and at least 9 for a compose file or manifests)",
  },
  keys: {
    type: whole(1, 10_000), default: 8, group: "Workload and faults", inPlan: "always",
    help: "The number of keys that the clients use.",
  },
  operation_timeout_ms: {
    type: duration(50, 60_000), default: 500, group: "Workload and faults", inPlan: "always",
    help: "How long a client waits for an answer. After that, the operation may or may not have happened, and Minos records it as indeterminate (info). A system or a client command may have a longer default.",
  },
  recovery_bound_ms: {
    type: duration(500, 600_000), default: 10_000, group: "Checks and results", inPlan: "always",
    help: "How soon the system must serve requests again after the last fault has ended. A system or a client command may have a longer default.",
  },
  seed: {
    type: wholeUpTo(0, 2 ** 32 - 1, Number.MAX_SAFE_INTEGER), group: "Workload and faults", inPlan: "always",
    help: "The number that decides the operations and faults. (default: a random seed, which Minos prints)",
  },
  mutant: {
    type: text("id", /^(?:M\d\d(?:\+M\d\d)?|C\d|[^\0]{1,4096}\.json)$/, "an id such as M14, M30+M31 or C1, or a file with a patch"),
    group: "Self-test", inPlan: "elsewhere", namesCode: "if-path",
    help: "Test a copy of the included store that has a deliberate bug. Give an id such as M14, or the path of a patch. This is short for --set bug=ID. See docs/simulation.md#mutants.",
  },
  canary: {
    type: choiceFrom((): readonly string[] => installedSelfTest()?.names ?? []), group: "Self-test",
    help: "Falsify some answers in this way, to prove that the test can fail. The checker must then report a violation. See docs/verdict.md#test-strength.",
  },
  on_violation: {
    type: choice(["end", "continue", "freeze"]), default: "end", group: "Checks and results", inPlan: "sometimes",
    help: "What to do at the first violation. With `freeze`, Minos pauses all nodes, copies their data, and tells you how to inspect them.",
  },
  known_bugs: {
    type: text("file", pathPattern, "the path of a file or of a folder, or shipped"), group: "Checks and results", inPlan: "elsewhere",
    help: "A file that lists known bugs, or a folder of regressions with parked bugs. These bugs then do not fail a campaign or a hunt. Write `shipped` for the list that comes with Minos, and separate several with commas. See docs/hunt.md#known-bugs.",
  },
  checker_time_ms: {
    type: duration(100, hourMs), default: 60_000, group: "Checks and results", inPlan: "elsewhere", field: "checker.time_ms",
    help: "The time limit of the checker. If the checker needs more, the verdict is unknown.",
  },
  checker_memory_mb: {
    type: whole(16, 1_000_000), default: 2048, group: "Checks and results", inPlan: "elsewhere", field: "checker.memory_mb",
    help: "The memory limit of the checker, in MB. If the checker needs more, the verdict is unknown.",
  },
} as const satisfies Readonly<Record<string, OptionRow>>;
