// Finds the source of a system. `run/prepare/source.ts` has the interface. The extensions, such as that for Maelstrom
// programs, are asked first. Then `--compose`, `--kubernetes`, `--client` and `--system` decide, in that order.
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
import type { SystemWithParts, SystemChoice, SystemSource } from "../../run/index.js";
import type { PlanExtension } from "../extension.js";
import { clientSource, meansRunningSystem, runningSource } from "./client.js";
import { composeSource } from "../../docker/compose/source.js";
import { assertOptionsFitFiles } from "../../docker/compose/deployed-source.js";
import { kubernetesSource } from "../../extensions/kubernetes/source.js";
import { namedSource } from "./named.js";
import { isPath } from "./paths.js";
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
  const [extensionSource] = installedExtensions<PlanExtension>().flatMap(
    (extension) => extension.sourceOf?.(choice) ?? [],
  );
  if (extensionSource !== undefined) return extensionSource;

  const source = withWorkloadModules(selectBuiltInSource(choice), choice);
  return {
    ...source,
    // Finding a source must not fail, so options that do not apply are refused only when the system is loaded.
    async load(isDryRun) {
      if (choice.program !== undefined)
        throw new UsageError("--program: this build of Minos cannot run Maelstrom programs");
      assertOptionsFitFiles(choice);
      return source.load(isDryRun);
    },
  };
}

function selectBuiltInSource(choice: SystemChoice): SystemSource {
  const { compose, kubernetes, client } = choice;
  if (compose !== undefined) return composeSource(compose, choice);
  if (kubernetes !== undefined) return kubernetesSource(kubernetes, choice);
  if (client === undefined) return namedSource(choice);
  return meansRunningSystem(choice) ? runningSource(client, choice) : clientSource(client, choice);
}

/**
 * Whether a hunt, a search through many short runs, uses the simulation for this system. It does if the system can be
 * simulated, unless `on` says otherwise. Rejects as `load` does.
 */
export async function huntsInSimulation(choice: SystemChoice): Promise<boolean> {
  const { on = "auto", compose, kubernetes, client } = choice;
  const source = sourceOf(choice);
  if (on !== "auto") return on === "simulation";
  // Only the source of a Maelstrom program has `drawsLoad`, and its hunts run in virtual time.
  if (source.drawsLoad) return true;
  if ((compose ?? kubernetes ?? client) !== undefined) return false;
  if (!isPath(source.name)) return source.name === "store";

  // A user's module can be simulated if it brings code for simulated nodes, in its field `deterministic`.
  const system = await source.load();
  return system.deterministic !== undefined;
}
