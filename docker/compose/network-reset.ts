// Gives a node of a compose file the network state of a container that Docker has started again.
//
// Docker discards a container's network namespace at its exit. But a node lives in the namespace of its packet filter
// (file/derive.ts), which stays, so that the node keeps its address and no packet slips past a fault. So after each
// exit the filter resets the namespace in place. It destroys the sockets that have outlived the node
// (cluster/scripts/tcp-sockets.pl), and undoes what the node has configured (cluster/scripts/network-state.pl).
import { parseLeftover, type NetworkLeftover, type NodeName, type ResetResult } from "../../cluster/index.js";
import { namespaceOwnerOf, type Model, type Service } from "./file/model.js";
import type { Filter } from "./packet-filter/filter.js";

/** Returns the filter of a service, if it has one. */
export type FilterOf = (service: string) => Promise<Filter> | undefined;

/** Whether the service may change the addresses, routes and packet rules of its network namespace. */
export function mayConfigureNetwork({ privileged = false, cap_add: capabilities = [] }: Service): boolean {
  return privileged || capabilities.some((name) => /^(?:CAP_)?(?:NET_ADMIN|ALL)$/i.test(name));
}

async function destroySockets(filter: Filter): Promise<ResetResult> {
  const [status, ...remaining] = await filter.request("destroy-sockets");
  return status === "ok" ? remaining.map(parseLeftover) : "any-socket";
}

async function restoreConfiguration(model: Model, node: NodeName, filter: Filter): Promise<readonly NetworkLeftover[]> {
  if (!mayConfigureNetwork(model.services[node] ?? {})) return [];

  // Another service in the namespace, such as a VPN client, does not restart, and would not repeat its configuration.
  const [sharer] =
    Object.entries(model.services).find(
      ([, service]) => namespaceOwnerOf(service) === node && mayConfigureNetwork(service),
    ) ?? [];
  if (sharer !== undefined) return [{ description: `its addresses, routes and rules, which it shares with ${sharer}` }];

  return (await filter.request("restore-network")).map(parseLeftover);
}

/**
 * Resets the network of a node that has exited. A node without a filter needs no reset, because it has the namespace
 * that Docker would give it.
 */
export async function resetAfterExit(model: Model, node: NodeName, filterOf: FilterOf): Promise<ResetResult | null> {
  const filter = await filterOf(node);
  if (filter === undefined) return null;

  const sockets = await destroySockets(filter);
  const configuration = await restoreConfiguration(model, node, filter);
  return sockets === "any-socket" ? sockets : [...sockets, ...configuration];
}

/**
 * Removes the sockets of a node that has lost its power, if it lives in the network namespace of the machine or of
 * another container. Docker leaves those sockets after a kill. Returns null for any other node.
 */
export async function resetAfterPowerCut(
  model: Model,
  node: NodeName,
  filterOf: FilterOf,
): Promise<ResetResult | null> {
  const service = model.services[node] ?? {};
  const isInForeignNamespace = /^(?:host$|service:|container:)/.test(service.network_mode ?? "");
  if (!isInForeignNamespace) return null;

  const filter = await filterOf(namespaceOwnerOf(service) ?? "");
  return filter === undefined ? "any-socket" : destroySockets(filter);
}
