// What the API and the workers share: the database, the address of the queue, and the flaws that are switched on.
import { Pool } from "pg";

export const flaws = new Set(process.env.FLAWS.split("+"));

export const logError = (error) => console.error(error.message);

const pool = new Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 2000,
  query_timeout: 2000,
}).on("error", logError);

export const query = async (statement, ...values) => (await pool.query(statement, values)).rows;

export const connection = { host: process.env.QUEUE_HOST, retryStrategy: () => 200 };
