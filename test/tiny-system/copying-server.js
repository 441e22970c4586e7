// A small system that survives a disk which forgets, or does not, as it is told: registers at the
// first node, and a copy of all of them, by version, at each of the others. A change is
// acknowledged when a majority has it, and nothing is answered before. A node that starts asks
// every other one what it has, and takes the newest: so what its own disk forgot comes back. With
// `recovers: false` it believes its disk. Every line on every port is one JSON value. Peers ping
// each other all the time, so every link always carries bytes.
import { mkdirSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer } from "node:net";
import { durable, lines, write } from "./parts.js";

const { node, nodes, listen, peers, dataDirectory, recovers } = JSON.parse(process.argv[2] ?? "{}");
const home = nodes[0];
const others = nodes.filter((name) => name !== node);
mkdirSync(dataDirectory, { recursive: true });
const copy = durable(dataDirectory, "copy.json", { version: 0, values: {} });
const incarnation = durable(dataDirectory, "incarnation.json", 0);
incarnation.set(incarnation.get() + 1);
let ready = false;

function take(other) {
  if (other.version > copy.get().version) copy.set(other);
}

/** What a request does to the values: the output, and the values after it where they change. */
function apply({ function: name, key, input }, values) {
  const slot = JSON.stringify(key);
  const observed = values[slot] ?? null;
  if (name === "get") return { output: observed };
  if (name === "put") return { output: null, values: { ...values, [slot]: input } };
  if (observed === null) return { output: { status: "not-found", observed } };
  if (JSON.stringify(observed) !== JSON.stringify(input.expected)) return { output: { status: "mismatch", observed } };
  return { output: { status: "ok", observed }, values: { ...values, [slot]: input.new } };
}

// Peers: each dials each. An answer comes over the connection that was asked on.
const links = new Map();
const waiting = new Map();
let lastNumber = 0;

createServer((socket) =>
  lines(socket, async (message) => {
    if (message.type === "ping") return write(socket, { type: "pong" });
    if (message.type === "keep") take(message.copy);
    const answer = message.type === "request" ? await serve(message.request) : { copy: copy.get() };
    return write(socket, { type: "answer", number: message.number, answer });
  }),
).listen(listen.peer.port, listen.peer.host);

function dial(peer) {
  const socket = connect(peers[peer].port, peers[peer].host);
  links.set(peer, socket);
  lines(socket, (message) => message.type === "answer" && waiting.get(message.number)?.(message.answer));
  const timer = setInterval(() => socket.writableLength < 65_536 && write(socket, { type: "ping" }), 20);
  socket.on("end", () => socket.destroy());
  socket.on("close", () => {
    clearInterval(timer);
    setTimeout(() => dial(peer), 50);
  });
}
for (const peer of others) dial(peer);

/** Null when the link was lost first. */
function ask(peer, message) {
  const number = ++lastNumber;
  const link = links.get(peer);
  return new Promise((resolve) => {
    const end = (answer) => {
      waiting.delete(number);
      link.off("close", lost);
      resolve(answer);
    };
    const lost = () => end(null);
    link.once("close", lost);
    waiting.set(number, end);
    write(link, { ...message, number });
  });
}

/** Again and again until it is answered, or nobody wants to know any more: null. */
async function askUntil(peer, message, wanted = () => true) {
  while (wanted()) {
    const answer = links.get(peer).destroyed ? null : await ask(peer, message);
    if (answer !== null) return answer;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return null;
}

/** Resolves when so many of the others, and this one, have what this one has. */
function spread(enough) {
  let kept = 0;
  const message = { type: "keep", copy: copy.get() };
  // A newer copy holds all of an older one.
  const newest = () => message.copy.version === copy.get().version;
  return new Promise((resolve) => {
    for (const peer of others)
      void askUntil(peer, message, newest).then((answer) => answer !== null && ++kept === enough && resolve());
  });
}

// One request after the other, and none before all of the one before is kept.
const majority = Math.floor(nodes.length / 2);
let turn = (async () => {
  if (recovers)
    for (const answer of await Promise.all(others.map((peer) => askUntil(peer, { type: "tell" })))) take(answer.copy);
  if (recovers && node === home) await spread(majority);
  ready = true;
})();

function serve(request) {
  const served = turn.then(async () => {
    const { version, values } = copy.get();
    const { output, values: next } = apply(request, values);
    if (next === undefined) return { output };
    copy.set({ version: version + 1, values: next });
    await spread(majority);
    return { output };
  });
  turn = served;
  return served;
}

// Clients: {number, function, key, input} → {number, output} | {number, error} | {number, refused}.
createServer((socket) =>
  lines(socket, async (request) => {
    if (node !== home && links.get(home).readyState !== "open")
      return write(socket, { number: request.number, refused: "the first node cannot be reached" });
    const answer = node === home ? await serve(request) : await ask(home, { type: "request", request });
    return write(socket, { number: request.number, ...(answer ?? { error: "the link was lost" }) });
  }),
).listen(listen.client.port, listen.client.host);

const admin = createHttpServer((_, response) => {
  const { version } = copy.get();
  const group = { group: 0, members: nodes, leader: home, ballot: "0", phase: "", decidedIndex: version, logHash: "" };
  const status = { node, ready, incarnation: incarnation.get(), groups: [group], suspected: [] };
  response.setHeader("connection", "close").end(JSON.stringify(status));
});
admin.listen(listen.admin.port, listen.admin.host, () => console.log(`copying: ${node} serves`));
process.on("SIGTERM", () => process.exit(0));
