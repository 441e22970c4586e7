import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, operatingSystem, portableSystem, textOf, type Address } from "../index.js";
import { until } from "../testing/until.js";
import { startServer } from "../toxiproxy/testing/leased.js";
import { Callers, Router } from "./router.js";
import { leasePorts } from "./ports.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const host = "127.0.0.1";

/** A server that keeps its connections unread. */
async function listener() {
  const sockets: Socket[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => sockets.push(socket.on("error", () => undefined)));
  await once(server.listen(0, host), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const address: Address = { host, port: (server.address() as AddressInfo).port };
  return { address, sockets, first: () => until("a connection", () => sockets[0]) };
}

/** The shared address of n1. Only a search finds the processes of n2. */
async function scene(os = operatingSystem, isProxied = false) {
  const [direct, link, lease, server] = await Promise.all([listener(), listener(), leasePorts(2), startServer(null)]);
  const address = { host, port: lease.ports[0] ?? 0 };
  const state = { isUntouched: true, pidsOfN2: [] as number[] };
  const callers = new Callers(os, async (how) => [[n2, how === "search" ? state.pidsOfN2 : []]]);
  const router = new Router({
    identify: (accepted) => callers.identify(accepted),
    isUntouched: () => state.isUntouched,
    onError: (error) => expect.fail(String(error)),
  });
  onTestFinished(async () => {
    router.close();
    await server.stop();
    lease.release();
  });
  const proxy = { host, port: lease.ports[1] ?? 0 };
  const post = async (path: string, body: object): Promise<void> => {
    const response = await fetch(`${server.api}/proxies${path}`, { method: "POST", body: JSON.stringify(body) });
    expect(response.ok, await response.text()).toBe(true);
  };
  if (isProxied) await post("", { name: "link", listen: textOf(proxy), upstream: textOf(link.address) });
  const routeFrom = (caller: string): Address => (caller === n1 ? direct.address : isProxied ? proxy : link.address);
  await router.open([{ node: n1, address, routeFrom }], server.router);
  return { direct, link, address, state, post };
}

/** Sends its standard input, and exits as soon as that or the connection ends. */
const dialler = (address: Address): readonly string[] => [
  "-e",
  `const end = () => process.exit();
   process.stdin.pipe(net.connect(${JSON.stringify(address)})).on("error", end).on("finish", end).on("end", end).resume();`,
];

function dial(address: Address) {
  const child = spawn(process.execPath, dialler(address));
  onTestFinished(() => void child.kill());
  return child;
}

test.each(
  [host, `::ffff:${host}`].flatMap((to) => [
    [to, "the default", operatingSystem] as const,
    [to, "lsof", portableSystem] as const,
  ]),
)("a node that dials %s gets the proxy of its link, with %s", async (to, _, os) => {
  const { direct, link, address, state } = await scene(os);
  state.pidsOfN2.push(dial({ ...address, host: to }).pid ?? 0);
  await link.first();
  expect(direct.sockets).toEqual([]);
});

test("a proxy of the same server takes over a node's connection, with its toxics and its cut", async () => {
  const { direct, link, address, state, post } = await scene(operatingSystem, true);
  const dialAsN2 = () => {
    const child = dial(address);
    state.pidsOfN2.push(child.pid ?? 0);
    return child;
  };
  await post("/link/toxics", { type: "limit_data", stream: "upstream", attributes: { bytes: 4 } });
  dialAsN2().stdin.write("only four");
  expect(await text(await link.first())).toBe("only");
  const open = dialAsN2();
  await until("a second connection", () => link.sockets[1]);
  await Promise.all([once(open, "exit"), post("/link", { enabled: false })]);
  await once(dialAsN2(), "exit");
  expect([link.sockets.length, direct.sockets.length]).toEqual([2, 0]);
});

test("a client reaches the node during a cut, and gets a long answer after it has closed its own half", async () => {
  const { direct, address, state } = await scene();
  state.isUntouched = false;
  const client = connect(address).end();
  const served = await direct.first();
  await until("the end of the request", () => served.resume().readableEnded);
  served.end("x".repeat(8_000_000));
  expect((await text(client)).length).toBe(8_000_000);
});

test("bytes pass while the runner is busy", async () => {
  const { direct, address } = await scene();
  const client = connect(address).on("error", () => undefined);
  const served = await direct.first();
  client.write("beat\n");
  // This thread stands still until the child has read from the far end.
  const reader = 'new net.Socket({ fd: 3 }).once("data", () => process.exit(7))';
  const stdio = ["ignore", "ignore", "ignore", (served as unknown as { _handle: { fd: number } })._handle.fd] as const;
  expect(spawnSync(process.execPath, ["-e", reader], { stdio: [...stdio], timeout: 60_000 }).status).toBe(7);
});

test("a reset arrives as a reset", async () => {
  const { direct, address } = await scene();
  const client = connect(address);
  (await direct.first()).resetAndDestroy();
  await expect(text(client)).rejects.toThrow("ECONNRESET");
});

test("without a fault, the message of a caller that is gone already arrives", async () => {
  const { direct, address } = await scene();
  spawnSync(process.execPath, dialler(address), { input: "last bytes" });
  expect(await text(await direct.first())).toBe("last bytes");
});

test("an unknown caller gets no byte around a cut, on an old connection or a new one", async () => {
  const { direct, address, state } = await scene();
  const old = dial(address);
  const served = await direct.first();
  state.isUntouched = false;
  old.stdin.write("around");
  await until("the old connection ends", () => served.resume().destroyed || served.readableEnded);
  expect(served.bytesRead).toBe(0);
  await once(dial(address), "exit");
  expect(direct.sockets).toHaveLength(1);
});
