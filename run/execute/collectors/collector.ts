// A collector gathers evidence for the judge, and never steers the run. It implements the hooks that it needs:
//
//   boot ─► afterBoot ─► beforeLoad ─► load, heal, final reads ─► afterFinalReads ─► teardown ─► afterTeardown
//                                      └───────────── onStatus ──────────────────┘
//
// A collector hands over what it has found in one of two ways. It records a runner event, which is stored with the
// history, where the judge can read it. Or it returns `Findings`, which go into the `RunRecord`.
import type { Checker } from "../../../checker/index.js";
import type { Cluster, GroupLayout, Runtime, StatusSample } from "../../../cluster/index.js";
import type { History } from "../../../history/index.js";
import type { HealReport } from "../../../nemesis/index.js";
import type { PreparedTest } from "../../prepare/test.js";
import type { RunRecord } from "../../run-record.js";
import type { Recording } from "../recording.js";

export interface Collector {
  /** The nodes are up, and the wait for their leaders is over. The history has not begun. */
  afterBoot?(): void;
  /** The history has begun, and the first operation is about to be sent. */
  beforeLoad?(): void;
  /** Gets each status of a node that is sampled while the history is open. */
  onStatus?(sample: StatusSample): void;
  /** The nodes still run, and the history is still open. A run that ends before its final reads skips this hook. */
  afterFinalReads?(end: EndOfLoad): Promise<Findings | void>;
  /** The nodes are gone and the history is closed, so only files can be read. */
  afterTeardown?(): Promise<Findings | void>;
}

/** Creates a collector before the boot. Returns null if the run does not need it. */
export type CreateCollector = (context: CollectorContext) => Collector | null;

export interface CollectorContext {
  readonly test: PreparedTest;
  readonly cluster: Cluster;
  readonly runtime: Runtime;
  /** Takes the collector's events and notes. */
  readonly recording: Recording;
  /** The path of the run's folder. A simulated run may have none. */
  readonly directory: string | undefined;
}

/** The state of a run after its final reads. */
export interface EndOfLoad {
  /** The groups without the nodes that refuse to serve because a fault has damaged their disks. */
  readonly groups: readonly GroupLayout[];
  /** What the final heal has found. */
  readonly heal: HealReport | null;
  readonly history: History;
}

/** What a collector adds to the record of the run. */
export interface Findings extends Partial<Pick<RunRecord, "decisions" | "snapshots">> {
  /** Judges what the collector has seen. */
  readonly checker?: Checker | undefined;
}
