// Membership changes on a real cluster. The tiny system of `executor-cases.ts` has fixed members.
import { expect } from "vitest";
import { nodeNames, type Cluster, type ClusterOptions } from "../../../../cluster/index.js";
import type { ListedFault } from "../../../../nemesis/index.js";
import { systemNamed } from "../../../../plan/systems.js";
import { withStore } from "./disk-cases.js";
import "../../../../system/extension.js";

const timed = (at_ms: number) => ({ at_ms, for_ms: 100 });
const faults: readonly ListedFault[] = [
  { kind: "member-add", target: { by: "spare", group: 0 }, ...timed(0) },
  { kind: "member-remove", target: { by: "name", nodes: ["n2"] }, ...timed(200) },
  { kind: "member-replace", target: { by: "name", nodes: ["n1"] }, ...timed(400) },
];

/** Each kind is confirmed by two new epochs, and the replaced node then serves the old data. */
export async function showMemberChanges(create: (options: ClusterOptions) => Cluster): Promise<void> {
  const system = await systemNamed("store", { settings: "spares=1" });
  await withStore(
    create,
    system,
    async (store) => {
      const { records, healed } = await store.damage(faults);
      const seen = records.flatMap(({ stage, evidence }) =>
        stage.includes("requested") ? [] : `${stage} ${/"epoch":(\d+)/.exec(JSON.stringify(evidence))?.[1]}`,
      );
      const expected = [1, 3, 5].flatMap((epoch) => [`confirmed-on ${epoch}`, `confirmed-off ${epoch + 1}`]);
      expect(seen, JSON.stringify(records)).toEqual(expected);
      expect(healed).toEqual({ healed: true, problems: [], linksHealed: true, refused: [] });
      expect(await store.get("k3")).toBe(19);
    },
    nodeNames(4),
  );
}
