// Counters that n1 keeps. The other nodes are gateways, which pass their clients' requests on to it.
//
// A gateway numbers its requests, and sends one at a time. If its connection ends, it opens another and repeats the
// open request. So n1 must recognise repeats, and the setting `ignores` says how it does that:
//   older   it ignores each addition whose number is not above the gateway's last one, which is correct
//   last    it ignores only a repeat of the last number, as if TCP kept the order between connections too
import { randomUUID } from "node:crypto";
import { appendFileSync, readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";

const { ignores, keeper, listen, logFile } = JSON.parse(process.argv[2]);
const reconnectMs = 20;

function onEachLine(socket, handle) {
  socket.on("error", () => undefined);
  // A connection may end inside a line. The rest of that line lacks its bracket, and is dropped.
  createInterface({ input: socket })
    .on("error", () => undefined)
    .on("line", (line) => line.endsWith("}") && handle(JSON.parse(line)));
}

const lineOf = (message) => `${JSON.stringify(message)}\n`;

function startKeeper() {
  const totals = new Map();
  const lastNumbers = new Map();

  function add({ key, amount, gateway, number }) {
    totals.set(key, (totals.get(key) ?? 0) + amount);
    if (gateway !== undefined) lastNumbers.set(gateway, number);
  }

  function isRepeat({ gateway, number }) {
    const last = lastNumbers.get(gateway) ?? 0;
    return ignores === "older" ? number <= last : number === last;
  }

  // Each record begins a new line, so that a short write cannot spoil the next one.
  const records = readFileSync(logFile, { encoding: "utf8", flag: "a+" }).split("\n");
  for (const record of records) if (record.endsWith("}")) add(JSON.parse(record));

  return (request, answer) => {
    if (request.amount !== undefined && !isRepeat(request)) {
      appendFileSync(logFile, `\n${JSON.stringify(request)}`);
      add(request);
    }
    answer({ total: totals.get(request.key) ?? 0 });
  };
}

/** Returns a function that queues a request for one connection to n1. */
function startChannel() {
  const gateway = randomUUID();
  const queue = [];
  let lastNumber = 0;
  let socket;

  function sendFirst() {
    if (queue.length > 0) socket.write(lineOf(queue[0].request));
  }

  function reconnect() {
    socket = connect({ ...keeper, noDelay: true }).on("close", () => setTimeout(reconnect, reconnectMs));
    onEachLine(socket, (reply) => {
      queue.shift().answer(reply);
      sendFirst();
    });
    sendFirst();
  }

  reconnect();
  return (request, answer) => {
    lastNumber += 1;
    queue.push({ request: { ...request, gateway, number: lastNumber }, answer });
    if (queue.length === 1) sendFirst();
  };
}

function startGateway() {
  const read = startChannel();
  const write = startChannel();
  return (request, answer) => (request.amount === undefined ? read : write)(request, answer);
}

const perform = keeper === null ? startKeeper() : startGateway();
const serve = (socket) => onEachLine(socket, (request) => perform(request, (reply) => socket.write(lineOf(reply))));
for (const address of listen) createServer({ noDelay: true }, serve).listen(address);
