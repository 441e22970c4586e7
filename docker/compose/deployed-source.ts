// What the sources for `--compose` and `--kubernetes` share. The user's files start the nodes, so such a system brings
// its own backend. Its client comes from `--client`, or from a system that `--system` names, such as etcd.
import { settingsText, unmasked, type Backend } from "../../cluster/index.js";
import { UsageError } from "../../common/index.js";
import { systemOfPlan } from "../../reports/index.js";
import {
  serviceOptions,
  type Plan,
  type SystemWithParts,
  type SystemChoice,
  type SystemSource,
} from "../../run/index.js";
import { clientSource, describeRun, isVariant, namedSource, parseSettingPairs, pathFrom } from "../../plan/index.js";

type Settings = Readonly<Record<string, string>>;

interface BuildOptions extends ReturnType<typeof roleOptionsOf> {
  readonly client: string | undefined;
  readonly system: ((settings: Settings) => Promise<SystemWithParts>) | undefined;
  readonly isDryRun: boolean | undefined;
}

interface Deployment extends Required<Pick<SystemSource, "needs" | "advice">> {
  /** The option that names the files. The backend has the same name, and so has a system that `--system` does not name. */
  readonly option: "compose" | "kubernetes";
  readonly paths: readonly string[];
  /** Why no other backend can run the nodes. */
  readonly whyNoOtherBackend: string;
  build(options: BuildOptions): Promise<{ readonly system: SystemWithParts; readonly on: Backend }>;
}

export function deployedSource(choice: SystemChoice, deployment: Deployment): SystemSource {
  const { client } = choice;
  const { option, paths } = deployment;
  const clientOrNamed = client === undefined ? namedSource(choice) : clientSource(client, choice);
  const chosenServiceOptions = serviceOptions
    .filter((name) => choice[name] !== undefined)
    .map((name) => [name, choice[name]] as const);
  const title = (plan: Plan): string => systemOfPlan({ ...plan, system: paths.join() }, client);

  return {
    ...clientOrNamed,
    options: { ...clientOrNamed.options, [option]: paths.join(), ...Object.fromEntries(chosenServiceOptions) },
    implied: choice.system === option ? ["on", "system"] : ["on"],
    load: (isDryRun) => loadDeployed(choice, deployment, isDryRun),
    bringsNames: true,
    paths: { [option]: paths.join(), ...clientOrNamed.paths },
    relocate: (root) => ({
      ...clientOrNamed.relocate(root),
      [option]: paths.map((path) => pathFrom(root, path)).join(),
    }),
    needs: [...deployment.needs, ...clientOrNamed.needs],
    file: paths[0],
    label: paths.join(),
    title,
    describe(plan) {
      const showsTitle = client !== undefined || isVariant(plan);
      // The nodes of the files are not divided into groups by `--replication`. Setting it to the number of nodes keeps
      // `describeRun` from mentioning groups.
      return describeRun({ ...plan, replication: plan.nodes }, showsTitle ? title(plan) : null);
    },
    advice: { ...clientOrNamed.advice, ...deployment.advice },
    withOwnClient: null,
    fixesNodes: true,
  };
}

/** Turns the options of the command line, which are lists with commas, into those of the library. */
export const roleOptionsOf = ({ settings, targets, serve, exclude, allow }: SystemChoice) => ({
  settings: Object.fromEntries(parseSettingPairs(unmasked(settings ?? "", "--set"))),
  targets: targets?.split(","),
  serve: serve?.split(","),
  exclude: exclude?.split(","),
  allow: allow?.split(","),
});

async function loadDeployed(
  choice: SystemChoice,
  deployment: Deployment,
  isDryRun?: boolean,
): Promise<SystemWithParts> {
  const { option, whyNoOtherBackend } = deployment;
  const { system: systemName = option, on: backendName = "auto", client } = choice;
  if (backendName !== "auto" && backendName !== option)
    throw new UsageError(
      `--on ${backendName} cannot be combined with --${option}, because ${whyNoOtherBackend}`,
      "leave --on out",
    );

  // `build` splits the settings of `--set`, and passes those of the named system to this function.
  const loadNamedSystem = (settings: Settings) =>
    namedSource({ ...choice, settings: settingsText(Object.entries(settings)) }).load();
  const { system, on } = await deployment.build({
    ...roleOptionsOf(choice),
    client,
    isDryRun,
    system: systemName === option ? undefined : loadNamedSystem,
  });
  return { ...system, parts: { ...system.parts, backends: [on] } };
}
