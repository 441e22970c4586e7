// Orders a ticket, delivers Stripe's signed webhook, and lists the tickets.
import { createHmac } from "node:crypto";
import { serve } from "./minos.mjs";

const answer = { id: "pi_{{id}}_{{call}}", object: "payment_intent", metadata: { order: "{{id}}" } };
const routes = { "POST /v1/payment_intents": { answer, webhook: true } };

async function send({ host, timeoutMs }, path, body, headers) {
  const request = { method: body ? "POST" : "GET", body, headers: { "content-type": "application/json", ...headers } };
  const response = await fetch(`http://${host}:8000${path}`, { ...request, signal: AbortSignal.timeout(timeoutMs) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${path}`);
  return text;
}

async function submit(server, customer, id) {
  await send(server, "/orders", JSON.stringify({ id, customer }));
}

async function webhook(server, _customer, { event, answer: intent }) {
  const report = { id: event, object: "event", type: "payment_intent.succeeded" };
  const body = JSON.stringify({ ...report, data: { object: intent } });
  const time = Math.floor(Date.now() / 1000);
  const signature = createHmac("sha256", "whsec_made_up").update(`${time}.${body}`).digest("hex");
  await send(server, "/webhooks/stripe", body, { "stripe-signature": `t=${time},v1=${signature}` });
}

async function effects(server, customer) {
  const tickets = JSON.parse(await send(server, `/customers/${customer}/tickets`));
  return tickets.map((ticket) => Number(ticket.order_id));
}

await serve({
  connect: (server) => server,
  functions: { submit, webhook, effects },
  workload: { name: "effects", options: { promise: "exactly-once", resubmit: true, routes } },
});
