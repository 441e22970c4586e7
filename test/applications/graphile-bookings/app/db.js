import pg from "pg";

// The library pg leaves a connection blocked after a time-out, and Graphile Worker would put it back into the pool.
class Client extends pg.Client {
  query(...args) {
    const result = super.query(...args);
    result?.catch?.((error) => {
      if (error.message === "Query read timeout") void this.end();
    });
    return result;
  }
}

export const pool = new pg.Pool({
  Client,
  connectionString: process.env.DATABASE_URL,
  max: 10,
  connectionTimeoutMillis: 3000,
  query_timeout: 3000,
  statement_timeout: 3000,
  idle_in_transaction_session_timeout: 4000,
});
const warn = (error) => console.warn(`A connection to the database has failed: ${error.message}`);
pool.on("error", warn);
pool.on("connect", (client) => client.on("error", warn));

export async function transaction(work) {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    await work(client);
    await client.query("COMMIT");
  } catch (error) {
    // PostgreSQL rolls the transaction back when its connection closes.
    client.release(true);
    throw error;
  }
  client.release();
}

export function addJob(client, task, bookingId) {
  return client.query("SELECT graphile_worker.add_job($1, $2::json)", [task, JSON.stringify({ bookingId })]);
}
