// Shows the traffic of the services of a compose file (cluster/traffic.ts), through /proc of the engine's machine.
import { readFile } from "node:fs/promises";
import { trafficTables, type WatchedContainer } from "../../cluster/index.js";
import { isUsualCaller } from "./roles/index.js";
import { datagramsFile } from "./seal/project-rules.js";
import type { StartedProject } from "./start.js";

/**
 * Makes each allowed host look like a service whose tables are unknown. It may pass data on between the nodes that call it.
 * The clients call from this machine, which may be such a host, so none counts as a caller that links the nodes.
 */
export const watchedHosts = (addressesByName: ReadonlyMap<string, readonly string[]>): WatchedContainer[] =>
  [...addressesByName].map(([name, addresses]) => ({
    name,
    addresses,
    isUsualCaller: true,
    readTables: async () => "",
  }));

/** Lists the services with a network of their own, without `client`, in which the clients run. */
export function watchedServices({ services, filters }: StartedProject, client: string | null): WatchedContainer[] {
  return [...services].flatMap(([name, service]) => {
    // A service with a packet filter lives in the filter's network namespace, which outlasts its restarts.
    const { NetworkSettings, State } = filters.get(name) ?? service;
    const addresses = Object.values(NetworkSettings.Networks)
      .map(({ IPAddress }) => IPAddress)
      .filter((address) => address !== "");
    if (name === client || addresses.length === 0) return [];

    const readTable = (table: string) => readFile(`/proc/${State.Pid}/net/${table}`, "latin1").catch(() => "");
    const readTables = async () => (await Promise.all([...trafficTables, datagramsFile].map(readTable))).join("");
    return [{ name, addresses, isUsualCaller: isUsualCaller(name, service.Config.Image), readTables }];
  });
}
