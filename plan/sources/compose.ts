// The source of `--compose`. Its system brings its backend, and may be a named one that runs in the file's containers.
import { settingsText, unmasked } from "../../cluster/index.js";
import { compose, composeInputs, composeName } from "../../docker/compose/index.js";
import { systemOfPlan } from "../../reports/index.js";
import { UsageError } from "../../common/index.js";
import { type Plan, type SystemWithParts } from "../../run/index.js";
import { pairsIn } from "../settings.js";
import { composeAdvice } from "./advice.js";
import { clientSource } from "./client.js";
import { describeRun, isVariant, namedSource } from "./named.js";
import { pathFrom, serviceOptions, type SystemChoice, type SystemSource } from "./source.js";

/** `file` may be several paths with commas between them. */
export function composeSource(file: string, choice: SystemChoice): SystemSource {
  const { client } = choice;
  const files = file.split(",");
  const inner = client === undefined ? namedSource(choice) : clientSource(client, choice);
  const services = serviceOptions.flatMap((name) =>
    choice[name] === undefined ? [] : [[name, choice[name]] as const],
  );
  const title = (plan: Plan): string => systemOfPlan({ ...plan, system: file }, client);
  return {
    ...inner,
    options: { ...inner.options, compose: file, ...Object.fromEntries(services) },
    implied: choice.system === composeName ? ["on", "system"] : ["on"],
    load: (isDryRun) => load(files, choice, isDryRun),
    bringsNames: true,
    paths: { compose: file, ...inner.paths },
    relocate: (root) => ({ ...inner.relocate(root), compose: files.map((one) => pathFrom(root, one)).join() }),
    inputs: () => composeInputs({ ...optionsOf(choice), file: files }),
    needsCheckout: true,
    needs: [`the compose file ${file}`, ...inner.needs],
    needsDockerFor: "a compose file",
    file: files[0],
    title,
    describe: (plan) =>
      describeRun({ ...plan, replication: plan.nodes }, client !== undefined || isVariant(plan) ? title(plan) : null),
    advice: { ...inner.advice, ...composeAdvice },
    withOwnClient: null,
    fixesNodes: true,
  };
}

const optionsOf = ({ settings, targets, serve, exclude, allow, profile }: SystemChoice) => ({
  settings: Object.fromEntries(pairsIn(unmasked(settings ?? "", "--set"))),
  targets: targets?.split(","),
  serve: serve?.split(","),
  exclude: exclude?.split(","),
  allow: allow?.split(","),
  profiles: profile?.split(","),
});

async function load(file: readonly string[], choice: SystemChoice, isDryRun?: boolean): Promise<SystemWithParts> {
  const { system: name = composeName, on: asked = "auto", client } = choice;
  if (asked !== "auto" && asked !== composeName)
    throw new UsageError(`--on ${asked}: the services of a compose file run in its own containers`, "leave --on out");
  const named = (settings: Readonly<Record<string, string>>) =>
    namedSource({ ...choice, settings: settingsText(Object.entries(settings)) }).load();
  const own = name === composeName ? undefined : named;
  const { system, on } = await compose({ ...optionsOf(choice), file, client, isDryRun, system: own });
  return { ...system, parts: { ...(system as SystemWithParts).parts, backends: [on] } };
}

/** Throws UsageError if the choice has an option that only a compose file takes. */
export function assertNoServices(choice: SystemChoice): void {
  const idle = serviceOptions.find((option) => choice[option] !== undefined);
  if (idle !== undefined) throw new UsageError(`--${idle} applies only to a compose file`, "add --compose FILE");
}
