// Turns `--client` into a system: one whose client it replaces, or one that already runs.
import { type System, settingsText } from "../cluster/index.js";
import { describeClient, runningName, runningSystem, withClient } from "../cluster/clients/command/index.js";
import { composeName } from "../docker/compose/index.js";
import { unknownWord, UsageError, type OptionValues, type SystemWithParts } from "../run/index.js";
import { password } from "../system/index.js";
import type { SystemChoice } from "./real-systems.js";
import { pairsIn } from "./settings.js";

/** Whether the words ask for a system that already runs. A client alone never means the store. */
export const namesRunning = ({ client, compose, program, system = runningName }: OptionValues): boolean =>
  client !== undefined && compose === undefined && program === undefined && system === runningName;

/** Whether a stored plan loads a system that already runs. */
export const isOfRunning = ({ on }: { readonly on: string }): boolean => on === runningName;

/** The name of the system that the words ask for. */
export const systemWordOf = (given: OptionValues): string =>
  given.system ?? (given.compose === undefined ? (namesRunning(given) ? runningName : "store") : composeName);

/** Throws UsageError unless the user has agreed to a run without faults. */
export function refuseFaultsOfRunning(given: OptionValues): void {
  if (!namesRunning(given) || given.nemesis === "none") return;
  throw new UsageError(
    "--client names no system that Minos could start and strike",
    "add --compose FILE or --system NAME; or add --nemesis none to load and judge a system that already runs",
  );
}

/** `load` gives the named system, with the settings that the client does not declare. Throws UsageError. */
export async function systemWithClient(
  name: string,
  client: string,
  choice: SystemChoice,
  load: (choice: SystemChoice) => Promise<System>,
): Promise<SystemWithParts> {
  const { on = "auto" } = choice;
  if (on === "simulation")
    throw new UsageError("--client: a simulation has no addresses that a client could dial", "use --on local");
  if (name === runningName && on !== "auto" && on !== runningName)
    throw new UsageError(`--on ${on}: --client names no system to start there`, "add --system NAME or --compose FILE");
  const pairs = pairsIn(choice.settings);
  const told = await describeClient(client, { environment: Object.fromEntries(pairs) });
  const others = pairs.filter(([setting]) => !told.settings.includes(setting));
  const described = { ...told, environment: Object.fromEntries(pairs.filter((pair) => !others.includes(pair))) };
  if (name !== runningName) {
    const settings = settingsText(others);
    const environment = { ...described.environment, MINOS_PASSWORD: password };
    return withClient(await load({ ...choice, settings }), { ...described, environment });
  }
  const [[stranger] = []] = others;
  if (stranger !== undefined)
    throw told.settings.length > 0
      ? unknownWord("setting of the client", stranger, told.settings, "--set: ")
      : new UsageError(`--set ${stranger}: the client declares no settings`, "list them in its answer to describe");
  const running = runningSystem(described);
  return { ...running.system, parts: { backends: [running.on] } };
}
