// What an operator asks of a server, such as its background saves, and a failover that a Sentinel forces.
import { setTimeout as elapse } from "node:timers/promises";
import { pooledRequester, type Address, type System, type AdminAction } from "../../cluster/index.js";
import { retry } from "../common/retry.js";
import { openRedis } from "./client.js";
import { service } from "./sentinels.js";

const ask = pooledRequester(async (address, signal) => {
  const redis = await openRedis(address, signal);
  return {
    socket: redis.stream,
    query: async ([command, ...args]: readonly [string, ...string[]]) => String(await redis.call(command, ...args)),
  };
});

/**
 * An action whose command starts work in the background. That work has succeeded once `INFO` has all `successLines`.
 */
const inBackground = (command: string, successLines: readonly string[]): AdminAction => ({
  on: "any",
  async perform({ client, signal }) {
    const runIdIn = (info: string) => /^run_id:(\w+)/m.exec(info)?.[1];
    const runId = runIdIn(await ask(client, ["INFO", "server"], signal));
    await ask(client, [command], signal);
    const finalInfo = await retry(`${command} did not succeed`, signal, async () => {
      const info = await ask(client, ["INFO", "server", "persistence"], signal);
      const missing = successLines.find((line) => !info.includes(line));
      if (missing !== undefined) throw new Error(`the answer to Redis's command INFO lacks ${missing}`);
      return info;
    });

    // A server that has just restarted shows these lines too. Its run id changes at each start, which reveals that.
    if (runIdIn(finalInfo) !== runId) throw new Error(`the server restarted during ${command}`);
    return successLines;
  },
});

const askAgainMs = 200;

/** Asks a Sentinel to begin a failover. Returns false if it knows no replica that it could promote. */
async function tryFailover(sentinel: Address, signal: AbortSignal): Promise<boolean> {
  try {
    await ask(sentinel, ["SENTINEL", "FAILOVER", service], signal);
    return true;
  } catch (error) {
    if (error instanceof Error && error.message.startsWith("NOGOODSLAVE")) return false;
    throw error;
  }
}

export const adminActions = {
  snapshot: inBackground("BGSAVE", ["rdb_bgsave_in_progress:0", "rdb_last_bgsave_status:ok"]),
  "rewrite-log": inBackground("BGREWRITEAOF", [
    "aof_rewrite_in_progress:0",
    "aof_rewrite_scheduled:0",
    "aof_last_bgrewrite_status:ok",
  ]),
  "rewrite-config": {
    on: "any",
    perform: async ({ client, admin, signal }) => ({
      server: await ask(client, ["CONFIG", "REWRITE"], signal),
      sentinel: await ask(admin, ["SENTINEL", "FLUSHCONFIG"], signal),
    }),
  },
  // The replicas connect again at once, and continue from the primary's backlog if that reaches back far enough.
  "drop-replicas": {
    on: "leader",
    perform: ({ client, signal }) =>
      retry("no replica was dropped", signal, async () => {
        const dropped = Number(await ask(client, ["CLIENT", "KILL", "TYPE", "replica"], signal));
        if (dropped === 0) throw new Error("the server has no replica");
        return { dropped };
      }),
  },
  failover: {
    on: "leader",
    needsPeers: true,
    async perform({ admin, others, signal, untilLeads }) {
      // A Sentinel refuses until a replica has reported a good state, and it asks each replica only every ten seconds.
      // So the request is repeated until it is accepted.
      while (!(await tryFailover(admin, signal))) await elapse(askAgainMs, undefined, { signal });
      return untilLeads(others);
    },
  },
} satisfies System["adminActions"];
