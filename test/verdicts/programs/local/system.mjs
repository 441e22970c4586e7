// Runs NAME.py as a local node, with --set app=NAME. The same file is the client.
import { once } from "node:events";
import { connect } from "node:net";
import { resolve } from "node:path";

export const settings = { app: "none" };

// With BOUND=none, the module promises no bound, and lets Minos wait only briefly.
const bound = process.env.BOUND === "none" ? { assumed_recovery_bound_ms: 5_000 } : { recovery_bound_ms: 30_000 };

export default ({ app }) => ({
  name: "case",
  functions: ["get", "put"],
  electsLeaders: false,
  timing: { electionTimeoutMs: 500, bootTimeoutMs: 20_000, loadAfterReturnMs: 1_000 },
  defaults: { nodes: 1, rate_per_s: 20, concurrency: 2, keys: 2, ...bound },
  launch: ({ listen, dataDirectory }) => ({
    program: { kind: "executable", path: "python3" },
    args: [
      "-BS",
      resolve(`${app}.py`),
      dataDirectory,
      [listen.client, listen.admin].map((at) => `${at.host}:${at.port}`).join(),
    ],
    environment: { VARIANT: process.env.VARIANT ?? "", CLUSTER_COUNTER: resolve(`${app}.clusters`) },
  }),
  async status({ host, port }, signal) {
    const socket = connect({ host, port }).on("error", () => undefined);
    socket.write('["ping",null,null]\n');
    await once(socket, "data", { signal }).finally(() => socket.destroy());
    return {};
  },
  connect: () => Promise.reject(new Error("give --client")),
});
