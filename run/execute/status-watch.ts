// Follows the statuses that the nodes report several times a second. From them, a run knows the groups and their
// leaders, records each change of leader, and notices as soon as the logs of two replicas differ.
import { Agreement } from "../../checker/index.js";
import {
  BootInterrupted,
  SystemFailed,
  LeaderWatch,
  groupsPerNodeSet,
  nodeSetCountOf,
  thresholdsIn,
  type GroupLayout,
  type GroupStatus,
  type NodeName,
  type Runtime,
  type StatusSample,
  type StatusUrgency,
} from "../../cluster/index.js";
import { judgedStatuses } from "../judged-statuses.js";
import { recordOfLeaderChange } from "./cluster-records.js";
import { ClusterView } from "./cluster-view.js";
import type { Recording } from "./recording.js";
import type { PreparedTest } from "../prepare/test.js";

export interface StatusWatchOptions {
  readonly runtime: Runtime;
  readonly recording: Recording;
  /** Gets each sample taken during the recording. */
  readonly onSample: (sample: StatusSample) => void;
  /** Called once, as soon as the samples show that replicas have diverged. */
  readonly onDivergence: () => void;
  /** The nodes that a lasting change of members has taken out of their groups. Default: none. */
  readonly removedNodes?: () => readonly NodeName[];
  /** Whether a fault may be waiting for a change of the statuses, other than for a new leader. */
  readonly isUrgent?: () => boolean;
  /** Whether the nodes may be asked only seldom, unless somebody waits for a leader. Default: never. */
  readonly mayRest?: () => boolean;
}

/** Two questions for the leader within this time come from somebody who waits for a change. */
const waitingWithinMs = { min: 8, max: 150 };

/**
 * The groups at which faults aim: the first one of each set of nodes (cluster/thresholds.ts). A fault hits nodes, and so
 * it disturbs the other groups of these nodes too. If faults were planned for each of those groups, two faults could
 * each take a different minority, and together the majority of all of them.
 */
export function targetedGroups(
  groups: readonly GroupLayout[],
  { plan, system }: Pick<PreparedTest, "plan" | "system">,
): readonly GroupLayout[] {
  if (groupsPerNodeSet(thresholdsIn(plan.thresholds)) === 1) return groups;
  return groups.slice(0, nodeSetCountOf(plan, system));
}

export class StatusWatch {
  /** The samples taken during the recording. */
  readonly samples: StatusSample[] = [];
  readonly #view = new ClusterView();
  readonly #latest = new Map<NodeName, StatusSample>();
  readonly #leaders: LeaderWatch;
  /**
   * Compares the replicas by their statuses. It is null after the first divergence. It is also null in a simulation,
   * whose own invariants notice a divergence sooner.
   */
  #agreement: Agreement | null;
  /** When `awaitedLeaderOf` was last called, and when that last looked like a wait. */
  #askedMs = -Infinity;
  #awaitedMs = -Infinity;
  /** False if the system says that it elects no leaders. Its statuses may still have the field `leader`, with null. */
  #mayElect = true;

  constructor(private readonly options: StatusWatchOptions) {
    this.#agreement = options.runtime.inside === undefined ? new Agreement() : null;
    this.#leaders = new LeaderWatch((change) => {
      const record = recordOfLeaderChange(change);
      if (record !== null) options.recording.record(record);
    });
  }

  readonly groups = (): readonly GroupLayout[] => this.#view.groups;
  /** The groups without the nodes that a lasting change of members has taken out. */
  readonly currentGroups = (): readonly GroupLayout[] => this.#view.groupsWithout(this.options.removedNodes?.() ?? []);
  readonly leaderOf = (group: number): NodeName | null =>
    this.#view.leaderOf(group, this.options.runtime.nowMs(), this.options.removedNodes?.());

  /** `leaderOf` for a caller that may ask again and again. The nodes are asked more often while it does. */
  readonly awaitedLeaderOf = (group: number): NodeName | null => {
    const nowMs = this.options.runtime.nowMs();
    const sinceMs = nowMs - this.#askedMs;
    if (sinceMs >= waitingWithinMs.min && sinceMs <= waitingWithinMs.max) this.#awaitedMs = nowMs;
    this.#askedMs = nowMs;
    return this.leaderOf(group);
  };

  readonly latest = (node: NodeName): StatusSample | null => this.#latest.get(node) ?? null;

  readonly statusOf = (node: NodeName, group: number): GroupStatus | null => {
    this.refresh(node);
    return this.#view.statusOf(node, group);
  };

  /** Fetches the current status of a simulated node, which takes no time. For a real node, this does nothing. */
  refresh(node: NodeName): void {
    const { inside, nowMs } = this.options.runtime;
    if (inside !== undefined) this.#view.update(node, inside.statusOf(node), nowMs());
  }

  /**
   * Starts sampling, and waits until every group is known and has a leader. Returns the groups that have none in time.
   * Throws SystemFailed, with `hint`, if some groups are still unknown by then.
   */
  async start({ plan, system }: PreparedTest, signal: AbortSignal, hint: string | null): Promise<GroupLayout[]> {
    const { runtime } = this.options;
    this.#mayElect = system.electsLeaders !== false;
    runtime.sample(
      (samples) => this.#onSamples(samples),
      () => this.#urgency(),
    );

    const expectedGroups = nodeSetCountOf(plan, system) * groupsPerNodeSet(thresholdsIn(plan.thresholds));
    const limitMs = system.timing.bootTimeoutMs;
    const deadlineMs = runtime.nowMs() + limitMs;
    const needsLeader = (group: number): boolean =>
      runtime.inside?.leaderless !== undefined || this.#expectsLeader(group);
    const leaderless = (): GroupLayout[] =>
      this.groups().filter(({ group }) => this.leaderOf(group) === null && needsLeader(group));

    while ((this.groups().length < expectedGroups || leaderless().length > 0) && runtime.nowMs() <= deadlineMs) {
      if (signal.aborted) throw new BootInterrupted();
      await runtime.idle();
    }

    const knownGroups = this.groups().length;
    if (knownGroups < expectedGroups)
      throw new SystemFailed(
        `${limitMs} ms after the boot, the nodes had reported only ${knownGroups} of ${expectedGroups} groups in their status`,
        hint,
      );
    return leaderless();
  }

  /** Whether a leader of the group is worth waiting for. A system whose statuses name no leaders may have none. */
  #expectsLeader(group: number): boolean {
    return this.#mayElect && this.#view.reportsLeaders(group);
  }

  #urgency(): StatusUrgency {
    const { runtime, isUrgent, mayRest } = this.options;
    const isAwaited = runtime.nowMs() - this.#awaitedMs <= waitingWithinMs.max;
    if (mayRest?.() === true && !isAwaited) return "resting";
    return this.#isElecting() || isUrgent?.() === true ? "urgent" : "normal";
  }

  /** Whether some group lacks a leader. Sampling is then faster, because a fault may be waiting for the new one. */
  #isElecting(): boolean {
    const lacksLeader = ({ group }: GroupLayout): boolean => {
      const leader = this.leaderOf(group);
      return leader === null ? this.#expectsLeader(group) : this.#view.statusOf(leader, group) === null;
    };
    return this.groups().length === 0 || this.groups().some(lacksLeader);
  }

  #onSamples(samples: readonly StatusSample[]): void {
    const { runtime, recording } = this.options;
    for (const sample of samples) {
      this.#view.update(sample.node, sample.status, runtime.nowMs());
      this.#latest.set(sample.node, sample);
      if (recording.isOn) this.#recordSample(sample);
    }

    // In a real run, the leaders are tracked before the recording too. A fault may come before the first sample of the
    // load, and the change of leader that it causes would otherwise be missed.
    if (recording.isOn || runtime.inside === undefined) this.#leaders.update(samples[0]?.time_ns ?? 0, this.#latest);
  }

  #recordSample(sample: StatusSample): void {
    this.samples.push(sample);
    this.options.onSample(sample);

    if (this.#agreement === null) return;
    for (const status of judgedStatuses([sample])) this.#agreement.addStatus(status);
    const [violation] = this.#agreement.result().violations;
    if (violation === undefined) return;

    this.#agreement = null;
    this.options.recording.note(`a violation was seen: ${violation.message}`);
    this.options.onDivergence();
  }
}
