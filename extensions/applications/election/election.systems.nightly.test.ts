// The election of docs/applications.md#elections-and-locks against a real etcd.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { entryNamed } from "../../../system/source.js";
import { describeInstalled } from "../../../system/testing/installed.js";
import { anyLag, documentOf, lenientPlan, minos, temporaryFolder } from "../../../test/testing/minos.js";

async function run(...flags: readonly string[]) {
  const client = `python3 ${resolve("examples/etcd-election.py")}`;
  const args = ["run", "--system", "etcd", "--client", client, "--nodes", "1", "--seed", "1", "--json", ...flags];
  return documentOf(await minos(args, { cwd: temporaryFolder() }));
}

await describeInstalled(await entryNamed("etcd"), "an election on etcd", () => {
  test("is valid under the faults of its candidates", { timeout: 180_000 }, async () => {
    expect(await run("--time-limit", "30s", ...lenientPlan({ requirements: anyLag }))).toMatchObject({ valid: true });
  });

  test("is valid if its leaders are paused for longer than their lease", { timeout: 180_000 }, async () => {
    const pause = { kind: "client-pause", target: { by: "all" }, for_ms: 3_500 };
    const faults = [2_000, 10_000, 18_000].map((atMs) => ({ ...pause, at_ms: atMs }));

    expect(await run(...lenientPlan({ time_limit_ms: 23_000, faults }))).toMatchObject({ valid: true });
  });

  test("is unknown without a fault, because the lead never passes on", { timeout: 180_000 }, async () => {
    const ran = await run("--time-limit", "3s", "--nemesis", "none", ...lenientPlan({ requirements: anyLag }));

    expect(ran).toMatchObject({ valid: "unknown", unknown: [{ cause: "no-handover" }] });
  });

  test("has two leaders if the canary lets an old one linger", { timeout: 180_000 }, async () => {
    const ran = await run("--canary", "lingering-leader");

    expect(ran).toMatchObject({ valid: false, canary: { caught: true, caught_by: "election" } });
  });
});
