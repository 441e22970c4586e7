// A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.
//
// If the effects are rows or messages, and no calls to a provider, add a function `effects` below, which lists the ids of a key that have had one.
import { fillIn, serve } from "./minos.mjs";

// TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
// Set `resubmit` if it recognises an id that it already has. Minos then repeats each submit that got no answer.
// Set `ordered` if the effects of a key keep their order.
// To set the provider's answer, add routes: { "POST /charges": { answer: { id: "{{call}}" } } }.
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

await serve({
  connect: (server) => server,
  functions: { submit },
  workload: { name: "effects", options },
});
