// The background saves of a server, and a failover that a Sentinel forces.
import { setTimeout as elapse } from "node:timers/promises";
import { pooledRequester, type System, type AdminAction } from "../../cluster/index.js";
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

/** `INFO` has all the lines of `done` when the work has ended well. */
const inBackground = (command: string, done: readonly string[]): AdminAction => ({
  on: "any",
  async perform({ client, signal }) {
    const runIdIn = (info: string) => /^run_id:(\w+)/m.exec(info)?.[1];
    const runId = runIdIn(await ask(client, ["INFO", "server"], signal));
    await ask(client, [command], signal);
    const last = await retry(`${command} did not end well`, signal, async () => {
      const info = await ask(client, ["INFO", "server", "persistence"], signal);
      const missing = done.find((line) => !info.includes(line));
      if (missing !== undefined) throw new Error(`INFO lacks ${missing}`);
      return info;
    });
    // A new process has these lines too.
    if (runIdIn(last) !== runId) throw new Error(`the server restarted during ${command}`);
    return done;
  },
});

const askAgainMs = 200;

/** Throws any other error. */
function lacksFitReplica(error: unknown): true {
  if (error instanceof Error && error.message.startsWith("NOGOODSLAVE")) return true;
  throw error;
}

export const adminActions = {
  snapshot: inBackground("BGSAVE", ["rdb_bgsave_in_progress:0", "rdb_last_bgsave_status:ok"]),
  "rewrite-log": inBackground("BGREWRITEAOF", [
    "aof_rewrite_in_progress:0",
    "aof_rewrite_scheduled:0",
    "aof_last_bgrewrite_status:ok",
  ]),
  failover: {
    on: "leader",
    needsPeers: true,
    async perform({ admin, others, signal, untilLeads }) {
      // A Sentinel refuses until a replica has reported a fit state. It asks each one every ten seconds.
      while (await ask(admin, ["SENTINEL", "FAILOVER", service], signal).then(() => false, lacksFitReplica))
        await elapse(askAgainMs, undefined, { signal });
      return untilLeads(others);
    },
  },
} satisfies System["adminActions"];
