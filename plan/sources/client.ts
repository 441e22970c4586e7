// The sources of `--client`: a named system whose client it replaces, and a system that already runs.
import { hideSetting, settingsText } from "../../cluster/index.js";
import { describeClient, runningName, runningSystem, withClient } from "../../cluster/clients/command/index.js";
import { systemOfPlan } from "../../reports/index.js";
import { unknownName, UsageError } from "../../common/index.js";
import { password } from "../../system/index.js";
import { pairsIn } from "../settings.js";
import { commandAdvice } from "./advice.js";
import { describeRun, namedSource } from "./named.js";
import type { SystemChoice, SystemSource } from "./source.js";

/** Starts the client once. `others` are the settings that it does not declare. Throws UsageError. */
async function askClient(client: string, { on, settings }: SystemChoice, isDryRun?: boolean) {
  if (on === "simulation")
    throw new UsageError("--client: a simulation has no addresses that a client could dial", "use --on local");
  const pairs = pairsIn(settings);
  const told = await describeClient(client, { environment: Object.fromEntries(pairs), isDryRun });
  const others = pairs.filter(([setting]) => !told.settings.includes(setting));
  const environment = Object.fromEntries(pairs.filter((pair) => !others.includes(pair)));
  for (const [name, value] of Object.entries(environment)) hideSetting(name, value);
  return { described: { ...told, environment }, others };
}

export function clientSource(client: string, choice: SystemChoice): SystemSource {
  const named = namedSource(choice);
  return {
    ...named,
    options: { client },
    async load(isDryRun) {
      const { described, others } = await askClient(client, choice, isDryRun);
      const system = await namedSource({ ...choice, settings: settingsText(others) }).load();
      return withClient(system, { ...described, environment: { ...described.environment, MINOS_PASSWORD: password } });
    },
    commands: [client],
    needsCheckout: true,
    needs: [`the client ${client}`, ...named.needs],
    title: (plan) => systemOfPlan(plan, client),
    describe: (plan) => describeRun(plan, systemOfPlan(plan, client)),
    advice: commandAdvice,
    withOwnClient: ({ client: _client, ...own }) => own,
  };
}

/** A client alone never means the store. */
export const namesRunning = ({ system = runningName }: SystemChoice): boolean => system === runningName;

export const runningSource = (client: string, choice: SystemChoice): SystemSource => ({
  ...clientSource(client, choice),
  async load(isDryRun) {
    const { on = "auto" } = choice;
    if (!["auto", "simulation", runningName].includes(on))
      throw new UsageError(
        `--on ${on}: --client names no system to start there`,
        "add --system NAME or --compose FILE",
      );
    const { described, others } = await askClient(client, choice, isDryRun);
    const [[stranger] = []] = others;
    if (stranger !== undefined)
      throw described.settings.length > 0
        ? unknownName("setting of the client", stranger, described.settings, "--set: ")
        : new UsageError(`--set ${stranger}: the client declares no settings`, "list them in its answer to describe");
    const running = runningSystem(described);
    return { ...running.system, parts: { backends: [running.on] } };
  },
  bringsNames: true,
  assertNemesis(nemesis) {
    if (nemesis === "none") return;
    throw new UsageError(
      "--client names no system that Minos could start and inject faults into",
      "add --compose FILE or --system NAME; or add --nemesis none to load and judge a system that already runs",
    );
  },
  describe: ({ workload }) => `${workload.name} on a system that already runs, with the client "${client}":`,
  hasLogs: false,
  withOwnClient: null,
});
