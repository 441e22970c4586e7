// Finds the source of a system. `source.ts` has the interface.
import { hideCommand, keepSecretsOf, unmasked } from "../../cluster/index.js";
import { UsageError } from "../../common/index.js";
import { extensions } from "../checkers.js";
import { clientSource, namesRunning, runningSource } from "./client.js";
import { assertNoServices, composeSource } from "./compose.js";
import { namedSource } from "./named.js";
import { isPath, type SystemChoice, type SystemSource } from "./source.js";

/** The source of the system that a plan or a command names. It loads nothing, and so it never fails. */
export const sourceOf = (choice: SystemChoice): SystemSource => ({
  ...kindOf(choice),
  load: (isDryRun) => loadWithSecrets(choice, isDryRun),
});

/** The options that may hold secrets, and their flags. */
const withSecrets = { settings: "--set", client: "--client", program: "--program" } as const;

/** A stored plan has a placeholder for each secret. Only the system gets the secret itself. */
async function loadWithSecrets(choice: SystemChoice, isDryRun?: boolean): ReturnType<SystemSource["load"]> {
  const options = Object.entries(withSecrets).flatMap(([name, flag]) => {
    const text = choice[name as keyof typeof withSecrets];
    return text === undefined ? [] : [[name, unmasked(text, flag)] as const];
  });
  const source = kindOf({ ...choice, ...Object.fromEntries(options) });
  for (const command of source.commands) hideCommand(command);
  const system = await source.load(isDryRun);
  for (const [, text] of options) keepSecretsOf(text);
  return system;
}

function kindOf(choice: SystemChoice): SystemSource {
  const [ofExtension] = extensions.flatMap((extension) => extension.sourceOf(choice) ?? []);
  if (ofExtension !== undefined) return ofExtension;
  const { program, compose, client } = choice;
  const withClient = namesRunning(choice) ? runningSource : clientSource;
  const plain = client === undefined ? namedSource(choice) : withClient(client, choice);
  const source = compose === undefined ? plain : composeSource(compose, choice);
  return {
    ...source,
    async load(isDryRun) {
      if (program !== undefined) throw new UsageError("--program: this build of Minos runs no programs");
      if (compose === undefined) assertNoServices(choice);
      return source.load(isDryRun);
    },
  };
}

/** Whether a hunt simulates the system: it does if it can, unless `on` says otherwise. Rejects as `load` does. */
export async function huntsInSimulation(choice: SystemChoice): Promise<boolean> {
  const { on = "auto", compose, client } = choice;
  const source = sourceOf(choice);
  if (on !== "auto") return on === "simulation";
  if (source.drawsLoad) return true;
  if ((compose ?? client) !== undefined) return false;
  return isPath(source.name) ? (await source.load()).deterministic !== undefined : source.name === "store";
}
