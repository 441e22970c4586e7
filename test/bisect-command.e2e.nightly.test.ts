// Tests `minos bisect` on a user's module, with bad input, and with Ctrl-C.
// bisect.e2e.nightly.test.ts covers long histories, intermittent bugs and real processes.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { readRepro } from "../campaign/index.js";
import type { Patch } from "../system/index.js";
import { mutants } from "../system/store/mutants/index.js";
import { makeHistory } from "./testing/made-history.js";
import { documentOf, minos, startMinos, temporaryFolder } from "./testing/minos.js";

function patchOf(id: string): Patch {
  const mutant = mutants.get(id);
  if (mutant === undefined) throw new Error(`there is no mutant ${id}`);
  return mutant.patch;
}

/** Followers answer reads. */
const bug = "M15";
const untilFind = ["--parallel", "1", "--budget", "5m", "--shrink-budget", "0s"];

test("a user's module is loaded from each commit; a good commit that also fails is reported", async () => {
  const cwd = temporaryFolder();
  const who = ["-c", "user.name=A. Tester", "-c", "user.email=tester@example.org", "-c", "commit.gpgsign=false"];
  const git = (...args: readonly string[]): unknown => execFileSync("git", [...who, ...args], { cwd });
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(resolve("."), join(cwd, "node_modules", "minos-suite"));
  copyFileSync("examples/primary-backup.mjs", join(cwd, "system.js"));
  git("init", "--quiet");
  git("add", "system.js");
  for (const name of ["one", "two"]) git("commit", "--quiet", "--allow-empty", "--message", name);
  const hunted = await minos(["hunt", "--system", "./system.js", "--seed", "1", ...untilFind, "--json"], {
    cwd,
  });
  const { file } = (documentOf(hunted) as { readonly replay: { readonly file: string } }).replay;
  const ended = await minos(["bisect", file, "--allow-code", "--good", "HEAD~1"], { cwd });
  expect([ended.code, ended.out], ended.err).toEqual([
    2,
    expect.stringMatching(
      /^UNDECIDED {2}the good commit [0-9a-f]{10} \(one\) is not good: it reproduces the failure too/,
    ),
  ]);
});

/** Files and folders that a bisect created, without their shared parent folder. */
function leftIn(scratch: string): readonly string[] {
  return readdirSync(scratch, { recursive: true, encoding: "utf8" }).filter((name) => name.includes("commit-"));
}

test("bad arguments are refused before any build; Ctrl-C prints the remaining commits and leaves no files", async () => {
  const cwd = temporaryFolder();
  const { hashes } = makeHistory({ folder: cwd, commits: 3, patches: { 1: patchOf(bug) }, broken: [] });
  const [first = "", , last = ""] = hashes;
  const hunted = await minos(["hunt", "--mutant", bug, "--seed", "7", ...untilFind, "--json"], { cwd });
  const replay = (documentOf(hunted) as { readonly replay: { readonly file: string } }).replay.file;
  const refused = async (...args: readonly string[]): Promise<unknown> => {
    const { code, err } = await minos(["bisect", ...args], { cwd });
    return [code, err];
  };
  const told = (pattern: RegExp): unknown => [254, expect.stringMatching(pattern)];
  expect(await refused(replay, "--good", "no-such")).toEqual(told(/--good no-such: .* has no such commit/));
  expect(await refused(replay, "--good", last, "--bad", first)).toEqual(told(/is not an ancestor of --bad/));
  expect(await refused(join(cwd, "none.json"), "--good", first)).toEqual(told(/none\.json cannot be read/));
  writeFileSync(join(cwd, "plan.json"), JSON.stringify(readRepro(replay).plan));
  expect(await refused(cwd, "--good", first)).toEqual(told(/has no verdict/));

  const scratch = temporaryFolder();
  const started = startMinos(["bisect", replay, "--good", first], {
    cwd,
    environment: { TMPDIR: scratch, XDG_CACHE_HOME: scratch },
  });
  await started.errMatches(/BAD .*Change 2/);
  started.child.kill("SIGINT");
  const ended = await started.ended;
  expect([ended.code, ended.out]).toEqual([2, expect.stringMatching(/^UNDECIDED {2}interrupted; 2 commits left/)]);
  expect(leftIn(scratch)).toEqual([]);
});
