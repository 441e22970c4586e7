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
  readonly isDatastore: boolean;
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
  const isPool = isInnerProxy(service, all) && called.length > 0 && called.every(({ isDatastore }) => isDatastore);
  return service.isDatastore || isPool;
}

/** Whether the service works on a datastore, directly or through a pool. */
export const usesData = (service: Caller, all: readonly Caller[]): boolean =>
  !standsForData(service, all) && all.some((other) => service.uses.includes(other.name) && standsForData(other, all));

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
    const leadsToData = (service: Service) => reachableFrom(service, all).some(({ isDatastore }) => isDatastore);
    const isPool = (service: Service) => !service.isDatastore && standsForData(service, all);
    prefer((service) => !isPool(service), "in front of a pool", "a pool or a proxy in front of a database");
    prefer((service) => !service.isDatastore, "in front of the databases and queues", "a database or a queue");
    prefer(
      (service) => service.isExposed && leadsToData(service) && !onlyShowsPages(service),
      "exposed, and in front of the data",
      "not the exposed service in front of the data",
    );
  }

  // A standby or a sentinel calls the service that it supports, without being its entrance.
  const isFront = (service: Service): boolean =>
    service.takesRequests &&
    !service.isDatastore &&
    !onlyShowsPages(service) &&
    !service.isNamedLike("coordinator", "storage", "follower", "background");
  prefer(
    (service, remaining) => service.isExposed || !remaining.some((other) => isFront(other) && calls(other, service)),
    "in front of the services that it calls",
    "called by another service",
  );
}
