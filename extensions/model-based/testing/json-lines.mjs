// The protocol of the stores in this folder: each request and each answer is one line of JSON.
import { createServer } from "node:net";
import { createInterface } from "node:readline";

/** Listens at each HOST:PORT. An error of `perform` ends the process. */
export function serve(addresses, perform) {
  for (const address of addresses) {
    const [host, port] = address.split(":");
    createServer({ noDelay: true }, (socket) => {
      socket.on("error", () => undefined);
      const answer = async (line) => socket.write(`${JSON.stringify((await perform(JSON.parse(line))) ?? null)}\n`);
      createInterface({ input: socket })
        .on("error", () => undefined)
        .on("line", (line) => void answer(line));
    }).listen(Number(port), host);
  }
}
