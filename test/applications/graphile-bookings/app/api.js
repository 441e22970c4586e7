// The API stores a booking and its first job in one transaction. A caller may repeat a request.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { addJob, transaction } from "./db.js";
import { flaw, switches } from "./flaws.js";

// Points are a courtesy, so their failure must not cost the guest the room.
async function tryToAwardPoints(client, { id, guest, nights }) {
  const guarded = !flaw("swallows-error-in-transaction");
  if (guarded) await client.query("SAVEPOINT points");
  try {
    await client.query("INSERT INTO loyalty_points (booking_id, guest, points) VALUES ($1, $2, $3)", [
      id,
      guest,
      nights * 100,
    ]);
  } catch (error) {
    console.warn(`Booking ${id} gets no points: ${error.message}`);
    if (guarded) await client.query("ROLLBACK TO SAVEPOINT points");
  }
}

function book(booking) {
  const { id, guest, nights, member } = booking;
  const pointsFirst = switches.has("requires-points-first");
  return transaction(async (client) => {
    if (member && pointsFirst) {
      await client.query(
        "INSERT INTO loyalty_points (guest, points, booking_id) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING",
        [guest, nights * 100, id],
      );
    }
    const { rowCount } = await client.query(
      "INSERT INTO bookings (id, guest, nights) VALUES ($1, $2, $3) ON CONFLICT (id) DO NOTHING",
      [id, guest, nights],
    );
    if (rowCount === 0) return;
    await addJob(client, "charge_deposit", id);
    if (member && !pointsFirst) await tryToAwardPoints(client, booking);
  });
}

async function handle(request) {
  if (request.method !== "POST" || request.url !== "/bookings") return 404;
  const booking = await json(request).catch(() => null);
  if (!Number.isSafeInteger(booking?.id) || typeof booking.guest !== "string" || !(booking.nights > 0)) return 400;
  try {
    await book(booking);
    return 201;
  } catch (error) {
    console.warn(`Booking ${booking.id} has failed: ${error.message}`);
    return 503;
  }
}

createServer((request, response) => void handle(request).then((status) => response.writeHead(status).end())).listen(
  8000,
  "0.0.0.0",
);
