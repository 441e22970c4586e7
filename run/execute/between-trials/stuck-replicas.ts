// Follows up the replicas that a comparison of digests has had to leave out, because they were at another position.
//
// Such a replica may only lag. But one that never moves again would be left out of every comparison, and the run would
// look healthy. So Minos asks for the digests again under load, until each replica has moved. A position may be any
// value, so this tells only whether it has changed. catch-up.ts does more for a system whose statuses have positions.
import { bootsPerRestart, canonical, replicaSubject } from "../../../checker/index.js";
import type { TimeNs } from "../../../history/index.js";
import { boundOf } from "../../prepare/plan.js";
import { awaitProgress, type Progress } from "../await-progress.js";
import { compareReplicas, setIdOf, type Replica } from "../replica-comparison.js";
import type { CheckContext } from "./check.js";

/** If no replica has moved after this time, the load does not reach them, and nothing can be said. */
const idleMs = 3_000;
const pausesMs = { first: 100, longest: 1_000 };

const shardOf = ({ group, shard = null }: Replica): string => canonical([group, shard]);
/** Equal as long as a replica stays at one position. */
export const standingOf = (replica: Replica): string => `${replica.node} ${setIdOf(replica)}`;

/** The replicas of each shard whose replicas are not all at one position. */
export const unevenShardsOf = (replicas: readonly Replica[]): readonly (readonly Replica[])[] =>
  [...Map.groupBy(replicas, shardOf).values()].filter((peers) => new Set(peers.map(setIdOf)).size > 1);

/** Records each replica that stays where it is in `before` for the whole bound. Returns whether there was one. */
export async function recordStuckReplicas(
  context: CheckContext,
  before: readonly Replica[],
  wellNs: TimeNs,
  signal: AbortSignal,
): Promise<boolean> {
  const { plan, runtime, recording, aftermath, bootMs, requestBurst } = context;
  const standings = new Set(unevenShardsOf(before).flat().map(standingOf));
  if (standings.size === 0) return false;

  const stands = (replica: Replica): boolean => standings.has(standingOf(replica));
  // A replica that stands still may also be ahead, while another one catches up with it.
  const isPassed = (replica: Replica, peers: readonly Replica[]): boolean =>
    peers.some((peer) => !stands(peer) && !(Number(peer.position) <= Number(replica.position)));
  const beganNs = recording.nowNs();

  const progress: Progress<{ readonly name: string; readonly node: string }> = {
    boundMs: Math.max(plan.recovery_bound_ms, bootsPerRestart * bootMs),
    pausesMs,
    async look() {
      requestBurst();
      const waitedMs = (recording.nowNs() - beganNs) / 1e6;
      const groups = aftermath.groupsThatMustCatchUp();
      const options = { groups, patienceMs: 0, extensionMs: 0, needsPositions: true };
      const shards = unevenShardsOf((await compareReplicas(context, options, signal))?.replicas ?? []);

      const stuck = shards.flatMap((peers) => peers.filter((replica) => stands(replica) && isPassed(replica, peers)));
      if (!shards.flat().some(stands) || (stuck.length === 0 && waitedMs >= idleMs)) return "done";
      return stuck.map((replica) => ({ name: standingOf(replica), node: replica.node }));
    },
    record({ stalled }) {
      for (const node of new Set(stalled.map((replica) => replica.node))) {
        const detail = { of: replicaSubject.name, node, well_ns: wellNs, began_ns: beganNs, ...boundOf(plan) };
        recording.record({ type: "runner", what: "stalled", detail });
      }
    },
  };
  return (await awaitProgress(progress, runtime, signal)) === "stalled";
}
