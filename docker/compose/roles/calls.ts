// Narrows down the service that gets the clients by who calls whom, and by what is open to requests from outside.
//
// A name is weak evidence: `task-api` is no worker, and `pgbouncer` is no entrance. So for compose files and manifests
// alike, these steps come first, and names only decide among the services that remain.
//
//   outside ──► web ──► pgbouncer ──► postgres      web is exposed and leads to the data, so it gets the clients
//               web ──► imgproxy                    nothing is exposed, and imgproxy is behind web
//
// A call between two services of one image shows no order, because replicas and workers call their peers too.
import type { Narrowing } from "./reasons.js";
import type { ServiceKind } from "./typical-names.js";

/** What both a compose file and manifests show about a service. */
export interface Caller {
  readonly name: string;
  /** A text that is equal for services of the same image, or empty if the image is unknown. */
  readonly image: string;
  /** The names of the services that it calls. */
  readonly uses: readonly string[];
  /** Whether it has a port for requests, which a worker lacks. */
  readonly takesRequests: boolean;
  /** Whether it is open to requests from outside: by a published port, an Ingress, or the type of its Service. */
  readonly isExposed: boolean;
  /** How central its route from outside is, if there are routes. */
  readonly routeRank?: number;
  readonly isReplicated: boolean;
  readonly isDatastore: boolean;
  /** Whether it is told the address of a database that is none of the services. Charts often leave theirs to the user. */
  readonly usesDataOutside: boolean;
  readonly isNamedLike: (...kinds: readonly ServiceKind[]) => boolean;
}

const calls = (from: Caller, to: Caller): boolean =>
  from.uses.includes(to.name) && !to.uses.includes(from.name) && (from.image === "" || from.image !== to.image);

/** Whether the service is a proxy that the system itself calls, such as a pool of connections, and so is no entrance. */
export const isInnerProxy = (service: Caller, all: readonly Caller[]): boolean =>
  service.isNamedLike("balancer", "proxy") && all.some((other) => !other.isDatastore && calls(other, service));

/** Whether the service is a datastore, or an inner proxy that leads only to datastores. */
function standsForData(service: Caller, all: readonly Caller[]): boolean {
  const called = all.filter((other) => calls(service, other));
  const callsAnything = called.length > 0 || service.usesDataOutside;
  const isPool = isInnerProxy(service, all) && callsAnything && called.every(({ isDatastore }) => isDatastore);
  return service.isDatastore || isPool;
}

/** Whether the service works on a datastore, directly or through a pool. */
export function usesData(service: Caller, all: readonly Caller[]): boolean {
  if (standsForData(service, all)) return false;
  return service.usesDataOutside || all.some((other) => service.uses.includes(other.name) && standsForData(other, all));
}

/**
 * Whether the calls and the exposure show that a service is a part of an application, even if it has a word of a tool in
 * its name, as `alerts`, `shop-admin` and `payment-router` have.
 */
export function isPartOfApplication(service: Caller, all: readonly Caller[]): boolean {
  const workers = all.filter((other) => usesData(other, all) && !other.isNamedLike("plainTool"));
  if (!workers.includes(service)) return false;

  // Nobody runs several replicas of a console, and a console does not come in the image of the application.
  const others = workers.filter((other) => other !== service);
  const isOwnProgram = service.isReplicated || others.some(({ image }) => image !== "" && image === service.image);
  const isWorker = isOwnProgram || service.isNamedLike("background") || others.some((other) => calls(other, service));
  if (service.isExposed ? service.isReplicated : isWorker) return true;

  // Many charts expose nothing until the user asks for it.
  const exposesNothing = all.every(({ isExposed }) => !isExposed);
  const isEntrance = (worker: Caller): boolean =>
    (exposesNothing ? worker.takesRequests : worker.isExposed) ||
    all.some((front) => front.isExposed && !workers.includes(front) && calls(front, worker));
  if (!isEntrance(service) || others.some(isEntrance)) return false;

  // The only entrance may still be the console of a replicated store that is itself the system under test.
  const isBesideReplicas = others.length === 0 && all.some((other) => other.isReplicated && calls(service, other));
  return isOwnProgram || !(isBesideReplicas || service.isNamedLike("viewer"));
}

/** Returns the service, and all that it calls directly or through others. */
export function reachableFrom<Service extends Caller>(start: Service, all: readonly Service[]): readonly Service[] {
  const found = new Set([start]);
  // A loop over a Set also visits the items that are added meanwhile.
  for (const { uses } of found) for (const service of all) if (uses.includes(service.name)) found.add(service);
  return [...found];
}

/**
 * Keeps the services that the calls and the exposure put in front. `hasApplication` says whether the datastores only
 * serve other services, and are not themselves the system under test.
 */
export function preferByCalls<Service extends Caller>(
  { prefer }: Narrowing<Service>,
  all: readonly Service[],
  hasApplication: boolean,
): void {
  // Pages and consoles stand in front of the service that a test should call, so their place proves nothing.
  const onlyShowsPages = (service: Service): boolean =>
    service.isNamedLike("pages", "website", "console", "viewer") && !usesData(service, all);

  if (hasApplication) {
    const leadsToData = (service: Service) =>
      reachableFrom(service, all).some(({ isDatastore, usesDataOutside }) => isDatastore || usesDataOutside);
    const isPool = (service: Service) => !service.isDatastore && standsForData(service, all);
    prefer((service) => !isPool(service), "in front of a pool", "a pool or a proxy in front of a database");
    prefer((service) => !service.isDatastore, "in front of the databases and queues", "a database or a queue");
    prefer(
      (service) => service.isExposed && leadsToData(service) && !onlyShowsPages(service),
      "exposed, and in front of the data",
      "not the exposed service in front of the data",
    );
  }

  // An exposed service at the head of a chain of calls is the entrance, whatever it is called.
  const isHead = (service: Service): boolean =>
    service.isExposed &&
    !service.isDatastore &&
    !onlyShowsPages(service) &&
    all.some((other) => !other.isDatastore && calls(service, other)) &&
    !all.some((other) => calls(other, service));
  prefer(
    (service, remaining) => service.isExposed || !remaining.some(isHead),
    "exposed, and in front of the services that it calls",
    "not open to requests from outside",
  );

  // A standby or a sentinel calls the service that it supports, without being its entrance. So does a worker, which may
  // have a port for its health. Any other service that works on the data is in front of those that it calls.
  const isWorker = (service: Service): boolean => service.isNamedLike("background") && !service.isNamedLike("gateway");
  const isApplication = (service: Service): boolean =>
    usesData(service, all) && !service.isNamedLike("plainTool") && !isWorker(service);
  const isFront = (service: Service): boolean =>
    service.takesRequests &&
    !service.isDatastore &&
    !onlyShowsPages(service) &&
    (isApplication(service) || !service.isNamedLike("coordinator", "storage", "follower", "background"));

  // A developer often publishes the ports of inner services too.
  const isAsExposed = (caller: Service, called: Service): boolean =>
    !called.isExposed ||
    (caller.isExposed && isApplication(caller) && (caller.routeRank ?? 0) >= (called.routeRank ?? 0));
  prefer(
    (service, remaining) =>
      !remaining.some((other) => isFront(other) && calls(other, service) && isAsExposed(other, service)),
    "in front of the services that it calls",
    "called by another service",
  );
}
