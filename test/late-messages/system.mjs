// Describes server.mjs to Minos.
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { libraryClient } from "minos-suite";

export const settings = { ignores: ["older", "last"] };

async function open(address) {
  const socket = connect({ ...address, noDelay: true }).on("error", () => undefined);
  await once(socket, "connect");
  const reader = createInterface({ input: socket }).on("error", () => undefined);
  const lines = reader[Symbol.asyncIterator]();

  return {
    async perform({ function: name, key, input }) {
      const isRead = name === "counter-get";
      socket.write(`${JSON.stringify(isRead ? { key } : { key, amount: input })}\n`);

      const { done, value } = await lines.next();
      if (done) throw new Error("the connection has ended");
      return isRead ? JSON.parse(value).total : null;
    },
    isOpen: () => socket.writable,
    close: () => socket.destroy(),
  };
}

export default ({ ignores }) => ({
  name: "gateways",
  functions: ["counter-add", "counter-get"],
  peerAddressing: "per-observer",
  electsLeaders: false,
  claimsDurability: false,
  timing: { electionTimeoutMs: 300, bootTimeoutMs: 10_000, loadAfterReturnMs: 500 },
  defaults: { nodes: 3, workload: "counter", rate_per_s: 200, concurrency: 18, operation_timeout_ms: 500 },
  launch({ node, listen, addressOf, dataDirectory }) {
    const keeper = node === "n1" ? null : addressOf("n1");
    const configuration = { ignores, keeper, listen: Object.values(listen), logFile: join(dataDirectory, "log") };
    return {
      program: { kind: "executable", path: process.execPath },
      args: [fileURLToPath(new URL("server.mjs", import.meta.url)), JSON.stringify(configuration)],
    };
  },
  async status(admin) {
    (await open(admin)).close();
    return { ready: true };
  },
  connect: async (address) => libraryClient({ open: () => open(address), reads: ["counter-get"] }),
});
