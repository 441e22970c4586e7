// Waits, while the load runs, until each replica has what its group had decided at the end of a trial.
//
// Some systems repair a follower only when the leader is idle. All replicas are then equal after the load, but under
// load the group has had one replica less, and the next fault takes its majority. So the wait must come before anything
// lets the load rest.
//
//   position ▲        ╱ the group
//            │      ╱
//     target ├────●┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄   the target does not move, so a replica need only fetch what it has missed
//            │  ╱──────────────────── a stuck replica
//            └────┴─────────────────┴─► time
//            the wait begins     the recovery bound
//
// A position is the `decidedIndex` of a node's status. This file only records a replica that stays behind.
// checker/recovery/lagging-replicas.ts decides whether that is a violation.
import { bootsPerRestart, violationOfLaggingReplica } from "../../../checker/index.js";
import type { GroupLayout, NodeName, NodeStatus } from "../../../cluster/index.js";
import type { RunnerDetails } from "../../../history/index.js";
import { boundOf } from "../../prepare/plan.js";
import { awaitProgress, type Debt, type Progress } from "../await-progress.js";
import type { Check, CheckContext } from "./check.js";

const statusTimeoutMs = 2_000;

export function catchUpCheck({
  plan,
  cluster,
  runtime,
  recording,
  watch,
  aftermath,
  bootMs,
  onViolation,
}: CheckContext): Check | null {
  if (watch.groups().every(({ members }) => members.length === 1)) return null;

  const catchUps = new CatchUps({
    askStatus: (node) => cluster.status(node, AbortSignal.timeout(statusTimeoutMs)).catch(() => null),
    isMember: (node, group) => watch.groups().some((layout) => layout.group === group && layout.members.includes(node)),
    // A node may say that it is ready while it still loads its data, so it gets as long as a slow start does.
    boundMs: Math.max(plan.recovery_bound_ms, bootsPerRestart * bootMs),
  });

  // Asking the nodes is in vain if their statuses have no positions. The verdict has an entry of its own for that.
  const hasPosition = (node: NodeName, group: number) => watch.statusOf(node, group)?.decidedIndex !== undefined;
  const canLag = ({ group, members }: GroupLayout): boolean =>
    members.length > 1 && members.some((node) => hasPosition(node, group));

  function report(lagging: readonly LaggingReplica[]): void {
    const { bound_ms: _boundMs, ...assumption } = boundOf(plan);
    for (const replica of lagging)
      recording.record({ type: "runner", what: "lagging-replica", detail: { ...replica, ...assumption } });

    const violations = lagging.map((detail) => violationOfLaggingReplica(detail, recording.nowNs(), watch.groups()));
    const violation = violations.find((candidate) => candidate !== null);
    if (violation !== undefined) onViolation(violation);
  }

  return {
    name: "catch-up",
    task: "wait for all replicas to catch up",
    async afterTrial({ signal }) {
      const groups = aftermath.groupsThatMustCatchUp().filter(canLag);
      await awaitProgress(catchUps.progressOf(groups, report), runtime, signal);
      return undefined;
    },
  };
}

type LaggingReplica = RunnerDetails["lagging-replica"];

interface CatchUpOptions {
  /** Asks a node for its status now. Resolves to null if it does not answer. */
  readonly askStatus: (node: NodeName) => Promise<NodeStatus | null>;
  /** Whether the latest statuses list the node as a member of the group. */
  readonly isMember: (node: NodeName, group: number) => boolean;
  /** How long a replica may stay at one position. */
  readonly boundMs: number;
}

/** A replica that the check waits for. */
interface Awaited extends Debt {
  readonly name: string;
  readonly node: NodeName;
  readonly layout: GroupLayout;
  readonly target: number;
  /** The replica's highest position so far. */
  readonly position: number;
  /** The highest position that any member had at the latest look. */
  readonly groupPosition: number;
}

/** The position of a node in a group. Undefined if the node gave no status, or one without a position. */
type PositionOf = (node: NodeName, group: number) => number | undefined;

/** A replica that moves, but too slowly, is given up after this many bounds. */
const maxBounds = 2;
/** A healthy replica is only moments behind, so the pauses between two rounds of statuses begin short, and double. */
const pausesMs = { first: 5, longest: 200 };

class CatchUps {
  /** The position at which each replica was reported. No check waits for it again while it stays there. */
  readonly #reported = new Map<string, number>();

  constructor(private readonly options: CatchUpOptions) {}

  /** `report` gets the replicas that did not catch up. A node that gives no status is left to the checks of recovery. */
  progressOf(groups: readonly GroupLayout[], report: (lagging: readonly LaggingReplica[]) => void): Progress<Awaited> {
    let awaited: readonly Awaited[] | undefined;

    return {
      boundMs: this.options.boundMs,
      maxBounds,
      pausesMs,
      look: async () => {
        const positionOf = await this.#askPositions(groups);
        awaited = awaited === undefined ? this.#replicasBehind(groups, positionOf) : stillBehind(awaited, positionOf);

        // The statuses are sampled, so a node that the trial has just removed may have counted as a member at first.
        awaited = awaited.filter(({ node, layout }) => this.options.isMember(node, layout.group));
        return awaited.length === 0 ? "done" : awaited;
      },
      record: ({ stalled, slow, waitedMs }) => {
        const overdue = awaited?.filter((replica) => stalled.includes(replica) || slow.includes(replica)) ?? [];
        for (const { name, position } of overdue) this.#reported.set(name, position);

        report(
          overdue.map((replica) => ({
            node: replica.node,
            group: replica.layout.group,
            position: replica.position,
            target: replica.target,
            group_position: replica.groupPosition,
            waited_ms: Math.floor(waitedMs),
            is_stuck: stalled.includes(replica),
          })),
        );
      },
    };
  }

  #replicasBehind(groups: readonly GroupLayout[], positionOf: PositionOf): readonly Awaited[] {
    return groups.flatMap((layout) => {
      const target = highestPosition(layout, positionOf);
      return layout.members.flatMap((node) => {
        const name = `${node} ${layout.group}`;
        const position = positionOf(node, layout.group) ?? target;
        const isReported = this.#reported.get(name) === position;
        return position < target && !isReported
          ? [{ name, node, layout, target, position, groupPosition: target }]
          : [];
      });
    });
  }

  /** Asks each node once, however many groups it is in. */
  async #askPositions(groups: readonly GroupLayout[]): Promise<PositionOf> {
    const nodes = [...new Set(groups.flatMap(({ members }) => members))];
    const statuses = await Promise.all(nodes.map((node) => this.options.askStatus(node)));
    return (node, group) =>
      statuses[nodes.indexOf(node)]?.groups.find((status) => status.group === group)?.decidedIndex;
  }
}

const highestPosition = ({ group, members }: GroupLayout, positionOf: PositionOf): number =>
  Math.max(0, ...members.map((node) => positionOf(node, group) ?? 0));

/** A target that no member has any longer, as after a deposed leader has cut back its log, need not be reached. */
function stillBehind(awaited: readonly Awaited[], positionOf: PositionOf): readonly Awaited[] {
  return awaited.flatMap((replica) => {
    const position = positionOf(replica.node, replica.layout.group);
    const groupPosition = highestPosition(replica.layout, positionOf);
    if (position === undefined || position >= Math.min(replica.target, groupPosition)) return [];

    // A replica that falls back and returns, as after a restart, has made no progress.
    return [{ ...replica, position: Math.max(position, replica.position), groupPosition }];
  });
}
