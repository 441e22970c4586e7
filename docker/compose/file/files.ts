// Chooses the files that make up a compose project: those that `docker compose up` would read, followed by
// compose.minos.yml, in which the user can add settings for Minos without changing the project's own files.
import { existsSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { readText } from "../../../cluster/index.js";
import { parseEnvFile } from "../../../common/index.js";
import { misnamedFile, nearMissesOf } from "../../../plan/index.js";

/** Returns the path of compose.minos.yml beside a compose file. `minos init` writes `x-minos` there. */
export const minosFileOf = (file: string): string => join(dirname(file), "compose.minos.yml");

/** Returns the variables that Compose sees for a project in this folder. The environment overrides `.env`. */
export const variablesIn = (folder: string): Readonly<Record<string, string | undefined>> => ({
  ...parseEnvFile(readText(join(folder, ".env")) ?? "", process.env),
  ...process.env,
});

/** The files that Compose looks for, in its order of preference. */
const defaultNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
/** The files that Compose merges over a default file, in its order of preference. */
const overrideNames = [
  "compose.override.yml",
  "compose.override.yaml",
  "docker-compose.override.yml",
  "docker-compose.override.yaml",
];

/** Returns the files that the variable `COMPOSE_FILE` lists, relative to the working directory. */
function filesOfVariable(folder: string): readonly string[] {
  const { COMPOSE_FILE: list = "", COMPOSE_PATH_SEPARATOR: separator = ":" } = variablesIn(folder);
  // A path from the environment starts at the working directory, and a path from `.env` at the project's folder.
  const base = "COMPOSE_FILE" in process.env ? "" : folder;
  const paths = list.split(separator).filter((path) => path !== "");
  return paths.map((path) => relative("", resolve(base, path)));
}

/** Returns what Docker Compose would read in a folder, as a value for `--compose`, or undefined if there is no file. */
export const composeFileIn = (folder: string): string | undefined =>
  filesOfVariable(folder).join() || defaultNames.map((name) => join(folder, name)).find(existsSync);

/**
 * Expands the files that the user has named to all files of the project, in the order in which Compose merges them.
 * Throws UsageError if that would leave out a file that must be meant as compose.minos.yml.
 */
export function projectFilesOf([file = "", ...further]: readonly string[]): readonly string[] {
  // With several files, Compose adds no others, as with its option `--file`.
  const files = further.length > 0 ? [file, ...further] : withImpliedFiles(file);
  if (existsSync(minosFileOf(file))) files.push(minosFileOf(file));

  const absolutePaths = files.map((path) => resolve(path));
  const ignored = lookalikesOfMinosFile(file).find((path) => !absolutePaths.includes(resolve(path)));
  if (ignored !== undefined) throw misnamedFile(ignored, minosFileOf(file));

  return files.filter((path, index) => absolutePaths.indexOf(resolve(path)) === index);
}

/** The files that look like the compose.minos.yml of this compose file, but have another name or lie in another folder. */
function lookalikesOfMinosFile(file: string): readonly string[] {
  const namedAfterFile = file.replace(/(?:\.ya?ml)?$/, ".minos.yml");
  // The file in the working folder belongs to the compose file there, if there is one.
  const misplaced = composeFileIn(".") === undefined && !existsSync(minosFileOf(file)) ? [minosFileOf("")] : [];
  return [minosFileOf(file), namedAfterFile, ...misplaced].flatMap((path) => [
    ...(existsSync(path) ? [path] : []),
    ...nearMissesOf(path),
  ]);
}

/** Returns a single file together with the others of `COMPOSE_FILE`, or else with its override file. */
function withImpliedFiles(file: string): string[] {
  const listed = filesOfVariable(dirname(file));
  if (listed.includes(relative("", file))) return [...listed];
  if (!defaultNames.includes(basename(file))) return [file];

  const override = overrideNames.map((name) => join(dirname(file), name)).find(existsSync);
  return override === undefined ? [file] : [file, override];
}
