// Gives the services of a compose file their addresses of the outside service (extensions/applications/outside-service/).
//
// Each service gets the variable MINOS_SERVICE_URL. The file may also pass the address under a name that the application
// already knows, as in `STRIPE_API_BASE: ${MINOS_SERVICE_URL:-https://api.stripe.com}`. Compose fills that in long
// before a run has its addresses, so the project is read with a placeholder, which each run replaces.
import type Docker from "dockerode";
import { ClusterError } from "../../cluster/index.js";
import { serviceUrlVariable, type OutsideService } from "../../extensions/applications/outside-service/service.js";
import { label, type RunInEngine } from "../index.js";
import { callersOfOutside } from "./file/derive.js";
import { serviceUrlPlaceholder, type Model, type Service } from "./file/model.js";
import type { Project } from "./file/project.js";
import type { Destination } from "./seal/firewall-rules.js";

/** Whether the compose file has `x-minos.outside`, or passes the address of the outside service on. */
export const namesOutsideService = (project: Project): boolean =>
  callersOfOutside(project).length > 0 || JSON.stringify(project.model.services).includes(serviceUrlPlaceholder);

/**
 * Opens the outside service for the services with these names, and returns the project with their addresses.
 * `listeners` are those addresses, which the seal must leave open.
 * Throws ClusterError if containers have no way to this machine.
 */
export async function withOutsideService(
  model: Model,
  names: readonly string[],
  outsideService: OutsideService,
  run: RunInEngine,
): Promise<{ readonly model: Model; readonly listeners: readonly Destination[] }> {
  // Containers reach the default network's gateway from any network that is not internal. Unlike the gateways of the run's
  // own networks, it is known before they are created.
  const host = await gatewayOf(run.docker, "bridge");
  outsideService.isOwnAddress = ownAddressTest(run, host);

  const services = { ...model.services };
  const listeners: Destination[] = [];
  for (const name of names) {
    const url = await outsideService.admit(name, host);
    listeners.push({ address: host, port: Number(new URL(url).port) });
    const service = JSON.parse(JSON.stringify(services[name]).replaceAll(serviceUrlPlaceholder, url)) as Service;
    services[name] = { ...service, environment: { ...service.environment, [serviceUrlVariable]: url } };
  }
  return { model: { ...model, services }, listeners };
}

/** This machine's address in a network of the engine. */
export async function gatewayOf(docker: Docker, name: string): Promise<string> {
  const network = await docker
    .getNetwork(name)
    .inspect()
    .catch(() => null);
  const range = network?.IPAM?.Config?.find(({ Subnet }) => Subnet?.includes(".") === true);
  // An engine does not name the gateway after its very first start. It is the first address of the network then.
  const gateway = range?.Gateway ?? range?.Subnet?.replace(/\d+\/\d+$/, (last) => `${Number.parseInt(last, 10) + 1}`);
  if (gateway !== undefined) return gateway;

  throw new ClusterError(
    `Docker has no network \`${name}\` with IPv4, through which containers would reach the outside service`,
    "start Docker with that network, or give the client the function `effects` (docs/applications.md)",
  );
}

/**
 * Returns the function that tells the run's containers from all others of this engine. A service that shares this
 * machine's network calls from `host` itself.
 */
function ownAddressTest({ docker, identity }: RunInEngine, host: string): OutsideService["isOwnAddress"] {
  const ownAddresses = new Set([host]);
  const filters = { label: [`${label.cluster}=${identity.cluster}`] };

  return async (address) => {
    if (ownAddresses.has(address)) return true;

    for (const { NetworkSettings } of await docker.listContainers({ filters }))
      for (const { IPAddress } of Object.values(NetworkSettings.Networks)) ownAddresses.add(IPAddress);
    return ownAddresses.has(address);
  };
}
