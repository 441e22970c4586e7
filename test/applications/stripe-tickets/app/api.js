import express from "express";
import { flaws, inTransaction, pool, stripe } from "./shared.js";

const app = express();

app.post("/orders", express.json(), async ({ body }, response) => {
  await pool.query("INSERT INTO orders (id, customer) VALUES ($1, $2) ON CONFLICT DO NOTHING", [
    body.id,
    body.customer,
  ]);
  response.sendStatus(202);
});

app.get("/customers/:customer/tickets", async ({ params }, response) => {
  const { rows } = await pool.query("SELECT code, order_id FROM tickets WHERE customer = $1", [params.customer]);
  response.json(rows);
});

app.post("/webhooks/stripe", express.raw({ type: "application/json" }), async ({ body, headers }, response) => {
  let event;
  try {
    event = stripe.webhooks.constructEvent(body, headers["stripe-signature"], process.env.STRIPE_WEBHOOK_SECRET);
  } catch (error) {
    response.status(400).json({ error: error.message });
    return;
  }

  if (event.type === "payment_intent.succeeded") await issueTicket(event.data.object.metadata.order);
  response.json({ received: true });
});

/** Stripe may send an event more than once, so an order that is paid already gets no further ticket. */
function issueTicket(orderId) {
  const lock = flaws.has("reads-order-unlocked") ? "" : " FOR UPDATE";

  return inTransaction(async (client) => {
    const { rows } = await client.query(`SELECT customer, status FROM orders WHERE id = $1${lock}`, [orderId]);
    const [{ customer, status }] = rows;
    if (status === "paid") return;

    await client.query("INSERT INTO tickets (order_id, customer) VALUES ($1, $2)", [orderId, customer]);
    await client.query("UPDATE orders SET status = 'paid' WHERE id = $1", [orderId]);
  });
}

app.listen(8000, "0.0.0.0");
