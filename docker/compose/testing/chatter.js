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
  socket
    .on("data", (bytes) => {
      heard.bytes += bytes.length;
    })
    .on("error", () => undefined),
).listen(5001);
/** On port 5003 both ends send. This counts the ends of such connections that it has accepted. */
let ends = 0;
createServer((socket) => talk(socket, () => ends++)).listen(5003);
createHttpServer(({ url }, answer) => answer.end(JSON.stringify(url === "/ends" ? ends : heard))).listen(5002);

function talk(socket, ended) {
  const timer = setInterval(() => socket.write("x".repeat(1000)), 5);
  socket.on("error", () => undefined).resume();
  socket.once("close", () => {
    clearInterval(timer);
    ended();
  });
}

const dial = (host, port) => talk(connect(port, host), () => setTimeout(() => dial(host, port), 20));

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
  for (const port of [5001, 5003]) dial(host, port);
}
