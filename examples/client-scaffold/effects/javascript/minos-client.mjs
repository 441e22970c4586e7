// A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.
//
// If some effects are rows or messages, add a function `effects` below, which lists the ids of a key that have had one.
import { fillIn, serve } from "./minos.mjs";

// TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
// Set `resubmit` if it recognises an id that it already has. Minos then repeats each submit that got no answer.
// Set `ordered` if the effects of a key keep their order.
// To set the provider's answer, add routes: { "POST /charges": { answer: { id: "{{call}}" } } }.
// A route can have its own `promise`, and `webhook: true` if the provider reports on its calls.
const options = { promise: "exactly-once", resubmit: false, ordered: false };

async function submit(_server, _key, _id) {
  // TODO: Hand the number `id` to the application without retries or redirects, and return once it is accepted. For example:
  //   const signal = AbortSignal.timeout(server.timeoutMs);
  //   const url = `http://${server.host}:8000/payments/${id}`;
  //   const response = await fetch(url, { method: "POST", redirect: "manual", signal });
  //   const text = await response.text();
  //   if (!response.ok) throw new Error(`${response.status} ${text}`);
  // The port is the one inside the container. The key is a name such as "k0", which can be the account.
  // Any error is safe, and leaves the outcome open. Throw the `Refused` of minos.mjs only if the id was certainly not accepted.
  fillIn("submit()");
}

// If the provider calls back, add a function `webhook` below, which throws unless the application acknowledges it. For example:
//   async function webhook(server, key, { event, answer }) {
//     const body = JSON.stringify({ id: event, charge: answer.id });
//     const headers = { signature: createHmac("sha256", "secret").update(body).digest("hex") };
//     const signal = AbortSignal.timeout(server.timeoutMs);
//     const response = await fetch(`http://${server.host}:8000/webhook`, { method: "POST", body, headers, signal });
//     const text = await response.text();
//     if (!response.ok) throw new Error(`${response.status} ${text}`);
//   }
await serve({
  connect: (server) => server,
  functions: { submit },
  workload: { name: "effects", options },
});
