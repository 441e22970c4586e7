// The program of the pods in ../web.ts. It keeps registers as files, calls its peers, and says whom it can reach.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { setTimeout as elapse } from "node:timers/promises";

const { HOSTNAME: pod, PASSWORD: password } = process.env;
const peers = process.argv.slice(2);
const bootedMark = "/data/booted";
/** A pod that returns is unready for this long, so that a test can kill Minos in the middle of a replacement. */
const returnMs = 6_000;

const reach = (host, port) =>
  new Promise((resolve) => {
    const socket = connect({ host, port, timeout: 2_000 });
    socket.resume().end("GET / HTTP/1.0\r\n\r\n");
    for (const event of ["end", "timeout", "error"])
      socket.on(event, () => {
        socket.destroy();
        resolve(event === "end" ? "answered" : event);
      });
  });

function answer({ url, headers }) {
  const [, action, name, value] = url.split("/").map(decodeURIComponent);
  if (action === "reach") return reach(name, Number(value));
  if (headers.authorization !== password) return "wrong password";

  const file = `/data/key-${encodeURIComponent(name)}`;
  if (action === "get") return existsSync(file) ? readFileSync(file) : "null";
  writeFileSync(`/data/${pod}`, value);
  renameSync(`/data/${pod}`, file);
  return "null";
}

async function callPeers() {
  await elapse(500);
  const outcomes = await Promise.all(peers.map((peer) => reach(peer, 8080)));
  return outcomes.every((outcome) => outcome === "answered");
}

let isReady = false;
process.on("SIGTERM", () => process.exit(0));
createServer((request, response) => {
  if (request.url === "/ready" && !isReady) response.statusCode = 503;
  void Promise.resolve(answer(request)).then((text) => response.end(text));
}).listen(8080, "0.0.0.0");

// This is careless on purpose, because Minos must mask it.
console.log(`${pod} was given ${password} and ${btoa(password)}`);

if (existsSync(bootedMark)) await elapse(returnMs);
else while (!(await callPeers()));
writeFileSync(bootedMark, "");
isReady = true;
for (;;) await callPeers();
