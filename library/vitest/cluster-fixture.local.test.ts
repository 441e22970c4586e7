// A script on a real node can inject the faults that need a preparation, and does not have to announce them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { clusterTest } from "./index.js";

const plan = { system: join(import.meta.dirname, "../../examples/own-system/shelf-fixed.js"), on: "local", nodes: 3 };
const results = mkdtempSync(join(tmpdir(), "minos-scripted-"));
afterAll(() => rmSync(results, { recursive: true, force: true }));
const test = clusterTest({ plan, results });

describeWithPowerCuts("the control of a scripted test", () => {
  test("cuts the power, moves a clock, holds calls and threads, and delays messages", async ({ cluster }) => {
    const { power, clocks, interceptors, threads, links } = cluster.control;

    await expect(power.cut("n9")).rejects.toThrow("the cluster has no node n9");
    expect(await power.cut("n2")).toMatchObject({ marker: "lost" });
    await cluster.start("n2");

    await clocks.set("n3", { how: "jump", offsetMs: 3_600_000 });
    await expect.poll(async () => (await clocks.observe("n3")).wallAheadMs).toBeGreaterThan(3_000_000);
    // Each of these calls rejects if the cluster was not prepared for it.
    await interceptors.arm("n1", { point: "log never", skip: 0, act: "hold" });
    const order = { holdMs: 1, onHold: () => undefined };
    await threads.hold("n1", order);
    await threads.release("n1", order);
    await links.holdNext?.([{ from: "n1", to: "n2" }], null);

    await cluster.control.healEverything();
    const client = cluster.client("n1");
    await expect.poll(() => client.invoke("get", "x")).toMatchObject({ outcome: "ok", output: null });
  });
});
