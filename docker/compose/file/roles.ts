// Decides the role of each service of a compose file. A "node" gets faults, a "server" gets the requests of clients,
// and a service may be both or neither.
//
// Three sources decide, each overruling the next: the options --targets, --serve and --exclude; the section `x-minos`
// of the file (extension.ts); and a guess (guess.ts).
import { unknownName, UsageError, parseDuration } from "../../../common/index.js";
import { nodeName, nodeNamePattern, type NodeName, type System } from "../../../cluster/index.js";
import { allowedBy, promisesOf, statedReason, targetsAmong, type Promises, type RoleChoice } from "../roles/index.js";
import { allowedHostsOf, hostConsentForm, isHostConsent, type AllowedHost } from "../seal/allowed-hosts.js";
import { extensionHint, extensionOf, type Extension } from "./extension.js";
import { guessRoles } from "./guess.js";
import { jobsOf, replicasOf, unescapeDollars, withSingleContainers, type Model } from "./model.js";
import { outsideOf, type Outside } from "./outside.js";
import { allowances, type Allowance } from "./safety.js";
import type { ObservedServices } from "./service-facts.js";

/** The options that replace the lists of `x-minos`. Each name is that of a service, or of one of its replicas. */
export interface ServiceChoice extends RoleChoice {
  /** The active profiles. Default: those of `COMPOSE_PROFILES`. */
  readonly profiles?: readonly string[] | undefined;
}

/** The roles of the containers, and the other settings of `x-minos`. A setting that the file lacks is undefined. */
export interface Roles extends Promises {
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
  /** The resources of this machine that the user allows the project to use. */
  readonly allowed: readonly Allowance[];
  /** The hosts outside the project that its containers may reach. */
  readonly allowedHosts: readonly AllowedHost[];
  /** `x-minos.clock_offset` and `clock_drift`: how far clocks may be off before the system may give wrong answers. */
  readonly clockTolerance: System["clockTolerance"];
  /** `x-minos.max_speed`. See `System.maxSpeed`. */
  readonly maxSpeed: number | undefined;
  /** `x-minos.claims_durability`. See `System.claimsDurability`. */
  readonly claimsDurability: boolean | undefined;
  /** `x-minos.tolerates_damage`. See `System.toleratesDamage`. */
  readonly toleratesDamage?: boolean | undefined;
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

  if (client !== null && statedNodes?.includes(client))
    throw new UsageError(`${file}: ${client} is listed to get faults, but it runs the client`, extensionHint);

  const targets = targetsAmong(statedNodes, excluded, choice, file);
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
    return guessedReason ?? statedReason;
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
  const { clock_offset: offset, clock_drift: drift } = extension;
  const parseOffset = (text: string) => (text === "any" ? Infinity : parseDuration(text, originOf("clock_offset")));
  const offsetMs = offset === undefined ? undefined : parseOffset(offset);

  const tiers: Record<string, string> = {};
  for (const [tier, members] of Object.entries(extension.tiers ?? {})) {
    for (const name of resolve(members, originOf(`tiers.${tier}`)) ?? []) tiers[name] = tier;
  }

  return {
    // Compose prints each `$` doubled.
    ...promisesOf({ ...extension, crash_patterns: extension.crash_patterns?.map(unescapeDollars) }, file),
    mayExit: resolve(extension.may_exit, originOf("may_exit")) ?? [],
    allowed: allowancesOf(extension, choice, file),
    allowedHosts: allowedHostsOf(extension, choice, file),
    clockTolerance: offset === undefined && drift === undefined ? undefined : { offsetMs, drift },
    maxSpeed: extension.max_speed,
    claimsDurability: extension.claims_durability,
    toleratesDamage: extension.tolerates_damage,
    dataFiles: extension.data_files,
    tiers,
    thresholds: extension.thresholds ?? {},
  };
}

/** Returns the consents that name no host. */
function allowancesOf(extension: Extension, choice: ServiceChoice, file: string): readonly Allowance[] {
  const withoutHosts = (values: readonly string[] = []) => values.filter((value) => !isHostConsent(value));
  const stated = { ...extension, allow: withoutHosts(extension.allow) };

  // The form of a host is listed only so that the error for an unknown value shows it.
  const names = allowedBy(stated, { allow: withoutHosts(choice.allow) }, [...allowances, hostConsentForm], file);
  return names.flatMap((name) => allowances.filter((allowance) => allowance === name));
}
