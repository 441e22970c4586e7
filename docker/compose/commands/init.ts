// `minos init` for a compose file. It finds the role of each service, such as serving clients, and can write a client
// (init-project.ts).
import { dirname } from "node:path";
import { Option } from "commander";
import {
  flagOf,
  interruptible,
  joinRepeated,
  moduleSetup,
  performInit,
  type Register,
  type Setup,
  type Terminal,
} from "../../../cli/index.js";
import { ClusterError } from "../../../cluster/index.js";
import { UsageError } from "../../../common/index.js";
import { failureOf } from "../../../run/index.js";
import { minosFileOf } from "../file/files.js";
import { composeFileIn, hasBreakableLink, writeRoles } from "../index.js";
import { documentFromImage, imageFor } from "./hand-over.js";
import { composeSetup, type ProjectFlags } from "./init-project.js";
import { languageNames, subjectNames, withAnswers } from "./init-questions.js";

type RolesOptions = Parameters<typeof writeRoles>[0];

/**
 * Of all steps, only the search for roles starts containers, so only that one may need the image of Minos. There, this
 * variable holds its options as JSON.
 */
const rolesVariable = "MINOS_INIT_ROLES";

export const addToInit: Register = (command, { terminal }) => {
  command
    .option(
      "--compose <file>",
      "The compose file that starts your system. Minos does not change it. (default: the compose file in the folder)",
      joinRepeated,
    )
    .addOption(
      new Option(
        "--test <subject>",
        "What the new client tests: that reads return what was written (store), that payments or jobs take effect once (effects), that only one instance leads (election), or a rule of your own (rule). (default: Minos asks; without a terminal, it writes no client, or one for a store if you give --language)",
      ).choices(subjectNames),
    )
    .addOption(
      new Option(
        "--language <name>",
        "The language of the new client. (default: Minos asks; without a terminal, python if you give --test)",
      ).choices(languageNames),
    )
    .addOption(
      new Option(
        "--client <command>",
        "The command of a client that you already have. Minos then writes no client, and uses yours to find out which services answer requests.",
      ).conflicts(["test", "language"]),
    )
    .addOption(flagOf("profile"))
    .addOption(flagOf("allow"))
    .action((path: string, flags: ProjectFlags) => initProject(path, flags, terminal));
};

/** Carries out `minos init` for the compose file of the flags or of the folder. Without one, it writes a module. */
export async function initProject(path: string, flags: ProjectFlags, terminal: Terminal): Promise<void> {
  const step = process.env[rolesVariable];
  if (step !== undefined)
    return terminal.document({ roles: await rolesOf(JSON.parse(step) as RolesOptions, terminal) });

  await performInit(path, terminal, async (directory): Promise<Setup> => {
    const file = flags.compose ?? composeFileIn(path);
    if (file === undefined) {
      assertNoProjectFlags(flags);
      return moduleSetup(directory);
    }

    const answered = await withAnswers(flags, terminal);
    const choice = { file: file.split(","), profiles: flags.profile?.split(","), allow: flags.allow?.split(",") };
    // The workflow is written even if Docker Compose is missing. The search for roles reports that, and any damaged file.
    const canBreak = answered.test === "effects" && (await hasBreakableLink(choice).catch(() => false));
    const { options, guide, source, ...setup } = composeSetup(file, answered, path, canBreak);
    return {
      ...setup,
      project: {
        guide,
        source,
        rolesFile: minosFileOf(options.file[0] ?? ""),
        findRoles: (writesFiles) => findRoles(options, writesFiles, terminal),
      },
    };
  });
}

function assertNoProjectFlags(flags: ProjectFlags): void {
  const stray = (["test", "language", "client", "profile", "allow"] as const).find((flag) => flags[flag] !== undefined);
  if (stray !== undefined) throw new UsageError(`--${stray} needs --compose`, "add --compose docker-compose.yml");
}

/**
 * Finds the role of each service of the compose file, writes the roles, and returns the lines to print. With `mayFail`,
 * a problem of the machine only becomes such a line, so that the other files are still written. A file that is refused
 * is always an error, because none of the next steps would work.
 */
function findRoles(options: RolesOptions, mayFail: boolean, terminal: Terminal): Promise<readonly string[]> {
  return rolesOf(options, terminal).catch((error: unknown) => {
    const { code, message, hint } = failureOf(error);
    if (!mayFail || code !== "machine") throw error;
    const reason = `no roles are written: ${message}`;
    // The last lines of a failed build or boot usually name its cause.
    const lastLines = error instanceof ClusterError ? error.logTail.map((line) => `  ${line}`) : [];
    return [hint === null ? reason : `${reason}; ${hint}`, ...lastLines];
  });
}

/** Calls `writeRoles` here, or in the image of Minos. */
async function rolesOf(options: RolesOptions, terminal: Terminal): Promise<readonly string[]> {
  const files = [options.file].flat();
  const place = await imageFor([{ files, client: options.client }], terminal);
  if (place === null) {
    const find = (signal: AbortSignal) => writeRoles(options, { signal, onProgress: terminal.err });
    return interruptible(terminal, "removing the services", find);
  }

  const cwd = process.cwd();
  const paths = [...place.paths, { path: cwd, isWritable: false }, { path: dirname(files[0] ?? ""), isWritable: true }];
  const command = { ...place, args: ["init"], cwd, paths, environment: { [rolesVariable]: JSON.stringify(options) } };
  return (await documentFromImage<{ readonly roles: readonly string[] }>(command, terminal)).roles;
}
