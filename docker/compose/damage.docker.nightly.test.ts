// Damages the volumes of the store's services. The compose file names no data files.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { systemNamed } from "../../plan/systems.js";
import { withStore } from "../../run/execute/real/testing/disk-cases.js";
import { ComposeCluster } from "./cluster.js";
import { readProject } from "./file/project.js";
import { describeWithCompose, writeProject } from "./testing/tiny-project.js";

await describeWithCompose("damage to the files of a service", () => {
  test("a learnt crash point names the file; the node refuses it, and serves again after `undo`", async () => {
    const directory = mkdtempSync(join(tmpdir(), "minos-damage-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const system = await systemNamed("store");
    const nodes = nodeNames(3);
    const project = await readProject(await writeProject(directory, system, nodes));
    const timed = { target: { by: "name", nodes: ["n3"] }, at_ms: 0, for_ms: 100 } as const;
    await withStore(
      (options) => new ComposeCluster({ ...options, project, prepare: ["crash-points"] }),
      system,
      async (store) => {
        // The start after the kill shows the points.
        const { records, healed } = await store.damage([
          { kind: "kill", ...timed },
          { kind: "damage-file", ...timed, at_ms: 3_000, how: "truncate", point: "sync *.wal", undo: true },
        ]);
        expect(records.slice(-3)).toMatchObject([
          { stage: "confirmed-on", spec: { file: "wal/#.wal" } },
          { stage: "heal-requested" },
          { stage: "confirmed-off", evidence: { nodes: { n3: { refused_damage: true } } } },
        ]);
        expect(healed).toMatchObject({ healed: true, refused: [] });
        expect(store.events.filter((event) => event.type === "exited" && !event.expected)).toEqual([]);
      },
      nodes,
    );
  });
});
