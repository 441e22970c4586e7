// Builds the `System` of a test whose nodes a compose file or the manifests of Kubernetes start.
//
// Two descriptions meet here. A client command, or a `System` such as that of etcd, says how to talk to the nodes. The
// user's files say which nodes there are, and how they are configured. So the files overrule whatever the `System` has
// said about its own way to start nodes.
import { unknownName, UsageError } from "../../../common/index.js";
import { systemOfClient, withClient, type DescribedClient } from "../../../cluster/clients/command/index.js";
import {
  completeSystem,
  hideSetting,
  needsLeader,
  settingsText,
  type NodeName,
  type System,
  type SystemDescription,
} from "../../../cluster/index.js";
import type { Promises } from "./extension.js";

type Settings = Readonly<Record<string, string>>;

/** How a test talks to the nodes that the user's files start. */
export interface ClientChoice<Description extends SystemDescription = SystemDescription> {
  /** The shell command of a client that speaks JSON lines (docs/clients.md). */
  readonly client?: string | undefined;
  /**
   * The object with which the user describes a system to Minos (docs/system-module.md). Its client, its status and its
   * timing apply, but not its `launch`. If this is a function, it is called with those `settings` that neither the
   * files nor `client` use, and returns that object.
   */
  readonly system?: Description | ((settings: Settings) => Promise<Description>) | undefined;
  /** Variables for the client's environment, and for a compose file. */
  readonly settings?: Settings | undefined;
  /** A dry run needs no client. Without one, the result serves only to show the roles and the possible faults. */
  readonly isDryRun?: boolean | undefined;
}

/** What the user's files say about a system. */
export interface Layout {
  /** The name of the files in messages. */
  readonly file: string;
  readonly hash: string;
  readonly nodes: readonly NodeName[];
  readonly servers: readonly NodeName[];
  readonly routesTo: readonly NodeName[];
  readonly tiers: System["services"];
  readonly stopTimeoutMs: number;
  readonly promises: Promises;
}

/**
 * Returns the client's command, or undefined if `system` brings the client. In a dry run, the empty command stands for a
 * client that is yet to be written. Any other test without a client is a UsageError, which names `flag` and `file`.
 */
export function clientCommandOf(
  { client, system, isDryRun }: ClientChoice,
  flag: string,
  file: string,
): string | undefined {
  if (client !== undefined || system !== undefined) return client;
  if (isDryRun === true) return "";

  throw new UsageError(
    `${flag} needs a client`,
    `add --client COMMAND; if you have no client yet, \`minos init ${flag} ${file} --language python\` writes one`,
  );
}

/** A client that is yet to be written is assumed to have `get`, `put` and any setting. */
export const unwrittenClient = (environment: Settings): DescribedClient => ({
  command: "",
  environment,
  functions: ["get", "put"],
  settings: Object.keys(environment),
  hasSetUp: false,
  hasStatus: false,
  routes: false,
});

/**
 * Combines the chosen system and the client command, of which one may be missing. The system gets the settings that
 * `unclaimed` names. `name` is the name of a system that only its client describes.
 */
export async function systemWithClient(
  name: string,
  { system, settings = {} }: ClientChoice,
  client: DescribedClient | null,
  unclaimed: readonly string[],
): Promise<System> {
  // The settings that the client or the files use may be secrets, which Minos must mask in its output.
  for (const [key, value] of Object.entries(settings)) if (!unclaimed.includes(key)) hideSetting(key, value);

  const systemSettings = Object.fromEntries(Object.entries(settings).filter(([key]) => unclaimed.includes(key)));
  const description = typeof system === "function" ? await system(systemSettings) : system;

  if (client !== null)
    return description === undefined ? systemOfClient(name, client) : withClient(description, client);
  if (description === undefined) throw new UsageError(`a test on ${name} needs a client`);
  return completeSystem(description);
}

/**
 * Checks the client's "admin actions", the operator's commands that a fault may send to a node, such as a compaction.
 * Throws UsageError if an action names unknown nodes, names only a part of a tier (a set of nodes that do the same
 * job, such as all brokers), or needs a leader that Minos cannot find.
 */
export function assertAdminActionsFit(
  offered: DescribedClient["admin_actions"],
  system: System,
  roles: { readonly nodes: readonly NodeName[]; readonly reasons: ReadonlyMap<string, string> },
): void {
  for (const [name, { on, nodes = [] }] of Object.entries(offered ?? {})) {
    const errorPrefix = `the client's admin action ${name}: `;
    const unknown = nodes.find((node) => !roles.reasons.has(node));
    if (unknown !== undefined) throw unknownName("node", unknown, roles.reasons.keys(), errorPrefix);

    // The tiers of the nodes that the action names, and then all nodes of those tiers.
    const tiers = roles.nodes.filter((node) => nodes.includes(node)).map((node) => system.services?.[node]);
    const peers = roles.nodes.filter((node) => tiers.includes(system.services?.[node]));
    if (peers.some((node) => !nodes.includes(node)))
      throw new UsageError(
        `${errorPrefix}its list of nodes names only some of the services that run the same program, but it must name all of them`,
        `list ${peers.join(", ")}; if these services do different jobs, group them in x-minos.tiers`,
      );
    if (needsLeader[on] && system.electsLeaders === false)
      throw new UsageError(`${errorPrefix}Minos cannot find the leader`, "add `status` to the client");
  }
}

/**
 * Returns the default duration of a run: 14 election timeouts and 5 s, rounded up to a multiple of 5 s, and at least
 * 30 s. That leaves room for three faults of the nemesis `standard`, one of which is a partition.
 */
export const defaultTimeLimitMs = (electionTimeoutMs: number): number =>
  Math.max(30_000, 5_000 * Math.ceil((14 * electionTimeoutMs) / 5_000 + 1));

/** Adapts a system to the user's files, which decide the nodes, and whose `x-minos` overrides the timing. */
export function adaptToLayout(system: System, layout: Layout, settings: Settings): System {
  const { nodes, servers, promises } = layout;
  const { recoveryBoundMs, leaseMs, needsSurvivor } = promises;
  const electionTimeoutMs = promises.electionTimeoutMs ?? system.timing.electionTimeoutMs;
  const text = settingsText(Object.entries(settings));

  // Only a client that is a command has `clientsAt`. It knows no groups of replicas, so all nodes form one.
  const hasCommandClient = system.clientsAt !== undefined;
  const whySizeIsRefused: System["refuses"] = (count, replication) => {
    const fitsFile = count === nodes.length && (replication === count || !hasCommandClient);
    if (fitsFile) return system.refuses(count, replication);
    return `${layout.file} decides the nodes, which form one group: ${nodes.join(", ")}; choose others with --targets`;
  };

  const adapted: System = {
    ...system,
    // The images decide what runs, so the version of the system on this machine says nothing.
    version: "",
    buildHash: layout.hash,
    ...(text === undefined ? {} : { settings: text }),
    servers,
    routesTo: layout.routesTo,
    crashPatterns: [...system.crashPatterns, ...promises.crashPatterns],
    services: layout.tiers,
    ...(needsSurvivor === undefined ? {} : { needsSurvivor }),
    // The next four fields describe what `launch` does, and nobody calls it.
    shortensTimeouts: false,
    dataFiles: undefined,
    thresholds: {},
    watchThresholds: {},
    timing: {
      ...system.timing,
      electionTimeoutMs,
      bootTimeoutMs: promises.bootTimeoutMs ?? system.timing.bootTimeoutMs,
      stopTimeoutMs: layout.stopTimeoutMs,
      ...(leaseMs === undefined ? {} : { leaseMs }),
    },
    defaults: {
      time_limit_ms: defaultTimeLimitMs(electionTimeoutMs),
      // Each server gets three clients, but there are at least nine. With only three, all would hang in the first
      // fault, and they would seldom use the same key at the same time.
      concurrency: 3 * Math.max(3, servers.length),
      ...system.defaults,
      nodes: nodes.length,
      replication: nodes.length,
      ...promises.promise,
      ...(recoveryBoundMs === undefined ? {} : { recovery_bound_ms: recoveryBoundMs }),
    },
    refuses: whySizeIsRefused,
  };

  // Containers cannot run in Minos' deterministic simulation, even if the user's `System` has nodes for it.
  delete adapted.deterministic;
  return adapted;
}
