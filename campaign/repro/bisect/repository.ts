// Reads a git repository and exports the files of a commit. It never changes the repository.
import { execFile } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { messageOf, UsageError } from "../../../common/index.js";
import { ClusterError } from "../../../cluster/index.js";

export interface Commit {
  readonly hash: string;
  readonly author: string;
  /** ISO 8601. */
  readonly date: string;
  readonly subject: string;
}

/** Makes git print a commit as one line: hash, author, date and subject, separated by NUL. */
const commitFormat = "--format=%H%x00%an%x00%aI%x00%s";
const maxCommits = 100_000;
/** The time limit of one git command. It is enough to export a large tree to a slow disk. */
const gitTimeoutMs = 120_000;

export class Repository {
  private constructor(
    /** The top of the working copy. */
    readonly root: string,
    /** The folder that the user named: `root`, or a folder below it. Relative paths of the system start here. */
    readonly folder: string,
    private readonly signal: AbortSignal | undefined,
  ) {}

  /** Opens the repository that contains `folder`. Throws UsageError if there is none. */
  static async at(folder: string, signal?: AbortSignal): Promise<Repository> {
    const absolute = resolve(folder);
    try {
      const root = await git(absolute, ["rev-parse", "--show-toplevel"], signal);
      return new Repository(root.trim(), absolute, signal);
    } catch (error) {
      throw new UsageError(
        `${absolute} is not in a git repository: ${messageOf(error)}`,
        "name a folder of your repository with --repository",
      );
    }
  }

  /** Resolves a hash, a branch or a tag. Returns null if there is no such commit. */
  async find(name: string): Promise<Commit | null> {
    return this.#commitBy(["rev-parse", "--verify", "--quiet", "--end-of-options", `${name}^{commit}`]);
  }

  /** Runs a git command that prints a hash, and returns that commit. Returns null if the command fails. */
  async #commitBy(args: readonly string[]): Promise<Commit | null> {
    try {
      const hash = await this.#git(args);
      const [commit] = parseCommits(await this.#git(["show", "--no-patch", commitFormat, hash.trim()]));
      return commit ?? null;
    } catch (error) {
      this.signal?.throwIfAborted();
      if (error instanceof GitFailed) return null;
      throw error;
    }
  }

  /** Like `find`, but throws a UsageError that names `option`, such as `--good`, if there is no such commit. */
  async commit(name: string, option: string): Promise<Commit> {
    const commit = await this.find(name);
    if (commit !== null) return commit;
    throw new UsageError(
      `${option} ${name}: ${this.root} has no such commit`,
      "check the name; if the clone is shallow, fetch its older commits with: git fetch --unshallow",
    );
  }

  /**
   * The commits to bisect, oldest first. They follow the first parents of `bad`, so a merged branch counts as one
   * commit. The list begins with `good`. If `good` is on a merged branch, and so is not among those first parents, the
   * list begins with the newest of them that is an ancestor of `good`.
   */
  async commitsBetween(good: Commit, bad: Commit): Promise<readonly Commit[]> {
    if (good.hash === bad.hash)
      throw new UsageError(
        "--good and --bad are the same commit",
        "give --good an older commit that does not have the failure",
      );

    const base = await this.#commitBy(["merge-base", good.hash, bad.hash]);
    if (base?.hash !== good.hash)
      throw new UsageError(
        `--good ${shortHash(good)} is not an ancestor of --bad ${shortHash(bad)}`,
        base === null
          ? "they share no commit"
          : `they parted at ${shortHash(base)}: if that commit is good, pass it as --good`,
      );

    const args = ["log", "--first-parent", "--reverse", `--max-count=${maxCommits + 1}`, commitFormat];
    const since = parseCommits(await this.#git([...args, `${good.hash}..${bad.hash}`]));
    if (since.length > maxCommits)
      throw new UsageError(
        `more than ${maxCommits} commits lie between --good and --bad`,
        "give --good a more recent commit",
      );
    const parent = await this.find(`${since[0]?.hash ?? bad.hash}^1`);
    return [parent ?? good, ...since];
  }

  /** Writes a commit's files into `target`: all of them, or only those of a subfolder of `this.folder`. */
  async checkOut(commit: Commit, target: string, subfolder: string | null): Promise<void> {
    mkdirSync(target, { recursive: true });
    // Git exports files by way of an index (its staging area). A temporary one keeps the user's index unchanged.
    const index = `${target}.index`;
    const environment = { GIT_INDEX_FILE: index };
    try {
      const tree = subfolder === null ? commit.hash : `${commit.hash}:./${subfolder}`;
      await git(this.folder, ["read-tree", tree], this.signal, environment);
      await git(this.root, ["checkout-index", "--all", `--prefix=${join(target, "/")}`], this.signal, environment);
    } finally {
      rmSync(index, { force: true });
    }
  }

  readonly #git = (args: readonly string[]): Promise<string> => git(this.folder, args, this.signal);
}

/** The abbreviated hash that messages show. */
export const shortHash = ({ hash }: Pick<Commit, "hash">): string => hash.slice(0, 10);

class GitFailed extends ClusterError {
  override readonly name = "GitFailed";
}

function git(cwd: string, args: readonly string[], signal?: AbortSignal, environment: NodeJS.ProcessEnv = {}) {
  return new Promise<string>((resolveOutput, reject) => {
    const env = { ...process.env, LC_ALL: "C", GIT_TERMINAL_PROMPT: "0", ...environment };
    const limits = { timeout: gitTimeoutMs, maxBuffer: 256 * 1024 * 1024, signal };
    execFile("git", args, { cwd, env, ...limits }, (error, stdout, stderr) => {
      if (error === null) resolveOutput(stdout);
      else if (signal?.aborted === true) reject(error);
      else if (error.code === "ENOENT")
        reject(new UsageError("minos bisect needs git, but cannot run it", "install git, or add its folder to PATH"));
      else reject(new GitFailed(stderr.trim() === "" ? error.message : stderr.trim()));
    });
  });
}

function parseCommits(text: string): readonly Commit[] {
  return (text.match(/[^\n]+/g) ?? []).map((line) => {
    const [hash = "", author = "", date = "", subject = ""] = line.split("\0");
    return { hash, author, date, subject };
  });
}
