// Tests `minos bisect` on generated histories of 20 commits. One commit adds a bug that shows in a
// third of the runs, one adds another bug, and one does not build. Each case has its own order,
// recorded run and seeds. The last test uses a user's system on real processes.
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

/**
 * The positions of the commits. The commit after the broken one fixes it, so neither may be the culprit.
 * The run of `violatingSeed` shows the bug. If the culprit's parent has the other bug, that might be the same bug with
 * another symptom, so a doubt remains, and the exit code is 2.
 */
const orders = [
  { culprit: 13, other: 6, broken: 10, violatingSeed: "4", seed: "500000", code: 2 },
  { culprit: 1, other: 11, broken: 7, violatingSeed: "103", seed: "540000", code: 0 },
];

test.each(orders)(
  "the commit that brought a bug which shows in a third of the runs is found at place $culprit, past another bug and a commit that does not build",
  async ({ culprit, other, broken, violatingSeed, seed, code }) => {
    const cwd = temporaryFolder();
    const patches = { [culprit]: patchOf(bug), [other]: otherBug };
    const { hashes } = makeHistory({ folder: cwd, commits: 21, patches, broken: [broken] });
    const run = ["run", "--on", "simulation", "--mutant", bug, ...small, "--keys", "2", "--seed", violatingSeed];
    const recorded = await minos(run, { cwd });
    expect(recorded.code, recorded.out).toBe(1);
    const ended = await minos(["bisect", "store/latest", "--good", hashes[0] ?? "", "--seed", seed, "--json"], {
      cwd,
    });
    const document = documentOf(ended) as unknown as Document;
    expect([ended.code, document.found?.hash], ended.err).toEqual([code, hashes[culprit]]);
    if (code === 2) expect(document).toHaveProperty("doubt", expect.any(String));
    expect(document.confidence).toBeGreaterThanOrEqual(0.99);
    expect(document.tried.some((commit) => commit.other > 0)).toBe(true);
  },
  600_000,
);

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
