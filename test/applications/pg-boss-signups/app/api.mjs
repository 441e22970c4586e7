// The API stores a signup and its first job in one transaction. The job carries only the number of the row.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { flaws, logError, pool, startBoss } from "./shared.mjs";

const queueOptions = { notify: true, expireInSeconds: 3, retryLimit: 1_000_000, retryDelay: 1 };

const boss = await startBoss({ supervise: false }, async (started) => {
  for (const name of ["open-account", "welcome"]) await started.createQueue(name, queueOptions);
});

async function inTransaction(work) {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    const result = await work(client);
    await client.query("COMMIT");
    client.release();
    return result;
  } catch (error) {
    // The server rolls the transaction back when its connection closes.
    client.release(error);
    throw error;
  }
}

async function signUp({ email, seats }) {
  const sendsLate = flaws.has("sends-after-commit");

  const signup = await inTransaction(async (client) => {
    const insert = "INSERT INTO signups (email, seats) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING id";
    const [row] = (await client.query(insert, [email, seats])).rows;
    const db = { executeSql: (text, values) => client.query(text, values) };
    if (row !== undefined && !sendsLate) await boss.send("open-account", { signup: row.id }, { db });
    return row?.id;
  });
  if (signup !== undefined && sendsLate) await boss.send("open-account", { signup });
}

async function serve(request, response) {
  try {
    await signUp(await json(request));
    response.writeHead(202).end();
  } catch (error) {
    logError(error);
    response.writeHead(500).end();
  }
}

createServer((request, response) => void serve(request, response)).listen(8000, "0.0.0.0");
