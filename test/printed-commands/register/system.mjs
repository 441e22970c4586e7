// Describes server.mjs as a local process. The node runs the copy in the project's folder, in which a test fixes the bug.
import { libraryClient } from "minos-suite";
import { ask } from "./ask.mjs";

export default {
  name: "register",
  functions: ["get", "put"],
  electsLeaders: false,
  timing: { electionTimeoutMs: 300, loadAfterReturnMs: 300 },
  refuses: (nodes) => (nodes === 1 ? null : "it has one node"),
  launch: ({ listen: { client, admin, peer }, dataDirectory }) => ({
    program: { kind: "node", directory: "register", entry: "server.mjs" },
    args: [dataDirectory, client.host, client.port, admin.port, peer.port].map(String),
  }),
  status: (admin, signal) => ask(admin, { name: "get" }, signal).then(() => ({ ready: true })),
  connect: async (address) =>
    libraryClient({
      async open() {
        await ask(address, { name: "get" });
        return {
          perform: ({ function: name, key, input }, signal) => ask(address, { name, key, value: input }, signal),
          close: () => undefined,
        };
      },
    }),
};
