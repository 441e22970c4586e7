// The smallest application that takes webhooks. It charges the id of `POST /pay/ID`, and books it at `POST /webhook/CHARGE`.
// It keeps all in memory. With FLAW=no-dedup, it books each webhook that it gets.
import { createServer } from "node:http";

const { MINOS_SERVICE_URL, FLAW, HOST, PORT } = process.env;
const idsByCharge = new Map();
const ledger = [];

async function charge(id) {
  const response = await fetch(`${MINOS_SERVICE_URL}/charges/${id}`, { method: "POST" });
  idsByCharge.set((await response.json()).id, id);
}

const server = createServer((request, response) => {
  const [, action, name] = request.url.split("/");
  const id = idsByCharge.get(name);

  if (action === "pay") void charge(name);
  else if (action === "webhook" && id === undefined) response.statusCode = 404;
  else if (action === "webhook" && (FLAW === "no-dedup" || !ledger.includes(id))) ledger.push(id);
  response.end(JSON.stringify(action === "ledger" ? ledger : null));
});
server.listen(Number(PORT), HOST);
