// What the descriptions of our nodes in Java share (ratis/ and jgroups-raft/). Each node keeps registers in a library
// for consensus, takes the same arguments, and speaks the same protocol: a request is one line of fields with tabs
// between them, and the answer is "ok" and a JSON value, or an error.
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

/** Sends one request without values, such as `status`, over a connection of its own. */
export async function askOnce(address, name, signal) {
  const { ask, close } = await open(address, signal);
  signal.addEventListener("abort", close, { once: true });
  return ask(name).finally(close);
}

const valuesOf = ({ function: name, input }) =>
  name === "get" ? [] : name === "put" ? [input] : [input.expected, input.new];

const errors = [
  {
    name: "refused",
    pattern: /^refused/,
    outcome: "fail",
    evidence: "The node has not handed the write to the library.",
  },
];

/** The fields of a description that all these nodes have in common. `name` is the library's folder in test/. */
export function javaRegisters(name, version) {
  const folder = join(systems, name, version);
  if (!existsSync(join(folder, "classes")))
    throw new Error(`install ${name} first: sh test/${name}/install.sh ${version}`);

  return {
    name,
    version,
    functions: ["get", "put", "cas"],
    electsLeaders: true,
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
        members: nodes.map((member) => `${member}@${addressOf(member).host}:${addressOf(member).port}`).join(","),
      };
      // These options make Java start sooner, and take less of a small machine.
      const java = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];
      const main = ["-Djava.net.preferIPv4Stack=true", "-cp", `${folder}/libs/*:${folder}/classes`, "Registers"];
      return {
        program: { kind: "executable", path: "java", needs: [folder] },
        args: [...java, ...main, ...Object.entries(options).map(([option, value]) => `${option}=${value}`)],
      };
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
}
