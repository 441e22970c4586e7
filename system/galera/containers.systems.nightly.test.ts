// Each container reaches the others at addresses of its own, and Galera passes addresses on.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { describeAtNight } from "../../docker/testing/require-docker.js";
import { documentOf, minos, lenientPlan, temporaryFolder } from "../../test/testing/minos.js";
import { expectValid } from "../../test/testing/verdicts.js";

await describeAtNight("galera in containers", () => {
  test("a node that is cut off leaves the cluster, and catches up afterwards", async () => {
    const links = ["n1>n3", "n2>n3", "n3>n1", "n3>n2"];
    const plan = lenientPlan({
      settings: "innodb_snapshot_isolation=on",
      time_limit_ms: "15s",
      rate_per_s: 50,
      faults: [{ kind: "partition", shape: "custom", mode: "drop", links, at_ms: 1_000, for_ms: 12_000 }],
    });
    const args = ["run", "--system", "galera", "--on", "docker", ...plan, "--json"];
    const ended = await minos(args, { cwd: temporaryFolder() });
    expectValid(ended, 1);
    const log = readFileSync(join(String(documentOf(ended)["directory"]), "nodes/n3/log.txt"), "utf8");
    expect(log).toMatch(/Shifting SYNCED -> OPEN[^]*Shifting JOINED -> SYNCED/);
  });
});
