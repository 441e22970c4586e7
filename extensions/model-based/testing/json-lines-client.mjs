// Starts and calls a store that speaks the protocol of json-lines.mjs.
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { libraryClient } from "minos-suite";

async function open({ host, port }) {
  const socket = connect({ host, port, noDelay: true }).on("error", () => undefined);
  await once(socket, "connect");
  const reader = createInterface({ input: socket }).on("error", () => undefined);
  const lines = reader[Symbol.asyncIterator]();

  async function perform({ function: name, key, input }) {
    socket.write(`${JSON.stringify({ function: name, key, input })}\n`);
    const { value: line } = await lines.next();
    if (line === undefined) throw new Error("the connection has ended");
    return JSON.parse(line);
  }
  return { perform, close: () => socket.destroy() };
}

/** The fields of a system whose node is the script at this path. The variable BUGS chooses its planted bugs. */
export const serverOf = (script) => ({
  launch: ({ listen, dataDirectory }) => ({
    program: { kind: "executable", path: process.execPath },
    args: [script, dataDirectory, ...[listen.client, listen.admin].map(({ host, port }) => `${host}:${port}`)],
    environment: { BUGS: process.env.BUGS ?? "" },
  }),

  async status(admin, signal) {
    const { perform, close } = await open(admin);
    signal.addEventListener("abort", close, { once: true });
    await perform({ function: "ping" }).finally(close);
    return { ready: true };
  },

  connect: async (address) => libraryClient({ errors: [], open: () => open(address) }),
});
