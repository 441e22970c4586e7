// Describes registers on Apache Ratis to Minos. `sh test/ratis/install.sh` gets the library and compiles the node.
import { once } from "node:events";
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { libraryClient } from "minos-suite";

const { MINOS_SYSTEMS, XDG_CACHE_HOME } = process.env;
const systems = MINOS_SYSTEMS || join(XDG_CACHE_HOME || join(homedir(), ".cache"), "minos", "systems");

async function open({ host, port }, signal) {
  const socket = connect({ host, port, noDelay: true }).on("error", () => undefined);
  await once(socket, "connect", { signal }).catch((error) => {
    socket.destroy();
    throw error;
  });
  const reader = createInterface({ input: socket }).on("error", () => undefined);
  socket.on("close", () => reader.close());
  const lines = reader[Symbol.asyncIterator]();
  return {
    async ask(name, ...values) {
      socket.write(`${[name, ...values.map((value) => JSON.stringify(value))].join("\t")}\n`);
      const { value = "the connection has ended" } = await lines.next();
      if (!value.startsWith("ok ")) throw new Error(value);
      return JSON.parse(value.slice(3));
    },
    isOpen: () => socket.writable,
    close: () => void socket.destroy(),
  };
}

const valuesOf = ({ function: name, input }) =>
  name === "get" ? [] : name === "put" ? [input] : [input.expected, input.new];

const errors = [
  {
    name: "not the leader",
    pattern: /^refused/,
    outcome: "fail",
    evidence: "The node has not handed the write to Ratis.",
  },
];

export const settings = { version: "3.3.0" };

export default ({ version }) => {
  const folder = join(systems, "ratis", version);
  if (!existsSync(join(folder, "classes"))) throw new Error(`install Ratis first: sh test/ratis/install.sh ${version}`);
  return {
    name: "ratis",
    version,
    functions: ["get", "put", "cas"],
    electsLeaders: true,
    timing: { electionTimeoutMs: 2_000 },
    defaults: {
      rate_per_s: 100,
      concurrency: 15,
      keys: 8,
      operation_timeout_ms: 1_000,
      recovery_bound_ms: 20_000,
    },
    launch({ node, nodes, listen, addressOf, dataDirectory }) {
      const options = {
        name: node,
        data: dataDirectory,
        host: listen.peer.host,
        peer: listen.peer.port,
        client: listen.client.port,
        admin: listen.admin.port,
        members: nodes.map((one) => `${one}@${addressOf(one).host}:${addressOf(one).port}`).join(","),
      };
      // These make Java start sooner, and take less of a small machine.
      const java = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];
      const main = ["-cp", `${folder}/libs/*:${folder}/classes`, "Registers"];
      return {
        program: { kind: "executable", path: "java", needs: [folder] },
        args: [...java, ...main, ...Object.entries(options).map(([name, value]) => `${name}=${value}`)],
      };
    },
    async status(admin, signal) {
      const { ask, close } = await open(admin, signal);
      signal.addEventListener("abort", close, { once: true });
      const leader = await ask("status").finally(close);
      return { leader };
    },
    connect: async (address) =>
      libraryClient({
        errors,
        async open(signal) {
          const { ask, ...connection } = await open(address, signal);
          return { ...connection, perform: (request) => ask(request.function, request.key, ...valuesOf(request)) };
        },
      }),
  };
};
