// What the API and the workers share: the database, pg-boss, and the flaws that are switched on.
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "pg";
import { PgBoss } from "pg-boss";

export const flaws = new Set(process.env.FLAWS.split("+"));

export const logError = (error) => console.error(error.message);

const database = {
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 2000,
  query_timeout: 2000,
  idle_in_transaction_session_timeout: 3000,
};

export const pool = new Pool(database).on("error", logError).on("connect", (client) => client.on("error", logError));

/** Tries until the database answers, because a container may start while that is down. */
export async function startBoss(options, prepare) {
  for (;;) {
    const boss = new PgBoss({ ...database, schedule: false, ...options }).on("error", logError);
    try {
      await boss.start();
      await prepare(boss);
      return boss;
    } catch (error) {
      logError(error);
      await boss.stop({ graceful: false }).catch(logError);
      await sleep(500);
    }
  }
}
