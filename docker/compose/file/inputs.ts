// Lists the files and variables that a compose project reads from this machine, so that Minos can pack them into an
// archive with which somebody else repeats a run. The project says itself which of its files hold secrets and
// variables.
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { readText, withholdArguments, withholdProjectSecrets } from "../../../cluster/index.js";
import { orElse, parseEnvFile } from "../../../common/index.js";
import { keepReadable, replaceInFiles, withhold } from "../../../history/index.js";
import type { ComposeOptions } from "../composed.js";
import { buildInputsOf } from "./build-inputs.js";
import { projectFilesOf, variablesIn } from "./files.js";
import { unescapeDollars, type Model } from "./model.js";
import { readProject, type Project } from "./project.js";
import { referencedFilesOf } from "./referenced-files.js";
import { hideVariables, mountedPathsOf, variablesOfServices } from "./secrets.js";

/** Implements `SystemSource.inputs` for a project, and withholds all that the project tells its services. */
export async function inputsOf({ file, settings = {}, ...choice }: ComposeOptions) {
  const project = await readProject(file, choice, settings);
  const { files, model, copies, hash } = project;
  const folder = dirname(resolve(files[0] ?? ""));
  const outerVariables = { ...variablesIn(folder), ...settings };

  hideVariables(files, model, settings);
  withholdGivenValues(model);
  for (const profile of outerVariables["COMPOSE_PROFILES"]?.split(",") ?? []) keepReadable(profile);

  // The model has a service for each replica, and `db-1` is the first one of `db`.
  const isActive = (service: string): boolean => service in model.services || `${service}-1` in model.services;
  const { definitions, envFiles, secretFiles } = referencedFilesOf(files, outerVariables, isActive);
  const mounted = mountedPathsOf(model);
  const dotenvPath = resolve(folder, ".env");
  // A service that mounts `.env` reads all of it, and not only what the compose files refer to.
  if (mounted.includes(dotenvPath)) envFiles.set(dotenvPath, true);
  const neededEnvFiles = [...envFiles.keys()].filter((path) => envFiles.get(path) === true && existsSync(path));
  const variables = new Map(
    [...envFiles.keys()].map((path) => [path, parseEnvFile(readText(path) ?? "", outerVariables)]),
  );

  // The reader of the archive lacks the user's shell, so `.env` also gets the variables that came from there.
  const used = await usedVariables(project, dotenvPath);
  variables.set(dotenvPath, { ...variables.get(dotenvPath), ...used });
  if (Object.keys(used).length > 0) neededEnvFiles.push(dotenvPath);

  const writable = Object.values(copies);
  const paths = [...definitions, ...neededEnvFiles, ...mounted, ...writable];
  const builds = Object.values(model.services).flatMap(({ build }) => (build ? buildInputsOf(build) : []));
  const needed = [...paths.map((path) => ({ path })), ...builds];
  return { needed, writable, variables, secretFiles: [...secretFiles], build: hash };
}

/** Lists all paths that a project names. Some may not exist. Compose explains a wrong file later, so this never throws. */
export function referencesOf(namedFiles: readonly string[], settings: Readonly<Record<string, string>>) {
  const folder = dirname(resolve(namedFiles[0] ?? ""));
  const read = () => referencedFilesOf(projectFilesOf(namedFiles), { ...variablesIn(folder), ...settings }, () => true);
  const found = orElse(null, read);
  if (found === null) return { paths: [folder], hasClientService: false };

  const { definitions, envFiles, secretFiles, sources, hasClientService } = found;
  const paths = [folder, resolve(folder, ".env"), ...definitions, ...envFiles.keys(), ...secretFiles, ...sources];
  return { paths, hasClientService };
}

/** Registers the secrets of a project and of its client's command, before a run or a boot writes any file. */
export function learnSecretsOf(project: Project, settings: Readonly<Record<string, string>>, client = ""): void {
  const { files, model, copies, roles } = project;
  const folder = dirname(resolve(files[0] ?? ""));
  const variables = { ...variablesIn(folder), ...settings };
  const { definitions, envFiles, secretFiles } = referencedFilesOf(files, variables, () => true);
  const builds = Object.values(model.services).flatMap(({ build }) => (build ? buildInputsOf(build) : []));

  const declared = [...definitions, resolve(folder, ".env"), ...envFiles.keys(), ...secretFiles];
  const readable = [...mountedPathsOf(model), ...Object.values(copies), ...builds.map(({ path }) => path)];
  withholdProjectSecrets([client], [...declared, ...readable]);

  // Messages and routes name the hosts that Minos plays, and a variable often holds one of them.
  const text = files.map((file) => readText(file)).join("\n");
  for (const { hostname } of roles.outside.played) if (text.includes(hostname)) keepReadable(hostname);
  hideVariables(files, model, settings);
  withholdGivenValues(model);
}

/**
 * Withholds the variables and arguments of the services. The plain words that the compose files spell
 * out stay readable, such as the name of a queue, without which a log would be of little use.
 */
function withholdGivenValues(model: Model): void {
  for (const variable of variablesOfServices(model)) withhold({ ...variable, isLiteral: true });
  for (const { entrypoint, command, healthcheck } of Object.values(model.services)) {
    const commands = [entrypoint, command, healthcheck?.["test"]].filter((words) => Array.isArray(words));
    for (const words of commands)
      withholdArguments(
        words.map((word) => unescapeDollars(String(word))),
        { isLiteral: true },
      );
  }
}

/** Returns the variables of `.env` and of the shell that the project uses. */
async function usedVariables(project: Project, dotenvPath: string): Promise<Readonly<Record<string, string>>> {
  // PWD and PATH describe this machine, and must not be set for another.
  const { PWD: _folder, PATH: _programs, ...available } = variablesIn(dirname(dotenvPath));
  const secretNames = Object.values(project.model.secrets ?? {}).map(({ environment }) => environment);
  const unmentioned = await project.unused(Object.keys(available));
  // Compose itself reads the variables COMPOSE_*.
  const isUsed = (name: string) =>
    name.startsWith("COMPOSE_") || secretNames.includes(name) || !unmentioned.includes(name);

  for (const name of secretNames) if (name) replaceInFiles({ name, value: available[name] ?? "", isSecret: true });
  // An unused variable is left out. Its value is still private, because another file or a log may repeat it.
  for (const [name, value] of Object.entries(parseEnvFile(readText(dotenvPath) ?? "", process.env))) {
    if (isUsed(name)) continue;
    withhold({ name, value });
    replaceInFiles({ name, value });
  }

  const used = Object.entries(available).filter(([name]) => isUsed(name));
  return Object.fromEntries(used.map(([name, value = ""]) => [name, value]));
}
