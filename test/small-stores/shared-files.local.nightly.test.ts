// Shows that a run leaves the user's files as they are, when a node has linked them into its data. The node is Jar
// (../jar/README.md) behind a shell script, which makes the links before each start.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { jarModule, jarProgram } from "../jar/jar.js";
import { anyLag, documentOf, lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

const seed = Array.from({ length: 3_000 }, (_, index) => `${index + 1}\n`).join("");

const damagePlan = `
time_limit_ms: 5000
faults:
  - { kind: damage-file, how: zero, file: "*.dat", target: { by: name, nodes: [n1] }, at_ms: 1500, for_ms: 1000, glitch: true }
`;

/** Runs three nodes, each of which first runs `prepare`. There, $1 is its data directory, and $project has seed.dat. */
async function runJarAfter(prepare: string, options: readonly string[]) {
  const cwd = temporaryFolder();
  const script = `#!/bin/sh -e\nproject='${cwd}'\n${prepare}\nexec '${jarProgram("plain")}' "$@"\n`;
  writeFileSync(join(cwd, "links"), script, { mode: 0o755 });
  writeFileSync(join(cwd, "seed.dat"), seed);
  writeFileSync(join(cwd, "damage.yaml"), damagePlan);

  const args = ["run", "--json", ...jarModule, "--set", "variant=links", "--nodes", "3", "--seed", "1", ...options];
  const { valid, directory } = documentOf(await minos(args, { cwd, environment: { JARS: cwd } }));

  const faultLines = readFileSync(join(String(directory), "faults.jsonl"), "utf8")
    .split("\n")
    .filter(Boolean);
  const faults = faultLines.map((line) => JSON.parse(line) as { readonly stage: string });
  return { cwd, valid, faults, seedAfter: readFileSync(join(cwd, "seed.dat"), "utf8") };
}

const linkSeed = '[ -e "$1/seed.dat" ] || ln "$project/seed.dat" "$1/seed.dat"';

test("a file of the project that a node has linked into its data keeps its bytes, and the fault is not confirmed", async () => {
  const { valid, faults, seedAfter } = await runJarAfter(linkSeed, ["--plan", "damage.yaml"]);

  expect(seedAfter).toBe(seed);
  expect(faults.map(({ stage }) => stage)).not.toContain("confirmed-on");
  expect(faults.find(({ stage }) => stage === "unconfirmed")).toMatchObject({
    evidence: { call_error: expect.stringContaining("found no file of n1 to damage") },
  });
  expect(valid).toBe("unknown");
});

test("damage passes over the user's file, and hits one whose hard links all lie in the node's data", async () => {
  const checkpoint = '[ -e "$1/table.dat" ] || { seq 3000 >"$1/table.dat"; ln "$1/table.dat" "$1/checkpoint"; }';
  const { faults, seedAfter } = await runJarAfter(`${linkSeed}\n${checkpoint}`, ["--plan", "damage.yaml"]);

  expect(seedAfter).toBe(seed);
  expect(faults.find(({ stage }) => stage === "confirmed-on")).toMatchObject({
    evidence: { nodes: { n1: { damage: { path: "table.dat" } } } },
  });
});

test("a valid run does not empty the user's folder to which a node has moved its data", async () => {
  const moveData =
    'kept="$project/$(basename "$(dirname "$1")")"; mv "$1" "$kept"; ln -s "$kept" "$1"; echo mine >"$1/notes"';
  const calm = ["--nemesis", "none", "--time-limit", "3s", ...lenientPlan({ requirements: anyLag })];
  const { cwd, valid } = await runJarAfter(moveData, calm);

  expect(valid).toBe(true);
  expect(readFileSync(join(cwd, "n1", "notes"), "utf8")).toBe("mine\n");
});
