// Finds the source of a system. `run/prepare/source.ts` has the interface. `--program` decides first, and then the
// other extensions are asked in the order of their names. Without an answer of theirs, `--client` and `--system` decide.
import { dirname, join } from "node:path";
import {
  hideCommand,
  isProgramFile,
  keepSecretsOf,
  namesIn,
  unmasked,
  withholdProjectSecrets,
} from "../../cluster/index.js";
import { installedExtensions, UsageError } from "../../common/index.js";
import { serviceOptions, type SystemWithParts, type SystemChoice, type SystemSource } from "../../run/index.js";
import type { PlanExtension } from "../extension.js";
import { clientSource, meansRunningSystem, runningSource } from "./client.js";
import { namedSource } from "./named.js";
import { withWorkloadModules } from "./workload-module.js";

/** The source of the system that a plan or a command names. It loads nothing, and so it never fails. */
export const sourceOf = (choice: SystemChoice): SystemSource => ({
  ...selectSource(choice),
  load: (isDryRun) => loadWithSecrets(choice, isDryRun),
});

/** The options that may hold secrets, and their flags. */
const flagsOfSecretOptions = { settings: "--set", client: "--client", program: "--program" } as const;

/**
 * Loads a system with its real secrets. A stored plan has a placeholder for each secret, such as a password in a
 * client's command. Only the system gets the secret itself, and whatever Minos writes keeps the placeholder.
 */
async function loadWithSecrets(choice: SystemChoice, isDryRun?: boolean): Promise<SystemWithParts> {
  const realValues: Record<string, string> = {};
  for (const [name, flag] of Object.entries(flagsOfSecretOptions)) {
    const text = choice[name as keyof typeof flagsOfSecretOptions];
    if (text !== undefined) realValues[name] = unmasked(text, flag);
  }

  const source = selectSource({ ...choice, ...realValues });
  const modules = source.paths.system === undefined ? [] : withProgramsBeside(source.paths.system);
  // The hash of a replay covers the masked history, and so must not depend on the files beside a Maelstrom program.
  const readsProject = source.commands.length + modules.length > 0 && source.isEditedInPlace !== true;
  if (readsProject) withholdProjectSecrets(source.commands, modules);
  for (const command of source.commands) hideCommand(command);
  const system = await source.load(isDryRun);
  // The secrets are kept in a cache on this machine, so that the stored plan can be run again.
  for (const text of Object.values(realValues)) keepSecretsOf(text);
  return system;
}

/** A module often computes the path of its server, so the programs beside it may lead to secrets too. */
function withProgramsBeside(module: string): readonly string[] {
  const programs = namesIn(dirname(module)).filter(isProgramFile);
  return [module, ...programs.map((name) => join(dirname(module), name))];
}

function selectSource(choice: SystemChoice): SystemSource {
  const ofExtensions = installedExtensions<PlanExtension>().flatMap((extension) => extension.sourceOf?.(choice) ?? []);
  // A program brings its own workloads, and has its own words for the options that do not suit it.
  const ofProgram = ofExtensions.find(({ options }) => options.program !== undefined);
  if (ofProgram !== undefined) return ofProgram;

  const source = withWorkloadModules(ofExtensions[0] ?? selectBuiltInSource(choice), choice);
  return {
    ...source,
    // Finding a source must not fail, so options that do not apply are refused only when the system is loaded.
    async load(isDryRun) {
      assertOptionsAreAnswered(choice, ofExtensions);
      assertOptionsFitFiles(choice);
      return source.load(isDryRun);
    },
  };
}

function selectBuiltInSource(choice: SystemChoice): SystemSource {
  const { client } = choice;
  if (client === undefined) return namedSource(choice);
  return meansRunningSystem(choice) ? runningSource(client, choice) : clientSource(client, choice);
}

/** The options that only the source of an extension understands, and what each of them names. */
const optionsOfExtensions = [
  ["program", "Maelstrom programs"],
  ["compose", "compose files"],
  ["kubernetes", "manifests"],
] as const;

/** Throws UsageError if the extension for an option is missing, because the run would silently test another system. */
function assertOptionsAreAnswered(choice: SystemChoice, sources: readonly SystemSource[]): void {
  for (const [option, subject] of optionsOfExtensions) {
    const isAnswered = sources.some(({ options }) => options[option] !== undefined);
    if (choice[option] !== undefined && !isAnswered)
      throw new UsageError(`--${option}: this build of Minos cannot run ${subject}`);
  }
}

/** Throws UsageError if the choice names both sorts of files, or has an option for files that it does not name. */
function assertOptionsFitFiles(choice: SystemChoice): void {
  const { compose, kubernetes, profile } = choice;
  if (compose !== undefined && kubernetes !== undefined)
    throw new UsageError("--compose cannot be combined with --kubernetes", "leave one of them out");
  if (compose === undefined && profile !== undefined)
    throw new UsageError("--profile applies only to a compose file", "add --compose FILE");

  const roleOption = serviceOptions.find((option) => choice[option] !== undefined);
  if ((compose ?? kubernetes) === undefined && roleOption !== undefined)
    throw new UsageError(
      `--${roleOption} applies only to a compose file or to manifests`,
      "add --compose FILE or --kubernetes PATH",
    );
}
