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

/** The fields of an answer to INFO. */
type Info = Readonly<Record<string, string>>;

async function infoOf(server: Address, signal: AbortSignal): Promise<Info> {
  const text = await ask(server, ["INFO", "server", "persistence"], signal);
  return Object.fromEntries([...text.matchAll(/^(\w+):(.*)$/gm)].map(([, name = "", value = ""]) => [name, value]));
}

/**
 * An action whose command starts work in the background. That work has succeeded once INFO has all `successFields`. A
 * server also shows those after it has called the work off, as for a full sync, so `hasWorked` must hold too.
 */
const inBackground = (
  command: string,
  successFields: Info,
  hasWorked: (before: Info, after: Info) => boolean,
): AdminAction => ({
  on: "any",
  async perform({ client, signal }) {
    const before = await infoOf(client, signal);
    await ask(client, [command], signal);
    const after = await retry(`${command} did not succeed`, signal, async () => {
      const info = await infoOf(client, signal);
      const missing = Object.entries(successFields).find(([name, value]) => info[name] !== value);
      if (missing !== undefined) throw new Error(`the answer to Redis's command INFO lacks ${missing.join(":")}`);
      return info;
    });

    // A server that has just restarted shows these fields too. Its run id changes at each start, which reveals that.
    if (after["run_id"] !== before["run_id"]) throw new Error(`the server restarted during ${command}`);
    if (!hasWorked(before, after)) throw new Error(`the server has cancelled ${command}`);
    return successFields;
  },
});

/** The time of the last save has whole seconds, so it may stay the same if the save before was just as recent. */
function hasSaved(before: Info, after: Info): boolean {
  const lastSaveS = Number(after["rdb_last_save_time"]);
  const beganS = Math.floor(Number(before["server_time_usec"]) / 1e6);
  return lastSaveS !== Number(before["rdb_last_save_time"]) || lastSaveS >= beganS - 1;
}

/** Redis counts a rewrite when it begins. If a full sync interrupts one, the server rewrites its log again afterwards. */
const hasRewritten = (before: Info, after: Info): boolean =>
  Number(after["aof_rewrites"]) > Number(before["aof_rewrites"]);

/** The ids of the connections that replicas have to this server. */
async function replicaConnections(server: Address, signal: AbortSignal): Promise<readonly string[]> {
  const list = await ask(server, ["CLIENT", "LIST", "TYPE", "replica"], signal);
  return list.match(/^id=\d+/gm) ?? [];
}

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
  snapshot: inBackground("BGSAVE", { rdb_bgsave_in_progress: "0", rdb_last_bgsave_status: "ok" }, hasSaved),
  "rewrite-log": inBackground(
    "BGREWRITEAOF",
    { aof_enabled: "1", aof_rewrite_in_progress: "0", aof_rewrite_scheduled: "0", aof_last_bgrewrite_status: "ok" },
    hasRewritten,
  ),
  // No command shows the files, so the evidence is the answer that each program gives once it has written its file.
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
        const before = await replicaConnections(client, signal);
        const dropped = Number(await ask(client, ["CLIENT", "KILL", "TYPE", "replica"], signal));
        if (dropped === 0) throw new Error("the server has no replica");

        const after = await replicaConnections(client, signal);
        const isAnyKept = after.some((id) => before.includes(id));
        return isAnyKept ? { missing_effect: "a replica has kept its connection" } : { dropped };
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
