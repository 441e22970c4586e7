// Describes server.go and server.c to Minos. RACING_SERVER is the path of the built program.
import { once } from "node:events";
import { connect } from "node:net";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { libraryClient } from "minos-suite";

const encode = (value) => encodeURIComponent(JSON.stringify(value));

async function open({ host, port }) {
  const socket = connect({ host, port, noDelay: true });
  await once(socket, "connect");
  const reader = createInterface(socket).on("error", () => undefined);
  socket.on("error", () => undefined).on("close", () => reader.close());
  const answers = reader[Symbol.asyncIterator]();

  async function ask(name, ...values) {
    socket.write(`${name} ${values.map(encode).join(" ")}\n`);
    const { done, value } = await answers.next();
    if (done) throw new Error("the connection was closed");
    return JSON.parse(decodeURIComponent(value));
  }

  async function compareAndSet(key, input) {
    const observed = await ask("cas", key, input.new, input.expected);
    if (observed === true) return { status: "ok", observed: input.expected };
    return { status: observed === null ? "not-found" : "mismatch", observed };
  }

  return {
    async perform({ function: name, key, input }) {
      if (name === "get") return ask(name, key);
      if (name === "cas") return compareAndSet(key, input);
      await ask(name, key, input);
      return null;
    },
    close: () => void socket.destroy(),
  };
}

export const settings = {
  variant: ["correct", "stale-cache", "split-cas", "write-during-stop", "shared-buffer"],
  holds: ["on", "off"],
};

export default ({ variant, holds }) => ({
  name: "racing-server",
  version: variant,
  functions: ["get", "put", "cas"],
  ports: { client: 7001, admin: 7001, peer: 7002 },
  electsLeaders: false,
  claimsDurability: false,
  unsupportedFaults: { "hold-threads": holds === "off" ? "the setting `holds` is off" : null },
  timing: { electionTimeoutMs: 300, bootTimeoutMs: 10_000 },
  defaults: { nodes: 1, rate_per_s: 300 },
  refuses: (nodes) => (nodes === 1 ? null : "it has one node"),
  launch: ({ listen: { client }, dataDirectory }) => ({
    program: { kind: "executable", path: resolve(process.env.RACING_SERVER ?? "server") },
    args: [variant, `${client.host}:${client.port}`, dataDirectory],
  }),
  async status(admin, _signal, { node, nodes }) {
    (await open(admin)).close();
    return { node, ready: true, groups: [{ group: 0, members: nodes }] };
  },
  connect: async (address) => libraryClient({ errors: [], open: () => open(address) }),
});
