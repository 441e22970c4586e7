// Asks a node's Sentinel who the primary is, and whether the node's own server answers.
import type { Redis } from "ioredis";
import { unlessAborted, type Address, type NodeName, type System } from "../../cluster/index.js";
import { openRedis } from "./client.js";

/** The name under which the Sentinels know the servers. */
export const service = "minos";

const textOf = ({ host, port }: Address): string => `${host}:${port}`;

export class Sentinels {
  readonly #names = new Map<string, NodeName>();
  /** Connections that no question uses now. They do not keep this process alive. */
  readonly #idle = new Map<string, Redis>();

  /** A Sentinel knows servers only by their addresses. */
  learn(node: NodeName, server: Address): void {
    this.#names.set(textOf(server), node);
  }

  readonly status: System["status"] = async (admin, signal, { node, nodes }) => {
    const servers = (await this.#askForServers(admin, signal)).map((fields) => {
      const field = (name: string): string => fields[fields.indexOf(name) + 1] ?? "";
      // The run id is empty until the server has answered this Sentinel.
      const answers = field("runid") !== "" && !/s_down|disconnected/.test(field("flags"));
      return { node: this.#names.get(`${field("ip")}:${field("port")}`), answers };
    });
    return {
      node,
      ready: servers.some((server) => server.node === node && server.answers),
      groups: [{ group: 0, members: nodes, leader: servers[0]?.node ?? null }],
    };
  };

  /** The primary and then the replicas, each as a list of names and values. */
  async #askForServers(admin: Address, signal: AbortSignal): Promise<readonly (readonly string[])[]> {
    const key = textOf(admin);
    const idle = this.#idle.get(key);
    this.#idle.delete(key);
    const redis = idle?.status === "ready" ? idle : await openRedis(admin, signal);
    try {
      redis.stream.ref();
      const asked = ["MASTER", "REPLICAS"].map((question) => redis.call("SENTINEL", question, service));
      const [primary, replicas] = (await unlessAborted(signal, Promise.all(asked))) as [string[], string[][]];
      redis.stream.unref();
      this.#idle.get(key)?.disconnect();
      this.#idle.set(key, redis);
      return [primary, ...replicas];
    } catch (error) {
      redis.disconnect();
      throw error;
    }
  }
}
