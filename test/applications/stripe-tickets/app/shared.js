import pg from "pg";
import Stripe from "stripe";

export const flaws = new Set(process.env.FLAWS.split("+"));
export const stripe = new Stripe(process.env.STRIPE_SECRET_KEY, { timeout: 10_000 });

export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 10_000,
  query_timeout: 10_000,
  idle_in_transaction_session_timeout: 10_000,
});
pool.on("error", (error) => console.error(`idle connection: ${error.message}`));
// A connection that breaks between two statements fails the next one, which is handled there.
pool.on("connect", (client) => client.on("error", () => undefined));

export async function inTransaction(work) {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    await work(client);
    await client.query("COMMIT");
    client.release();
  } catch (error) {
    // Closing the connection rolls its transaction back.
    client.release(error);
    throw error;
  }
}
