// Builds the system and the backend of a test from a compose file and a client.
//
// The client, or a `System` of the user's, says how to talk to the system. The compose file says which nodes there are
// and how they start. `adaptToProject` merges the two into one `System`.
import { isDeepStrictEqual } from "node:util";
import { either, UsageError } from "../../common/index.js";
import { hideCommand, nodeName, thresholdsIn, type Backend, type NodeName } from "../../cluster/index.js";
import { describeClient, withKeyPrefix, type DescribedClient } from "../../cluster/clients/command/index.js";
import type { DescriptionWithFaults, SystemWithFaults } from "../../nemesis/index.js";
import {
  adaptToLayout,
  assertAdminActionsFit,
  clientCommandOf,
  describeRoles,
  systemWithClient,
  unwrittenClient,
  type ClientChoice,
} from "./roles/index.js";
import { abandonedRuns } from "../index.js";
import { withLoneClient } from "./client-service.js";
import { ComposeCluster } from "./cluster.js";
import { mapValues, tiersOf, without } from "./file/model.js";
import { readProject, type Project } from "./file/project.js";
import type { Roles, ServiceChoice } from "./file/roles.js";
import { learnSecretsOf } from "./file/inputs.js";
import { notesOnLinks } from "./links/calling-links.js";
import { clientPartition } from "./links/client-partition.js";
import { upgradeToImage } from "./upgrade.js";

type Settings = Readonly<Record<string, string>>;

export interface ComposeOptions extends ServiceChoice, ClientChoice<DescriptionWithFaults> {
  /** The path of the compose file, or several that Compose merges in their order. */
  readonly file: string | readonly string[];
}

/** The two parts of a test that come from a compose file: the system, and the backend on which it runs. */
export interface Composed {
  readonly system: SystemWithFaults;
  readonly on: Backend;
}

/** Implements `compose` of index.ts. `name` names the backend, and the system if the user describes none. */
export async function buildComposedTest(name: string, options: ComposeOptions): Promise<Composed> {
  const { settings = {} } = options;
  const file = String(options.file);
  const client = clientCommandOf(options, "--compose", file);

  const project = await readProject(options.file, options, settings);
  // Secrets in the project and in the client's command are masked in all that Minos writes.
  learnSecretsOf(project, settings, client);
  hideCommand(client ?? "");
  const describedClient = client === undefined ? null : await describeProjectClient(project, client, settings);

  const settingsOfClient = describedClient?.settings ?? [];
  // The settings that neither the client nor the file knows can only be meant for the user's system.
  const unclaimed = await project.unused(Object.keys(settings).filter((key) => !settingsOfClient.includes(key)));
  const [unknownSetting] = unclaimed;
  if (unknownSetting !== undefined && typeof options.system !== "function") {
    const clientSettings = settingsOfClient.length === 0 ? "no settings" : `only ${either(settingsOfClient)}`;
    throw new UsageError(
      `--set ${unknownSetting}: ${file} has no such variable, and the client declares ${clientSettings}`,
      `write \${${unknownSetting}} in the file, or add "${unknownSetting}" to the client's \`settings\` (docs/own-system.md#make-it-fail-once)`,
    );
  }

  const base = await systemWithClient(name, options, describedClient, unclaimed);

  const { nodes, allowed, thresholds } = project.roles;
  // A copied folder or an external volume may hold keys already, so the clients then use keys with a prefix.
  const mayHaveOldData = Object.keys(project.copies).length > 0 || allowed.includes("external-volumes");
  /** Returns the project as it is with these further variables. */
  const projectWith = async (values: Readonly<Record<string, number>>): Promise<Project> =>
    Object.keys(values).length === 0
      ? project
      : readProject(options.file, options, { ...settings, ...mapValues(values, String) });

  await assertThresholdsHaveEffect(thresholds, projectWith, file);

  const system = adaptToProject(mayHaveOldData ? withKeyPrefix(base) : base, project, settings);
  assertAdminActionsFit(describedClient?.admin_actions, system, project.roles);
  return {
    system,
    on: {
      name,
      notes: [...describeRoles(project.roles), ...notesOnLinks(project), ...project.notes],
      otherServices: project.roles.others,
      nodeNames: () => nodes,
      create: async (cluster) =>
        new ComposeCluster({ ...cluster, project: await projectWith(thresholdsIn(cluster.plan?.thresholds)), client }),
      abandonedRuns: () => abandonedRuns(),
    },
  };
}

/**
 * A "threshold" is a variable of the file, such as the number of writes between snapshots, whose value each run draws
 * from a list. If the variable reached no service, its values would wrongly count as tested. So this throws UsageError
 * unless two different values give different projects.
 */
async function assertThresholdsHaveEffect(
  thresholds: Roles["thresholds"],
  projectWith: (values: Readonly<Record<string, number>>) => Promise<Project>,
  file: string,
): Promise<void> {
  for (const [variable, [value = 0]] of Object.entries(thresholds)) {
    // Compare the project for the first listed value with that for the next higher number.
    const [low, high] = await Promise.all([projectWith({ [variable]: value }), projectWith({ [variable]: value + 1 })]);
    if (isDeepStrictEqual(low.model, high.model))
      throw new UsageError(
        `${file}: x-minos.thresholds: the file has no variable ${variable}`,
        `write \${${variable}:-DEFAULT} where the file sets this limit, or remove the variable from x-minos.thresholds`,
      );
  }
}

/**
 * Asks the client what it can do. The client runs where it will run in the test: in its service, or on this machine.
 */
export async function describeProjectClient(
  project: Project,
  command: string,
  environment: Settings,
): Promise<DescribedClient> {
  if (command === "") return unwrittenClient(environment);
  if (project.roles.client === null) return describeClient(command, { environment });
  return withLoneClient(project, command, (start) => describeClient(command, { environment, start }));
}

/**
 * Returns all services that run the same program as a server, also those that get no faults.
 * A client library that routes requests itself may discover any of them.
 */
function withReplicas(servers: readonly NodeName[], { model: { services }, roles }: Project): readonly NodeName[] {
  // A program is known by its image and the first word of its command, unless that word is an option.
  const programOf = (name: string): string => {
    const { image, entrypoint, command } = services[name] ?? {};
    const [first] = [entrypoint ?? [], command ?? []].flat();
    return JSON.stringify([image, String(first).startsWith("-") ? null : first]);
  };

  const programs = new Set(servers.map(programOf));
  // The steps of `pre_start` are among the services of the model, but have no role.
  const candidates = Object.keys(roles.serviceNames).filter((name) => name !== roles.client);
  const replicas = candidates.filter((name) => programs.has(programOf(name)));
  return replicas.map(nodeName);
}

/** Adapts a system to the project, with the settings of `x-minos` that only a compose file has. */
function adaptToProject(system: SystemWithFaults, project: Project, settings: Settings): SystemWithFaults {
  const { roles } = project;
  const { nodes, servers, client, claimsDurability } = roles;
  const layout = {
    ...project,
    nodes,
    servers,
    routesTo: withReplicas(servers, project),
    tiers: tiersOf(project.model, [...nodes, ...servers], roles.tiers),
    promises: roles,
  };
  // Clients have a packet filter, and so can be cut off, only if they are commands that run in a service.
  const clientFaults = client !== null && system.clientsAt !== undefined ? [clientPartition(client)] : [];

  return {
    ...adaptToLayout(system, layout, settings),
    // The compose file decides how the system is configured, so only its `x-minos` can claim that writes are durable.
    ...(claimsDurability === undefined ? {} : { claimsDurability }),
    ...(roles.toleratesDamage === true ? { toleratesDamage: true } : {}),
    clockTolerance: roles.clockTolerance ?? system.clockTolerance,
    // The file may add services and settings that rely on time, so only its `x-minos` can promise a speed, but a system
    // that forbids speed does so here too.
    maxSpeed: roles.maxSpeed ?? (system.maxSpeed === 1 ? 1 : undefined),
    dataFiles: roles.dataFiles,
    // The thresholds that the user has fixed with `--set` are not drawn.
    thresholds: without(roles.thresholds, ...Object.keys(settings)),
    upgradeTo: upgradeToImage(system, project),
    faults: [...(system.faults ?? []), ...clientFaults],
  };
}
