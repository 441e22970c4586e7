// The API stores an order, and adds a job that carries only the number of its row. The table of orders is also the
// outbox: a relay adds the job of each order that is not marked as queued.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { Queue } from "bullmq";
import { connection, flaws, logError, query } from "./shared.mjs";

const queue = new Queue("orders", {
  connection: { ...connection, commandTimeout: 2000 },
  defaultJobOptions: { attempts: 1_000_000, backoff: { type: "fixed", delay: 1000 }, removeOnComplete: true },
}).on("error", logError);

async function enqueue(order) {
  try {
    await queue.add("fulfil", { order });
  } catch (error) {
    if (!flaws.has("ignores-enqueue-error")) throw error;
    logError(error);
  }
  await query("UPDATE orders SET queued_at = now() WHERE id = $1", order);
}

async function place({ reference, customer, isGift }) {
  const [order] = await query(
    "INSERT INTO orders (reference, customer, is_gift) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING id",
    reference,
    customer,
    isGift,
  );
  if (order !== undefined) await enqueue(order.id).catch(logError);
  return { reference };
}

async function backlog() {
  const [{ count }] = await query("SELECT count(*) FROM orders WHERE queued_at IS NULL");
  return Number(count) + (await queue.getJobCountByTypes("waiting", "active", "delayed"));
}

async function relay() {
  const orders = await query(
    "SELECT id FROM orders WHERE queued_at IS NULL AND created_at < now() - interval '2 s' ORDER BY created_at LIMIT 100",
  );
  for (const { id } of orders) await enqueue(id).catch(logError);
}

async function serve(request, response) {
  try {
    const answer = request.method === "POST" ? await place(await json(request)) : await backlog();
    response.end(JSON.stringify(answer));
  } catch (error) {
    logError(error);
    response.writeHead(500).end();
  }
}

createServer((request, response) => void serve(request, response)).listen(8000, "0.0.0.0");

for (;;) {
  await sleep(1000);
  await relay().catch(logError);
}
