// The "model" is a compose project as `docker compose config` prints it: all files are merged, all variables, anchors
// and short forms are resolved, and each `$` in a value is doubled. The fields have the names and meanings of the
// Compose Specification. Only those that Minos reads have a type, and all others are passed on unchanged.

/** The fields that Minos does not read, and passes on unchanged. */
export interface UntypedFields {
  readonly [field: string]: unknown;
}

export interface Mount extends UntypedFields {
  readonly type: string;
  /** A key of the file's `volumes`, or a path. An anonymous volume has none. */
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly bind?: UntypedFields;
  readonly volume?: UntypedFields & { readonly subpath?: string };
}

export interface Build extends UntypedFields {
  /** An absolute path, or a URL. */
  readonly context?: string;
  readonly additional_contexts?: Readonly<Record<string, string>>;
  readonly dockerfile?: string;
  readonly dockerfile_inline?: string;
  readonly args?: UntypedFields;
  readonly labels?: UntypedFields;
}

export interface Service extends UntypedFields {
  readonly image?: string;
  readonly build?: Build;
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  readonly cap_add?: readonly string[];
  readonly container_name?: string;
  readonly depends_on?: Readonly<Record<string, UntypedFields & { readonly condition?: string }>>;
  readonly deploy?: UntypedFields & {
    readonly replicas?: number;
    readonly restart_policy?: { readonly condition?: string };
  };
  readonly devices?: readonly (string | { readonly source: string })[];
  readonly scale?: number;
  readonly environment?: UntypedFields;
  readonly expose?: readonly (string | number)[];
  readonly ports?: readonly (UntypedFields & { readonly target: number; readonly protocol?: string })[];
  readonly healthcheck?: UntypedFields;
  readonly ipc?: string;
  readonly labels?: UntypedFields;
  readonly links?: readonly string[];
  readonly external_links?: readonly string[];
  readonly network_mode?: string;
  readonly networks?: Readonly<Record<string, (UntypedFields & { readonly aliases?: readonly string[] }) | null>>;
  readonly post_start?: readonly UntypedFields[];
  readonly pre_start?: readonly Step[];
  readonly privileged?: boolean;
  readonly profiles?: readonly string[];
  readonly restart?: string;
  readonly security_opt?: readonly string[];
  readonly stop_grace_period?: string;
  readonly sysctls?: UntypedFields;
  readonly tmpfs?: string | readonly string[];
  readonly volumes?: readonly Mount[];
  readonly volumes_from?: readonly string[];
}

/** A step of `pre_start`: a container that must have ended with code 0 before its service starts. */
export interface Step extends Service {
  readonly per_replica?: boolean;
}

/** A network or a volume. */
export interface Resource extends UntypedFields {
  readonly name?: string;
  readonly external?: boolean;
  /** The ranges of addresses that the file fixes for a network. */
  readonly ipam?: UntypedFields & { readonly config?: readonly UntypedFields[] };
  readonly driver?: string;
  readonly driver_opts?: Readonly<Record<string, string>>;
  readonly labels?: UntypedFields;
}

/** A secret or a config, whose content comes from a file or from the variable that `environment` names. */
export interface Content extends UntypedFields {
  readonly file?: string;
  readonly environment?: string;
}

export interface Model extends UntypedFields {
  readonly name: string;
  readonly services: Readonly<Record<string, Service>>;
  readonly jobs?: UntypedFields;
  readonly networks?: Readonly<Record<string, Resource>>;
  readonly volumes?: Readonly<Record<string, Resource>>;
  readonly secrets?: Readonly<Record<string, Content>>;
  readonly configs?: Readonly<Record<string, Content>>;
}

export const mapValues = <T, U>(record: Readonly<Record<string, T>> = {}, map: (value: T, key: string) => U) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));

/** Returns a copy of a record without these fields. */
export const without = <T extends UntypedFields>(record: T, ...fields: readonly string[]): T =>
  Object.fromEntries(Object.entries(record).filter(([field]) => !fields.includes(field))) as T;

/**
 * Doubles each `$`, so that Compose does not take it for a variable. The code has four, because `replaceAll` reads
 * each `$$` of its second argument as one `$`.
 */
export const escapeDollars = (text: string): string => text.replaceAll("$", "$$$$");

/** Turns a value of the model into the text that a container gets. */
export const unescapeDollars = (text: string): string => text.replaceAll("$$", "$");

/** Returns the names of a service's containers: the service's name, or `NAME-1`, `NAME-2`, … for several replicas. */
export function replicasOf(name: string, { deploy, scale }: Service): readonly string[] {
  const count = deploy?.replicas ?? scale ?? 1;
  return count === 1 ? [name] : Array.from({ length: count }, (_, index) => `${name}-${index + 1}`);
}

/** Returns the service whose network namespace this one shares, by `network_mode: service:NAME`. */
export const namespaceOwnerOf = ({ network_mode: mode = "" }: Service): string | undefined =>
  /^service:(.*)/.exec(mode)?.[1];

/** Returns the network of the engine that `network_mode` names, such as `bridge`. It exists before the run. */
export function engineNetworkOf({ network_mode: mode }: Service): string | undefined {
  if (mode === undefined || /^(?:none$|host$|service:|container:)/.test(mode)) return undefined;
  return mode === "default" ? "bridge" : mode;
}

/** Whether a service has a network namespace of its own with an address, and therefore gets a filter (derive.ts). */
export const hasOwnNetwork = (service: Service | undefined): boolean =>
  service !== undefined && (service.network_mode === undefined || engineNetworkOf(service) !== undefined);

/** Returns the jobs: the services for whose successful end another service waits. */
export const jobsOf = ({ services }: Model): readonly string[] =>
  Object.values(services).flatMap(({ depends_on: needed = {} }) =>
    Object.keys(needed).filter(
      (name) => name in services && needed[name]?.condition === "service_completed_successfully",
    ),
  );

/** Says after which exits the engine restarts the service; undefined means never. `deploy` overrules `restart`. */
export function restartPolicyOf({ restart = "no", deploy }: Service): "always" | "on-failure" | undefined {
  const policy = deploy?.restart_policy === undefined ? restart : (deploy.restart_policy.condition ?? "any");
  if (policy === "no" || policy === "none") return undefined;
  return policy.startsWith("on-failure") ? "on-failure" : "always";
}

/** Removes the number at the end of a name, so that `etcd-2` becomes `etcd`. */
const stemOf = (name: string): string => name.replace(/(?<=[^-_.\d])[-_.]?\d+$/, "");

/**
 * Returns a text that is equal for services with the same command, variables and configs, apart from numbers and
 * addresses such as `etcd-2:2380`.
 */
function startKeyOf(service: Service | undefined): string {
  const fields = ["entrypoint", "command", "environment", "configs"].map((field) => service?.[field]);
  const withoutAddresses = JSON.stringify(fields).replaceAll(/[\w.-]+:\d+/g, "");
  return withoutAddresses.replaceAll(/\d+/g, "");
}

/**
 * Whether a service is told of any other, or of a cluster. Replicas must find each other, or share a backend. Two
 * services that are told nothing, such as a Redis for a cache and one for a queue, are independent.
 */
function knowsOthers({ services }: Model, name: string): boolean {
  const { entrypoint, command, environment = {}, depends_on: dependencies = {} } = services[name] ?? {};
  const addresses = Object.entries(environment).filter((variable) => addressHint.test(variable.join(" ")));
  const start = JSON.stringify([entrypoint, command, addresses]);
  const namesService = start.split(/[^\w.-]+/).some((word) => word !== name && Object.hasOwn(services, word));
  return namesService || /cluster|\w:\d/i.test(start) || Object.keys(dependencies).length > 0;
}

/** Matches a variable whose name or value suggests an address. Any other, such as `USER=app`, names no service. */
export const addressHint = /:|host|addr|seed|server|node|join|peer|endpoint|cluster/i;

/**
 * Maps each of the containers `names` to the name of its tier, or returns undefined if there is only one tier.
 *
 * A tier is a set of containers that do the same job, such as all brokers. `stated` has the tiers that the user has
 * named. Other containers share a tier if they have the same image, and if either only a number tells their names
 * apart, as with `etcd-1` and `etcd-2`, or they start in the same way and know of other services.
 */
export function tiersOf(model: Model, names: readonly string[], stated: Record<string, string> = {}) {
  const { services } = model;
  const startAlike = (a: string, b: string): boolean =>
    startKeyOf(services[a]) === startKeyOf(services[b]) && knowsOthers(model, a) && knowsOthers(model, b);
  const imageOf = (name: string): string => JSON.stringify([services[name]?.["image"], services[name]?.["build"]]);
  const areAlike = (a: string, b: string): boolean =>
    imageOf(a) === imageOf(b) && (stemOf(a) === stemOf(b) || startAlike(a, b));
  // The first container of a tier stands for all of them.
  const representatives = names.map((name) => names.find((other) => areAlike(name, other)) ?? name);

  const tierNameOf = (first: string): string => {
    // A tier is named after its first container, without the number. The number stays if it belongs to the name of a
    // single service, such as `s3`, or if another tier would get the same name.
    const isSingle = representatives.indexOf(first) === representatives.lastIndexOf(first);
    const isStemAmbiguous = representatives.some((other) => other !== first && stemOf(other) === stemOf(first));
    return isSingle || isStemAmbiguous ? first : stemOf(first);
  };

  const tiers = Object.fromEntries(
    names.map((name, index) => [name, stated[name] ?? tierNameOf(representatives[index] ?? name)]),
  );
  return new Set(Object.values(tiers)).size === 1 ? undefined : tiers;
}

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** How long `docker stop` waits for a service before it kills it. Compose writes this as `1m30s`. */
export function graceMsOf({ stop_grace_period: period = "10s" }: Service): number {
  let totalMs = 0;
  for (const [, count, unit = ""] of period.matchAll(/([\d.]+)(ms|[smh])/g))
    totalMs += Number(count) * (unitMs[unit] ?? 0);
  return totalMs;
}

/** Returns the first TCP port that a service publishes or exposes, or 0 if it names none. */
export function firstPortOf({ ports = [], expose = [] }: Service): number {
  const published = ports.find(({ protocol }) => protocol !== "udp")?.target;
  const exposed = expose.map(String).find((port) => !port.endsWith("/udp"));
  return published ?? (Number.parseInt(exposed ?? "", 10) || 0);
}

/**
 * Gives each replica a service of its own, so that faults can tell the replicas apart.
 * All names by which other services find a replica, including those from `links`, become its network aliases.
 * Anonymous volumes get names, so that faults of disks can address them.
 */
export function withSingleContainers(model: Model): Model {
  const services: Record<string, Service> = {};
  const volumes = { ...model.volumes };

  for (const [name, service] of Object.entries(model.services)) {
    for (const [index, replica] of replicasOf(name, service).entries()) {
      const containerName = service.container_name ?? `${model.name}-${name}-${index + 1}`;
      const aliases = [name, replica, containerName, ...linkAliasesOf(model, name)];
      const nameIfAnonymous = (mount: Mount, mountIndex: number): Mount => {
        if (mount.type !== "volume" || mount.source !== undefined) return mount;
        const source = `minos-of-${replica}-${mountIndex}`;
        volumes[source] = {};
        return { ...mount, source };
      };

      services[replica] = {
        ...without(service, "scale", "links", "container_name", "profiles"),
        volumes: (service.volumes ?? []).map(nameIfAnonymous),
        deploy: without(service.deploy ?? {}, "replicas"),
        depends_on: dependenciesOnReplicas(model, service),
        networks: mapValues(service.networks, (network) => ({
          ...network,
          aliases: [...new Set([...(network?.aliases ?? []), ...aliases])],
        })),
      };
    }
  }
  return { ...model, volumes, services };
}

/** Returns the aliases that other services give a service, by entries of the form `SERVICE:ALIAS` in their `links`. */
function linkAliasesOf({ services }: Model, name: string): readonly string[] {
  const links = Object.values(services).flatMap((service) => service.links ?? []);
  const linksToService = links.map((link) => link.split(":")).filter(([target]) => target === name);
  return linksToService.map(([, alias]) => alias).filter((alias) => alias !== undefined);
}

/** Returns the `depends_on` of a service, with each dependency replaced by all of its replicas. */
function dependenciesOnReplicas({ services }: Model, service: Service): NonNullable<Service["depends_on"]> {
  // A dependency with `required: false` may be a service of an inactive profile, which the model lacks. It is dropped.
  const active = Object.entries(service.depends_on ?? {}).filter(([name]) => name in services);
  const entries = active.flatMap(([name, dependency]) =>
    replicasOf(name, services[name] ?? {}).map((replica) => [replica, dependency] as const),
  );
  return Object.fromEntries(entries);
}

/** What `${MINOS_SERVICE_URL}` in a file stands for, until a run knows its addresses (../outside-service.ts). */
export const serviceUrlPlaceholder = "http://minos-service.invalid";
