// Asks a node's Sentinel who the primary is, and whether the node's own server answers.
import { pooledRequester, textOf, type Address, type NodeName, type System } from "../../cluster/index.js";
import { openRedis } from "./client.js";

/** The name under which the Sentinels know the servers. */
export const service = "minos";

/**
 * Connects to a Sentinel. A query returns the primary and then the replicas, each as a flat list of field names and
 * values.
 */
async function openSentinel(admin: Address, signal: AbortSignal) {
  const redis = await openRedis(admin, signal);
  const query = async (name: string): Promise<readonly (readonly string[])[]> => {
    const answers = ["MASTER", "REPLICAS"].map((question) => redis.call("SENTINEL", question, name));
    const [primary, replicas] = (await Promise.all(answers)) as [string[], string[][]];
    return [primary, ...replicas];
  };
  return { socket: redis.stream, query };
}

/** Provides the `status` of the system, by asking the Sentinel of each node. */
export class Sentinels {
  readonly #nodesByAddress = new Map<string, NodeName>();
  readonly #askForServers = pooledRequester(openSentinel);

  /** Records the address of a node's server, because a Sentinel names servers only by their addresses. */
  learn(node: NodeName, server: Address): void {
    this.#nodesByAddress.set(textOf(server), node);
  }

  readonly status: System["status"] = async (admin, signal, { node, nodes }) => {
    const servers = (await this.#askForServers(admin, service, signal)).map((fields) => {
      const field = (name: string): string => fields[fields.indexOf(name) + 1] ?? "";
      // The run id is empty until the server has answered this Sentinel. `s_down` means that it has stopped answering.
      const answers = field("runid") !== "" && !/s_down|disconnected/.test(field("flags"));
      return { node: this.#nodesByAddress.get(`${field("ip")}:${field("port")}`), answers };
    });
    return {
      node,
      ready: servers.some((server) => server.node === node && server.answers),
      groups: [{ group: 0, members: nodes, leader: servers[0]?.node ?? null }],
    };
  };
}
