// Polls the status of every node, and writes it to `nodes/<n>/status.jsonl`.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { messageOf, withLimit } from "../../common/index.js";
import { masked } from "../../history/index.js";
import type { Cluster } from "../cluster.js";
import { LimitedFile } from "./limited-file.js";
import type { NodeName } from "../names.js";
import type { GroupStatus, NodeStatus } from "../status.js";

/** One line of `status.jsonl`. */
export interface StatusSample {
  readonly time_ns: number;
  readonly node: NodeName;
  /** Null when the node did not answer; then `error` says why. */
  readonly status: NodeStatus | null;
  readonly error: string | null;
  /** The incarnation of the process that answered; null or absent if unknown. */
  readonly process?: string | null;
  readonly cpu_time_ms: number | null;
  readonly resident_bytes: number | null;
}

export interface LeaderChange {
  readonly timeNs: number;
  readonly group: number;
  readonly leader: NodeName;
  /** Absent if the nodes report no ballot. */
  readonly ballot?: string | undefined;
  readonly previous: Omit<LeaderChange, "timeNs" | "group" | "previous"> | null;
}

export interface StatusSamplerOptions {
  readonly cluster: Cluster;
  /** The run's directory. */
  readonly directory: string;
  /** Asked before each pause. */
  readonly everyMs: () => number;
  /** Ends the sampling. */
  readonly signal: AbortSignal;
  /** The run's clock; safe integers. */
  readonly nowNs: () => number;
  readonly onSample?: (sample: StatusSample) => void;
  /** Called once per node if its file cannot be written. Sampling continues. */
  readonly onTrouble?: (detail: string) => void;
}

/** A node that does not answer within this time is recorded as silent, and asked again. */
const answerTimeoutMs = 1_000;

/** Resolves when sampling has ended and all lines are written. Never rejects. */
export async function sampleStatus(options: StatusSamplerOptions): Promise<void> {
  const files = options.cluster.nodes.map((node) => ({ node, file: openFile(node, options) }));
  const nextRound = roundsOf(options);
  await Promise.all(files.map(({ node, file }) => sampleNode(node, file, nextRound, options)));
}

/** All nodes that have answered wait for the same round, because waking up costs more than asking. */
function roundsOf({ everyMs, signal }: StatusSamplerOptions): () => Promise<void> {
  let next: Promise<void> | null = null;
  let begin = (): void => undefined;
  let beganMs = performance.now();
  signal.addEventListener("abort", () => begin(), { once: true });
  return () =>
    (next ??= new Promise((resolve) => {
      const timer = setTimeout(() => begin(), Math.max(0, Math.ceil(beganMs + everyMs() - performance.now())));
      begin = () => {
        clearTimeout(timer);
        [next, beganMs] = [null, performance.now()];
        resolve();
      };
    }));
}

async function sampleNode(
  node: NodeName,
  file: LimitedFile,
  nextRound: () => Promise<void>,
  options: StatusSamplerOptions,
): Promise<void> {
  const { signal } = options;
  let before: string | null = null;
  while (!signal.aborted) {
    const { observed, ...taken } = await takeSample(node, options);
    if (signal.aborted) break;
    // We know which process answered only if we saw the same one before and after.
    const sample: StatusSample = { ...taken, process: before === observed ? observed : null };
    before = observed;
    file.append(Buffer.from(`${JSON.stringify(sample)}\n`));
    options.onSample?.(sample);
    if (!signal.aborted) await nextRound();
  }
  file.close();
}

function openFile(node: NodeName, { directory, onTrouble }: StatusSamplerOptions): LimitedFile {
  const folder = join(directory, "nodes", node);
  mkdirSync(folder, { recursive: true });
  const file = new LimitedFile(join(folder, "status.jsonl"), (reason) => onTrouble?.(`status of ${node}: ${reason}`));
  // A node that is never asked has the file too.
  file.append(Buffer.alloc(0));
  return file;
}

async function takeSample(
  node: NodeName,
  options: StatusSamplerOptions,
): Promise<StatusSample & { readonly observed: string | null }> {
  const { cluster, signal, nowNs } = options;
  const answer = await withLimit(signal, answerTimeoutMs, (limited) => cluster.status(node, limited)).then(
    (status) => ({ status, error: null }),
    (error: unknown) => ({ status: null, error: masked(messageOf(error)) }),
  );
  // Observing may be slow. With a later time, the status would show a replica that lags.
  const answeredNs = nowNs();
  // CPU time and memory cost little on a local cluster.
  const observeProcesses = cluster.processes.isCheapToObserve === true || leadsUncounted(answer.status);
  const process = observeProcesses ? await cluster.processes.observe(node).catch(() => null) : null;
  return {
    // The clock starts again when the load begins.
    time_ns: Math.min(answeredNs, nowNs()),
    node,
    ...answer,
    observed: process?.incarnation ?? null,
    cpu_time_ms: process?.cpuTimeMs ?? null,
    resident_bytes: process?.residentBytes ?? null,
  };
}

/** Whether the node leads but reports no incarnation. Only its process then shows a restart. */
const leadsUncounted = (status: NodeStatus | null): boolean =>
  status !== null && status.incarnation === undefined && status.groups.some(({ leads }) => leads === true);

/** A group as one node sees it. */
type View = { readonly node: NodeName; readonly view: GroupStatus };

/** Tracks each group's leader by majority, because a deposed leader may not know its state. */
export class LeaderWatch {
  readonly #believed = new Map<number, NonNullable<LeaderChange["previous"]>>();

  constructor(private readonly onChange: (change: LeaderChange) => void) {}

  update(timeNs: number, latest: ReadonlyMap<NodeName, StatusSample>): void {
    const views = new Map<number, View[]>();
    for (const { node, status } of latest.values())
      for (const view of status?.groups ?? [])
        views.set(view.group, [...(views.get(view.group) ?? []), { node, view }]);
    for (const [group, all] of views) this.#judge(timeNs, group, all);
  }

  #judge(timeNs: number, group: number, views: readonly View[]): void {
    const votes = new Map<string, number>();
    for (const { node, view } of views) {
      const { leader = null, ballot, members } = view;
      if (leader === null || !members.includes(node)) continue;
      const key = JSON.stringify([leader, ballot]);
      const count = (votes.get(key) ?? 0) + 1;
      votes.set(key, count);
      if (count * 2 > members.length) return this.#believe(timeNs, group, leader, ballot);
    }
  }

  #believe(timeNs: number, group: number, leader: NodeName, ballot: string | undefined): void {
    const previous = this.#believed.get(group) ?? null;
    if (previous?.leader === leader && previous.ballot === ballot) return;
    this.#believed.set(group, { leader, ballot });
    this.onChange({ timeNs, group, leader, ballot, previous });
  }
}
