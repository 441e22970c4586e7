// Makes systems of a client's description.
import {
  ClusterError,
  completeSystem,
  type AdminAction,
  type PlanDefaults,
  type System,
  type SystemDescription,
} from "../../index.js";
import { CommandClients, defaultRecoveryMs, defaultTimeoutMs } from "./clients.js";
import type { DescribedClient } from "./describe.js";

/** The workload that the client asks for, else `fallback`. Without either, a plan takes one that fits its functions. */
function defaultsOf(described: DescribedClient, fallback?: string): PlanDefaults {
  const { consistency, workload = fallback } = described;
  return { ...(workload === undefined ? {} : { workload }), ...(consistency === undefined ? {} : { consistency }) };
}

/** The admin actions that the client offers replace those of the same name. */
function adminActionsOf({ admin_actions: offered }: DescribedClient, own: System["adminActions"] = {}) {
  const actions = Object.entries(offered ?? {}).map(([name, action]): [string, AdminAction] => [
    name,
    { ...action, perform: async ({ clients, node }) => (await clients?.perform?.(name, node)) ?? null },
  ]);
  return offered && { adminActions: { ...own, ...Object.fromEntries(actions) } };
}

/** The same system with the command as its client. It keeps its own status, and cannot be simulated. */
export function withClient(description: SystemDescription, described: DescribedClient): System {
  const system = completeSystem(description);
  const { functions, routes } = described;
  // A system without defaults has groups of three, and one with defaults has a single group.
  const { workload, ...defaults }: PlanDefaults = system.defaults ?? { replication: 3 };
  const hasAll = system.functions.every((name) => functions.includes(name));
  const lacking = system.membership?.functions?.find((name) => !functions.includes(name));
  const fixed = lacking === undefined ? null : `the client lacks the function ${lacking}`;
  const made: System = {
    ...system,
    ...adminActionsOf(described, system.adminActions),
    functions,
    clientCommand: described.command,
    clientsRoute: routes,
    buffered: described.buffered ?? [],
    maxValueBytes: undefined,
    repeatsRequests: false,
    ...(fixed === null
      ? {}
      : { unsupportedFaults: { ...system.unsupportedFaults, "change-members": fixed, "spare-nodes": fixed } }),
    defaults: { ...defaults, ...defaultsOf(described, hasAll ? workload : undefined) },
    clientsAt: (site) => new CommandClients(described, site, { givesStatus: false }),
  };
  delete made.deterministic;
  return made;
}

/** A system of which only the client is known. Its backend starts the nodes, and asks the clients for statuses. */
export function systemOfClient(name: string, described: DescribedClient): System {
  const unknown = (what: string) => (): never => {
    throw new ClusterError(`Minos knows only the client of ${name}, so it cannot ${what}`);
  };
  return completeSystem({
    name,
    functions: described.functions,
    ports: { client: 0, peer: 0, admin: 0 },
    timing: { electionTimeoutMs: 2_000 },
    defaults: {
      rate_per_s: 100,
      operation_timeout_ms: defaultTimeoutMs,
      recovery_bound_ms: defaultRecoveryMs,
      ...defaultsOf(described),
    },
    ...adminActionsOf(described),
    electsLeaders: described.hasStatus,
    clientCommand: described.command,
    clientsRoute: described.routes,
    buffered: described.buffered ?? [],
    launch: unknown("start a node"),
    status: unknown("ask a node itself"),
    connect: unknown("connect without it"),
    clientsAt: (site) => new CommandClients(described, site, { givesStatus: true }),
  });
}
