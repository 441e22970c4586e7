// Joins a compose file and a client into the system and the backend of a test.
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
import { mapValues, servicesOf, without } from "./file/model.js";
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
   * A description whose client, status and timing apply; its `launch` is not used. A function gets the
   * settings that neither the file nor `client` knows.
   */
  readonly system?: SystemDescription | ((settings: Settings) => Promise<SystemDescription>) | undefined;
  /** Variables for the file, and for the client's environment. */
  readonly settings?: Settings | undefined;
  /** Starts no client, and needs none. The result only tells the roles and the possible faults. */
  readonly isDryRun?: boolean | undefined;
}

export interface Composed {
  readonly system: System;
  readonly on: Backend;
}

export async function composed(name: string, options: ComposeOptions): Promise<Composed> {
  const { isDryRun = false, client = isDryRun && !options.system ? "" : undefined, settings = {} } = options;
  const file = String(options.file);
  if (client === undefined && options.system === undefined)
    throw new UsageError(
      "--compose needs a client",
      `add --client COMMAND; \`minos init --compose ${file} --language python\` writes one`,
    );
  const project = await readProject(options.file, options, settings);
  hideVariables(project.files, project.model, settings);
  hideCommand(client ?? "");
  const described = client === undefined ? null : await describe(project, client, settings, isDryRun);
  const declared = described?.settings ?? [];
  const others = await project.unused(Object.keys(settings).filter((one) => !declared.includes(one)));
  const { system: given } = options;
  if (others[0] !== undefined && typeof given !== "function")
    throw new UsageError(
      `--set ${others[0]}: ${file} has no such variable, and the client declares ${declared.length === 0 ? "no settings" : `only ${either(declared)}`}`,
      `write \${${others[0]}} in the file, or add "${others[0]}" to the client's \`settings\` (docs/own-system.md#6-make-it-fail-once)`,
    );
  const rest = Object.fromEntries(Object.entries(settings).filter(([one]) => others.includes(one)));
  for (const [one, value] of Object.entries(settings)) if (!others.includes(one)) hideSetting(one, value);
  const own = typeof given === "function" ? await given(rest) : given;
  const base = withOwnClient(own && completeSystem(own), described, name);
  const { nodes, allowed, thresholds } = project.roles;
  const mayHaveOldData = Object.keys(project.copies).length > 0 || allowed.includes("external-volumes");
  const withValues = async (values: Readonly<Record<string, number>>): Promise<Project> =>
    Object.keys(values).length === 0
      ? project
      : readProject(options.file, options, { ...settings, ...mapValues(values, String) });
  // A threshold that reaches no service would pass for tested.
  for (const [one, [value = 0]] of Object.entries(thresholds)) {
    const [low, high] = await Promise.all([withValues({ [one]: value }), withValues({ [one]: value + 1 })]);
    if (isDeepStrictEqual(low.model, high.model))
      throw new UsageError(`${file}: x-minos.thresholds: the file has no variable ${one}`, `use \${${one}:-DEFAULT}`);
  }
  const system = onServices(mayHaveOldData ? withKeyPrefix(base) : base, project, settings);
  assertAdminActionsFit(described?.admin_actions, system, project.roles);
  return {
    system,
    on: {
      name,
      notes: [...describeRoles(project.roles), ...project.notes],
      nodeNames: () => nodes,
      create: async (cluster) =>
        new ComposeCluster({ ...cluster, project: await withValues(thresholdsIn(cluster.plan?.thresholds)), client }),
      abandonedRuns: () => abandonedRuns(),
    },
  };
}

/** An admin action that no node is asked for would pass for tested. Throws UsageError. */
export function assertAdminActionsFit(offered: DescribedClient["admin_actions"], system: System, roles: Roles): void {
  for (const [name, { on, nodes = [] }] of Object.entries(offered ?? {})) {
    const place = `the client's admin action ${name}: `;
    const unknown = nodes.find((one) => !roles.reasons.has(one));
    if (unknown !== undefined) throw unknownName("node", unknown, roles.reasons.keys(), place);
    const tiers = roles.nodes.filter((one) => nodes.includes(one)).map((one) => system.services?.[one]);
    const peers = roles.nodes.filter((one) => tiers.includes(system.services?.[one]));
    if (peers.some((one) => !nodes.includes(one)))
      throw new UsageError(`${place}its nodes must be whole tiers`, `list ${peers.join(", ")}, or set x-minos.tiers`);
    if (needsLeader[on] && system.electsLeaders === false)
      throw new UsageError(`${place}Minos cannot find the leader`, "add `status` to the client");
  }
}

function withOwnClient(own: System | undefined, described: DescribedClient | null, name: string): System {
  if (described !== null) return own === undefined ? systemOfClient(name, described) : withClient(own, described);
  if (own === undefined) throw new UsageError("--compose needs a client");
  return own;
}

/** Asks the client what it can do, where it will run. */
export function describe(project: Project, command: string, environment: Settings, isDryRun = false) {
  if (isDryRun || project.roles.client === null) return describeClient(command, { environment, isDryRun });
  return withLoneClient(project, command, (start) => describeClient(command, { environment, start }));
}

/** Three disturbances of the preset `standard` fit, and so at least one partition. */
export const defaultTimeLimitMs = (electionTimeoutMs: number): number =>
  Math.max(30_000, 5_000 * Math.ceil((14 * electionTimeoutMs) / 5_000 + 1));

/** A library that routes may discover each service that runs the program of a server, also one that gets no faults. */
function withReplicas(servers: readonly NodeName[], { model: { services }, roles }: Project): readonly NodeName[] {
  const programOf = (name: string): string => {
    const { image, entrypoint, command } = services[name] ?? {};
    const [first] = [entrypoint ?? [], command ?? []].flat();
    return JSON.stringify([image, String(first).startsWith("-") ? null : first]);
  };
  const programs = new Set(servers.map(programOf));
  return Object.keys(services).flatMap((name) =>
    name !== roles.client && programs.has(programOf(name)) ? [nodeName(name)] : [],
  );
}

/** The file decides the nodes, and `x-minos` the times. */
function onServices(system: System, project: Project, settings: Settings): System {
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
    services: servicesOf(project.model, [...nodes, ...servers], project.roles.tiers),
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
