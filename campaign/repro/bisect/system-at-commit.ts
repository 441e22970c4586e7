// Builds the system of a commit in a temporary folder.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { messageOf, withLimit, UsageError } from "../../../common/index.js";
import { projectFolder, scratchFolder, sendSignal } from "../../../cluster/index.js";
import { buildSystem } from "../../../system/index.js";
import { sourceOf, type Build, type SystemChoice, type SystemSource } from "../../../plan/index.js";
import type { Commit, Repository } from "./repository.js";

export interface Checkout {
  /** The working directory of the runs. */
  readonly cwd: string;
  /** The paths of the plan that differ in this checkout. */
  readonly paths: SystemSource["paths"];
}

/** `reason` says why the commit does not build. */
export type SystemAtCommit = Build | Checkout | { readonly reason: string };

export interface SystemAtCommitInput {
  readonly repository: Repository;
  readonly commit: Commit;
  /** The plan of the recorded run. */
  readonly plan: SystemChoice;
  /** A name, or the path of a module in the working copy. A relative one starts at the repository's `folder`. */
  readonly system: string;
  /** A command to run in the commit's files before the module is loaded. */
  readonly prepare: string | null;
  readonly signal: AbortSignal;
}

/** The store's sources are in the subfolder `store`, or directly here in old commits. */
const storeSources = "system";
const prepareTimeoutMs = 15 * 60_000;
const tailLength = 2_000;

/**
 * Calls `use` with the system of a commit, then removes its files. Throws UsageError if the system
 * is outside the repository.
 */
export async function withSystemAt<T>(
  input: SystemAtCommitInput,
  use: (made: SystemAtCommit) => Promise<T>,
): Promise<T> {
  // The build of the store looks for no package.
  const folder = isOwn(input) ? projectFolder("commit") : scratchFolder("commit");
  try {
    return await use(await make(input, folder));
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Whether the repository holds the user's own system, and not the sources of the store. */
function isOwn({ system, plan }: SystemAtCommitInput): boolean {
  const { paths, needsCheckout = false } = sourceOf({ ...plan, system });
  return needsCheckout || Object.keys(paths).length > 0;
}

async function make(input: SystemAtCommitInput, folder: string): Promise<SystemAtCommit> {
  const { repository, commit, plan, system, prepare, signal } = input;
  const tree = join(folder, "tree");
  try {
    if (!isOwn(input)) {
      if (plan.system_version !== undefined)
        throw new UsageError(
          `${system} is installed on this machine, and no commit changes it`,
          "compare its releases with --system-version",
        );
      await repository.checkOut(commit, tree, storeSources);
      const directory = join(folder, "build");
      const moved = join(tree, "store");
      await buildSystem({ sourceDirectory: existsSync(moved) ? moved : tree, outDirectory: directory });
      return { system, directory };
    }
    const inside = (path: string): string => pathWithin(repository, resolve(realpathSync(repository.folder), path));
    const source = sourceOf({ ...plan, system });
    const paths = Object.entries(source.paths).map(([field, path]) => [field, path.split(",").map(inside)] as const);
    const here = relative(repository.root, realpathSync(repository.folder));
    await repository.checkOut(commit, tree, null);
    for (const place of [here || ".", ...paths.flatMap(([, list]) => list.map((path) => dirname(path)))])
      linkPackages(repository.root, tree, place);
    if (prepare !== null) await perform(prepare, tree, signal);
    const lacking = [here, ...paths.flatMap(([, list]) => list)].find((path) => !existsSync(join(tree, path)));
    if (lacking !== undefined) return { reason: `it has no ${lacking}` };
    if (!source.needsCheckout) return { system: join(tree, inside(system)) };
    return {
      cwd: join(tree, here),
      paths: Object.fromEntries(paths.map(([field, list]) => [field, list.map((path) => join(tree, path)).join()])),
    };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof UsageError) throw error;
    return { reason: firstLines(messageOf(error).replaceAll(join(tree, "/"), "")) };
  }
}

/** Throws UsageError if the module or the compose file is outside the repository. */
function pathWithin({ root }: Pick<Repository, "root">, system: string): string {
  const path = relative(root, system);
  if (path.startsWith("..") || path === "")
    throw new UsageError(
      `the system ${system} is not in the repository ${root}`,
      "name its repository with --repository, or pass --system a path inside of this one",
    );
  return path;
}

/** Links the working copy's `node_modules` folders, because commits do not contain them. */
function linkPackages(root: string, tree: string, folder: string): void {
  const parts = folder === "." ? [] : folder.split(sep);
  for (let depth = 0; depth <= parts.length; depth += 1) {
    const place = join(...parts.slice(0, depth), "node_modules");
    const target = join(tree, place);
    if (!existsSync(join(root, place)) || existsSync(target)) continue;
    mkdirSync(dirname(target), { recursive: true });
    symlinkSync(join(root, place), target);
  }
}

/** Runs the user's command. Rejects with the end of its output. */
async function perform(command: string, cwd: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  // A separate process group lets us kill its children too.
  const child = spawn(command, { cwd, shell: true, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  let tail = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (tail = (tail + text).slice(-tailLength)));
  const why = await withLimit(signal, prepareTimeoutMs, async (limited) => {
    limited.addEventListener("abort", () => child.pid !== undefined && sendSignal({ pid: -child.pid }, "SIGKILL"));
    await once(child, "close");
    if (limited.aborted) return `did not end within ${prepareTimeoutMs / 60_000} minutes`;
    return child.exitCode === 0 ? null : `ended with ${child.exitCode ?? "a signal"}`;
  }).catch(messageOf);
  if (why !== null) throw new Error(`${command} ${why}\n${tail.trim()}`);
}

const firstLines = (text: string): string => text.split("\n").slice(0, 12).join("\n").slice(0, tailLength);
