// Lists the files and variables that a compose project reads from this machine, so that Minos can pack them into an
// archive with which somebody else repeats a run. Such an archive leaves the machine, so it must hold no secret.
import { dirname, relative, resolve } from "node:path";
import { parseEnv } from "node:util";
import { hideSetting, readText } from "../../../cluster/index.js";
import { keepReadable } from "../../../history/index.js";
import type { ComposeOptions } from "../composed.js";
import { readProject, type Project } from "./project.js";
import { hideVariables } from "./secrets.js";

/** Matches one assignment in `.env`, whose value may be quoted. The group is the name of the variable. */
const dotenvAssignment = /^ *(?:export )?(\w+) *[=:] *(?:"(?:\\.|[^"])*"|'[^']*'|.*)/gm;
/** Matches `$NAME` and `${NAME`. The group is the name. */
const variableReference = /\$\{?(\w+)/;
/** Matches the absolute paths of mounts, configs, secrets and build contexts in the JSON text of a model. */
const pathInModel = /(?<="(?:source|file|context)":")\/[^"]*/g;

/**
 * Lists the inputs of a project, and registers its secrets, so that Minos masks them in all that it writes.
 * The result has these fields, for `SystemSource.inputs`:
 * - `paths`: the files and folders that belong to the project.
 * - `outside`: the paths that the project uses, but that belong to this machine.
 * - `writable`: the paths of which each run gets a private copy.
 * - `variables`: the path of `.env`, with the text that is packed in its place.
 * - `build`: the hash of the project.
 */
export async function inputsOf({ file, settings = {}, ...choice }: ComposeOptions) {
  const project = await readProject(file, choice, settings);
  const { files, model, copies, hash } = project;
  const folder = dirname(resolve(files[0] ?? ""));
  const text = files.map((path) => readText(path)).join("\n");

  hideVariables(files, model, settings);
  // A password may equal the name of a service or an image. Such a name is no secret, and masking it would rename the
  // service, so these names are exempt from masking.
  const names = Object.entries(model.services).flatMap(([name, { image = "" }]) => [name, ...image.split(/[/:]/)]);
  for (const name of names) keepReadable(name);

  const dotenvPath = resolve(folder, ".env");
  const variables = { [dotenvPath]: await usedAssignments(project, readText(dotenvPath) ?? "") };

  const writable = Object.values(copies);
  const referenced = [...new Set([...(JSON.stringify(model).match(pathInModel) ?? []), ...writable])];
  // A path belongs to the project if it lies in the project's folder, or if the files name it by a relative path.
  // Any other, such as ~/.aws or /etc/localtime, belongs to the machine.
  const belongsToProject = (path: string): boolean =>
    !relative(folder, path).startsWith("..") || text.includes(relative(folder, path));
  const paths = [...files, ...referenced.filter(belongsToProject)];
  const outside = referenced.filter((path) => !belongsToProject(path));
  return { paths, outside, writable, variables, build: hash };
}

/** Returns the text of a `.env` file with the variables that the project uses, from its `.env` and from the shell. */
async function usedAssignments(project: Project, dotenv: string): Promise<string> {
  const dotenvValues = parseEnv(dotenv);
  // PWD and PATH describe this machine, and must not be set for another.
  const shellNames = Object.keys(process.env).filter((name) => name !== "PWD" && name !== "PATH");

  // Compose itself reads the variables COMPOSE_*, and one variable of `.env` may refer to another. Splitting at a
  // pattern with a group puts the names of all such references into the result.
  const isUsedIndirectly = (name: string) =>
    name.startsWith("COMPOSE_") || dotenv.split(variableReference).includes(name);
  const unmentioned = await project.unused([...shellNames, ...Object.keys(dotenvValues)]);
  const unused = unmentioned.filter((name) => !isUsedIndirectly(name));
  // The value of an unused variable is still masked unless it is plainly harmless, because another file may repeat it.
  for (const name of unused) hideSetting(name, dotenvValues[name] ?? "", false);

  const fromDotenv = [...dotenv.matchAll(dotenvAssignment)].map(([line, name = ""]) => ({ name, line }));
  const fromShell = shellNames.map((name) => ({ name, line: `${name}='${process.env[name]}'` }));
  // An unused variable may hold a secret, whatever its name, so it is left out.
  const used = [...fromDotenv, ...fromShell].filter(({ name }) => !unused.includes(name));
  return used.map(({ line }) => line).join("\n");
}
