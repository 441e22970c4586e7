// Tests disk damage on real processes. A damaged or wiped node stays out, and the others serve. A
// node that does not check its log rejoins, and is then judged like any other member.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { createLocalCluster } from "../../local/index.js";
import { systemNamed } from "../../plan/systems.js";
import { flipOn, showDiskDamage, showTruncation, withStore } from "./testing/disk-cases.js";
import { withBug } from "../../system/index.js";

const n5 = nodeNames(5)[4] ?? expect.fail("no node");

test("a flipped bit and a wiped disk are each refused permanently, and the others serve", async () => {
  await showDiskDamage(createLocalCluster, await systemNamed("store"));
});

test("a truncated log is refused, and the others serve", async () => {
  await showTruncation(createLocalCluster, await systemNamed("store"));
});

test("a store that mistakes damage for a torn tail is not reported as refused", async () => {
  const folder = mkdtempSync(join(tmpdir(), "minos-careless-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const patch = join(folder, "careless.json");
  const find = "    if (later !== null)\n";
  const replace = "    if (later !== null && later < 0)\n";
  writeFileSync(patch, JSON.stringify({ file: "runtime/wal-format.ts", find, replace }));
  await withStore(createLocalCluster, await systemNamed("store", { settings: withBug("", patch) }), async (store) => {
    const { records, healed } = await store.damage([flipOn(n5)]);
    expect(records.at(-1)?.stage).toBe("confirmed-off");
    expect(healed.refused).toEqual([]);
    expect(await store.isReady(n5)).toBe(true);
  });
});
