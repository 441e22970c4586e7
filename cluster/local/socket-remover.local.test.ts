// Shows with real sockets that a node without power sends nothing more, and that other processes keep their sockets.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { allTcpSockets, nodeName } from "../index.js";
import { SocketRemover } from "./socket-remover.js";
import { describeWithPowerCuts } from "./testing/require-power-cuts.js";

const n1 = nodeName("n1");

/** Starts a process that dials a peer, and writes more than the peer reads. Returns it with its connection's port. */
async function startSender() {
  const peer = createServer({ pauseOnConnect: true }).listen(0, "127.0.0.1");
  await once(peer, "listening");
  const { port: peerPort } = peer.address() as AddressInfo;
  const program = `const socket = net.connect(${peerPort}, "127.0.0.1", () => {
    socket.write(Buffer.alloc(64 << 20));
    console.log(socket.localPort);
  });`;
  const child = spawn(process.execPath, ["-e", program], { stdio: ["ignore", "pipe", "inherit"] });

  const accepted = once(peer, "connection") as Promise<[Socket]>;
  const [[connection], [output]] = await Promise.all([accepted, once(child.stdout, "data")]);
  connection.on("error", () => undefined);
  onTestFinished(() => {
    child.kill("SIGKILL");
    connection.destroy();
    peer.close();
  });

  const port = Number(String(output));
  return {
    pid: child.pid ?? 0,
    kill: () => child.kill("SIGKILL") && once(child, "exit"),
    hasSocket: () => allTcpSockets().some(({ localPort, remotePort }) => localPort === port && remotePort === peerPort),
  };
}

describeWithPowerCuts("the sockets of a node without power", () => {
  test("a connection with unsent data is destroyed, and that of another killed process is not", async () => {
    const remover = new SocketRemover();
    onTestFinished(() => remover.close());
    const [node, stranger] = await Promise.all([startSender(), startSender()]);

    await remover.note(n1, [node.pid]);
    await Promise.all([node.kill(), stranger.kill()]);
    expect(node.hasSocket()).toBe(true);
    const leftovers = await remover.destroy(n1, []);

    expect(leftovers).toEqual([]);
    expect(node.hasSocket()).toBe(false);
    expect(stranger.hasSocket()).toBe(true);
  });

  test("if the helper has ended, any socket may be left", async () => {
    const remover = new SocketRemover();
    remover.close();

    await remover.note(n1, []);

    expect(await remover.destroy(n1, [])).toBe("any-socket");
  });
});
