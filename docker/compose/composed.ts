// Builds the system and the backend of a test from a compose file and a client.
//
// The client, or a `System` of the user's, says how to talk to the system. The compose file says which nodes there are
// and how they start. `adaptToProject` merges the two into one `System`.
import { isDeepStrictEqual } from "node:util";
import { either, unknownName, UsageError } from "../../common/index.js";
import {
  completeSystem,
  hideCommand,
  hideSetting,
  needsLeader,
  nodeName,
  thresholdsIn,
  type Backend,
  type NodeName,
  type System,
  type SystemDescription,
  settingsText,
} from "../../cluster/index.js";
import {
  describeClient,
  systemOfClient,
  withClient,
  withKeyPrefix,
  type DescribedClient,
} from "../../cluster/clients/command/index.js";
import { abandonedRuns } from "../index.js";
import { withLoneClient } from "./client-service.js";
import { ComposeCluster } from "./cluster.js";
import { mapValues, tiersOf, without } from "./file/model.js";
import { readProject, type Project } from "./file/project.js";
import { describeRoles, type Roles, type ServiceChoice } from "./file/roles.js";
import { hideVariables } from "./file/secrets.js";
import { clientPartition } from "./links/client-partition.js";
import { upgradeToImage } from "./upgrade.js";

type Settings = Readonly<Record<string, string>>;

export interface ComposeOptions extends ServiceChoice {
  /** The path of the compose file, or several that Compose merges in their order. */
  readonly file: string | readonly string[];
  /** The shell command of a client that speaks JSON lines (docs/clients.md). */
  readonly client?: string | undefined;
  /**
   * A description whose client, status and timing apply; its `launch` is not used. If this is a function, it is called
   * with the settings that neither the file nor `client` knows.
   */
  readonly system?: SystemDescription | ((settings: Settings) => Promise<SystemDescription>) | undefined;
  /** Variables for the file, and for the client's environment. */
  readonly settings?: Settings | undefined;
  /** Starts no client, and needs none. The result then serves only to show the roles and the possible faults. */
  readonly isDryRun?: boolean | undefined;
}

export interface Composed {
  readonly system: System;
  readonly on: Backend;
}

/** Implements `compose` of index.ts. `name` names the backend, and the system if the user describes none. */
export async function buildComposedTest(name: string, options: ComposeOptions): Promise<Composed> {
  const { isDryRun = false, settings = {} } = options;
  // A dry run needs no client, so an empty command stands in for one.
  const defaultClient = isDryRun && !options.system ? "" : undefined;
  const { client = defaultClient } = options;
  const file = String(options.file);
  if (client === undefined && options.system === undefined)
    throw new UsageError(
      "--compose needs a client",
      `add --client COMMAND; \`minos init --compose ${file} --language python\` writes one`,
    );

  const project = await readProject(options.file, options, settings);
  hideVariables(project.files, project.model, settings);
  hideCommand(client ?? "");
  const described = client === undefined ? null : await describeProjectClient(project, client, settings, isDryRun);

  const declared = described?.settings ?? [];
  // The settings that neither the client nor the file knows can only be meant for the user's system.
  const unclaimed = await project.unused(Object.keys(settings).filter((key) => !declared.includes(key)));
  const { system: systemOption } = options;
  const [unknownSetting] = unclaimed;
  if (unknownSetting !== undefined && typeof systemOption !== "function") {
    const clientSettings = declared.length === 0 ? "no settings" : `only ${either(declared)}`;
    throw new UsageError(
      `--set ${unknownSetting}: ${file} has no such variable, and the client declares ${clientSettings}`,
      `write \${${unknownSetting}} in the file, or add "${unknownSetting}" to the client's \`settings\` (docs/own-system.md#6-make-it-fail-once)`,
    );
  }

  const systemSettings = Object.fromEntries(Object.entries(settings).filter(([key]) => unclaimed.includes(key)));
  for (const [key, value] of Object.entries(settings)) if (!unclaimed.includes(key)) hideSetting(key, value);
  const userSystem = typeof systemOption === "function" ? await systemOption(systemSettings) : systemOption;
  const base = systemWithClient(userSystem && completeSystem(userSystem), described, name);

  const { nodes, allowed, thresholds } = project.roles;
  // A copied folder or an external volume may hold keys already, so the clients then use keys with a prefix.
  const mayHaveOldData = Object.keys(project.copies).length > 0 || allowed.includes("external-volumes");
  const projectWith = async (values: Readonly<Record<string, number>>): Promise<Project> =>
    Object.keys(values).length === 0
      ? project
      : readProject(options.file, options, { ...settings, ...mapValues(values, String) });

  // A threshold is a variable whose value the seed draws. One that reaches no service would wrongly count as tested.
  for (const [variable, [value = 0]] of Object.entries(thresholds)) {
    const [low, high] = await Promise.all([projectWith({ [variable]: value }), projectWith({ [variable]: value + 1 })]);
    if (isDeepStrictEqual(low.model, high.model))
      throw new UsageError(
        `${file}: x-minos.thresholds: the file has no variable ${variable}`,
        `use \${${variable}:-DEFAULT}`,
      );
  }

  const system = adaptToProject(mayHaveOldData ? withKeyPrefix(base) : base, project, settings);
  assertAdminActionsFit(described?.admin_actions, system, project.roles);
  return {
    system,
    on: {
      name,
      notes: [...describeRoles(project.roles), ...project.notes],
      nodeNames: () => nodes,
      create: async (cluster) =>
        new ComposeCluster({ ...cluster, project: await projectWith(thresholdsIn(cluster.plan?.thresholds)), client }),
      abandonedRuns: () => abandonedRuns(),
    },
  };
}

/** Throws UsageError if no node could be asked for one of the client's admin actions, which would then test nothing. */
export function assertAdminActionsFit(offered: DescribedClient["admin_actions"], system: System, roles: Roles): void {
  for (const [name, { on, nodes = [] }] of Object.entries(offered ?? {})) {
    const errorPrefix = `the client's admin action ${name}: `;
    const unknown = nodes.find((node) => !roles.reasons.has(node));
    if (unknown !== undefined) throw unknownName("node", unknown, roles.reasons.keys(), errorPrefix);

    const tiers = roles.nodes.filter((node) => nodes.includes(node)).map((node) => system.services?.[node]);
    const peers = roles.nodes.filter((node) => tiers.includes(system.services?.[node]));
    if (peers.some((node) => !nodes.includes(node)))
      throw new UsageError(
        `${errorPrefix}its nodes must be whole tiers`,
        `list ${peers.join(", ")}, or set x-minos.tiers`,
      );
    if (needsLeader[on] && system.electsLeaders === false)
      throw new UsageError(`${errorPrefix}Minos cannot find the leader`, "add `status` to the client");
  }
}

function systemWithClient(userSystem: System | undefined, described: DescribedClient | null, name: string): System {
  if (described !== null)
    return userSystem === undefined ? systemOfClient(name, described) : withClient(userSystem, described);
  if (userSystem === undefined) throw new UsageError("--compose needs a client");
  return userSystem;
}

/**
 * Asks the client what it can do. The client runs where it will run in the test: in its service, or on this machine.
 */
export function describeProjectClient(project: Project, command: string, environment: Settings, isDryRun = false) {
  if (isDryRun || project.roles.client === null) return describeClient(command, { environment, isDryRun });
  return withLoneClient(project, command, (start) => describeClient(command, { environment, start }));
}

/** Returns a time limit of at least 30 s into which three faults of the preset `standard` fit, and so a partition. */
export const defaultTimeLimitMs = (electionTimeoutMs: number): number =>
  Math.max(30_000, 5_000 * Math.ceil((14 * electionTimeoutMs) / 5_000 + 1));

/**
 * Returns all services that run the same program as a server, also those that get no faults.
 * A client library that routes requests itself may discover any of them.
 */
function withReplicas(servers: readonly NodeName[], { model: { services }, roles }: Project): readonly NodeName[] {
  const programOf = (name: string): string => {
    const { image, entrypoint, command } = services[name] ?? {};
    const [first] = [entrypoint ?? [], command ?? []].flat();
    return JSON.stringify([image, String(first).startsWith("-") ? null : first]);
  };

  const programs = new Set(servers.map(programOf));
  const replicas = Object.keys(services).filter((name) => name !== roles.client && programs.has(programOf(name)));
  return replicas.map(nodeName);
}

/** Adapts a system to the project: the compose file decides the nodes, and `x-minos` overrides the timing. */
function adaptToProject(system: System, project: Project, settings: Settings): System {
  const { nodes, servers, client, recoveryBoundMs, leaseMs, claimsDurability, needsSurvivor, ...times } = project.roles;
  const { electionTimeoutMs = system.timing.electionTimeoutMs, bootTimeoutMs = system.timing.bootTimeoutMs } = times;
  const text = settingsText(Object.entries(settings));
  const made: System = {
    ...system,
    // The images decide what runs, whichever release of the system this machine has.
    version: "",
    buildHash: project.hash,
    ...(text === undefined ? {} : { settings: text }),
    servers,
    routesTo: withReplicas(servers, project),
    crashPatterns: [...system.crashPatterns, ...project.roles.crashPatterns],
    services: tiersOf(project.model, [...nodes, ...servers], project.roles.tiers),
    // The file decides the settings, so only it can say that they are durable.
    claimsDurability: claimsDurability ?? false,
    ...(needsSurvivor === undefined ? {} : { needsSurvivor }),
    clockTolerance: project.roles.clockTolerance ?? system.clockTolerance,
    // The file decides where the data is.
    dataFiles: project.roles.dataFiles,
    // Only `launch` could apply those of a description. A variable of `--set` keeps its value.
    thresholds: without(project.roles.thresholds, ...Object.keys(settings)),
    watchThresholds: {},
    upgradeTo: upgradeToImage(system, project),
    timing: {
      ...system.timing,
      electionTimeoutMs,
      bootTimeoutMs,
      stopTimeoutMs: project.stopTimeoutMs,
      ...(leaseMs === undefined ? {} : { leaseMs }),
    },
    defaults: {
      time_limit_ms: defaultTimeLimitMs(electionTimeoutMs),
      // Three clients of a single server would all hang in the first fault, and seldom meet on a key.
      concurrency: 3 * Math.max(3, servers.length),
      ...system.defaults,
      nodes: nodes.length,
      replication: nodes.length,
      ...project.roles.promise,
      ...(recoveryBoundMs === undefined ? {} : { recovery_bound_ms: recoveryBoundMs }),
    },
    faults: [
      ...(system.faults ?? []),
      ...(client === null || system.clientsAt === undefined ? [] : [clientPartition(client)]),
    ],
    refuses: (count, replication) =>
      count === nodes.length && (replication === count || system.clientsAt === undefined)
        ? system.refuses(count, replication)
        : `${project.file} decides the nodes, which form one group: ${nodes.join(", ")}; choose others with --targets`,
  };
  delete made.deterministic;
  return made;
}
