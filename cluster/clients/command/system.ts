// Makes systems of a client's description.
import { ClusterError, watchFunctions, type PlanDefaults, type System } from "../../index.js";
import { transactionFunction } from "../../../history/index.js";
import { CommandClients, usualRecoveryMs, usualTimeoutMs } from "./clients.js";
import type { DescribedClient } from "./describe.js";

/** The first workload whose functions a client has is its default. */
const usualWorkloads: readonly (readonly [workload: string, functions: readonly string[]])[] = [
  ["register", ["get", "put", "cas"]],
  ["read-write", ["get", "put"]],
  ["list-append", [transactionFunction]],
  ["queue", ["enqueue", "dequeue", "is-empty"]],
  ["log", ["send", "poll"]],
  ["bank", ["transfer", "balances"]],
  ["set", ["set-add", "set-get"]],
  ["counter", ["counter-add", "counter-get"]],
  ["mutex", ["lease-acquire", "fenced-write", "lease-release"]],
  ["unique-ids", ["generate"]],
  ["watch", watchFunctions],
];

const hasAll = ({ functions }: DescribedClient, wanted: readonly string[]): boolean =>
  wanted.every((one) => functions.includes(one));

/** What the client asks for, else `usual`, else what fits its functions. */
function defaultsOf(described: DescribedClient, usual?: string): PlanDefaults {
  const { isolation } = described;
  const workload = described.workload ?? usual ?? usualWorkloads.find(([, needs]) => hasAll(described, needs))?.[0];
  return { ...(workload === undefined ? {} : { workload }), ...(isolation === undefined ? {} : { isolation }) };
}

/** The same system with the command as its client. It keeps its own status, and cannot be simulated. */
export function withClient<Given extends System>(system: Given, described: DescribedClient): Given {
  const { functions, routes } = described;
  const usual = hasAll(described, system.functions) ? system.defaults?.workload : undefined;
  const lacking = system.membership?.functions?.find((name) => !functions.includes(name));
  const fixed = lacking === undefined ? null : `the client lacks the function ${lacking}`;
  const made: Given = {
    ...system,
    functions,
    clientCommand: described.command,
    clientsRoute: routes,
    repeatsRequests: false,
    ...(fixed === null ? {} : { cannotTake: { ...system.cannotTake, "change-members": fixed, "spare-nodes": fixed } }),
    // A system without defaults has groups of three, and one with defaults has a single group.
    defaults: { ...(system.defaults ?? { replication: 3 }), ...defaultsOf(described, usual) },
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
  return {
    name,
    version: "",
    buildHash: null,
    initialValue: null,
    functions: described.functions,
    peerAddressing: "shared",
    ports: { client: 0, peer: 0, admin: 0 },
    stopSignal: "SIGTERM",
    timing: { electionTimeoutMs: 2_000, bootTimeoutMs: 60_000 },
    defaults: {
      rate_per_s: 100,
      operation_timeout_ms: usualTimeoutMs,
      recovery_bound_ms: usualRecoveryMs,
      ...defaultsOf(described),
    },
    crashPatterns: [],
    filesToCollect: [],
    wipedNodeMayRejoin: false,
    electsLeaders: described.hasStatus,
    clientCommand: described.command,
    clientsRoute: described.routes,
    refuses: () => null,
    groupOfKey: () => 0,
    launch: unknown("start a node"),
    status: unknown("ask a node itself"),
    connect: unknown("connect without it"),
    clientsAt: (site) => new CommandClients(described, site, { givesStatus: true }),
  };
}
