import { setTimeout as sleep } from "node:timers/promises";
import { flaws, pool, stripe } from "./shared.js";

/** A claim lasts three seconds, after which an order without a payment is tried again. */
async function claimOrders() {
  const { rows } = await pool.query(
    `UPDATE orders SET next_attempt_at = now() + interval '3 seconds'
     WHERE id IN (
       SELECT id FROM orders WHERE payment_intent IS NULL AND next_attempt_at <= now()
       ORDER BY next_attempt_at LIMIT 20 FOR UPDATE SKIP LOCKED
     ) RETURNING id, customer`,
  );
  return rows;
}

async function charge({ id, customer }) {
  const payment = {
    amount: 4_500,
    currency: "eur",
    customer,
    confirm: true,
    off_session: true,
    metadata: { order: id },
  };
  // Without a key of ours, the SDK draws one for each call, which covers only its own retries.
  const options = flaws.has("leaves-key-to-sdk") ? undefined : { idempotencyKey: `order-${id}` };

  const intent = await stripe.paymentIntents.create(payment, options);
  await pool.query("UPDATE orders SET payment_intent = $2 WHERE id = $1", [id, intent.id]);
}

const report = (error) => console.error(error.message);
// A slow charge must not be begun again. Its order leaves the set only before a claim, which then sees its payment.
const inFlight = new Set();
const finished = [];

for (;;) {
  for (const id of finished.splice(0)) inFlight.delete(id);
  const orders = (await claimOrders().catch(report)) ?? [];
  for (const order of orders.filter(({ id }) => !inFlight.has(id))) {
    inFlight.add(order.id);
    void charge(order)
      .catch(report)
      .then(() => finished.push(order.id));
  }
  await sleep(200);
}
