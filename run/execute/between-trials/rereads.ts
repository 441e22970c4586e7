// Reads the keys that were written once (written-once.ts) after each sequence, and some of them again after a restart
// or a change of the leader.
//
// The first read of a key shows only that it is in some memory. Whether it is on a disk shows after a restart, and a
// sample would miss a single lost write. Reading all keys after each restart would soon take longer than the faults do.
// So each key is read again after the *next* event of each kind, which costs a few reads for each key in all:
//
//   after                           these keys are read again                      through
//   the start of a node             those written since its previous start         that node
//   the restart of a whole group    those written since the previous such restart  each server
//   any start, or a new leader      those that followed the latest disk errors     each server
//
// A key that a node answers only with errors may be lost too. So the next trial waits until each such read has succeeded.
import type { NodeName } from "../../../cluster/index.js";
import { lackedProcess } from "../../../history/index.js";
import type { Written } from "./written-once-checker.js";
import type { NodeChanges } from "./aftermath.js";
import { signalOfWait, type CheckContext, type Check } from "./check.js";
import { sweepAfterFault, sweepAfterGroupRestart, type UntilSwept } from "./written-once.js";

export function rereadCheck(context: CheckContext): Check | null {
  const { writtenOnce, aftermath, plan } = context;
  if (writtenOnce === undefined) return null;

  const rereads = new Rereads();
  let untilSwept: UntilSwept | undefined;
  return {
    name: "written-once",
    task: "read the keys that are written only once",
    // These keys have clients of their own, so they are read side by side with those of the workload.
    async afterSequence() {
      const changes = aftermath.takeChanges();
      const size = changes.wasGroupDown ? sweepAfterGroupRestart : sweepAfterFault;
      untilSwept = writtenOnce.beginSweep(size, rereads.after(changes, writtenOnce.keys));
    },
    whenServed: async (signal) => untilSwept?.(signal),
    async afterTrial(time) {
      const signal = signalOfWait(time, context);
      const failures = await writtenOnce.unreadableKeys(() => excusedServers(context), signal);

      const overdue = failures.filter(
        ({ tried_ms: triedMs, error }) => triedMs >= plan.recovery_bound_ms && !lackedProcess(error ?? ""),
      );
      const notServing = context.serving.servers.filter((server) => overdue.some(({ node }) => node === server));
      if (notServing.length > 0) return { notServing };
      return signal.aborted ? undefined : "done";
    },
  };
}

/** The servers that need not answer now. If only the leader serves, those are all but one that says that it leads. */
function excusedServers({ serving, aftermath, cluster, watch }: CheckContext): ReadonlySet<NodeName> {
  const leads = (node: NodeName): boolean =>
    watch.groups().every(({ group }) => watch.statusOf(node, group)?.leader === node);
  const required = aftermath
    .serversThatMustServe(serving.servers, cluster.nodes)
    .filter((server) => !serving.onlyLeaderServes || leads(server));
  return new Set(serving.servers.filter((server) => !required.includes(server)));
}

/**
 * The keys that follow a disk error are read again and again, because their loss may show only once the node with the
 * error leads. So only this many of the newest are kept, which are those of the last three or four errors.
 */
const maxKeysAfterErrors = 32;

export class Rereads {
  /** For each node, how many keys had been written when it was last read after a start. */
  readonly #countAtStart = new Map<string, number>();
  /** How many keys had been written when they were last read after the restart of a whole group. */
  #countAtGroupRestart = 0;

  /**
   * Returns the keys that each server must read after these changes. `keys` are all keys, in the order of their writes.
   */
  after(changes: NodeChanges, keys: readonly Written[]): (server: NodeName) => readonly Written[] {
    const { started, wasGroupDown, hasNewLeader } = changes;

    const firstByNode = new Map([...started].map((node) => [node, this.#countAtStart.get(node) ?? 0]));
    for (const node of started) this.#countAtStart.set(node, keys.length);

    const firstForAll = wasGroupDown ? this.#countAtGroupRestart : keys.length;
    if (wasGroupDown) this.#countAtGroupRestart = keys.length;

    const hasChanged = started.size > 0 || hasNewLeader;
    const afterErrors = hasChanged ? keys.filter(({ followsDiskError }) => followsDiskError) : [];
    return (server) => [
      ...afterErrors.slice(-maxKeysAfterErrors),
      ...keys.slice(Math.min(firstForAll, firstByNode.get(server) ?? Infinity)),
    ];
  }
}
