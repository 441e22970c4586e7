// Tests `minos bisect` on a generated history of 20 commits. One commit adds a bug that shows in a
// third of the runs, one adds another bug, and one does not build. The tests in campaign/repro/bisect/ try
// other orders. The last test uses a user's system on real processes.
import { execFileSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import type { Patch } from "../system/index.js";
import { mutants } from "../system/store/mutants/index.js";
import { makeHistory } from "./testing/made-history.js";
import { documentOf, lenientPlan, minos, temporaryFolder } from "./testing/minos.js";

interface Document {
  readonly found: { readonly hash: string } | null;
  readonly confidence: number;
  readonly tried: readonly { readonly state: string; readonly other: number }[];
}

function patchOf(id: string): Patch {
  const mutant = mutants.get(id);
  if (mutant === undefined) throw new Error(`there is no mutant ${id}`);
  return mutant.patch;
}

/** Followers answer reads. */
const bug = "M15";
/** Now and then a cas succeeds that should not. */
const otherBug: Patch = {
  file: "core/key-value-state-machine.ts",
  find: "if (observed !== operation.expected)",
  replace: "if (observed !== operation.expected && index % 3 !== 1)",
};

/** So short and small that the bug shows in a third of the runs. */
const small = ["--nodes", "3", "--replication", "3", "--nemesis", "none", "--time-limit", "1s", "--rate", "20"];

/** The positions of the commits. The commit after the broken one fixes it, so neither may be the culprit. */
const positions = { culprit: 13, other: 6, broken: 10 };
/** The run of this seed shows the bug. */
const violatingSeed = "4";

test("the commit that brought a bug which shows in a third of the runs is found, past another bug and a commit that does not build", async () => {
  const { culprit, other, broken } = positions;
  const cwd = temporaryFolder();
  const patches = { [culprit]: patchOf(bug), [other]: otherBug };
  const { hashes } = makeHistory({ folder: cwd, commits: 21, patches, broken: [broken] });
  const run = ["run", "--on", "simulation", "--mutant", bug, ...small, "--keys", "2", "--seed", violatingSeed];
  const recorded = await minos(run, { cwd });
  expect(recorded.code, recorded.out).toBe(1);
  const ended = await minos(["bisect", "store/latest", "--good", hashes[0] ?? "", "--seed", "500000", "--json"], {
    cwd,
  });
  const document = documentOf(ended) as unknown as Document;
  // The parent of the culprit has the other bug, which might be the same one with another symptom. So a doubt remains.
  expect([ended.code, document.found?.hash], ended.err).toEqual([2, hashes[culprit]]);
  expect(document).toHaveProperty("doubt", expect.any(String));
  expect(document.confidence).toBeGreaterThanOrEqual(0.99);
  expect(document.tried.some((commit) => commit.other > 0)).toBe(true);
}, 600_000);

test("a user's system is rebuilt at each commit and run on real processes", async () => {
  const cwd = temporaryFolder();
  const who = ["-c", "user.name=A. Tester", "-c", "user.email=tester@example.org", "-c", "commit.gpgsign=false"];
  const git = (...args: readonly string[]): string => execFileSync("git", [...who, ...args], { cwd, encoding: "utf8" });
  cpSync(resolve("examples/own-system/shelf"), join(cwd, "shelf"), { recursive: true });
  const source = readFileSync(resolve("examples/own-system/shelf.js"), "utf8");
  const fixed = source.replace('["local", "primary"]', '["primary", "local"]');
  expect(fixed).not.toBe(source);
  git("init", "--quiet");
  for (const [name, text] of Object.entries({ fixed, source })) {
    writeFileSync(join(cwd, "shelf.source.js"), text);
    git("add", "shelf", "shelf.source.js");
    git("commit", "--quiet", "--message", name);
  }
  // The loaded file is a build output and is not committed.
  const prepare = "cp shelf.source.js shelf.js";
  execFileSync("sh", ["-c", prepare], { cwd });
  const args = ["run", "--system", "./shelf.js", "--on", "local", "--nodes", "2", "--replication", "2"];
  const load = lenientPlan({ nemesis: "none", time_limit_ms: "2s", rate_per_s: 40, keys: 1, seed: 1 });
  const recorded = await minos([...args, ...load], { cwd });
  expect(recorded.code, recorded.out).toBe(1);
  const ended = await minos(
    ["bisect", "store/latest", "--good", "HEAD~1", "--prepare", prepare, "--allow-code", "--json"],
    { cwd },
  );
  expect([ended.code, documentOf(ended)], ended.err).toEqual([
    0,
    expect.objectContaining({ found: expect.objectContaining({ subject: "source" }) as unknown }),
  ]);
}, 600_000);
