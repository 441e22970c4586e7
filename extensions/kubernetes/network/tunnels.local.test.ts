// A server of this process stands for a program of the user's, which listens at all addresses.
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import { Tunnels } from "./tunnels.js";

const db = nodeName("db");
const noRoute = () => null;

async function setUp(usersHost: string, mayDialPodPorts: boolean) {
  const server = createServer().listen(0, usersHost);
  await once(server, "listening");
  const tunnels = new Tunnels({ mayDialPodPorts, onMoved: () => undefined });
  onTestFinished(() => {
    server.close();
    tunnels.close();
  });
  return { tunnels, port: (server.address() as AddressInfo).port };
}

test("a client that may dial the port of the pod is not sent to a program of the user's", async () => {
  const { tunnels, port } = await setUp("0.0.0.0", true);
  await expect(tunnels.open(db, [port], noRoute)).rejects.toThrow(`a program of this machine listens at port ${port}`);
});

test("a client that dials the port it is told gets another one", async () => {
  const { tunnels, port } = await setUp("0.0.0.0", false);
  await tunnels.open(db, [port], noRoute);
  expect(tunnels.addressOf(db, port).port).not.toBe(port);
});

test.runIf(process.platform === "linux")("a program that listens only at 127.0.0.1 is no obstacle", async () => {
  const { tunnels, port } = await setUp("127.0.0.1", true);
  await tunnels.open(db, [port], noRoute);
  expect(tunnels.addressOf(db, port)).toEqual({ host: expect.not.stringMatching(/^127\.0\.0\.1$/), port });
});
