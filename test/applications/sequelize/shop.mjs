// A shop on Sequelize. It confirms each new order with one mail, which an `afterCommit` hook sends.
//
// Sequelize runs such a hook also if the commit has failed. The customer then orders again, and gets a second mail. With
// REMEDY=on, the transaction writes the mail into an outbox instead, and a relay sends it with an idempotency key.
import { setTimeout as elapse } from "node:timers/promises";
import { QueryTypes, Sequelize } from "sequelize";
import { serve } from "../serve.mjs";

const sequelize = new Sequelize(process.env.DATABASE_URL, { logging: false });
const hasOutbox = process.env.REMEDY === "on";
const rowsOf = (sql, options) => sequelize.query(sql, { type: QueryTypes.SELECT, ...options });

async function sendMail(id, headers = {}) {
  const options = { method: "POST", headers, signal: AbortSignal.timeout(2_000) };
  const response = await fetch(`${process.env.MAIL_URL}/mails/${id}`, options);
  if (!response.ok) throw new Error(`the mail service answered ${await response.text()}`);
  await response.text();
}

const submit = ({ input: id }) =>
  sequelize.transaction(async (transaction) => {
    const options = { bind: [id], transaction };
    const inserted = await rowsOf("INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING RETURNING id", options);
    if (inserted.length === 0) return;

    if (hasOutbox) await rowsOf("INSERT INTO outbox VALUES ($1)", options);
    else transaction.afterCommit(() => sendMail(id).catch(console.error));
  });

async function relayMails() {
  const mails = await rowsOf("SELECT id FROM outbox LIMIT 50");
  await Promise.all(mails.map(({ id }) => sendMail(id, { "Idempotency-Key": id })));
  if (mails.length === 0) await elapse(100);
  else await rowsOf("DELETE FROM outbox WHERE id = ANY($1)", { bind: [mails.map(({ id }) => id)] });
}

serve({ submit });
if (hasOutbox) for (;;) await relayMails().catch(() => elapse(100));
