// Records what each node did with its disks around the power cuts of a real run: when it last wrote before a cut, and
// whether it read the written data afterwards. run/judge/not-tested/power-cuts.ts decides from this what a cut has
// tested.
import type { Observer, RunContext } from "../observer.js";
import { faultsOf } from "../../../nemesis/index.js";

export function collectPowerCuts({ test, cluster, runtime, recording }: RunContext): Observer | null {
  const isVirtual = runtime.inside !== undefined;
  if (isVirtual || faultsOf(test.plan.nemesis).length === 0) return null;

  return {
    async afterFinalReads() {
      for (const node of cluster.nodes) {
        // An error is ignored. The judge then lacks the evidence for this node, and does not count its cuts as tests.
        const cuts = (await cluster.power?.cuts?.(node).catch(() => undefined)) ?? [];
        if (cuts.length > 0) recording.record({ type: "runner", what: "power-cuts", detail: { node, cuts } });
      }
    },
  };
}
