// Sends datagrams and a TCP stream to the address of each peer all the time, and counts what arrives.
//   node chatter.js PEER…
import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer } from "node:net";

const heard = { datagrams: 0, bytes: 0, sendErrors: 0 };
const udp = createSocket("udp4").on("message", () => heard.datagrams++);
udp.bind(5000);
createServer((socket) =>
  socket.on("data", (bytes) => (heard.bytes += bytes.length)).on("error", () => undefined),
).listen(5001);
createHttpServer((_, answer) => answer.end(JSON.stringify(heard))).listen(5002);

function dial(host) {
  const socket = connect(5001, host).on("error", () => undefined);
  const timer = setInterval(() => socket.write("x".repeat(1000)), 5);
  socket.resume().once("close", () => {
    clearInterval(timer);
    setTimeout(() => dial(host), 20);
  });
}

async function addressOf(peer) {
  for (;;) {
    const found = await lookup(peer).catch(() => null);
    if (found !== null) return found.address;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

for (const peer of process.argv.slice(2)) {
  const host = await addressOf(peer);
  setInterval(() => udp.send("x", 5000, host, (error) => error !== null && heard.sendErrors++), 5);
  dial(host);
}
