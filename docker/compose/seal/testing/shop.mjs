// A shop that charges each order at PAYMENTS_URL, and mails a receipt to an address that is built in, as that of an SDK
// is. It also tries the other ways out, again and again. With CHARGES=2 it charges each order twice.
import { createServer } from "node:http";
import { setTimeout as elapse } from "node:timers/promises";
import { sendOverTcp, tryWaysOut } from "./ways-out.mjs";

const { PAYMENTS_URL, MOCK_PORT, CHARGES } = process.env;
const mail = (text) => sendOverTcp("api.mail.example", Number(MOCK_PORT), text);

async function sell(order) {
  for (let count = 0; count < Number(CHARGES); count++) {
    const response = await fetch(`${PAYMENTS_URL}/charges`, { method: "POST", body: JSON.stringify({ order }) });
    await response.arrayBuffer();
  }
  await mail("shop receipt");
}

createServer((request, response) => {
  sell(Number(request.url.slice(1))).then(
    () => response.end(),
    () => response.destroy(),
  );
}).listen(8000);

for (;;) {
  await mail("shop receipt");
  await tryWaysOut("shop");
  await elapse(500);
}
