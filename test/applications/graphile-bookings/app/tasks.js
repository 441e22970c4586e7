import { randomUUID } from "node:crypto";
import { addJob, pool, transaction } from "./db.js";
import { flaw } from "./flaws.js";

const DEPOSIT_CENTS_PER_NIGHT = 2500;

async function post(url, key, body) {
  const response = await fetch(url, {
    method: "POST",
    headers: { "Content-Type": "application/json", "Idempotency-Key": key },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(2500),
  });
  await response.arrayBuffer();
  return response;
}

async function load(id) {
  const { rows } = await pool.query("SELECT guest, nights, status, payment_reference FROM bookings WHERE id = $1", [
    id,
  ]);
  if (rows.length === 0) throw new Error(`Booking ${id} does not exist.`);
  return rows[0];
}

async function createReference(id) {
  if (flaw("saves-reference-late")) return randomUUID();
  const { rows } = await pool.query(
    "UPDATE bookings SET payment_reference = coalesce(payment_reference, $2) WHERE id = $1 RETURNING payment_reference",
    [id, randomUUID()],
  );
  return rows[0].payment_reference;
}

async function markPaid(client, id, reference) {
  const { rowCount } = await client.query(
    "UPDATE bookings SET status = 'paid', payment_reference = $2 WHERE id = $1 AND status = 'reserved'",
    [id, reference],
  );
  if (rowCount === 1) await addJob(client, "send_confirmation", id);
}

async function chargeDeposit({ bookingId }) {
  const booking = await load(bookingId);
  if (booking.status !== "reserved") return;
  const reference = booking.payment_reference ?? (await createReference(bookingId));

  let response;
  try {
    response = await post(`${process.env.PAYMENTS_URL}/charges`, reference, {
      booking: bookingId,
      customer: booking.guest,
      amount: booking.nights * DEPOSIT_CENTS_PER_NIGHT,
    });
    if (!response.ok && response.status !== 422)
      throw new Error(`The payment provider has answered ${response.status}.`);
  } catch (error) {
    await pool.query("UPDATE bookings SET last_error = $3, payment_reference = $2 WHERE id = $1", [
      bookingId,
      reference,
      error.message,
    ]);
    throw error;
  }

  if (!response.ok)
    await pool.query("UPDATE bookings SET status = 'declined' WHERE id = $1 AND status = 'reserved'", [bookingId]);
  else if (flaw("chains-outside-transaction")) await markPaid(pool, bookingId, reference);
  else await transaction((client) => markPaid(client, bookingId, reference));
}

async function sendConfirmation({ bookingId }, { logger }) {
  const { guest, nights } = await load(bookingId);
  const { ok, status } = await post(`${process.env.MAIL_URL}/emails`, `confirmation-${bookingId}`, {
    to: `${guest}@guests.example`,
    booking: bookingId,
    nights,
  });
  if (ok) return;
  const permanent = flaw("drops-throttled-mail") ? status < 500 : status === 422;
  if (!permanent) throw new Error(`The mail provider has answered ${status}.`);
  logger.warn(`The confirmation of booking ${bookingId} is undeliverable.`);
}

export const taskList = { charge_deposit: chargeDeposit, send_confirmation: sendConfirmation };
