// Derives the compose project that one run starts from the project that the user's compose files describe.
//
// The derived project has its own names and labels for containers, networks and volumes. So it collides neither with
// other runs, nor with the containers that the user may have started from the same files. Each service also gets a
// "filter": a small container that holds its firewall (../seal/). For a node (a service that gets faults), the filter also
// runs cluster/scripts/filter.pl to cut and delay its links. The filter owns the network namespace, and the service joins it:
//
//   the user's file:   db (networks, aliases, ports)
//   derived:           db-minos-filter (networks, aliases, ports)  <--  db (network_mode: service:db-minos-filter)
//
// The filter keeps running when the node is killed, so the node keeps its address, its names and its links' faults.
// The filter resets the rest of the namespace after each exit of the node (../network-reset.ts).
import { assertionsInside, assertionsVariable, nodeName, type NodeName } from "../../../cluster/index.js";
import { engineLog, label, labelsOf, volumeOf, type RunIdentity } from "../../index.js";
import { disksOf } from "./data.js";
import {
  escapeDollars,
  hasOwnNetwork,
  jobsOf,
  mapValues,
  namespaceOwnerOf,
  without,
  type Model,
  type Resource,
  type Service,
} from "./model.js";
import type { Project } from "./project.js";

export interface DerivationOptions {
  readonly project: Pick<Project, "model" | "roles">;
  readonly identity: RunIdentity;
  /** The image and the command of the filters. */
  readonly filter: { readonly image: string; readonly command: readonly string[] };
  /** The command that the service of `x-minos.client` runs in place of its own, or null to keep that. */
  readonly clientCommand: readonly string[] | null;
  /** Whether the nodes keep their data on disks that can lose power. */
  readonly hasLoopDisks: boolean;
  /** The file on this machine to which a node writes the results of its own assertions. */
  readonly assertionsFileOf: (node: NodeName) => string;
}

/** The fields of a service that configure its network namespace, and therefore move to its filter. */
const networkFields = [
  "networks",
  "network_mode",
  "hostname",
  "domainname",
  "dns",
  "dns_opt",
  "dns_search",
  "extra_hosts",
  "mac_address",
  "expose",
  "ports",
  "external_links",
];
const logging = { driver: engineLog.Type, options: engineLog.Config };
/** Names the filter of a service in the project of a run. */
export const filterNameOf = (name: string): string => `${name}-minos-filter`;

/** Whether a service of the derived project is a filter. */
export const isFilter = ({ labels }: Service = {}): boolean => labels?.[label.role] === "filter";

/**
 * Names an object of the run in the Docker engine. Unlike `nameOf`, this leaves out the id of the run, to keep the name
 * short. The engine answers a reverse DNS lookup with the names of a container and of its network, so each of these
 * must fit into one part of a DNS name, which has at most 63 characters.
 */
export const shortNameOf = ({ cluster }: RunIdentity, suffix: string): string => `minos-${cluster}-${suffix}`;

/** Names the container of a service's filter. */
export const filterContainerOf = (identity: RunIdentity, service: string): string =>
  shortNameOf(identity, `filter-${service}`);

/** Returns the services whose links can get faults: the nodes and the clients' service, if they have a filter. */
export function servicesWithLinks({ model, roles }: DerivationOptions["project"]): readonly NodeName[] {
  const names = roles.client === null ? roles.nodes : [...roles.nodes, roles.client];
  return names.filter((name) => hasOwnNetwork(model.services[name]));
}

/** Returns the services whose calls to `x-minos.outside` are redirected. A service without faults may cause effects too. */
export function callersOfOutside({ model, roles }: DerivationOptions["project"]): readonly NodeName[] {
  const { mocks, played } = roles.outside;
  if (mocks.length + played.length === 0) return [];

  // A job must reach a played host, as a seed does that creates products at Stripe.
  const jobs = played.length === 0 ? [] : jobsOf(model);
  const names = [...new Set([...roles.nodes, ...roles.others, ...jobs])].map(nodeName);
  return names.filter((name) => !mocks.includes(name) && hasOwnNetwork(model.services[name]));
}

/** Returns the services whose filter runs the program that disturbs and redirects packets. */
export const servicesWithFilterProgram = (project: DerivationOptions["project"]): readonly NodeName[] => [
  ...new Set([...servicesWithLinks(project), ...callersOfOutside(project)]),
];

/** Returns a function that gives a network or a volume the run's name and labels, unless it is external. */
const privateResource =
  (identity: RunIdentity, role: "network" | "volume") => (resource: Resource | null, key: string) =>
    resource?.external === true
      ? { ...resource }
      : {
          ...resource,
          // The host may already have a bridge with the name that the file fixes, so that name is dropped.
          driver_opts: without(resource?.driver_opts ?? {}, "com.docker.network.bridge.name"),
          name: shortNameOf(identity, `${role}-${key}`),
          labels: { ...resource?.labels, ...labelsOf(identity, role) },
        };

/** Returns the project that the run starts. */
export function deriveProject(derivation: DerivationOptions): Model {
  const { project, identity, hasLoopDisks } = derivation;
  const { model, roles } = project;

  const services = Object.entries(model.services).flatMap(([name, original]) => {
    const service = deriveService(name, original, derivation);
    if (!hasOwnNetwork(original)) return [[name, service] as const];
    return [
      [name, behindFilter(name, service)] as const,
      [filterNameOf(name), filterServiceFor(name, service, derivation)] as const,
    ];
  });

  // Minos has created the volumes of disks that can lose power before Compose runs, so they are declared as external.
  const disks = hasLoopDisks ? roles.nodes.flatMap((node) => disksOf(project, node)) : [];
  return {
    ...without(model, "x-minos"),
    name: shortNameOf(identity, "compose"),
    services: Object.fromEntries(services),
    networks: mapValues(model.networks, privateResource(identity, "network")),
    volumes: {
      ...mapValues(model.volumes, privateResource(identity, "volume")),
      ...Object.fromEntries(disks.map((key) => [key, { name: volumeOf(identity, key), external: true }])),
    },
  };
}

/** Returns a project with only the client's service, without a network, in which Minos asks what the client can do. */
export function deriveLoneClient({
  project,
  identity,
  clientCommand,
}: Omit<DerivationOptions, "filter" | "hasLoopDisks" | "assertionsFileOf">): Model {
  const { model, roles } = project;
  const name = roles.client ?? "";
  const original = model.services[name] ?? {};
  const service = {
    ...without(original, ...networkFields, "depends_on", "volumes_from", "sysctls"),
    ...clientFields(clientCommand),
    container_name: shortNameOf(identity, "client"),
    labels: labelsOf(identity, "service", name),
    network_mode: "none",
  };

  return {
    ...without(model, "x-minos", "networks"),
    volumes: mapValues(model.volumes, privateResource(identity, "volume")),
    name: shortNameOf(identity, "compose"),
    services: { [name]: service },
  };
}

/**
 * Returns the fields that make a service run the client's command. Nobody talks to that first process. It only waits
 * for input, which keeps the container alive for the client processes that Minos starts in it.
 */
const clientFields = (command: readonly string[] | null): Service =>
  command === null
    ? {}
    : {
        entrypoint: command.map(escapeDollars),
        command: [],
        stdin_open: true,
        tty: false,
        restart: "no",
        healthcheck: { disable: true },
      };

/**
 * Keeps the command of a health check, but sets so long an interval that the engine never runs it, and only Minos does.
 * The engine's own checks are avoided because of a flaw of Docker 20.10.24: while a check hangs in a paused container,
 * the engine at times answers no request about that container until the check has timed out.
 */
const withDormantSchedule = (check: Service["healthcheck"] = {}) =>
  check["disable"] === true ? check : { ...without(check, "start_period", "start_interval"), interval: "240h" };

/** Returns the fields that a node gets in addition: the file for its assertions, and a health check without a timer. */
function nodeFields(node: NodeName, service: Service, { assertionsFileOf }: DerivationOptions) {
  // With `create_host_path`, an engine that cannot see the file still starts the container.
  const file = {
    source: escapeDollars(assertionsFileOf(node)),
    target: assertionsInside,
    bind: { create_host_path: true },
  };
  const environment = { [assertionsVariable]: assertionsInside, ...service.environment };
  const volumes = [...(service.volumes ?? []), { type: "bind", ...file }];
  return { environment, volumes, healthcheck: withDormantSchedule(service.healthcheck) };
}

function deriveService(name: string, service: Service, derivation: DerivationOptions): Service {
  const { project, identity, clientCommand } = derivation;
  const node = project.roles.nodes.find((candidate) => candidate === name);
  const namespaceOwner = namespaceOwnerOf(service);

  return {
    // Published ports are dropped. Other runs, or containers that the user has started from the same file, may already
    // hold these ports of this machine.
    ...without(service, ...(project.roles.allowed.includes("published-ports") ? [] : ["ports"])),
    container_name: shortNameOf(identity, `service-${name}`),
    labels: { ...service.labels, ...labelsOf(identity, node === undefined ? "service" : "node", name) },
    logging,
    // A terminal would merge stdout and stderr, so it is turned off. Some files ask for one only to keep a shell from
    // exiting, and an open stdin has the same effect.
    ...(service["tty"] === true ? { tty: false, stdin_open: true } : {}),
    // A service that shares the network namespace of another must join that one's filter, which owns that namespace.
    ...(namespaceOwner !== undefined && hasOwnNetwork(project.model.services[namespaceOwner])
      ? { network_mode: `service:${filterNameOf(namespaceOwner)}` }
      : {}),
    ...(node === undefined ? {} : nodeFields(node, service, derivation)),
    ...(name === project.roles.client ? clientFields(clientCommand) : {}),
  };
}

/** Returns either the kernel settings of the network namespace (`net.*`), or all the others. */
const sysctlsOf = ({ sysctls = {} }: Service, areOfNetwork: boolean) =>
  Object.fromEntries(Object.entries(sysctls).filter(([name]) => name.startsWith("net.") === areOfNetwork));

/** Returns the service without its network settings, as a member of its filter's network namespace. */
const behindFilter = (name: string, service: Service): Service => ({
  ...without(service, ...networkFields),
  network_mode: `service:${filterNameOf(name)}`,
  depends_on: { ...service.depends_on, [filterNameOf(name)]: { condition: "service_started" } },
  sysctls: sysctlsOf(service, false),
});

/** The command of a filter that only keeps its network namespace. It waits for an input that never comes. */
const idleCommand = ["/bin/sh", "-c", "read -r line"];

/** Returns the service that runs the filter of the service `name`, and takes over its network settings. */
function filterServiceFor(name: string, service: Service, { project, identity, filter }: DerivationOptions): Service {
  const runsProgram = servicesWithFilterProgram(project).some((candidate) => candidate === name);
  return {
    ...Object.fromEntries(Object.entries(service).filter(([field]) => networkFields.includes(field))),
    image: filter.image,
    pull_policy: "never",
    entrypoint: runsProgram ? filter.command.map(escapeDollars) : idleCommand,
    container_name: filterContainerOf(identity, name),
    labels: labelsOf(identity, "filter", name),
    logging: { ...logging, options: { ...logging.options, "max-size": "1m" } },
    stdin_open: true,
    user: "0:0",
    cap_drop: ["ALL"],
    cap_add: ["NET_ADMIN", "NET_RAW"],
    // These two settings let a service write to /proc/sys. Its filter then needs the same right, to undo such writes.
    ...(runsProgram && service.privileged === true && { privileged: true }),
    security_opt: [
      "no-new-privileges",
      ...(service.security_opt ?? []).filter((option) => /^systempaths\b/.test(option)),
    ],
    // Each packet between nodes waits for a filter, so a filter gets the CPU before the nodes do.
    cpu_shares: 32 * 1024,
    sysctls: sysctlsOf(service, true),
  };
}
