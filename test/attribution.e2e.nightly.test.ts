// Tests that `minos ci` labels a violation in every output format: pre-existing if the base commit
// has the bug, otherwise introduced. It fails in both cases.
import { execFileSync } from "node:child_process";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { mutants } from "../system/store/mutants/index.js";
import { documentOf, minos, temporaryFolder, type Ended } from "./testing/minos.js";

/**
 * A copy of the package in a repository of its own: `good` without the bug, then `bad` with it,
 * then a commit that leaves the store alone.
 */
function packageWithHistory(id: string): string {
  const root = temporaryFolder();
  for (const name of ["package.json", "dist", "system", "regressions"])
    cpSync(resolve(name), join(root, name), { recursive: true });
  symlinkSync(resolve("node_modules"), join(root, "node_modules"));
  const mutant = mutants.get(id);
  if (mutant === undefined) throw new Error(`there is no mutant ${id}`);
  const who = ["-c", "user.name=A. Tester", "-c", "user.email=tester@example.org", "-c", "commit.gpgsign=false"];
  const git = (...words: readonly string[]): unknown => execFileSync("git", [...who, ...words], { cwd: root });
  const commit = (name: string): void => {
    git("add", "system", "package.json");
    git("commit", "--quiet", "--message", name);
    git("tag", name);
  };
  git("init", "--quiet", "--initial-branch=change");
  commit("good");
  const { file, find, replace } = mutant.patch;
  const path = join(root, "system", "store", file);
  writeFileSync(
    path,
    readFileSync(path, "utf8").replace(find, () => replace),
  );
  commit("bad");
  writeFileSync(join(root, "package.json"), `${readFileSync(join(root, "package.json"), "utf8")}\n`);
  commit("later");
  return root;
}

test("a violation that the change brought is introduced, with the figures; one that its base has is pre-existing", async () => {
  const cwd = packageWithHistory("M15");
  const program = join(cwd, "dist", "cli", "main.js");
  const ci = (words: readonly string[], environment = {}): Promise<Ended> =>
    minos(["ci", "--only", "m15", ...words], { cwd, program, environment });
  // As on GitHub, where the base is a branch of the remote.
  execFileSync("git", ["update-ref", "refs/remotes/origin/main", "good"], { cwd });
  const summary = join(cwd, "summary.md");
  const onGitHub = { GITHUB_ACTIONS: "true", GITHUB_BASE_REF: "main", GITHUB_STEP_SUMMARY: summary };
  const introduced = await ci([], onGitHub);
  const sentence =
    /introduced: \d+ of \d+ seeds show it now, 0 of \d+ on [0-9a-f]{10}, .* \(p = .*, Fisher's exact test\)/;
  expect(introduced.code, introduced.err).toBe(1);
  expect(introduced.out.split("\n")[5]).toMatch(new RegExp(`^change {3}${sentence.source}$`));
  expect(introduced.err).toMatch(new RegExp(`^::error .*%0A${sentence.source}%0Aminos replay`, "m"));
  expect(readFileSync(summary, "utf8")).toMatch(sentence);

  const before = await ci(["--base", "bad", "--json"]);
  expect([before.code, documentOf(before)]).toEqual([
    1,
    expect.objectContaining({
      trials: [expect.objectContaining({ change: expect.objectContaining({ kind: "pre-existing" }) as unknown })],
    }),
  ]);
  const refused = await ci(["--base", "no-such"]);
  expect([refused.code, refused.err]).toEqual([254, expect.stringMatching(/--base no-such: .* has no such commit/)]);
}, 400_000);
