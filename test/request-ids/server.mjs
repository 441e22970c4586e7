// Counters in memory, one line for each request: `get KEY`, or `add KEY AMOUNT CLIENT NUMBER`. The client and the
// number are the id of an addition. MEMORY says which ids the server knows again:
//   all    every one
//   last   it forgets an id once it has answered, and the client's next addition shows that the answer has arrived
import { createServer } from "node:net";
import { createInterface } from "node:readline";

const [memory, host, ...ports] = process.argv.slice(2);
const totals = new Map();
const ids = new Map();

function answer(line) {
  const [name, key, amount, client, number] = line.split(" ");
  if (name === "get") return totals.get(key) ?? 0;
  const known = ids.get(client) ?? new Set();
  if (known.has(number)) return null;
  if (memory === "last") known.clear();
  ids.set(client, known.add(number));
  totals.set(key, (totals.get(key) ?? 0) + Number(amount));
  return null;
}

function serve(socket) {
  socket.on("error", () => undefined);
  createInterface({ input: socket })
    .on("error", () => undefined)
    .on("line", (line) => socket.write(`${JSON.stringify(answer(line))}\n`));
}

for (const port of ports) createServer({ noDelay: true }, serve).listen(Number(port), host);
