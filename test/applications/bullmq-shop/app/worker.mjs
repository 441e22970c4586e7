// A job charges an order, issues the voucher of a gift, and ships. The order's state says where a repeated job goes on.
import { Worker } from "bullmq";
import { connection, flaws, logError, query } from "./shared.mjs";

class Refusal extends Error {}

async function call(path, key, body) {
  const response = await fetch(process.env.PROVIDER_URL + path, {
    method: "POST",
    headers: { "Content-Type": "application/json", "Idempotency-Key": key },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(2000),
  });
  await response.arrayBuffer();
  if (!response.ok) throw new Refusal(`${path} answered ${response.status}`);
}

async function read(id) {
  if (flaws.has("locks-order"))
    return query("WITH locked AS (SELECT * FROM orders o WHERE o.id = $1 FOR SHARE) SELECT * FROM locked", id);

  const rows = query("SELECT id, reference, is_gift, state FROM orders WHERE id = $1", id);
  return flaws.has("skips-unread-order") ? rows.catch(() => []) : rows;
}

async function charge(order, job) {
  const attempt = flaws.has("key-per-attempt") ? `-${job.attemptsStarted}` : "";
  await call("/charges", `charge-${order.id}${attempt}`, { order: order.reference });
  await query("UPDATE orders SET state = 'paid' WHERE id = $1 AND state = 'new'", order.id);
}

async function issueVoucher(order) {
  const kept = flaws.has("replaces-voucher") ? "excluded.code" : "vouchers.code";
  const [{ code }] = await query(
    `INSERT INTO vouchers (order_id, code) VALUES ($1, $2) ON CONFLICT (order_id) DO UPDATE SET code = ${kept} RETURNING code`,
    order.id,
    crypto.randomUUID(),
  );
  await call("/vouchers", code, { order: order.reference, code });
  await query("UPDATE orders SET state = 'packed' WHERE id = $1 AND state = 'paid'", order.id);
}

async function ship(order, job) {
  try {
    await call("/shipments", `shipment-${order.id}`, { order: order.reference });
  } catch (error) {
    if (!(flaws.has("gives-up-shipping") && error instanceof Refusal && job.attemptsMade > 0)) throw error;
    await query("UPDATE orders SET state = 'undeliverable' WHERE id = $1", order.id);
    return;
  }
  await query("UPDATE orders SET state = 'shipped' WHERE id = $1", order.id);
}

async function fulfil(job) {
  const [order] = await read(job.data.order);
  if (order === undefined || ["shipped", "undeliverable"].includes(order.state)) return;

  if (order.state === "new") await charge(order, job);
  if (order.is_gift && order.state !== "packed") await issueVoucher(order);
  await ship(order, job);
}

new Worker("orders", fulfil, {
  connection,
  concurrency: 10,
  lockDuration: 3000,
  stalledInterval: 1000,
  maxStalledCount: 1_000_000,
  drainDelay: 1,
  runRetryDelay: 500,
}).on("error", logError);
