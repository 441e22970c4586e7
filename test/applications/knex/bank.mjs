// A bank on Knex and pg. Each transfer is one transaction of two updates.
//
// After pg's `query_timeout`, the connection returns to the pool with its transaction open, and the next transaction
// on it commits the first update alone. With REMEDY=on, the server's `statement_timeout` takes its place.
import connect from "knex";
import { serve } from "../serve.mjs";

const timeout = process.env.REMEDY === "on" ? { statement_timeout: 300 } : { query_timeout: 300 };
const knex = connect({ client: "pg", connection: { connectionString: process.env.DATABASE_URL, ...timeout } });
const checkViolation = "23514";

async function transfer({ key: bank, input: { from, to, amount, opening } }) {
  // The accounts are changed in the order of their numbers, so that no two transfers wait for each other.
  const numbers = [from, to].toSorted((a, b) => a - b);
  const accounts = numbers.map((number) => ({ bank, number, balance: opening }));
  await knex("accounts").insert(accounts).onConflict().ignore();

  try {
    await knex.transaction(async (transaction) => {
      for (const number of numbers) {
        const change = number === from ? -amount : amount;
        await transaction("accounts").where({ bank, number }).increment("balance", change);
      }
    });
    return true;
  } catch (error) {
    if (error.code === checkViolation) return false;
    throw error;
  }
}

async function balances({ key: bank, input: { accounts, opening } }) {
  const rows = await knex("accounts").where({ bank });
  return Array.from({ length: accounts }, (_, number) => rows.find((row) => row.number === number)?.balance ?? opening);
}

serve({ transfer, balances });
