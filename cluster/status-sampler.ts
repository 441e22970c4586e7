// Polls the status of every node, and writes it to `nodes/<n>/status.jsonl`.
import { createWriteStream, mkdirSync, type WriteStream } from "node:fs";
import { join } from "node:path";
import { finished } from "node:stream/promises";
import { setTimeout as elapse } from "node:timers/promises";
import { messageOf } from "../history/index.js";
import type { Cluster } from "./cluster.js";
import { withLimit } from "./limit.js";
import type { NodeName } from "./names.js";
import type { GroupStatus, NodeStatus } from "./system.js";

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
  /** Default 100. */
  readonly everyMs?: number;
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
  await Promise.all(files.map(({ node, file }) => sampleNode(node, file, options)));
}

async function sampleNode(node: NodeName, file: WriteStream, options: StatusSamplerOptions): Promise<void> {
  const { everyMs = 100, signal } = options;
  let before: string | null = null;
  while (!signal.aborted) {
    const began = performance.now();
    const { observed, ...taken } = await takeSample(node, options);
    if (signal.aborted) break;
    // We know which process answered only if we saw the same one before and after.
    const sample: StatusSample = { ...taken, process: before === observed ? observed : null };
    before = observed;
    file.write(`${JSON.stringify(sample)}\n`);
    options.onSample?.(sample);
    const leftMs = Math.max(0, everyMs - (performance.now() - began));
    await elapse(leftMs, undefined, { signal }).catch(() => undefined);
  }
  // The error was already reported.
  await finished(file.end()).catch(() => undefined);
}

function openFile(node: NodeName, { directory, onTrouble }: StatusSamplerOptions): WriteStream {
  const folder = join(directory, "nodes", node);
  mkdirSync(folder, { recursive: true });
  const file = createWriteStream(join(folder, "status.jsonl"), { flags: "a" });
  file.once("error", (error) => onTrouble?.(`status of ${node}: ${error.message}`));
  return file;
}

async function takeSample(
  node: NodeName,
  options: StatusSamplerOptions,
): Promise<StatusSample & { readonly observed: string | null }> {
  const { cluster, signal, nowNs } = options;
  const answer = await withLimit(signal, answerTimeoutMs, (limited) => cluster.status(node, limited)).then(
    (status) => ({ status, error: null }),
    (error: unknown) => ({ status: null, error: messageOf(error) }),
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

/** Tracks each group's leader by majority, because a deposed leader may not know its state. */
export class LeaderWatch {
  readonly #believed = new Map<number, NonNullable<LeaderChange["previous"]>>();

  constructor(private readonly onChange: (change: LeaderChange) => void) {}

  update(timeNs: number, latest: ReadonlyMap<NodeName, StatusSample>): void {
    const views = new Map<number, { readonly node: NodeName; readonly view: GroupStatus }[]>();
    for (const { node, status } of latest.values())
      for (const view of status?.groups ?? [])
        views.set(view.group, [...(views.get(view.group) ?? []), { node, view }]);
    for (const [group, all] of views) this.#judge(timeNs, group, all);
  }

  #judge(
    timeNs: number,
    group: number,
    views: readonly { readonly node: NodeName; readonly view: GroupStatus }[],
  ): void {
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
