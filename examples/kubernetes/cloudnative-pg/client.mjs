// A client of PostgreSQL for Minos (docs/clients.md). Like a driver with `target_session_attrs=primary`, it uses a server
// only while that says that it is a primary.
import { createInterface } from "node:readline";
import pg from "pg";

let settings;
let connection = null;

const statements = {
  setup: () => ["CREATE TABLE IF NOT EXISTS registers (key text PRIMARY KEY, value jsonb)"],
  get: (key) => ["SELECT value FROM registers WHERE key = $1", [key]],
  put: (key, value) => [
    "INSERT INTO registers VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2",
    [key, JSON.stringify(value)],
  ],
};

function disconnect() {
  connection?.client.connection.stream.destroy();
  connection = null;
}

/** A primary becomes a standby only through a restart, so each connection has to ask only until it hears yes. */
async function isAtPrimary() {
  if (connection === null) {
    connection = { client: new pg.Client(settings).on("error", () => undefined), isPrimary: false };
    await connection.client.connect();
  }

  if (!connection.isPrimary) {
    const { rows } = await connection.client.query("SELECT pg_is_in_recovery() AS is_standby");
    connection.isPrimary = !rows[0].is_standby;
  }
  return connection.isPrimary;
}

async function answer({ f, key, input, node, nodes, ports, timeout_ms: timeoutMs }) {
  if (f === "describe") return { ok: { functions: Object.keys(statements), only_leader_serves: true } };
  if (f === "open") {
    const timeouts = { connectionTimeoutMillis: timeoutMs, query_timeout: timeoutMs };
    settings = { host: nodes[node], port: ports[node], user: "app", database: "app", ...timeouts };
    return { ok: null };
  }

  let isSent = false;
  try {
    if (!(await isAtPrimary())) return { fail: "this server is a standby" };
    isSent = true;
    const { rows } = await connection.client.query(...statements[f](key, input));
    return { ok: rows[0]?.value ?? null };
  } catch (error) {
    disconnect();
    return isSent ? { info: error.message } : { fail: error.message };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ id: request.id, ...(await answer(request)) }));
}
disconnect();
