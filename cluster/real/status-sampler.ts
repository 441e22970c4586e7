// Polls the status of every node, and writes the samples to `nodes/<n>/status.jsonl`. Faults use them to find the
// leader, and checkers and reports use them afterwards. `LeaderWatch` derives the changes of leaders from the samples.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { messageOf, withLimit } from "../../common/index.js";
import { redacted } from "../../history/index.js";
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
  /**
   * Identifies the process that answered, and changes with each restart (its incarnation). Null or absent if unknown.
   */
  readonly process?: string | null;
  readonly cpu_time_ms: number | null;
  readonly resident_bytes: number | null;
}

export interface LeaderChange {
  readonly timeNs: number;
  readonly group: number;
  readonly leader: NodeName;
  /** The leader's term or epoch. Absent if the nodes report none. */
  readonly ballot?: string | undefined;
  /** The group's leader before this change, or null for its first leader. */
  readonly previous: Omit<LeaderChange, "timeNs" | "group" | "previous"> | null;
}

export interface StatusSamplerOptions {
  readonly cluster: Cluster;
  /** The run's directory. */
  readonly directory: string;
  /** The interval between two rounds of polls. It is asked for again in each round, so it may change. */
  readonly everyMs: () => number;
  /** Ends the sampling. */
  readonly signal: AbortSignal;
  /** The time on the run's clock, in whole nanoseconds. */
  readonly nowNs: () => number;
  readonly onSample?: (sample: StatusSample) => void;
  /** Called once per node if its file cannot be written. Sampling continues. */
  readonly onTrouble?: (detail: string) => void;
}

/** A node that does not answer within this time is recorded as silent, and asked again. */
const answerTimeoutMs = 1_000;
const longestSleepMs = 150;

/** Resolves when sampling has ended and all lines are written. Never rejects. */
export async function sampleStatus(options: StatusSamplerOptions): Promise<void> {
  const files = options.cluster.nodes.map((node) => ({ node, file: openFile(node, options) }));
  const nextRound = createRoundTimer(options);
  await Promise.all(files.map(({ node, file }) => sampleNode(node, file, nextRound, options)));
}

/**
 * Returns a function that waits for the next round of polls. All nodes share one timer, because waking the process
 * costs more than a request.
 */
function createRoundTimer({ everyMs, signal }: StatusSamplerOptions): () => Promise<void> {
  // `next` resolves when the next round begins, and is null while nobody waits for it. `beginRound` resolves it.
  let next: Promise<void> | null = null;
  let beginRound = (): void => undefined;
  let beganMs = performance.now();
  signal.addEventListener("abort", () => beginRound(), { once: true });

  return () => {
    next ??= new Promise((resolve) => {
      // The interval may become shorter during the wait, so a long wait is taken in pieces.
      const leftMs = (): number => Math.max(0, Math.ceil(beganMs + everyMs() - performance.now()));
      let timer: NodeJS.Timeout | undefined;
      const wait = (): void => {
        const isLastPiece = leftMs() <= longestSleepMs;
        timer = isLastPiece ? setTimeout(() => beginRound(), leftMs()) : setTimeout(wait, longestSleepMs);
      };

      wait();
      beginRound = () => {
        clearTimeout(timer);
        next = null;
        beganMs = performance.now();
        resolve();
      };
    });
    return next;
  };
}

async function sampleNode(
  node: NodeName,
  file: LimitedFile,
  nextRound: () => Promise<void>,
  options: StatusSamplerOptions,
): Promise<void> {
  const { signal } = options;
  let previousIncarnation: string | null = null;

  while (!signal.aborted) {
    const { observed, ...measured } = await takeSample(node, options);
    if (signal.aborted) break;

    // `observed` names the process that ran just after the answer, and the node may have restarted in between. So the
    // answer is known to come from that process only if the previous sample has seen the same one.
    const sample: StatusSample = { ...measured, process: previousIncarnation === observed ? observed : null };
    previousIncarnation = observed;

    const stored = sample.error === null ? sample : { ...sample, error: redacted(sample.error) };
    file.append(Buffer.from(`${JSON.stringify(stored)}\n`));
    options.onSample?.(sample);
    if (!signal.aborted) await nextRound();
  }
  file.close();
}

function openFile(node: NodeName, { directory, onTrouble }: StatusSamplerOptions): LimitedFile {
  const folder = join(directory, "nodes", node);
  mkdirSync(folder, { recursive: true });
  const file = new LimitedFile(join(folder, "status.jsonl"), (reason) => onTrouble?.(`status of ${node}: ${reason}`));
  // Create the file now, so that it exists even if the node is never asked.
  file.append(Buffer.alloc(0));
  return file;
}

/** Asks a node for its status. `observed` is the incarnation of its process just after the answer, if that is known. */
async function takeSample(
  node: NodeName,
  options: StatusSamplerOptions,
): Promise<StatusSample & { readonly observed: string | null }> {
  const { cluster, signal, nowNs } = options;
  const answer = await withLimit(signal, answerTimeoutMs, (limited) => cluster.status(node, limited)).then(
    (status) => ({ status, error: null }),
    (error: unknown) => ({ status: null, error: messageOf(error) }),
  );

  // Take the time before observing the process, which may be slow. With a later time, the status would seem newer than
  // it is, and the replica would seem to lag.
  const answeredNs = nowNs();

  // On some backends, such as Docker, observing a process is costly. There it is done only for a leader whose status
  // would not reveal a restart.
  const observeProcesses = cluster.processes.isCheapToObserve === true || isLeaderWithoutIncarnation(answer.status);
  const process = observeProcesses ? await cluster.processes.observe(node).catch(() => null) : null;

  return {
    // The run's clock is reset to zero when the load begins. If that has happened since the answer, `answeredNs` would
    // lie in the future, so the smaller time is taken.
    time_ns: Math.min(answeredNs, nowNs()),
    node,
    ...answer,
    observed: process?.incarnation ?? null,
    cpu_time_ms: process?.cpuTimeMs ?? null,
    resident_bytes: process?.residentBytes ?? null,
  };
}

/** Whether the node leads, but its status has no `incarnation`, the value that changes with each restart. */
const isLeaderWithoutIncarnation = (status: NodeStatus | null): boolean =>
  status !== null && status.incarnation === undefined && status.groups.some(({ leads }) => leads === true);

/** A group as one node sees it. */
type View = { readonly node: NodeName; readonly view: GroupStatus };

/**
 * Tracks the leader of each group. It trusts only a majority, because a deposed leader may think that it still leads.
 */
export class LeaderWatch {
  readonly #leaders = new Map<number, NonNullable<LeaderChange["previous"]>>();

  constructor(private readonly onChange: (change: LeaderChange) => void) {}

  /** Takes the latest sample of each node, and calls `onChange` for each group whose majority names a new leader. */
  update(timeNs: number, latest: ReadonlyMap<NodeName, StatusSample>): void {
    const views = new Map<number, View[]>();
    for (const { node, status } of latest.values())
      for (const view of status?.groups ?? [])
        views.set(view.group, [...(views.get(view.group) ?? []), { node, view }]);

    for (const [group, groupViews] of views) this.#countVotes(timeNs, group, groupViews);
  }

  /** Each member of the group votes for the leader and the term (`ballot`) that it reports. A majority decides. */
  #countVotes(timeNs: number, group: number, views: readonly View[]): void {
    const votes = new Map<string, number>();
    for (const { node, view } of views) {
      const { leader = null, ballot, members } = view;
      if (leader === null || !members.includes(node)) continue;

      const key = JSON.stringify([leader, ballot]);
      const count = (votes.get(key) ?? 0) + 1;
      votes.set(key, count);
      if (count * 2 > members.length) return this.#recordLeader(timeNs, group, leader, ballot);
    }
  }

  #recordLeader(timeNs: number, group: number, leader: NodeName, ballot: string | undefined): void {
    const previous = this.#leaders.get(group) ?? null;
    if (previous?.leader === leader && previous.ballot === ballot) return;
    this.#leaders.set(group, { leader, ballot });
    this.onChange({ timeNs, group, leader, ballot, previous });
  }
}
