// Guesses which services of a compose file get faults (the nodes) and which get the requests of clients (the servers).
// In this file, a "program" is a set of services that run the same image and command, and these are each other's peers.
//
// A compose file often holds more than the system under test, such as a dashboard or a job that creates a table. The
// guess has three steps, which use the evidence of service-facts.ts:
//
// 1. Set aside the services that are plainly no part of the system: monitors, tools, and jobs, which do one task and
//    exit.
// 2. Among the rest, choose one program as the servers: first by the calls (docker/compose/roles/calls.ts), and then by names.
// 3. The servers and all services that belong with them are the nodes, except for the load balancers in front.
//
// For example, with three Kafka brokers, ZooKeeper and a web UI, step 1 sets the UI aside, step 2 prefers the brokers
// to their coordinator, and step 3 makes nodes of the brokers and ZooKeeper. A service gets faults unless there is
// evidence against that. Each decision comes with a reason, which the user sees.
//
// In an application, the API gets the clients, and not its database. Its workers and consumers get faults although
// nothing depends on them, because a kill between their work and their acknowledgement is the test that matters.
import {
  isImageNamedAfter,
  isInnerProxy,
  isPartOfApplication,
  narrowing,
  preferByCalls,
  usesData,
  type ExplainedRoles,
} from "../roles/index.js";
import { restartPolicyOf, type Model } from "./model.js";
import { factsOf, hasSetupCommand, type ObservedServices, type ServiceFacts } from "./service-facts.js";

const namesOf = (services: readonly ServiceFacts[]): readonly string[] => services.map(({ name }) => name);

/**
 * Guesses the roles of the services `names`, in a model in which each service has one container.
 * `observations` has what `minos init` saw when it booted the project once, if it did. `statedServers` are the servers
 * that the user has named, if any.
 */
export function guessRoles(
  model: Model,
  names: readonly string[],
  observations: ObservedServices,
  statedServers?: readonly string[],
): ExplainedRoles {
  const reasons = new Map<string, string>();
  const all = factsOf(model, [...new Set([...names, ...(statedServers ?? [])])], observations);

  for (const facts of all) {
    const reason = whyOutsideSystem(facts, all);
    const isKnownServer = statedServers?.includes(facts.name) || facts.observed?.answersClient;
    if (reason !== null && !isKnownServer) reasons.set(facts.name, reason);
  }
  // If every service was set aside, the system under test must itself look like a monitor, so all are kept, except
  // for the pages that show it.
  if (reasons.size === all.length) {
    const withoutViewers = all.filter((facts) => !facts.isNamedLike("viewer"));
    for (const { name } of withoutViewers.length > 0 ? withoutViewers : all) reasons.delete(name);
  }

  // Many facts are relations between services, so they are computed again without the services that were set aside.
  const remainingNames = namesOf(all).filter((name) => !reasons.has(name));
  const remaining = factsOf(model, remainingNames, observations);
  const servers = statedServers
    ? remaining.filter(({ name }) => statedServers.includes(name))
    : chooseServers(remaining, reasons);

  const system = transitiveClosure(
    servers,
    remaining,
    (member, candidate) => belongsWith(member, candidate) || worksOn(member, candidate, servers),
  );
  for (const facts of remaining) {
    if (!system.has(facts)) reasons.set(facts.name, "not used by the services that get clients");
    else if (!servers.includes(facts) && usesData(facts, remaining))
      reasons.set(facts.name, "uses a database or a queue");
  }

  // Other services than the servers may have answered the client, such as the replicas behind a load balancer. The user
  // may want clients at those. But a follower also answers, and may serve stale reads by design. So Minos keeps its
  // choice, and only tells the user.
  const otherAnswering = remaining.filter((facts) => facts.observed?.answersClient && !servers.includes(facts));
  for (const { name } of statedServers ? [] : otherAnswering)
    reasons.set(
      name,
      `${reasons.get(name)}; it also answered the client, so list it under serve if it promises the same`,
    );

  // A load balancer gets no faults. Clients reach the system through it, so it must reach both sides of a partition.
  // A pool or a proxy that the system itself calls does get them, or no request through it could be broken.
  const eligible = remaining.filter((facts) => system.has(facts) && names.includes(facts.name));
  const withoutBalancers = eligible.filter(
    (facts) =>
      !facts.isNamedLike("balancer") ||
      isPartOfApplication(facts, remaining) ||
      (!servers.includes(facts) && isInnerProxy(facts, eligible)),
  );
  const nodes = withoutBalancers.length > 0 ? withoutBalancers : eligible;
  return { nodes: namesOf(nodes), servers: statedServers ?? namesOf(servers), reasons };
}

/** Returns why a service is no part of the system, whichever services get clients, or null if it may be a part. */
function whyOutsideSystem(facts: ServiceFacts, all: readonly ServiceFacts[]): string | null {
  const { service, observed, peers, uses, isNamedLike, isExposed, keepsData } = facts;
  if (observed?.hasEnded === true) return "ended with code 0";

  // Some systems, such as Ceph, call their coordinator a monitor. A service that behaves like one is kept.
  const looksLikeCoordinator = facts.isBehindReplicas && keepsData && !isExposed;
  const mayBeTool = !isPartOfApplication(facts, all);
  if (mayBeTool && isNamedLike("monitor") && !looksLikeCoordinator) return "named like a dashboard or a monitor";
  if (isConsole(facts, all)) return "named like a console of the service that it uses";

  const mayBeBackup = (mayBeTool || !isExposed) && !facts.isUsed && !facts.isDatastore && peers.length === 1;
  if (mayBeBackup && isNamedLike("backup")) return "named like a backup";

  const isBesideData = facts.hasOwnImage && !facts.isDatastore && !usesData(facts, all);
  if (isBesideData && isNamedLike("helper", "mock")) return "named like a helper or a stand-in";
  const hasBackEnd = all.some((other) => usesData(other, all));
  if (isBesideData && isNamedLike("frontEnd") && hasBackEnd) return "named like a front end";

  const looksLikeServer = isExposed || facts.isDialled || keepsData || Boolean(observed?.ports.length);
  if (looksLikeServer) return null;
  if (isNamedLike("job")) return "named like a job or a tool, and without a port";

  const isAlwaysRestarted = restartPolicyOf(service) === "always";
  const mayBeJob = peers.length === 1 && !isAlwaysRestarted && !service.healthcheck && !service.build;
  return mayBeJob && uses.length > 0 && hasSetupCommand(service) ? "sets others up" : null;
}

/**
 * Whether the service looks like the web console of one other program, as `broker-manager` does beside `broker`: it
 * comes as an image, publishes a port, is used by nothing, and its image is named after the program that it uses.
 */
function isConsole(facts: ServiceFacts, all: readonly ServiceFacts[]): boolean {
  const isPlacedLikeConsole = facts.isInFront && facts.isExposed && facts.hasOwnImage && !facts.service.build;
  if (!isPlacedLikeConsole || !facts.isNamedLike("console")) return false;

  const used = all.filter(({ name }) => facts.uses.includes(name));
  const isNamedAfter = ({ imageName }: ServiceFacts): boolean => isImageNamedAfter(facts.imageName, imageName);
  return used.some(isNamedAfter) || (facts.isNamedLike("coordinator") && used.every(({ peers }) => peers.length > 1));
}

/**
 * Whether the service looks like ready-made pages in front of a server, whatever its image is called. It often has the
 * only published port, because only a browser comes from outside. A web application has a datastore, or is built.
 */
function mayBeConsole(facts: ServiceFacts, all: readonly ServiceFacts[]): boolean {
  const { isInFront, peers, service, isNamedLike } = facts;
  const isPlacedLikeConsole =
    isInFront && facts.hasOwnImage && peers.length === 1 && !service.build && !usesData(facts, all);
  return isPlacedLikeConsole && isNamedLike("console", "viewer") && !isNamedLike("balancer", "gateway");
}

const datastoresUsedBy = ({ uses }: ServiceFacts, all: readonly ServiceFacts[]): readonly ServiceFacts[] =>
  all.filter(({ name, isDatastore }) => isDatastore && uses.includes(name));

/**
 * Whether the datastores among these services only serve an application. That needs a service that takes requests and
 * is more than an add-on of one replicated datastore, as a schema registry is for three brokers.
 */
function hasApplication(services: readonly ServiceFacts[]): boolean {
  const hasSingleDatastore = services.some(({ isDatastore, peers }) => isDatastore && peers.length === 1);

  return services.some((facts) => {
    if (facts.isDatastore || facts.isNamedLike("balancer") || !facts.takesRequests) return false;
    if (facts.usesDataOutside) return true;

    const used = datastoresUsedBy(facts, services);
    const isOwnProgram =
      used.length > 0 && !used.some(({ imageName }) => isImageNamedAfter(facts.imageName, imageName));
    if (facts.isNamedLike("coordinator") && !(facts.isExposed && isOwnProgram)) return false;

    const programs = new Set(used.map(({ peers }) => peers[0]));
    // An application may name its database only in a file of its own, so that the compose file shows no use.
    return used.length === 0 ? hasSingleDatastore : programs.size > 1 || used.some(({ peers }) => peers.length === 1);
  });
}

/**
 * Chooses the services that get clients, and records a reason for every service in `reasons`.
 * A client speaks one protocol, so each kind of evidence, strongest first, narrows the choice down to one program.
 */
function chooseServers(services: readonly ServiceFacts[], reasons: Map<string, string>): readonly ServiceFacts[] {
  const peersOf = ({ peers }: ServiceFacts) => services.filter(({ name }) => peers.includes(name));
  /** Counts the services that a program uses, directly or through others, including its own replicas. */
  const countReachable = (facts: ServiceFacts): number =>
    transitiveClosure(peersOf(facts), services, (from, to) => from.uses.includes(to.name)).size;
  const anyPeerPublishes = (facts: ServiceFacts): boolean => peersOf(facts).some((peer) => peer.isExposed);

  // A coordinator such as ZooKeeper usually serves another system, which gets the clients. But the only other service
  // may be one that keeps no data, such as a dashboard. Then replicated coordinators are themselves the system under
  // test.
  const nonCoordinators = services.filter((facts) => !facts.isNamedLike("coordinator"));
  const hasOtherSystem = nonCoordinators.length > 1 || nonCoordinators.some(({ keepsData }) => keepsData);
  const onlyCoordinates = (facts: ServiceFacts): boolean =>
    facts.isNamedLike("coordinator") && (hasOtherSystem || facts.peers.length === 1) && !isDispatcher(facts);
  // A front end only shows pages. Its data comes from an API, to which a test can talk directly.
  const isApi = (facts: ServiceFacts): boolean => facts.isExposed && usesData(facts, services);
  const isFrontEnd = (facts: ServiceFacts): boolean =>
    facts.isNamedLike("website") && !usesData(facts, services) && services.some(isApi);

  const choice = narrowing(services, reasons);
  const { prefer, winners } = choice;
  prefer(({ observed }) => observed?.answersClient === true, "answered the client", "did not answer the client");
  preferByCalls(choice, services, hasApplication(services));
  prefer((facts) => !onlyCoordinates(facts), "in front of the coordinators", "named like a coordinator");
  prefer((facts) => !facts.isNamedLike("storage", "follower"), "in front of the backends", "named like a backend");
  prefer((facts) => !isFrontEnd(facts), "the API behind a front end", "named like a front end");
  prefer((facts) => !mayBeConsole(facts, services), "behind a web console", "named like a web console");
  prefer(anyPeerPublishes, "with a published port", "no published port");
  prefer(({ publishesOnlyUdp }) => !publishesOnlyUdp, "with a published TCP port", "publishes only UDP ports");
  prefer((facts) => !facts.isNamedLike("background"), "in front of the workers", "named like a worker");
  prefer(isApplication, "built from source", "behind what is built from source");
  prefer(
    (facts) => isGateway(facts) && !isInnerProxy(facts, services),
    "named like a proxy or a gateway",
    "behind a proxy or a gateway",
  );
  prefer(({ peers }) => peers.length > 1, "replicas of one program", "not replicated");
  prefer(countReachable, "in front of the most services", "behind other services");
  // An application runs its workers from its own image, while a side service, such as one for push messages, has another.
  const sharesImageWithWorker = ({ image, peers, takesRequests }: ServiceFacts): boolean =>
    takesRequests &&
    services.some((other) => other.image === image && !peers.includes(other.name) && !other.takesRequests);
  prefer(sharesImageWithWorker, "shares its image with a worker", "another image than the workers'");
  prefer(
    ({ peers }, [first]) => peers.includes(first?.name ?? ""),
    "first by name",
    "another program than the servers'",
  );
  return winners();
}

/** Whether the service looks like a coordinator that takes requests and passes them to workers of the same image. */
const isDispatcher = (facts: ServiceFacts): boolean =>
  facts.isNamedLike("dispatcher") && facts.isInFront && !facts.hasOwnImage;

/** Whether the service looks like the entrance through which clients reach other services. */
const isGateway = (facts: ServiceFacts): boolean =>
  facts.isNamedLike("balancer") || (facts.isNamedLike("gateway") && !facts.hasOwnImage) || isDispatcher(facts);

/** Whether the service looks like an application that the user wrote: it is built from source, and is no backend. */
const isApplication = (facts: ServiceFacts): boolean => facts.service.build !== undefined && !facts.isBehindReplicas;

/** Whether `candidate` belongs to the system, given that `member` does. */
function belongsWith(member: ServiceFacts, candidate: ServiceFacts): boolean {
  if (member.uses.includes(candidate.name)) return true;

  const memberNetworks = Object.keys(member.service.networks ?? {});
  const candidateNetworks = Object.keys(candidate.service.networks ?? {});
  const sharesNetwork = memberNetworks.some((network) => candidateNetworks.includes(network));
  if (memberNetworks.length > 0 && candidateNetworks.length > 0 && !sharesNetwork) return false;

  // Any other service on a shared network belongs to the system, except for an add-on or a client: an unreplicated
  // service of another image that uses other services, and does not look like a backend.
  const isSingle = candidate.peers.length === 1 && candidate.image !== member.image;
  const looksLikeBackend =
    candidate.isNamedLike("coordinator", "storage") || (candidate.keepsData && !candidate.isExposed);
  const isAddOn = isSingle && !looksLikeBackend && candidate.uses.length > 0;
  return !isAddOn;
}

/**
 * Whether `candidate` does a part of the system's work on `member`, as a worker does on a queue, or a second API on
 * the database. A service that publishes a port and uses only the servers is a front end or a viewer instead.
 */
function worksOn(member: ServiceFacts, candidate: ServiceFacts, servers: readonly ServiceFacts[]): boolean {
  if (!candidate.uses.includes(member.name)) return false;
  return !candidate.isExposed || (member.isDatastore && !servers.includes(member));
}

/** Returns the services `start`, and each service of `all` that a chain of `leadsTo` reaches from them. */
function transitiveClosure(
  start: readonly ServiceFacts[],
  all: readonly ServiceFacts[],
  leadsTo: (from: ServiceFacts, to: ServiceFacts) => boolean,
): ReadonlySet<ServiceFacts> {
  const found = new Set(start);
  // A loop over a Set also visits the items that are added meanwhile.
  for (const from of found) {
    for (const to of all) if (leadsTo(from, to)) found.add(to);
  }
  return found;
}

/** Returns the services without a role that seem to be mocks of providers. */
export function mocksAmong(
  model: Model,
  leftAlone: readonly string[],
  observations: ObservedServices,
): readonly string[] {
  const running = factsOf(model, leftAlone, observations).filter(({ observed }) => observed?.hasEnded !== true);
  return namesOf(running.filter(({ isNamedLike }) => isNamedLike("mock") && !isNamedLike("job", "monitor")));
}
