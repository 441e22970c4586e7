// Reads from a compose file which service calls which, and what keeps Minos from reading or breaking some of these links.
import { nodeName, type DirectedLink } from "../../../cluster/index.js";
import {
  describeLinksOutOfReach,
  type LinkOutOfReach,
  type Obstacle,
} from "../../../extensions/applications/requests/out-of-reach.js";
import { namespaceOwnerOf, type Model } from "../file/model.js";
import type { Project } from "../file/project.js";
import { factsOf, settingsOf, type ServiceFacts } from "../file/service-facts.js";
import { anyOf } from "../roles/index.js";

type Services = Pick<Project, "model" | "roles">;

/** The well-known datastores whose protocols are none of extensions/applications/requests/protocols/. */
const imagesOfUnknownProtocols = anyOf("mssql cassandra scylla memcached kafka redpanda pulsar activemq mosquitto");

/** The services of an application may share an image too, but they run different programs, and a caller keeps no data. */
const areOneStore = (from: ServiceFacts, to: ServiceFacts): boolean =>
  from.image === to.image && (from.isDatastore || from.keepsData || from.peers.includes(to.name));

/** Whether the caller's settings name a socket in a volume that both services mount. */
function usesSocket(from: ServiceFacts, to: ServiceFacts): boolean {
  const sources = (to.service.volumes ?? []).flatMap(({ source }) => source ?? []);
  const shared = (from.service.volumes ?? []).filter(({ source = "" }) => sources.includes(source));

  return shared.some(({ target }) => {
    const path = RegExp.escape(target);
    const socket = new RegExp(`(?:unix:/*|host[= ]|socket[= ])${path}\\b|${path}\\S*\\.sock`, "i");
    return settingsOf(from.service).some((setting) => socket.test(setting));
  });
}

/** The settings of the caller in which the server's name stands as a host, and not as a part of a path. */
function addressesOf(server: string, from: ServiceFacts): readonly string[] {
  const address = new RegExp(`(?://|[@=, ])${RegExp.escape(server)}(?![\\w.-])`);
  return settingsOf(from.service).filter((setting) => address.test(setting));
}

const asksForTls = /\b(?:https|rediss|amqps|grpcs|tls):\/\/|\bssl-?mode=(?:require|verify)|\b(?:tls|ssl)=true/i;

/** Whether this machine has an address in the network, at which a relay can listen. An internal network has one too. */
function hasGateway({ networks = {} }: Model, key: string): boolean {
  const { driver = "bridge", driver_opts: options = {} } = networks[key] ?? {};
  const isIsolated = options["com.docker.network.bridge.gateway_mode_ipv4"] === "isolated";
  return driver === "bridge" && !isIsolated && String(options["com.docker.network.bridge.inhibit_ipv4"]) !== "true";
}

interface Call {
  readonly from: string;
  readonly to: string;
  /** Null if the file shows nothing in the way. */
  readonly obstacle: Obstacle | null;
}

/**
 * Lists the links on which a service of the system calls another as its client. Links within one store are left to the faults
 * of links. An application may name its database only in a file of its own, so a link to a well-known datastore counts even if
 * the compose file shows no use.
 */
function callsIn({ model, roles }: Services): readonly Call[] {
  const isNode = ({ name }: ServiceFacts): boolean => roles.nodes.includes(nodeName(name));
  const running = factsOf(model, [...roles.nodes, ...roles.others], {});
  const isBeside = (facts: ServiceFacts): boolean =>
    roles.outside.mocks.includes(nodeName(facts.name)) || facts.isNamedLike("monitor", "mock", "helper", "job");
  // The facts of a node are relations too, which the services beside the system must not change.
  const nodes = factsOf(model, roles.nodes, {});
  const spared = running.filter((facts) => !isNode(facts) && !isBeside(facts));

  const sharedNetworks = (from: ServiceFacts, to: ServiceFacts): readonly string[] =>
    Object.keys(from.service.networks ?? {}).filter((key) => key in (to.service.networks ?? {}));
  const sharesNamespace = (from: ServiceFacts, to: ServiceFacts): boolean =>
    namespaceOwnerOf(from.service) === to.name || namespaceOwnerOf(to.service) === from.name;

  function calls(from: ServiceFacts, to: ServiceFacts): boolean {
    const isNamed = from.uses.includes(to.name) && !areOneStore(from, to);
    const isImplied = to.isDatastore && !from.isDatastore;
    if (sharedNetworks(from, to).length > 0) return isNamed || isImplied;
    return isNamed && (sharesNamespace(from, to) || [from, to].some(({ service }) => service.network_mode === "host"));
  }

  function obstacleOf(from: ServiceFacts, to: ServiceFacts): Obstacle | null {
    const addresses = addressesOf(roles.serviceNames[to.name] ?? to.name, from);
    if (addresses.length === 0 && usesSocket(from, to)) return "unix-socket";
    if (!isNode(to)) return "excluded-server";
    if (!isNode(from)) return "excluded-caller";
    if (!sharedNetworks(from, to).some((key) => hasGateway(model, key))) return "no-gateway";
    if (addresses.some((address) => asksForTls.test(address))) return "encrypted";
    return to.isDatastore && imagesOfUnknownProtocols.test(to.imageName) ? "unknown" : null;
  }

  const callsBetween = (callers: readonly ServiceFacts[], servers: readonly ServiceFacts[]): readonly Call[] =>
    callers.flatMap((from) =>
      servers
        .filter((to) => to.name !== from.name && (calls(from, to) || (usesSocket(from, to) && to.isDatastore)))
        .map((to) => ({ from: from.name, to: to.name, obstacle: obstacleOf(from, to) })),
    );

  // A spared service matters as a caller only if a node uses it, and so may send its requests through it.
  const between = spared.filter(({ name }) => running.some((facts) => isNode(facts) && facts.uses.includes(name)));
  return [
    ...callsBetween(nodes, nodes),
    ...callsBetween(running.filter(isNode), spared),
    ...callsBetween(between, running.filter(isNode)),
  ];
}

/** Returns the links that a fault of requests can lead through a relay. */
export const callingLinksOf = (project: Services): readonly DirectedLink[] =>
  callsIn(project)
    .filter(({ obstacle }) => obstacle === null || obstacle === "encrypted" || obstacle === "unknown")
    .map(({ from, to }) => ({ from: nodeName(from), to: nodeName(to) }));

/** Returns the links that the file shows to be out of reach. Replicas appear under the name of their service. */
export function linksOutOfReachOf(project: Services): readonly LinkOutOfReach[] {
  const serviceOf = (name: string): string => project.roles.serviceNames[name] ?? name;
  return callsIn(project).flatMap(({ from, to, obstacle: why }) =>
    why === null ? [] : { caller: serviceOf(from), server: serviceOf(to), why },
  );
}

export const notesOnLinks = (project: Services): readonly string[] =>
  describeLinksOutOfReach(linksOutOfReachOf(project));
