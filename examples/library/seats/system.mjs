// Describes the box office of server.mjs to Minos. docs/system-module.md explains each field.
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { libraryClient } from "minos-suite";

async function socketTo(address, signal) {
  const socket = connect(address).on("error", () => socket.destroy());
  await once(socket, "connect", { signal });
  return socket;
}

/** Passes an empty or damaged answer on as a value that nobody has written. An error would hide it from the checker. */
function decode(text) {
  try {
    return JSON.parse(text);
  } catch {
    return `no JSON: ${JSON.stringify(text)}`;
  }
}

async function open(address, signal) {
  const socket = await socketTo(address, signal);
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  return {
    async perform({ function: name, key, input }) {
      socket.write(`${JSON.stringify({ function: name, key, input })}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error("the connection has ended");
      return decode(value);
    },
    close: () => socket.destroy(),
  };
}

export const boxOffice = ({ isCareless }) => ({
  name: isCareless ? "careless-box-office" : "box-office",
  version: "1",
  functions: ["book"],
  peerAddressing: "per-observer",
  timing: { electionTimeoutMs: 200, bootTimeoutMs: 20_000 },
  electsLeaders: false,
  crashPatterns: [/Error:/],
  refuses: (nodes) => (nodes === 1 ? null : "this box office has one node"),
  launch: ({ listen }) => ({
    program: { kind: "node", directory: fileURLToPath(new URL(".", import.meta.url)), entry: "server.mjs" },
    args: [JSON.stringify({ listen, isCareless })],
  }),
  async status(admin, signal) {
    (await socketTo(admin, signal)).destroy();
    return { ready: true };
  },
  connect: async (address) => libraryClient({ open: (signal) => open(address, signal) }),
});
