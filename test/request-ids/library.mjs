// The client library of server.mjs. After a broken connection it sends a request once more, with the same id.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";

export async function open({ host, port }) {
  const client = randomUUID();
  let number = 0;
  let socket = null;
  let lines = null;
  let isClosed = false;
  async function dial() {
    if (isClosed) throw new Error("closed");
    socket = connect({ host, port, noDelay: true }).on("error", () => undefined);
    await once(socket, "connect");
    const reader = createInterface({ input: socket }).on("error", () => undefined);
    socket.on("close", () => reader.close());
    lines = reader[Symbol.asyncIterator]();
  }
  async function ask(request) {
    socket.write(`${request}\n`);
    const { value } = await lines.next();
    if (value === undefined) throw new Error("the connection has ended");
    return JSON.parse(value);
  }
  await dial();
  return {
    perform({ function: name, key, input }) {
      const request = name === "counter-get" ? `get ${key}` : `add ${key} ${input} ${client} ${++number}`;
      return ask(request).catch(() => dial().then(() => ask(request)));
    },
    close() {
      isClosed = true;
      socket.destroy();
    },
  };
}
