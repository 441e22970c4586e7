// Rolls a disk back to an earlier state. The files on the disk confirm it.
import * as v from "valibot";
import { partOf, sameContents, type DiskContents, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { strikeNodes } from "./planning.js";
import { watchAll, watchNodes, type Watcher } from "./watcher.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { endsWithRestart, watchRestarted, watchStopped } from "./processes.js";

/** Two states of a disk: the one that it was set back to, and the last one before. */
export interface RolledBack {
  readonly kept: DiskContents;
  readonly forgotten: DiskContents;
}

/** One call does all of it, copies included, and no call may take longer than ten seconds. */
const longestForgottenMs = 4_000;

export const rollBackFaults = [
  defineKind(
    "roll-back",
    {
      forgets_ms: v.pipe(
        whole(100, longestForgottenMs),
        v.description("How long the target keeps running after its disk was copied; then for_ms begins."),
      ),
    },
    {
      ...endsWithRestart,
      description:
        "Copies the target's disk, lets the target run for `forgets_ms`, kills it, and starts it again on the copy. It forgets what became durable meanwhile.",
      confirmedOn:
        "the old process has exited, and the files on the disk are those of the copy (by number, size and SHA-256), not those that the process left",
      needsOfSystem: "`survivesRollBack`",
      layer: "processes",
      needs: ["roll-back"],
      plan: strikeNodes((nodes, { forgets_ms }) => rollBack(nodes, forgets_ms)),
      beginsAfterMs: ({ forgets_ms }) => forgets_ms,
    },
  ),
] as const;

/** Kills the nodes and restores their disks from `forgetsMs` earlier. */
function rollBack(nodes: readonly NodeName[], forgetsMs: number): Action {
  const rolledBack = new Map<NodeName, RolledBack>();
  return {
    begin: (cluster, control) =>
      Promise.all(
        nodes.map(async (node) => {
          const kept = await control.whilePaused(node, () => partOf(cluster, "backups").keep(node));
          await control.wait(forgetsMs);
          await cluster.processes.kill(node);
          if (!(await control.until(node, "exited")))
            throw new Error(`${node} did not end, so its disk was not touched`);
          const forgotten = await partOf(cluster, "backups").observeFiles(node);
          await partOf(cluster, "backups").rollBack(node);
          rolledBack.set(node, { kept, forgotten });
        }),
      ),
    // An interrupted roll-back may have left its node running.
    end: (_, control) => Promise.all(nodes.map((node) => control.startIfDown(node))),
    startsNodes: true,
    harmsDisks: true,
    watchOn: ({ last }) => watchRolledBack(watchStopped(nodes, last, true), nodes, rolledBack),
    watchOff: ({ last }) => watchRestarted(nodes, last),
  };
}

const shown = (contents: DiskContents | undefined) => (contents === undefined ? null : { ...contents });

/**
 * Confirms that the process ended and the disk holds the copy, not what the process left. If both
 * are equal, nothing was forgotten, and the fault is not confirmed.
 */
export function watchRolledBack(
  stopped: Watcher,
  nodes: readonly NodeName[],
  rolledBack: ReadonlyMap<NodeName, RolledBack>,
): Watcher {
  const disks = watchNodes(nodes, { files: nodes }, (node, sample) => {
    const [is, states] = [sample.files?.get(node), rolledBack.get(node)];
    const confirmed =
      is !== undefined && states !== undefined && sameContents(is, states.kept) && !sameContents(is, states.forgotten);
    return { confirmed, evidence: { is: shown(is), kept: shown(states?.kept), forgotten: shown(states?.forgotten) } };
  });
  return watchAll({ processes: stopped, disks });
}
