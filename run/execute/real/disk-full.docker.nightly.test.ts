// Tests a full disk on containers. The node exits with a reason while the others serve. This does
// not count as a crash. After the heal the node returns with every acknowledged write.
import { expect, test } from "vitest";
import { nodeNames, type ClusterOptions } from "../../../cluster/index.js";
import { createDockerCluster } from "../../../docker/index.js";
import { describeWithDocker } from "../../../docker/testing/require-docker.js";
import { systemNamed } from "../../../plan/systems.js";
import { withStore } from "./testing/disk-cases.js";

const three = nodeNames(3);
const n3 = three[2] ?? expect.fail("no node");
const limited = (options: ClusterOptions) => createDockerCluster({ ...options, prepare: ["disk-full"] });
/**
 * The log grows by at least 1 MiB at a time. The store must fill that before it needs more space.
 */
const value = (index: number): string => `${index} ${"x".repeat(30_000)}`;
const values = 60;

await describeWithDocker("full disks in containers", () => {
  test("a node with a full disk exits without acknowledging, the others serve, and it returns after the heal", async () => {
    const whileFull = async (store: Parameters<Parameters<typeof withStore>[2]>[0]): Promise<void> => {
      for (let index = 0; index < values; index += 1) await store.put(`k${index % 4}`, value(index));
      await expect.poll(() => store.isReady(n3), { timeout: 20_000 }).toBe(false);
    };
    await withStore(
      limited,
      await systemNamed("store"),
      async (store) => {
        const { records, healed } = await store.damage(
          [{ kind: "disk-full", target: { by: "name", nodes: [n3] }, at_ms: 0, for_ms: 300 }],
          // The heal waits for `whileOn`, and `stopMs` gives its call the time for that.
          { whileOn: () => whileFull(store), limits: { stopMs: 50_000 } },
        );
        expect(
          records.map(({ stage }) => stage),
          JSON.stringify(records),
        ).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
        expect(records[1]?.evidence).toMatchObject({ nodes: { n3: { extra: { free_bytes: 0 } } } });
        expect(healed).toMatchObject({ healed: true, refused: [] });
        expect(await store.log(n3)).toContain("ENOSPC");
        expect(store.events.filter((event) => event.type === "panic")).toEqual([]);
        expect(store.events.filter((event) => event.type === "exited" && !event.expected)).toEqual([]);
        expect(await store.isReady(n3)).toBe(true);
        expect(await store.get("k0")).toBe(value(values - 4));
      },
      three,
    );
  });

  test("a size-limited disk is not wiped, because its volume would be reused", async () => {
    await withStore(
      limited,
      await systemNamed("store"),
      async (store) => {
        const { records } = await store.damage([
          { kind: "wipe-disk", target: { by: "name", nodes: [n3] }, at_ms: 0, for_ms: 300 },
        ]);
        expect(records[1]).toMatchObject({ stage: "unconfirmed" });
      },
      three,
    );
  });
});
