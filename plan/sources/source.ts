// A system under test may come from the included store, the catalogue, a user's module, a compose file, a client
// command or a Maelstrom program. Each of these is a *source*. A source loads its system and answers all questions
// that depend on where it comes from: which code a run starts, what a machine needs, how to name it in a report. So no
// other code asks whether a system is a program or a compose file, and `tools/check-imports.ts` enforces that.
import { isAbsolute, relative, sep } from "node:path";
import type { Checker } from "../../checker/index.js";
import type { CommandHost, FileModel, Plan, SystemWithParts } from "../../run/index.js";
import type { Command } from "commander";
import type { SetupAdvice } from "./advice.js";

/** The options that only sources read. */
export type SourceOptions = Pick<Plan, "program" | "client" | "compose" | (typeof serviceOptions)[number]>;

/** The options that say which services of a compose file play which role. */
export const serviceOptions = ["targets", "serve", "exclude", "allow", "profile"] as const;

type Choice = SourceOptions &
  Pick<Plan, "system" | "system_version" | "settings" | "on" | "canary"> & {
    readonly workload: string | Plan["workload"];
    readonly on_violation: string;
  };

/** What chooses a system and its variant: a plan, the options of a command, or the load of a hunt. */
export type SystemChoice = { readonly [Field in keyof Choice]?: Choice[Field] | undefined };

/** The files and variables that a system reads, which an archive of a failed run must hold. */
interface Inputs {
  /** The files and folders that the system reads. */
  readonly paths: readonly string[];
  /** The paths to which its nodes write. */
  readonly writable: readonly string[];
  /** The paths that belong to the machine and not to the project. */
  readonly outside: readonly string[];
  /** The variables that the system takes, as lines for the file that can hold them. */
  readonly variables: Readonly<Record<string, string>>;
  /** The `build` that a plan would have now. */
  readonly build: string;
}

/** The answers for one choice of a system. `sourceOf` gives them without loading anything. */
export interface SystemSource {
  /** What the user asked to test, such as `etcd` or the command of a program. */
  readonly name: string;
  /** The options that belong to this source, with their values. A plan keeps them. */
  readonly options: SourceOptions;
  /** Fields of its plans that follow from `options`, so that a command need not repeat them. */
  readonly implied?: readonly string[];
  /** Loads the system. A dry run starts no client command. Rejects with UsageError, ModuleError or ClusterError. */
  load(isDryRun?: boolean): Promise<SystemWithParts>;
  /** What another thread needs to load the system, if its name and its settings are not enough. */
  readonly build?: SystemChoice;
  /** The system may bring workloads, backends and faults, whose names are unknown until it is loaded. */
  readonly bringsNames?: true;
  /** Throws UsageError if the system cannot take the faults that `--nemesis` names. */
  assertNemesis?(nemesis: string | undefined): void;

  /** The commands that a run starts with the user's rights. They run in the working folder. */
  readonly commands: readonly string[];
  /** The files with code that a run loads, by the field of the plan that names them, with commas between several. */
  readonly paths: Partial<Pick<Plan, "system" | "compose">>;
  /** The fields of the plan that hold paths, made relative to the folder `root`, for another checkout. */
  relocate(root: string): Partial<Plan>;
  /** What the system reads besides `commands` and `paths`. Rejects as `load` does. */
  inputs?(): Promise<Inputs>;
  /** The system reads more of the working folder than `paths`, so a run of another commit needs a whole checkout. */
  readonly needsCheckout?: true;
  /** What a machine must have besides Minos, such as "the system etcd". */
  readonly needs: readonly string[];
  /** What needs a Docker engine whatever `--on` says, such as "a compose file". */
  readonly needsDockerFor?: string;

  /** The file that describes the system. */
  readonly file?: string | undefined;
  /** The name of the system in a report, such as `etcd 3.5.9 (reads=serializable)`. Absent: that of the plan. */
  title?(plan: Plan): string;
  /** What a run of the plan tests, as the first part of its first line on the terminal. */
  describe(plan: Plan): string;
  /** What `minos check-system` advises, where that differs from its advice for a module. */
  readonly advice?: Partial<SetupAdvice>;
  /**
   * Present if a user's client stands in for the system's own. Returns the plan without `--client`, whose run shows
   * whether a violation is the client's fault.
   */
  readonly withOwnClient?: ((plan: Plan) => Plan) | null;
  /** The source decides the number of nodes, so `--nodes` cannot. */
  readonly fixesNodes?: true;
  /** False: Minos sees only the messages and the logs of the nodes, and neither their leaders nor their disks. */
  readonly hasStatus?: false;
  /** False: Minos does not start the nodes, so a run has none of their logs. */
  readonly hasLogs?: false;
  /** Each run has a trace of the messages. In virtual time it also holds the logs. */
  readonly tracesMessages?: true;

  /** Present if simulated nodes run the user's code as it is, which may never wait or may take all memory. */
  readonly watchdog?: {
    /** How to test a system that virtual time cannot run. */
    advice(plan: Pick<Plan, "workload" | "nodes">): string;
  };
  /** `black-box`: the shrinker has no settings of a simulated world to simplify, only faults and operations. */
  readonly shrinkPasses?: "black-box";
  /** A hunt draws the size and the load for each seed. It takes Maelstrom's options to pin them. */
  readonly drawsLoad?: true;
  /**
   * The user edits the system between a hunt and its replay, and that changes the timing. So a replay takes any
   * build and tries variations, and there are no two builds to compare.
   */
  readonly isEditedInPlace?: true;
}

/** A kind of test with its own command. `plan/extensions.ts` lists them. */
export interface Extension {
  /** The name of the extension's command. */
  readonly command: string;
  /** What `minos --help` says about the command. */
  readonly summary: string;
  /** The source of the chosen system, or null unless that system belongs to this extension. */
  sourceOf(choice: SystemChoice): SystemSource | null;
  /** The models that judge the extension's stored histories, and the files of other tools. */
  readonly models: readonly FileModel[];
  /** The model of each of its workloads, where the two names differ. */
  readonly modelsOfWorkloads: Readonly<Record<string, string>>;
  /** A checker that is added for every stored history. It has a result only for the extension's own events. */
  readonly ofEvents: Checker;
  /**
   * Loads the code of the extension's command, from its `parts.js`. The bundle of `minos check` leaves that file out.
   */
  load(): Promise<{ readonly register: (command: Command, host: CommandHost) => void }>;
}

/** Tells a path from the name of a system or a mutant: a path has a slash, or the extension of a script or of JSON. */
export const isPath = (value: string): boolean => value.includes("/") || /\.(?:m?[jt]s|json)$/.test(value);

/** Whether the value is the path of a system's module, not of a patch. */
export const isModule = (value: string): boolean => isPath(value) && !value.endsWith(".json");

/** Makes an absolute path relative to `root`. The leading `./` tells the result from a system's name. */
export const pathFrom = (root: string, path: string): string =>
  isAbsolute(path) ? `./${relative(root, path).split(sep).join("/")}` : path;
