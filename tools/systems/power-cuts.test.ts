import { expect, test } from "vitest";
import { catalogue } from "../../system/index.js";
import { equippedBackends } from "../fault-table.js";
import { describedWithDefaults, limitsOf } from "./faults.js";
import { drawCuts } from "./power-cuts.js";

test.for(["galera", "postgresql"])("each cut of %s names one node, and kills no other", async (name) => {
  const entry = (await catalogue()).find((one) => one.name === name) ?? expect.fail("no such system");
  const { capabilities } = await limitsOf(entry, equippedBackends.local);
  const cuts = drawCuts(await describedWithDefaults(entry), capabilities, { cuts: 5 });
  expect(cuts).toHaveLength(10);
  for (const cut of cuts) {
    expect(cut).toMatchObject({ target: { by: "name", nodes: [expect.any(String)] } });
    expect(cut).not.toHaveProperty("behind_ms");
  }
});
