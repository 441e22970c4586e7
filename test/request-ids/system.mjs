// Describes server.mjs to Minos.
import { fileURLToPath } from "node:url";
import { libraryClient } from "minos-suite";
import { open } from "./library.mjs";

export const settings = { memory: ["all", "last"] };

export default ({ memory }) => ({
  name: "request-ids",
  version: memory,
  functions: ["counter-add", "counter-get"],
  peerAddressing: "per-observer",
  electsLeaders: false,
  timing: { electionTimeoutMs: 300, bootTimeoutMs: 10_000, loadAfterReturnMs: 500 },
  defaults: { nodes: 1, workload: "counter", rate_per_s: 200, concurrency: 4, operation_timeout_ms: 500 },
  refuses: (nodes) => (nodes === 1 ? null : "it has one node"),
  launch: ({ listen: { client, admin } }) => ({
    program: { kind: "executable", path: process.execPath },
    args: [
      fileURLToPath(new URL("server.mjs", import.meta.url)),
      memory,
      client.host,
      `${client.port}`,
      `${admin.port}`,
    ],
  }),
  async status(admin) {
    (await open(admin)).close();
    return { ready: true };
  },
  connect: async (address) => libraryClient({ open: () => open(address), reads: ["counter-get"] }),
});
