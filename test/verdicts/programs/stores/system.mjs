// Runs one case as local nodes: --system ./system.mjs --set case=NAME starts NAME.py.
import { once } from "node:events";
import { connect } from "node:net";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { libraryClient } from "minos-suite";

async function open({ host, port }) {
  const socket = connect(port, host)
    .setNoDelay()
    .on("error", () => undefined);
  await once(socket, "connect");
  const reader = createInterface({ input: socket }).on("error", () => undefined);
  const lines = reader[Symbol.asyncIterator]();
  async function perform({ function: name, key = null, input = null }) {
    socket.write(`${JSON.stringify([name, key, input])}\n`);
    const { value = '{"error": "the connection has ended"}' } = await lines.next();
    const { ok, error } = JSON.parse(value);
    if (error !== undefined) throw new Error(error);
    return ok;
  }
  return { perform, close: () => socket.destroy() };
}

async function ask(address, name, signal) {
  const { perform, close } = await open(address);
  signal.addEventListener("abort", close, { once: true });
  return perform({ function: name }).finally(close);
}

const buckets = ["put", "put-expiring", "remove", "list", "clear", "drop"].map((name) => `bucket-${name}`);

const refusals = ["warming up", "deadlock", "checksum mismatch", "refused"];

export const settings = { case: "store" };

export default (chosen) => ({
  name: "case",
  version: "1.0",
  functions: ["get", "put", "delete", ...buckets],
  maxValueBytes: 1_000_000,
  peerAddressing: "per-observer",
  electsLeaders: false,
  timing: { electionTimeoutMs: 400, bootTimeoutMs: 15_000, loadAfterReturnMs: 500 },
  defaults: { nodes: 3, workload: "read-write", rate_per_s: 40, concurrency: 6, keys: 4, recovery_bound_ms: 4_000 },
  launch: ({ node, listen, addressOf, dataDirectory }) => {
    const addresses = [node === "n1" ? listen.peer : addressOf("n1"), listen.client, listen.peer, listen.admin];
    return {
      program: { kind: "executable", path: "python3" },
      args: [
        "-BS",
        resolve(`${chosen.case}.py`),
        node,
        dataDirectory,
        ...addresses.map(({ host, port }) => `${host}:${port}`),
      ],
      environment: { VARIANT: process.env.VARIANT ?? "", CLUSTER_COUNTER: resolve(`${chosen.case}.clusters`) },
    };
  },
  status: async (admin, signal, { node, nodes }) => ({
    node,
    ready: true,
    groups: [{ group: 0, members: nodes, ...(await ask(admin, "status", signal)) }],
  }),
  digest: ({ admin, signal }) => ask(admin, "digest", signal),
  connect: async (address) =>
    libraryClient({
      errors: refusals.map((name) => ({
        name,
        pattern: new RegExp(name),
        outcome: "fail",
        evidence: "It comes before any work.",
      })),
      reads: ["get", "bucket-list"],
      open: () => open(address),
    }),
});
