// Describes Shelf to Minos. Run it:
// npx --no-install minos run --system ./examples/own-system/shelf.js --nodes 3 --replication 3
import { request } from "node:http";
import { fileURLToPath } from "node:url";

/** Passes an empty or damaged answer on as a value that nobody has written. An error would hide it from the checker. */
function decode(text) {
  try {
    return JSON.parse(text);
  } catch {
    return `no JSON: ${JSON.stringify(text)}`;
  }
}

/** A client of one node. It sends one operation at a time and reports an honest outcome. */
class ShelfClient {
  #address;
  #asked = null;

  constructor(address) {
    this.#address = address;
  }

  invoke({ function: name, key, input, timeoutMs }, hooks) {
    return new Promise((resolve) => {
      let sent = false;
      const end = (outcome, output, error) => {
        clearTimeout(timer);
        resolve({ outcome, output, error });
      };
      // A read that was not answered changed nothing. A write that was sent may have happened.
      const failed = (error) => end(name === "get" || !sent ? "fail" : "info", null, error);
      const timer = setTimeout(() => this.close(), timeoutMs);
      const asked = request({ ...this.#address, path: "/", method: "POST", agent: false }, (answer) => {
        let text = "";
        answer.setEncoding("utf8").on("data", (chunk) => {
          text += chunk;
        });
        answer.on("error", (error) => failed(error.message));
        answer.on("end", () => {
          if (answer.statusCode === 503) return end("fail", null, text);
          if (answer.statusCode !== 200) return failed(text);
          hooks.returned();
          end("ok", decode(text), null);
        });
      });
      this.#asked = asked;
      asked.on("error", (error) => failed(error.message));
      asked.on("socket", (socket) =>
        socket.once("connect", () => {
          sent = true;
          hooks.called();
          asked.end(JSON.stringify({ function: name, key, input }));
        }),
      );
    });
  }

  close() {
    this.#asked?.destroy(new Error("closed"));
  }
}

async function statusOf(admin, signal) {
  const answer = await fetch(`http://${admin.host}:${admin.port}/`, { redirect: "error", signal });
  const { primary, changes } = await answer.json();
  return { leader: primary, decidedIndex: changes };
}

export function shelf(reads) {
  return {
    name: "shelf",
    version: "1",
    functions: ["get", "put", "cas"],
    peerAddressing: "per-observer",
    // The primary never changes, so a returning node cannot be a stale primary.
    timing: { electionTimeoutMs: 500, bootTimeoutMs: 10_000, loadAfterReturnMs: 500 },
    crashPatterns: [/Error:/],
    filesToCollect: ["changes.jsonl"],
    launch: (context) => ({
      program: { kind: "node", directory: fileURLToPath(new URL("shelf", import.meta.url)), entry: "server.js" },
      args: [JSON.stringify({ ...context, peers: Object.fromEntries(context.peers), reads })],
    }),
    status: statusOf,
    connect: async (address) => new ShelfClient(address),
  };
}

// `--set reads=primary` chooses another value than the first.
export const settings = { reads: ["local", "primary"] };
export default ({ reads }) => shelf(reads);
