// Decides the role of each service of a compose file. A "node" gets faults, a "server" gets the requests of clients,
// and a service may be both or neither.
//
// Three sources decide, each overruling the next: the options --targets, --serve and --exclude; the section `x-minos`
// of the file (extension.ts); and a guess (guess.ts).
import { either, messageOf, unknownName, UsageError, parseDuration } from "../../../common/index.js";
import { nodeName, nodeNamePattern, type NodeName, type System } from "../../../cluster/index.js";
import { extensionHint, extensionOf, type Extension } from "./extension.js";
import { guessRoles } from "./guess.js";
import { jobsOf, replicasOf, withSingleContainers, type Model } from "./model.js";
import { outsideOf, type Outside } from "./outside.js";
import { allowances, type Allowance } from "./safety.js";
import type { ObservedServices } from "./service-facts.js";

/** The options that replace the lists of `x-minos`. Each name is that of a service, or of one of its replicas. */
export interface ServiceChoice {
  /** The services that get faults. Default: Minos guesses them (docs/compose.md). */
  readonly targets?: readonly string[] | undefined;
  /** The services that get clients. Default: Minos guesses them. */
  readonly serve?: readonly string[] | undefined;
  /** The services that are left alone. */
  readonly exclude?: readonly string[] | undefined;
  /** Which resources of this machine the file may use (docs/compose.md). It adds to the list of `x-minos`. */
  readonly allow?: readonly string[] | undefined;
  /** The active profiles. Default: those of `COMPOSE_PROFILES`. */
  readonly profiles?: readonly string[] | undefined;
}

/** The roles of the containers, and the other settings of `x-minos`. A setting that the file lacks is undefined. */
export interface Roles {
  /** The containers that get faults. */
  readonly nodes: readonly NodeName[];
  /** The containers that get the requests of clients. */
  readonly servers: readonly NodeName[];
  /** The containers that run for the whole test and get no faults. The client's and those of jobs are not among them. */
  readonly others: readonly string[];
  /** Why each container has its role. */
  readonly reasons: ReadonlyMap<string, string>;
  /** The service of each container. Only replicas have names that differ from that of their service. */
  readonly serviceNames: Readonly<Record<string, string>>;
  /** The service in whose container the clients run, or null if they run on this machine. */
  readonly client: NodeName | null;
  /** The mocks and the hosts whose calls go to the outside service. */
  readonly outside: Outside;
  /** Nodes that end by design when something fails. Minos starts them again. */
  readonly mayExit: readonly NodeName[];
  /** Lines of a log that mean a crash, beside the panics that Minos knows. */
  readonly crashPatterns: readonly RegExp[];
  /** The resources of this machine that the user allows the project to use. */
  readonly allowed: readonly Allowance[];
  readonly electionTimeoutMs: number | undefined;
  readonly bootTimeoutMs: number | undefined;
  readonly recoveryBoundMs: number | undefined;
  /** The consistency that the system promises, which becomes the default of a plan. */
  readonly promise: Pick<NonNullable<System["defaults"]>, "consistency" | "convergence">;
  /** `x-minos.lease`. See `SystemTiming.leaseMs`. */
  readonly leaseMs: number | undefined;
  /** `x-minos.clock_offset` and `clock_drift`: how far clocks may be off before the system may give wrong answers. */
  readonly clockTolerance: System["clockTolerance"];
  /** `x-minos.max_speed`. See `System.maxSpeed`. */
  readonly maxSpeed: number | undefined;
  /** `x-minos.claims_durability`. See `System.claimsDurability`. */
  readonly claimsDurability: boolean | undefined;
  /** `x-minos.tolerates_damage`. See `System.toleratesDamage`. */
  readonly toleratesDamage?: boolean | undefined;
  /** `x-minos.needs_survivor`. See `System.needsSurvivor`. */
  readonly needsSurvivor: boolean | undefined;
  /** `x-minos.data_files`. See `System.dataFiles`. */
  readonly dataFiles: readonly string[] | undefined;
  /**
   * The tier of each container that `x-minos.tiers` lists. A tier is a set of containers that do the same job, such as
   * "brokers". `tiersOf` guesses the tiers of the containers that are not listed.
   */
  readonly tiers: Readonly<Record<string, string>>;
  /** Variables of the file, each with a list of values, from which each run draws one. */
  readonly thresholds: NonNullable<System["thresholds"]>;
}

/** Maps each service that a profile keeps from starting to the advice that would start it. */
type Inactive = Readonly<Record<string, string>>;
/** The user's options. `observations` has what `minos init` saw when it booted the project, to improve the guess. */
type Choice = ServiceChoice & { readonly observations?: ObservedServices };
/** Expands names of services to their containers. `origin` is the option or the field that an error names. */
type ResolveNames = (names: readonly string[] | undefined, origin: string) => readonly NodeName[] | undefined;

const minDurationMs = 100;
const maxDurationMs = 600_000;

/** Decides the roles. Throws UsageError for an unknown service, or for roles that contradict each other. */
export function rolesOf(model: Model, file: string, choice: Choice, inactive: Inactive = {}): Roles {
  const extension = extensionOf(model, file);
  const replicas = new Map(Object.entries(model.services).map(([name, service]) => [name, replicasOf(name, service)]));
  const containers = [...replicas.values()].flat();
  assertUsableNames(containers, file);

  const resolve: ResolveNames = (names, origin) =>
    names?.flatMap((name) => {
      if (Object.hasOwn(inactive, name))
        throw new UsageError(`${origin}: ${name} has a profile that is not active`, inactive[name]);
      const found = replicas.get(name) ?? (containers.includes(name) ? [name] : undefined);
      if (found === undefined) throw unknownName("service", name, replicas.keys(), `${origin}: `);
      return found.map(nodeName);
    });
  // `resolve` refuses a service of an inactive profile. But excluding such a service is harmless, so it is dropped
  // first.
  const lists = { ...extension, exclude: extension.exclude?.filter((name) => !Object.hasOwn(inactive, name)) };
  /** Returns the containers that an option names, or else those in the field of `x-minos`, or else undefined. */
  const statedList = (option: "targets" | "serve" | "exclude", field: "nodes" | "serve" | "exclude") =>
    resolve(choice[option], `--${option}`) ?? resolve(lists[field], `${file}: x-minos.${field}`);

  const client = clientOf(extension, file, resolve);
  const outsideOrigin = `${file}: x-minos.outside`;
  const outside = outsideOf(
    extension.outside ?? [],
    model,
    outsideOrigin,
    (names) => resolve(names, outsideOrigin) ?? [],
  );
  const excluded = statedList("exclude", "exclude") ?? [];
  const statedNodes = statedList("targets", "nodes");
  // No faults go to the excluded services, the client's service, mocks, and jobs, for whose end other services wait.
  const jobs = resolve(jobsOf(model), file) ?? [];
  const leftAlone = new Set([...excluded, client, ...outside.mocks, ...jobs]);

  const mockWithFaults = statedNodes?.find((name) => outside.mocks.includes(name));
  if (mockWithFaults !== undefined)
    throw new UsageError(
      `${outsideOrigin}: the mock ${mockWithFaults} is also listed as a node`,
      "take it out of the nodes; Minos disturbs the calls to a mock, and leaves its container alone",
    );

  // A service may be listed both as a node and as excluded. If one list is an option and the other is in the file, the
  // option wins. If both are options, or both are in the file, that is an error.
  const isOverruled = (choice.targets === undefined) !== (choice.exclude === undefined);
  const contradicted = statedNodes?.find((name) => name === client || (!isOverruled && excluded.includes(name)));
  if (contradicted !== undefined)
    throw new UsageError(
      `${file}: ${contradicted} is listed to get faults, but it is also excluded or runs the client`,
      extensionHint,
    );

  // The nodes that the user has stated, without those that `--exclude` takes away. Undefined if Minos must guess them.
  const targets = statedNodes?.filter((name) => choice.exclude === undefined || !excluded.includes(name));
  const candidates = targets ?? containers.map(nodeName).filter((name) => !leftAlone.has(name));
  const statedServers = statedList("serve", "serve");
  const guess = guessRoles(withSingleContainers(model), candidates, choice.observations ?? {}, statedServers);
  const nodes = [...new Set(targets ?? guess.nodes)].map(nodeName);
  const servers = [...new Set(guess.servers)].map(nodeName);

  const [advice = extensionHint] = Object.values(inactive);
  if (nodes.length === 0) throw new UsageError(`${file}: Minos found no service to inject faults into`, advice);
  if (servers.length === 0)
    throw new UsageError(`${file}: Minos found no service for the clients to connect to`, advice);
  // A server without a network has no address. Clients on this machine would dial 127.0.0.1 instead. There they might
  // reach a real database that the user runs from the same compose file, so such a server is refused.
  const unreachable = servers.find((name) => client === null && model.services[name]?.network_mode === "none");
  if (unreachable !== undefined)
    throw new UsageError(
      `${file}: no client can reach ${unreachable}, which has no network`,
      "name the services that clients should connect to with --serve",
    );

  const reasonOf = (name: NodeName): string => {
    if (name === client) return "runs the client";
    if (outside.mocks.includes(name)) return "a mock, whose calls Minos records and disturbs";
    if (leftAlone.has(name) && !nodes.includes(name) && !excluded.includes(name)) return "awaited as a job";
    // If the user has stated both lists, the guess has decided nothing.
    const guessedReason = statedServers && targets ? undefined : guess.reasons.get(name);
    return guessedReason ?? "as x-minos or an option says";
  };
  const reasons = new Map(containers.map((name) => [name, reasonOf(nodeName(name))]));
  const others = containers.map(nodeName).filter((name) => name !== client && ![...nodes, ...jobs].includes(name));
  const serviceNames = Object.fromEntries(
    [...replicas].flatMap(([service, names]) => names.map((name) => [name, service])),
  );
  return {
    nodes,
    servers,
    others,
    reasons,
    serviceNames,
    client,
    outside,
    ...settingsOf(extension, file, choice, resolve),
  };
}

function assertUsableNames(containers: readonly string[], file: string): void {
  const duplicate = containers.find((name, index) => containers.indexOf(name) !== index);
  if (duplicate !== undefined)
    throw new UsageError(
      `${file}: ${duplicate} is the name of a service, and also the name that Minos gives to a replica of another service`,
      "rename the service",
    );

  const invalid = containers.find((name) => !new RegExp(`^${nodeNamePattern}$`).test(name));
  if (invalid !== undefined) {
    throw new UsageError(
      `${file}: Minos cannot use the name ${invalid}`,
      "rename the service: begin with a letter or a digit, and use at most 63 characters",
    );
  }
}

function clientOf({ client }: Extension, file: string, resolve: ResolveNames): NodeName | null {
  if (client === undefined) return null;

  const containers = resolve([client], `${file}: x-minos.client`) ?? [];
  if (containers.length > 1)
    throw new UsageError(
      `${file}: x-minos.client: ${client} has several replicas, but the client needs a service with exactly one`,
      extensionHint,
    );
  return containers[0] ?? null;
}

/** Parses the settings of `x-minos` that assign no role. Throws UsageError for a wrong value. */
function settingsOf(
  extension: Extension,
  file: string,
  choice: Choice,
  resolve: ResolveNames,
): Omit<Roles, "nodes" | "servers" | "others" | "reasons" | "serviceNames" | "client" | "outside"> {
  const originOf = (field: string): string => `${file}: x-minos.${field}`;
  const durationMsOf = (
    field: "election_timeout" | "boot_timeout" | "recovery_bound" | "lease",
  ): number | undefined => {
    const text = extension[field];
    if (text === undefined) return undefined;
    const ms = parseDuration(text, originOf(field));
    if (ms < minDurationMs || ms > maxDurationMs)
      throw new UsageError(`${originOf(field)}: expected a duration from 100ms to 10m`);
    return ms;
  };

  const { clock_offset: offset, clock_drift: drift, consistency, convergence } = extension;
  const parseOffset = (text: string) => (text === "any" ? Infinity : parseDuration(text, originOf("clock_offset")));
  const offsetMs = offset === undefined ? undefined : parseOffset(offset);

  const tiers: Record<string, string> = {};
  for (const [tier, members] of Object.entries(extension.tiers ?? {})) {
    for (const name of resolve(members, originOf(`tiers.${tier}`)) ?? []) tiers[name] = tier;
  }

  return {
    mayExit: resolve(extension.may_exit, originOf("may_exit")) ?? [],
    crashPatterns: (extension.crash_patterns ?? []).map((text) => parsePattern(text, originOf("crash_patterns"))),
    allowed: [...parseAllowances(extension.allow, originOf("allow")), ...parseAllowances(choice.allow, "--allow")],
    electionTimeoutMs: durationMsOf("election_timeout"),
    bootTimeoutMs: durationMsOf("boot_timeout"),
    recoveryBoundMs: durationMsOf("recovery_bound"),
    leaseMs: durationMsOf("lease"),
    clockTolerance: offset === undefined && drift === undefined ? undefined : { offsetMs, drift },
    maxSpeed: extension.max_speed,
    promise: { ...(consistency && { consistency }), ...(convergence && { convergence }) },
    claimsDurability: extension.claims_durability,
    toleratesDamage: extension.tolerates_damage,
    needsSurvivor: extension.needs_survivor,
    dataFiles: extension.data_files,
    tiers,
    thresholds: extension.thresholds ?? {},
  };
}

/** The roles as the user sees them, in the order of the table. */
const roleLabels = [
  { label: "faults and clients", isNode: true, isServer: true },
  { label: "clients only", isNode: false, isServer: true },
  { label: "faults only", isNode: true, isServer: false },
  { label: "left alone", isNode: false, isServer: false },
];

/** Returns the lines of a table of the roles. Services with the same role for the same reason share a line. */
export function describeRoles({ nodes, servers, reasons }: Roles): readonly string[] {
  const nodeNames = new Set<string>(nodes);
  const serverNames = new Set<string>(servers);

  return roleLabels.flatMap(({ label, isNode, isServer }) => {
    const namesByReason = new Map<string, string[]>();
    for (const [name, reason] of reasons) {
      const hasRole = nodeNames.has(name) === isNode && serverNames.has(name) === isServer;
      if (hasRole) namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), name]);
    }
    return [...namesByReason].map(([reason, names]) => `${label.padEnd(18)}  ${names.join(", ")} (${reason})`);
  });
}

function parsePattern(text: string, origin: string): RegExp {
  try {
    // Compose prints each `$` doubled, which is undone here.
    const pattern = new RegExp(text.replaceAll("$$", "$"));
    if (pattern.test(""))
      throw new Error(`the pattern "${text}" matches even an empty line, so it would match every line of a log`);
    return pattern;
  } catch (error) {
    throw new UsageError(
      `${origin}: ${messageOf(error)}`,
      'write a regular expression of JavaScript, such as "^FATAL "',
    );
  }
}

const parseAllowances = (names: readonly string[] = [], origin: string): readonly Allowance[] =>
  names.map((name) => {
    const known = allowances.find((allowance) => allowance === name);
    if (known === undefined) throw new UsageError(`${origin}: unknown value "${name}"; use ${either(allowances)}`);
    return known;
  });
