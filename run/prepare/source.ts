// A system under test may be the store that comes with Minos, or a real system from Minos' catalogue. It may also come
// from a user's module, a compose file, manifests, a client command or a Maelstrom program. Each is a *source*. A source
// loads its system and answers all questions that depend on where it comes from: which code a run starts, what a
// machine needs, how to name it in a report. So no other code asks whether a system is a program or a compose file, and
// `tools/check-imports.ts` enforces that.
//
// The sources of the base are in `plan/sources/`, and each extension may bring its own.
import type { SystemWithParts } from "./parts.js";
import type { Plan } from "./plan.js";
import type { SetupAdvice } from "./setup-advice.js";

/** The options that only sources read. */
export type SourceOptions = Pick<
  Plan,
  "program" | "client" | "compose" | "kubernetes" | (typeof serviceOptions)[number]
>;

/** The options that say which services of a compose file, or which pods of manifests, play which role. */
export const serviceOptions = ["targets", "serve", "exclude", "allow", "profile"] as const;

type Choice = SourceOptions &
  Pick<Plan, "system" | "system_version" | "settings" | "on" | "canary"> & {
    readonly workload: string | Plan["workload"];
    readonly on_violation: string;
  };

/**
 * The fields that choose a system, its version and its settings. They may come from a plan, from the options of a
 * command, or from those of a hunt.
 */
export type SystemChoice = { readonly [Field in keyof Choice]?: Choice[Field] | undefined };

/** A file or a folder that a system reads. */
export interface NeededPath {
  readonly path: string;
  /** Whether the system is known not to read a file below `path`, such as one that `.dockerignore` lists. */
  readonly isIgnored?: (file: string) => boolean;
  /** Rewrites the text of a file whose format says where its secrets are, so that an archive may hold it. */
  readonly withoutSecrets?: (text: string) => string;
}

/** The files and variables that a system reads, which an archive of a failed run must hold. All paths are absolute. */
export interface SystemInputs {
  readonly needed: readonly NeededPath[];
  /** The paths to which its nodes write. */
  readonly writable: readonly string[];
  /** The files of variables, such as `.env`, each with the variables that it must set. A file may not exist yet. */
  readonly variables: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** The files that are declared to hold secrets, whether or not the run needs them. */
  readonly secretFiles: readonly string[];
  /** The value that the field `build` of a plan would have now. It tells whether the inputs have changed. */
  readonly build?: string;
}

/** A worker thread in which a user's code runs. */
export interface WatchedThread {
  /** The `memory` of the watchdog in that thread. */
  readonly memory: SharedArrayBuffer;
  /** The length of the run's load, in simulated time. */
  readonly timeLimitMs: number;
  /** How many other threads are making runs now. */
  readonly others: () => number;
}

/** Watches a user's code that runs inside a thread of Minos, and says when that thread must be ended. */
export interface Watchdog {
  /** The shared memory in which the user's code in the current thread notes what it is doing. */
  readonly memory: SharedArrayBuffer;
  /** What the user's code has done wrong if its thread runs out of memory. */
  readonly tooMuchMemory: string;
  /** Calls `onMisbehaviour` with what the code does wrong. Returns the function that ends the watch. */
  watch(thread: WatchedThread, onMisbehaviour: (why: string) => void): () => void;
  /** Whether the thread with this memory is fit for another run. */
  isReusable(memory: SharedArrayBuffer): boolean;
  /** Throws SystemFailed if a run of the plan would block the main thread for ever. */
  assertTerminates(plan: Plan): Promise<void>;
}

/** The answers for one choice of a system. `sourceOf` gives them without loading anything. */
export interface SystemSource {
  /** What the user asked to test, such as `etcd` or the command of a program. */
  readonly name: string;
  /** The options that belong to this source, with their values. A plan keeps them. */
  readonly options: SourceOptions;
  /** The fields of a plan whose values follow from `options`, so that a command that repeats it need not name them. */
  readonly implied?: readonly string[];
  /** Loads the system. A dry run needs no client. Rejects with UsageError, ModuleError or ClusterError. */
  load(isDryRun?: boolean): Promise<SystemWithParts>;
  /** What another thread needs to load the system, if its name and its settings are not enough. */
  readonly build?: SystemChoice;
  /** The system may bring workloads, backends and faults, whose names are unknown until it is loaded. */
  readonly bringsNames?: true;
  /** A run must not share a process with others, for example because a user's module could block or end it. */
  readonly needsOwnProcess?: true;
  /** Throws UsageError if the system cannot take the faults that `--nemesis` names. */
  assertNemesis?(nemesis: string | undefined): void;

  /**
   * The commands that a run starts with the user's rights, and the modules of its workloads. Their paths begin in the
   * working folder.
   */
  readonly commands: readonly string[];
  /** The files with code that a run loads, by the field of the plan that names them, with commas between several. */
  readonly paths: Partial<Pick<Plan, "system" | "compose" | "kubernetes">>;
  /** The fields of the plan that hold paths, made relative to the folder `root`, for another checkout. */
  relocate(root: string): Partial<Plan>;
  /** What the system reads besides `commands` and `paths`. Rejects as `load` does. */
  inputs?(): Promise<SystemInputs>;
  /** The id of the image that a run would get under this name. Null if that is not known before the run has pulled it. */
  readonly imageIdOf?: (name: string) => Promise<string | null>;
  /** Whether two runs certainly share no address, port or file. Rejects as `load` does. */
  isolatesRuns?(): Promise<boolean>;
  /** Why a run must not overlap with another one, even if the user asks for that, or null. Rejects as `load` does. */
  whyRunsAlone?(): Promise<string | null>;
  /** The nodes run in the cluster that `--context` names, so the load of this machine says nothing about their room. */
  readonly needsContext?: true;
  /** The context that the user has named for this command, if any. */
  readonly context?: string | undefined;
  /** What a machine must have besides Minos, such as "the system etcd". */
  readonly needs: readonly string[];
  /** Present if a run needs a Docker engine whatever `--on` says. It names the reason, such as "a compose file". */
  readonly needsDockerFor?: string;

  /** The file that describes the system. */
  readonly file?: string | undefined;
  /** What a result calls the system, without its version and its settings. Absent: `name`. */
  readonly label?: string;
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
  /** If false, Minos sees only the messages and the logs of the nodes, and neither their leaders nor their disks. */
  readonly hasStatus?: false;
  /** If false, Minos does not start the nodes, so a run has none of their logs. */
  readonly hasLogs?: false;
  /** Each run stores a trace of the messages between the nodes. In virtual time, that trace also holds their logs. */
  readonly tracesMessages?: true;

  /**
   * Present if simulated nodes run the user's code unchanged. Such code may loop for ever or take all memory, so its
   * runs must be watched.
   */
  readonly watchdog?: {
    /** Advice on how to test the system in real time, if it cannot run in virtual time. */
    advice(plan: Pick<Plan, "workload" | "nodes">): string;
    load(): Promise<Watchdog>;
  };
  /**
   * With `black-box`, shrinking a failed run removes only faults and operations, because this system has no settings of
   * a simulated network or disk to simplify.
   */
  readonly shrinkPasses?: "black-box";
  /** A hunt draws the number of nodes and the clients' load anew for each seed, unless Maelstrom's options fix them. */
  readonly drawsLoad?: true;
  /**
   * The user fixes the system's files in place between finding a bug and replaying its run, and any edit changes the
   * timing. So a replay accepts the system as it is now, and tries variations of the run. There is no older build with
   * which to compare it.
   */
  readonly isEditedInPlace?: true;
}
