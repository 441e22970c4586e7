// Tests bisect on a real repository. It follows first parents and builds each commit in another
// folder. The working copy and its index do not change, and no files are left behind.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { removeDeadFolders } from "../../../cluster/index.js";
import { Repository } from "./repository.js";
import { withSystemAt, type SystemAtCommit } from "./system-at-commit.js";
import { placeOfProcess } from "../../../common/index.js";

const who = ["-c", "user.name=A. Tester", "-c", "user.email=tester@example.org", "-c", "commit.gpgsign=false"];

function repository(): { readonly root: string; readonly git: (...args: readonly string[]) => string } {
  const root = mkdtempSync(join(tmpdir(), "minos-repository-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const git = (...args: readonly string[]): string =>
    execFileSync("git", [...who, ...args], { cwd: root, encoding: "utf8" });
  git("init", "--quiet", "--initial-branch=main");
  return { root, git };
}

test("a merge counts as one commit, and a good commit that is not an ancestor is refused", async () => {
  const { root, git } = repository();
  const commit = (name: string): string => git("commit", "--quiet", "--allow-empty", "--message", name);
  commit("begin");
  git("checkout", "--quiet", "-b", "side");
  commit("side 1");
  commit("side 2");
  git("checkout", "--quiet", "main");
  commit("main 1");
  git("merge", "--quiet", "--no-ff", "--message", "merge", "side");
  commit("end");
  const made = await Repository.at(root);
  const line = async (good: string, bad: string): Promise<readonly string[]> =>
    (await made.commitsBetween(await made.commit(good, "--good"), await made.commit(bad, "--bad"))).map(
      ({ subject }) => subject,
    );
  expect(await line("HEAD~3", "HEAD")).toEqual(["begin", "main 1", "merge", "end"]);
  // Commits of the side branch are not suspects, and the line begins at the commit before the
  // merge.
  expect(await line("side", "HEAD")).toEqual(["begin", "main 1", "merge", "end"]);
  await expect(line("side", "HEAD~2")).rejects.toThrow(/is not an ancestor/);
});

test("a module is rebuilt from its commit with the working copy's packages, and nothing else changes", async () => {
  const { root, git } = repository();
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  };
  write(".gitignore", "node_modules\nbuilt.js\n");
  write("src/system.txt", "old");
  git("add", "--all");
  git("commit", "--quiet", "--message", "old");
  write("src/system.txt", "new");
  git("commit", "--quiet", "--all", "--message", "new");
  write("node_modules/dependency/index.js", "");
  write("src/system.txt", "not committed");
  write("staged.txt", "staged");
  git("add", "staged.txt");
  const before = git("status", "--porcelain");
  const made = await Repository.at(root);
  const commit = await made.commit("HEAD~1", "--good");
  const system = join(root, "built.js");
  const { signal } = new AbortController();
  const build = <T>(prepare: string, use: (at: SystemAtCommit) => T): Promise<T> =>
    withSystemAt({ repository: made, commit, plan: {}, system, prepare, signal }, async (at) => use(at));
  const path = await build("ls node_modules/dependency && cp src/system.txt built.js", (at) => {
    if (!("system" in at)) throw new Error(JSON.stringify(at));
    expect(readFileSync(at.system, "utf8")).toBe("old");
    return at.system;
  });
  expect(existsSync(dirname(path))).toBe(false);
  expect(git("status", "--porcelain")).toBe(before);
  const failed = await build("echo its last line; exit 3", (at) => at);
  expect(failed).toEqual({
    reason: expect.stringMatching(/ended with 3\nits last line/) as unknown,
  });
  expect(await build("true", (at) => at)).toEqual({ reason: "this commit has no built.js" });
});

test("a compose file and its client are those of the commit, in the folder where the user works", async () => {
  const { root, git } = repository();
  mkdirSync(join(root, "app"));
  for (const text of ["old", "new"]) {
    for (const name of ["compose.yml", "client.py"]) writeFileSync(join(root, "app", name), text);
    git("add", "--all");
    git("commit", "--quiet", "--message", text);
  }
  const made = await Repository.at(join(root, "app"));
  const { signal } = new AbortController();
  const input = {
    repository: made,
    commit: await made.commit("HEAD~1", "--good"),
    system: "compose",
    prepare: null,
    signal,
  };
  const textsOf = (compose: string) =>
    withSystemAt({ ...input, plan: { compose, client: "python3 client.py" } }, async (at) =>
      "cwd" in at ? [at.paths.compose ?? "", join(at.cwd, "client.py")].map((path) => readFileSync(path, "utf8")) : at,
    );
  expect(await textsOf("compose.yml")).toEqual(["old", "old"]);
  expect(await textsOf(join(made.root, "app", "compose.yml"))).toEqual(["old", "old"]);
  expect(await textsOf("other.yml")).toEqual({ reason: "this commit has no app/other.yml" });
  const release = { ...input, system: "etcd", plan: { system_version: "3.4.23" } };
  await expect(withSystemAt(release, async (at) => at)).rejects.toThrow("all commits would test the same program");
});

test("a commit finds no package in the temporary folder, and cleaning finds the commits of dead processes", async () => {
  const { root, git } = repository();
  git("commit", "--quiet", "--allow-empty", "--message", "empty");
  mkdirSync(join(root, "shared", "node_modules"), { recursive: true });
  writeFileSync(join(root, "shared", "node_modules", "of-a-stranger.js"), "");
  vi.stubEnv("TMPDIR", join(root, "shared")).stubEnv("XDG_CACHE_HOME", join(root, "cache"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const made = await Repository.at(root);
  const commit = await made.commit("HEAD", "--good");
  const system = join(root, "built.js");
  // No process has the number of this folder, which is beside that of our process.
  const deadFolder = `99999999.${placeOfProcess()}.0`;
  const prepare = `mkdir ../../../${deadFolder}; "${process.execPath}" -e 'require("of-a-stranger")'`;
  const { signal } = new AbortController();
  const at = await withSystemAt({ repository: made, commit, plan: {}, system, prepare, signal }, async (one) => one);
  expect(JSON.stringify(at)).toContain("Cannot find module 'of-a-stranger'");
  expect(removeDeadFolders().removed).toEqual([expect.stringContaining(deadFolder)]);
});
