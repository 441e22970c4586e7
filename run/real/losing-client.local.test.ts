import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { libraryClient, type Address, type Client } from "../../cluster/index.js";
import { losingClient } from "./losing-client.js";

const ask = (socket: Socket, word: string): Promise<unknown> =>
  new Promise((resolve, reject) =>
    socket
      .once("data", resolve)
      .once("close", () => reject(new Error("cut")))
      .write(word),
  );

/** It greets on each connection, and an operation has two steps. */
const twoSteps = (address: Address, retries: boolean): Client =>
  libraryClient({
    async open() {
      let socket = connect(address);
      await ask(socket, "hello");
      return {
        async perform() {
          await ask(socket, "begin");
          await ask(socket, "commit").catch((error: Error) =>
            retries ? ask((socket = connect(address)), "commit") : Promise.reject(error),
          );
          return null;
        },
        close: () => void socket.destroy(),
      };
    },
  });

async function twoOperations(retries: boolean) {
  const heard: string[] = [];
  const server = createServer((socket) =>
    socket.on("data", (word) => {
      heard.push(String(word));
      socket.write("ok");
    }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const node = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const client = await losingClient(node, async (relay) => twoSteps(relay, retries));
  onTestFinished(() => {
    client.close();
    server.close();
  });
  let lost = 0;
  const hooks = { called: () => undefined, returned: () => undefined, answerLost: () => void (lost += 1) };
  const put = async () =>
    (await client.invoke({ function: "put", key: "k", input: 1, timeoutMs: 20_000 }, hooks)).outcome;
  const outcomes = [await put(), await put()];
  return { outcomes, lost, heard: heard.join(" ") };
}

test("the server gets the last request of an operation, and the client loses its answer and the connection", async () => {
  expect(await twoOperations(false)).toEqual({
    outcomes: ["ok", "info"],
    lost: 1,
    heard: "hello begin commit begin commit",
  });
});

test("a library that retries gets through, so the server hears the request twice", async () => {
  expect(await twoOperations(true)).toEqual({
    outcomes: ["ok", "ok"],
    lost: 1,
    heard: "hello begin commit begin commit commit",
  });
});
