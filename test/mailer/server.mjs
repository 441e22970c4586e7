// The smallest application with effects. It accepts `POST /ID`, and then asks the outside service to send a mail.
// It keeps its queue in memory, so it survives only faults of that service. The variable RETRY says what it does after a
// failed call: try again with the `same-key`, try again with `no-key`, or `give-up`.
import { createServer } from "node:http";
import { setTimeout as elapse } from "node:timers/promises";

const { MINOS_SERVICE_URL, RETRY, HOST, PORT } = process.env;

async function sendMail(id) {
  const headers = RETRY === "no-key" ? {} : { "Idempotency-Key": `mail-${id}` };
  const body = new URLSearchParams({ subject: `"${id}" has shipped` });

  for (;;) {
    const response = await fetch(`${MINOS_SERVICE_URL}/mails`, { method: "POST", headers, body }).catch(() => null);
    await response?.text();
    if (response?.ok === true || RETRY === "give-up") return;
    await elapse(20);
  }
}

const server = createServer((request, response) => {
  if (request.method === "POST") void sendMail(request.url.slice(1));
  response.end();
});
server.listen(Number(PORT), HOST);
