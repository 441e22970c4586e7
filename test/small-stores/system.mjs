// Describes the small stores to Minos. `--set variant=NAME` starts NAME.py of this folder on one node.
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { libraryClient } from "minos-suite";

/** A garbled value is an answer too. As an error, it would be a failed read, whose value no checker sees. */
function valueOf(answer) {
  try {
    return JSON.parse(answer);
  } catch {
    return answer;
  }
}

async function open({ host, port }) {
  const socket = connect(port, host)
    .setNoDelay()
    .on("error", () => undefined);
  await once(socket, "connect");
  const reader = createInterface({ input: socket }).on("error", () => undefined);
  const lines = reader[Symbol.asyncIterator]();

  const ask = async (request) => {
    socket.write(`${request}\n`);
    const { value: line = "error the connection has ended" } = await lines.next();
    if (!line.startsWith("ok ")) throw new Error(line);
    return valueOf(line.slice(3));
  };
  return { ask, close: () => socket.destroy() };
}

export const settings = { variant: "store" };

export default ({ variant }) => ({
  name: "case",
  version: "1.0",
  functions: ["get", "put"],
  electsLeaders: false,
  claimsDurability: true,
  timing: { electionTimeoutMs: 300, bootTimeoutMs: 6_000, loadAfterReturnMs: 500 },
  defaults: { nodes: 1, workload: "read-write", rate_per_s: 100, concurrency: 4, recovery_bound_ms: 5_000 },
  refuses: (nodes) => (nodes === 1 ? null : "it has one node"),

  launch: ({ listen, dataDirectory }) => ({
    program: { kind: "executable", path: process.env.PYTHON ?? "python3" },
    args: [
      "-B",
      fileURLToPath(new URL(`${variant}.py`, import.meta.url)),
      dataDirectory,
      [listen.client, listen.admin].map(({ host, port }) => `${host}:${port}`).join(","),
    ],
  }),

  async status(admin, signal) {
    const link = await open(admin);
    signal.addEventListener("abort", link.close, { once: true });
    await link.ask("ping").finally(link.close);
    return { ready: true };
  },

  connect: async (address) =>
    libraryClient({
      errors: [],
      async open() {
        const { ask, close } = await open(address);
        const perform = async (operation) => {
          if (operation.function === "get") return ask(`get ${operation.key}`);
          await ask(`put ${operation.key} ${JSON.stringify(operation.input)}`);
          return null;
        };
        return { perform, close };
      },
    }),
});
