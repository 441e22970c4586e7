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

const format = "--format=%H%x00%an%x00%aI%x00%s";
const maxCommits = 100_000;
/** Enough for a large tree on a slow disk. */
const gitTimeoutMs = 120_000;

export class Repository {
  private constructor(
    /** The top of the working copy. */
    readonly root: string,
    /** The folder that the user named. The store's sources are below it. */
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
        "--repository names a folder of one",
      );
    }
  }

  /** Null when there is no such commit. */
  async find(name: string): Promise<Commit | null> {
    return this.#commitBy(["rev-parse", "--verify", "--quiet", "--end-of-options", `${name}^{commit}`]);
  }

  /** The commit whose hash a command prints; null if it fails. */
  async #commitBy(args: readonly string[]): Promise<Commit | null> {
    try {
      const hash = await this.#git(args);
      const [commit] = parseCommits(await this.#git(["show", "--no-patch", format, hash.trim()]));
      return commit ?? null;
    } catch (error) {
      this.signal?.throwIfAborted();
      if (error instanceof GitFailed) return null;
      throw error;
    }
  }

  /** Throws UsageError when there is no such commit. */
  async commit(name: string, what: string): Promise<Commit> {
    const commit = await this.find(name);
    if (commit !== null) return commit;
    throw new UsageError(
      `${what} ${name}: ${this.root} has no such commit`,
      "a shallow clone lacks old ones: git fetch --unshallow",
    );
  }

  /** The first-parent commits up to `bad`, oldest first, from `good` or its last ancestor there. */
  async line(good: Commit, bad: Commit): Promise<readonly Commit[]> {
    if (good.hash === bad.hash) throw new UsageError("--good and --bad are the same commit");
    const base = await this.#commitBy(["merge-base", good.hash, bad.hash]);
    if (base?.hash !== good.hash)
      throw new UsageError(
        `--good ${short(good)} is not an ancestor of --bad ${short(bad)}`,
        base === null
          ? "they share no commit"
          : `they parted at ${short(base)}: if that commit is good, pass it as --good`,
      );
    const args = ["log", "--first-parent", "--reverse", `--max-count=${maxCommits + 1}`, format];
    const since = parseCommits(await this.#git([...args, `${good.hash}..${bad.hash}`]));
    if (since.length > maxCommits) throw new UsageError(`more than ${maxCommits} commits lie between them`);
    const begin = await this.find(`${since[0]?.hash ?? bad.hash}^1`);
    return [begin ?? good, ...since];
  }

  /** Writes a commit's files into `target`. `part` limits them to a subfolder of `folder`. */
  async checkOut(commit: Commit, target: string, part: string | null): Promise<void> {
    mkdirSync(target, { recursive: true });
    // A separate index leaves the user's index unchanged.
    const index = `${target}.index`;
    const environment = { GIT_INDEX_FILE: index };
    try {
      const tree = part === null ? commit.hash : `${commit.hash}:./${part}`;
      await git(this.folder, ["read-tree", tree], this.signal, environment);
      await git(this.root, ["checkout-index", "--all", `--prefix=${join(target, "/")}`], this.signal, environment);
    } finally {
      rmSync(index, { force: true });
    }
  }

  readonly #git = (args: readonly string[]): Promise<string> => git(this.folder, args, this.signal);
}

export const short = ({ hash }: Pick<Commit, "hash">): string => hash.slice(0, 10);

class GitFailed extends ClusterError {
  override readonly name = "GitFailed";
}

function git(cwd: string, args: readonly string[], signal?: AbortSignal, environment: NodeJS.ProcessEnv = {}) {
  return new Promise<string>((done, fail) => {
    const env = { ...process.env, LC_ALL: "C", GIT_TERMINAL_PROMPT: "0", ...environment };
    const limits = { timeout: gitTimeoutMs, maxBuffer: 256 * 1024 * 1024, signal };
    execFile("git", args, { cwd, env, ...limits }, (error, out, err) => {
      if (error === null) done(out);
      else if (signal?.aborted === true) fail(error);
      else if (error.code === "ENOENT") fail(new UsageError("git cannot be run", "install it, or put it on the PATH"));
      else fail(new GitFailed(err.trim() === "" ? error.message : err.trim()));
    });
  });
}

function parseCommits(text: string): readonly Commit[] {
  return (text.match(/[^\n]+/g) ?? []).map((line) => {
    const [hash = "", author = "", date = "", subject = ""] = line.split("\0");
    return { hash, author, date, subject };
  });
}
