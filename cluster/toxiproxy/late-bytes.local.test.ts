// What `LinkMesh.holdNext` does to real connections through the built-in proxy server.
import { expect, onTestFinished, test } from "vitest";
import { builtinCounters } from "./counters-builtin.js";
import { ProxyServer } from "./server/api.js";
import { createMesh } from "./testing/leased.js";
import { hourMs, Peer, until } from "./testing/wires.js";

const forward = { from: "n1", to: "n2" };
const backward = { from: "n2", to: "n1" };

/** Two nodes, and an `old` connection that n1 has opened. */
async function connectedPair() {
  const server = new ProxyServer();
  const { host, port } = await server.listen();
  const api = `http://${host}:${port}`;
  const peer = await Peer.listen();
  const nodes = ["n1", "n2"].map((name) => ({ name, peerPorts: [peer.address] }));
  const mesh = await createMesh({ api, nodes, counters: builtinCounters(api) });
  onTestFinished(async () => {
    peer.close();
    await mesh.close();
    await server.close();
  });

  const connect = () => peer.wire(mesh.linkAddress(forward));
  const counts = async () => (await mesh.observeLinks()).find(({ link }) => link.from === "n1")?.late;
  return { mesh, connect, counts, old: await connect() };
}

/** A pair whose old connection holds the text "old", and has ended for its sender. */
async function pairWithHeldBytes() {
  const pair = await connectedPair();
  await pair.mesh.holdNext([forward], 1);
  pair.old.near.send("old");
  await pair.old.near.closes();
  return pair;
}

test("a new connection overtakes the held bytes, which then arrive on the old one, before its end", async () => {
  const { mesh, connect, counts, old } = await pairWithHeldBytes();

  const fresh = await connect();
  fresh.near.send("new");
  await fresh.far.receives("new");
  expect(old.far).toMatchObject({ text: "", sawEnd: false });

  await mesh.holdNext([forward], null);
  await old.far.closes();
  expect(old.far.text).toBe("old");
  expect(await counts()).toEqual({ heldBytes: 0, deliveredBytes: 3 });
});

test.each(["reset", "drop", "stall"] as const)("held bytes outlast a cut in the mode %s and its heal", async (mode) => {
  const { mesh, old } = await pairWithHeldBytes();

  await mesh.cut([forward, backward], mode);
  await mesh.heal([forward, backward]);
  expect(old.far).toMatchObject({ text: "", sawEnd: false });

  await mesh.healEverything();
  await old.far.closes();
  expect(old.far.text).toBe("old");
});

test("a connection that only waits for late bytes does not count as open, so a cut can be confirmed", async () => {
  const { mesh } = await pairWithHeldBytes();

  const links = await mesh.observeLinks();

  expect(links.map(({ openConnections }) => openConnections)).toEqual([0, 0]);
});

test("bytes for a receiver that has hung up do not count as delivered", async () => {
  const { mesh, counts, old } = await pairWithHeldBytes();

  old.far.socket.destroy();
  await old.far.closes();
  await mesh.holdNext([forward], null);

  expect(await counts()).toEqual({ heldBytes: 0, deliveredBytes: 0 });
});

test("a connection keeps its order if the hold ends before the reset", async () => {
  const { mesh, counts, old } = await connectedPair();
  await mesh.holdNext([forward], hourMs);
  old.near.send("a");
  await until("the byte is held", async () => (await counts())?.heldBytes === 1);

  old.near.send("b");
  await mesh.holdNext([forward], null);
  old.near.send("c");

  await until("all bytes arrive", () => old.far.receivedBytes === 3);
  expect(old.far.text).toBe("abc");
});

test("the answers on a connection that their receiver has opened are held too", async () => {
  const { mesh, old } = await connectedPair();
  await mesh.holdNext([backward], 1);

  old.far.send("answer");
  await old.far.closes();
  expect(old.near.text).toBe("");

  await mesh.holdNext([backward], null);
  await old.near.receives("answer");
});
