// A small system for disk roll-backs. The first node holds the registers, and the others hold
// versioned copies. A change is acknowledged once a majority has it, and nothing is answered
// earlier. A starting node takes the newest copy from its peers; with `recovers: false` it trusts
// its disk. Each line on each port is one JSON value. Peers ping constantly, so links always carry
// bytes.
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

/** Applies a request. Returns the output, and the new values if they change. */
function apply({ function: name, key, input }, values) {
  const slot = JSON.stringify(key);
  const observed = values[slot] ?? null;
  if (name === "get") return { output: observed };
  if (name === "put") return { output: null, values: { ...values, [slot]: input } };
  if (observed === null) return { output: { status: "not-found", observed } };
  if (JSON.stringify(observed) !== JSON.stringify(input.expected)) return { output: { status: "mismatch", observed } };
  return { output: { status: "ok", observed }, values: { ...values, [slot]: input.new } };
}

// Every peer dials every other. An answer uses the connection of its request.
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

/** Retries until there is an answer. Returns null once the answer is no longer needed. */
async function askUntil(peer, message, wanted = () => true) {
  while (wanted()) {
    const answer = links.get(peer).destroyed ? null : await ask(peer, message);
    if (answer !== null) return answer;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return null;
}

/** Resolves when this node and the given number of peers have stored the current state. */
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

// Requests run in order. Each waits until the previous one is stored.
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
