// Loads a system for `--compose FILE`, as a `SystemSource` (`run/prepare/source.ts`). The services of the file are the
// nodes, so this system brings its own backend, which runs them. Its client comes from `--client`, or from a system
// that `--system` names, such as etcd. The servers are then still those of the file.
import { settingsText, unmasked } from "../../cluster/index.js";
import { compose, composeInputs, composeName, isolatesRuns } from "../../docker/compose/index.js";
import { systemOfPlan } from "../../reports/index.js";
import { UsageError } from "../../common/index.js";
import {
  serviceOptions,
  type Plan,
  type SystemWithParts,
  type SystemChoice,
  type SystemSource,
} from "../../run/index.js";
import { parseSettingPairs } from "../settings.js";
import { composeAdvice } from "./advice.js";
import { clientSource } from "./client.js";
import { describeRun, isVariant, namedSource } from "./named.js";
import { pathFrom } from "./paths.js";

/** `file` may be several paths with commas between them. */
export function composeSource(file: string, choice: SystemChoice): SystemSource {
  const { client } = choice;
  const files = file.split(",");
  const clientOrNamed = client === undefined ? namedSource(choice) : clientSource(client, choice);
  const chosenServiceOptions = serviceOptions
    .filter((name) => choice[name] !== undefined)
    .map((name) => [name, choice[name]] as const);
  const title = (plan: Plan): string => systemOfPlan({ ...plan, system: file }, client);

  return {
    ...clientOrNamed,
    options: { ...clientOrNamed.options, compose: file, ...Object.fromEntries(chosenServiceOptions) },
    implied: choice.system === composeName ? ["on", "system"] : ["on"],
    load: (isDryRun) => loadCompose(files, choice, isDryRun),
    bringsNames: true,
    paths: { compose: file, ...clientOrNamed.paths },
    relocate: (root) => ({
      ...clientOrNamed.relocate(root),
      compose: files.map((path) => pathFrom(root, path)).join(),
    }),
    inputs: () => composeInputs({ ...composeOptionsOf(choice), file: files }),
    isolatesRuns: () => isolatesRuns({ ...composeOptionsOf(choice), file: files }),
    needsCheckout: true,
    needs: [`the compose file ${file}`, ...clientOrNamed.needs],
    needsDockerFor: "a compose file",
    file: files[0],
    title,
    describe(plan) {
      const showsTitle = client !== undefined || isVariant(plan);
      // The services of a file are not divided into groups by `--replication`. Setting it to the number of nodes keeps
      // `describeRun` from mentioning groups.
      return describeRun({ ...plan, replication: plan.nodes }, showsTitle ? title(plan) : null);
    },
    advice: { ...clientOrNamed.advice, ...composeAdvice },
    withOwnClient: null,
    fixesNodes: true,
  };
}

/** Turns the options of the command line, which are lists with commas, into those of `compose()`. */
const composeOptionsOf = ({ settings, targets, serve, exclude, allow, profile }: SystemChoice) => ({
  settings: Object.fromEntries(parseSettingPairs(unmasked(settings ?? "", "--set"))),
  targets: targets?.split(","),
  serve: serve?.split(","),
  exclude: exclude?.split(","),
  allow: allow?.split(","),
  profiles: profile?.split(","),
});

async function loadCompose(
  files: readonly string[],
  choice: SystemChoice,
  isDryRun?: boolean,
): Promise<SystemWithParts> {
  const { system: systemName = composeName, on: backendName = "auto", client } = choice;
  if (backendName !== "auto" && backendName !== composeName)
    throw new UsageError(
      `--on ${backendName} cannot be combined with --compose, because the services of a compose file always run in their containers`,
      "leave --on out",
    );

  // `compose()` splits the settings of `--set`, and passes those of the named system to this function.
  const loadNamedSystem = (settings: Readonly<Record<string, string>>) =>
    namedSource({ ...choice, settings: settingsText(Object.entries(settings)) }).load();
  const { system, on } = await compose({
    ...composeOptionsOf(choice),
    file: files,
    client,
    isDryRun,
    system: systemName === composeName ? undefined : loadNamedSystem,
  });
  return { ...system, parts: { ...(system as SystemWithParts).parts, backends: [on] } };
}

/** Throws UsageError if the choice has an option that only a compose file takes. */
export function assertNoServices(choice: SystemChoice): void {
  const uselessOption = serviceOptions.find((option) => choice[option] !== undefined);
  if (uselessOption !== undefined)
    throw new UsageError(`--${uselessOption} applies only to a compose file`, "add --compose FILE");
}
