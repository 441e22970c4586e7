// What each real system of the catalogue provides.
import { type KnownError, type SystemDescription } from "../../cluster/index.js";
import type { UpgradePath } from "./upgrade-path.js";

/** A choice of `--set NAME=VALUE`. */
export interface Setting {
  readonly help: string;
  /** The first value is the default. */
  readonly values: readonly [string, ...string[]];
}

export type Settings = Readonly<Record<string, Setting>>;

/** One value for each setting. */
export type Chosen<S extends Settings> = { readonly [Name in keyof S]: S[Name]["values"][number] };

/** One version of a system. */
export interface Release {
  readonly version: string;
  /** The server's main file on this machine. Null: only the official image can run it. */
  readonly path: string | null;
}

export interface CatalogueEntry<S extends Settings = Settings> {
  /** For `--system`, and the name of its folder. */
  readonly name: string;
  readonly title: string;
  /** What its documentation promises, in one sentence, and the address of that page. */
  readonly claim: { readonly message: string; readonly source: string };
  readonly settings: S;
  /** The npm packages of its client. They are optional peers, so only `describe` may load them. */
  readonly packages: readonly string[];
  /** Further packages that some settings need. */
  packagesFor?(settings: Chosen<S>): readonly string[];
  readonly errors: readonly KnownError[];
  readonly server: {
    /** The name of the main file. Minos looks for it on PATH and in the folder of each version. */
    readonly file: string;
    /** Further folders in which packages put that file. */
    readonly folders?: readonly string[];
    /** Reads the version of a found file. Null if it is not this system's. */
    versionOf(path: string): Promise<string | null>;
    readonly debianPackages: readonly string[];
    /** Debian lacks the server, so `debianPackages` are only what it and `install` need. */
    readonly isOutsideDebian?: true;
    /** A shell command that puts this version's main file into `folder`. */
    install?(version: string, folder: string): string;
    /** The official image of a version. Without one, docker needs the system on this machine. */
    image?(version: string): string;
    /** The version that docker runs if the machine has none. */
    readonly pinnedVersion: string;
  };
  readonly upgradePath?: UpgradePath;
  describe(release: Release, settings: Chosen<S>): Promise<SystemDescription>;
}

/** A reason for `unsupportedFaults`. */
export const logOfEtcd = "etcd reserves 64 MB for its log, and such a disk has 32 MB";

/** The fields that all descriptions of the catalogue begin with. */
export const defaultFields = ({ name }: Pick<CatalogueEntry, "name">, { version }: Release) =>
  ({
    name,
    version,
    maxValueBytes: 2 ** 15,
    confined: "if-possible",
  }) satisfies Partial<SystemDescription>;

/** The kinds of faults after which a failover explains a loss. */
export const failoverFaults: readonly string[] = [
  "partition",
  "link-latency",
  "kill",
  "terminate",
  "pause",
  "pause-program",
  "slow-call",
  "power-cut",
];

/** The classes as which a lost write can show, depending on what clients do next. */
export const lossClasses: readonly string[] = [
  "lost write",
  "stale read",
  "dirty read",
  "forked CAS",
  "duplicate id",
  "lock held twice",
  "lease ended early",
  "token not rising",
  "stale token accepted",
  "revision conflict",
  "revision falls",
];

/** The same for a lost message of a log, whose offset is then given out again. */
export const lostMessageClasses: readonly string[] = ["lost write", "duplicate offset", "reordered send"];

/** The same for a lost transaction. */
export const lostTransactionClasses: readonly string[] = [
  "lost write",
  "incompatible orders",
  "lost update",
  ...["G0", "G1c", "G-single", "G-nonadjacent", "G2-item"].flatMap((cycle) => [
    cycle,
    `${cycle}-process`,
    `${cycle}-realtime`,
  ]),
];
