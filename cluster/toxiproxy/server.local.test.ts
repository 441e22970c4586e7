// Tests the built-in server's limits, lifecycle and deliberate differences from Toxiproxy. It runs
// in this process, except in the lifecycle tests.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { bundleProxyServer } from "./build.js";
import { freePorts } from "./testing/leased.js";
import { ProxyServer } from "./server/api.js";
import type { CountersReport } from "./server/counters.js";
import type { ProxyServerLimits } from "./server/limits.js";
import { Peer, dial, pause, until } from "./testing/wires.js";
import type { Address } from "./types.js";

describe("the built-in server", () => {
  let server: ProxyServer;
  let api: string;
  let peer: Peer;

  const startServer = async (limits: Partial<ProxyServerLimits> = {}): Promise<void> => {
    server = new ProxyServer({ limits });
    const { host, port } = await server.listen();
    api = `http://${host}:${port}`;
  };
  beforeEach(async () => {
    peer = await Peer.listen();
  });
  afterEach(async () => {
    await server.close();
    peer.close();
  });

  const send = async (method: string, path: string, body?: unknown): Promise<{ status: number; text: string }> => {
    const response = await fetch(api + path, body === undefined ? { method } : { method, body: JSON.stringify(body) });
    return { status: response.status, text: await response.text() };
  };
  const makeProxy = async (more: object = {}): Promise<Address> => {
    const upstream = `127.0.0.1:${peer.address.port}`;
    const { text } = await send("POST", "/proxies", { name: "p", listen: "127.0.0.1:0", upstream, ...more });
    const { listen } = JSON.parse(text) as { readonly listen: string };
    return { host: "127.0.0.1", port: Number(listen.split(":")[1]) };
  };
  const counters = async (): Promise<CountersReport["proxies"][string]> => {
    const { text } = await send("GET", "/minos/counters");
    return (JSON.parse(text) as CountersReport).proxies["p"] ?? expect.fail("no counters of p");
  };
  const stall = { name: "t", type: "bandwidth", stream: "upstream", attributes: { rate: 0 } };

  test("keeps a connection and its bytes for an upstream that opens within redial_ms", async () => {
    await startServer();
    const port = (await freePorts(1))();
    const near = await dial(await makeProxy({ upstream: `127.0.0.1:${port}`, redial_ms: 600_000 }));
    near.send("early");
    await until("the proxy has dialled", async () => (await counters()).acceptedConnections === 1);
    peer.close();
    peer = await Peer.listen(port);
    await until("the bytes arrive", () => peer.accepted[0]?.text === "early");
    expect(await counters()).toMatchObject({ acceptedConnections: 1, openConnections: 1 });
  });

  test("ends a connection whose upstream still refuses after redial_ms", async () => {
    await startServer();
    const near = await dial(await makeProxy({ upstream: "127.0.0.1:1", redial_ms: 100 }));
    await near.closes();
    expect(await counters()).toMatchObject({ acceptedConnections: 1, openConnections: 0 });
  });

  test("answers the removal of a toxic while a receiver does not read, and loses nothing", async () => {
    await startServer();
    const { near, far } = await peer.wire(await makeProxy());
    far.socket.pause();
    await send("POST", "/proxies/p/toxics", { ...stall, attributes: { rate: 10_000 } });
    const bytes = 20 << 20;
    near.send(Buffer.alloc(bytes, "x"));
    await pause(300);
    expect((await send("DELETE", "/proxies/p/toxics/t")).status).toBe(204);
    expect((await send("GET", "/proxies")).status).toBe(200);
    expect(far.receivedBytes).toBe(0);
    far.socket.resume();
    await until("all arrives", () => far.receivedBytes === bytes);
  });

  test("a stall stops reading at its limit, keeps what it read and delivers all of it", async () => {
    await startServer({ heldBytesPerStream: 100_000 });
    const { near, far } = await peer.wire(await makeProxy());
    await send("POST", "/proxies/p/toxics", stall);
    const bytes = 30 << 20;
    near.send(Buffer.alloc(bytes, "x"));
    await until("it stops reading", async () => {
      const { offeredBytes } = (await counters()).upstream;
      await pause(100);
      return offeredBytes >= 100_000 && offeredBytes === (await counters()).upstream.offeredBytes;
    });
    const { upstream } = await counters();
    // One chunk more than the limit at most.
    expect(upstream.offeredBytes).toBeLessThan(100_000 + 65_537);
    expect(upstream.deliveredBytes).toBe(0);
    await send("DELETE", "/proxies/p/toxics/t");
    await until("all arrives", () => far.receivedBytes === bytes);
    expect((await counters()).upstream).toEqual({
      offeredBytes: bytes,
      deliveredBytes: bytes,
      lostBytes: 0,
      lateHeldBytes: 0,
      lateDeliveredBytes: 0,
    });
  });

  test("buffered bytes count as lost when the receiver resets the connection", async () => {
    await startServer();
    const { near, far } = await peer.wire(await makeProxy());
    near.send(Buffer.alloc(1_000, "x"));
    await until("it arrives", () => far.receivedBytes === 1_000);
    await send("POST", "/proxies/p/toxics", stall);
    near.send(Buffer.alloc(300, "x"));
    await until("it is held", async () => (await counters()).upstream.offeredBytes === 1_300);
    expect((await counters()).upstream.lostBytes).toBe(0);
    far.socket.resetAndDestroy();
    await until("it is lost", async () => (await counters()).upstream.lostBytes === 300);
    expect((await counters()).upstream).toEqual({
      offeredBytes: 1_300,
      deliveredBytes: 1_000,
      lostBytes: 300,
      lateHeldBytes: 0,
      lateDeliveredBytes: 0,
    });
  });

  test("a receiver that does not read stops the sender instead of filling memory", async () => {
    await startServer();
    const { near, far } = await peer.wire(await makeProxy());
    far.socket.pause();
    near.send(Buffer.alloc(100 << 20, "x"));
    await until("it stops reading", async () => {
      const { offeredBytes } = (await counters()).upstream;
      await pause(200);
      return offeredBytes === (await counters()).upstream.offeredBytes;
    });
    const { offeredBytes, deliveredBytes } = (await counters()).upstream;
    expect(offeredBytes).toBeGreaterThan(0);
    expect(offeredBytes - deliveredBytes).toBeLessThan(1 << 20);
    near.socket.destroy();
  });

  test("a connection over the limit is closed, and a new one is accepted after another ends", async () => {
    await startServer({ connections: 2 });
    const via = await makeProxy();
    const first = await peer.wire(via);
    await peer.wire(via);
    const third = await dial(via);
    await third.closes();
    expect(peer.accepted.length).toBe(2);
    first.near.socket.destroy();
    await until("one is gone", async () => (await counters()).openConnections === 1);
    const next = await peer.wire(via);
    next.near.send("in");
    await next.far.receives("in");
  });

  test("counters outlive the proxy that they belong to", async () => {
    await startServer();
    const { near, far } = await peer.wire(await makeProxy());
    near.send("12345");
    await far.receives("12345");
    await send("DELETE", "/proxies/p");
    await peer.wire(await makeProxy());
    expect(await counters()).toMatchObject({
      upstream: { offeredBytes: 5, deliveredBytes: 5 },
      acceptedConnections: 2,
      openConnections: 1,
    });
  });

  test("listens on loopback when the host is left open", async () => {
    await startServer();
    const { text } = await send("POST", "/proxies", { name: "x", listen: ":0", upstream: "127.0.0.1:1" });
    expect(text).toMatch(/"listen":"127\.0\.0\.1:\d+"/);
  });

  test("a request beyond the limit is refused and the server lives on", async () => {
    await startServer({ requestBytes: 1000 });
    const refused = await send("POST", "/proxies", { name: "x".repeat(2000) }).catch(() => ({ status: 400 }));
    expect(refused.status).toBe(400);
    expect((await send("GET", "/proxies")).status).toBe(200);
  });

  test("rapid reconnects leave no connection behind", async () => {
    await startServer();
    const via = await makeProxy();
    for (let count = 0; count < 100; count++) {
      const socket = connect(via);
      socket.on("error", () => undefined);
      if (count % 3 === 0) socket.destroy();
      else socket.once("connect", () => (count % 3 === 1 ? socket.destroy() : socket.resetAndDestroy()));
    }
    await pause(200);
    await until("none is open", async () => (await counters()).openConnections === 0);
  });
});

describe("the server's own process", () => {
  let directory: string;
  let bundle: string;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "minos-proxy-test-"));
    bundle = join(directory, "server.mjs");
    await writeFile(bundle, await bundleProxyServer());
  });
  afterEach(() => rm(directory, { recursive: true }));

  /** A bundle run from a directory without node_modules, as in an image. */
  const run = async () => {
    const child = spawn(process.execPath, [bundle], { cwd: directory, stdio: ["pipe", "pipe", "inherit"] });
    const ended = new Promise<number | null>((resolve) => {
      child.once("exit", (code) => resolve(code));
    });
    const line = await new Promise<string>((resolve) => {
      child.stdout.once("data", (bytes: Buffer) => resolve(bytes.toString()));
    });
    const { listening } = JSON.parse(line) as { readonly listening: number };
    return { child, ended, line, api: `http://127.0.0.1:${listening}` };
  };

  test("says in one line where it listens, and ends with code 0 on SIGTERM, connections or not", async () => {
    const { child, ended, line, api } = await run();
    expect(line).toMatch(/^\{"listening":\d+\}\n$/);
    const body = JSON.stringify({ name: "p", listen: "127.0.0.1:0", upstream: api.replace("http://", "") });
    const { listen } = (await (await fetch(`${api}/proxies`, { method: "POST", body })).json()) as { listen: string };
    const open = await dial({ host: "127.0.0.1", port: Number(listen.split(":")[1]) });
    child.kill("SIGTERM");
    expect(await ended).toBe(0);
    await open.closes();
  });

  test("has counters", async () => {
    const { api, child, ended } = await run();
    expect(await (await fetch(`${api}/minos/counters`)).json()).toEqual({ atMs: expect.any(Number), proxies: {} });
    child.kill("SIGTERM");
    await ended;
  });

  test("ends when the channel to its parent closes, although it has a server", async () => {
    const child = spawn(process.execPath, [bundle], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
    child.send({ type: "open", id: 1, port: 0 });
    expect((await once(child, "message"))[0]).toEqual({ type: "done", id: 1 });

    child.disconnect();
    expect((await once(child, "exit"))[0]).toBe(0);
  });

  test("refuses an unknown flag and a bad port with 254 and a sentence that names it", async () => {
    for (const [flags, message] of [
      [["--nope"], "--nope"],
      [["--port", "70000"], "70000"],
    ] as const) {
      const failure = await promisify(execFile)(process.execPath, [bundle, ...flags]).catch((error: unknown) => error);
      expect(failure).toMatchObject({ code: 254, stderr: expect.stringContaining(message) as string });
    }
  });
});
