// Collects the files with which someone else can repeat a run in an empty folder, for a bug report.
//
// The archive holds the plan, the files that the plan names (such as a compose file or a client's script), and the
// files that these name in turn (`inputs.ts`). The files keep their positions relative to each other, so that relative
// paths between them still work. Each secret that is found is replaced by a stand-in: a harmless value that is the same
// wherever the secret appears.
import { isUtf8 } from "node:buffer";
import { existsSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { upwards } from "../../../common/index.js";
import { findProgram, hideCredentials, unmasked } from "../../../cluster/index.js";
import { hide, hideInFile, placeholder, privateKey, standInOf, withStandIns } from "../../../history/index.js";
import { codeOf, sourceOf, withRelativePaths } from "../../../plan/index.js";
import type { Plan } from "../../../run/index.js";
import { isConfiguration, readInputs, type Input } from "./inputs.js";

/** The name of the plan's file in an archive. */
export const archivedPlan = "minos-plan.json";

export interface ArchiveEntry {
  /** Relative to the root of the archive, with forward slashes. */
  readonly path: string;
  /** The Unix permission bits. */
  readonly mode: number;
  /** Null for a folder. */
  readonly content: Buffer | null;
}

export interface Archive {
  readonly entries: ArchiveEntry[];
  /** The entries that are configuration files of the system. */
  readonly settings: ArchiveEntry[];
  /** The folder of the archive that corresponds to the current working directory. */
  readonly folder: string;
  /** A line for the user about each input: its path, and whether it was left out or changed. */
  readonly lines: string[];
  /** False if the system's files are known to differ from the build that the run has tested. */
  readonly isSameBuild: boolean;
}

/** Matches each word of a text that could be a path. */
const pathLikeWord = /[\w.@+/-]+/g;
/** Matches paths below /usr/bin, /dev and /etc, and the interpreters of Python, Java and Node.js. */
const systemPath = /^\/(?:usr\/bin|dev|etc)\/|\/bin\/(?:python|java$|node$)/;

const changedMsOf = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.mtimeMs;

/** Whether a path is part of the machine and not of the user's project, such as an interpreter or the folder /tmp. */
function belongsToMachine(path: string): boolean {
  if (systemPath.test(path) || findProgram(basename(path)) === path) return true;
  const isOutsideProject = isAbsolute(path) && relative(".", path).startsWith("..");
  return isOutsideProject && statSync(path).isDirectory();
}

/** The existing files and folders that a shell command names, also as a module of Python or a class of Java. */
function pathsIn(command: string): readonly string[] {
  const words = [command, ...command.split(/["']/), ...(command.match(pathLikeWord) ?? [])];
  const candidates = words.flatMap((word) => [word, `${word.replaceAll(".", "/")}.py`, `${word}.java`]);
  return candidates.filter((path) => existsSync(path) && !belongsToMachine(path)).map((path) => resolve(path));
}

/**
 * The text of a plan's file, fit for another machine. Each of `absolutePaths` becomes relative. A stored plan has
 * placeholders for its secrets, which only this machine can resolve, and each of those becomes a stand-in.
 * Throws UsageError if this machine does not know the value behind a placeholder.
 */
function portablePlanText(planFile: object, absolutePaths: readonly string[]): string {
  const text = JSON.stringify(planFile, null, 2).replaceAll(placeholder, (name) => {
    const secret = unmasked(name, "the option with");
    // Register the secret, and any password inside it, so that they also get stand-ins in the other files.
    hide(secret, "");
    hideCredentials(secret);
    return withStandIns(standInOf(secret)).text;
  });
  return text.replaceAll(pathLikeWord, (word) => (absolutePaths.includes(word) ? `./${relative(".", word)}` : word));
}

/**
 * Packs the inputs of a run, or the files of a recorded history.
 *
 * @param subject The plan of the run, or the paths of the history's files.
 * @param resultFile A file in the run's folder. That folder is not packed.
 * @param planFileOf Turns the plan into what the archive stores under `archivedPlan`, such as a replay file.
 */
export async function archiveOf(
  subject: Plan | string[],
  resultFile: string,
  planFileOf = (plan: Plan): object => plan,
): Promise<Archive> {
  const plan = Array.isArray(subject) ? undefined : subject;
  const historyFiles = Array.isArray(subject) ? subject : [];
  const commands = plan === undefined ? [] : codeOf(plan);
  // What the system itself needs, such as a compose file and the files that it mounts. `writable` are the folders that
  // nodes write to, `outside` the paths that belong to this machine, and `build` is the hash of the files as they are.
  const sourceInputs = plan && (await sourceOf(plan).inputs?.());
  const { paths = historyFiles, writable = [], outside = [], variables = {}, build } = sourceInputs ?? {};

  const namedPaths = [...commands.flatMap(pathsIn), ...paths.map((path) => resolve(path))];
  const inputs = readInputs(namedPaths, writable, resultFile, !plan);
  // `variables` has the environment variables that the system needs, as lines to append to files such as `.env`.
  for (const [path, assignments] of Object.entries(variables)) {
    if (assignments === "") continue;
    const existing = String(inputs.get(path)?.content ?? "");
    inputs.set(path, { content: `${existing}\n${assignments}\n`, mode: 0o644 });
  }

  // Register the secrets of all files before any file is packed, because one file may repeat the secret of another.
  for (const [path, { content }] of inputs) {
    if (typeof content === "string") hideInFile(content, !plan || !isConfiguration(path));
  }
  if (plan) {
    const content = portablePlanText(planFileOf(withRelativePaths(plan)), namedPaths);
    inputs.set(resolve(archivedPlan), { content, mode: 0o644 });
  }

  // The root of the archive is the nearest folder, from the working directory upwards, that contains all inputs.
  const holdsAll = (folder: string) => [...inputs.keys()].every((path) => !relative(folder, path).startsWith(".."));
  const root = [...upwards(process.cwd())].find(holdsAll) ?? sep;
  // A run writes its `plan.json` when it begins, so the time of that file is the time of the run's start.
  const runBeganMs = (plan && changedMsOf(join(dirname(resultFile), "plan.json"))) ?? Infinity;
  const { entries, lines } = packInputs(inputs, root, runBeganMs);
  for (const command of commands) {
    if (pathsIn(command).length === 0) lines.push(`${command}; left out, because it names no file here`);
  }
  for (const path of outside) lines.push(`${path}; left out, because it is outside the project`);

  return {
    entries,
    settings: plan === undefined ? [] : entries.filter(isSettingsFile),
    folder: relative(root, "."),
    lines,
    isSameBuild: build === undefined || build === plan?.build,
  };
}

const isSettingsFile = ({ path, content }: ArchiveEntry): boolean =>
  content !== null && isUtf8(content) && isConfiguration(path) && !path.endsWith(archivedPlan);

/**
 * Turns the inputs into entries below `root`, with stand-ins for their secrets, and describes each in a line.
 * The line warns of a file that was changed after the Unix time `runBeganMs`.
 */
function packInputs(
  inputs: ReadonlyMap<string, Input>,
  root: string,
  runBeganMs: number,
): Pick<Archive, "entries" | "lines"> {
  const entries: ArchiveEntry[] = [];
  const lines: string[] = [];

  for (const [file, { content, mode, leftOut }] of inputs) {
    const path = relative(root, file).replaceAll(sep, "/") || ".";
    const { text, names: secretNames = [] } = typeof content === "string" ? withStandIns(content) : {};

    const notes: string[] = [];
    if (leftOut) notes.push(`left out, because ${leftOut}`);
    if (secretNames.length > 0) notes.push(`has stand-ins for ${secretNames.join(", ")}`);
    if (leftOut !== undefined || secretNames.includes(privateKey)) notes.push("the run may need one of your own");
    if (Buffer.isBuffer(content)) notes.push("not searched for secrets");
    if (content !== undefined && (changedMsOf(file) ?? 0) > runBeganMs) notes.push("changed after the run");
    lines.push([path, ...notes].join("; "));

    if (mode === undefined) continue;
    entries.push({ path, mode, content: content === undefined ? null : Buffer.from(text ?? content) });
  }
  return { entries, lines };
}
