// Loads a system for `--client COMMAND`, a client in any language that Minos starts as a process (docs/clients.md).
// With `--system`, the command replaces that system's own client. Alone, it talks to a system that already runs, to
// which Minos can send operations, but which it cannot give any faults. Each case has its `SystemSource`
// (`run/prepare/source.ts`).
import { hideSetting, settingsText, password } from "../../cluster/index.js";
import { describeClient, runningName, runningSystem, withClient } from "../../cluster/clients/command/index.js";
import { systemOfPlan } from "../../reports/index.js";
import { unknownName, UsageError } from "../../common/index.js";
import type { SystemWithParts, SystemChoice, SystemSource } from "../../run/index.js";
import { parseSettingPairs } from "../settings.js";
import { commandAdvice } from "./advice.js";
import { describeRun, namedSource } from "./named.js";

/**
 * Starts the client once, to ask which functions and settings it has. The settings of `--set` that it declares become
 * its environment, and `otherSettings` are the rest. Throws UsageError.
 */
async function askClient(client: string, { on, settings }: SystemChoice) {
  if (on === "simulation")
    throw new UsageError(
      "--client needs real nodes to connect to, so it cannot be used in a simulation",
      "use --on local",
    );

  const pairs = parseSettingPairs(settings);
  const description = await describeClient(client, { environment: Object.fromEntries(pairs) });
  const clientSettings = pairs.filter(([name]) => description.settings.includes(name));
  const otherSettings = pairs.filter(([name]) => !description.settings.includes(name));

  // Any of the client's settings may be a secret, such as a password.
  const environment = Object.fromEntries(clientSettings);
  for (const [name, value] of Object.entries(environment)) hideSetting(name, value);
  return { described: { ...description, environment }, otherSettings };
}

/** The source of a named system whose client is replaced by the command `client`. */
export function clientSource(client: string, choice: SystemChoice): SystemSource {
  const named = namedSource(choice);
  return {
    ...named,
    options: { client },
    async load() {
      const { described, otherSettings } = await askClient(client, choice);
      const system = await namedSource({ ...choice, settings: settingsText(otherSettings) }).load();
      return withClient(system, { ...described, environment: { ...described.environment, MINOS_PASSWORD: password } });
    },
    bringsNames: true,
    commands: [client],
    needs: [`the client ${client}`, ...named.needs],
    title: (plan) => systemOfPlan(plan, client),
    describe: (plan) => describeRun(plan, systemOfPlan(plan, client)),
    advice: commandAdvice,
    withOwnClient: ({ client: _client, ...withoutClient }) => withoutClient,
  };
}

/**
 * Whether a choice with `--client` means a system that already runs. That is so if it names no system. The usual
 * default of `--system`, the store that comes with Minos, does not apply here.
 */
export const meansRunningSystem = ({ system = runningName }: SystemChoice): boolean => system === runningName;

/** The source of a system that already runs, and that Minos knows only through the command `client`. */
export const runningSource = (client: string, choice: SystemChoice): SystemSource => ({
  ...clientSource(client, choice),
  label: `the running system behind the client "${client}"`,
  load: () => loadRunningSystem(client, choice),
  assertNemesis(nemesis) {
    if (nemesis === "none") return;
    throw new UsageError(
      "--client alone does not tell Minos which system to start and to inject faults into",
      "add --compose FILE or --system NAME, so that Minos can start your system; to test a system that already runs, without faults, add --nemesis none",
    );
  },
  describe: ({ workload }) => `${workload.name} on a system that already runs, with the client "${client}":`,
  hasLogs: false,
  withOwnClient: null,
});

async function loadRunningSystem(client: string, choice: SystemChoice): Promise<SystemWithParts> {
  const { on = "auto" } = choice;
  // "simulation" is let through here, because `askClient` refuses it with a better error.
  if (!["auto", "simulation", runningName].includes(on))
    throw new UsageError(
      `--on ${on} needs a system to start, and --client alone names none`,
      "add --system NAME or --compose FILE",
    );

  // Minos starts no system here that could take a setting, so a setting that the client does not declare is an error.
  const { described, otherSettings } = await askClient(client, choice);
  const unknownSetting = otherSettings[0]?.[0];
  if (unknownSetting !== undefined) {
    if (described.settings.length > 0)
      throw unknownName("setting of the client", unknownSetting, described.settings, "--set: ");
    throw new UsageError(
      `--set ${unknownSetting}: the client declares no settings`,
      'list the setting under "settings" in the client\'s answer to describe (docs/clients.md)',
    );
  }

  const running = runningSystem(described);
  return { ...running.system, parts: { backends: [running.on] } };
}
