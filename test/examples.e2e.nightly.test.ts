// Each folder of examples/ runs in an empty project with the packed Minos.
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { lenientPlan } from "./testing/minos.js";
import { usePackedProject } from "./testing/packed-project.js";

const inProject = usePackedProject();

const shelf = "--nodes 3 --replication 3 --keys 1 --nemesis none --operation-timeout 5s $LENIENT";
const init = "npx --no-install minos init --compose examples/compose/consul/compose.yaml --language";
const hunt = "npx --no-install minos hunt --seed 1 --parallel 1 --budget 4m --shrink-budget 1s";
const ask = `echo '{"id":0,"f":"describe"}' |`;

const commands: readonly (readonly [folder: string, command: string, code: number, printed: RegExp])[] = [
  [".", "npx --no-install minos campaign examples/nightly.yaml --dry-run", 0, /cas-contention/],
  [".", `${hunt} --system ./examples/primary-backup.mjs`, 1, /stale read/],
  ["client-scaffold", `${init} python py && ${ask} python3 py/minos_client.py`, 0, /"functions"/],
  ["client-scaffold", `${init} go go && ${ask} go -C go/minos-client run .`, 0, /"functions"/],
  ["client-scaffold", `${init} javascript js && ${ask} node js/minos-client.mjs`, 0, /"functions"/],
  ["histories", "npx --no-install minos check examples/histories/write-skew.edn", 1, /write skew/],
  ["library", "node examples/library/seats.mjs", 0, /^Valid.*\n.*\nViolation.*sold twice/],
  [
    "library",
    "node examples/library/own-fault.mjs",
    0,
    /^Valid.* under (?:1 fault|\d+ faults) .*\n.*\nValid.* under (?:1 fault|\d+ faults) /,
  ],
  [
    "maelstrom",
    "npx --no-install minos maelstrom -w echo --program examples/maelstrom/node.js --time-limit 3",
    0,
    /✓ valid/,
  ],
  [
    "maelstrom",
    "npx --no-install minos maelstrom -w unique-ids --program examples/maelstrom/mistakes/unique-ids.mjs",
    1,
    /duplicate id/,
  ],
  [
    "maelstrom",
    `node examples/maelstrom/raft/mutate.cjs local-reads raft.cjs && ${hunt} --program raft.cjs`,
    1,
    /stale read/,
  ],
  [
    "own-system",
    `npx --no-install minos run --system ./examples/own-system/shelf.js --time-limit 2m ${shelf}`,
    1,
    /VIOLATION/,
  ],
  [
    "own-system",
    `npx --no-install minos run --system ./examples/own-system/shelf-fixed.js --time-limit 3s ${shelf}`,
    0,
    /✓ valid/,
  ],
  [
    "scaffold",
    "npx --no-install minos init mine && cd mine && npx --no-install minos run --seed 1 --time-limit 10s",
    0,
    /✓ valid/,
  ],
];

/** The examples that need more than Minos. Each has a test file of its own in test/ or kubernetes/. */
const elsewhere = ["vitest", "compose", "workflows", "elections", "kubernetes"];

test("each folder of the examples has a test", () => {
  const folders = readdirSync(inProject("examples"), { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const tested = new Set([...commands.map(([folder]) => folder), ...elsewhere]);
  expect(new Set([".", ...folders.map(({ name }) => name)])).toEqual(tested);
});

test.each(commands)("%s: `%s` ends with %i, and without a warning", (_folder, command, code, printed) => {
  const env = { ...process.env, NO_COLOR: "1", LENIENT: lenientPlan({ seed: 1 }).join(" ") };
  const { status, stdout, stderr } = spawnSync("sh", ["-c", command], { cwd: inProject(), env, encoding: "utf8" });
  expect([status, stdout], stdout + stderr).toEqual([code, expect.stringMatching(printed)]);
  expect(stderr).not.toMatch(/\(node:\d+\)/);
});
