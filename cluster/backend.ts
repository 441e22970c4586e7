// A backend is where the nodes of a test run: local processes, Docker containers, or the simulation. A test chooses it
// with the option `on`. A backend creates a `Cluster` for each run, and answers the questions that come up before that
// cluster exists, such as what its nodes are called.
import { ClusterError, type Cluster, type ClusterOptions } from "./cluster.js";
import { nodeNames, type NodeName } from "./names.js";

export interface Backend {
  /** The name by which plans and reports refer to the backend, such as `local`. */
  readonly name: string;
  /** The backend's clusters run in virtual time, so a seed decides the whole history. Default: false. */
  readonly isVirtual?: boolean;
  /** Lines that a run prints when it begins, such as the roles of a compose file's services. */
  readonly notes?: readonly string[];
  /** The services that run beside the nodes for the whole run, such as those that a compose file leaves alone. */
  readonly otherServices?: readonly string[];
  /**
   * About how long a cluster needs for its boot and its teardown, if that is more than a few seconds. Hunts and repeats
   * then make fewer and longer runs.
   */
  readonly overheadMs?: number;
  /**
   * About how many cores each node keeps busy under the default load, with its share of the proxy and the runner. A campaign
   * begins with as many clusters as that allows. Default: a whole cluster needs one core.
   */
  readonly coresPerNode?: number;
  /** The lines with which a dry run shows what a cluster would create on other machines. */
  describeObjects?(): readonly string[];
  /** The names of this many nodes. Default: `n1`, `n2`, … */
  nodeNames?(count: number): readonly NodeName[];
  /** Creates a cluster without starting anything, so a caller may create one just to ask what faults it supports. */
  create(options: ClusterOptions): Promise<Cluster>;
  /** Throws an Error that names a wrong field, if the options of a stored schedule do not suit the backend. */
  assertScheduleOptions?(options: NonNullable<ClusterOptions["scheduleOptions"]>): void;
  /** Throws ClusterError if this machine cannot carry a run with this many nodes and client threads. */
  assertMachineSuffices?(size: { readonly nodes: number; readonly concurrency: number }): void;
  /** Returns the ids of earlier runs whose Minos process was killed, and whose nodes therefore still exist. */
  abandonedRuns?(): Promise<readonly string[]>;
}

/** A guess at the time that a run takes besides its load, until runs have shown it. */
export const overheadMsOn = (backend: Backend): number => backend.overheadMs ?? 10_000;

/** The names that the backend gives to this many nodes. */
export const nodesOn = (backend: Backend, count: number): readonly NodeName[] =>
  backend.nodeNames?.(count) ?? nodeNames(count);

/** Throws ClusterError on Windows, which lacks the signals that faults send to processes. */
export function assertUnix(backend: string): void {
  if (process.platform === "win32")
    throw new ClusterError(
      `--on ${backend} needs Linux or macOS`,
      "on Windows, run Minos in WSL, or use --on simulation or --program",
    );
}
