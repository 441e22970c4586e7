// The members of an extension that `plan/` reads.
import type { Checker } from "../checker/index.js";
import type { SystemChoice, SystemSource } from "../run/index.js";
import type { Backend, System } from "../cluster/index.js";
import type { FileFormats } from "./recorded/file-formats.js";
import type { SignOfProject } from "./signs-of-project.js";
import type { Detector } from "./recorded/detector.js";

/** The options of the command line for all backends. Each backend takes those that it knows. */
export interface ClusterSettings {
  /** The value of `--toxiproxy`: the Toxiproxy server to use. */
  readonly toxiproxy?: string | null;
  /** The value of `--base-image`: the image on which the nodes' containers are built. */
  readonly baseImage?: string | null;
}

export type BackendFactory = (settings: ClusterSettings) => Backend;

/** A system that `--system` takes by its name. */
export interface NamedSystem {
  readonly name: string;
  /** Loads the system with the version and the settings of the choice. Rejects with UsageError. */
  load(choice: SystemChoice): Promise<System>;
  /**
   * Set if the system's code is part of Minos. A machine then needs nothing else to run it, `--system-version` has
   * nothing to choose, and a hunt uses the simulation.
   */
  readonly isIncluded?: true;
  /**
   * Present if the system takes a deliberate bug in its setting `bug` (mutants.ts). Finds a mutant by its id, and throws
   * UsageError if there is none.
   */
  readonly findMutant?: (id: string) => { readonly description?: string };
}

export interface PlanExtension {
  /** Systems that `--system` then takes by their names, also as the client of a compose file or of manifests. */
  readonly systems?: readonly NamedSystem[];
  /** Backends that `--on` then takes by their names, for every system. */
  readonly backends?: readonly BackendFactory[];
  /** Lets `minos check` and `minos report` read the history files of other tools. */
  readonly formats?: FileFormats;
  /** The source of the chosen system, or null unless that system belongs to this extension. */
  readonly sourceOf?: (choice: SystemChoice) => SystemSource | null;
  /** Finds a file in this folder that starts a system of the extension, so that nobody means the included store there. */
  readonly signIn?: (folder: string) => SignOfProject | undefined;
  /** Recognise the histories of its models in files that state no model. */
  readonly detectors?: readonly Detector[];
  /** The model of each of its workloads, where the two names differ. */
  readonly modelsOfWorkloads?: Readonly<Record<string, string>>;
  /** A checker that is added for every stored history. It judges only the events that this extension records. */
  readonly ofEvents?: Checker;
}
