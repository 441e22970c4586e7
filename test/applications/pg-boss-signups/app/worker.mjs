// The first job of a signup opens its account and buys the licences of a team. The second one sends a welcome mail.
import { flaws, logError, pool, startBoss } from "./shared.mjs";

async function call(path, key, body) {
  const response = await fetch(process.env.PROVIDER_URL + path, {
    method: "POST",
    headers: { "Content-Type": "application/json", "Idempotency-Key": key },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(2000),
  });
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`${path} answered ${response.status}`);
}

const read = async (id) => (await pool.query("SELECT * FROM signups WHERE id = $1", [id])).rows[0];

async function openAccount({ id, email }) {
  const open = () => call("/accounts", `account-${id}`, { email });
  const markAs = (time) => pool.query("UPDATE signups SET account_opened_at = $2 WHERE id = $1", [id, time]);

  if (!flaws.has("marks-before-call")) {
    await open();
    await markAs(new Date());
    return;
  }

  await markAs(new Date());
  try {
    await open();
  } catch (error) {
    await markAs(null);
    throw error;
  }
}

async function buyLicences({ id, email, seats }) {
  try {
    await call("/licences", `licences-${id}`, { email, seats });
  } catch (error) {
    if (!flaws.has("renews-key")) throw error;
    await call("/licences", crypto.randomUUID(), { email, seats });
  }
  await pool.query("UPDATE signups SET licensed_at = now() WHERE id = $1", [id]);
}

async function provision(boss, signup) {
  if (signup.account_opened_at === null) await openAccount(signup);
  if (signup.seats > 1 && signup.licensed_at === null) await buyLicences(signup);
  await boss.send("welcome", { signup: signup.id });
}

async function welcome(boss, { id, email }) {
  try {
    await call("/mails", `welcome-${id}`, { to: email, template: "welcome" });
  } catch (error) {
    logError(error);
    const reminder = boss.send("welcome", { signup: id }, { startAfter: 1 });
    if (flaws.has("forgets-reminder")) reminder.catch(logError);
    else await reminder;
  }
}

const workOptions = { localConcurrency: 2, pollingIntervalSeconds: 0.5, notifyPollingIntervalSeconds: 1 };

await startBoss({ useListenNotify: true, superviseIntervalSeconds: 1, monitorIntervalSeconds: 1 }, async (boss) => {
  await boss.work("open-account", workOptions, async ([job]) => provision(boss, await read(job.data.signup)));
  await boss.work("welcome", workOptions, async ([job]) => welcome(boss, await read(job.data.signup)));
});
