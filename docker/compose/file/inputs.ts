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

/** Returns the inputs of a project, as `SystemSource.inputs` describes them, and registers its secrets for masking. */
export async function inputsOf({ file, settings = {}, ...choice }: ComposeOptions) {
  const project = await readProject(file, choice, settings);
  const { files, model, copies, hash } = project;
  const folder = dirname(resolve(files[0] ?? ""));
  const text = files.map((path) => readText(path)).join("\n");

  hideVariables(files, model, settings);
  // A password may equal the name of a service or an image. That is no secret, and masking it would rename the service.
  const names = Object.entries(model.services).flatMap(([name, { image = "" }]) => [name, ...image.split(/[/:]/)]);
  for (const name of names) keepReadable(name);

  const dotenvPath = resolve(folder, ".env");
  const variables = { [dotenvPath]: await usedAssignments(project, readText(dotenvPath) ?? "") };

  const writable = Object.values(copies);
  const referenced = [...new Set([...(JSON.stringify(model).match(pathInModel) ?? []), ...writable])];
  // A path such as ~/.aws or /etc/localtime belongs to the machine, and not to the project.
  const belongsToProject = (path: string): boolean =>
    !relative(folder, path).startsWith("..") || text.includes(relative(folder, path));
  const paths = [...files, ...referenced.filter(belongsToProject)];
  const outside = referenced.filter((path) => !belongsToProject(path));
  return { paths, outside, writable, variables, build: hash };
}

/** Returns the text of a `.env` file with the variables that the project uses, from its `.env` and from the shell. */
async function usedAssignments(project: Project, dotenv: string): Promise<string> {
  const dotenvValues = parseEnv(dotenv);
  const shellNames = Object.keys(process.env).filter((name) => name !== "PWD" && name !== "PATH");

  const isUsedIndirectly = (name: string) =>
    name.startsWith("COMPOSE_") || dotenv.split(variableReference).includes(name);
  const unmentioned = await project.unused([...shellNames, ...Object.keys(dotenvValues)]);
  const unused = unmentioned.filter((name) => !isUsedIndirectly(name));
  for (const name of unused) hideSetting(name, dotenvValues[name] ?? "", false);

  const fromDotenv = [...dotenv.matchAll(dotenvAssignment)].map(([line, name = ""]) => ({ name, line }));
  const fromShell = shellNames.map((name) => ({ name, line: `${name}='${process.env[name]}'` }));
  // An unused variable may be private, whatever it looks like.
  const used = [...fromDotenv, ...fromShell].filter(({ name }) => !unused.includes(name));
  return used.map(({ line }) => line).join("\n");
}
