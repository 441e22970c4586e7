// The files that repeat a run in an empty folder, without their secrets. They keep their places beside each other.
import { isUtf8 } from "node:buffer";
import { existsSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { upwards } from "../../../common/index.js";
import { findProgram, hideCredentials, unmasked } from "../../../cluster/index.js";
import { hide, hideInFile, placeholder, privateKey, standInOf, withStandIns } from "../../../history/index.js";
import { codeOf, sourceOf, withRelativePaths } from "../../../plan/index.js";
import type { Plan } from "../../../run/index.js";
import { isConfiguration, readInputs } from "./inputs.js";

export const archivedPlan = "minos-plan.json";
const changedMs = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.mtimeMs;
const words = /[\w.@+/-]+/g;

/** An interpreter belongs to the machine, and so does a folder such as /tmp. */
const isOfMachine = (path: string): boolean =>
  /^\/(?:usr\/bin|dev|etc)\/|\/bin\/(?:python|java$|node$)/.test(path) ||
  findProgram(basename(path)) === path ||
  (isAbsolute(path) && relative(".", path).startsWith("..") && statSync(path).isDirectory());

/** The files and folders that a command names, also as a module of Python or a class of Java. */
const pathsIn = (command: string): readonly string[] =>
  [command, ...command.split(/["']/), ...(command.match(words) ?? [])]
    .flatMap((word) => [word, `${word.replaceAll(".", "/")}.py`, `${word}.java`])
    .flatMap((path) => (existsSync(path) && !isOfMachine(path) ? resolve(path) : []));

/** The file of a plan with relative paths, and with a stand-in for each secret. Throws UsageError if one is unknown here. */
function portable(file: object, paths: readonly string[]): string {
  const text = JSON.stringify(file, null, 2).replaceAll(placeholder, (name) => {
    const secret = unmasked(name, "the option with");
    hide(secret, "");
    hideCredentials(secret);
    return withStandIns(standInOf(secret)).text;
  });
  return text.replaceAll(words, (word) => (paths.includes(word) ? `./${relative(".", word)}` : word));
}

/**
 * Strings are a history's files. `folder` is the working folder's place in the archive; `lines` describe the paths.
 * `settings` are the entries that configure the system.
 */
export async function archiveOf(subject: Plan | string[], result: string, fileOf = (plan: Plan): object => plan) {
  const [files, code, plan] = Array.isArray(subject) ? [subject, []] : [[], codeOf(subject), subject];
  const ofSource = plan && (await sourceOf(plan).inputs?.());
  const { paths = files, writable = [], outside = [], variables = {}, build } = ofSource ?? {};
  const named = [...code.flatMap(pathsIn), ...paths.map((path) => resolve(path))];
  const inputs = readInputs(named, writable, result, !plan);
  for (const [path, text] of Object.entries(variables).filter(([, one]) => one !== ""))
    inputs.set(path, { content: `${String(inputs.get(path)?.content ?? "")}\n${text}\n`, mode: 0o644 });
  for (const [path, { content }] of inputs)
    if (typeof content === "string") hideInFile(content, !plan || !isConfiguration(path));
  if (plan)
    inputs.set(resolve(archivedPlan), { content: portable(fileOf(withRelativePaths(plan)), named), mode: 0o644 });
  const holdsAll = (folder: string) => [...inputs.keys()].every((path) => !relative(folder, path).startsWith(".."));
  const root = [...upwards(process.cwd())].find(holdsAll) ?? sep;
  const lines = [] as string[];
  const plannedMs = (plan && changedMs(join(dirname(result), "plan.json"))) ?? Infinity;
  const entries = [...inputs].flatMap(([file, { content, mode, leftOut }]) => {
    const path = relative(root, file).replaceAll(sep, "/") || ".";
    const { text, names = [] } = typeof content === "string" ? withStandIns(content) : {};
    const notes = [
      leftOut && `left out, because ${leftOut}`,
      names.length > 0 && `has stand-ins for ${names.join(", ")}`,
      (leftOut !== undefined || names.includes(privateKey)) && "the run may need one of your own",
      Buffer.isBuffer(content) && "not searched for secrets",
      content !== undefined && (changedMs(file) ?? 0) > plannedMs && "changed after the run",
    ];
    lines.push([path, ...notes].filter(Boolean).join("; "));
    return mode === undefined ? [] : { path, mode, content: content == null ? null : Buffer.from(text ?? content) };
  });
  for (const one of code) if (pathsIn(one).length === 0) lines.push(`${one}; left out, because it names no file here`);
  for (const path of outside) lines.push(`${path}; left out, because it is outside the project`);
  const isSetting = ({ path, content }: (typeof entries)[number]): boolean =>
    plan !== undefined && content !== null && isUtf8(content) && isConfiguration(path) && !path.endsWith(archivedPlan);
  return {
    entries,
    settings: entries.filter(isSetting),
    folder: relative(root, "."),
    lines,
    isSameBuild: build === undefined || build === plan?.build,
  };
}
