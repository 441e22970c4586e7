// Describes server.mjs to Minos.
import { fileURLToPath } from "node:url";
import { libraryClient } from "minos-suite";
import { open } from "./library.mjs";

export const settings = { logs: ["per-key", "one"], token: ["kept", "ignored", "none"] };

const timeoutMs = 1_000;

function connect(address, handsOutToken) {
  return libraryClient({
    errors: [{ name: "refused", pattern: /^refused/, outcome: "fail", evidence: "The write has not left the node." }],
    async open() {
      const connection = await open(address, timeoutMs);
      let lastToken = null;
      return {
        ...connection,
        async perform({ function: f, key, input, sessionToken }) {
          const { output, token } = await connection.ask({ f, key, input, token: sessionToken });
          lastToken = token;
          return output;
        },
        sessionToken: () => (handsOutToken ? lastToken : null),
      };
    },
  });
}

export default ({ logs, token }) => ({
  name: "replicated-logs",
  functions: ["get", "put"],
  peerAddressing: "per-observer",
  electsLeaders: false,
  claimsDurability: false,
  timing: { electionTimeoutMs: 500, loadAfterReturnMs: 1_000 },
  defaults: {
    workload: "read-write",
    consistency: logs === "one" ? "causal" : "sequential-per-key",
    recovery_bound_ms: 10_000,
  },
  launch({ node, nodes, listen, addressOf, dataDirectory }) {
    const peers = Object.fromEntries(nodes.map((peer) => [peer, peer === node ? listen.peer : addressOf(peer)]));
    const configuration = { node, peers, listen: Object.values(listen), dataDirectory, logs, token };
    return {
      program: { kind: "executable", path: process.execPath },
      args: [fileURLToPath(new URL("server.mjs", import.meta.url)), JSON.stringify(configuration)],
    };
  },
  async status(admin) {
    (await open(admin, timeoutMs)).close();
    return { ready: true };
  },
  connect: async (address) => connect(address, token !== "none"),
});
