// Records which links between real nodes carried bytes during the load, by reading their counters before and after it.
// A partition of a link that the system never uses has tested nothing (run/judge/not-tested/idle-targets.ts).
import { linkName } from "../../../cluster/index.js";
import type { Observer, RunContext } from "../observer.js";
import { faultsOf } from "../../../nemesis/index.js";

export function collectUsedLinks({ test, cluster, runtime, recording }: RunContext): Observer | null {
  const isVirtual = runtime.inside !== undefined;
  if (isVirtual || faultsOf(test.plan.nemesis).length === 0) return null;

  /** Resolves to undefined if there is nothing to count, or if the counters cannot be read. */
  const readCounters = async () => {
    // If the nodes' messages pass through Minos, as those of Maelstrom programs do, they are counted there already.
    if (cluster.messages !== undefined || cluster.nodes.length < 2) return undefined;
    return cluster.links?.observe().catch(() => undefined);
  };

  let firstReading: ReturnType<typeof readCounters> | undefined;
  return {
    // The load does not wait for this reading.
    beforeLoad() {
      firstReading = readCounters();
    },

    async afterFinalReads() {
      const [before, after] = await Promise.all([firstReading, readCounters()]);
      if (before === undefined || after === undefined) return;

      const bytesBefore = new Map(before.map(({ link, offeredBytes }) => [linkName(link), offeredBytes]));
      const used = after.filter(({ link, offeredBytes }) => offeredBytes !== bytesBefore.get(linkName(link)));
      const links = used.map(({ link }) => linkName(link));
      recording.record({ type: "runner", what: "used-links", detail: { links } });
    },
  };
}
